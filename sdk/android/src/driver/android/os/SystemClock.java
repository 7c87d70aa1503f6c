package android.os;

import muster.client.internal.host.Host;

public final class SystemClock {
  public static long elapsedRealtime() {
    return Host.HERE.bootMillis();
  }
}
