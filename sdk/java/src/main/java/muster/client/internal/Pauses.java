package muster.client.internal;

import java.util.concurrent.ThreadLocalRandom;
import muster.client.internal.wire.VerifiedGrant;

/** When a grant is renewed, and when a failed renewal is tried again [SEAT-4]. All times are milliseconds. */
final class Pauses {
  private Pauses() {}

  /**
   * A moment from the grant's middle, or earlier, until only the margin for an outage is left. A grant that is too
   * short for that leaves the time of a call, but no more than a quarter.
   */
  static long renewal(VerifiedGrant grant, long draw) {
    long life = (grant.activeUntil - grant.issued) * 1000;
    long lead = life / 2;
    long margin = Math.min(Timing.CALL_TIMEOUT_MILLIS, life / 4);
    if (life > Timing.RENEWAL_LEAD_MILLIS) {
      lead = Math.max(Timing.RENEWAL_LEAD_MILLIS, grant.borrowed ? Math.min(lead, Timing.LOAN_RENEWAL_MILLIS) : lead);
      margin = Timing.RENEWAL_MARGIN_MILLIS;
    }
    return grant.activeUntil * 1000 - lead + draw % Math.max(1, lead - margin);
  }

  /** The longest pause after a round without an answer. It shrinks towards the grant's end, and then grows again. */
  static long retryLimit(long left) {
    long limit = Math.max(2 * Timing.RETRY_FIRST_MILLIS, Math.max(left / 4, -left));
    return limit - ThreadLocalRandom.current().nextLong(limit / 4);
  }

  /** The same while the application can't work. */
  static long retryStopped() {
    return Timing.RETRY_STOPPED_MILLIS - ThreadLocalRandom.current().nextLong(Timing.RETRY_STOPPED_MILLIS / 2);
  }

  /** After a refusal: until shortly before the grant's end, when there may be room again, and then until that end. */
  static long retryAtEnd(long left) {
    long early = left > 2 * Timing.CALL_TIMEOUT_MILLIS ? Timing.CALL_TIMEOUT_MILLIS : 0;
    return left - early + ThreadLocalRandom.current().nextLong(Timing.RETRY_FIRST_MILLIS);
  }
}
