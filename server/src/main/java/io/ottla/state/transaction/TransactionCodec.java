package io.ottla.state.transaction;

import io.ottla.state.producer.CorruptEntryException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * The bytes of changes and checkpoints of transactions. Stateless.
 *
 * <pre>{@code int jsonBytes | JSON of the record | its buffers, one after the other}</pre>
 *
 * The JSON has only the length of each buffer, so batches are neither encoded nor parsed.
 */
public final class TransactionCodec {
  private static final String BUFFERS = "buffers";
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .addModule(
              new SimpleModule()
                  .addSerializer(ByteBuffer.class, new BufferWriter())
                  .addDeserializer(ByteBuffer.class, new BufferReader()))
          .build();

  private TransactionCodec() {}

  public static byte[] write(Object value) {
    BufferList buffers = new BufferList(new ArrayList<>());
    byte[] json = JSON.writer().withAttribute(BUFFERS, buffers).writeValueAsBytes(value);
    ByteBuffer out =
        ByteBuffer.allocate(
            Integer.BYTES
                + json.length
                + buffers.all().stream().mapToInt(ByteBuffer::remaining).sum());
    out.putInt(json.length).put(json);
    buffers.all().forEach(out::put);
    return out.array();
  }

  /** Reads a value whose buffers are copies, so that it keeps no entry in memory. */
  public static <T> T read(ByteBuffer bytes, Class<T> type) throws CorruptEntryException {
    ByteBuffer in = bytes.duplicate();
    try {
      byte[] json = take(in, in.getInt());
      return JSON.readerFor(type).withAttribute(BUFFERS, in).readValue(json);
    } catch (JacksonException | BufferUnderflowException e) {
      throw new CorruptEntryException("not a " + type.getSimpleName(), e);
    }
  }

  private static byte[] take(ByteBuffer in, int lengthBytes) {
    if (lengthBytes < 0 || lengthBytes > in.remaining()) {
      throw new BufferUnderflowException();
    }
    byte[] bytes = new byte[lengthBytes];
    in.get(bytes);
    return bytes;
  }

  private record BufferList(List<ByteBuffer> all) {}

  private static final class BufferWriter extends ValueSerializer<ByteBuffer> {
    @Override
    public void serialize(ByteBuffer buffer, JsonGenerator out, SerializationContext context) {
      out.writeNumber(buffer.remaining());
      ((BufferList) context.getAttribute(BUFFERS)).all().add(buffer.duplicate());
    }
  }

  private static final class BufferReader extends ValueDeserializer<ByteBuffer> {
    @Override
    public ByteBuffer deserialize(JsonParser in, DeserializationContext context) {
      return ByteBuffer.wrap(take((ByteBuffer) context.getAttribute(BUFFERS), in.getIntValue()));
    }
  }
}
