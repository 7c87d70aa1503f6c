package muster.client.internal;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import muster.client.MusterException;
import muster.client.internal.net.Call;

/** Gets the grant with which an application starts. */
public final class Start {
  private final Setup setup;
  private final Entered entered;
  private final Consumer<MusterException> problems;
  private final Duration waitForSeat;
  private final IntConsumer onPosition;
  private boolean opened;
  private boolean canceled;
  private Waiter waiting;

  public Start(Setup setup, Entered entered, Consumer<MusterException> problems, Duration waitForSeat,
      IntConsumer onPosition) {
    this.setup = setup;
    this.entered = entered;
    this.problems = problems;
    this.waitForSeat = waitForSeat;
    this.onPosition = onPosition;
  }

  /** A check-in has so many milliseconds; under a hosted license, what the portal has left of the whole call. */
  public Session run(long millis, Call whole) {
    try {
      Session session = DeviceChoice.start(setup, () -> open(millis, whole));
      entered.keep(null, problems);
      return session;
    } catch (RuntimeException e) {
      if (!opened) { // that says nothing about the entered text
        throw e;
      }
      entered.keep(e, problems);
      throw entered.explain(e);
    }
  }

  /** Ends a wait for a seat, also one that has not begun yet. */
  public synchronized void cancel() {
    canceled = true;
    if (waiting != null) {
      waiting.cancel();
    }
  }

  private synchronized Waiter newWaiter(Session session) {
    waiting = new Waiter(session, waitForSeat, onPosition, problems);
    if (canceled) {
      waiting.cancel();
    }
    return waiting;
  }

  private Session open(long millis, Call whole) {
    Session session = new Session(setup, problems);
    opened = true;
    try {
      if (entered.hasCode()) { // the buyer may have bought an upgrade
        session.refreshAtStart(problems);
      }
      getGrant(session, entered.hosted() == null ? millis : Math.max(1, whole.remaining()));
      return session;
    } catch (RuntimeException e) {
      if (e instanceof MusterException && Hosted.isRefusal((MusterException) e)) {
        attempt(session::end); // what waits has to count all the same [APP-8]
      }
      session.close();
      throw e;
    }
  }

  private static void attempt(Runnable call) {
    try {
      call.run();
    } catch (MusterException e) {
      // The next contact tries again.
    }
  }

  /** A renewal that is due gets a moment too: a short program would never renew in the background. */
  private void getGrant(Session session, long millis) {
    if (!waitForSeat.isZero()) {
      session.waitForLostSeats();
    }
    Standing standing = session.standing();
    Waiter waiter = newWaiter(session);
    if (standing.valid() && standing.now < session.renewAt(standing)) {
      return;
    }
    boolean optional = standing.valid() || session.hasCoveringGrant();
    Call call = new Call(millis, millis);
    try {
      if (optional) {
        session.briefly(Timing.START_RENEWAL_MILLIS, brief -> session.checkIn(brief, problems));
        return;
      }
      if (standing.left == 0) {
        session.send(call); // a report brings new credit
      }
      if (standing.left != 0 || !session.standing().valid()) {
        waiter.checkIn(call);
      }
      if (session.renewAt(session.standing()) == 0) { // the server wants the label
        session.briefly(Timing.START_RENEWAL_MILLIS, brief -> session.checkIn(brief, problems));
      }
    } catch (MusterException e) {
      if (session.standing().valid()) {
        return; // the background work tries again, and reports what fails
      }
      if (!optional || waitForSeat.isZero()) {
        throw e;
      }
      waiter.checkIn(new Call(millis, millis));
    }
  }
}
