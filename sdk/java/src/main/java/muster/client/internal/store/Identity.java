package muster.client.internal.store;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.Options.Copied;
import muster.client.internal.Faults;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Malformed;

/** The file "device": which client UUID a directory has, and on which machine it was used last [CLI-4]. */
final class Identity {
  static final String NAME = "device";
  private static final int PARTS_MAX = 1000;
  private static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Null if the file is missing or damaged. */
  private byte[] uuid;
  private Facts machine = Facts.UNKNOWN;

  private Identity(Path directory, Consumer<String> damage) throws IOException {
    Path path = directory.resolve(NAME);
    try {
      if (Files.exists(path)) {
        Json json = SpoolFile.read(path, NAME);
        machine = Facts.ofDigests(json.texts("machine"));
        uuid = Bytes.fromUuid(json.text("uuid"));
      }
    } catch (Malformed e) {
      damage.accept(path + ": " + e.getMessage());
    }
  }

  /** Whether a directory has this client UUID. */
  static boolean has(Path directory, byte[] uuid) {
    return uuid.length > 0 && Arrays.equals(uuidIn(directory), uuid);
  }

  /** The client UUID of a directory; empty if there is none to read. */
  static byte[] uuidIn(Path directory) {
    try {
      byte[] uuid = new Identity(directory, damage -> { }).uuid;
      return uuid == null ? Bytes.NONE : uuid;
    } catch (IOException | MusterException unreadable) {
      return Bytes.NONE;
    }
  }

  /** Whether a directory was last used on a machine. */
  static boolean usedOn(Path directory, Facts here) {
    try {
      Identity known = new Identity(directory, damage -> { });
      return known.uuid != null && !known.machine.other(here.like(known.machine));
    } catch (IOException | MusterException unreadable) {
      return false;
    }
  }

  /**
   * Where this machine keeps its files. A copy that is to be a device of its own gets a part of the directory, so the
   * files of the original stay as they are [CLI-5].
   */
  static Path home(Path directory, Facts here, Copied choice) throws IOException {
    for (int part = 0; part <= PARTS_MAX; part++) {
      Path home = part(directory, part);
      Facts known = machine(home);
      if (choice == Copied.CONTINUES || !known.other(here.like(known))) {
        return home;
      } else if (choice == Copied.FAILS) {
        throw Faults.of(Code.COPIED, directory + " was copied or moved from another machine");
      }
    }
    throw Faults.of(Code.BAD_DIRECTORY, directory + " was used on " + PARTS_MAX + " other machines");
  }

  /** The facts of the machine on which a directory was used last. */
  static Facts machine(Path home) throws IOException {
    return new Identity(home, damage -> { }).machine;
  }

  static Path part(Path directory, int number) {
    return number == 0 ? directory : directory.resolve("machine-" + number);
  }

  /**
   * The directory's client UUID. Where there is none, or it is the refused one, the supplier gives the next. The
   * refused one may be null.
   */
  static byte[] uuid(Path home, Facts here, byte[] refused, Supplier<byte[]> next, Consumer<String> damage)
      throws IOException {
    Identity known = new Identity(home, damage);
    boolean stays = known.uuid != null && !Arrays.equals(known.uuid, refused);
    if (stays && known.machine.updatedBy(here).digests().equals(known.machine.digests())) {
      return known.uuid;
    }
    try {
      return underGate(home, () -> new Identity(home, damage).write(home, here, refused, next));
    } catch (IOException e) {
      if (stays) { // only a fact has changed: the next run writes it
        return known.uuid;
      }
      throw e;
    }
  }

  /** Takes a step while no other process changes the directory's identity. */
  static <T> T underGate(Path home, Disk.Step<T> step) throws IOException {
    Path gate = gate(home);
    Disk.makeFolder(gate.getParent());
    synchronized (gateMonitor(home)) {
      try (RandomAccessFile file = Disk.open(gate)) {
        waitFor(file, gate);
        return step.run();
      }
    }
  }

  /** The file whose lock a process holds while it writes the device file. */
  static Path gate(Path home) {
    return home.resolve("java").resolve("lock");
  }

  static Object gateMonitor(Path home) throws IOException {
    return Disk.monitor(home.resolve("java").toRealPath().resolve("lock"));
  }

  /** The lock ends when the file is closed. */
  private static FileLock waitFor(RandomAccessFile file, Path path) throws IOException {
    for (long began = System.nanoTime(); System.nanoTime() - began < WAIT_NANOS; Disk.pause()) {
      FileLock lock = Disk.tryLock(file);
      if (lock != null) {
        return lock;
      }
    }
    throw Faults.of(Code.TOO_MANY_PROCESSES, "another process holds " + path + ", and seems to be stopped");
  }

  private byte[] write(Path home, Facts here, byte[] refused, Supplier<byte[]> next) throws IOException {
    byte[] kept = uuid == null || Arrays.equals(uuid, refused) ? next.get() : uuid;
    String digests = String.join("\",\"", machine.updatedBy(here).digests());
    String json = "{\"uuid\":\"" + Bytes.uuid(kept) + "\",\"machine\":[\"" + digests + "\"]}";
    SpoolFile.write(home.resolve(NAME), NAME, json);
    return kept;
  }
}
