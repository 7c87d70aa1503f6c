package muster.client.internal.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Path;
import java.util.Collections;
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
}
