package muster.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import muster.client.internal.wire.Bytes;
import org.junit.jupiter.api.Test;

class RepeatsTest {
  private long millis;
  private final Repeats repeats = new Repeats(() -> millis * 1_000_000);

  private boolean at(long time, String module, String code) {
    millis = time;
    return repeats.once(module, Bytes.utf8(code), () -> { });
  }

  @Test
  void eachSightingStartsTheThreeSecondsAgain() {
    assertEquals(List.of(true, false, false, true, true),
        List.of(at(0, "QR", "a"), at(2999, "QR", "a"), at(5000, "QR", "a"), at(5000, "1D", "a"), at(8000, "QR", "a")));
  }

  @Test
  void aFailedCountIsNoSighting() {
    assertThrows(IllegalStateException.class, () -> repeats.once("QR", Bytes.utf8("a"), () -> {
      throw new IllegalStateException();
    }));
    assertTrue(at(0, "QR", "a"));
  }

  @Test
  void theOldestCodesMakeRoom() {
    for (int i = 0; i <= 4096; i++) {
      at(0, "QR", "code " + i);
    }
    assertFalse(at(0, "QR", "code 1"));
    assertTrue(at(0, "QR", "code 0"));
  }
}
