package android.provider;

import android.content.ContentResolver;
import muster.client.internal.host.Host;

public final class Settings {
  public static final class Secure {
    public static String getString(ContentResolver resolver, String name) {
      return Host.HERE.facts().get(0);
    }
  }

  public static final class Global {
    public static String getString(ContentResolver resolver, String name) {
      return name.equals("boot_count") ? Host.HERE.bootId() : null;
    }
  }
}
