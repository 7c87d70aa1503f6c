package muster.client.internal.host;

import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import muster.client.internal.store.Facts;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Malformed;
import muster.client.internal.wire.Reader;

/** Windows. The facts are those that the Go SDK reads (internal/machine), without the network card. */
final class WindowsHost extends Host {
  // Types of SMBIOS structures (DMTF DSP0134), and where their values stand behind type and length.
  private static final int SYSTEM = 1;
  private static final int BOARD = 2;
  private static final int END = 127;
  private static final int SYSTEM_UUID = 6;
  private static final int BOARD_SERIAL = 5;

  private static final String SYSTEM_KEY = "SOFTWARE\\Microsoft\\Cryptography";
  private static final String PROCESSOR_KEY = "HARDWARE\\DESCRIPTION\\System\\CentralProcessor\\0";
  private static final String FIRMWARE_KEY = "SYSTEM\\CurrentControlSet\\Services\\mssmbios\\Data";

  // The scripts have no double quotes, which Java can't pass on reliably. They call no methods of .NET, which the
  // constrained language mode of managed PCs forbids.

  /** Prints the values as reg.exe does, but one byte on each line, because PowerShell may wrap long lines. */
  private static final String READ_REGISTRY = "$ErrorActionPreference = 'Stop';"
      + " ' MachineGuid REG_SZ ' + (Get-ItemProperty 'HKLM:\\" + SYSTEM_KEY + "').MachineGuid;"
      + " $cpu = Get-ItemProperty 'HKLM:\\" + PROCESSOR_KEY + "';"
      + " foreach ($name in 'VendorIdentifier', 'Identifier', 'ProcessorNameString')"
      + " { if ($null -ne $cpu.$name) { ' ' + $name + ' REG_SZ ' + $cpu.$name } };"
      + " $firmware = Get-ItemProperty 'HKLM:\\" + FIRMWARE_KEY + "' -ErrorAction SilentlyContinue;"
      + " foreach ($byte in $firmware.SMBiosData) { ' SMBiosData REG_BINARY {0:X2}' -f $byte }; exit 0";
  /** Go's list of interfaces has only the cards on which IP is enabled. */
  private static final String READ_CARDS = "$ErrorActionPreference = 'Stop';"
      + " $withIp = (Get-NetIPInterface).InterfaceIndex; foreach ($card in Get-NetAdapter -IncludeHidden)"
      + " { if ($card.HardwareInterface -and $withIp -contains $card.InterfaceIndex) { $card.PermanentAddress } }";

  private final String root;
  private List<String> facts;
  private Unreadable unreadable;

  /** The root is the folder of Windows. */
  WindowsHost(String root) {
    this.root = root;
  }

  /** Java's clock is the performance counter, which goes on in sleep. */
  @Override
  public boolean countsSleep() {
    return true;
  }

  @Override
  String defaultStateHome() {
    return System.getenv().getOrDefault("LOCALAPPDATA", "");
  }

  /** A reading that has failed is tried again at the next call. */
  @Override
  public synchronized List<String> facts() {
    if (facts == null || unreadable != null) {
      List<String> keys = readKeys();
      facts = Arrays.asList(values(keys.get(0), "MachineGuid"),
          values(keys.get(1), "VendorIdentifier", "Identifier", "ProcessorNameString"),
          board(values(keys.get(2), "SMBiosData")));
    }
    return facts;
  }

  @Override
  public synchronized Unreadable unreadable() {
    return unreadable;
  }

  /** The network card is read only here: PowerShell is slow, and a fourth fact would change the device code. */
  @Override
  public synchronized List<byte[]> hardBounds() throws Unreadable {
    List<String> known = facts();
    if (unreadable != null && (known.get(0).isEmpty() || known.get(1).isEmpty())) {
      throw unreadable;
    }
    return hardBounds(known.subList(0, 2), Facts.onArm() ? networkCards() : Collections.emptyList());
  }

