package muster.client.internal.wire;

import java.util.ArrayList;
import java.util.List;

/** Some fields of a stored grant, without verifying it. They show what other applications of the device hold. */
public final class GrantSummary {
  public String project = "";
  public int chargeWay;
  public long revision;
  public boolean borrowed;
  /** In unix seconds; 0 for bytes that are no grant. */
  public long activeUntil;
  private final List<String> modules = new ArrayList<>();

  public GrantSummary(byte[] signed) {
    try {
      Reader leaf = new Reader(new Reader(signed).bytes16());
      leaf.bytes(1 + 16); // version and device
      project = leaf.string8();
      leaf.string8(); // license
      leaf.string8(); // item
      revision = leaf.u32();
      leaf.u32(); // the item's number
      chargeWay = leaf.u8();
      borrowed = (leaf.u8() & VerifiedGrant.BORROWED) != 0;
      leaf.bytes(4 + 8); // instances and time of issue
      activeUntil = leaf.u64();
      leaf.u64(); // the boot clock
      for (int count = leaf.u8(); count > 0; count--) {
        leaf.u16(); // the ordinal
        modules.add(leaf.string8());
      }
    } catch (Malformed e) {
      activeUntil = 0;
    }
  }

  /** Whether the grant claims to permit some modules. This is far cheaper than verifying it. */
  public boolean mayPermit(List<String> wanted) {
    return modules.isEmpty() || modules.containsAll(wanted);
  }
}
