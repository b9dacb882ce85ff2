package io.ottla.cluster.backup.archive;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.directory.identity.FormatVersion;
import io.ottla.platform.json.JsonMappers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.JsonParserDelegate;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.InjectableValues;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * Serializes restore points and snapshots. Thread-safe.
 *
 * <pre>{@code
 * {"sha256":"<hash of all bytes after the comma>","version":11,"level":1,"content":{…}}
 * }</pre>
 *
 * {@code version} is the {@link FormatVersion}. {@code level} is the feature level that a build
 * must support to restore the content, including the entries and checkpoints that a restore point
 * references. A snapshot is only found through one.
 */
final class ArchiveJson {
  private static final int HEADER_BYTES = header(ByteBuffer.allocate(0)).length;
  private static final Pattern BODY_START =
      Pattern.compile("\"version\":(\\d{1,9}),\"level\":(\\d{1,9}),\"content\":");
  private static final int MAX_BODY_START_BYTES = 64;
  private static final StreamReadConstraints LIMITS =
      StreamReadConstraints.builder().maxStringLength(64 << 10).maxNameLength(256).build();
  private static final JsonMapper JSON =
      JsonMappers.forPersistedRecords(JsonFactory.builder().streamReadConstraints(LIMITS).build())
          .addModule(new SimpleModule().setDeserializerModifier(new SkipUnknownFields()))
          .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
          .build();

  private ArchiveJson() {}

  static byte[] encode(Object content) {
    int level = content instanceof RestorePoint point ? point.level() : FeatureLevel.V1_0;
    String text =
        "\"version\":%s,\"level\":%s,\"content\":%s}"
            .formatted(FormatVersion.CURRENT, level, JSON.writeValueAsString(content));
    byte[] body = text.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(HEADER_BYTES + body.length)
        .put(header(ByteBuffer.wrap(body)))
        .put(body)
        .array();
  }

  private static byte[] header(ByteBuffer body) {
    return ("{\"sha256\":\"" + ObjectRef.sha256Of(body) + "\",").getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Parses an object.
   *
   * @throws DamagedArchiveException if it is corrupt
   * @throws IOException if it is intact, but this build does not support its format
   */
  static <T> T decode(String key, byte[] bytes, Class<T> type) throws IOException {
    int bodyBytes = bytes.length - HEADER_BYTES;
    if (bodyBytes < 0
        || !Arrays.equals(
            header(ByteBuffer.wrap(bytes, HEADER_BYTES, bodyBytes)),
            Arrays.copyOf(bytes, HEADER_BYTES))) {
      throw new DamagedArchiveException(key, "does not match its checksum");
    }
    Matcher start =
        BODY_START.matcher(
            new String(
                bytes,
                HEADER_BYTES,
                Math.min(bodyBytes, MAX_BODY_START_BYTES),
                StandardCharsets.UTF_8));
    int version = start.lookingAt() ? Integer.parseInt(start.group(1)) : 0;
    if (version < FormatVersion.CURRENT) {
      throw new UnsupportedArchiveException(
          key, "was written by an older build of Ottla: use that build to restore it");
    }
    int level = Integer.parseInt(start.group(2));
    if (version > FormatVersion.CURRENT || level > FeatureLevel.LATEST) {
      throw new UnsupportedArchiveException(key, "requires a newer version of Ottla");
    }
    int contentBytes = Math.max(0, bodyBytes - start.end() - 1);
    try (var parser =
        new StrictParser(JSON.createParser(bytes, HEADER_BYTES + start.end(), contentBytes))) {
      T content =
          JSON.readerFor(type)
              .with(
                  new InjectableValues.Std()
                      .addValue(JsonMappers.FEATURE_LEVEL, level)
                      .addValue(JsonMappers.FALSE_IF_ABSENT, false))
              .readValue(parser);
      if (content == null) {
        throw new DamagedArchiveException(key, "has no content");
      }
      return content;
    } catch (JacksonException e) {
      throw new IOException(
          "backup object " + key + " has an unsupported format: " + e.getOriginalMessage(), e);
    }
  }

  /**
   * Rejects an unknown field when the mapper tries to skip it. Jackson's own check first buffers
   * the value, which can take more than ten times the size of its text.
   */
  private static final class StrictParser extends JsonParserDelegate {
    StrictParser(JsonParser parser) {
      super(parser);
    }

    @Override
    public JsonParser skipChildren() {
      throw new StreamReadException(this, "unknown field " + currentName());
    }
  }

  /** Leaves unknown fields to {@link StrictParser}. */
  private static final class SkipUnknownFields extends ValueDeserializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public BeanDeserializerBuilder updateBuilder(
        DeserializationConfig config,
        BeanDescription.Supplier description,
        BeanDeserializerBuilder builder) {
      builder.setIgnoreUnknownProperties(true);
      return builder;
    }
  }
}
