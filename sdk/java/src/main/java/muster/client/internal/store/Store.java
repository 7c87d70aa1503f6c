package muster.client.internal.store;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.Faults;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Crypto;
import muster.client.internal.wire.Line;
import muster.client.internal.wire.Malformed;
import muster.client.internal.wire.Reader;
import muster.client.internal.wire.Writer;

/** A {@link DeviceState} on disk, which any number of threads and processes read and change. */
public final class Store implements Closeable {
  /** How long a change usually waits for other processes. */
  public static final long WAIT_MILLIS = 10_000;
  /** A process that holds the lock for so long without a change seems to be stopped. */
  private static final long STOPPED_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final String INBOX = "left-";
  /** Files of the inbox that are collected in one change. */
  private static final int COLLECT_MAX = 1000;

  final Path folder;
  private final Object monitor;
  private StateFile file;
  private final UnaryOperator<DeviceState> prepare;
  private final Consumer<String> damage;
  /** Null: decode it again. */
  private DeviceState state;
  private boolean closed;
  /** The files were read once. Until then, a blank state would say that the device has no license. */
  private boolean looked;
  /** The relocation after a deletion, until {@link #takeDeletion} returns it. */
  private Relocation deletion;
  /** The witness was seen. It still counts after somebody has deleted it. */
  private volatile boolean counted;
  /** The threads that wait for the lock, and since when. Times are those of {@link System#nanoTime}. */
  private final Map<Thread, Long> waiting = new ConcurrentHashMap<>();
  /** When a change by any process was last seen. */
  private volatile long changedAt = System.nanoTime();

  /** Prepare gets each state that was read from the disk, and fills in a blank one. */
  Store(Path folder, UnaryOperator<DeviceState> prepare, Consumer<String> damage) throws IOException {
    this.folder = folder;
    this.prepare = prepare;
    this.damage = damage;
    monitor = Disk.monitor(folder.toRealPath());
    synchronized (monitor) {
      file = new StateFile(folder);
    }
  }

  /** Reads the newest state. It does not wait for other processes. */
  public <T> T read(Function<DeviceState, T> reader) {
    synchronized (monitor) {
      checkOpen();
      look();
      return reader.apply(state());
    }
  }

  private void look() {
    try {
      if (file.look()) {
        state = null;
        changedAt = System.nanoTime();
      }
      looked = true;
    } catch (IOException e) {
      if (!looked) { // else the last known state serves, and the next change reports the disk
        throw Faults.of(Code.DISK_FAILED, "the files in " + folder + " can't be read", e);
      }
    }
  }

  private DeviceState state() {
    if (state == null) {
      state = prepare.apply(DeviceState.decode(file.content()));
    }
    return state;
  }

  private void checkOpen() {
    if (closed) {
      throw Faults.of(Code.CLOSED, "this client was closed");
    }
  }

  /**
   * Changes the newest state and stores it durably. After an error nothing has changed. If another process holds the
   * lock for longer than waitMillis, the code is {@link Code#TOO_MANY_PROCESSES}.
   */
  public <T> T update(long waitMillis, Function<DeviceState, T> change) {
    try {
      return lockAndChange(waitMillis, change);
    } finally {
      waiting.remove(Thread.currentThread());
    }
  }

