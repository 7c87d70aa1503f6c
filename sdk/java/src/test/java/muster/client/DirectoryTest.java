package muster.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What happens to a directory: power cuts, damage, people who delete files, processes that stand still. */
class DirectoryTest extends WithServer {
  private Path file(String name) throws IOException {
    try (Stream<Path> all = Files.walk(home)) {
      return all.filter(path -> path.getFileName().toString().startsWith(name)).findFirst().orElseThrow();
    }
  }

  private long addAndEnd(long count) {
    Client client = Client.open(server.reader(home));
    client.add("QR", count);
    long unsent = client.state().unsent;
    client.close(Duration.ZERO);
    return unsent;
  }

  @Test
  void oneFileIsEnough() throws Exception {
    server.checkedIn(home).close();
    Random random = new Random(1);
    for (int round = 1; round <= 60; round++) {
      Path victim = file(random.nextBoolean() ? "copy-1" : "copy-2");
      byte[] bytes = Files.readAllBytes(victim);
      bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
      if (round % 3 == 0) {
        Files.delete(victim);
      } else {
        Files.write(victim, round % 3 == 1 ? bytes : Arrays.copyOf(bytes, random.nextInt(bytes.length)));
      }
      assertEquals(round, addAndEnd(1));
    }
    Client.open(server.reader(home)).close();
    assertEquals(60, server.uses());
  }

  @Test
  void damageOfBothIsToldAndCountsNothingTwice() throws Exception {
    String uuid;
    try (Client client = server.checkedIn(home)) {
      uuid = client.state().clientUuid;
      client.add("QR", 1);
    }
    Files.writeString(file("copy-1"), "noise");
    Files.writeString(file("copy-2"), "noise");
    try (Client client = Client.open(server.reader(home))) {
      assertFalse(client.isValid());
      client.checkIn();
      client.add("QR", 2);
      assertTrue(client.state().damaged.contains("both of its files are damaged"));
      assertEquals(uuid, client.state().clientUuid);
    }
    assertEquals(3, server.uses());
  }

  @Test
  void filesAreDeletedWhileItRuns() throws Exception {
    String uuid;
    try (Client client = server.checkedIn(home)) {
      uuid = client.state().clientUuid;
      client.add("QR", 1);
      for (String name : List.of("lock", "device", "copy-1")) {
        Files.delete(file(name));
        client.add("QR", 1);
      }
      assertEquals(5, addAndEnd(1));
    }
    assertEquals(5, server.uses());
    assertTrue(Files.readString(file("device")).contains(uuid));
  }

  @Test
  void aStoppedProcessHoldsUpNoOthers() throws Exception {
    try (Application other = Application.ofJava(server.reader(home))) {
      other.tell(Map.of("op", "time", "module", "1D", "count", 1_000_000));
      do {
        signal("-CONT", other);
        signal("-STOP", other);
      } while (!isLocked(file("copy-1")));
      try (Client client = Client.open(server.reader(home))) {
        long before = client.state().unsent;
        assertTrue(client.isValid());
        client.add("QR", 1 << 20);
        client.add("QR", 1 << 21);
        assertEquals(before + (3 << 20), client.state().unsent);
        Path left = file("left-");
        ClientTest.refused(Code.TOO_MANY_PROCESSES, () -> client.send(Duration.ofMillis(100)));
        other.process.destroyForcibly().waitFor();
        client.send();
        assertEquals(before + (3 << 20), server.uses());
        assertFalse(Files.exists(left));
      } finally {
        other.process.destroyForcibly();
      }
    }
  }

  /** A stop takes effect a moment after kill has returned. */
  private static void signal(String signal, Application to) throws Exception {
    new ProcessBuilder("kill", signal, String.valueOf(to.process.pid())).start().waitFor();
    while (signal.equals("-STOP") && !allStopped(Path.of("/proc/" + to.process.pid() + "/task"))) {
      Thread.yield();
    }
  }

  private static boolean allStopped(Path tasks) throws IOException {
    for (String task : tasks.toFile().list()) {
      if (!Files.readString(tasks.resolve(task).resolve("stat")).contains(") T ")) {
        return false;
      }
    }
    return true;
  }

  private static boolean isLocked(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE); FileLock lock = channel.tryLock()) {
      return lock == null;
    }
  }

  @Test
  void aBacklogOfManyReportsGoesOut() {
    try (Client client = server.checkedIn(home)) {
      for (int i = 0; i < 700; i++) {
        client.add("QR", 1 << 30); // a line each
      }
      client.send(Duration.ofMinutes(5));
    }
    assertEquals(700L << 30, server.uses());
  }

  @Test
  void aRestoredDirectoryWhoseFirstRunIsOffline() throws Exception {
    server.checkedIn(home).close();
    byte[] backup = Files.readAllBytes(file("copy-1"));
    for (int run = 0; run < 3; run++) {
      addAndEnd(1);
      Client.open(server.reader(home)).close();
    }
    Files.write(file("copy-1"), backup);
    Files.write(file("copy-2"), backup);
    addAndEnd(70);
    server.ask("suspend");
    Client.open(server.reader(home)).close();
    server.ask("resume");
    Client.open(server.reader(home)).close();
    assertEquals(73, server.uses());
  }

  @Test
  void usageOfAnEarlierClientUuidGoesOut() {
    server.checkedIn(home).close();
    addAndEnd(9);
    Client.open(server.reader(home).clientUuid("00000000-0000-0000-0000-000000000001")).close();
    assertEquals(9, server.uses());
  }

  @Test
  void usageWaitsForItsOwnServer() throws Exception {
    server.checkedIn(home).close();
    addAndEnd(3);
    try (Server other = new Server()) {
      other.checkedIn(home).close();
      assertEquals(0, other.uses());
    }
    Client.open(server.reader(home)).close();
    assertEquals(3, server.uses());
  }
}
