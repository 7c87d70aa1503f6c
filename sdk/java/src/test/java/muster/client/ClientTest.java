package muster.client;

import static java.util.stream.Collectors.toList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import muster.client.internal.host.Host;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** The client with a real server. */
class ClientTest extends WithServer {
  private static final int THREADS = 16;
  private static final int ROUNDS = 10;

  static MusterException refused(Code code, Executable call) {
    MusterException error = assertThrows(MusterException.class, call);
    assertEquals(code, error.code(), error.getMessage());
    assertFalse(error.text().isEmpty() || error.remedy().isEmpty());
    return error;
  }

  @Test
  void check() {
    Diagnosis sound = Client.check(server.licenseKey);
    assertTrue(sound.ok && sound.report.contains("passed   handshake")
        && sound.report.contains(sound.summary), sound.report);
    Diagnosis other = Client.check(server.licenseKey, new Options().product("Other"), Duration.ofMinutes(1));
    assertEquals(List.of(false, "project", Code.PRODUCT_MISMATCH), List.of(other.ok, other.step, other.code));
    assertTrue(other.report.contains("What helps: " + other.remedy + "\n"), other.report);
    refused(Code.BAD_LICENSE_KEY, () -> Client.check("nonsense"));
  }

  @Test
  void fileNameAsVendorKey() {
    MusterException error =
        refused(Code.BAD_VENDOR_KEY, () -> Client.open(server.reader(home).vendorKey("acme.key.pub")));
    assertTrue(error.getMessage().contains("pass the text of"), error.getMessage());
  }

  @Test
  void application() {
    for (int run = 0; run < 2; run++) {
      try (Client client = Client.open(server.reader(home))) {
        assertEquals(run == 1, client.isValid(), "a grant outlives its run");
        if (!client.isValid()) {
          client.checkIn();
        }
        client.start();
        client.add("QR", 3);
        client.add("", 1);
        assertTrue(client.problem().isEmpty());
      }
    }
    assertEquals(8, server.uses());
  }

  @Test
  void whatAClientKnows() {
    try (Client client = Client.open(server.reader(home.resolve("Größe 漢字")))) {
      Grant grant = client.checkIn(Duration.ofSeconds(60));
      assertEquals(List.of("1D", "QR", "PDF417"), grant.modules);
      assertEquals("1001/scans/scan", grant.licenseId + "/" + grant.itemId + "/" + grant.chargeWay);
      assertTrue(grant.issued.isBefore(Instant.now().plusSeconds(60)) && grant.activeUntil.isAfter(Instant.now()));
      client.add("QR", 5);
      State state = client.state();
      assertEquals(5, state.unsent);
      assertEquals("", state.damaged);
      assertEquals(36, state.clientUuid.length());
      assertTrue(state.renewAt.isAfter(grant.issued));
      assertNotEquals("", Client.version());
    }
  }

  @Test
  void badInput() {
    refused(Code.BAD_OPTION, () -> Client.open(server.reader(home).product("")));
    refused(Code.BAD_OPTION, () -> Client.open(new Options()));
    refused(Code.BAD_LICENSE_KEY, () -> Client.open(server.reader(home).licenseKey("muster1x")));
    refused(Code.BAD_DIRECTORY, () -> Client.open(server.reader(Path.of("/dev/null/x"))));
    Client client = Client.open(server.reader(home));
    refused(Code.NO_GRANT, client::grant);
    refused(Code.BAD_TIMEOUT, () -> client.checkIn(Duration.ofMillis(-1)));
    client.checkIn();
    for (long count : new long[] {0, -1, (1L << 30) + 1, Long.MIN_VALUE, Long.MAX_VALUE}) {
      refused(Code.BAD_COUNT, () -> client.add("QR", count));
    }
    refused(Code.NO_SUCH_MODULE, () -> client.add("Größe", 1));
    client.close();
    client.close();
    refused(Code.CLOSED, () -> client.add("QR", 1));
    assertFalse(client.isValid());
  }

  @Test
  void codesAreThoseOfTheOtherSdks() throws Exception {
    String header = Files.readString(Path.of("../../cmd/libmuster/muster.h"))
        .split("enum muster_code")[1].split("};")[0];
    List<String> theirs = Pattern.compile("MUSTER_(\\w+ = \\d+)").matcher(header).results().map(m -> m.group(1))
        .collect(toList());
    assertEquals(theirs, Stream.of(Code.values()).filter(c -> c != Code.UNKNOWN).map(c -> c + " = " + c.number)
        .collect(toList()));
  }

