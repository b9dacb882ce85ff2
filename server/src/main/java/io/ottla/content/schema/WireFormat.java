package io.ottla.content.schema;

import java.nio.ByteBuffer;
import java.util.OptionalInt;

/**
 * The header with which Confluent's serializers identify the schema of a value.
 *
 * <pre>{@code
 * 0      magic byte, always 0
 * 1..4   schema id, big-endian
 * 5..    payload; for Protobuf, it starts with the message indexes
 * }</pre>
 *
 * <p>Buffers must be big-endian. Their positions are not changed.
 */
public final class WireFormat {
  /** The size of the magic byte and the schema id. */
  public static final int HEADER_BYTES = 5;

  private static final byte MAGIC = 0;

  private WireFormat() {}

  /** Returns the schema id, or empty if the value does not start with a header. */
  public static OptionalInt schemaId(ByteBuffer value) {
    return value.remaining() >= HEADER_BYTES && value.get(value.position()) == MAGIC
        ? OptionalInt.of(value.getInt(value.position() + 1))
        : OptionalInt.empty();
  }

  /** Returns a view of the bytes after the header, which the value must have. */
  public static ByteBuffer payload(ByteBuffer value) {
    return value.slice(value.position() + HEADER_BYTES, value.remaining() - HEADER_BYTES);
  }

  /** Returns a copy of a value with the Protobuf index of the first message after its header. */
  public static ByteBuffer withFirstMessageIndex(ByteBuffer value) {
    return ByteBuffer.allocate(value.remaining() + 1)
        .put(value.slice(value.position(), HEADER_BYTES))
        .put((byte) 0)
        .put(payload(value))
        .flip();
  }

  /** Returns a header followed by the payload. */
  public static byte[] frame(int schemaId, byte[] payload) {
    return ByteBuffer.allocate(HEADER_BYTES + payload.length)
        .put(MAGIC)
        .putInt(schemaId)
        .put(payload)
        .array();
  }
}
