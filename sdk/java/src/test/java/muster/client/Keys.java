package muster.client;

import java.util.Arrays;
import java.util.List;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.LicenseKey;
import muster.client.internal.wire.Writer;

/** Writes license keys, which the SDK only reads. */
public final class Keys {
  private Keys() {}

  /** A key for the same project and server, with other addresses. They are TCP unless they name a scheme. */
  public static String withAddresses(LicenseKey key, List<String> hostPorts) {
    Writer out = new Writer().u8(0).string8(key.project).string8(key.organization);
    out.u8(1).bytes(key.addresses.get(0).serverKey).u8(hostPorts.size());
    for (String hostPort : hostPorts) {
      int transport = hostPort.startsWith("udp://") ? 2 : hostPort.startsWith("http://") ? 4 : 1;
      out.u8(transport).u8(0).string8(hostPort.replaceFirst("^\\w+://", ""));
    }
    byte[] bytes = out.done();
    return "muster1" + base32(new Writer().bytes(bytes).u32(Bytes.crc32(bytes, 0, bytes.length)).done());
  }

  private static String base32(byte[] bytes) {
    byte[] padded = Arrays.copyOf(bytes, bytes.length + 1);
    StringBuilder digits = new StringBuilder();
    for (int bit = 0; bit < 8 * bytes.length; bit += 5) {
      int pair = (padded[bit / 8] & 0xff) << 8 | padded[bit / 8 + 1] & 0xff;
      digits.append("abcdefghijklmnopqrstuvwxyz234567".charAt(pair >> 11 - bit % 8 & 31));
    }
    return digits.toString();
  }
}