  /** An interrupt closes a channel that its thread uses, and with it the lock of all other threads. */
  @Test
  void threadsThatCountSendAndAreInterrupted() throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try (Client client = server.checkedIn(home); Client second = server.checkedIn(home)) {
      client.start();
      Callable<Void> work = () -> {
        for (int i = 0; i < ROUNDS; i++) {
          Thread.currentThread().interrupt();
          (i % 2 == 0 ? client : second).add("QR", 1);
          assertTrue(client.isValid() && Thread.interrupted());
          (i % 3 == 0 ? client : second).send(Duration.ofMinutes(1));
        }
        return null;
      };
      for (Future<Void> done : threads.invokeAll(Collections.nCopies(THREADS, work))) {
        done.get();
      }
    }
    threads.shutdown();
    assertEquals(THREADS * ROUNDS, server.uses());
  }

  @Test
  void closingEndsACallThatWaits() throws Exception {
    Client client = server.checkedIn(home);
    server.ask("suspend");
    Future<?> waiting = CompletableFuture.runAsync(() -> refused(Code.CLOSED,
        () -> client.checkIn(Duration.ofHours(1))));
    client.add("QR", 2);
    assertThrows(MusterException.class, () -> client.send(Duration.ofMillis(500)));
    client.close(Duration.ZERO);
    waiting.get();
  }

  @Test
  void saysWhyItIsNotValid() {
    Options few = server.reader(home).licenseKey(server.ask("credit 5"));
    try (Client client = Client.open(few)) {
      List<Event> events = new CopyOnWriteArrayList<>();
      client.addListener(event -> {
        throw new IllegalStateException("a listener's own fault");
      });
      client.addListener(events::add);
      assertEquals(Code.NO_GRANT, client.reason().get().code());
      assertEquals(1000, client.checkIn().quota);
      assertEquals(Instant.parse(server.ask("last-year") + "-12-31T23:59:59Z").plusSeconds(1), client.grant().expires);
      client.adder().add("", 5);
      assertEquals(0, client.left().getAsLong());
      server.close();
      MusterException away = refused(Code.UNREACHABLE, () -> client.checkIn(Duration.ofMillis(200)));
      assertTrue(away.text().startsWith(
          "the device has used all that was set aside for it, and no license server answered (tcp:"));
      assertFalse(away.remedy().contains("goes on"));
      assertEquals("[USED_UP: the device has used all that was set aside for it]", events.toString());
    }
  }

  @Test
  void addersWriteBeforeTheClientCloses() {
    Adder adder;
    try (Client client = server.checkedIn(home)) {
      adder = client.adder(Duration.ofDays(1));
      IntStream.range(0, 100_000).parallel().forEach(i -> adder.add(i % 2 == 0 ? "QR" : "1D", 30_000));
      refused(Code.NO_SUCH_MODULE, () -> adder.add("Aztec"));
      assertEquals(0, client.state().unsent);
      assertEquals(List.of(true, false), List.of(adder.addCode("QR", "4711"), client.addCode("QR", "4711")));
    }
    refused(Code.CLOSED, () -> adder.add("QR"));
    assertEquals(3_000_000_001L, server.uses());
  }

  @Test
  void anAdderKeepsItsSumsWhenTheGrantGoes() {
    Options options = server.reader(home).licenseKey(server.ask("item lent Reader concurrent-device 1; Borrow: 14d"));
    try (Client client = Client.open(options); Client other = Client.open(options)) {
      other.borrow(Instant.now().plusSeconds(86_400));
      Adder adder = client.adder(Duration.ofDays(1));
      adder.add("QR", 5);
      other.release();
      adder.flush();
      refused(Code.NO_GRANT, () -> adder.add("QR", 100));
      assertEquals(5, client.state().unsent);
    }
  }

  @Test
  void copies() {
    Options options = server.reader(home).platform(new Machine("first"));
    String first;
    try (Client client = Client.open(options)) {
      first = client.state().clientUuid;
    }
    options.platform(new Machine("second"));
    refused(Code.COPIED, () -> Client.open(options.copied(Options.Copied.FAILS)));
    String second = uuidOf(options.copied(Options.Copied.IS_NEW));
    assertNotEquals(first, second);
    assertEquals(second, uuidOf(options));
    assertEquals(first, uuidOf(options.copied(Options.Copied.CONTINUES)));
  }

  @Test
  void aCloneThatTheServerFindsBecomesANewDevice() throws Exception {
    Path original = home.resolve("original");
    server.checkedIn(original).close();
    assertEquals(0, new ProcessBuilder("cp", "-r", original.toString(), home.resolve("copy").toString()).start()
        .waitFor());
    try (Client client = server.checkedIn(original);
        Client copy = Client.open(server.reader(home.resolve("copy")).copied(Options.Copied.IS_NEW))) {
      copy.checkIn(); // forgiven once, as after a restore
      refused(Code.CLONE, client::checkIn);
      copy.add("QR", 3);
      copy.checkIn();
      assertNotEquals(client.state().clientUuid, copy.state().clientUuid);
      assertEquals(3, server.uses());
    }
  }

  private static String uuidOf(Options options) {
    try (Client client = Client.open(options)) {
      return client.state().clientUuid;
    }
  }

  @Test
  void textsHaveNoPassword() {
    Options options = server.reader(home);
    try (Client client = server.checkedIn(home)) {
      String all = List.of(options, client, client.grant(), client.state()).toString();
      assertTrue(all.contains("Grant[1001/scans") && all.contains(", valid]") && !all.contains("muster1"), all);
    }
    assertEquals(options.toMap(), Options.fromMap(options.toMap()).toMap());
  }

  /** Another machine, whose facts all differ. */
  private static final class Machine implements Platform {
    private final String name;

    Machine(String name) {
      this.name = name;
    }

    @Override public long bootMillis() { return Host.HERE.bootMillis(); }
    @Override public boolean countsSleep() { return false; }
    @Override public String bootId() { return name; }
    @Override public List<String> facts() { return Collections.nCopies(4, name); }
    @Override public String name() { return name; }
    @Override public Path stateHome() { throw new AssertionError(); }
  }
}
