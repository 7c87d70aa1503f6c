package muster.client.internal.wire;

import java.util.Arrays;

/** The person who has a seat on any machine [USER-1]. The same functions are in protocol/user.go. */
public final class User {
  public static final int NAME_MAX = 64;
  public static final int LABEL_MAX = 100;
  private static final byte[] END = Bytes.utf8("user");

  /** Without spaces at the ends, and with A to Z in lower case. Other letters stay as they are. */
  public final String name;

  public User(String given) {
    char[] letters = given.replaceAll("^ +| +\\z", "").toCharArray();
    for (int i = 0; i < letters.length; i++) {
      letters[i] += letters[i] >= 'A' && letters[i] <= 'Z' ? 'a' - 'A' : 0;
    }
    name = new String(letters);
  }

  public boolean valid() {
    return !name.isEmpty() && Bytes.utf8(name).length <= NAME_MAX && name.chars().noneMatch(Character::isISOControl);
  }

  /** The client UUID: 8 bytes of a hash of organization and name, 4 of a hash of the organization, and "user". */
  public byte[] uuid(String organization) {
    byte[] uuid = Bytes.concat(
        Arrays.copyOf(Crypto.labeled("muster user v1", Bytes.utf8(organization + "\0" + name)), 8),
        Arrays.copyOf(Crypto.labeled("muster organization v1", Bytes.utf8(organization)), 4), END);
    uuid[6] = (byte) (uuid[6] & 0x0f | 0x80); // version and variant of RFC 9562
    uuid[8] = (byte) (uuid[8] & 0x3f | 0x80);
    return uuid;
  }

  /** The label of a device with this user, such as anna@laptop. It is cut between two characters. */
  public String label(String ofDevice) {
    byte[] both = Bytes.utf8(ofDevice.isEmpty() ? name : name + "@" + ofDevice);
    int end = Math.min(both.length, LABEL_MAX);
    while (end < both.length && (both[end] & 0xc0) == 0x80) {
      end--;
    }
    return Bytes.text(Arrays.copyOf(both, end));
  }

  /** Whether a client UUID is that of a person. */
  public static boolean is(byte[] uuid) {
    return uuid.length == 16 && Arrays.equals(Arrays.copyOfRange(uuid, 12, 16), END) && (uuid[6] & 0xf0) == 0x80
        && (uuid[8] & 0xc0) == 0x80;
  }

  /** Tells the machines of a user apart: by the mark to bind, or without one by the device's own client UUID. */
  public static long machine(byte[] user, byte[] device, long mark) {
    return mark != 0 ? mark
        : new Reader(Crypto.labeled("muster user machine v1", user, device)).u64() | 0x0001_0001_0001_0001L;
  }
}
