package io.ottla.replication.api;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores a replica's checkpoints, retaining the latest two files. Not thread-safe.
 *
 * <pre>{@code
 * <broker dir>/checkpoints/<group>/
 *   <20-digit index>.checkpoint
 *   <20-digit index>.copy.checkpoint   duplicate of the checkpoint at that index
 *   checkpoint.damaged                 most recently quarantined checkpoint
 * }</pre>
 */
public final class CheckpointStore {
  private static final Logger LOG = LoggerFactory.getLogger(CheckpointStore.class);
  private static final String SUFFIX = ".checkpoint";
  private static final String DUPLICATE_SUFFIX = ".copy.checkpoint";

  private final Disk disk;
  private final Path directory;
  private final UUID group;
  private boolean parentsSynced;

  public CheckpointStore(Disk disk, Path directory, UUID group) {
    this.disk = disk;
    this.directory = directory;
    this.group = group;
  }

  /** Reads the latest intact checkpoint, skipping corrupt ones. Returns empty if there is none. */
  public Optional<Checkpoint> readLatest() throws IOException {
    for (Path path : listFiles().reversed()) {
      Optional<Checkpoint> checkpoint = Checkpoint.parse(group, disk.readAll(path));
      if (checkpoint.isPresent()) {
        return checkpoint;
      }
      LOG.warn("checkpoint is corrupt: path={}", path);
    }
    return Optional.empty();
  }

  /**
   * Fsyncs the checkpoint directory and its parents. A killed process may have renamed a checkpoint
   * into place without fsyncing the directory. Must be called before deleting data that only an
   * older checkpoint needs.
   */
  public void force() throws IOException {
    disk.forceDirectory(directory);
    syncParentDirectories();
  }

  /** Returns whether the store has no checkpoint files, intact or corrupt. */
  public boolean isEmpty() throws IOException {
    return listFiles().isEmpty();
  }

  /** Durably writes a checkpoint, and returns the size of its file. */
  public long write(Checkpoint checkpoint) throws IOException {
    return write(checkpoint, SUFFIX);
  }

  /**
   * Durably writes a duplicate of a checkpoint under a second file name, so that both retained
   * files have the same index. Returns the size of the file.
   */
  public long writeDuplicate(Checkpoint checkpoint) throws IOException {
    return write(checkpoint, DUPLICATE_SUFFIX);
  }

  private long write(Checkpoint checkpoint, String suffix) throws IOException {
    if (!parentsSynced) {
      // Needed even if the directory exists: the process that created it may have been killed
      // before the fsync.
      disk.createDirectories(directory);
      syncParentDirectories();
    }
    List<ByteBuffer> parts = checkpoint.toBuffers();
    long sizeBytes = parts.stream().mapToLong(ByteBuffer::remaining).sum();
    disk.writeDurably(
        directory.resolve(String.format("%020d", checkpoint.index()) + suffix), parts);
    return sizeBytes;
  }

  private void syncParentDirectories() throws IOException {
    disk.forceDirectory(directory.getParent());
    disk.forceDirectory(directory.getParent().getParent());
    parentsSynced = true;
  }

  /**
   * Retains the checkpoints at the two given indexes and deletes older ones. Any other checkpoint
   * newer than {@code olderIndex} was skipped at startup because it is corrupt, and is quarantined.
   * Only the last quarantined file is preserved. Also deletes checkpoints that a crash left
   * incomplete.
   */
  public void retainOnly(long olderIndex, long newerIndex) throws IOException {
    for (Path path : disk.list(directory)) {
      if (path.toString().endsWith(SUFFIX + ".tmp")) {
        disk.delete(path);
      }
    }
    for (Path path : listFiles()) {
      long index = Long.parseLong(path.getFileName().toString().substring(0, 20));
      boolean isRequired = olderIndex == newerIndex || !path.toString().endsWith(DUPLICATE_SUFFIX);
      if (index < olderIndex || (index == olderIndex && !isRequired && hasOriginal(olderIndex))) {
        disk.delete(path);
      } else if (index != olderIndex && index != newerIndex) {
        disk.rename(path, directory.resolve("checkpoint.damaged"));
        LOG.warn("quarantined corrupt checkpoint: path={} to=checkpoint.damaged", path);
      }
    }
    disk.forceDirectory(directory);
  }

  private boolean hasOriginal(long index) throws IOException {
    return disk.exists(directory.resolve(String.format("%020d", index) + SUFFIX));
  }

  private List<Path> listFiles() throws IOException {
    List<Path> paths = new ArrayList<>(disk.list(directory));
    paths.removeIf(path -> !path.getFileName().toString().endsWith(SUFFIX));
    return paths;
  }
}
