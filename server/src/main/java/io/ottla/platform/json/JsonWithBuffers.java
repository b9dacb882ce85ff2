package io.ottla.platform.json;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.module.SimpleModule;

/**
 * Encodes a value as JSON followed by the raw contents of its {@link ByteBuffer}s. Thread-safe.
 *
 * <pre>{@code JSON length i32 | JSON | the buffers, in the order of their appearance}</pre>
 *
 * The JSON holds only the length of each buffer, so record batches are neither escaped nor parsed.
 * Readers and writers must come from a mapper that has the {@link #module}.
 */
public final class JsonWithBuffers {
  private JsonWithBuffers() {}

  private record BufferSink(List<ByteBuffer> buffers) {}

  private record BufferSource(ByteBuffer input, boolean copies) {}

  /** Returns the Jackson module that moves buffers out of the JSON. */
  public static SimpleModule module() {
    return new SimpleModule()
        .addSerializer(ByteBuffer.class, new BufferWriter())
        .addDeserializer(ByteBuffer.class, new BufferReader());
  }

  /** Returns {@code header} followed by the encoded value. The value's buffers are not consumed. */
  public static byte[] write(ObjectWriter writer, byte[] header, Object value) {
    List<ByteBuffer> buffers = new ArrayList<>();
    byte[] json =
        writer.withAttribute(BufferSink.class, new BufferSink(buffers)).writeValueAsBytes(value);
    int bufferBytes = buffers.stream().mapToInt(ByteBuffer::remaining).sum();
    ByteBuffer out = ByteBuffer.allocate(header.length + Integer.BYTES + json.length + bufferBytes);
    out.put(header).putInt(json.length).put(json);
    buffers.forEach(out::put);
    return out.array();
  }

  /**
   * Decodes one value and advances {@code input} past it.
   *
   * @param copies whether the value's buffers are copies; otherwise they are slices of the input
   * @throws IOException if the input is truncated or is not a value of the reader's type
   */
  public static Object read(ObjectReader reader, ByteBuffer input, boolean copies)
      throws IOException {
    try {
      byte[] json = toArray(slice(input, input.getInt()));
      JsonValues.charge(json);
      Object value =
          reader.withAttribute(BufferSource.class, new BufferSource(input, copies)).readValue(json);
      if (value == null) {
        throw new IOException("the JSON value is null");
      }
      return value;
    } catch (JacksonException e) {
      throw new IOException("cannot decode JSON: " + e.getOriginalMessage(), e);
    } catch (BufferUnderflowException e) {
      throw new IOException("the input is truncated", e);
    }
  }

  private static ByteBuffer slice(ByteBuffer input, int lengthBytes) {
    if (lengthBytes < 0 || lengthBytes > input.remaining()) {
      throw new BufferUnderflowException();
    }
    ByteBuffer slice = input.slice(input.position(), lengthBytes);
    input.position(input.position() + lengthBytes);
    return slice;
  }

  private static byte[] toArray(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(bytes);
    return bytes;
  }

  private static final class BufferWriter extends ValueSerializer<ByteBuffer> {
    @Override
    public void serialize(ByteBuffer buffer, JsonGenerator out, SerializationContext context) {
      out.writeNumber(buffer.remaining());
      ((BufferSink) context.getAttribute(BufferSink.class)).buffers().add(buffer.duplicate());
    }
  }

  private static final class BufferReader extends ValueDeserializer<ByteBuffer> {
    @Override
    public ByteBuffer deserialize(JsonParser in, DeserializationContext context) {
      var source = (BufferSource) context.getAttribute(BufferSource.class);
      ByteBuffer slice = slice(source.input(), in.getIntValue());
      return source.copies() ? ByteBuffer.wrap(toArray(slice)) : slice;
    }
  }
}
