package muster.client.internal.host;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import muster.client.Client;
import muster.client.MusterException;
import muster.client.Options;
import muster.client.Server;
import muster.client.internal.wire.Bytes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The hosts for Windows and macOS, with shell scripts in place of those systems' programs. */
class HostTest {
  private static final String ARCHITECTURE = System.getProperty("os.arch");
  private static final String REG = "Windows\\System32\\reg.exe";
  private static final String POWERSHELL = "Windows\\System32\\WindowsPowerShell\\v1.0\\powershell.exe";
  private static final String BLOCKED = "echo 'Disabled by your administrator.'; exit 1";
  private static final String GUID = "5b1e2c7a-0000-4000-8000-123456789abc";
  private static final String BOARD = "00112233445566778899aabbccddeeff";
  private static final String FIRMWARE = "0003000000000000" + "0118010000000000" + BOARD + "0000" + "7f0403000000";
  private static final String REGISTRY = "case $2 in *Cryptography) echo '  MachineGuid  REG_SZ  " + GUID + "';;"
      + " *Processor*) echo '  VendorIdentifier  REG_SZ  GenuineIntel';;"
      + " *) echo '  SMBiosData  REG_BINARY  " + FIRMWARE + "';; esac";
  private static final String REGISTRY_BY_POWERSHELL = "printf ' %s\\r\\n' 'MachineGuid REG_SZ " + GUID + "'"
      + " 'VendorIdentifier REG_SZ GenuineIntel'" + FIRMWARE.replaceAll("..", " 'SMBiosData REG_BINARY $0'");

  @TempDir Path home;

  @BeforeEach
  void runOnIntel() {
    System.setProperty("os.arch", "amd64");
  }

  @AfterEach
  void restoreArchitecture() {
    System.setProperty("os.arch", ARCHITECTURE);
  }

  private String program(String name, String script) throws IOException {
    Path path = Files.writeString(home.resolve(name), "#!/bin/sh\n" + script + "\n");
    assertTrue(path.toFile().setExecutable(true));
    return path.toString();
  }

  private WindowsHost windows(String reg, String powerShell) throws IOException {
    program(REG, reg);
    program(POWERSHELL, powerShell);
    return new WindowsHost(home.resolve("Windows").toString());
  }

  private Options on(Host host) {
    return new Options().platform(host).directory(home.resolve("state")).version(3).label("pc");
  }

  @Test
  void powerShellReadsTheSameFactsAsReg() throws Exception {
    List<String> facts = List.of(GUID, "GenuineIntel", BOARD);
    assertEquals(facts, windows(REGISTRY, BLOCKED).facts());
    assertEquals(facts, windows(BLOCKED, REGISTRY_BY_POWERSHELL).facts());
  }

  @Test
  void a32BitJvmRunsThe64BitPowerShell() throws Exception {
    program(POWERSHELL.replace("System32", "Sysnative"), REGISTRY_BY_POWERSHELL);
    assertEquals(GUID, windows(BLOCKED, BLOCKED).facts().get(0));
  }

  /** The UUIDs are those of hardBound in the Go SDK. */
  @Test
  void hardBoundUuidsEqualThoseOfGo() throws Exception {
    WindowsHost pc = windows(REGISTRY, "printf '%s\\r\\n' F0B1C2D3E4F5 '' 0A1B2C3D4E5F 0000000000000000");
    String ioreg = program("ioreg", "echo '  \"IOPlatformUUID\" = \"" + GUID + "\"'");
    assertEquals("55fd729e43f386ccac7c630e27267ad0", Bytes.hex(pc.hardBounds().get(0)));
    assertEquals("eb53c1b5f2ed84e59ce16a5138edef72", Bytes.hex(new MacHost(ioreg).hardBounds().get(0)));
    System.setProperty("os.arch", "aarch64");
    assertEquals("c7247432740c8eeeb1f1ecd86cedbfd4", Bytes.hex(pc.hardBounds().get(0)));
    assertEquals("eb53c1b5f2ed84e59ce16a5138edef72", Bytes.hex(new MacHost(ioreg).hardBounds().get(0)));
    assertEquals(List.of(), new MacHost(ioreg).facts());
  }

  private static void assertUnreadable(MusterException error, String program) {
    assertTrue(error.text().matches(".*ids can't be read.*Disabled by your administrator.*"), error.text());
    assertTrue(error.remedy().contains(program), error.remedy());
  }

  @Test
  void aHardBoundUuidSaysWhyIdsCannotBeRead() throws Exception {
    Options pc = on(windows(BLOCKED, BLOCKED)).clientUuid("hard-bound");
    assertUnreadable(assertThrows(MusterException.class, () -> Client.deviceCode("Reader", pc)), "reg.exe");
    Options mac = on(new MacHost(program("ioreg", BLOCKED))).clientUuid("hard-bound");
    assertUnreadable(assertThrows(MusterException.class, () -> Client.deviceCode("Reader", mac)), "ioreg");
  }

  @Test
  void licensesSayWhyIdsCannotBeRead() throws Exception {
    try (Server server = new Server()) {
      Options readable = on(windows(REGISTRY, BLOCKED));
      String license = server.ask("device scans " + Client.deviceCode("Reader", readable) + " 5");
      String bound = server.ask("item seat Reader concurrent-device 5; Machine: bound");
      Client.start(bound, server.vendorKey, "Reader", readable.keepSeat(true)).close();

      Options blocked = on(windows(BLOCKED, BLOCKED)).vendorKey(server.vendorKey).product("Reader");
      for (String key : List.of(license, bound)) {
        try (Client client = Client.open(blocked.licenseKey(key))) {
          assertUnreadable(client.reason().get(), "powershell.exe");
        }
      }
      program(POWERSHELL, REGISTRY_BY_POWERSHELL);
      for (String key : List.of(license, bound)) {
        try (Client client = Client.open(blocked.licenseKey(key))) {
          assertTrue(client.isValid(), client.toString());
        }
      }
    }
  }
}
