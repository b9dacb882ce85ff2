package io.ottla.storage.archive;

import io.ottla.platform.json.JsonMappers;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The JSON of a backup's descriptions. Strict: a field that is unknown, missing or of another type
 * is an error, since only another version of the format may have it. Thread-safe.
 */
final class BackupJson {

  private static final JsonMapper JSON =
      JsonMappers.forPersistedRecords()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .build();

  private BackupJson() {}

  /** Returns the value as one line, with a line feed. */
  static byte[] line(Object value) {
    byte[] json = JSON.writeValueAsBytes(value);
    byte[] line = new byte[json.length + 1];
    System.arraycopy(json, 0, line, 0, json.length);
    line[json.length] = '\n';
    return line;
  }

  /**
   * Reads a value from {@code bytes[from, to)}.
   *
   * @throws DamagedBackupException if the bytes are not such a value
   */
  static <T> T read(Class<T> type, byte[] bytes, int from, int to) throws DamagedBackupException {
    try {
      return JSON.readValue(bytes, from, to - from, type);
    } catch (JacksonException e) {
      throw new DamagedBackupException("it is not understood: " + e.getOriginalMessage(), e);
    }
  }

  /**
   * Checks the format and version of a heading before it is read as one, since another version may
   * have other fields.
   */
  static void requireVersion(JsonNode tree) throws DamagedBackupException {
    int version = tree.path("version").asInt(-1);
    if (!tree.path("format").asString("").equals(BackupHeader.FORMAT) || version < 0) {
      throw new DamagedBackupException("this is not a backup of Ottla");
    }
    if (version != BackupHeader.VERSION) {
      throw new DamagedBackupException(
          "the backup has version %d of the format, and this program reads version %d: use %s"
              .formatted(
                  version,
                  BackupHeader.VERSION,
                  version > BackupHeader.VERSION ? "a newer Ottla" : "the Ottla that wrote it"));
    }
  }
}
