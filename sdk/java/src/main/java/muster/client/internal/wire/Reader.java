package muster.client.internal.wire;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/** Reads a big-endian layout. Reading past its end is {@link Malformed}. */
public final class Reader {
  private final byte[] bytes;
  private int at;

  public Reader(byte[] bytes) {
    this.bytes = bytes;
  }

  public int remaining() {
    return bytes.length - at;
  }

  long number(int size) {
    Malformed.unless(size <= remaining(), "it is cut short");
    long number = 0;
    for (int i = 0; i < size; i++) {
      number = number << 8 | bytes[at++] & 0xff;
    }
    return number;
  }

  public boolean flag() {
    return u8() != 0;
  }

  public int u8() {
    return (int) number(1);
  }

  public int u16() {
    return (int) number(2);
  }

  public long u32() {
    return number(4);
  }

  /** All 64 bits: from 2^63 on, the result is negative. */
  public long u64() {
    return number(8);
  }

  public byte[] bytes(long size) {
    Malformed.unless(size <= remaining(), "it is cut short");
    at += (int) size;
    return Arrays.copyOfRange(bytes, at - (int) size, at);
  }

  public byte[] bytes16() {
    return bytes(u16());
  }

  public String string8() {
    return Bytes.text(bytes(u8()));
  }

  public <T> List<T> list8(Function<Reader, T> entry) {
    return list(u8(), entry);
  }

  public <T> List<T> list(long count, Function<Reader, T> entry) {
    List<T> list = new ArrayList<>();
    while (list.size() < count) {
      list.add(entry.apply(this));
    }
    return list;
  }

  /** A list8 of entries that all have this size. */
  public List<byte[]> blocks8(int size) {
    return list8(r -> r.bytes(size));
  }

  public void end() {
    Malformed.unless(remaining() == 0, "bytes are left over");
  }
}
