package muster.client.internal;

import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.net.Call;
import muster.client.internal.wire.VerifiedGrant;

/** A thread that sends usage once a slot, and renews the grant when that is due. It keeps no program from ending. */
public final class Background {
  /** For a long backlog. Each server is asked once. */
  private static final long ROUND_MILLIS = 120_000;

  private final Session session;
  private final Consumer<MusterException> problems;
  private final Runnable changed;
  private final SeatQueue queue;
  private Call call;
  private boolean stopped;
  private boolean hurried;
  private boolean woken;
  /** The grant that this thread has last acted on; null for none. */
  private VerifiedGrant known;
  /** When a round last asked whether the renewal is due, by the server's clock. */
  private long askedAt = Long.MAX_VALUE;
  /** Rounds in a row in which no server answered. */
  private int failures;

  /** Starts it. The runnable is called before each check-in and after each round. */
  public Background(Session session, Consumer<MusterException> problems, Runnable changed, Threads threads) {
    this.session = session;
    this.problems = problems;
    this.changed = changed;
    queue = new SeatQueue(session, problems, this::tellAndWake, threads);
    threads.create("muster", this::run).start();
  }

  /** Begins the next round now, unless no server answers: the credit is running out, or the seat was freed. */
  public synchronized void hurry() {
    hurried |= failures == 0;
    notifyAll();
  }

  /** Ends a pause early if the grant has changed: a call may have brought one that is due sooner. */
  public synchronized void wake() {
    woken = true;
    notifyAll();
  }

  private void tellAndWake() {
    changed.run();
    wake();
  }

  /** Ends it, and the call that is under way. What that has sent is sent again, and counts once. */
  public synchronized void stop() {
    stopped = true;
    queue.leave();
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
        known = session.standing().grant;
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
    known = standing.grant;
    askedAt = standing.now;
    if (session.renews() && standing.now >= session.renewAt(standing)) {
      changed.run(); // the end of a grant is reported before the answer to the check-in
      checkIn(round);
    } else if (session.renews()) {
      session.refresh(round, problems);
    }
  }

  private void checkIn(Call round) {
    Wish wish = new Wish();
    wish.background = true;
    try {
      session.checkIn(round, wish, problems);
    } catch (MusterException e) {
      known = session.standing().grant;
      if (e.code() == Code.LIMIT_EXCEEDED && session.waitsForSeats && !session.standing().valid()) {
        enterQueue();
      }
      throw e;
    }
    known = session.standing().grant;
  }

  private synchronized void enterQueue() {
    if (!stopped) {
      queue.enter();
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
    long slot = Timing.RETRY_MAX_MILLIS - ThreadLocalRandom.current().nextLong(Timing.RETRY_MAX_MILLIS / 8);
    long due = session.renewAt(standing);
    if (answered && askedAt < due && due <= standing.now) { // it came due during the round, as in a suspend
      due = standing.now + 1;
    } else if (due <= standing.now && standing.grant != null) { // the renewal has failed
      due = standing.now + Pauses.retryAtEnd(standing.grant.activeUntil * 1000 - standing.now);
    }
    long pause = due > standing.now ? due - standing.now : slot;
    int failed = countFailure(answered);
    boolean safe = standing.valid() && !standing.runsLow() && standing.grant.activeUntil * 1000 > standing.now + slot;
    if (!answered && !safe) {
      long least = Timing.RETRY_FIRST_MILLIS << Math.min(failed - 1, 8);
      pause = least + ThreadLocalRandom.current().nextLong(least / 2);
    }
    if (!answered && standing.grant != null) {
      pause = Math.min(pause, Pauses.retryLimit(standing.grant.activeUntil * 1000 - standing.now));
    }
    if (!answered && !standing.valid()) {
      pause = Math.min(pause, Pauses.retryStopped());
    }
    return standing.now + Math.max(Timing.RETRY_FIRST_MILLIS, Math.min(pause, slot));
  }

  private synchronized int countFailure(boolean answered) {
    failures = answered ? 0 : failures + 1;
    hurried &= answered;
    return failures;
  }

  /** Java's timers stand still while the machine sleeps, so this reads the clock again and again. */
  private void waitUntil(long planned) throws InterruptedException {
    long latest = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Timing.RETRY_MAX_MILLIS); // the clock may go back
    for (long time = planned; System.nanoTime() - latest < 0; ) {
      Standing standing = session.standing();
      if (standing.valid()) { // a call or another process may have got the seat
        queue.leave();
      }
      if (!Arrays.equals(signed(standing.grant), signed(known))) {
        known = standing.grant;
        time = Math.min(time, dueAfterChange(standing));
      }
      if (time <= standing.now || !pause(Math.min(time - standing.now, Timing.LOOK_MILLIS))) {
        return;
      }
    }
  }

  private static byte[] signed(VerifiedGrant grant) {
    return grant == null ? null : grant.signed;
  }

  /** Two processes may each find the other's grant outdated. They must not replace it in turns without a pause. */
  private long dueAfterChange(Standing standing) {
    long due = session.renewAt(standing);
    if (due > 0 || standing.grant == null) {
      return due;
    }
    return Math.max(standing.now + Timing.RETRY_FIRST_MILLIS, Pauses.renewal(standing.grant, 0));
  }

  /** False if the pause has to end. */
  private synchronized boolean pause(long millis) throws InterruptedException {
    if (!stopped && !hurried && !woken) {
      wait(millis);
    }
    woken = false;
    return !stopped && !hurried;
  }
}
