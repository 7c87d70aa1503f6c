package muster.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import muster.client.internal.Background;
import org.junit.jupiter.api.Test;

/** The background work on a stepped clock, while the server does not serve for two minutes [SEAT-4]. */
class OutageTest extends WithServer {
  private static final int STEP_SECONDS = 3;

  private final LostSeatTest.Laptop laptop = new LostSeatTest.Laptop();
  private Thread worker;

  @Test
  void anOutageAtAnyTenthOfASlotStopsNobody() throws Exception {
    String key = server.ask("item cad Cad concurrent-device 1; OveruseBudget: 0");
    Options options = new Options().directory(home).version(3).quiet(true).platform(laptop);
    Set<Thread> before = Thread.getAllStackTraces().keySet();
    try (Client client = Client.start(key, server.vendorKey, "Cad", options)) {
      worker = Thread.getAllStackTraces().keySet().stream()
          .filter(thread -> thread.getName().equals("muster") && !before.contains(thread)).findFirst().orElseThrow();
      for (int tenth = 0; tenth < 10; tenth++) {
        server.ask("suspend");
        pass(120, client);
        server.ask("resume");
        pass(60 + 18, client);
      }
    }
  }

  /** Lets time pass, in which the client has to stay valid. */
  private void pass(int seconds, Client client) throws Exception {
    Background background = (Background) read(client, "background");
    for (int passed = 0; passed < seconds; passed += STEP_SECONDS) {
      server.ask("step " + STEP_SECONDS + "s");
      laptop.slept += STEP_SECONDS * 1000;
      assertEquals(Optional.empty(), client.reason());
      background.wake();
      for (long began = System.nanoTime(); !rests(background); Thread.sleep(1)) {
        assertTrue(System.nanoTime() - began < TimeUnit.MINUTES.toNanos(1), "the round does not end");
      }
    }
  }

  /** Whether the thread has read the new time, and has done what was due. */
  private boolean rests(Background background) throws Exception {
    synchronized (background) {
      return read(background, "woken").equals(false) && worker.getState() == Thread.State.TIMED_WAITING
          && Arrays.stream(worker.getStackTrace()).anyMatch(frame -> frame.getMethodName().equals("waitUntil"));
    }
  }

  private static Object read(Object owner, String name) throws Exception {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }
}
