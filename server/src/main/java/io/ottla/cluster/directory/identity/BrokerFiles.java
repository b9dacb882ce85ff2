package io.ottla.cluster.directory.identity;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;

/**
 * Reads and writes the two copies of {@code broker.json} in a broker directory.
 *
 * <p>Not thread-safe. The files are accessed first by the code that opens the cluster, and then
 * only by its {@link BrokerDirectories}.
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
   * Returns the contents of the intact copies, newest first.
   *
   * @throws IOException if no copy is intact and one is unreadable, or if one has an unsupported
   *     format
   */
  List<BrokerFile> read(Path brokerDirectory) throws IOException {
    RedundantFile<BrokerFile> copies = RedundantFile.read(json, paths(brokerDirectory));
    copies.requireReadable();
    return copies.intactCopies().values().stream()
        .sorted(Comparator.comparingLong(BrokerFile::generation).reversed())
        .toList();
  }

  /** Returns a message for each corrupt or unreadable copy. */
  List<String> describeDamage(Path brokerDirectory) throws UnsupportedFormatException {
    return RedundantFile.read(json, paths(brokerDirectory)).describeDamage();
  }

  private static List<Path> paths(Path brokerDirectory) {
    return List.of(brokerDirectory.resolve(NAME), brokerDirectory.resolve(COPY_NAME));
  }

  /**
   * Writes both copies, which assigns the directory to the broker. The files and their parent
   * directories are fsynced before this returns.
   *
   * @param dataDirectory the data directory that contains the broker directory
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
