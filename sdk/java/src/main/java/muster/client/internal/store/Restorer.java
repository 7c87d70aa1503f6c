package muster.client.internal.store;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import muster.client.MusterException;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Malformed;

/**
 * Writes a running program's files back after a cleaning tool or a person has deleted them. {@link Relocation} does
 * that for the state; the small files beside it are kept here.
 */
public final class Restorer {
  private final Path home;
  private final Store store;
  private final Programs programs;
  /** The files that say which device this is, by path. */
  private final Map<Path, byte[]> copies = new LinkedHashMap<>();
  /** A deletion whose small files are not all back yet; else null. */
  private Relocation pending;

  /** Make it when the directory has its client UUID. */
  public Restorer(Directory directory, Store store, Programs programs) {
    this.store = store;
    this.programs = programs;
    home = directory.home;
    for (Path path : directory.identityFiles()) {
      try {
        copies.put(path, Disk.read(path));
      } catch (IOException | Malformed e) {
        // A device with a given client UUID has no such file.
      }
    }
  }

  /** Returns whether the state was deleted since the last call. It waits for no other process. */
  public synchronized boolean restore() {
    Relocation deletion = null;
    try {
      deletion = store.takeDeletion();
      pending = deletion == null ? pending : deletion;
      if (pending != null || !copies.keySet().stream().allMatch(path -> path.toFile().exists())) {
        writeUnderLock();
      }
    } catch (IOException | MusterException e) {
      // The next call tries again, and the next change reports the disk.
    }
    return deletion != null;
  }

  private void writeUnderLock() throws IOException {
    Disk.makeFolder(store.folder);
    Path gate = Identity.gate(home);
    store.read(state -> {
      programs.forgetEndedLoan(state);
      return null;
    });
    synchronized (Identity.gateMonitor(home)) {
      try (RandomAccessFile file = Disk.open(gate)) {
        if (Disk.tryLock(file) != null) {
          write();
          pending = null;
        }
      }
    }
  }

  /** A program that has started in the meantime has drawn another client UUID. The seat belongs to the earlier one. */
  private void write() throws IOException {
    if (store.hasCounted() && !Files.exists(store.witness())) {
      Disk.replace(store.witness(), Bytes.NONE);
    }
    for (Map.Entry<Path, byte[]> copy : copies.entrySet()) {
      if (pending != null && pending.carried || !Files.exists(copy.getKey())) {
        Disk.makeFolder(copy.getKey().getParent());
        Disk.replace(copy.getKey(), copy.getValue());
      }
    }
    programs.restore();
  }
}
