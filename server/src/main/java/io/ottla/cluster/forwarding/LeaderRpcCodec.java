package io.ottla.cluster.forwarding;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.OffsetLookup;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.InjectableValues;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.type.TypeFactory;

/**
 * What nodes tell leaders and hear of them, as JSON. Records and their components are named as in
 * the code. Stateless.
 */
final class LeaderRpcCodec {
  /** A longer text is sent with gzip, so that all groups or all metadata fit into a frame. */
  private static final int LONGEST_PLAIN_BYTES = 1 << 20;

  @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
  private interface OneOfSeveral {}

  private static final JsonMapper JSON =
      JsonMapper.builder()
          .addMixIn(CommandResult.class, OneOfSeveral.class)
          .addMixIn(OffsetLookup.class, OneOfSeveral.class)
          .addMixIn(MetadataResult.class, OneOfSeveral.class)
          .addMixIn(LeaderQuery.class, OneOfSeveral.class)
          .addMixIn(QueueQuery.class, OneOfSeveral.class)
          .injectableValues(
              new InjectableValues.Std().addValue("false", false).addValue("none", List.of()))
          .build();

  private LeaderRpcCodec() {}

  static byte[] write(Object value) throws IOException {
    return pack(JSON.writeValueAsBytes(value));
  }

  static <T> T read(ByteBuffer bytes, Class<T> type) throws IOException {
    return type.cast(read(bytes, JSON.constructType(type)));
  }

  private static Object read(ByteBuffer bytes, JavaType type) throws IOException {
    try {
      return JSON.readValue(unpack(bytes), type);
    } catch (JacksonException e) {
      throw new IOException("not a " + type + ": " + e.getOriginalMessage(), e);
    }
  }

  static byte[] writeAnswer(Object answer) throws IOException {
    return answer instanceof GroupTable groups ? pack(groups.capture().toBytes()) : write(answer);
  }

  @SuppressWarnings("unchecked") // the type is the question's own argument
  static <T> T readAnswer(LeaderQuery<T> question, ByteBuffer bytes) throws IOException {
    TypeFactory types = JSON.getTypeFactory();
    return (T)
        switch (question) {
          case LeaderQuery.ConsumerGroups _ -> {
            GroupTable groups = new GroupTable();
            groups.load(unpack(bytes));
            yield groups;
          }
          case LeaderQuery.AboutQueue<?> about ->
              read(
                  bytes,
                  types.constructCollectionType(
                      List.class,
                      types.constructParametricType(
                          Optional.class, argument(about.question(), QueueQuery.class))));
          default -> read(bytes, argument(question, LeaderQuery.class));
        };
  }

  private static JavaType argument(Object question, Class<?> generic) {
    return JSON.constructType(question.getClass()).findTypeParameters(generic)[0];
  }

  /** Returns one byte that says whether the rest is compressed, and the rest. */
  private static byte[] pack(byte[] plain) throws IOException {
    boolean isLong = plain.length > LONGEST_PLAIN_BYTES;
    var bytes = new ByteArrayOutputStream();
    bytes.write(isLong ? 1 : 0);
    try (OutputStream out = isLong ? new GZIPOutputStream(bytes) : bytes) {
      out.write(plain);
    }
    return bytes.toByteArray();
  }

  private static byte[] unpack(ByteBuffer packed) throws IOException {
    boolean isLong = packed.get() == 1;
    byte[] rest = new byte[packed.remaining()];
    packed.get(rest);
    if (!isLong) {
      return rest;
    }
    try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(rest))) {
      return in.readAllBytes();
    }
  }
}
