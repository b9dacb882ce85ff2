package io.ottla.cluster.directory.identity;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.json.JsonMappers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationFeature;

/**
 * Stores a small record as a human-readable JSON file with a checksum. Immutable and thread-safe.
 *
 * <pre>{@code
 * {
 *   "version" : 11,         see FormatVersion
 *   …                       the record's fields
 *   "crc32c" : "0a1b2c3d"   always last: CRC-32C of all bytes before the preceding comma
 * }
 * }</pre>
 *
 * <p>Future versions must keep the checksum line, so that a newer format can be distinguished from
 * corruption. Unknown fields are treated as corruption rather than ignored.
 *
 * @param <T> the record type
 */
final class ChecksummedJson<T extends Record> {
  private static final ObjectMapper JSON =
      JsonMappers.forPersistedRecords()
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .enable(SerializationFeature.INDENT_OUTPUT)
          .build();

  private static final String CHECKSUM_PREFIX = ",\n  \"crc32c\" : \"";
  private static final String CHECKSUM_SUFFIX = "\"\n}\n";
  private static final int CHECKSUM_DIGITS = 8;

  private final Disk disk;
  private final Class<T> type;

  ChecksummedJson(Disk disk, Class<T> type) {
    this.disk = disk;
    this.type = type;
  }

  /** Thrown when a file is corrupt. The message is a fragment to embed in a longer message. */
  static final class CorruptJsonException extends IOException {
    private static final long serialVersionUID = 1L;

    CorruptJsonException(String reason) {
      super(reason);
    }
  }

  /**
   * Returns the file's content, or empty if the file does not exist.
   *
   * @throws CorruptJsonException if the file is corrupt
   * @throws UnsupportedFormatException if the file has a format that this build does not support
   */
  Optional<T> read(Path path) throws IOException {
    if (!disk.exists(path)) {
      return Optional.empty();
    }
    String text = new String(disk.readAll(path), StandardCharsets.UTF_8);
    int checksumStart = text.lastIndexOf(CHECKSUM_PREFIX);
    if (checksumStart < 0) {
      throw new CorruptJsonException("missing checksum");
    }
    String body = text.substring(0, checksumStart);
    if (!text.equals(appendChecksum(body))) {
      throw new CorruptJsonException("checksum mismatch");
    }
    try {
      JsonNode tree = JSON.readTree(body + "\n}");
      // The cached view has no version of its own. The node.json beside it is read first.
      int version = tree.path("version").asInt(FormatVersion.CURRENT);
      if (version != FormatVersion.CURRENT) {
        throw new UnsupportedFormatException(path, "version", version, FormatVersion.CURRENT);
      }
      int level = tree.findPath("feature_level").asInt(FeatureLevel.UNSET);
      if (level > FeatureLevel.LATEST) {
        throw new UnsupportedFormatException(path, "feature level", level, FeatureLevel.LATEST);
      }
      return Optional.of(JSON.treeToValue(tree, type));
    } catch (JacksonException e) {
      throw new CorruptJsonException(e.getOriginalMessage());
    }
  }

  /**
   * Durably replaces each file, in order. On failure, some files may already have been replaced.
   */
  void write(List<Path> paths, T value) throws IOException {
    for (Path path : paths) {
      disk.writeDurably(path, encode(value));
    }
  }

  /** Durably replaces one file, creating its directory if necessary. */
  void writeWithDirectory(Path path, T value) throws IOException {
    disk.createDirectories(path.toAbsolutePath().getParent());
    write(List.of(path), value);
  }

  /** Replaces only the files whose content differs, so that a repeated call needs no disk space. */
  void writeIfChanged(List<Path> paths, T value) throws IOException {
    byte[] bytes = encode(value);
    for (Path path : paths) {
      if (!disk.exists(path) || !Arrays.equals(disk.readAll(path), bytes)) {
        disk.writeDurably(path, bytes);
      }
    }
  }

  byte[] encode(T value) {
    String json = JSON.writeValueAsString(value).replace("\r\n", "\n");
    if (!json.endsWith("\n}")) {
      throw new IllegalStateException("expected an indented JSON object: " + json);
    }
    return appendChecksum(json.substring(0, json.length() - 2)).getBytes(StandardCharsets.UTF_8);
  }

  static String appendChecksum(String body) {
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(StandardCharsets.UTF_8));
    return body
        + CHECKSUM_PREFIX
        + String.format("%0" + CHECKSUM_DIGITS + "x", crc.getValue())
        + CHECKSUM_SUFFIX;
  }
}
