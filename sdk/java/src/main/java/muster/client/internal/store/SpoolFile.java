package muster.client.internal.store;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import muster.client.Code;
import muster.client.internal.Faults;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Malformed;
import muster.client.internal.wire.Writer;

/** A file of the native SDKs (client/spool): a line that names its kind, a line of JSON, and the CRC-32C of both. */
final class SpoolFile {
  private static final int TRAILER_BYTES = "crc32c 01234567\n".length();

  private SpoolFile() {}

  static Json read(Path path, String kind) throws IOException {
    byte[] bytes = Disk.read(path);
    byte[] content = Arrays.copyOf(bytes, Math.max(0, bytes.length - TRAILER_BYTES));
    Malformed.unless(Arrays.equals(bytes, sealed(content)), "it is damaged");
    String text = Bytes.text(content);
    if (!text.startsWith("muster spool 1 ")) {
      throw Faults.of(Code.NEWER_FILES, path + " was written by a later version of this application");
    }
    Malformed.unless(text.startsWith(head(kind)), "it is another kind of file");
    return Json.parse(text.substring(head(kind).length()));
  }

  static void write(Path path, String kind, String json) throws IOException {
    Disk.replace(path, encode(kind, json));
  }

  static byte[] encode(String kind, String json) {
    return sealed(Bytes.utf8(head(kind) + json + "\n"));
  }

  private static String head(String kind) {
    return "muster spool 1 " + kind + "\n";
  }

  /** The class CRC32C came with Java 9. */
  private static byte[] sealed(byte[] content) {
    int crc = -1;
    for (byte b : content) {
      crc ^= b & 0xff;
      for (int bit = 0; bit < 8; bit++) {
        crc = crc >>> 1 ^ 0x82f63b78 & -(crc & 1);
      }
    }
    return Bytes.concat(content, Bytes.utf8("crc32c " + Bytes.hex(new Writer().u32(~crc).done()) + "\n"));
  }
}
