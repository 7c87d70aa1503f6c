package muster.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import java.util.function.LongConsumer;
import muster.client.Platform;
import muster.client.internal.store.Times;
import org.junit.jupiter.api.Test;

/** The time that processes share through their directory [CLI-11]. */
class ServerClockTest {
  private static final long HOUR = 3_600_000;
  /** So far ahead that the wall clock has no say. */
  private static final long ISSUED = System.currentTimeMillis() + 1000 * HOUR;

  private final Times kept = new Times();
  private long uptime = 5 * HOUR;

  /** Starts a process that reads the boot clock so many milliseconds too low. */
  private ServerClock process(String bootId, long lag) {
    ServerClock clock = new ServerClock(new Platform() {
      @Override public long bootMillis() { return uptime - lag; }
      @Override public boolean countsSleep() { return true; }
      @Override public String bootId() { return bootId; }
      @Override public List<String> facts() { return List.of(); }
      @Override public String name() { return ""; }
      @Override public Path stateHome() { return null; }
    });
    clock.vouchFor(ISSUED);
    clock.store(kept);
    return clock;
  }

  @Test
  void processesThatReadTheBootClockDifferentlyGainNoTime() {
    List<ServerClock> both = List.of(process("one", 0), process("one", 9));
    for (int turn = 0; turn < 1000; turn++) {
      uptime++;
      both.get(turn % 2).store(kept);
    }
    for (ServerClock clock : both) {
      assertEquals(1000, clock.now() - ISSUED, 9);
    }
  }

  @Test
  void anAnswerThatWaitedThroughASuspendDoesNotSetTheClockBack() {
    ServerClock clock = process("one", 0);
    clock.listen().accept(ISSUED);
    LongConsumer heard = clock.listen();
    uptime += HOUR;
    heard.accept(ISSUED + 1);
    assertEquals(HOUR, clock.now() - ISSUED);
  }

  @Test
  void anotherBootIdIsARestart() {
    process("one", 0);
    assertEquals(uptime - 9, process("two", 9).now() - ISSUED);
  }

  @Test
  void aMuchLowerBootClockIsARestart() {
    process("", 0);
    uptime = HOUR;
    assertEquals(HOUR, process("", 0).now() - ISSUED);
  }
}
