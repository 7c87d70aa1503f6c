package muster.client.internal.host;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Malformed;
import muster.client.internal.wire.Reader;

/**
 * Windows. The facts are those that the Go SDK reads (internal/machine), from the registry. The network card is left
 * out: Java can't tell a physical one from others.
 */
final class WindowsHost extends Host {
  // Types of SMBIOS structures (DMTF DSP0134), and where their values stand behind type and length.
  private static final int SYSTEM = 1;
  private static final int BOARD = 2;
  private static final int END = 127;
  private static final int SYSTEM_UUID = 6;
  private static final int BOARD_SERIAL = 5;

  private List<String> facts;

  /** Java's clock is the performance counter, which goes on in sleep. */
  @Override
  public boolean countsSleep() {
    return true;
  }

  @Override
  String defaultStateHome() {
    return System.getenv().getOrDefault("LOCALAPPDATA", "");
  }

  @Override
  public synchronized List<String> facts() {
    if (facts == null) {
      facts = Arrays.asList(values(query("SOFTWARE\\Microsoft\\Cryptography"), "MachineGuid"),
          values(query("HARDWARE\\DESCRIPTION\\System\\CentralProcessor\\0"),
              "VendorIdentifier", "Identifier", "ProcessorNameString"),
          board(values(query("SYSTEM\\CurrentControlSet\\Services\\mssmbios\\Data"), "SMBiosData")));
    }
    return facts;
  }

  private static String query(String key) {
    String program = System.getenv().getOrDefault("SystemRoot", "C:\\Windows") + "\\System32\\reg.exe";
    return output(program, "query", "HKLM\\" + key, "/reg:64");
  }

  /** Values in the output of "reg query", with semicolons between them. */
  static String values(String output, String... names) {
    List<String> values = new ArrayList<>();
    for (String name : names) {
      Matcher line = Pattern.compile("(?m)^\\s+" + name + "\\s+REG_\\w+(.*)$").matcher(output);
      if (line.find()) {
        values.add(line.group(1).trim());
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
