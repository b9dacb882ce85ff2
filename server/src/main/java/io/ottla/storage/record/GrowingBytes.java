package io.ottla.storage.record;

import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** A byte array that grows. Codecs write directly into the array. Has one owner. */
public final class GrowingBytes extends OutputStream {
  private final int limitBytes;
  private byte[] array;
  private int length;

  /**
   * @param limitBytes the size that {@link #hasRoomFor} enforces; the other methods trust their
   *     caller
   */
  public GrowingBytes(int initialBytes, int limitBytes) {
    this.array = new byte[initialBytes];
    this.limitBytes = limitBytes;
  }

  /** Returns whether {@code more} bytes may still be appended. */
  public boolean hasRoomFor(int more) {
    return more >= 0 && more <= limitBytes - length;
  }

  /** Checks that {@code more} bytes may still be appended. */
  void requireRoomFor(int more) throws CorruptBatchException.TooLarge {
    if (!hasRoomFor(more)) {
      throw new CorruptBatchException.TooLarge(limitBytes);
    }
  }

  /** The number of bytes that may still be appended. */
  int roomBytes() {
    return limitBytes - length;
  }

  /** Makes the array at least {@code more} bytes longer than {@link #length}. */
  public byte[] reserve(int more) {
    if (array.length - length < more) {
      long wanted = Math.max((long) array.length * 2, (long) length + more);
      array = Arrays.copyOf(array, (int) Math.min(wanted, Integer.MAX_VALUE - 8));
    }
    return array;
  }

  byte[] array() {
    return array;
  }

  public int length() {
    return length;
  }

  public void setLength(int length) {
    this.length = length;
  }

  void append(byte[] source, int start, int count) {
    reserve(count);
    System.arraycopy(source, start, array, length, count);
    length += count;
  }

  void append(ByteBuffer source) {
    int count = source.remaining();
    reserve(count);
    source.get(source.position(), array, length, count);
    length += count;
  }

  @Override
  public void write(int b) {
    reserve(1)[length++] = (byte) b;
  }

  @Override
  public void write(byte[] source, int start, int count) {
    append(source, start, count);
  }

  /** A view of the bytes so far. */
  public ByteBuffer view() {
    return ByteBuffer.wrap(array, 0, length).slice();
  }

  /**
   * Returns the bytes for somebody who may keep them: the array behind them is at most twice as
   * large. Nothing may be appended afterwards.
   */
  ByteBuffer toKeep() {
    return length < array.length / 2 ? ByteBuffer.wrap(Arrays.copyOf(array, length)) : view();
  }
}
