package muster.client.internal.host;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import muster.client.Code;
import muster.client.Platform;
import muster.client.internal.Faults;
import muster.client.internal.Waits;
import muster.client.internal.store.Facts;

/** A computer with a JVM. What needs the operating system is in the subclasses. */
public class Host implements Platform {
  private static final String SYSTEM = System.getProperty("os.name", "");
  public static final Platform HERE = here();
  /** The list of internal/machine. */
  private static final List<String> PLACEHOLDERS = Arrays.asList("none", "n/a", "na", "not specified", "not applicable",
      "not available", "not settable", "unknown", "invalid", "to be filled by o.e.m.", "default string",
      "system serial number", "board serial number", "base board serial number", "serial number", "123456789",
      "0123456789", "1234567890", "oem", "o.e.m.", "empty", "03000200040005000006000700080009",
      "00020003000400050006000700080009");

  Host() {}

  private static Host here() {
    if (SYSTEM.startsWith("Windows")) {
      return new WindowsHost(System.getenv().getOrDefault("SystemRoot", "C:\\Windows"));
    } else if (SYSTEM.startsWith("Mac")) {
      return new MacHost("/usr/sbin/ioreg");
    }
    boolean sudo = !System.getenv().getOrDefault("SUDO_UID", "").isEmpty();
    return SYSTEM.equals("Linux") ? new LinuxHost("/sys", sudo) : new Host();
  }

  /** OpenJDK counts this from the start of the machine. */
  @Override
  public long bootMillis() {
    return Math.max(0, System.nanoTime() / 1_000_000);
  }

  @Override
  public boolean countsSleep() {
    return false;
  }

  @Override
  public String bootId() {
    return "";
  }

  @Override
  public List<String> facts() {
    return Collections.emptyList();
  }

  /** Why the last call of {@link #facts} left out facts that the machine has; null if it read them all. */
  public Unreadable unreadable() {
    return null;
  }

  /** The serial numbers of the board and all fixed disks, the preferred one first. */
  public List<String> serials() {
    return Collections.emptyList();
  }

  /** The addresses of all physical network cards, the lowest first. */
  public List<String> cards() {
    return Collections.emptyList();
  }

  /** The hard-bound client UUIDs, the default first. They may need ids that are not among the facts. */
  public List<byte[]> hardBounds() throws Unreadable {
    return hardBounds(facts(), cards());
  }

  /** On ARM, each network card gives one. */
  static List<byte[]> hardBounds(List<String> facts, List<String> cards) {
    if (!Facts.onArm() || cards.isEmpty()) {
      return Collections.singletonList(Facts.of(facts).hardBound(Facts.onArm()));
    }
    return cards.stream().map(card -> Facts.of(Arrays.asList(facts.get(0), facts.get(1), "", card)).hardBound(true))
        .collect(Collectors.toList());
  }

  @Override
  public String name() {
    try {
      return output("hostname").trim();
    } catch (IOException e) {
      return ""; // a device needs no label
    }
  }

  /** The name by which an operator allows this program [PRJ-5]: that of its launcher from jpackage, or "java". */
  public static String processName() {
    return new File(System.getProperty("jpackage.app-path", "java")).getName().replaceFirst("\\.exe$", "");
  }

  @Override
  public Path stateHome() {
    String given = System.getenv().getOrDefault("XDG_STATE_HOME", "");
    String home = new File(given).isAbsolute() ? given : defaultStateHome();
    if (!new File(home).isAbsolute()) {
      throw Faults.of(Code.BAD_DIRECTORY, "there is no directory for the license state: the user has no home");
    }
    return Paths.get(home);
  }

  String defaultStateHome() {
    String home = System.getenv().getOrDefault("HOME", System.getProperty("user.home"));
    return home.isEmpty() ? "" : home + (SYSTEM.startsWith("Mac") ? "/Library/Application Support" : "/.local/state");
  }

  /** What a program of the system prints. If it fails, the exception has the program and its first line. */
  static String output(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    process.getOutputStream().close(); // PowerShell may wait for the end of its input
    String output = readAll(process.getInputStream());
    int status = Waits.despiteInterrupts(process::waitFor);
    if (status != 0) {
      String line = output.trim().split("\\R", 2)[0];
      throw new IOException(command[0] + " ended with status " + status + (line.isEmpty() ? "" : ": " + line));
    }
    return output;
  }

  static String readAll(InputStream stream) throws IOException {
    try (InputStream in = stream) {
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      byte[] block = new byte[8192];
      for (int size = in.read(block); size >= 0; size = in.read(block)) {
        all.write(block, 0, size);
      }
      return all.toString("UTF-8");
    }
  }

  /** Whether a maker has left the serial number of a board or disk unset. */
  static boolean isPlaceholder(String serial) {
    String plain = serial.trim().replace("-", "").toLowerCase(Locale.ROOT);
    return plain.chars().distinct().count() <= 1 || PLACEHOLDERS.contains(plain);
  }

  /** The first of several serial numbers that belongs to this machine alone. */
  static String serial(List<String> candidates) {
    return candidates.stream().filter(serial -> !isPlaceholder(serial)).findFirst().orElse("");
  }
}
