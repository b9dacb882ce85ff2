package io.ottla.storage.archive;

import io.ottla.platform.json.JsonMappers;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reads and writes the JSON files of a backup. Parsing is strict: an unknown, missing or mistyped
 * field is an error, because any change to the fields requires a new format version. Thread-safe.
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

  /** Serializes a value as a single line, terminated by a line feed. */
  static byte[] writeLine(Object value) {
    byte[] json = JSON.writeValueAsBytes(value);
    byte[] line = new byte[json.length + 1];
    System.arraycopy(json, 0, line, 0, json.length);
    line[json.length] = '\n';
    return line;
  }

  /**
   * Parses a value from {@code bytes[from, to)}.
   *
   * @throws DamagedBackupException if the bytes are not valid JSON for the type
   */
  static <T> T read(Class<T> type, byte[] bytes, int from, int to) throws DamagedBackupException {
    try {
      return JSON.readValue(bytes, from, to - from, type);
    } catch (JacksonException e) {
      throw new DamagedBackupException("invalid JSON: " + e.getOriginalMessage(), e);
    }
  }

  /**
   * Checks the format name and version. Must run before the header is deserialized, because other
   * versions may have different fields.
   */
  static void requireSupportedVersion(JsonNode tree) throws DamagedBackupException {
    int version = tree.path("version").asInt(-1);
    if (!tree.path("format").asString("").equals(BackupHeader.FORMAT) || version < 0) {
      throw new DamagedBackupException("not an Ottla backup");
    }
    if (version != BackupHeader.VERSION) {
      throw new DamagedBackupException(
          "the backup has format version %d, but this program supports only version %d: use %s"
              .formatted(
                  version,
                  BackupHeader.VERSION,
                  version > BackupHeader.VERSION
                      ? "a newer version of Ottla"
                      : "the version of Ottla that created it"));
    }
  }
}
