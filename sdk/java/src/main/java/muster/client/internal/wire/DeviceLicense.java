package muster.client.internal.wire;

import java.math.BigInteger;
import java.util.Arrays;
import java.util.regex.Pattern;
import muster.client.Code;
import muster.client.MusterException;

/** The text that licenses one device without a server, and the code for which it is issued [ALONE-1]. */
public final class DeviceLicense {
  private static final Pattern MARK = Pattern.compile("^musterdevice|musterdevice[1-9]");
  private static final String CROCKFORD = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
  private static final int CODE_DIGITS = 45;

  public final byte[] proof;
  /** As it was signed. */
  public final byte[] grant;

  private DeviceLicense(Reader in) {
    proof = in.bytes16();
    grant = in.bytes16();
    in.end();
  }

  /** Whether a text is meant as a device license. It may be damaged, or of a later version. */
  public static boolean is(String text) {
    try {
      Word word = Word.find(text);
      if (word != null) {
        return word.head.equals(Word.DEVICE_LICENSE);
      }
    } catch (Malformed e) {
      // Parsing says what is wrong.
    }
    return MARK.matcher(Word.letters(text)).find();
  }

  /** Takes a device license apart, however it was copied. It verifies nothing but the checksum. */
  public static DeviceLicense parse(String text) {
    if (Word.isNewer(text)) {
      throw new MusterException(Code.NEWER_LICENSE_KEY, "the device license was made by a newer version of muster",
          "update the application", "");
    }
    try {
      return new DeviceLicense(new Reader(Word.bodyIn(text, Word.DEVICE_LICENSE)));
    } catch (Malformed e) {
      throw new MusterException(Code.BAD_LICENSE_KEY, "the device license can't be read: " + e.getMessage(),
          "copy the device license again as a whole", "");
    }
  }

  /** The client UUID in the grant, behind a length and a version. It is not verified. */
  public byte[] namedDevice() {
    return Arrays.copyOfRange(Arrays.copyOf(grant, 19), 3, 19);
  }

  /** The device code of a client UUID and a machine's mark: nine groups of five characters. */
  public static String code(byte[] uuid, long mark) {
    byte[] body = new Writer().bytes(uuid).u64(mark).done();
    byte[] checked = Bytes.concat(Bytes.utf8("muster device code 1\0"), body);
    byte[] all = new Writer().bytes(body).u32(Bytes.crc32(checked, 0, checked.length)).done();
    BigInteger bits = new BigInteger(1, all).shiftLeft(1);
    StringBuilder code = new StringBuilder();
    for (int i = 0; i < CODE_DIGITS; i++) {
      int digit = bits.shiftRight(5 * (CODE_DIGITS - 1 - i)).intValue() & 31;
      code.append(i > 0 && i % 5 == 0 ? "-" : "").append(CROCKFORD.charAt(digit));
    }
    return code.toString();
  }
}
