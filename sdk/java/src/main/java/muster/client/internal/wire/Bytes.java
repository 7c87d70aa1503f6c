package muster.client.internal.wire;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Locale;
import java.util.zip.CRC32;

/** Conversions of byte arrays, and random ones. */
public final class Bytes {
  public static final byte[] NONE = new byte[0];
  private static final SecureRandom RANDOM = new SecureRandom();

  private Bytes() {}

  public static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  public static String text(byte[] utf8) {
    return new String(utf8, StandardCharsets.UTF_8);
  }

  public static byte[] concat(byte[]... parts) {
    Writer all = new Writer();
    for (byte[] part : parts) {
      all.bytes(part);
    }
    return all.done();
  }

  public static byte[] random(int size) {
    byte[] bytes = new byte[size];
    RANDOM.nextBytes(bytes);
    return bytes;
  }

  public static long random32() {
    return new Reader(random(4)).u32();
  }

  public static long crc32(byte[] bytes, int from, int to) {
    CRC32 crc = new CRC32();
    crc.update(bytes, from, to - from);
    return crc.getValue();
  }

  public static String hex(byte[] bytes) {
    StringBuilder digits = new StringBuilder();
    for (byte b : bytes) {
      digits.append(Character.forDigit(b >> 4 & 15, 16)).append(Character.forDigit(b & 15, 16));
    }
    return digits.toString();
  }

  public static byte[] fromHex(String digits) {
    byte[] bytes = new byte[digits.length() / 2];
    for (int i = 0; i < bytes.length; i++) {
      int high = Character.digit(digits.charAt(2 * i), 16);
      bytes[i] = (byte) (high << 4 | Character.digit(digits.charAt(2 * i + 1), 16));
    }
    Malformed.unless(hex(bytes).equalsIgnoreCase(digits), "it is not hexadecimal");
    return bytes;
  }

  /** A UUID as operators see it. */
  public static String uuid(byte[] uuid) {
    StringBuilder digits = new StringBuilder(hex(uuid).toUpperCase(Locale.ROOT));
    return digits.insert(20, '-').insert(16, '-').insert(12, '-').insert(8, '-').toString();
  }

  public static byte[] fromUuid(String text) {
    byte[] uuid = fromHex(text.replace("-", ""));
    Malformed.unless(uuid.length == 16 && uuid(uuid).equalsIgnoreCase(text), "it is no UUID");
    return uuid;
  }
}
