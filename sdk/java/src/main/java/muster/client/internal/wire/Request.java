package muster.client.internal.wire;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/** A message to the server (docs/PROTOCOL.md, section 6). Its type says which fields count. */
public final class Request {
  public static final int CHECK_IN = 1;
  public static final int REPORT = 2;
  public static final int RELEASE = 3;
  public static final int PING = 4;
  public static final int PROBE = 6;

  public final int type;
  public byte[] uuid;
  public long stream;
  public long token;
  public long sequence;
  public long tag;
  public long item;
  public List<Line> lines = Collections.emptyList();
  public byte[] position = Bytes.NONE;

  public Use use;
  public long bootClock;
  public long knownProof;
  public long challenge;
  public long deviceKey;
  /** Null leaves the server's label as it is. */
  public String label;
  /** Bit 0: the application uses no more than its credit. */
  public long terms;
  public long machine;

  public Request(int type) {
    this.type = type;
  }

  public byte[] encode(long id) {
    switch (type) {
      case CHECK_IN:
        return Msgpack.pack(type, id, uuid, stream, token, sequence, tag, use.product, use.version, use.edition,
            use.deployment, use.modules, use.chargeWay, use.validation, use.instances, bootClock, knownProof, challenge,
            Bytes.NONE, deviceKey, position.length == 0 ? null : position, label, terms, machine);
      case REPORT:
        return position.length == 0
            ? Msgpack.pack(type, id, uuid, stream, token, sequence, tag, item, lineFields())
            : Msgpack.pack(type, id, uuid, stream, token, sequence, tag, item, lineFields(), position);
      case RELEASE:
        return Msgpack.pack(type, id, uuid, stream, token, sequence, tag, item);
      case PROBE: // partial: what the use leaves out fits any license
        return Msgpack.pack(type, id, uuid, 1, use.product, use.version, use.edition, use.deployment, use.modules,
            use.chargeWay, use.validation, use.instances);
      default:
        return Msgpack.pack(type, id);
    }
  }

  private List<Object> lineFields() {
    List<Object> fields = new ArrayList<>();
    for (Line line : lines) {
      fields.add(Arrays.<Object>asList(line.slot, line.module, line.count));
    }
    return fields;
  }
}
