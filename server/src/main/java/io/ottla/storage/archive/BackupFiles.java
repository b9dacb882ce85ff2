package io.ottla.storage.archive;

import java.nio.charset.StandardCharsets;

/** The names of the files in a backup, in the order in which they occur. Stateless. */
final class BackupFiles {
  static final String HEADING = "backup.json";
  static final String MANIFEST = "manifest.json";

  /** The checksum of the manifest, in the form that {@code sha256sum -c} reads. */
  static final String SEAL = "manifest.sha256";

  /** The reason for which the server gave up. Nothing follows this file. */
  static final String FAILURE = "failure.txt";

  /** The size of the largest file. */
  static final int MAX_FILE_BYTES = 16 << 20;

  private static final int SHOWN_NAME_CHARS = 100;

  private BackupFiles() {}

  /**
   * Returns the directory of a partition. A long name of a topic is cut, since a path in an archive
   * has a maximum length. The topic's number keeps it unique.
   */
  static String directory(BackupHeader heading, int topic, int partition) {
    String name = heading.topics().get(topic).name();
    String shown = name.substring(0, Math.min(name.length(), SHOWN_NAME_CHARS));
    return "topics/%d-%s/%d".formatted(topic + 1, shown, partition);
  }

  /** Returns the file of the batches that begin with this offset. */
  static String batches(String directory, long baseOffset) {
    return "%s/%020d.log".formatted(directory, baseOffset);
  }

  /**
   * Returns a file of ids, which are numbered from 1. It has {@code int topic | int partition},
   * big-endian, and then a piece of that partition's window as the broker writes it.
   */
  static String ids(int number) {
    return "ids/%d.bin".formatted(number);
  }

  /** Returns a file of consumer groups, which are numbered from 1. */
  static String groups(int number) {
    return "groups/%d.ndjson".formatted(number);
  }

  /** Returns the content of {@link #SEAL}. */
  static byte[] seal(byte[] manifest) {
    return "%s  %s\n"
        .formatted(PartSums.of(manifest), MANIFEST)
        .getBytes(StandardCharsets.US_ASCII);
  }
}
