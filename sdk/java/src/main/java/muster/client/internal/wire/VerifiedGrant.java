package muster.client.internal.wire;

import static muster.client.internal.wire.Malformed.unless;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/** A grant that is proved to come from the vendor (docs/PROTOCOL.md, section 10, steps 4 to 7) [CLI-2]. */
public final class VerifiedGrant {
  public final Proof proof;
  /** As the server signed it. */
  public final byte[] signed;
  public final String project;
  public final String licenseId;
  public final String itemId;
  /** The number that reports name. */
  public final long item;
  public final int chargeWay;
  public final boolean inGrace;
  public final long instances;
  /** In unix seconds. */
  public final long issued;
  /** In unix seconds. */
  public final long activeUntil;
  /** Of the device at its check-in, in milliseconds. */
  public final long bootClock;
  /** Ordinals by name. An item without modules allows every one, and has none here. */
  public final Map<String, Integer> modules = new LinkedHashMap<>();
  /** The most uses that the server sets aside at a time; 0 for any number. */
  public final long credit;
  /** The mark of the machine that it holds on; 0 for any. */
  public final long machine;

  /** Verifies a grant for a device and a use. It throws {@link Malformed}. */
  public VerifiedGrant(byte[] signed, Proof proof, byte[] uuid, Use use) {
    this.signed = signed;
    this.proof = proof;
    Reader leaf = new Reader(openLeaf(new Reader(signed), proof));
    int version = leaf.u8();
    unless(version == 1 || version == 2, "the grant is of a later version");
    unless(Arrays.equals(leaf.bytes(16), uuid), "the grant is for another device");
    project = leaf.string8();
    licenseId = leaf.string8();
    itemId = leaf.string8();
    unless(leaf.u32() == proof.revision, "the grant is for another revision than its proof");
    item = leaf.u32();
    chargeWay = leaf.u8();
    inGrace = (leaf.u8() & 1) != 0;
    instances = leaf.u32();
    issued = leaf.u64();
    activeUntil = leaf.u64();
    bootClock = leaf.u64();
    for (int count = leaf.u8(); count > 0; count--) {
      int ordinal = leaf.u16();
      modules.put(leaf.string8(), ordinal);
    }
    credit = version == 2 ? leaf.u32() : 0;
    machine = version == 2 ? leaf.u64() : 0;
    leaf.end();
    checkTerms();
    checkUse(use);
  }

  private static byte[] openLeaf(Reader in, Proof proof) {
    byte[] leaf = in.bytes16();
    byte[] indexAndPrevious = in.bytes(8 + 32);
    long size = in.u32();
    byte[] root = Proof.root(leaf, in.u32(), size, in.blocks8(32));
    byte[] signature = in.bytes(64);
    in.end();
    byte[] statement = new Writer().bytes(Bytes.utf8("muster grant batch v1\0")).bytes(proof.serverUuid)
        .bytes(indexAndPrevious).u32(size).bytes(root).done();
    unless(Curves.signedBy(proof.signingKey, signature, statement), "the server did not sign this grant");
    return leaf;
  }

  /** A genuine server grants no more than the vendor signed. */
  private void checkTerms() {
    unless(licenseId.equals(proof.licenseId) && itemId.equals(proof.itemId) && chargeWay == proof.chargeWay,
        "the grant is for another item than its proof");
    unless(!proof.revoked, "the item is revoked");
    unless(issued >= proof.start && activeUntil <= proof.expiry + proof.grace
        && Long.compareUnsigned(instances, proof.quota) <= 0
        && (proof.modules.isEmpty() || proof.modules.containsAll(modules.keySet())),
        "the grant is for more than the vendor licensed");
  }

  /** The operator holds the server's keys, and could serve the license of a cheaper product of the same vendor. */
  private void checkUse(Use use) {
    unless(proof.product.equals(use.product)
        && (proof.versions.isEmpty() || proof.versions.contains((int) use.version))
        && (proof.edition.isEmpty() || proof.edition.equals(use.edition))
        && (proof.deployment.isEmpty() || proof.deployment.equals(use.deployment))
        && (use.chargeWay == 0 || use.chargeWay == chargeWay)
        && (proof.modules.isEmpty() || modules.keySet().containsAll(use.modules)),
        "the license is for another product, or another use of it");
  }

  /** "LicenseId/ItemId" */
  public String itemName() {
    return licenseId + "/" + itemId;
  }
}
