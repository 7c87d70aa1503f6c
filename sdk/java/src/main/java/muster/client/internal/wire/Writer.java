package muster.client.internal.wire;

import java.util.Arrays;

/** Writes what {@link Reader} reads. */
public final class Writer {
  private byte[] bytes;
  private int size;

  public Writer() {
    this(256);
  }

  public Writer(int capacity) {
    bytes = new byte[capacity];
  }

  private void makeRoom(int more) {
    if (size + more > bytes.length) {
      bytes = Arrays.copyOf(bytes, 2 * (size + more));
    }
  }

  Writer number(long number, int width) {
    makeRoom(width);
    for (int shift = 8 * width - 8; shift >= 0; shift -= 8) {
      bytes[size++] = (byte) (number >>> shift);
    }
    return this;
  }

  public Writer flag(boolean set) {
    return u8(set ? 1 : 0);
  }

  public Writer u8(int number) {
    return number(number, 1);
  }

  public Writer u16(int number) {
    return number(number, 2);
  }

  public Writer u32(long number) {
    return number(number, 4);
  }

  public Writer u64(long number) {
    return number(number, 8);
  }

  public Writer bytes(byte[] more) {
    makeRoom(more.length);
    System.arraycopy(more, 0, bytes, size, more.length);
    size += more.length;
    return this;
  }

  public Writer bytes16(byte[] more) {
    return u16(more.length).bytes(more);
  }

  public Writer string8(String text) {
    byte[] utf8 = Bytes.utf8(text);
    return u8(utf8.length).bytes(utf8);
  }

  public byte[] done() {
    return Arrays.copyOf(bytes, size);
  }
}
