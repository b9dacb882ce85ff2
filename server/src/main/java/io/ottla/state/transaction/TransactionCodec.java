package io.ottla.state.transaction;

import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.json.JsonMappers;
import io.ottla.platform.json.JsonWithBuffers;
import java.io.IOException;
import java.nio.ByteBuffer;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** Encodes transaction commands and checkpoints as {@link JsonWithBuffers}. Stateless. */
public final class TransactionCodec {
  private static final JsonMapper JSON =
      JsonMappers.forPersistedRecords()
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .addModule(JsonWithBuffers.module())
          .build();

  private TransactionCodec() {}

  public static byte[] write(Object value) {
    return JsonWithBuffers.write(JSON.writer(), new byte[0], value);
  }

  /**
   * Deserializes a value. Its buffers are copies, so it does not keep the journal entry in memory.
   *
   * @throws CorruptEntryException if the bytes are malformed
   */
  public static <T> T read(ByteBuffer bytes, Class<T> type) throws CorruptEntryException {
    try {
      return type.cast(
          JsonWithBuffers.read(JSON.readerFor(type), bytes.duplicate(), /* copies= */ true));
    } catch (IOException e) {
      throw new CorruptEntryException("malformed " + type.getSimpleName(), e);
    }
  }
}