  /**
   * The listings of the three keys. The policy "Prevent access to registry editing tools" blocks reg.exe, but not the
   * registry or PowerShell.
   */
  private List<String> readKeys() {
    unreadable = null;
    List<String> found = new ArrayList<>();
    String failure = null;
    for (String key : Arrays.asList(SYSTEM_KEY, PROCESSOR_KEY, FIRMWARE_KEY)) {
      try {
        found.add(output(root + "\\System32\\reg.exe", "query", "HKLM\\" + key, "/reg:64"));
      } catch (IOException e) {
        found.add("");
        failure = e.getMessage();
      }
    }
    try {
      return failure == null ? found : Collections.nCopies(found.size(), powerShell(READ_REGISTRY));
    } catch (IOException e) {
      unreadable = new Unreadable(failure + "; " + e.getMessage(), "reg.exe or powershell.exe");
      return found;
    }
  }

  /** The permanent addresses of the physical cards, the lowest first, written as Go writes them. */
  private List<String> networkCards() throws Unreadable {
    try {
      String lines = powerShell(READ_CARDS).toLowerCase(Locale.ROOT).replaceAll("[-:]", "");
      return Arrays.stream(lines.split("\\R")).map(String::trim).filter(line -> line.matches("[0-9a-f]{12}"))
          .sorted().map(line -> line.replaceAll("..(?!$)", "$0:")).collect(Collectors.toList());
    } catch (IOException e) {
      throw new Unreadable(e.getMessage(), "powershell.exe");
    }
  }

  /** For a 32-bit JVM, System32 has the 32-bit PowerShell, whose view of the registry lacks the MachineGuid. */
  private String powerShell(String script) throws IOException {
    String program = "\\WindowsPowerShell\\v1.0\\powershell.exe";
    String folder = new File(root + "\\Sysnative" + program).exists() ? "\\Sysnative" : "\\System32";
    return output(root + folder + program, "-NoProfile", "-NonInteractive", "-Command", script);
  }

  /** Values in the output of "reg query", with semicolons between them. A value may continue on further lines. */
  static String values(String output, String... names) {
    List<String> values = new ArrayList<>();
    for (String name : names) {
      List<String> parts = new ArrayList<>();
      Matcher line = Pattern.compile("(?m)^\\s+" + name + "\\s+REG_\\w+(.*)$").matcher(output);
      while (line.find()) {
        parts.add(line.group(1).trim());
      }
      if (!parts.isEmpty()) {
        values.add(String.join("", parts));
      }
    }
    return String.join(";", values);
  }

  /** The serial number of the board, or else the UUID of the system, out of the firmware's table in hexadecimal. */
  static String board(String hex) {
    List<String> serials = new ArrayList<>();
    try {
      Reader table = new Reader(Bytes.fromHex(hex));
      table.bytes(8); // versions, and the length
      for (int type = table.u8(); type != END; type = table.u8()) {
        byte[] fields = table.bytes(Math.max(0, table.u8() - 2));
        List<String> texts = texts(table);
        int serial = fields.length > BOARD_SERIAL ? fields[BOARD_SERIAL] : 0;
        if (type == BOARD && serial > 0 && serial <= texts.size()) {
          serials.add(0, texts.get(serial - 1).trim());
        } else if (type == SYSTEM && fields.length >= SYSTEM_UUID + 16) {
          serials.add(Bytes.hex(Arrays.copyOfRange(fields, SYSTEM_UUID, SYSTEM_UUID + 16)));
        }
      }
    } catch (Malformed e) {
      // The structures before the fault count.
    }
    return serial(serials);
  }

  /** The texts behind a structure. A zero ends each, and another one ends them all. */
  private static List<String> texts(Reader table) {
    StringBuilder all = new StringBuilder();
    while (all.length() < 2 || all.charAt(all.length() - 1) != 0 || all.charAt(all.length() - 2) != 0) {
      all.append((char) table.u8());
    }
    return Arrays.asList(all.toString().split("\0"));
  }
}
