package io.ottla.platform.codec;

import io.ottla.platform.memory.HeapLimit;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;

/**
 * The formats of the JDK's scalar types, and the readers that hand-written formats share with them.
 * Each reader advances the buffer, and may throw {@link java.nio.BufferUnderflowException}.
 * Stateless.
 */
public final class StandardCodecs {
  static final List<BinaryCodec<?>> ALL =
      List.of(
          BinaryCodec.of(boolean.class, (on, out) -> out.putBoolean(on), in -> in.get() != 0),
          BinaryCodec.of(short.class, (n, out) -> out.putShort(n), ByteBuffer::getShort),
          BinaryCodec.of(int.class, (n, out) -> out.putInt(n), ByteBuffer::getInt),
          BinaryCodec.of(Integer.class, (n, out) -> out.putInt(n), ByteBuffer::getInt),
          BinaryCodec.of(long.class, (n, out) -> out.putLong(n), ByteBuffer::getLong),
          BinaryCodec.of(Long.class, (n, out) -> out.putLong(n), ByteBuffer::getLong),
          BinaryCodec.of(
              UUID.class,
              (id, out) ->
                  out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits()),
              in -> new UUID(in.getLong(), in.getLong())),
          BinaryCodec.of(
              String.class, (text, out) -> out.putString(text), StandardCodecs::readString),
          BinaryCodec.of(
              ByteBuffer.class, (bytes, out) -> out.putBytes(bytes), StandardCodecs::readSlice),
          BinaryCodec.of(
              byte[].class,
              (bytes, out) -> out.putBytes(ByteBuffer.wrap(bytes)),
              StandardCodecs::readBytes));

  private StandardCodecs() {}

  /**
   * Reads the number of elements that follow, and charges the {@link HeapLimit} for all of them.
   *
   * @throws CorruptEntryException if it is negative, or exceeds the number of remaining bytes
   */
  public static int readCount(ByteBuffer in, int elementHeapBytes) throws CorruptEntryException {
    int count = in.getInt();
    HeapLimit.charge((long) count * elementHeapBytes);
    if (count < 0 || count > in.remaining()) {
      throw new CorruptEntryException(
          "invalid count: count=%d remainingBytes=%d".formatted(count, in.remaining()));
    }
    return count;
  }

  /** Reads the output of {@link BinaryWriter#putBytes} as a view of the input. */
  public static ByteBuffer readSlice(ByteBuffer in) throws CorruptEntryException {
    int sizeBytes = readCount(in, 0);
    int start = in.position();
    return in.position(start + sizeBytes).slice(start, sizeBytes);
  }

  /** Reads the output of {@link BinaryWriter#putBytes} as a copy. */
  public static byte[] readBytes(ByteBuffer in) throws CorruptEntryException {
    byte[] bytes = new byte[readCount(in, 0)];
    in.get(bytes);
    return bytes;
  }

  /** Reads the output of {@link BinaryWriter#putString}. */
  public static String readString(ByteBuffer in) throws CorruptEntryException {
    short length = in.getShort();
    if (length == 0) {
      return "";
    }
    byte[] bytes = new byte[Short.BYTES + Short.toUnsignedInt(length)];
    in.position(in.position() - Short.BYTES).get(bytes);
    try {
      return new DataInputStream(new ByteArrayInputStream(bytes)).readUTF();
    } catch (IOException e) {
      throw new CorruptEntryException("malformed string", e);
    }
  }
}
