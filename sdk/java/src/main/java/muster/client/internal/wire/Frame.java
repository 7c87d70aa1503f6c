package muster.client.internal.wire;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/** A record of the protocol (docs/internals/PROTOCOL.md, section 2). {@code Record} is a class of the Java language. */
public final class Frame {
  static final int HELLO = 1;
  static final int HELLO_REPLY = 2;
  static final int REQUEST = 3;
  static final int REPLY = 4;
  static final int REJECT = 5;
  static final int HELLO_AGAIN = 6;

  /** Reasons of a Reject. */
  public static final int NO_TICKET = 1;
  public static final int UNREADABLE = 2;
  public static final int BUSY = 3;

  private static final byte[] MAGIC = {'M', 's', 1};
  static final int HEADER_BYTES = 8;
  private static final int BODY_MAX = 65_536 - HEADER_BYTES;

  final int type;
  final byte[] body;

  Frame(int type, byte[]... body) {
    this.type = type;
    this.body = Bytes.concat(body);
  }

  public static Frame read(InputStream stream) throws IOException {
    DataInputStream in = new DataInputStream(stream);
    byte[] header = new byte[HEADER_BYTES];
    in.readFully(header);
    Reader fields = new Reader(header);
    Malformed.unless(Arrays.equals(fields.bytes(MAGIC.length), MAGIC), "the answer is not from a license server");
    int type = fields.u8();
    long length = fields.u32();
    Malformed.unless(length >= 1 && length <= BODY_MAX, "a record has a wrong length");
    byte[] body = new byte[(int) length];
    in.readFully(body);
    return new Frame(type, body);
  }

  /** The reason of a Reject, 0 for any other record. */
  public int rejection() {
    return type == REJECT ? body[0] : 0;
  }

  static byte[] header(int type, int length) {
    return new Writer().bytes(MAGIC).u8(type).u32(length).done();
  }

  public byte[] encode() {
    return Bytes.concat(header(type, body.length), body);
  }
}
