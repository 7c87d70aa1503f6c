package muster.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.JRE;

/** The threads of the SDK, and those of the application. */
class ThreadsTest extends WithServer {
  private final Set<Thread> earlier = Thread.getAllStackTraces().keySet();

  private List<Thread> sdkThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("muster") && !earlier.contains(thread))
        .collect(Collectors.toList());
  }

  private static List<Thread> alive(List<Thread> threads) {
    return threads.stream().filter(Thread::isAlive).collect(Collectors.toList());
  }

  @Test
  void closeLeavesNoThread() {
    for (int deployment = 0; deployment < 20; deployment++) {
      Client client = server.checkedIn(home);
      client.start();
      client.adder().add("QR", 1);
      List<Thread> threads = sdkThreads();
      threads.removeIf(thread -> thread.getName().equals("muster lookup"));
      client.close();
      assertEquals(List.of(), alive(threads));
    }
    assertEquals(20, server.uses());
  }

  @Test
  void aListenerClosesTheClient() throws Exception {
    Client client = server.checkedIn(home);
    CompletableFuture<List<Thread>> others = new CompletableFuture<>();
    client.addListener(event -> {
      List<Thread> threads = sdkThreads();
      threads.removeIf(thread -> thread == Thread.currentThread() || thread.getName().equals("muster lookup"));
      client.close();
      others.complete(alive(threads));
    });
    client.start();
    List<Thread> all = sdkThreads();
    server.ask("step 1m");
    server.checkedIn(home).close(); // a thread of the first client finds the renewed grant
    assertEquals(List.of(), others.get(1, TimeUnit.MINUTES));
    client.close();
    assertEquals(List.of(), alive(all));
  }

  @Test
  @EnabledForJreRange(min = JRE.JAVA_21)
  void anInterruptEndsNoCallOnAVirtualThread() throws Exception {
    ExecutorService pool = (ExecutorService) Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null);
    try (Network network = new Network(server.licenseKey);
        Client client = Client.open(server.reader(home).licenseKey(Network.licenseKey(network)))) {
      Future<Boolean> stillInterrupted = pool.submit(() -> {
        Thread.currentThread().interrupt();
        client.checkIn(Duration.ofMinutes(1));
        assertEquals(1, network.connections.get()); // repeated tries can hide closed sockets
        client.add("QR", 2);
        client.send(Duration.ofMinutes(1));
        return Thread.interrupted();
      });
      assertTrue(stillInterrupted.get());
      assertEquals(2, server.uses());
    } finally {
      pool.shutdown();
    }
  }
}
