package io.ottla.storage.archive;

import java.nio.charset.StandardCharsets;

/** The names of the files in a backup archive. Stateless. */
final class BackupFiles {
  static final String HEADER = "backup.json";
  static final String MANIFEST = "manifest.json";

  /** Contains the checksum of the manifest, in the format that {@code sha256sum -c} reads. */
  static final String MANIFEST_CHECKSUM = "manifest.sha256";

  /** Contains the reason why the server aborted the backup. If present, it is the last file. */
  static final String FAILURE = "failure.txt";

  /** The maximum size of a file in the archive. */
  static final int MAX_FILE_BYTES = 16 << 20;

  private static final int MAX_TOPIC_NAME_CHARS = 100;

  private BackupFiles() {}

  /**
   * Returns the directory of a partition. Long topic names are truncated to fit the tar path limit;
   * the topic number keeps the directory unique.
   */
  static String partitionDirectory(BackupHeader header, int topicIndex, int partition) {
    String name = header.topics().get(topicIndex).name();
    String truncatedName = name.substring(0, Math.min(name.length(), MAX_TOPIC_NAME_CHARS));
    return "topics/%d-%s/%d".formatted(topicIndex + 1, truncatedName, partition);
  }

  /** Returns the path of the file whose first batch has the given base offset. */
  static String batchFile(String directory, long baseOffset) {
    return "%s/%020d.log".formatted(directory, baseOffset);
  }

  /**
   * Returns the path of an event id file, numbered from 1. The file contains {@code int topic | int
   * partition}, big-endian, followed by a chunk of that partition's deduplication window in the
   * broker's encoding.
   */
  static String idFile(int number) {
    return "ids/%d.bin".formatted(number);
  }

  /** Returns the path of a consumer group file, numbered from 1. */
  static String groupFile(int number) {
    return "groups/%d.ndjson".formatted(number);
  }

  /** Returns the content of {@link #MANIFEST_CHECKSUM}. */
  static byte[] checksumFileContent(byte[] manifest) {
    return "%s  %s\n"
        .formatted(PartDigests.sha256Hex(manifest), MANIFEST)
        .getBytes(StandardCharsets.US_ASCII);
  }
}
