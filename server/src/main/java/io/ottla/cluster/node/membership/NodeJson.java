package io.ottla.cluster.node.membership;

import io.ottla.platform.json.JsonMappers;
import java.io.IOException;
import java.nio.ByteBuffer;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;

/** Encodes the controller quorum's commands, checkpoints and bootstrap state as JSON. Stateless. */
final class NodeJson {
  private static final ObjectMapper STRICT =
      JsonMappers.forPersistedRecords()
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .build();

  private NodeJson() {}

  static byte[] write(Record value) {
    return STRICT.writeValueAsBytes(value);
  }

  /** Decodes a message that all nodes must interpret identically. Unknown fields are rejected. */
  static <T extends Record> T read(ByteBuffer bytes, Class<T> type) throws IOException {
    byte[] copy = new byte[bytes.remaining()];
    bytes.get(copy);
    try {
      return STRICT.readValue(copy, type);
    } catch (JacksonException e) {
      throw new IOException("malformed " + type.getSimpleName() + ": " + e.getOriginalMessage(), e);
    }
  }
}
