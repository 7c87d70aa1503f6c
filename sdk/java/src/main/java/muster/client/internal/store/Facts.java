package muster.client.internal.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Crypto;
import muster.client.internal.wire.Reader;

/**
 * Digests of what tells one machine from another. They are computed as in the Go SDK (internal/machine), so a device
 * keeps its hard-bound UUID and its bound grants when its application moves from one SDK to the other.
 */
public final class Facts {
  private static final String NONE = Bytes.hex(new byte[32]);
  static final Facts UNKNOWN = ofDigests(Collections.emptyList());
  private static final int SYSTEM_ID = 0;
  private static final int PROCESSOR = 1;
  private static final int NETWORK_CARD = 3;
  /** Facts in a mark. The file has a fifth one, which only servers read. */
  private static final int MARKED = 4;
  private static final int LEAST_TO_BIND = 3;

  private final String[] digests = {NONE, NONE, NONE, NONE, NONE};

  private Facts() {}

  /** From the values of {@link muster.client.Platform#facts}. */
  public static Facts of(List<String> values) {
    Facts facts = new Facts();
    for (int i = 0; i < Math.min(MARKED, values.size()); i++) {
      if (!values.get(i).trim().isEmpty()) {
        facts.digests[i] = Bytes.hex(Crypto.labeled("muster machine fact v1", Bytes.utf8(i + values.get(i).trim())));
      }
    }
    return facts;
  }

  static Facts ofDigests(List<String> digests) {
    Facts facts = new Facts();
    for (int i = 0; i < Math.min(facts.digests.length, digests.size()); i++) {
      facts.digests[i] = digests.get(i);
    }
    return facts;
  }

  List<String> digests() {
    return Arrays.asList(digests);
  }

  private boolean knows(int fact) {
    return !digests[fact].equals(NONE);
  }

  /** These facts, with all that a newer reading knows. */
  Facts updatedBy(Facts newer) {
    List<String> merged = new ArrayList<>();
    for (int i = 0; i < digests.length; i++) {
      merged.add(newer.knows(i) ? newer.digests[i] : digests[i]);
    }
    return ofDigests(merged);
  }

  /** Whether two readings come from different machines. A new network card changes only one fact. */
  boolean other(Facts reading) {
    int differ = 0;
    for (int i = 0; i < digests.length; i++) {
      differ += knows(i) && reading.knows(i) && !digests[i].equals(reading.digests[i]) ? 1 : 0;
    }
    return differ >= 2;
  }

  /** Whether this JVM runs on ARM, where a hard-bound UUID has the network card in place of the processor. */
  public static boolean onArm() {
    String architecture = System.getProperty("os.arch", "");
    return architecture.startsWith("arm") || architecture.equals("aarch64");
  }

  /** A client UUID that comes back after the application was installed again [CLI-4]. */
  public byte[] hardBound(boolean byNetworkCard) {
    int second = byNetworkCard ? NETWORK_CARD : PROCESSOR;
    if (!knows(SYSTEM_ID) || !knows(second)) {
      throw new MusterException(Code.BAD_OPTION, "this machine shows too few ids for a hard-bound client UUID",
          "leave the client UUID out, so that the directory keeps a random one", "");
    }
    byte[] both = Bytes.fromHex(digests[SYSTEM_ID] + digests[second]);
    byte[] uuid = Arrays.copyOf(Crypto.labeled("muster client uuid v1", both), 16);
    uuid[6] = (byte) (uuid[6] & 0x0f | 0x80); // version 8 of RFC 9562
    uuid[8] = (byte) (uuid[8] & 0x3f | 0x80);
    return uuid;
  }

  /** The machine's mark (docs/internals/PROTOCOL.md, "Machines") [CLI-13]. */
  public long mark(byte[] uuid) {
    long mark = 0;
    for (int i = 0; i < MARKED; i++) {
      Reader hash = new Reader(Crypto.labeled("muster machine mark v1", uuid, Bytes.fromHex(digests[i])));
      mark = mark << 16 | (knows(i) ? Math.max(1, hash.u16()) : 0);
    }
    return mark;
  }

  /** The mark for a check-in: 0 if it has too few facts to bind a grant to. */
  public static long toBind(long mark) {
    return differing(mark, 0) < LEAST_TO_BIND ? 0 : mark;
  }

  /** Whether a grant for the known mark holds on the machine with the present one. */
  public static boolean sameMachine(long known, long present) {
    return differing(known, present) <= 1;
  }

  /** How many of the facts that a mark knows are different in another one. */
  private static int differing(long known, long other) {
    int count = 0;
    for (int shift = 0; shift < Long.SIZE; shift += 16) {
      char fact = (char) (known >> shift);
      count += fact != 0 && fact != (char) (other >> shift) ? 1 : 0;
    }
    return count;
  }
}
