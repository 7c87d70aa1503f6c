package muster.client.internal.store;

import java.io.IOException;
import java.nio.file.Path;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.LicenseKey;
import muster.client.internal.wire.Malformed;

/** The time at which a run last waited in vain for the servers of a license key. Without it, one more run waits. */
public final class AwayNote {
  private final Path path;

  public AwayNote(Path directory, LicenseKey key) {
    path = directory.toAbsolutePath().resolve("away-" + key.serverName());
  }

  public boolean isYoungerThan(long millis) {
    try {
      return Math.abs(System.currentTimeMillis() - Long.parseLong(Bytes.text(Disk.read(path)))) < millis;
    } catch (IOException | Malformed | NumberFormatException none) {
      return false;
    }
  }

  public void write() {
    try {
      Disk.replace(path, Bytes.utf8(Long.toString(System.currentTimeMillis())));
    } catch (IOException e) {
      // The next run waits too.
    }
  }

  public void remove() {
    Disk.tryDelete(path);
  }
}
