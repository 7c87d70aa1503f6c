package muster.client;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import muster.client.internal.Faults;
import muster.client.internal.Standing;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Line;

/**
 * Counts in memory, for programs that count thousands of times a second. The sums go to the disk once an interval,
 * and before the client closes. A process that is killed loses at most one interval. Where the license limits
 * unreported use, each count goes to the disk at once. Threads may share an adder.
 *
 * @see Client#adder()
 */
public final class Adder implements AutoCloseable {
  private final Client client;
  /** Held while sums are on their way to the disk. Counting does not wait for it. */
  private final Object writing = new Object();
  private Map<String, long[]> sums = new HashMap<>();
  private boolean closed;
  private Future<?> timer;

  Adder(Client client) {
    this.client = client;
  }

  synchronized void flushedBy(Future<?> periodic) {
    timer = periodic;
  }

  /** Counts one use of a module, "" for none in particular. */
  public void add(String module) {
    add(module, 1);
  }

  /** Counts uses of a module, "" for none in particular. */
  public void add(String module, long count) {
    String name = Options.text(module);
    Client.checkCount(count);
    if (addTo(name, count, false)) {
      return;
    }
    Standing standing = client.standing(); // once for each module and interval
    standing.checkModule(name);
    if (standing.left >= 0 || client.finished()) {
      client.add(name, count);
    } else {
      addTo(name, count, true);
    }
  }

  private synchronized boolean addTo(String module, long count, boolean mayBeNew) {
    if (closed) {
      throw Faults.of(Code.CLOSED, "this adder was closed");
    }
    long[] sum = mayBeNew ? sums.computeIfAbsent(module, name -> new long[1]) : sums.get(module);
    if (sum != null) {
      sum[0] += count;
    }
    return sum != null;
  }

  /** Counts one use unless the code is a repetition, see {@link Client#addCode(String, String)}. */
  public boolean addCode(String module, String code) {
    return addCode(module, Bytes.utf8(code));
  }

  /** Counts one use unless the code is a repetition, see {@link Client#addCode(String, String)}. */
  public boolean addCode(String module, byte[] code) {
    return client.repeats.once(Options.text(module), code, () -> add(module, 1));
  }

  /** Writes the sums to the disk now. After an error they are kept for the next try. */
  public void flush() {
    synchronized (writing) {
      Map<String, long[]> taken = take();
      try {
        taken.forEach(this::write);
      } finally {
        keep(taken);
      }
    }
  }

  private void write(String module, long[] sum) {
    while (sum[0] > 0) {
      long part = Math.min(sum[0], Line.COUNT_MAX);
      client.add(module, part);
      sum[0] -= part;
    }
  }

  private synchronized Map<String, long[]> take() {
    Map<String, long[]> taken = sums;
    sums = new HashMap<>();
    return taken;
  }

  private synchronized void keep(Map<String, long[]> unwritten) {
    unwritten.forEach((module, sum) -> {
      if (sum[0] > 0) {
        sums.computeIfAbsent(module, name -> new long[1])[0] += sum[0];
      }
    });
  }

  /** Writes the sums, and takes no more counts. After an error, closing the client tries again. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      timer.cancel(false);
    }
    flush();
    client.adders.remove(this);
  }
}
