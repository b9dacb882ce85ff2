package io.ottla.storage.record;

import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A growable byte buffer that exposes its backing array, so that codecs can write to it directly.
 * Not thread-safe.
 */
public final class GrowableBuffer extends OutputStream {
  private final int limitBytes;
  private byte[] array;
  private int length;
  private int drainedBytes;
  private @Nullable Drain drain;

  /** Consumes the output of a codec while it is being produced. */
  @FunctionalInterface
  interface Drain {
    /** Returns the number of bytes at the start of the content that are no longer needed. */
    int consume(ByteBuffer content) throws CorruptBatchException;
  }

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

  /**
   * Creates a buffer for the output of a codec, which grows only if the drain leaves too little
   * room. Bytes that it has consumed still count towards the limit.
   */
  GrowableBuffer(int initialBytes, int limitBytes, Drain drain) {
    this(initialBytes, limitBytes);
    this.drain = drain;
  }

  boolean hasDrain() {
    return drain != null;
  }

  /** Reserves what a codec expects to write, up to the limit, unless there is a drain. */
  void reserveEstimate(long estimatedBytes) {
    if (drain == null) {
      reserve((int) Math.min(estimatedBytes, remainingBytes()));
    }
  }

  /** Like {@link #reserve}, but checks the limit, and may lower the length by draining. */
  byte[] reserveOutput(int additionalBytes) throws CorruptBatchException {
    checkLimit(additionalBytes);
    if (drain != null && array.length - length < additionalBytes) {
      int consumedBytes = drain.consume(view());
      length -= consumedBytes;
      drainedBytes += consumedBytes;
      System.arraycopy(array, consumedBytes, array, 0, length);
    }
    return reserve(additionalBytes);
  }

  /** Returns whether the given number of bytes can be appended without exceeding the limit. */
  public boolean canAppend(int additionalBytes) {
    return additionalBytes >= 0 && additionalBytes <= remainingBytes();
  }

  /** Throws if appending the given number of bytes would exceed the limit. */
  void checkLimit(int additionalBytes) throws CorruptBatchException.TooLarge {
    if (!canAppend(additionalBytes)) {
      throw new CorruptBatchException.TooLarge(limitBytes);
    }
  }

  /** Returns the number of bytes that can be appended before the limit is reached. */
  int remainingBytes() {
    return limitBytes - drainedBytes - length;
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
