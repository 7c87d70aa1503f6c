package muster.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client that is started in one call. */
class StartTest {
  /** A service that counts with two clients, closes none, and runs until it is ended. */
  static final class Service {
    public static void main(String[] keys) throws Exception {
      Client.start(keys[0], keys[1], "Reader", new Options().version(3)).add("QR", 1);
      Client client = Client.start(keys[0], keys[1], "Reader", new Options().version(3));
      client.adder(Duration.ofDays(1)).add("QR", 2);
      Runtime.getRuntime().addShutdownHook(new Thread(() -> waitUntilSent(client)));
      System.out.println("counted");
      Thread.currentThread().join();
    }

    /** The clients stay open for other hooks. */
    private static void waitUntilSent(Client client) {
      Instant end = Instant.now().plusSeconds(60);
      while (client.state().unsent > 0 && Instant.now().isBefore(end)) {
        Thread.yield();
      }
      System.out.println("unsent: " + client.state().unsent);
    }
  }

  @Test
  void sigtermSends(@TempDir Path home) throws Exception {
    try (Server server = new Server()) {
      ProcessBuilder java = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
          "-cp", System.getProperty("java.class.path"), Service.class.getName(), server.licenseKey, server.vendorKey);
      java.environment().put("XDG_STATE_HOME", home.toString());
      Process service = java.redirectErrorStream(true).start();
      try (BufferedReader said =
          new BufferedReader(new InputStreamReader(service.getInputStream(), StandardCharsets.UTF_8))) {
        assertEquals("counted", said.readLine());
        service.toHandle().destroy(); // Process.destroy would close its output
        assertEquals("unsent: 0", said.readLine());
      } finally {
        service.destroy();
        service.waitFor();
      }
      assertEquals(3, server.uses());

      Options noVersion = new Options().directory(home);
      MusterException refusal =
          assertThrows(MusterException.class,
              () -> Client.start(server.licenseKey, server.vendorKey, "Reader", noVersion));
      assertEquals(Code.VERSION_MISMATCH, refusal.code());
    }
  }
}
