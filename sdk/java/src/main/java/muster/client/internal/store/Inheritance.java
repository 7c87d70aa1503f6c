package muster.client.internal.store;

import java.io.IOException;
import java.nio.file.Path;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Malformed;

/** The file of a default directory that has its device from another project's directory, see {@link Projects}. */
public final class Inheritance {
  private static final String NAME = "inherited";

  /** Empty if the directory has drawn its own. */
  final byte[] uuid;
  final long deviceKey;
  /** The name of the directory that drew the client UUID. */
  final String from;
  /** The device had a seat for days or longer. */
  public final boolean longTerm;

  Inheritance(byte[] uuid, long deviceKey, String from, boolean longTerm) {
    this.uuid = uuid;
    this.deviceKey = deviceKey;
    this.from = from;
    this.longTerm = longTerm;
  }

  public static Inheritance of(Path directory) {
    try {
      Json json = SpoolFile.read(directory.resolve(NAME), NAME);
      return new Inheritance(Bytes.fromUuid(json.text("uuid")), json.number("deviceKey"), json.text("from"),
          json.flag("longTerm"));
    } catch (IOException | Malformed none) {
      return new Inheritance(Bytes.NONE, 0, "", false);
    }
  }

  /** The directory that drew the client UUID, while it exists. */
  public static Path origin(Path directory) {
    Inheritance heir = of(directory);
    boolean exists = heir.from.matches("[\\w-]+") && Identity.has(directory.resolveSibling(heir.from), heir.uuid);
    return exists ? directory.resolveSibling(heir.from) : directory;
  }

  void write(Path directory) throws IOException {
    SpoolFile.write(directory.resolve(NAME), NAME, "{\"uuid\":\"" + Bytes.uuid(uuid) + "\",\"deviceKey\":"
        + Long.toUnsignedString(deviceKey) + ",\"from\":" + Json.quote(from) + ",\"longTerm\":" + longTerm + "}");
  }
}
