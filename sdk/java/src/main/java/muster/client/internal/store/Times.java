package muster.client.internal.store;

import muster.client.internal.wire.Reader;
import muster.client.internal.wire.Writer;

/** What a device knows of the server's time between two runs, in milliseconds [CLI-11]. 0 is not known. */
public final class Times {
  /** The latest time that a server ever said. */
  public long latest;
  /** The time that a server said last, and the device's boot clock then. */
  public long heard;
  public long heardBoot;
  /** The latest time that the device went by, its boot clock then, and which start of the machine that was. */
  public long seen;
  public long seenBoot;
  public String seenStart = "";

  static Times read(Reader in) {
    Times times = new Times();
    times.latest = in.u64();
    times.heard = in.u64();
    times.heardBoot = in.u64();
    times.seen = in.u64();
    times.seenBoot = in.u64();
    times.seenStart = in.string8();
    return times;
  }

  Writer write(Writer out) {
    return out.u64(latest).u64(heard).u64(heardBoot).u64(seen).u64(seenBoot).string8(seenStart);
  }
}
