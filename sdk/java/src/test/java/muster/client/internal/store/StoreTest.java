package muster.client.internal.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.RandomAccessFile;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.wire.Line;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreTest {
  /** Each send collects first, so an error here would keep the state full for good. [APP-8] */
  @Test
  void aFullStateRefusesNewUsageAndCollectsTheInbox(@TempDir Path folder) throws Exception {
    try (Store store = new Store(folder, state -> state, Assertions::fail)) {
      store.update(0, state -> state.lines.addAll(Collections.nCopies(DeviceState.LINES_MAX, new Line(1, 1, 0, 1))));
      Line next = new Line(1, 2, 0, 5);
      MusterException full = assertThrows(MusterException.class, () -> store.read(state -> {
        state.count(next);
        return null;
      }));
      assertEquals(Code.SPOOL_FULL, full.code());
      store.leave(next);
      store.collect(0);
      assertEquals(DeviceState.LINES_MAX + 5L, store.<Long>read(DeviceState::unsent));
    }
  }

  /** Another process that keeps changing the state is no stopped one. */
  @Test
  void aWaitInTurnOutlastsABusyProcess(@TempDir Path folder) throws Exception {
    try (Store store = new Store(folder, state -> state, Assertions::fail);
        RandomAccessFile busy = Disk.open(folder.resolve(StateFile.FIRST))) {
      List<byte[]> versions = new ArrayList<>();
      for (int i = 0; i < 2; i++) {
        store.update(0, state -> state.token++);
        versions.add(Disk.read(busy));
      }
      FileLock lock = Disk.tryLock(busy);
      CompletableFuture<Long> waiter = CompletableFuture.supplyAsync(() -> store.updateInTurn(1000, s -> s.token = 7));
      for (int i = 0; i < 250; i++) {
        busy.seek(0);
        busy.write(versions.get(i % 2));
        Thread.sleep(10);
      }
      lock.release();
      assertEquals(7, waiter.get());

      Disk.tryLock(busy);
      MusterException stopped = assertThrows(MusterException.class, () -> store.updateInTurn(100, s -> s));
      assertEquals(Code.TOO_MANY_PROCESSES, stopped.code());
    }
  }

  /** A pipe can be opened, but not read as a file. */
  @Test
  void anUnreadableStateIsNoBlankOne(@TempDir Path folder) throws Exception {
    assumeFalse(Disk.WINDOWS);
    assertEquals(0, new ProcessBuilder("mkfifo", folder.resolve(StateFile.FIRST).toString()).start().waitFor());
    try (Store store = new Store(folder, state -> state, Assertions::fail)) {
      assertEquals(Code.DISK_FAILED, assertThrows(MusterException.class, () -> store.read(state -> state)).code());
    }
  }
}
