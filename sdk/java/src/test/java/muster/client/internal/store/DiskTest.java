package muster.client.internal.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** With the exceptions that Java throws on Windows. */
class DiskTest {
  private static Disk.Step<String> failingWith(IOException... errors) {
    Queue<IOException> remaining = new ArrayDeque<>(List.of(errors));
    return () -> {
      if (!remaining.isEmpty()) {
        throw remaining.remove();
      }
      return "done";
    };
  }

  @Test
  void onlyAFileInUseIsTriedAgain() throws Exception {
    IOException denied = new AccessDeniedException("file");
    assertEquals("done", Disk.retry(60_000, failingWith(denied, new FileSystemException("file"))));
    assertThrows(AccessDeniedException.class, () -> Disk.retry(0, failingWith(denied)));
    assertThrows(NoSuchFileException.class, () -> Disk.retry(60_000, failingWith(new NoSuchFileException("file"))));
  }
}
