package muster.client.internal.host;

import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** macOS. The platform UUID is used only for the hard-bound client UUID: grants are not bound to the machine. */
final class MacHost extends Host {
  private static final Pattern PLATFORM_UUID = Pattern.compile("\"IOPlatformUUID\" = \"([0-9A-Fa-f-]{36})\"");

  private final String ioreg;

  MacHost(String ioreg) {
    this.ioreg = ioreg;
  }

  /** The platform UUID stands for the board, as in the Go SDK. Intel and ARM programs get the same result. */
  @Override
  public List<byte[]> hardBounds() throws Unreadable {
    return hardBounds(Arrays.asList("", "", serial(Collections.singletonList(platformUuid()))), cards());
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
