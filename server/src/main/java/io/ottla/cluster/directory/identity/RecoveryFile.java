package io.ottla.cluster.directory.identity;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.recovery.RecoverySwap;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The content of {@code <data-dir>/<log_directory>/recovery.json}, the intent record of an
 * unfinished group recovery. The cluster does not start while the file exists. Immutable.
 *
 * <p>It is the only record of where files are while they are being moved, so it is duplicated as
 * {@code recovery.copy}. Either copy is sufficient.
 *
 * @param version the file format version
 * @param group the group number
 * @param sourceBroker the broker whose replica is copied to all members
 * @param quarantineSuffix the name suffix of the directories that receive the replaced files
 * @param swap the steps to execute
 */
record RecoveryFile(
    @JsonProperty("version") int version,
    @JsonProperty("group") int group,
    @JsonProperty("source_broker") int sourceBroker,
    @JsonProperty("quarantine_suffix") String quarantineSuffix,
    @JsonProperty("swap") RecoverySwap swap) {
  private static final List<String> NAMES = List.of("recovery.json", "recovery.copy");

  RecoveryFile {
    Objects.requireNonNull(quarantineSuffix, "quarantineSuffix");
    Objects.requireNonNull(swap, "swap");
  }

  private static ChecksummedJson<RecoveryFile> json(Disk disk) {
    return new ChecksummedJson<>(disk, RecoveryFile.class);
  }

  /**
   * Returns the recovery file in a cluster's directories, if there is one.
   *
   * @throws IOException if the file exists, but no copy can be read
   */
  static Optional<RecoveryFile> find(Disk disk, List<Path> dataDirectories, String logDirectory)
      throws IOException {
    var copies = RedundantFile.read(json(disk), paths(dataDirectories, logDirectory));
    if (copies.isLost()) {
      throw new IOException(String.join("; ", copies.describeDamage()));
    }
    return copies.intactCopies().values().stream().findFirst();
  }

  private static List<Path> paths(List<Path> dataDirectories, String logDirectory) {
    return dataDirectories.stream()
        .map(dataDirectory -> dataDirectory.resolve(logDirectory))
        .flatMap(directory -> NAMES.stream().map(directory::resolve))
        .toList();
  }

  /**
   * Durably writes both copies, skipping any that is up to date. From then on, the recovery must be
   * completed.
   */
  void write(Disk disk, Path dataDirectory, String logDirectory) throws IOException {
    json(disk).writeIfChanged(paths(List.of(dataDirectory), logDirectory), this);
  }

  /** Durably deletes both copies after the recovery has completed. */
  static void remove(Disk disk, List<Path> dataDirectories, String logDirectory)
      throws IOException {
    for (Path path : paths(dataDirectories, logDirectory)) {
      if (disk.exists(path)) {
        disk.delete(path);
        disk.forceDirectory(path.getParent());
      }
    }
  }
}
