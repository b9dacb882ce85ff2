package io.ottla.cluster.directory.identity;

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
 * Reads and writes a small record as a JSON file that people can read, with a checksum that reveals
 * damage. Immutable, thread-safe.
 *
 * <pre>{@code
 * {
 *   "version" : 2,
 *   …                         the record's fields
 *   "crc32c" : "0a1b2c3d"     always last: CRC-32C of every byte before the comma that precedes it
 * }
 * }</pre>
 *
 * Every later version keeps the last line, so that a newer file can be told from a damaged one. An
 * unknown field counts as damage and is never skipped.
 *
 * @param <T> the type of the record
 */
final class ChecksummedJson<T extends Record> {
  /** The version that this build writes. */
  static final int VERSION = 2;

  private static final ObjectMapper JSON =
      JsonMappers.forPersistedRecords()
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .enable(SerializationFeature.INDENT_OUTPUT)
          .build();

  private static final String SEAL = ",\n  \"crc32c\" : \"";
  private static final String END = "\"\n}\n";
  private static final int SEAL_DIGITS = 8;

  private final Disk disk;
  private final Class<T> type;

  ChecksummedJson(Disk disk, Class<T> type) {
    this.disk = disk;
    this.type = type;
  }

  /** Signals that a file's content cannot be trusted. The message is a clause. */
  static final class BrokenSealException extends IOException {
    private static final long serialVersionUID = 1L;

    BrokenSealException(String reason) {
      super(reason);
    }
  }

  /**
   * Returns the file's content; empty if there is no such file.
   *
   * @throws BrokenSealException if the file is damaged
   * @throws NewerFormatException if a newer build wrote the file
   */
  Optional<T> read(Path path) throws IOException {
    if (!disk.exists(path)) {
      return Optional.empty();
    }
    String text = new String(disk.readAll(path), StandardCharsets.UTF_8);
    int seal = text.lastIndexOf(SEAL);
    if (seal < 0) {
      throw new BrokenSealException("its checksum is missing");
    }
    String body = text.substring(0, seal);
    if (!text.equals(sealed(body))) {
      throw new BrokenSealException("its checksum does not match");
    }
    try {
      JsonNode tree = JSON.readTree(body + "\n}");
      int version = tree.path("version").asInt(0);
      if (version > VERSION) {
        throw new NewerFormatException(path, "version", version, VERSION);
      }
      int level = tree.findPath("format_level").asInt(FeatureLevel.FIRST);
      if (level > FeatureLevel.NEWEST) {
        throw new NewerFormatException(path, "format level", level, FeatureLevel.NEWEST);
      }
      return Optional.of(JSON.treeToValue(tree, type));
    } catch (JacksonException e) {
      throw new BrokenSealException(e.getOriginalMessage());
    }
  }

  /**
   * Replaces the copies in their order. Their content and names are durable when this returns. If
   * it throws, some may have been written.
   */
  void write(List<Path> paths, T value) throws IOException {
    for (Path path : paths) {
      disk.writeDurably(path, encode(value));
    }
  }

  /** Replaces one copy, and makes its directory if that is missing. */
  void writeWithDirectory(Path path, T value) throws IOException {
    disk.createDirectories(path.toAbsolutePath().getParent());
    write(List.of(path), value);
  }

  /** Replaces only the copies that have another content, so that a repetition needs no space. */
  void writeChanged(List<Path> paths, T value) throws IOException {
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
      throw new IllegalStateException("not an indented object: " + json);
    }
    return sealed(json.substring(0, json.length() - 2)).getBytes(StandardCharsets.UTF_8);
  }

  static String sealed(String body) {
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(StandardCharsets.UTF_8));
    return body + SEAL + String.format("%0" + SEAL_DIGITS + "x", crc.getValue()) + END;
  }
}
