package io.ottla.platform.codec;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;

/**
 * The binary format of a type. {@link RecordCodecs} derives one from a record. Immutable.
 *
 * @param layout names the types, components and constants of the format, in order, so that a golden
 *     file can pin them
 */
public record BinaryCodec<T>(
    Class<?> type, String layout, BiConsumer<T, BinaryWriter> writer, Reader<T> reader) {
  /**
   * Reads a value, and advances the buffer past it. It may also report malformed input with a
   * {@link BufferUnderflowException} or an {@link IllegalArgumentException}.
   */
  @FunctionalInterface
  public interface Reader<T> {
    T read(ByteBuffer in) throws CorruptEntryException;
  }

  /** Returns a hand-written format. Its layout is only the name of its type. */
  public static <T> BinaryCodec<T> of(
      Class<T> type, BiConsumer<T, BinaryWriter> writer, Reader<T> reader) {
    return new BinaryCodec<>(type, type.getSimpleName(), writer, reader);
  }

  /** Returns the size of the result of {@link #encode}. */
  public int sizeBytes(T value) {
    return BinaryWriter.sizeBytes(out -> write(value, out));
  }

  /** Serializes a value, without changing the positions of its buffers. */
  public byte[] encode(T value) {
    return BinaryWriter.encode(out -> write(value, out));
  }

  /** Serializes a value as part of a larger format. */
  public void write(T value, BinaryWriter out) {
    writer.accept(value, out);
  }

  /**
   * Reads a value, and advances the buffer past it. Buffers in the value are slices of the input.
   *
   * @throws CorruptEntryException if the input is truncated or malformed, or a constructor rejects
   *     it
   */
  public T read(ByteBuffer in) throws CorruptEntryException {
    try {
      return reader.read(in);
    } catch (BufferUnderflowException e) {
      throw new CorruptEntryException("the input is truncated", e);
    } catch (IllegalArgumentException e) {
      throw new CorruptEntryException("invalid " + type.getSimpleName() + ": " + e.getMessage(), e);
    }
  }

  /** Like {@link #read}, but rejects trailing bytes, and does not change the buffer's position. */
  public T decode(ByteBuffer bytes) throws CorruptEntryException {
    ByteBuffer in = bytes.duplicate();
    T value = read(in);
    if (in.hasRemaining()) {
      throw new CorruptEntryException("the input has trailing bytes: bytes=" + in.remaining());
    }
    return value;
  }
}
