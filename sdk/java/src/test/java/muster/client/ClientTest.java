package muster.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** The client with a real server. */
class ClientTest {
  @TempDir Path home;
  private Server server;

  @BeforeEach
  void start() throws Exception {
    server = new Server();
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private static MusterException refused(Code code, Executable call) {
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
  void codesHaveTheNamesOfTheLibrary() {
    for (int number = 0; number < 300; number++) {
      assertEquals(Native.LIBRARY.muster_code_name(number), Code.of(number).name());
    }
  }

  /** The JVM works by signals: null checks, safepoints and stack guards fault. The library must not mind. */
  @Test
  void besideTheSignalsOfTheJvm() throws Exception {
    AtomicInteger faults = new AtomicInteger();
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try (Client client = Client.open(server.reader(home))) {
      client.checkIn();
      client.start();
      Callable<Void> work = () -> {
        for (int i = 0; i < ROUNDS; i++) {
          client.add("QR", 1);
          for (int k = 0; k < 20_000; k++) {
            faults.addAndGet(lengthOf(k % 100 == 0 ? null : "text"));
          }
          assertThrows(StackOverflowError.class, () -> deep(1));
          System.gc();
          assertTrue(client.isValid());
        }
        return null;
      };
      for (Future<Void> done : threads.invokeAll(Collections.nCopies(THREADS, work))) {
        done.get();
      }
    }
    threads.shutdown();
    assertEquals(THREADS * ROUNDS * 200, faults.get());
    assertEquals(THREADS * ROUNDS, server.uses());
  }

  private static int lengthOf(String text) {
    try {
      return text.length() * 0;
    } catch (NullPointerException e) {
      return 1;
    }
  }

  private static final int THREADS = 16;
  private static final int ROUNDS = 10;

  private static int deep(int n) {
    return deep(n + 1) + 1;
  }
}
