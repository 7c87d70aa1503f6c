package muster.client.internal;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.net.Call;

/**
 * A check-in that waits for a seat: it takes a place in the server's queue, and asks until it is its turn [WAIT-1].
 * Between two requests it holds no lock.
 */
public final class Waiter {
  /** A place is lost after 15 seconds without a request, so neither a request nor a pause may take long. */
  private static final long REQUEST_MILLIS = 5_000;
  /** What a check-in can say. */
  private static final Duration LONGEST = Duration.ofSeconds(0xffffffffL);

  private final Session session;
  private final long millis;
  private final IntConsumer onPosition;
  private final Consumer<MusterException> problems;
  private final Wish wish = new Wish();
  private final CountDownLatch canceled = new CountDownLatch(1);
  private Call request;
  private long began;
  private long position;
  /** The last one with a place. */
  private MusterException refusal;

  /** The callback may be null. A time of zero makes an ordinary check-in. */
  public Waiter(Session session, Duration time, IntConsumer onPosition, Consumer<MusterException> problems) {
    if (time.isNegative()) {
      throw new MusterException(Code.BAD_TIMEOUT, "a time to wait of " + time, "give a time from 0 on", "");
    }
    this.session = session;
    this.onPosition = onPosition;
    this.problems = problems;
    millis = (time.compareTo(LONGEST) > 0 ? LONGEST : time).toMillis();
  }

  /** The time also covers a server that is away. If none answers within it, the last failure is thrown. */
  public void checkIn(Call first) {
    if (millis == 0) {
      session.checkIn(first, problems);
      return;
    }
    began = System.nanoTime();
    session.waiters.add(this);
    try {
      waitInQueue(first);
      session.waitForLostSeats();
    } finally {
      session.waiters.remove(this);
    }
  }

  /** Ends the wait with {@link Code#CLOSED}. No request begins after this. */
  synchronized void cancel() {
    canceled.countDown();
    if (request != null) {
      request.cancel();
    }
  }

  private synchronized Call begin(Call call) {
    request = call;
    if (canceled.getCount() == 0) {
      call.cancel();
    }
    return call;
  }

  /** Waits between two requests. An interrupt ends it too: during a start there is no client to close. */
  private void pause(long pause) {
    try {
      if (canceled.await(pause, TimeUnit.MILLISECONDS)) {
        throw Faults.of(Code.CLOSED, "the client was closed while it waited for a seat");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new MusterException(Code.CLOSED, "the wait for a seat was interrupted", "ask for a seat again", "");
    }
  }

  private void waitInQueue(Call first) {
    for (Call call = first; ; call = null) {
      long pause;
      try {
        if (isTurn() && granted(begin(call == null ? new Call(REQUEST_MILLIS, 0) : call))) {
          return;
        }
        pause = askAgain();
      } catch (MusterException e) {
        if (!Faults.isAway(e) || refusal == null && left() == 0) {
          throw e;
        }
        pause = Timing.QUEUE_RETRY_MILLIS + ThreadLocalRandom.current().nextLong(Timing.QUEUE_RETRY_MILLIS / 2);
      }
      if (refusal != null && left() == 0) {
        throw timeOver();
      }
      pause(Math.min(pause, left()));
    }
  }

  private MusterException timeOver() {
    String waited = String.valueOf(Math.round(millis / 100.0) / 10.0).replaceFirst("\\.0$", "");
    String cause = wish.limitsProject ? "; " + refusal.text() : "";
    String remedy = wish.limitsProject ? "or " + refusal.remedy()
        : "have the operator free seats, or " + Faults.LARGER_QUOTA;
    String text = String.format(Sentences.NO_SEAT_CAME_FREE, waited, position) + cause;
    return session.forBuyer(new MusterException(Code.LIMIT_EXCEEDED, text, "wait longer, " + remedy, refusal.item()));
  }

  private long left() {
    return Math.max(0, millis - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began));
  }

  private long askAgain() {
    return Math.min(Timing.QUEUE_PAUSE_MAX_MILLIS, Math.max(Timing.QUEUE_PAUSE_MIN_MILLIS, wish.askAgain));
  }

  private boolean isTurn() {
    if (wish.position != 0) {
      session.askPosition(begin(new Call(REQUEST_MILLIS, 0)), wish);
      tellPosition();
    }
    return wish.position == 0;
  }

  /** False after a refusal with a place. */
  private boolean granted(Call call) {
    wish.wait = Math.max(1, (left() + 999) / 1000);
    wish.queued = false;
    try {
      session.checkIn(call, wish, problems);
      return true;
    } catch (MusterException e) {
      if (e.code() != Code.LIMIT_EXCEEDED || !wish.queued) {
        throw e;
      }
      refusal = e;
      tellPosition();
      return false;
    }
  }

  private void tellPosition() {
    if (wish.position != 0 && wish.position != position) {
      position = wish.position;
      if (onPosition != null) {
        onPosition.accept((int) position);
      }
    }
  }
}
