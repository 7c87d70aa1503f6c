package muster.client.internal.host;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import muster.client.Client;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.Options;
import muster.client.Server;
import muster.client.internal.Sentences;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A Linux machine whose disks and network cards come in another order, with a folder in place of sysfs. */
class PartsTest {
  private static final String ARCHITECTURE = System.getProperty("os.arch");
  private static final String CARD = "52:54:00:00:00:02";
  private static final String DOCK = "00:e0:4c:00:00:01";

  @TempDir Path home;
  /** Empty for a user who may not read it. */
  private String board = "";
  private boolean sudo;

  @AfterEach
  void restoreArchitecture() {
    System.setProperty("os.arch", ARCHITECTURE);
  }

  private Options on(List<String> disks, String... cards) throws IOException {
    Path sys = Files.createTempDirectory(home, "sys");
    for (int i = 0; i < disks.size(); i++) {
      Files.writeString(Files.createDirectories(sys.resolve("block/nvme" + i)).resolve("wwid"), disks.get(i));
    }
    for (int i = 0; i < cards.length; i++) {
      Path device = Files.createDirectories(sys.resolve("class/net/eth" + i + "/device"));
      Files.writeString(device.resolveSibling("address"), cards[i]);
    }
    Files.writeString(Files.createDirectories(sys.resolve("class/dmi/id")).resolve("board_serial"), board);
    LinuxHost linux = new LinuxHost(sys.toString(), sudo);
    Host host = new Host() { // the machine that runs the test may have no id
      @Override public List<String> facts() { return List.of("id", "cpu", linux.facts().get(2), linux.facts().get(3)); }
      @Override public List<String> serials() { return linux.serials(); }
      @Override public List<String> cards() { return linux.cards(); }
    };
    return new Options().platform(host).directory(home.resolve("state")).version(3).product("Reader");
  }

  private Options plain() throws IOException {
    return on(List.of("eui.a", "eui.b"), CARD);
  }

  private Options docked() throws IOException {
    return on(List.of("eui.b", "eui.a"), CARD, DOCK);
  }

  private static String code(Options options) {
    return Client.deviceCode("Reader", options).text;
  }

  /** Null if the client is valid. */
  private static MusterException reason(Server server, String key, Options options) {
    try (Client client = Client.open(options.licenseKey(key).vendorKey(server.vendorKey))) {
      return client.reason().orElse(null);
    }
  }

  @Test
  void theDirectoryIsNoCopyAndKeepsItsCode() throws Exception {
    assertEquals(code(plain()), code(docked().copied(Options.Copied.FAILS)));
    assertEquals(code(plain()), code(docked().copied(Options.Copied.IS_NEW)));
  }

  @Test
  void licensesHoldWhileTheirPartsAreThere() throws Exception {
    String uuid = "00000000-0000-0000-0000-000000000001"; // with it, the directory stores no facts
    try (Server server = new Server()) {
      String license = server.ask("device scans " + code(plain().clientUuid(uuid)) + " 5");
      String bound = server.ask("item seat Reader concurrent-device 5; Machine: bound");
      Client.start(bound, server.vendorKey, "Reader", plain().clientUuid(uuid)).close();
      for (String key : List.of(license, bound)) {
        assertEquals(null, reason(server, key, docked().clientUuid(uuid)));
        MusterException other = reason(server, key, on(List.of("eui.c"), DOCK).clientUuid(uuid));
        assertEquals(Code.COPIED, other.code());
        assertTrue(other.text().contains("another"), other.text());
        MusterException hidden = reason(server, key, on(List.of()).clientUuid(uuid));
        assertEquals(Code.COPIED, hidden.code());
        assertEquals(String.format(Sentences.FACTS_UNREADABLE, "board or disk and network card"), hidden.text());
      }
    }
  }

  @Test
  void aCodeMadeWithSudoFitsTheUser() throws Exception {
    String uuid = "00000000-0000-0000-0000-000000000001";
    String ofUser = code(plain().clientUuid(uuid));
    try (Server server = new Server()) {
      board = "PF2ABCDE";
      String ofRoot = server.ask("device scans " + code(plain().clientUuid(uuid)) + " 5");
      sudo = true;
      assertEquals(ofUser, code(plain().clientUuid(uuid)));
      assertEquals(null, reason(server, ofRoot, on(List.of("eui.a"), DOCK).clientUuid(uuid)));
      board = "";
      String text = reason(server, ofRoot, on(List.of("eui.a"), DOCK).clientUuid(uuid)).text();
      assertTrue(text.contains("only root can read the board's serial"), text);
    }
  }

  @Test
  void onArmTheHardBoundUuidKeepsItsCard() throws Exception {
    System.setProperty("os.arch", "aarch64");
    try (Server server = new Server()) {
      String license = server.ask("device scans " + code(plain().clientUuid("hard-bound")) + " 5");
      Options elsewhere = docked().clientUuid("hard-bound").directory(home.resolve("new"));
      assertEquals(null, reason(server, license, elsewhere));

      String first = uuid(server, plain());
      assertEquals(first, uuid(server, docked()));
      assertNotEquals(first, uuid(server, on(List.of("eui.a"), DOCK)));
    }
  }

  private static String uuid(Server server, Options options) {
    options.clientUuid("hard-bound").licenseKey(server.licenseKey).vendorKey(server.vendorKey);
    try (Client client = Client.open(options)) {
      return client.state().clientUuid;
    }
  }
}
