package muster.client.internal.host;

import java.io.IOException;
import java.util.Arrays;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import muster.client.internal.store.Facts;

/** macOS. The platform UUID is used only for the hard-bound client UUID: grants are not bound to the machine. */
final class MacHost extends Host {
  private static final Pattern PLATFORM_UUID = Pattern.compile("\"IOPlatformUUID\" = \"([0-9A-Fa-f-]{36})\"");

  private final String ioreg;

  MacHost(String ioreg) {
    this.ioreg = ioreg;
  }

  /** A fixed text stands for the processor, so Intel and ARM programs on one Mac get the same UUID. */
  @Override
  public byte[] hardBound() throws Unreadable {
    return Facts.of(Arrays.asList(platformUuid(), "darwin")).hardBound(false);
  }

  private String platformUuid() throws Unreadable {
    try {
      Matcher line = PLATFORM_UUID.matcher(output(ioreg, "-rd1", "-c", "IOPlatformExpertDevice"));
      return line.find() ? line.group(1).toUpperCase(Locale.ROOT) : "";
    } catch (IOException e) {
      throw new Unreadable(e.getMessage(), ioreg);
    }
  }
}
