package muster.client.internal.wire;

import static muster.client.internal.wire.Malformed.unless;

import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The vendor's verified statement that a server may grant an item (docs/internals/PROTOCOL.md, section 10, steps 1 to
 * 3).
 */
public final class Proof {
  private static final int IDENTITY_BYTES = 97;
  /** Among the servers of a license, this says that its items have terms of version 2. */
  private static final String LEAVES_V2 = Bytes.hex(Bytes.utf8("muster leaves v2"));
  /** How often a quota starts again, by the number in the item's terms. */
  private static final List<String> PERIODS = Arrays.asList("", "month", "year");

  final byte[] serverUuid;
  final byte[] signingKey;

  String licenseId;
  long revision;
  private boolean hasVersion2;

  String itemId;
  String product;
  List<Integer> versions;
  public String edition;
  String deployment;
  List<String> modules;
  int chargeWay;
  boolean revoked;
  /** In unix seconds. */
  long start;
  /** In unix seconds. */
  public long expiry;
  /** In seconds. */
  public long grace;
  public long quota;
  /** In unix seconds; 0 if all releases are covered. */
  public long updatesUntil;
  /** In seconds. */
  public long borrow;
  public String every = "";
  public final Map<String, String> values = new LinkedHashMap<>();
  /** The item's terms are those of version 1, although the license has more. */
  boolean lacksTerms;

  /** Whether two encoded proofs come from one server. It verifies nothing. */
  public static boolean sameServer(byte[] one, byte[] other) {
    return Arrays.equals(Arrays.copyOf(one, IDENTITY_BYTES), Arrays.copyOf(other, IDENTITY_BYTES));
  }

  public boolean sameServer(Proof other) {
    return Arrays.equals(serverUuid, other.serverUuid);
  }

  /** Verifies a proof. It throws {@link Malformed}, or says that the vendor's key is another one. */
  public Proof(byte[] bytes, VendorKeys vendor) {
    Reader in = new Reader(bytes);
    byte[] identity = in.bytes(IDENTITY_BYTES);
    serverUuid = Arrays.copyOf(Crypto.labeled("muster server uuid 1", identity), 16);
    signingKey = Arrays.copyOfRange(identity, 1, 33);
    int mode = identity[0];
    boolean hardware = !Arrays.equals(Arrays.copyOfRange(identity, 65, IDENTITY_BYTES), new byte[32]);
    unless(mode == (hardware ? 2 : 1), "the server's identity contradicts itself");

    unless(in.u8() == 1, "the certificate is of a later version");
    byte[] keyId = in.bytes(8);
    long size = in.u32();
    long index = in.u32();
    byte[] license = in.bytes16();
    byte[] item = in.bytes16();
    byte[] root = root(license, 0, size, in.blocks8(32));
    unless(index >= 1 && Arrays.equals(root, root(item, index, size, in.blocks8(32))),
        "the item is of another license");
    byte[] signature = in.bytes(64);
    in.end();
    byte[] statement = new Writer().bytes(Bytes.utf8("muster license certificate 1\0")).bytes(root).u32(size).done();
    unless(Curves.signedBy(vendor.find(keyId), signature, statement), "the vendor did not sign this license");
    readLicense(new Reader(license), mode);
    readItem(new Reader(item));
  }

  /** Tells the server which proof the device has; 0 for none. */
  public static long nameOf(byte[] proof) {
    return proof.length == 0 ? 0 : new Reader(Crypto.sha256(proof)).u64();
  }

  /** The root of a tree of RFC 6962, from a leaf and its path. */
  static byte[] root(byte[] leaf, long index, long size, List<byte[]> path) {
    unless(index < size, "a leaf lies outside of its tree");
    byte[] node = {1};
    byte[] hash = Crypto.sha256(new byte[1], leaf);
    Iterator<byte[]> siblings = path.iterator();
    for (long at = index, last = size - 1; last > 0; at /= 2, last /= 2) {
      if (at % 2 == 1 || at < last) {
        unless(siblings.hasNext(), "a path is too short");
        hash = at % 2 == 1 ? Crypto.sha256(node, siblings.next(), hash) : Crypto.sha256(node, hash, siblings.next());
      }
    }
    unless(!siblings.hasNext(), "a path is too long");
    return hash;
  }

  private void readLicense(Reader in, int mode) {
    unless(in.u8() == 1, "the license's terms are of a later version");
    licenseId = in.string8();
    revision = in.u32();
    in.string8(); // the organization
    List<String> servers = in.list8(r -> Bytes.hex(r.bytes(16)));
    unless(servers.contains(Bytes.hex(serverUuid)), "the license is for another server");
    hasVersion2 = servers.contains(LEAVES_V2);
    unless(in.list8(Reader::u8).contains(mode), "the license does not allow how this server is bound");
    in.end();
  }

  private void readItem(Reader in) {
    int version = in.u8();
    unless(version == 1 || version == 2, "the item's terms are of a later version");
    lacksTerms = version == 1 && hasVersion2;
    itemId = in.string8();
    product = in.string8();
    versions = in.list8(Reader::u16);
    edition = in.string8();
    deployment = in.string8();
    modules = in.list8(Reader::string8);
    chargeWay = in.u8();
    start = in.u64();
    expiry = in.u64();
    grace = in.u64();
    quota = in.u64();
    int flags = in.u8();
    revoked = flags == 1;
    if (version == 2) {
      readNewerTerms(in);
    }
    in.end();
    boolean known = flags <= 1 && chargeWay >= 1 && chargeWay < Use.CHARGE_WAYS.size();
    unless(known && (start | expiry | grace | updatesUntil | borrow) >>> 61 == 0,
        "the item's terms are of a later version");
  }

  private void readNewerTerms(Reader in) {
    updatesUntil = in.u64();
    borrow = in.u64();
    int period = in.u8();
    unless(period < PERIODS.size(), "the item's terms are of a later version");
    every = PERIODS.get(period);
    for (int count = in.u8(); count > 0; count--) {
      values.put(in.string8(), in.string8());
    }
  }

  /** Fills in what a use leaves out, so that it fits the item there. */
  public void complete(Use use) {
    use.product = use.product.isEmpty() ? product : use.product;
    use.version = use.version == 0 && !versions.isEmpty() ? versions.get(0) : use.version;
    use.edition = use.edition.isEmpty() ? edition : use.edition;
    use.deployment = use.deployment.isEmpty() ? deployment : use.deployment;
  }
}
