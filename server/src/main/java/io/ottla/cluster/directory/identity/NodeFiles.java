package io.ottla.cluster.directory.identity;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Reads and writes the two copies of {@code node.json} in the first data directory. The copy with
 * the higher revision is authoritative. Not thread-safe.
 */
public final class NodeFiles {
  /** The name of the controller quorum's directory within the first data directory. */
  public static final String QUORUM_DIRECTORY = ".nodes";

  /** Matches the cached view and the directories of all voter assignments. */
  private final List<Path> paths;

  private final Path quorumDirectory;
  private final Disk disk;
  private final ChecksummedJson<NodeFile> json;

  public NodeFiles(Disk disk, Path dataDirectory) {
    this.paths = List.of(dataDirectory.resolve("node.json"), dataDirectory.resolve("node.copy"));
    this.quorumDirectory = dataDirectory.resolve(QUORUM_DIRECTORY);
    this.disk = disk;
    this.json = new ChecksummedJson<>(disk, NodeFile.class);
  }

  /**
   * Returns the content of {@code node.json}, or empty if no copy exists.
   *
   * @throws IOException if copies exist but none is intact
   */
  public Optional<NodeFile> read() throws IOException {
    RedundantFile<NodeFile> copies = RedundantFile.read(json, paths);
    if (copies.isLost()) {
      throw new IOException(
          String.join("; ", copies.describeDamage())
              + "; restore a copy, or start the node with an empty data directory");
    }
    return copies.newest(NodeFile::revision);
  }

  /** Returns the content of {@code node.json}, creating or repairing its copies as needed. */
  public NodeFile open() throws IOException {
    NodeFile file = read().orElseGet(NodeFile::initial);
    write(file);
    return file;
  }

  /**
   * Returns the cached view of the controller quorum's state, or empty if it is missing or corrupt.
   */
  public <T extends Record> Optional<T> readCachedView(Class<T> type) throws IOException {
    return readIfIntact(type, cachedViewPath());
  }

  private <T extends Record> Optional<T> readIfIntact(Class<T> type, Path path) throws IOException {
    return RedundantFile.read(new ChecksummedJson<>(disk, type), List.of(path))
        .intactCopies()
        .values()
        .stream()
        .findAny();
  }

  /** Durably caches a view of the controller quorum's committed state. */
  public <T extends Record> void writeCachedView(Class<T> type, T view) throws IOException {
    new ChecksummedJson<>(disk, type).write(List.of(cachedViewPath()), view);
  }

  private Path cachedViewPath() {
    return quorumDirectory.resolveSibling(QUORUM_DIRECTORY + ".json");
  }

  /** Returns the fence of the last quorum recovery, or empty if it is missing or corrupt. */
  public <T extends Record> Optional<T> readEpochFence(Class<T> type) throws IOException {
    return readIfIntact(type, epochFencePath());
  }

  /** Durably records which epochs of the controller quorum a recovery has fenced. */
  public <T extends Record> void writeEpochFence(Class<T> type, T fence) throws IOException {
    new ChecksummedJson<>(disk, type).write(List.of(epochFencePath()), fence);
  }

  private Path epochFencePath() {
    return quorumDirectory.resolveSibling(".epoch-fence.json");
  }

  /** Durably writes both copies of {@code node.json}. */
  public void write(NodeFile file) throws IOException {
    json.writeIfChanged(paths, file);
  }
}
