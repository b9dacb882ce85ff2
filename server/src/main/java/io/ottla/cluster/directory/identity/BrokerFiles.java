package io.ottla.cluster.directory.identity;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;

/**
 * The two copies of {@code broker.json} in a broker's directory. They have one owner at a time: the
 * cluster's {@link BrokerDirectories}, or the code that opens the cluster before those exist.
 */
final class BrokerFiles {
  static final String NAME = "broker.json";

  /**
   * The name of the second copy. It differs from {@link #NAME}, so that a tool that removes or
   * skips files of that name may spare the copy.
   */
  static final String COPY_NAME = "broker.copy";

  private final ChecksummedJson<BrokerFile> json;
  private final Disk disk;

  BrokerFiles(Disk disk) {
    this.disk = disk;
    this.json = new ChecksummedJson<>(disk, BrokerFile.class);
  }

  /**
   * Returns the contents of the copies that are whole, the newest first.
   *
   * @throws IOException if neither copy is whole and one cannot be read, or if a newer build wrote
   *     one
   */
  List<BrokerFile> read(Path brokerDirectory) throws IOException {
    RedundantFile<BrokerFile> copies = RedundantFile.read(json, paths(brokerDirectory));
    copies.requireReadable();
    return copies.whole().values().stream()
        .sorted(Comparator.comparingLong(BrokerFile::generation).reversed())
        .toList();
  }

  /** Returns one sentence for each copy that is damaged or cannot be read. */
  List<String> damage(Path brokerDirectory) throws NewerFormatException {
    return RedundantFile.read(json, paths(brokerDirectory)).damage();
  }

  private static List<Path> paths(Path brokerDirectory) {
    return List.of(brokerDirectory.resolve(NAME), brokerDirectory.resolve(COPY_NAME));
  }

  /**
   * Writes both copies, which makes the directory the broker's. They are durable when this returns,
   * as are the names of the directories above them.
   *
   * @param dataDirectory the data directory that contains the broker's directory
   */
  void write(Path dataDirectory, Path brokerDirectory, BrokerFile file) throws IOException {
    disk.createDirectories(brokerDirectory);
    json.write(paths(brokerDirectory).reversed(), file);
    for (Path parent = brokerDirectory.getParent();
        parent != null && parent.startsWith(dataDirectory);
        parent = parent.getParent()) {
      disk.forceDirectory(parent);
    }
  }
}
