package muster.client;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import muster.client.internal.Faults;
import muster.client.internal.Session;
import muster.client.internal.Standing;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Line;
import muster.client.internal.wire.VerifiedGrant;

/**
 * Counts in memory, for programs that count thousands of times a second. The sums go to the disk once an interval,
 * and before the client closes. A process that is killed loses at most one interval. Where the license limits
 * unreported use, each count goes to the disk at once. Threads may share an adder.
 *
 * @see Client#adder()
 */
public final class Adder implements AutoCloseable {
  private final Client client;
  private final Session session;
  /** The sums of this interval, by module. */
  private final Map<String, Sum> sums = new HashMap<>();
  /** Sums on their way to the disk. Its lock is held while they are written; counting does not wait for that. */
  private final Map<String, Sum> unwritten = new HashMap<>();
  private boolean closed;
  private Future<?> timer;

  /** Uses of a module, and the grant under which they happened. */
  private static final class Sum {
    final VerifiedGrant grant;
    final String module;
    long count;

    Sum(VerifiedGrant grant, String module) {
      this.grant = grant;
      this.module = module;
    }
  }

  Adder(Client client, Session session) {
    this.client = client;
    this.session = session;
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
    if (addTo(name, count, null)) {
      return;
    }
    Standing standing = session.standing(); // once for each module and interval
    if (standing.left >= 0 || client.finished()) {
      client.add(name, count);
    } else {
      standing.checkModule(name);
      addTo(name, count, standing.grant);
    }
  }

  /** Without a grant, it adds only to a sum that is there. */
  private synchronized boolean addTo(String module, long count, VerifiedGrant grant) {
    if (closed) {
      throw Faults.of(Code.CLOSED, "this adder was closed");
    }
    Sum sum = grant == null ? sums.get(module) : sums.computeIfAbsent(module, name -> new Sum(grant, name));
    if (sum != null) {
      sum.count += count;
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
    synchronized (unwritten) {
      takeSums();
      for (Sum sum : unwritten.values()) {
        while (sum.count > 0) {
          long part = Math.min(sum.count, Line.COUNT_MAX);
          session.addUnder(sum.grant, sum.module, part);
          sum.count -= part;
        }
      }
      unwritten.clear();
    }
  }

  private synchronized void takeSums() {
    for (Sum sum : sums.values()) {
      unwritten.computeIfAbsent(sum.grant.item + " " + sum.module, key -> new Sum(sum.grant, sum.module)).count +=
          sum.count;
    }
    sums.clear();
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
