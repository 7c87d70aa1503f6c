package muster.client.internal.store;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Malformed;

/**
 * The file "hard-bound", shared with the native SDKs. On ARM a machine has a hard-bound UUID for each network card. A
 * directory keeps the one that it has used, while the machine has that card [CLI-4].
 */
final class HardBound {
  static final String NAME = "hard-bound";

  private HardBound() {}

  /** Chooses among a machine's UUIDs: that of the device license, of the file, of a state, or else the first. */
  static byte[] keep(Path home, List<byte[]> possible, byte[] licensed, List<byte[]> ofStates) {
    byte[] kept = read(home.resolve(NAME));
    List<byte[]> used = new ArrayList<>(Arrays.asList(licensed, kept));
    used.addAll(ofStates);
    byte[] chosen = used.stream().filter(uuid -> possible.stream().anyMatch(own -> Arrays.equals(own, uuid)))
        .findFirst().orElse(possible.get(0));
    try {
      if (!Arrays.equals(chosen, kept)) {
        SpoolFile.write(home.resolve(NAME), NAME, "{\"uuid\":\"" + Bytes.uuid(chosen) + "\"}");
      }
    } catch (IOException e) {
      // The next run writes it.
    }
    return chosen;
  }

  private static byte[] read(Path path) {
    try {
      return Bytes.fromUuid(SpoolFile.read(path, NAME).text("uuid"));
    } catch (IOException | Malformed e) {
      return Bytes.NONE; // the states have it too
    }
  }
}
