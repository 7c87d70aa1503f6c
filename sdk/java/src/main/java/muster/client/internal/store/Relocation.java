package muster.client.internal.store;

import java.io.IOException;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import muster.client.internal.wire.Malformed;

/**
 * Moves a state out of files that were deleted or moved away, into those that have their names now. All processes that
 * still have the former files open share their lock, so exactly one finds the state there. It empties them before it
 * writes the new ones: their usage would count again if they came back from the trash.
 */
final class Relocation {
  /** The files in the folder now. */
  final StateFile file;
  /** Both files were gone. */
  boolean deleted;
  /** This process has brought the state over. */
  boolean carried;
  private final StateFile former;

  private Relocation(StateFile former, Path folder) throws IOException {
    this.former = former;
    Disk.makeFolder(folder);
    file = new StateFile(folder);
  }

  /** Null while another process has one of the locks. Otherwise the caller closes the former files. */
  static Relocation attempt(StateFile former, Path folder) throws IOException {
    Relocation relocation = new Relocation(former, folder);
    boolean done = false;
    try (FileLock from = former.tryLock(); FileLock to = from == null ? null : relocation.file.tryLock()) {
      if (to != null) {
        relocation.move();
        done = true;
      }
    } finally {
      if (!done) {
        relocation.file.close();
      }
    }
    return done ? relocation : null;
  }

  private void move() throws IOException {
    deleted = !former.sharesSecondWith(file);
    if (!former.loadDisplaced()) {
      return;
    }
    boolean blank = isBlank();
    DeviceState ours = DeviceState.decode(former.content());
    DeviceState theirs = DeviceState.decode(file.content());
    boolean related = !blank && file.sameOrigin(former);
    boolean olderCopy = related && file.generation() <= former.generation() && theirs.times.seen <= ours.times.seen;
    former.retire(file);
    try {
      if (blank || olderCopy) {
        file.store(former.content(), former.generation());
      } else if (deleted) { // else the second file has handed the state on already
        file.store((related ? limited(theirs, ours) : joined(theirs, ours)).encode());
      }
    } catch (IOException e) {
      former.reinstate();
      throw e;
    }
    carried = deleted;
  }

  private boolean isBlank() throws IOException {
    try {
      file.load();
      return file.content().length == 0;
    } catch (Malformed damaged) {
      return true;
    }
  }

  /** Another process has worked with a copy, and may have sent any usage in it. So only the limits are taken over. */
  private static DeviceState limited(DeviceState copy, DeviceState ours) {
    for (DeviceState.License license : copy.licenses) {
      license.credit -= Math.max(0, copy.left(license) - ours.left(ours.license(license.use)));
    }
    copy.spent.atLeast(ours.spent);
    return copy;
  }

  /**
   * Another process has begun again as the same device, with another stream. A report that has a number is left out,
   * because the server may have counted it in the former stream.
   */
  private static DeviceState joined(DeviceState begun, DeviceState ours) {
    begun.lines.addAll(ours.lines);
    ours.queue.stream().filter(change -> !change.numbered).forEach(change -> begun.lines.addAll(change.lines));
    for (DeviceState.License license : ours.licenses) {
      if (begun.license(license.use).proof.length == 0) { // the credit belongs to the former stream
        begun.keepGrant(license.use, license.grant, license.proof, license.item);
      }
    }
    begun.deviceKey = ours.deviceKey == 0 ? begun.deviceKey : ours.deviceKey;
    begun.spent.addAll(ours.spent);
    return begun;
  }
}