  /** Like {@link #update}, but it waits on while others make changes: only a lock that stands still makes it fail. */
  public <T> T updateInTurn(long standstillMillis, Function<DeviceState, T> change) {
    for (long wait = standstillMillis; ; ) {
      try {
        return update(wait, change);
      } catch (MusterException e) {
        wait = standstillMillis - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - changedAt);
        if (e.code() != Code.TOO_MANY_PROCESSES || wait <= 0) {
          throw e;
        }
      }
    }
  }

  private <T> T lockAndChange(long waitMillis, Function<DeviceState, T> change) {
    for (long began = System.nanoTime(); ; Disk.pause()) {
      synchronized (monitor) {
        checkOpen();
        try (FileLock lock = follow() ? file.tryLock() : null) {
          if (lock != null) {
            return change(change);
          }
        } catch (IOException e) {
          throw failed(e);
        }
        look();
      }
      waiting.put(Thread.currentThread(), began);
      if (System.nanoTime() - began >= TimeUnit.MILLISECONDS.toNanos(waitMillis)) {
        throw locked(began);
      }
    }
  }

  /** Writes the state back if its files were deleted. False while another process has the lock. */
  private boolean follow() throws IOException {
    if (!file.displaced()) {
      return true;
    }
    Relocation relocation = Relocation.attempt(file, folder);
    if (relocation == null) {
      return false;
    }
    StateFile former = file;
    file = relocation.file;
    state = null;
    deletion = relocation.deleted ? relocation : deletion;
    former.close();
    return true;
  }

  /** Writes deleted files back without waiting. It returns each deletion once, and otherwise null. */
  Relocation takeDeletion() throws IOException {
    synchronized (monitor) {
      if (closed || !follow()) {
        return null;
      }
      Relocation taken = deletion;
      deletion = null;
      return taken;
    }
  }

  /** Throws {@link Code#TOO_MANY_PROCESSES} if the thread is waiting for the lock. */
  public void checkNotWaiting(Thread thread) {
    Long since = waiting.get(thread);
    if (since != null) {
      throw locked(since);
    }
  }

  /** A short wait, or one during which others made changes, says nothing about a stopped process. */
  private MusterException locked(long since) {
    long now = System.nanoTime();
    if (Math.min(now - since, now - changedAt) >= STOPPED_NANOS) {
      return Faults.of(Code.TOO_MANY_PROCESSES, "another process holds " + folder + ", and seems to be stopped");
    }
    return new MusterException(Code.TOO_MANY_PROCESSES,
        "the call ran out of time while another process had the lock of " + folder, "call again, with more time", "");
  }

  private <T> T change(Function<DeviceState, T> change) throws IOException {
    try {
      state = file.load() ? null : state;
    } catch (Malformed e) {
      file.setAside(folder.getParent().resolveSibling("damaged").resolve(folder.getFileName()));
      damage.accept(folder + ": " + e.getMessage() + "; usage that was not sent yet is not counted");
      file.load();
      state = null;
    }
    DeviceState next = state();
    state = null; // unless it gets stored
    T result = change.apply(next);
    file.store(next.encode());
    state = next;
    changedAt = System.nanoTime();
    return result;
  }

  /** It lies beside the device file, so it outlasts the folder of the state. */
  Path witness() {
    return folder.getParent().resolveSibling("counted-" + folder.getFileName());
  }

  /** Whether this state has ever held the counts of a device license. */
  public boolean hasCounted() {
    counted = counted || Files.exists(witness());
    return counted;
  }

  /** Notes that it does. Call it within a change of a state that holds them already. */
  public void noteCounted() {
    try {
      Disk.replace(witness(), Bytes.NONE);
      counted = true;
    } catch (IOException e) {
      throw failed(e);
    }
  }

  private Path refusal(String project) {
    return folder.resolve("refused-" + Bytes.hex(Crypto.sha256(Bytes.utf8(project))).substring(0, 16));
  }

  /** Whether a server has ever refused a project. */
  public boolean wasRefused(String project) {
    return Files.exists(refusal(project));
  }

  public void noteRefused(String project) {
    Disk.tryMark(refusal(project));
  }

  private MusterException failed(IOException cause) {
    return Faults.of(Code.DISK_FAILED, "the files in " + folder + " can't be written", cause);
  }

  /** Stores usage without the lock, in a file of its own. A process that stands still holds up no others [SDK-4]. */
  public void leave(Line line) {
    Path path = folder.resolve(INBOX + Bytes.hex(Bytes.random(16)));
    byte[] bytes = line.write(new Writer()).done();
    try {
      Disk.makeFolder(folder);
      Disk.replace(path, new Writer().bytes(bytes).u32(Bytes.crc32(bytes, 0, bytes.length)).done());
    } catch (IOException e) {
      if (Files.exists(path) && !path.toFile().delete()) { // it stays, and will be counted
        return;
      }
      throw failed(e);
    }
  }

  /** Uses that wait in the state and in the inbox. */
  public long unsent() {
    return read(s -> s.unsent() + DeviceState.sum(readInbox(s, Disk.list(folder, INBOX)), -1));
  }

  /** Moves usage from the inbox into the state. The state names the files until they are gone for sure. */
  public void collect(long waitMillis) {
    for (List<Path> left = Disk.list(folder, INBOX); !left.isEmpty(); ) {
      List<Path> some = left.subList(0, Math.min(left.size(), COLLECT_MAX));
      left = left.subList(some.size(), left.size());
      update(waitMillis, s -> {
        readInbox(s, some).forEach(s::countConfirmed);
        some.forEach(path -> s.collected.add(path.getFileName().toString()));
        return null;
      });
      update(waitMillis, this::removeCollected);
    }
  }

  private Void removeCollected(DeviceState s) {
    try {
      for (String name : s.collected) {
        Disk.delete(folder.resolve(name));
      }
      Disk.syncFolder(folder);
    } catch (IOException e) {
      throw failed(e);
    }
    s.collected.clear();
    return null;
  }

  private List<Line> readInbox(DeviceState s, List<Path> paths) {
    List<Line> lines = new ArrayList<>();
    for (Path path : paths) {
      try {
        if (!s.collected.contains(path.getFileName().toString()) && Files.exists(path)) {
          byte[] bytes = Disk.read(path);
          Reader in = new Reader(bytes);
          Line line = Line.read(in);
          Malformed.unless(in.u32() == Bytes.crc32(bytes, 0, bytes.length - 4), "its checksum is wrong");
          lines.add(line);
        }
      } catch (Malformed e) {
        damage.accept(path + ": " + e.getMessage() + "; its usage is not counted");
      } catch (IOException e) {
        if (Files.exists(path)) { // else another process has just collected it
          throw failed(e);
        }
      }
    }
    return lines;
  }

  @Override
  public void close() {
    synchronized (monitor) {
      closed = true;
      try {
        file.close();
      } catch (IOException e) {
        // Each change was synced when it was made.
      }
    }
  }
}
