package muster.client.internal.store;

import java.util.Collections;
import java.util.List;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Line;
import muster.client.internal.wire.Reader;
import muster.client.internal.wire.Request;
import muster.client.internal.wire.Writer;

/** A check-in, report or release. It keeps its number and tag until it is answered, so it counts once [CLI-3]. */
public final class Change {
  /** That of its {@link Request}. */
  public final int type;
  public final long tag;
  /** Of a report or release. */
  public long item;
  /** Of a report. */
  public List<Line> lines = Collections.emptyList();
  /** Of a check-in, encoded. */
  public byte[] use = Bytes.NONE;
  /** Of a release. They are stored in the place of a use, so that earlier versions still read the state. */
  public int terms;
  /** It has its number, and may have reached the server. A check-in with number 0 asks for a place in a stream. */
  boolean numbered;
  public long number;
  /** Another change had its number before: the device was restored from a backup, and numbered this one after that. */
  boolean collided;

  Change(int type, long tag) {
    this.type = type;
    this.tag = tag;
  }

  /** A change with the same number and tag that has no effect. */
  public Change emptyRelease() {
    Change empty = new Change(Request.RELEASE, tag);
    empty.item = Request.NO_ITEM;
    empty.number = number;
    return empty;
  }

  static Change read(Reader in) {
    Change change = new Change(in.u8(), in.u32());
    change.item = in.u32();
    change.lines = in.list8(Line::read);
    change.use = in.bytes16();
    change.terms = change.type == Request.RELEASE && change.use.length == 1 ? change.use[0] : 0;
    change.numbered = in.flag();
    change.number = in.u32();
    change.collided = in.flag();
    return change;
  }

  void write(Writer out) {
    out.u8(type).u32(tag).u32(item).u8(lines.size());
    for (Line line : lines) {
      line.write(out);
    }
    out.bytes16(terms == 0 ? use : new byte[] {(byte) terms}).flag(numbered).u32(number).flag(collided);
  }
}
