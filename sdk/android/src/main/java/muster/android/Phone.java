package muster.android;

import android.content.Context;
import android.content.pm.PackageManager;
import android.os.Build;
import android.os.SystemClock;
import android.provider.Settings;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import muster.client.Platform;
import muster.client.internal.net.Networks;

/** An Android device. */
final class Phone implements Platform, Networks {
  /**
   * The library's manifest must not declare it. Android grants it to apps with a target below 37 by itself, but only
   * if they do not declare it.
   */
  private static final String LOCAL_NETWORK = "android.permission.ACCESS_LOCAL_NETWORK";
  private static final int ANDROID_17 = 37;

  private final Context context;
  /** It differs for each signing key, user and device, and a factory reset changes it. */
  private final String id;

  Phone(Context context) {
    this.context = context.getApplicationContext();
    id = Settings.Secure.getString(context.getContentResolver(), Settings.Secure.ANDROID_ID);
  }

  boolean hasId() {
    return id != null && !id.isEmpty();
  }

  @Override
  public long bootMillis() {
    return SystemClock.elapsedRealtime();
  }

  @Override
  public boolean countsSleep() {
    return true;
  }

  @Override
  public String bootId() {
    return global(Settings.Global.BOOT_COUNT, "");
  }

  /** Apps may read no serial numbers. The id stands for all facts, so a phone of the same model is another machine. */
  @Override
  public List<String> facts() {
    return Collections.nCopies(hasId() ? 4 : 0, id);
  }

  @Override
  public String name() {
    return global(Settings.Global.DEVICE_NAME, Build.MODEL);
  }

  /** A backup that is restored would send usage again, and make two phones one device. */
  @Override
  public Path stateHome() {
    return context.getNoBackupFilesDir().toPath();
  }

  /** Android prefers mobile data to a Wi-Fi or Ethernet without internet, where a license server may be. */
  @Override
  public List<Network> others() {
    return LocalNetwork.besideDefault(context);
  }

  @Override
  public String blockedRemedy() {
    boolean blocked = Build.VERSION.SDK_INT >= ANDROID_17
        && context.checkSelfPermission(LOCAL_NETWORK) != PackageManager.PERMISSION_GRANTED;
    return blocked ? "for a server in the local network, give this app the permission \"Nearby devices\""
        + " (ACCESS_LOCAL_NETWORK)" : "";
  }

  private String global(String setting, String otherwise) {
    String value = Settings.Global.getString(context.getContentResolver(), setting);
    return value == null ? otherwise : value;
  }
}
