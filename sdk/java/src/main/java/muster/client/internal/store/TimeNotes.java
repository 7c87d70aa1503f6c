package muster.client.internal.store;

import java.io.IOException;
import java.nio.file.Path;
import muster.client.internal.Timing;
import muster.client.internal.wire.Malformed;
import muster.client.internal.wire.VerifiedGrant;

/**
 * The way back after a clock was far ahead [CLI-11]. It has a file beside the state, which earlier versions of the SDK
 * can then still open. Write it under the state's lock.
 *
 * <p>A device without a server adds up its leaps: the long steps of its time in which no application ran. A newer
 * device license takes them back. That gives a cheat no day twice, for time in which an application ran is no leap.
 */
public final class TimeNotes {
  private static final String KIND = "time";

  private final Path path;
  /** The latest time that both a server and the wall clock have reached, in milliseconds; 0: the latest heard. */
  public long agreed;
  /** The newest device license so far, and when it was issued, in unix seconds. */
  private String license = "";
  private long serial;
  public long issued;
  /** The length of all leaps since, in milliseconds. */
  public long leaps;

  /** Reads the notes of a state. Without a file they are empty. */
  public TimeNotes(Store store) {
    path = store.folder.getParent().resolveSibling("time-" + store.folder.getFileName());
    try {
      Json json = SpoolFile.read(path, KIND);
      agreed = json.number("agreed");
      license = json.text("license");
      serial = json.number("serial");
      issued = json.number("issued");
      leaps = json.number("leaps");
    } catch (IOException | Malformed e) {
      // The device only lacks the way back.
    }
  }

  /** False if the disk refuses. */
  public boolean write() {
    try {
      SpoolFile.write(path, KIND, "{\"agreed\":" + agreed + ",\"license\":\"" + license + "\",\"serial\":" + serial
          + ",\"issued\":" + issued + ",\"leaps\":" + leaps + "}");
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** A higher serial number with an earlier time shows that the issuer's clock was ahead. */
  public boolean isNewer(VerifiedGrant grant) {
    return grant.issued > issued || grant.licenseId.equals(license) && grant.item > serial;
  }

  /** Takes up a newer license, and returns how many milliseconds the time goes back for it. */
  public long adopt(VerifiedGrant grant) {
    final long back = leaps + Math.max(0, issued - grant.issued) * 1000;
    serial = Math.max(grant.licenseId.equals(license) ? serial : 0, grant.item);
    license = grant.licenseId;
    issued = grant.issued;
    leaps = 0;
    return write() ? back : 0;
  }

  /** The leap between two times in unix milliseconds, or 0 if that is none. */
  public long leap(long from, long to) {
    long step = to - Math.max(from, issued * 1000);
    return step > Timing.LEAP_MILLIS ? step : 0;
  }
}
