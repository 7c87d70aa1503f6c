package muster.client.internal;

import java.time.Instant;
import java.util.concurrent.TimeUnit;
import muster.client.Code;
import muster.client.Platform;
import muster.client.internal.store.Times;

/**
 * The server's time, on a device whose own clock anybody can set [CLI-11]. Until a server says the time, the wall clock
 * counts, but never behind what has passed for sure. Then the boot clock carries the server's time on.
 */
final class ServerClock {
  /** How far an honest correction of the server's clock goes. */
  private static final long BACK_MAX = TimeUnit.DAYS.toMillis(1);
  /** How much of the time since a restart counts: the directory may have moved to a machine that runs for long. */
  private static final long RESTART_MAX = TimeUnit.DAYS.toMillis(1);
  /** How far the boot clocks of two processes may differ. On Linux, each estimates it from a rounded figure. */
  private static final long BOOT_TOLERANCE = TimeUnit.SECONDS.toMillis(2);

  private final Platform platform;
  private final String start;
  /** A time that has come for sure, less the boot clock then. */
  private long offset = Long.MIN_VALUE / 2;
  /** The server's clock less the wall clock, once a server has told this process the time. */
  private long skew;
  private boolean told;
  private long latest;

  ServerClock(Platform platform) {
    this.platform = platform;
    start = platform.bootId();
  }

  long boot() {
    return platform.bootMillis();
  }

  /** In unix milliseconds. */
  synchronized long now() {
    return at(boot());
  }

  private long at(long boot) {
    long sure = boot + offset;
    return told && platform.countsSleep() ? sure : Math.max(sure, System.currentTimeMillis() + skew);
  }

  /** Takes the server's word, which also corrects a wall clock that was set ahead. */
  synchronized void hear(long time) {
    if (time < latest - BACK_MAX) {
      throw Faults.of(Code.SERVER_CLOCK, "the license server's clock shows " + Instant.ofEpochMilli(time)
          + ", more than a day before what it showed earlier");
    }
    latest = Math.max(latest, time);
    offset = time - boot();
    skew = time - System.currentTimeMillis();
    told = true;
  }

  /** Takes up what earlier runs and other processes know. */
  synchronized void load(Times kept) {
    latest = Math.max(latest, kept.latest);
    if (!told) {
      long boot = boot();
      notBefore(kept.heard, kept.heardBoot);
      boolean sameStart = kept.seenStart.equals(start) || kept.seenStart.isEmpty() || start.isEmpty();
      if (kept.seenBoot == 0 || sameStart && !restarted(kept.seenBoot, boot)) {
        notBefore(kept.seen, kept.seenBoot);
      } else {
        notBefore(kept.seen + Math.min(boot, RESTART_MAX), 0);
      }
    }
  }

  /** A time had come when the boot clock showed so much; 0 if that is not known. */
  synchronized void notBefore(long time, long bootThen) {
    if (!told && time != 0) {
      long boot = boot();
      offset = Math.max(offset, time - (bootThen == 0 || restarted(bootThen, boot) ? boot : bootThen));
    }
  }

  private static boolean restarted(long bootThen, long bootNow) {
    return bootThen > bootNow + BOOT_TOLERANCE;
  }

  /** A device license shows that a time has come. From then on the time is kept, as after a server's word. */
  synchronized void vouchFor(long time) {
    latest = Math.max(latest, time);
    notBefore(time, 0);
  }

  /** Writes what the next run has to know. */
  synchronized void store(Times kept) {
    load(kept);
    kept.latest = latest;
    if (latest == 0) { // without a server's word there is no grant, and a wrong wall clock must not stick
      return;
    }
    kept.seenBoot = boot();
    kept.seen = at(kept.seenBoot);
    kept.seenStart = start;
    if (told) {
      kept.heard = kept.seenBoot + offset;
      kept.heardBoot = kept.seenBoot;
    }
  }
}
