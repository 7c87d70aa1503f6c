package muster.client;

import static muster.client.ClientTest.refused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.zxing.qrcode.decoder.Decoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Device licenses, waiting and borrowing: what the conformance suite does not ask of this SDK. */
class TermsTest extends WithServer {
  private Options in(String directory) {
    return new Options().directory(home.resolve(directory)).version(3).quiet(true);
  }

  private Client start(String key, Options options) {
    return Client.start(key, server.vendorKey, "Cad", options);
  }

  private String deviceLicense(String directory, int serial) {
    return server.ask("device cad " + Client.deviceCode("Cad", in(directory)) + " 5 720h " + serial);
  }

  @Test
  void threadsShareAFeature() {
    String key = server.ask("item pool Cad concurrent-instance 12; Tokens: none=2, CFD=8");
    try (Client client = start(key, in("a")); Client other = start(key, in("b"))) {
      assertTrue(IntStream.range(0, 40).parallel().allMatch(i -> solves(client)));
      assertTrue(solves(other));
    }
  }

  @Test
  void closingTheClientEndsTheWaitOfAFeature() {
    String key = server.ask("item pool Cad concurrent-instance 12; Tokens: none=2, CFD=8");
    AtomicReference<Client> waiter = new AtomicReference<>();
    try (Client holder = start(key, in("a")); Feature held = holder.feature("CFD")) {
      waiter.set(start(key, in("b").waitForSeat(Duration.ofSeconds(20), position -> waiter.get().close())));
      refused(Code.CLOSED, () -> waiter.get().feature("CFD"));
      assertTrue(held.isValid());
    }
  }

  private static boolean solves(Client client) {
    try (Feature outer = client.feature("CFD"); Feature inner = client.feature("CFD")) {
      return outer.isValid() && inner.isValid();
    }
  }

  @Test
  void lostCountsLeaveNoUses() throws Exception {
    server.ask("item cad Cad scan 100");
    for (String harm : List.of("damaged", "deleted")) {
      String license = deviceLicense(harm, 1);
      try (Client client = start(license, in(harm))) {
        client.add("", 2);
        assertEquals(3, client.remaining().getAsLong());
      }
      try (Stream<Path> files = Files.walk(home.resolve(harm))) {
        for (Path copy : files.filter(path -> path.getFileName().toString().startsWith("copy-")).toArray(Path[]::new)) {
          Files.delete(copy);
          if (harm.equals("damaged")) {
            Files.writeString(copy, "noise");
          }
        }
      }
      refused(Code.CREDIT_USED, () -> start(license, in(harm)));
      server.ask("step 1h");
      try (Client client = start(deviceLicense(harm, 2), in(harm))) {
        assertEquals(5, client.remaining().getAsLong());
      }
      refused(Code.CREDIT_USED, () -> start(license, in(harm)));
    }
  }

  @Test
  void checkReportsOnADeviceLicense() {
    server.ask("item cad Cad scan 100");
    String license = deviceLicense("own", 1);
    Diagnosis own = Client.check(license, in("own").version(0).vendorKey(server.vendorKey), Duration.ZERO);
    assertTrue(own.ok && own.summary.contains("5 uses left"), own.report);
    Diagnosis other = Client.check(license, in("other").vendorKey(server.vendorKey), Duration.ZERO);
    assertEquals(Code.COPIED, other.code);
    assertTrue(other.summary.contains(Client.deviceCode("Cad", in("other")).text), other.report);
    assertTrue(Client.check(license).summary.contains("Give the vendor key"));
  }

  @Test
  void aStartWaitsUntilItIsInterruptedOrItsTimeIsOverOrItHasASeat() {
    String key = server.ask("item cad Cad concurrent-device 1; OveruseBudget: 0; Borrow: 14d");
    try (Client holder = start(key, in("holder"))) {
      Duration minute = Duration.ofMinutes(1);
      Options interrupted = in("waiter").waitForSeat(minute, position -> Thread.currentThread().interrupt());
      refused(Code.CLOSED, () -> start(key, interrupted));
      assertTrue(Thread.interrupted());
      refused(Code.LIMIT_EXCEEDED, () -> start(key, in("waiter").waitForSeat(Duration.ofMillis(300))));
      List<Integer> positions = new ArrayList<>();
      try (Client waiter = start(key, in("waiter").waitForSeat(minute, position -> {
        positions.add(position);
        holder.release();
      }))) {
        assertEquals(List.of(1), positions);
        LocalDate lastDay = LocalDate.now(ZoneOffset.UTC).plusDays(3);
        assertEquals(lastDay.plusDays(1) + "T00:00:00Z", waiter.borrow(lastDay).activeUntil.toString());
        assertFalse(waiter.state().renewAt.isBefore(waiter.grant().activeUntil.minusSeconds(300)));
      }
    }
  }

  @Test
  void wrongOptionsAndTheQrCode() throws Exception {
    for (String day : List.of("2027-02-30", "March", "1970-01-01", "+12027-03-01")) {
      refused(Code.BAD_OPTION, () -> start(server.licenseKey, in("a").released(day)));
    }
    refused(Code.BAD_TIMEOUT, () -> start(server.licenseKey, in("a").waitForSeat(Duration.ofSeconds(-1))));
    DeviceCode code = Client.deviceCode("Cad", in("a"));
    assertNotEquals(code.text, Client.deviceCode("Cad", in("b")).text);
    DeviceCode link = code.withPortal("https://example.com/");
    assertEquals("https://example.com/device?code=" + code, scanned(link.qrText()));
    assertEquals(code.text, scanned(code.qrText()));
    assertTrue(code.qrSvg().contains("d=\"M4,4h1v1h-1zM5,4h"));
  }

  /** Reads the lines of a terminal with another library. */
  private static String scanned(String terminal) throws Exception {
    String[] lines = terminal.replaceAll("\u001b\\[[0-9;]*m", "").split("\n");
    boolean[][] modules = new boolean[lines[0].length() - 8][lines[0].length() - 8];
    for (int y = 0; y < modules.length; y++) {
      for (int x = 0; x < modules.length; x++) {
        char block = lines[(y + 4) / 2].charAt(x + 4);
        modules[y][x] = block == '\u2588' || block == (y % 2 == 0 ? '\u2580' : '\u2584');
      }
    }
    return new Decoder().decode(modules).getText();
  }

  /** The directory was written by commit 99070332: a grant for scans, and 3 of them unsent. */
  @Test
  void aStateOfFormat1Opens() throws Exception {
    Path kept = Path.of("src/test/format-1");
    Path folder = Files.createDirectories(home.resolve("java/former"));
    for (String copy : List.of("copy-1", "copy-2")) {
      Files.copy(kept.resolve("state"), folder.resolve(copy));
    }
    List<String> keys = Files.readAllLines(kept.resolve("keys"));
    Options options = server.reader(home).licenseKey(keys.get(0)).vendorKey(keys.get(1)).clientUuid(keys.get(2));
    for (int unsent = 3; unsent <= 4; unsent++) { // the second time it has the present format
      Client client = Client.open(options);
      assertEquals(List.of("scans", (long) unsent), List.of(client.grant().itemId, client.state().unsent));
      assertFalse(client.remaining().isPresent());
      client.add("QR", 1);
      client.close(Duration.ZERO);
    }
  }
}
