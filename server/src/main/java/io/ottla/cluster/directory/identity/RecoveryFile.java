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
 * The content of {@code <data-dir>/<log_directory>/recovery.json}, which describes a group's
 * recovery that was begun and must be finished. While the file exists, the cluster does not start.
 * Immutable.
 *
 * <p>{@code recovery.copy} beside it has the same content, and one of the two is enough. While
 * files are being moved, nothing else records their places.
 *
 * @param version the version of the file format
 * @param group the group's number
 * @param from the broker whose replica all members get
 * @param aside the suffix of the directories that take the members' former files
 * @param swap the steps to carry out
 */
record RecoveryFile(
    @JsonProperty("version") int version,
    @JsonProperty("group") int group,
    @JsonProperty("from") int from,
    @JsonProperty("aside") String aside,
    @JsonProperty("swap") RecoverySwap swap) {
  private static final List<String> NAMES = List.of("recovery.json", "recovery.copy");

  RecoveryFile {
    Objects.requireNonNull(aside, "aside");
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
    if (copies.areLost()) {
      throw new IOException(String.join("; ", copies.damage()));
    }
    return copies.whole().values().stream().findFirst();
  }

  private static List<Path> paths(List<Path> dataDirectories, String logDirectory) {
    return dataDirectories.stream()
        .map(dataDirectory -> dataDirectory.resolve(logDirectory))
        .flatMap(directory -> NAMES.stream().map(directory::resolve))
        .toList();
  }

  /**
   * Writes both copies, after which the recovery must be finished. A copy that already has this
   * content stays as it is. Both copies are durable when this returns.
   */
  void write(Disk disk, Path dataDirectory, String logDirectory) throws IOException {
    json(disk).writeChanged(paths(List.of(dataDirectory), logDirectory), this);
  }

  /** Removes both copies after the recovery. The removal is durable when this returns. */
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
