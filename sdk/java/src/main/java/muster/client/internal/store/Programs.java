package muster.client.internal.store;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import muster.client.Code;
import muster.client.internal.Faults;
import muster.client.internal.store.DeviceState.License;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Crypto;
import muster.client.internal.wire.Malformed;
import muster.client.internal.wire.Reader;
import muster.client.internal.wire.Writer;

/**
 * Knows which programs of a device run, and which uses have borrowed a seat [SOLD-6]. Both are files beside the state,
 * which earlier versions ignore. A running program locks its file.
 */
public final class Programs {
  private static final String RUNNING = "running-";
  private static final int JOIN_TRIES = 3;
  /** Marks the files of this process, for all class loaders. Testing their locks would end them. */
  static final String PROCESS =
      (String) System.getProperties().computeIfAbsent("muster.process", key -> Bytes.hex(Bytes.random(8)));

  private final Path folder;
  private final byte[] use;
  private Path path;
  private RandomAccessFile file;
  /** The file that says that this use has borrowed a seat, and its content; null if there was none. */
  private volatile Path loan;
  private volatile byte[] loanEnd;

  public Programs(Store store, byte[] use) {
    folder = store.folder;
    this.use = use;
    rememberLoan(store.read(state -> state.license(use)));
  }

  private static String nameOf(byte[] use) {
    return Bytes.hex(Crypto.sha256(use)).substring(0, 16);
  }

  /** Shows that this program runs. If the disk refuses, it checks in again after the release of another one. */
  public synchronized void join() {
    for (int tries = 0; file == null && tries < JOIN_TRIES; tries++) {
      Disk.list(folder, RUNNING).forEach(Programs::isAlive);
      path = folder.resolve(RUNNING + nameOf(use) + "-" + PROCESS + "-" + Bytes.hex(Bytes.random(8)));
      try {
        file = Disk.open(path);
        if (Disk.tryLock(file) == null || !Files.exists(path)) { // another process took it for a leftover
          leave();
        }
      } catch (IOException e) {
        leave();
      }
    }
  }

  public synchronized void leave() {
    try {
      if (file != null) {
        file.close();
        Disk.delete(path);
      }
    } catch (IOException e) {
      // The next process removes it.
    }
    file = null;
  }

  /** Makes this program's files again after they were deleted. */
  synchronized void restore() throws IOException {
    if (file != null && !Files.exists(path)) {
      leave();
      join();
    }
    if (loan != null && !Files.exists(loan)) {
      Disk.replace(loan, loanEnd);
    }
  }

  /** Remembers whether this use has borrowed the seat of a license, perhaps in an earlier run. */
  private void rememberLoan(License license) {
    Path note = folder.resolve(borrowers(license.item) + nameOf(use));
    try {
      loanEnd = Disk.read(note);
      loan = note;
    } catch (IOException | Malformed none) {
      loan = null;
    }
  }

  /** Forgets that if the loan has ended. */
  void forgetEndedLoan(DeviceState state) {
    if (!state.hasLoan(state.license(use).item)) {
      loan = null;
    }
  }

  /** Whether a program runs that has the use of a license. */
  boolean runs(License license) {
    return runsWith(license.use);
  }

  boolean runsWith(byte[] encodedUse) {
    return Disk.list(folder, RUNNING + nameOf(encodedUse)).stream().anyMatch(Programs::isAlive);
  }

  /** It removes the file of a process that has ended. */
  static synchronized boolean isAlive(Path other) {
    if (other.getFileName().toString().contains(PROCESS)) {
      return true;
    }
    try {
      try (RandomAccessFile tested = Disk.open(other)) {
        if (Disk.tryLock(tested) == null) {
          return true;
        }
      }
      Disk.delete(other);
    } catch (IOException e) {
      // Another process is removing it.
    }
    return false;
  }

  private static String borrowers(long item) {
    return "borrower-" + item + "-";
  }

  /** Notes that this use has borrowed a seat until a unix second. Call it within a change of the state. */
  public void noteBorrowed(long item, long until) {
    Path note = folder.resolve(borrowers(item) + nameOf(use));
    try {
      loanEnd = new Writer().u64(until).done();
      Disk.replace(note, loanEnd);
      loan = note;
    } catch (IOException e) {
      throw Faults.of(Code.DISK_FAILED, "the files in " + folder + " can't be written", e);
    }
  }

  boolean hasBorrowed(License license, long now) {
    try {
      return now < new Reader(Disk.read(folder.resolve(borrowers(license.item) + nameOf(license.use)))).u64();
    } catch (IOException | Malformed e) {
      return false;
    }
  }

  /** Forgets the borrowers of an item whose loan has ended. */
  public void forgetBorrowers(DeviceState state, long item) {
    if (!state.hasLoan(item)) {
      loan = null;
      Disk.list(folder, borrowers(item)).forEach(borrower -> borrower.toFile().delete());
    }
  }
}
