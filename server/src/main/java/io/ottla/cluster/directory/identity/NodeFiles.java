package io.ottla.cluster.directory.identity;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The two copies of {@code node.json} in the first data directory. They have one owner at a time.
 * The copy with the higher revision is the valid one.
 */
public final class NodeFiles {
  /** The name of the directory with what the nodes have agreed on, in the first data directory. */
  public static final String AGREEMENT = ".nodes";

  private final List<Path> paths;
  private final Path agreement;
  private final Disk disk;
  private final ChecksummedJson<NodeFile> json;

  public NodeFiles(Disk disk, Path dataDirectory) {
    this.paths = List.of(dataDirectory.resolve("node.json"), dataDirectory.resolve("node.copy"));
    this.agreement = dataDirectory.resolve(AGREEMENT);
    this.disk = disk;
    this.json = new ChecksummedJson<>(disk, NodeFile.class);
  }

  /**
   * Returns the node's file; empty if there is none.
   *
   * @throws IOException if there are copies, but none is whole
   */
  public Optional<NodeFile> read() throws IOException {
    RedundantFile<NodeFile> copies = RedundantFile.read(json, paths);
    if (copies.areLost()) {
      throw new IOException(
          String.join("; ", copies.damage())
              + "; put a copy back, or give the node an empty directory");
    }
    return copies.newest(NodeFile::revision);
  }

  /** Returns the node's file, which is made if there is none. */
  public NodeFile open() throws IOException {
    NodeFile file = read().orElseGet(NodeFile::fresh);
    write(file);
    return file;
  }

  /**
   * Moves all that the node shares with others to another directory, which must exist. Both copies
   * of the node's file come last, so that a call after an interruption does the rest.
   */
  public void moveTo(Path directory) throws IOException {
    for (Path path : List.of(agreed(), agreement, paths.getLast(), paths.getFirst())) {
      if (disk.exists(path)) {
        disk.rename(path, directory.resolve(path.getFileName()));
      }
    }
    disk.forceDirectory(directory);
    disk.forceDirectory(agreement.toAbsolutePath().getParent());
  }

  /** Returns the last of what the nodes have agreed on; empty if it is missing or damaged here. */
  public <T extends Record> Optional<T> readAgreed(Class<T> type) throws IOException {
    return RedundantFile.read(new ChecksummedJson<>(disk, type), List.of(agreed()))
        .whole()
        .values()
        .stream()
        .findAny();
  }

  /** Keeps what the nodes have agreed on. It is durable when this returns. */
  public <T extends Record> void writeAgreed(Class<T> type, T agreed) throws IOException {
    new ChecksummedJson<>(disk, type).write(List.of(agreed()), agreed);
  }

  private Path agreed() {
    return agreement.resolveSibling(AGREEMENT + ".json");
  }

  /** Writes both copies. They are durable when this returns. */
  public void write(NodeFile file) throws IOException {
    json.writeChanged(paths, file);
  }
}
