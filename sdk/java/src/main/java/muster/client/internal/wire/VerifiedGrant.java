package muster.client.internal.wire;

import static muster.client.internal.wire.Malformed.unless;

import java.time.LocalDate;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.Faults;

/** A grant that is proved to come from the vendor (docs/internals/PROTOCOL.md, section 10, steps 4 to 8) [CLI-2]. */
public final class VerifiedGrant {
  private static final int IN_GRACE = 1;
  static final int BORROWED = 8;
  private static final int DEVICE_LICENSE = 16;
  private static final long DAY_SECONDS = 86_400;

  public final Proof proof;
  /** As the server signed it. */
  public final byte[] signed;
  public final byte[] uuid;
  public final String project;
  public final String licenseId;
  public final String itemId;
  /** The number that reports name. Of a device license, its serial number. */
  public final long item;
  public final int chargeWay;
  public final boolean inGrace;
  public final boolean borrowed;
  public final boolean deviceLicense;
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

  /**
   * Verifies a grant for a device and a use. With null for the device, the caller compares that. It throws
   * {@link Malformed}, or a {@link MusterException} where a person can act on the reason.
   */
  public VerifiedGrant(byte[] signed, Proof proof, byte[] device, Use use) {
    this.signed = signed;
    this.proof = proof;
    Reader leaf = new Reader(openLeaf(new Reader(signed), proof));
    int version = leaf.u8();
    unless(version == 1 || version == 2, "the grant is of a later version");
    uuid = leaf.bytes(16);
    unless(device == null || Arrays.equals(uuid, device), "the grant is for another device");
    project = leaf.string8();
    licenseId = leaf.string8();
    itemId = leaf.string8();
    unless(leaf.u32() == proof.revision, "the grant is for another revision than its proof");
    item = leaf.u32();
    chargeWay = leaf.u8();
    int flags = leaf.u8();
    inGrace = (flags & IN_GRACE) != 0;
    borrowed = (flags & BORROWED) != 0;
    deviceLicense = (flags & DEVICE_LICENSE) != 0;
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
    checkNewerTerms(use);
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

  /** A server may not hide the terms of version 2, and they have to allow this release [OWN-1]. */
  private void checkNewerTerms(Use use) {
    if (proof.lacksTerms) {
      throw new MusterException(Code.NOT_GENUINE, "the grant leaves out terms of its license",
          "check in again, and tell the operator if this stays", itemName());
    } else if (proof.updatesUntil != 0 && use.released * DAY_SECONDS >= proof.updatesUntil) {
      String text = "the license covers releases until " + LocalDate.ofEpochDay((proof.updatesUntil - 1) / DAY_SECONDS)
          + ", and this one is of " + LocalDate.ofEpochDay(use.released);
      throw new MusterException(Code.UPDATES_ENDED, text, Faults.refusal(Code.UPDATES_ENDED.number, "").remedy(),
          itemName());
    }
  }

  /** "LicenseId/ItemId" */
  public String itemName() {
    return licenseId + "/" + itemId;
  }
}
