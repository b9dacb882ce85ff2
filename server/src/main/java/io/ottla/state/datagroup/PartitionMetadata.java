package io.ottla.state.datagroup;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.state.metadata.Names;
import io.ottla.state.partition.PartitionId;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * The contents of the {@value #FILE_NAME} file, which identifies the partition that owns a
 * directory. The first two lines follow the Kafka format; the rest are specific to Ottla.
 * Immutable.
 *
 * <pre>{@code
 * version: 0
 * topic_id: o3gNHkH2SkK8Qm8NjsbBqA       16 bytes, base64url without padding
 * group: 2                               the data group
 * partition: 0                           -1 for its id log, -2 for that of partition 1
 * topic: liked
 * incarnation: 308740096                 increases if the partition is dropped and recreated
 * crc32c: 0a1b2c3d                       CRC-32C of all bytes before this line
 * }</pre>
 *
 * A file is intact only if it matches this format byte for byte. It is written when the directory
 * is created, and becomes durable with the first checkpoint that references the partition.
 */
public record PartitionMetadata(
    UUID topicId, String topicName, int partition, int group, long incarnation) {
  /** The name of the file within a partition directory. */
  public static final String FILE_NAME = "partition.metadata";

  public PartitionMetadata {
    // The name becomes part of a path, and may come from a forged backup.
    if (!Names.isTopicName(topicName)) {
      throw new IllegalArgumentException(
          "invalid topic name in partition " + partition + " of topic " + topicId);
    }
  }

  PartitionId id() {
    return new PartitionId(topicId, partition);
  }

  /** Returns whether this is the {@linkplain IdLogs id log} of the partition {@code ~partition}. */
  public boolean isIdLog() {
    return partition < 0;
  }

  PartitionMetadata withGroup(int newGroup) {
    return new PartitionMetadata(topicId, topicName, partition, newGroup, incarnation);
  }

  /** Creates the file without an fsync. It must not already exist. */
  void createFile(Disk disk, Path directory) throws IOException {
    try (DiskFile file = disk.open(directory.resolve(FILE_NAME), Disk.OpenMode.CREATE)) {
      file.write(ByteBuffer.wrap(toBytes()), 0);
    }
  }

  /** Returns the content of the file. */
  public byte[] toBytes() {
    String lines = formatFields();
    CRC32C checksum = new CRC32C();
    checksum.update(lines.getBytes(StandardCharsets.UTF_8));
    return "%scrc32c: %08x\n"
        .formatted(lines, checksum.getValue())
        .getBytes(StandardCharsets.UTF_8);
  }

  private String formatFields() {
    ByteBuffer id = ByteBuffer.allocate(2 * Long.BYTES);
    id.putLong(topicId.getMostSignificantBits()).putLong(topicId.getLeastSignificantBits());
    return "version: 0\ntopic_id: %s\ngroup: %d\npartition: %d\ntopic: %s\nincarnation: %d\n"
        .formatted(
            Base64.getUrlEncoder().withoutPadding().encodeToString(id.array()),
            group,
            partition,
            topicName,
            incarnation);
  }

  /** Returns whether the directory's metadata file exists and equals {@link #toBytes}. */
  boolean matchesFileIn(Disk disk, Path directory) throws IOException {
    Path file = directory.resolve(FILE_NAME);
    return disk.exists(file) && Arrays.equals(disk.readAll(file), toBytes());
  }

  /** Reads the directory's metadata file. Returns empty if it is missing or corrupt. */
  public static Optional<PartitionMetadata> read(Disk disk, Path directory) throws IOException {
    Path file = directory.resolve(FILE_NAME);
    if (!disk.exists(file)) {
      return Optional.empty();
    }
    try {
      byte[] bytes = disk.readAll(file);
      return parse(bytes).filter(metadata -> Arrays.equals(bytes, metadata.toBytes()));
    } catch (NoSuchFileException e) {
      return Optional.empty(); // Another group renamed the directory concurrently.
    }
  }

  private static Optional<PartitionMetadata> parse(byte[] bytes) {
    String text = new String(bytes, StandardCharsets.UTF_8);
    if (!text.endsWith("\n")) {
      return Optional.empty();
    }
    Map<String, String> values = new HashMap<>();
    for (String line : text.lines().toList()) {
      int colon = line.indexOf(": ");
      if (colon < 0) {
        return Optional.empty();
      }
      values.put(line.substring(0, colon), line.substring(colon + 2));
    }
    try {
      ByteBuffer id = ByteBuffer.wrap(Base64.getUrlDecoder().decode(value(values, "topic_id")));
      return value(values, "version").equals("0")
          ? Optional.of(
              new PartitionMetadata(
                  new UUID(id.getLong(), id.getLong()),
                  value(values, "topic"),
                  Integer.parseInt(value(values, "partition")),
                  Integer.parseInt(value(values, "group")),
                  Long.parseLong(value(values, "incarnation"))))
          : Optional.empty();
    } catch (IllegalArgumentException | BufferUnderflowException e) {
      return Optional.empty();
    }
  }

  private static String value(Map<String, String> values, String name) {
    return values.getOrDefault(name, "");
  }

  /**
   * Returns a 64-bit hash that distinguishes this partition from others with the same directory
   * name.
   */
  public long contentId() {
    return UUID.nameUUIDFromBytes(toBytes()).getLeastSignificantBits();
  }
}
