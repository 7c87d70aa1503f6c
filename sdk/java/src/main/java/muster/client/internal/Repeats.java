package muster.client.internal;

import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import muster.client.internal.wire.Crypto;

/** Hashes of the codes that were read in the last three seconds. */
public final class Repeats {
  private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(Timing.CODE_REPEAT_MILLIS);
  private static final int CODES_MAX = 4096;

  private final LongSupplier nanos;
  /** When each was seen last, the oldest first. */
  private final Map<ByteBuffer, Long> seen = new LinkedHashMap<>();

  public Repeats(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** Runs count, unless the code is a repetition. A code whose count fails was not seen. */
  public boolean once(String module, byte[] code, Runnable count) {
    ByteBuffer hash = ByteBuffer.wrap(Crypto.labeled(module, code));
    if (!see(hash)) {
      return false;
    }
    try {
      count.run();
      return true;
    } catch (RuntimeException e) {
      forget(hash);
      throw e;
    }
  }

  private synchronized boolean see(ByteBuffer hash) {
    long now = nanos.getAsLong();
    Long last = seen.remove(hash);
    for (Iterator<Long> oldest = seen.values().iterator(); oldest.hasNext(); oldest.remove()) {
      if (now - oldest.next() < WINDOW_NANOS && seen.size() < CODES_MAX) {
        break;
      }
    }
    seen.put(hash, now);
    return last == null || now - last >= WINDOW_NANOS;
  }

  private synchronized void forget(ByteBuffer hash) {
    seen.remove(hash);
  }
}
