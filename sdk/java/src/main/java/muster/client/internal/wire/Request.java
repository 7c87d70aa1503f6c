package muster.client.internal.wire;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/** A message to the server (docs/internals/PROTOCOL.md, section 6). Its type says which fields count. */
public final class Request {
  public static final int CHECK_IN = 1;
  public static final int REPORT = 2;
  public static final int RELEASE = 3;
  public static final int PING = 4;
  public static final int PROBE = 6;
  public static final int WAIT = 7;

  /** Bits of the terms: the application uses no more than its credit. */
  public static final int TERM_CREDIT = 1;
  /** It reads item terms of version 2. */
  public static final int TERM_ITEM_V2 = 2;
  /** It wants to know the remaining uses. */
  public static final int TERM_REMAINING = 4;
  /** It reads the cause and the ended grants of a refusal. */
  public static final int TERM_REASONS = 8;
  /** Of a release: all programs of the device have lost their grants for the seat. */
  public static final int TERM_WHOLE_SEAT = 16;
  /** It has a label, and checks in again with it at once when an allow list asks for it. */
  public static final int TERM_LABEL = 32;
  /** The validation value is the name of the process, which the SDK has filled in. */
  public static final int TERM_PROCESS = 64;

  /** The item of an empty release, which only uses up its number. */
  public static final long NO_ITEM = 0xffffffffL;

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
  /** Stands in for the validation value, unless it is empty. */
  public String process = "";
  public long bootClock;
  public long knownProof;
  public long challenge;
  public long deviceKey;
  /** Null leaves the server's label as it is. */
  public String label;
  public long terms;
  public long machine;
  /** In the check-ins and releases of a user, see {@link User#machine}. */
  public long userMachine;
  /** In unix seconds. */
  public long borrowUntil;
  /** Seconds that the application will still wait for a seat. */
  public long wait;
  public byte[] place = Bytes.NONE;
  /** The check-in renews a grant in the background, with time to spare. The server is not told. */
  public boolean renewal;
  /** No program wants this check-in any more. It may repeat a decision of the server, but must cause none. */
  public boolean abandoned;
  /** The ping is left out if the server has just answered a handshake. */
  public boolean handshakeSuffices;

  public Request(int type) {
    this.type = type;
  }

  public byte[] encode(long id) {
    return encode(id, 0);
  }

  /** Only a check-in has padding. */
  public byte[] encode(long id, int paddingBytes) {
    List<Object> fields = new ArrayList<>();
    Collections.addAll(fields, type, id);
    if (type <= RELEASE) {
      Collections.addAll(fields, uuid, stream, token, sequence, tag);
    }
    switch (type) {
      case CHECK_IN:
        addCheckIn(fields, new byte[paddingBytes]);
        break;
      case REPORT:
        addReport(fields);
        break;
      case RELEASE:
        fields.add(item);
        if ((terms | userMachine) != 0) {
          fields.add(terms);
        }
        break;
      case PROBE:
        addProbe(fields);
        break;
      case WAIT:
        Collections.addAll(fields, uuid, place);
        break;
      default: // a ping has no further field
        break;
    }
    if (userMachine != 0) {
      fields.add(userMachine);
    }
    return Msgpack.pack(fields.toArray());
  }

  private void addUse(List<Object> fields) {
    Collections.addAll(fields, use.product, use.version, use.edition, use.deployment, use.modules, use.chargeWay,
        process.isEmpty() ? use.validation : process, use.instances);
  }

  private void addCheckIn(List<Object> fields, byte[] padding) {
    addUse(fields);
    Collections.addAll(fields, bootClock, knownProof, challenge, padding, deviceKey, orNil(position), label, terms,
        machine);
    if ((use.released | borrowUntil | wait | place.length | userMachine) != 0) {
      Collections.addAll(fields, use.released, borrowUntil, wait, orNil(place));
    }
  }

  private void addReport(List<Object> fields) {
    Collections.addAll(fields, item, lineFields());
    if (terms != 0) {
      Collections.addAll(fields, orNil(position), terms);
    } else if (position.length > 0) {
      fields.add(position);
    }
  }

  /** It is partial: what the use leaves out fits any license. */
  private void addProbe(List<Object> fields) {
    Collections.addAll(fields, uuid, 1);
    addUse(fields);
    if (use.released != 0) {
      fields.add(use.released);
    }
  }

  private static byte[] orNil(byte[] bytes) {
    return bytes.length == 0 ? null : bytes;
  }

  private List<Object> lineFields() {
    List<Object> fields = new ArrayList<>();
    for (Line line : lines) {
      fields.add(Arrays.<Object>asList(line.slot, line.module, line.count));
    }
    return fields;
  }
}
