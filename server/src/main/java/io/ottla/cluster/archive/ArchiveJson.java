package io.ottla.cluster.archive;

import io.ottla.cluster.directory.identity.FeatureLevel;
import io.ottla.platform.json.JsonMappers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Serializes manifests and snapshots. Thread-safe.
 *
 * <pre>{@code
 * {"sha256":"<hash of all bytes after the comma>","level":2,"content":{…}}
 * }</pre>
 *
 * {@code level} is the feature level that a build must support to restore the content, including
 * the entries and checkpoints that it references.
 */
final class ArchiveJson {
  private static final int HEADER_BYTES = header(new byte[0]).length;
  private static final Pattern BODY_START = Pattern.compile("\"level\":(\\d{1,9}),\"content\":");
  private static final int MAX_BODY_START_BYTES = 32;
  private static final JsonMapper JSON =
      JsonMappers.forPersistedRecords()
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
          .build();

  private ArchiveJson() {}

  static byte[] encode(Object content) {
    String text =
        "\"level\":"
            + FeatureLevel.BUCKET
            + ",\"content\":"
            + JSON.writeValueAsString(content)
            + "}";
    byte[] body = text.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(HEADER_BYTES + body.length).put(header(body)).put(body).array();
  }

  private static byte[] header(byte[] body) {
    return ("{\"sha256\":\"" + ObjectRef.sha256Of(body) + "\",").getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Parses an object.
   *
   * @throws DamagedArchiveException if it is corrupt
   * @throws IOException if it is intact, but this build does not support its format
   */
  static <T> T decode(String key, byte[] bytes, Class<T> type) throws IOException {
    byte[] body = Arrays.copyOfRange(bytes, Math.min(HEADER_BYTES, bytes.length), bytes.length);
    if (!Arrays.equals(header(body), Arrays.copyOf(bytes, HEADER_BYTES))) {
      throw new DamagedArchiveException(key, "does not match its checksum");
    }
    Matcher start =
        BODY_START.matcher(
            new String(
                body, 0, Math.min(body.length, MAX_BODY_START_BYTES), StandardCharsets.UTF_8));
    if (!start.lookingAt() || Integer.parseInt(start.group(1)) > FeatureLevel.LATEST) {
      throw new IOException("backup object " + key + " requires a newer version of Ottla");
    }
    try {
      return JSON.readValue(body, start.end(), body.length - start.end() - 1, type);
    } catch (JacksonException e) {
      throw new IOException(
          "backup object " + key + " has an unsupported format: " + e.getOriginalMessage(), e);
    }
  }
}
