package io.ottla.replication.api;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica's checkpoints. The newest two files are kept. One owner at a time.
 *
 * <pre>{@code
 * <broker dir>/checkpoints/<group>/<20 digits of the index>.checkpoint
 *                                  <20 digits of the index>.copy.checkpoint   the same once more
 *                                  checkpoint.damaged                         the last one set aside
 * }</pre>
 */
public final class CheckpointStore {
  private static final Logger LOG = LoggerFactory.getLogger(CheckpointStore.class);
  private static final String SUFFIX = ".checkpoint";
  private static final String AGAIN_SUFFIX = ".copy.checkpoint";

  private final Disk disk;
  private final Path directory;
  private final UUID group;
  private boolean namesForced;

  public CheckpointStore(Disk disk, Path directory, UUID group) {
    this.disk = disk;
    this.directory = directory;
    this.group = group;
  }

  /** Returns the newest checkpoint that is whole. */
  public Optional<Checkpoint> newest() throws IOException {
    for (Path path : paths().reversed()) {
      Optional<Checkpoint> checkpoint = Checkpoint.parse(group, disk.readAll(path));
      if (checkpoint.isPresent()) {
        return checkpoint;
      }
      LOG.warn("checkpoint is damaged: path={}", path);
    }
    return Optional.empty();
  }

  /**
   * Makes the names of the checkpoints durable. A process that was killed may have renamed a
   * checkpoint without forcing its name. Must be called before anything is removed that only an
   * older checkpoint needs.
   */
  public void force() throws IOException {
    disk.forceDirectory(directory);
    forceNames();
  }

  /** Returns whether the store holds no checkpoint, not even a damaged one. */
  public boolean isEmpty() throws IOException {
    return paths().isEmpty();
  }

  /** Writes a checkpoint, which is durable when this returns. */
  public void write(Checkpoint checkpoint) throws IOException {
    write(checkpoint, SUFFIX);
  }

  /**
   * Writes a checkpoint once more, under a second name. Both files that are kept then have the same
   * index.
   */
  public void writeAgain(Checkpoint checkpoint) throws IOException {
    write(checkpoint, AGAIN_SUFFIX);
  }

  private void write(Checkpoint checkpoint, String suffix) throws IOException {
    if (!namesForced) {
      // Also for a directory that exists: its creator may have been killed before forcing its name.
      disk.createDirectories(directory);
      forceNames();
    }
    disk.writeDurably(
        directory.resolve(String.format("%020d", checkpoint.index()) + suffix),
        checkpoint.toBytes());
  }

  private void forceNames() throws IOException {
    disk.forceDirectory(directory.getParent());
    disk.forceDirectory(directory.getParent().getParent());
    namesForced = true;
  }

  /**
   * Keeps the checkpoints of these two indexes and deletes older ones. Any other checkpoint that is
   * newer than {@code older} was passed over at the start, because it is damaged. The last such
   * checkpoint is set aside.
   */
  public void keep(long older, long newer) throws IOException {
    for (Path path : paths()) {
      long index = Long.parseLong(path.getFileName().toString().substring(0, 20));
      boolean doubled = older == newer || !path.toString().endsWith(AGAIN_SUFFIX);
      if (index < older || (index == older && !doubled && hasPlain(older))) {
        disk.delete(path);
      } else if (index != older && index != newer) {
        disk.rename(path, directory.resolve("checkpoint.damaged"));
        LOG.warn("damaged checkpoint is set aside: path={} as=checkpoint.damaged", path);
      }
    }
    disk.forceDirectory(directory);
  }

  private boolean hasPlain(long index) throws IOException {
    return disk.exists(directory.resolve(String.format("%020d", index) + SUFFIX));
  }

  private List<Path> paths() throws IOException {
    List<Path> paths = new ArrayList<>(disk.list(directory));
    paths.removeIf(path -> !path.getFileName().toString().endsWith(SUFFIX));
    return paths;
  }
}
