package muster.client.internal.wire;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import muster.client.Code;
import muster.client.internal.Faults;

/** The string that an operator gives (docs/internals/PROTOCOL.md, section 3). It holds a password: never log it. */
public final class LicenseKey {
  private static final String PREFIX = "muster1";
  private static final String BASE32 = "abcdefghijklmnopqrstuvwxyz234567";
  private static final int CHARACTERS_MAX = 65_536;

  public final String project;
  public final String organization;
  final String password;
  /** The mains, then the standbys. */
  public final List<Address> addresses = new ArrayList<>();

  /** Where a server is, and its key for handshakes. */
  public static final class Address {
    private static final String[] TRANSPORTS = {"", "tcp", "udp", "https", "http"};

    /** Empty for one of a later version. */
    public final String transport;
    public final boolean standby;
    public final byte[] serverKey;
    /** Of https and http perhaps with a path behind it. */
    public final String hostPort;

    public Address(String transport, boolean standby, byte[] serverKey, String hostPort) {
      this.transport = transport;
      this.standby = standby;
      this.serverKey = serverKey;
      this.hostPort = hostPort;
    }

    static Address read(Reader in, List<byte[]> keys) {
      int kind = in.u8();
      int key = in.u8();
      Malformed.unless(key < keys.size(), "an address has no key");
      String transport = (kind & 0x7f) < TRANSPORTS.length ? TRANSPORTS[kind & 0x7f] : "";
      return new Address(transport, kind >= 0x80, keys.get(key), in.string8());
    }

    /** Whether this SDK uses it. Datagrams go to the port of a TCP address, so they need no address of their own. */
    public boolean usable() {
      return transport.equals("tcp") || transport.startsWith("http");
    }

    @Override
    public String toString() {
      return transport + "://" + hostPort;
    }
  }

  private LicenseKey(Reader in) {
    int flags = in.u8();
    if (flags > 1) {
      throw newer();
    }
    project = in.string8();
    organization = in.string8();
    password = flags == 1 ? in.string8() : "";
    List<byte[]> keys = in.blocks8(32);
    addresses.addAll(in.list8(r -> Address.read(r, keys)));
    addresses.sort((a, b) -> Boolean.compare(a.standby, b.standby));
    in.end();
  }

  public static LicenseKey parse(String text) {
    try {
      Malformed.unless(text.length() <= CHARACTERS_MAX, "it is too long");
      String word = lettersAndDigits(text);
      if (word.matches("muster[2-9].*")) {
        throw newer();
      }
      return new LicenseKey(new Reader(checkedBytes(word, PREFIX)));
    } catch (Malformed e) {
      throw Faults.of(Code.BAD_LICENSE_KEY, "the license key can't be read: " + e.getMessage());
    }
  }

  static String lettersAndDigits(String text) {
    StringBuilder word = new StringBuilder();
    for (char c : text.toLowerCase(Locale.ROOT).toCharArray()) {
      if (Character.isLetterOrDigit(c)) {
        word.append(c);
      }
    }
    return word.toString();
  }

  /** Decodes the base32 behind a prefix, and returns the bytes before their checksum. */
  static byte[] checkedBytes(String word, String prefix) {
    Malformed.unless(word.startsWith(prefix), "it does not begin with " + prefix);
    byte[] bytes = decode(word.substring(prefix.length()));
    int size = bytes.length - 4;
    Malformed.unless(size > 0, "it is cut short");
    long checksum = new Reader(Arrays.copyOfRange(bytes, size, bytes.length)).u32();
    Malformed.unless(checksum == Bytes.crc32(bytes, 0, size), "it is cut short or mistyped");
    return Arrays.copyOf(bytes, size);
  }

  private static byte[] decode(String digits) {
    Writer bytes = new Writer();
    int pending = 0;
    int bits = 0;
    for (char c : digits.toCharArray()) {
      Malformed.unless(BASE32.indexOf(c) >= 0, "it is mistyped");
      pending = pending << 5 | BASE32.indexOf(c);
      bits += 5;
      if (bits >= 8) {
        bits -= 8;
        bytes.u8(pending >> bits);
      }
    }
    return bytes.done();
  }

  private static RuntimeException newer() {
    return Faults.of(Code.NEWER_LICENSE_KEY, "the license key was made by a newer version of muster");
  }

  /** The servers' keys in hexadecimal, each once. Streams and numbers of items mean something to these alone. */
  public List<String> servers() {
    List<String> keys = new ArrayList<>();
    for (Address address : addresses) {
      String key = Bytes.hex(address.serverKey);
      if (!keys.contains(key)) {
        keys.add(key);
      }
    }
    return keys;
  }
}
