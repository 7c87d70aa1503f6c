package muster.client.internal.store;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongBinaryOperator;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Crypto;
import muster.client.internal.wire.Reader;
import muster.client.internal.wire.VerifiedGrant;
import muster.client.internal.wire.Writer;

/** What was used under each device license. A count stays until its license ends, so going back gains nothing. */
public final class Spent {
  private List<Count> counts = new ArrayList<>();
  /** A device license has used this state. */
  private boolean begun;
  /** The counts of licenses that were issued up to this unix second were lost with a damaged or deleted state. */
  private long lostUntil;

  private static final class Count {
    final String license;
    /** The license's end, in unix seconds. */
    final long until;
    long uses;

    Count(String license, long until, long uses) {
      this.license = license;
      this.until = until;
      this.uses = uses;
    }
  }

  public boolean begun() {
    return begun;
  }

  /** Begins to count. Licenses that were issued up to a unix second have no uses left; 0 for none. */
  public void begin(long countsLostUntil) {
    begun = true;
    lostUntil = countsLostUntil;
  }

  public long left(VerifiedGrant license) {
    return license.issued <= lostUntil ? 0 : Math.max(0, license.credit - countOf(license).uses);
  }

  /** Counts uses, and forgets the other licenses that have ended by a unix second. */
  public void add(VerifiedGrant license, long uses, long now) {
    Count count = countOf(license);
    count.uses += uses;
    counts.removeIf(other -> other == count || other.until <= now);
    counts.add(count);
  }

  /** Takes over the higher counts of a copy. */
  void atLeast(Spent copy) {
    lostUntil = Math.max(lostUntil, copy.lostUntil);
    merge(copy, Math::max);
  }

  /** Adds the counts of the state that this one has replaced. Those were not lost after all. */
  void addAll(Spent former) {
    lostUntil = former.begun ? former.lostUntil : lostUntil;
    merge(former, Long::sum);
  }

  private void merge(Spent other, LongBinaryOperator combine) {
    begun |= other.begun;
    for (Count count : other.counts) {
      long here = counts.stream().filter(own -> own.license.equals(count.license)).mapToLong(own -> own.uses).sum();
      counts.removeIf(own -> own.license.equals(count.license));
      counts.add(new Count(count.license, count.until, combine.applyAsLong(here, count.uses)));
    }
  }

  private Count countOf(VerifiedGrant license) {
    String name = Bytes.hex(Crypto.sha256(
        new Writer().string8(license.licenseId).string8(license.itemId).u32(license.item).u64(license.issued).done()));
    return counts.stream().filter(count -> count.license.equals(name)).findFirst()
        .orElse(new Count(name, license.activeUntil, 0));
  }

  static Spent read(Reader in) {
    Spent spent = new Spent();
    spent.begun = in.flag();
    spent.lostUntil = in.u64();
    spent.counts = in.list(in.u32(), r -> new Count(r.string8(), r.u64(), r.u64()));
    return spent;
  }

  Writer write(Writer out) {
    out.flag(begun).u64(lostUntil).u32(counts.size());
    for (Count count : counts) {
      out.string8(count.license).u64(count.until).u64(count.uses);
    }
    return out;
  }
}
