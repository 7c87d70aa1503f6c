package muster.client.internal.wire;

/** Uses of one module of an item in one slot. */
public final class Line {
  /** A slot lasts three minutes. */
  public static final long SLOT_MILLIS = 180_000;
  public static final long COUNT_MAX = 1 << 30;

  public final long item;
  public final long slot;
  public final int module;
  public final long count;

  public Line(long item, long slot, int module, long count) {
    this.item = item;
    this.slot = slot;
    this.module = module;
    this.count = count;
  }

  public static Line read(Reader in) {
    return new Line(in.u32(), in.u32(), in.u16(), in.u32());
  }

  public Writer write(Writer out) {
    return out.u32(item).u32(slot).u16(module).u32(count);
  }
}
