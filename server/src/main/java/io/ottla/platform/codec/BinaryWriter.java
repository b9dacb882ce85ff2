package io.ottla.platform.codec;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The big-endian output of an encoder. An encoder runs twice, and must write the same both times.
 * The first run only counts, so that the output is allocated once, with its exact size. Not
 * thread-safe.
 */
public final class BinaryWriter {
  private static final int MAX_STRING_BYTES = 0xffff;

  /** Null while counting. */
  private final @Nullable ByteBuffer buffer;

  private int positionBytes;

  private BinaryWriter(@Nullable ByteBuffer buffer) {
    this.buffer = buffer;
  }

  /** Returns the number of bytes that an encoder writes, which must be below 2 GiB. */
  static int sizeBytes(Consumer<BinaryWriter> encoder) {
    var counter = new BinaryWriter(null);
    encoder.accept(counter);
    return counter.positionBytes;
  }

  /** Returns the bytes that an encoder writes, which must be fewer than 2 GiB. */
  public static byte[] encode(Consumer<BinaryWriter> encoder) {
    byte[] bytes = new byte[sizeBytes(encoder)];
    var out = new BinaryWriter(ByteBuffer.wrap(bytes));
    encoder.accept(out);
    if (out.positionBytes != bytes.length) {
      throw new IllegalStateException("a value has changed while it was serialized");
    }
    return bytes;
  }

  /** Writes the lowest 8 bits. */
  public BinaryWriter putByte(int value) {
    if (buffer != null) {
      buffer.put(positionBytes, (byte) value);
    }
    return skip(Byte.BYTES);
  }

  public BinaryWriter putBoolean(boolean value) {
    return putByte(value ? 1 : 0);
  }

  /** Writes the lowest 16 bits. */
  public BinaryWriter putShort(int value) {
    return putByte(value >> Byte.SIZE).putByte(value);
  }

  public BinaryWriter putInt(int value) {
    if (buffer != null) {
      buffer.putInt(positionBytes, value);
    }
    return skip(Integer.BYTES);
  }

  public BinaryWriter putLong(long value) {
    if (buffer != null) {
      buffer.putLong(positionBytes, value);
    }
    return skip(Long.BYTES);
  }

  /** Writes {@code int length | bytes}, without changing the position of the argument. */
  public BinaryWriter putBytes(ByteBuffer bytes) {
    putInt(bytes.remaining());
    if (buffer != null) {
      buffer.put(positionBytes, bytes, bytes.position(), bytes.remaining());
    }
    return skip(bytes.remaining());
  }

  /**
   * Writes a string as {@link DataOutputStream#writeUTF} does, which preserves unpaired surrogates.
   *
   * @throws IllegalArgumentException if it needs more than 65,535 bytes
   */
  public BinaryWriter putString(String text) {
    if (isShortAscii(text)) {
      putShort(text.length());
      for (int i = 0; i < text.length(); i++) {
        putByte(text.charAt(i));
      }
      return this;
    }
    var bytes = new ByteArrayOutputStream();
    try {
      new DataOutputStream(bytes).writeUTF(text);
    } catch (IOException e) {
      throw new IllegalArgumentException("the string is too long: chars=" + text.length(), e);
    }
    return fill(bytes.size(), target -> target.put(bytes.toByteArray()));
  }

  private static boolean isShortAscii(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) == 0 || text.charAt(i) > Byte.MAX_VALUE) {
        return false;
      }
    }
    return text.length() <= MAX_STRING_BYTES;
  }

  /** Lets a function write bytes whose number is known. It is not called while counting. */
  public BinaryWriter fill(int sizeBytes, Consumer<ByteBuffer> content) {
    if (buffer != null) {
      content.accept(buffer.slice(positionBytes, sizeBytes));
    }
    return skip(sizeBytes);
  }

  /** Advances the position. Bytes that have not been written are zero. */
  public BinaryWriter skip(int sizeBytes) {
    positionBytes = Math.addExact(positionBytes, sizeBytes);
    return this;
  }
}
