package muster.client;

import java.time.Instant;
import muster.client.internal.Session;
import muster.client.internal.Standing;

/** What is known without asking the server. */
public final class State {
  /** What the operator's list of devices shows. */
  public final String clientUuid;
  /** By the server's clock. */
  public final Instant now;
  /** When to check in again; null: now. */
  public final Instant renewAt;
  /** Uses that the server has not acknowledged yet. */
  public final long unsent;
  /** Files that were found damaged; "" is the rule. */
  public final String damaged;

  State(Session session) {
    Standing standing = session.standing();
    long renewal = session.renewAt(standing);
    clientUuid = session.uuid();
    now = Instant.ofEpochMilli(standing.now);
    renewAt = renewal == 0 ? null : Instant.ofEpochMilli(renewal);
    unsent = session.unsent();
    damaged = session.damage();
  }

  @Override
  public String toString() {
    return "State[" + clientUuid + ", " + unsent + " unsent, renews " + (renewAt == null ? "now" : "at " + renewAt)
        + (damaged.isEmpty() ? "]" : ", damaged: " + damaged + "]");
  }
}
