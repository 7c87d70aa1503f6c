package muster.client.internal;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.net.Call;
import muster.client.internal.wire.Line;

/** A thread that sends usage once a slot, and renews the grant when that is due. It keeps no program from ending. */
public final class Background {
  /** For a long backlog. Each server is asked once. */
  private static final long ROUND_MILLIS = 120_000;

  private final Session session;
  private final Consumer<MusterException> problems;
  private final Runnable changed;
  private Call call;
  private boolean stopped;
  private boolean hurried;
  /** Rounds in a row in which no server answered. */
  private int failures;

  /** Starts it. The runnable is called after each round. */
  public Background(Session session, Consumer<MusterException> problems, Runnable changed, Threads threads) {
    this.session = session;
    this.problems = problems;
    this.changed = changed;
    threads.create("muster", this::run).start();
  }

  /** Begins the next round now, unless no server answers: the credit is running out, or the seat was freed. */
  public synchronized void hurry() {
    hurried |= failures == 0;
    notifyAll();
  }

  /** Ends it, and the call that is under way. What that has sent is sent again, and counts once. */
  public synchronized void stop() {
    stopped = true;
    if (call != null) {
      call.cancel();
    }
    notifyAll();
  }

  private synchronized Call nextCall() {
    hurried = false;
    call = stopped ? null : new Call(ROUND_MILLIS, 0);
    return call;
  }

  private void run() {
    try {
      for (Call round = nextCall(); round != null; round = nextCall()) {
        boolean answered = attempt(round, session::send) && attempt(round, this::renew);
        changed.run();
        waitUntil(next(answered));
      }
    } catch (MusterException | InterruptedException e) {
      // The client was closed, or a container of the application ends its threads.
    }
  }

  /** Checks in if that is due. */
  private void renew(Call round) {
    Standing standing = session.standing();
    if (session.renews() && standing.now >= session.renewAt(standing)) {
      session.checkIn(round, problems);
    } else if (session.renews()) {
      session.refresh(round, problems);
    }
  }

  /** False if no server was there. */
  private boolean attempt(Call round, Consumer<Call> work) {
    try {
      work.accept(round);
      return true;
    } catch (MusterException e) {
      round.checkCanceled();
      if (!Faults.isAway(e) || !session.standing().borrows()) {
        problems.accept(e);
      }
      return !Faults.isAway(e);
    } catch (RuntimeException e) {
      problems.accept(Faults.of(Code.INTERNAL, "a fault in the license library", e));
      return true;
    }
  }

  /** When the next round begins, by the server's clock. It comes sooner where the work would have to stop. */
  private long next(boolean answered) {
    Standing standing = session.standing();
    long slot = Line.SLOT_MILLIS * 3 / 4 + ThreadLocalRandom.current().nextLong(Line.SLOT_MILLIS / 2);
    long pause = session.renewAt(standing) > standing.now ? session.renewAt(standing) - standing.now : slot;
    int failed = countFailure(answered);
    boolean safe = standing.valid() && !standing.runsLow() && standing.grant.activeUntil * 1000 > standing.now + slot;
    if (!answered && !safe) {
      long least = Timing.RETRY_FIRST_MILLIS << Math.min(failed - 1, 8);
      pause = least + ThreadLocalRandom.current().nextLong(least / 2);
    }
    return standing.now + Math.max(Timing.RETRY_FIRST_MILLIS, Math.min(pause, slot));
  }

  private synchronized int countFailure(boolean answered) {
    failures = answered ? 0 : failures + 1;
    hurried &= answered;
    return failures;
  }

  private void waitUntil(long time) throws InterruptedException {
    long latest = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(2 * Line.SLOT_MILLIS); // the clock may go back
    for (long rest = time - session.standing().now; rest > 0 && System.nanoTime() - latest < 0; ) {
      synchronized (this) {
        if (stopped || hurried) {
          return;
        }
        wait(Math.min(rest, Timing.LOOK_MILLIS));
      }
      rest = time - session.standing().now;
    }
  }
}
