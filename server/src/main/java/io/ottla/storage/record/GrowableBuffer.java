package io.ottla.storage.record;

import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * A growable byte buffer that exposes its backing array, so that codecs can write to it directly.
 * Not thread-safe.
 */
public final class GrowableBuffer extends OutputStream {
  private final int limitBytes;
  private byte[] array;
  private int length;

  /**
   * Creates an empty buffer.
   *
   * @param limitBytes the size limit. Writes do not enforce it; callers check it with {@link
   *     #canAppend}
   */
  public GrowableBuffer(int initialBytes, int limitBytes) {
    this.array = new byte[initialBytes];
    this.limitBytes = limitBytes;
  }

  /** Returns whether the given number of bytes can be appended without exceeding the limit. */
  public boolean canAppend(int additionalBytes) {
    return additionalBytes >= 0 && additionalBytes <= limitBytes - length;
  }

  /** Throws if appending the given number of bytes would exceed the limit. */
  void checkLimit(int additionalBytes) throws CorruptBatchException.TooLarge {
    if (!canAppend(additionalBytes)) {
      throw new CorruptBatchException.TooLarge(limitBytes);
    }
  }

  /** Returns the number of bytes that can be appended before the limit is reached. */
  int remainingBytes() {
    return limitBytes - length;
  }

  /**
   * Ensures capacity for the given number of bytes after {@link #length}. The array grows past the
   * limit only if those bytes do not fit within it.
   *
   * @return the backing array, which may have been reallocated
   */
  public byte[] reserve(int additionalBytes) {
    if (array.length - length < additionalBytes) {
      long neededBytes = (long) length + additionalBytes;
      long doubledBytes = Math.max(2L * array.length, neededBytes);
      long newCapacity =
          neededBytes <= limitBytes ? Math.min(doubledBytes, limitBytes) : doubledBytes;
      array = Arrays.copyOf(array, (int) Math.min(newCapacity, Integer.MAX_VALUE - 8));
    }
    return array;
  }

  byte[] array() {
    return array;
  }

  public int length() {
    return length;
  }

  /** Sets the number of valid bytes, such as after a direct write to the backing array. */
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

  /** Returns a view of the bytes written so far, without copying them. */
  public ByteBuffer view() {
    return ByteBuffer.wrap(array, 0, length).slice();
  }

  /**
   * Returns the content for long-term use, copying it if the backing array is more than twice as
   * large. Nothing may be appended afterwards.
   */
  ByteBuffer toTrimmedBuffer() {
    return length < array.length / 2 ? ByteBuffer.wrap(Arrays.copyOf(array, length)) : view();
  }
}
