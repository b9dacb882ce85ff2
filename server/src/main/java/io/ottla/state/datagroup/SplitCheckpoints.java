package io.ottla.state.datagroup;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.FileLinker;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.ids.IdLog;
import io.ottla.storage.segment.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * The initial checkpoints of the child groups created by a data group's latest split. Immutable.
 *
 * <p>Invariant: the parent keeps the transferred partitions unmodified, and includes them in its
 * own checkpoints, until it drops them together with the split checkpoints. A replica that misses
 * the split entry therefore receives both when it is rebuilt.
 *
 * @param groupCount the number of data groups in the cluster after the split, or 0 if this group
 *     has never split
 * @param term the term of the split entry
 * @param index the index of the split entry
 * @param childStates the serialized state of each child, by group number; empty once dropped
 */
public record SplitCheckpoints(
    int groupCount, long term, long index, SortedMap<Integer, byte[]> childStates) {
  static final SplitCheckpoints NONE = new SplitCheckpoints(0, 0, 0, Collections.emptySortedMap());

  /**
   * Added to the term of the split entry to obtain a child's initial term. A node with stale
   * metadata may still report later terms of the parent as a partition's leader epoch, and Kafka
   * clients would then ignore a lower epoch from the child.
   */
  private static final long CHILD_TERM_GAP = 1_000;

  /**
   * Returns whether these checkpoints belong to the split with the given group count, and have not
   * been dropped.
   */
  public boolean isAvailableFor(int splitGroupCount) {
    return groupCount == splitGroupCount && !childStates.isEmpty();
  }

  long heapBytes() {
    return childStates.values().stream()
        .mapToLong(state -> HeapLimit.MAP_ENTRY_BYTES + state.length)
        .sum();
  }

  SplitCheckpoints withoutChildStates() {
    return new SplitCheckpoints(groupCount, term, index, NONE.childStates);
  }

  List<PartitionId> partitions() throws IOException {
    List<PartitionId> ids = new ArrayList<>();
    for (int child : childStates.keySet()) {
      partitionCheckpoints(child).forEach(partition -> ids.add(partition.metadata().id()));
    }
    return ids;
  }

  private List<DataGroupCheckpoint.PartitionCheckpoint> partitionCheckpoints(int child)
      throws IOException {
    return DataGroupCheckpoint.read(child, childStates.get(child)).partitions();
  }

  /** Returns the total size of a child's log files, without the indexes that can be rebuilt. */
  public long childSizeBytes(int child) throws IOException {
    return partitionCheckpoints(child).stream()
        .flatMap(partition -> partition.log().files().stream())
        .mapToLong(LogFile::lengthBytes)
        .sum();
  }

  /**
   * Durably hard-links a child's partitions into the directory of a new broker, and returns the
   * child's initial checkpoint.
   *
   * @param parentDirectory the directory of the parent's broker, which may be running. It must not
   *     contain a checkpoint from before the split, because recovering from that would truncate the
   *     shared files
   * @param childDirectory the directory of the child's broker
   * @throws IOException if I/O fails, or if the parent drops or replaces the files concurrently
   */
  public Checkpoint bootstrapChild(
      Disk disk,
      FileLinker linker,
      int parent,
      Path parentDirectory,
      GroupSpec child,
      Path childDirectory)
      throws IOException {
    PartitionDirectories source = PartitionDirectories.open(disk, parentDirectory);
    PartitionDirectories target = PartitionDirectories.open(disk, childDirectory);
    Map<PartitionMetadata, Path> sourcePaths = new HashMap<>();
    source
        .ownedBy(parent)
        .forEach(owned -> sourcePaths.put(owned.metadata(), source.path(owned.name())));
    List<PinnedFile> files = new ArrayList<>();
    for (DataGroupCheckpoint.PartitionCheckpoint partition : partitionCheckpoints(child.number())) {
      PartitionMetadata parentMetadata = partition.metadata().withGroup(parent);
      Path directory = sourcePaths.get(parentMetadata);
      if (directory == null) {
        throw new IOException(
            "partition directory not found in the parent group: " + parentMetadata);
      }
      String name = target.reserveName(partition.metadata());
      disk.createDirectories(target.path(name));
      byte[] metadata = partition.metadata().toBytes();
      files.add(
          new PinnedFile(
              target.relativePath(name).resolve(PartitionMetadata.FILE_NAME), metadata.length));
      for (LogFile file : partition.log().linkInto(disk, linker, directory, target.path(name))) {
        files.add(
            new PinnedFile(target.relativePath(name).resolve(file.path()), file.lengthBytes()));
      }
      Path index = target.path(name).resolve(IdLog.INDEX_DIRECTORY);
      for (Path file : disk.list(directory.resolve(IdLog.INDEX_DIRECTORY))) {
        disk.createDirectories(index);
        linker.link(file, index.resolve(file.getFileName()));
      }
      if (!parentMetadata.matchesFileIn(disk, directory)) {
        throw new IOException("directory now belongs to another partition: " + directory);
      }
      disk.writeDurably(
          target.path(name).resolve(PartitionMetadata.FILE_NAME),
          metadata); // Also makes the links durable.
    }
    target.sync();
    return new Checkpoint(
        child.id(),
        term + CHILD_TERM_GAP,
        index,
        files,
        ByteBuffer.wrap(childStates.get(child.number())));
  }
}
