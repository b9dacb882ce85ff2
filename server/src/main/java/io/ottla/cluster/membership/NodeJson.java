package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.FeatureLevel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.InjectableValues;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** What nodes tell each other, as JSON. Stateless. */
final class NodeJson {
  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .injectableValues(
              new InjectableValues.Std()
                  .addValue("false", false)
                  .addValue("none", List.of())
                  .addValue("zero", 0)
                  .addValue("first", FeatureLevel.FIRST))
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .build();

  private static final ObjectMapper LENIENT =
      JSON.rebuild().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();

  private NodeJson() {}

  static byte[] write(Record value) {
    return JSON.writeValueAsBytes(value);
  }

  /**
   * Reads what all nodes must understand in the same way. A field that is not known is an error.
   */
  static <T extends Record> T read(ByteBuffer bytes, Class<T> type) throws IOException {
    return read(JSON, bytes, type);
  }

  /** Reads what a node says of itself. A node of a newer build may say more, which is skipped. */
  static NodeStatus readWord(ByteBuffer bytes) throws IOException {
    return read(LENIENT, bytes, NodeStatus.class);
  }

  private static <T extends Record> T read(ObjectMapper mapper, ByteBuffer bytes, Class<T> type)
      throws IOException {
    byte[] copy = new byte[bytes.remaining()];
    bytes.get(copy);
    try {
      return mapper.readValue(copy, type);
    } catch (JacksonException e) {
      throw new IOException("not a " + type.getSimpleName() + ": " + e.getOriginalMessage(), e);
    }
  }
}
