package muster.client.internal;

import java.time.Duration;
import java.util.function.Consumer;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.net.Call;

/** The wait of the background work for a lost seat [WAIT-1]. It has a thread of its own, so usage is still sent. */
final class SeatQueue {
  private final Session session;
  private final Consumer<MusterException> problems;
  private final Runnable changed;
  private final Threads threads;
  /** Null unless a thread waits. */
  private Waiter waiter;

  /** The runnable is called at each new position, and at the end of a wait. */
  SeatQueue(Session session, Consumer<MusterException> problems, Runnable changed, Threads threads) {
    this.session = session;
    this.problems = problems;
    this.changed = changed;
    this.threads = threads;
  }

  /** Begins to wait. */
  synchronized void enter() {
    if (waiter == null) {
      Waiter entered = new Waiter(session, Duration.ofMillis(Timing.QUEUE_AGAIN_MILLIS), this::moveTo, problems);
      waiter = entered;
      threads.create("muster queue", () -> await(entered)).start();
    }
  }

  /** Ends the wait, if there is one. */
  synchronized void leave() {
    if (waiter != null) {
      waiter.cancel();
    }
  }

  private void await(Waiter entered) {
    try {
      entered.checkIn(new Call(Timing.CALL_TIMEOUT_MILLIS, 0));
    } catch (MusterException e) {
      if (e.code() != Code.CLOSED && e.code() != Code.LIMIT_EXCEEDED) { // the refusal was reported before the wait
        problems.accept(e);
      }
    } finally {
      end();
    }
    changed.run();
  }

  private void moveTo(int position) {
    session.notePosition(position);
    changed.run();
  }

  private void end() {
    session.notePosition(0);
    synchronized (this) {
      waiter = null;
    }
  }
}
