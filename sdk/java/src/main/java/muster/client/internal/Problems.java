package muster.client.internal;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import muster.client.MusterException;
import muster.client.internal.wire.ActivationCode;

/** The errors that no call has thrown. The last 16 wait to be read. */
public final class Problems implements Consumer<MusterException> {
  private static final int KEPT = 16;

  private final Deque<MusterException> unread = new ArrayDeque<>();
  private final Map<Integer, Long> printed = new HashMap<>();
  private final boolean prints;

  /** With prints, each kind also goes to the standard error, at most once an hour. */
  public Problems(boolean prints) {
    this.prints = prints;
  }

  @Override
  public synchronized void accept(MusterException problem) {
    if (unread.size() == KEPT) {
      unread.removeFirst();
    }
    unread.add(problem);
    Long last = printed.get(problem.number());
    long pause = TimeUnit.MILLISECONDS.toNanos(Timing.LOG_EVERY_MILLIS);
    if (prints && (last == null || System.nanoTime() - last >= pause)) {
      printed.put(problem.number(), System.nanoTime());
      // Loggers are closed while the JVM shuts down.
      System.err.println("muster: " + ActivationCode.hide(problem.getMessage()));
    }
  }

  /** A program that reads no events would work until the last day of grace without a warning. */
  public void warnOfGrace(Standing standing) {
    if (prints && standing.inGrace()) {
      System.err.println("muster: " + standing.graceText());
    }
  }

  public synchronized Optional<MusterException> take() {
    return Optional.ofNullable(unread.poll());
  }
}
