package muster.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What errors blame while somebody else has the lock of the directory. */
class LockTest extends WithServer {
  /** The lock ends when the file is closed. */
  private RandomAccessFile lock() throws IOException {
    try (Stream<Path> files = Files.walk(home)) {
      Path state = files.filter(path -> path.endsWith("copy-1")).findFirst().get();
      RandomAccessFile file = new RandomAccessFile(state.toFile(), "rw");
      file.getChannel().lock();
      return file;
    }
  }

  private static MusterException failedCheckIn(Client client, long millis) {
    MusterException error = assertThrows(MusterException.class, () -> client.checkIn(Duration.ofMillis(millis)));
    assertEquals(Code.TOO_MANY_PROCESSES, error.code(), error.getMessage());
    return error;
  }

  @Test
  void onlyALongWaitBlamesAStoppedProcess() throws Exception {
    try (Client client = server.checkedIn(home)) {
      RandomAccessFile held = lock();
      try (held) {
        String early = failedCheckIn(client, 1).getMessage();
        assertFalse(early.contains("stopped"), early);
        String late = failedCheckIn(client, 2000).getMessage();
        assertTrue(late.contains("stopped"), late);
      }
    }
  }

  @Test
  void aKeptKeyIsNotBlamed() throws Exception {
    Options options = new Options().directory(home).version(3).portal("http://127.0.0.1:1/");
    try (Client first = Client.start(server.licenseKey, server.vendorKey, "Reader", options)) {
      first.release();
    }
    RandomAccessFile held = lock();
    try (held) {
      ClientTest.refused(Code.TOO_MANY_PROCESSES, () -> Client.start("", server.vendorKey, "Reader", options));
    }
  }

  @Test
  void aCallBehindAWaitingOneNamesTheLock() throws Exception {
    try (Client client = server.checkedIn(home)) {
      FutureTask<Grant> first = new FutureTask<>(() -> client.checkIn(Duration.ofMinutes(5)));
      RandomAccessFile held = lock();
      try (held) {
        Thread thread = new Thread(first);
        thread.start();
        while (!first.isDone() && !Arrays.toString(thread.getStackTrace()).contains("Disk.pause")) {
          Thread.yield();
        }
        String text = failedCheckIn(client, 100).text();
        assertTrue(text.contains(home.toString()), text);
      }
      first.get();
    }
  }
}
