package io.ottla.state.partition;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.storage.segment.LogFile;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The seeds of a data group's last split for its children: the first checkpoint of each. Immutable.
 *
 * <p>Always true: the parent keeps the seeds' partitions unchanged and in its own checkpoints,
 * until it drops both together. So a replica that misses the split's entry gets them with its
 * rebuild.
 *
 * <pre>{@code
 * int size | long term | long index | int count | count × (int child | int bytes | StoreCheckpoint)
 * }</pre>
 *
 * @param size the number of the cluster's data groups after the split; 0 if this group never split
 * @param term the term of the split's entry, and {@code index} its index
 * @param states the states of the children by number; none once they are dropped
 */
public record SplitCheckpoints(int size, long term, long index, SortedMap<Integer, byte[]> states) {
  static final SplitCheckpoints NONE = new SplitCheckpoints(0, 0, 0, Collections.emptySortedMap());

  /**
   * A child begins so many terms after the split. A node with an old view may show later terms of
   * the parent as a partition's epoch, and Kafka's clients ignore a lower one.
   */
  private static final long TERMS_AHEAD = 1_000;

  /** Returns whether these are the seeds of the split of this size, and are not dropped. */
  public boolean areOf(int splitSize) {
    return size == splitSize && !states.isEmpty();
  }

  SplitCheckpoints dropped() {
    return new SplitCheckpoints(size, term, index, NONE.states);
  }

  List<PartitionId> partitions() throws IOException {
    List<PartitionId> all = new ArrayList<>();
    for (int child : states.keySet()) {
      parts(child).forEach(part -> all.add(part.metadata().id()));
    }
    return all;
  }

  private List<StoreCheckpoint.PartitionCheckpoint> parts(int child) throws IOException {
    return StoreCheckpoint.read(child, states.get(child)).parts();
  }

  /**
   * Links a child's partitions durably into the directory of a new broker, and returns the child's
   * first checkpoint.
   *
   * @param from the directory of the parent's broker, which may run. No checkpoint from before the
   *     split must be left there: a start from it would cut files that both share
   * @throws IOException also if the parent drops or replaces files meanwhile
   */
  public Checkpoint plant(Disk disk, int parent, Path from, GroupSpec child, Path to)
      throws IOException {
    PartitionDirectories source = PartitionDirectories.open(disk, from);
    PartitionDirectories target = PartitionDirectories.open(disk, to);
    Map<PartitionMetadata, Path> sources = new HashMap<>();
    source.owned(parent).forEach(owned -> sources.put(owned.metadata(), source.path(owned.name())));
    List<PinnedFile> files = new ArrayList<>();
    for (StoreCheckpoint.PartitionCheckpoint part : parts(child.number())) {
      PartitionMetadata ofParent = part.metadata().inGroup(parent);
      Path directory = sources.get(ofParent);
      if (directory == null) {
        throw new IOException("the parent has no directory: " + ofParent);
      }
      String name = target.claim(part.metadata());
      disk.createDirectories(target.path(name));
      byte[] metadata = part.metadata().toBytes();
      files.add(
          new PinnedFile(
              target.relativePath(name).resolve(PartitionMetadata.FILE_NAME), metadata.length));
      for (LogFile file : part.log().linkInto(disk, directory, target.path(name))) {
        files.add(
            new PinnedFile(target.relativePath(name).resolve(file.path()), file.lengthBytes()));
      }
      if (!ofParent.isIn(disk, directory)) {
        throw new IOException("another partition has taken the name: " + directory);
      }
      disk.writeDurably(
          target.path(name).resolve(PartitionMetadata.FILE_NAME),
          metadata); // forces the links, too
    }
    target.force();
    return new Checkpoint(
        child.id(), term + TERMS_AHEAD, index, files, ByteBuffer.wrap(states.get(child.number())));
  }

  void writeTo(DataOutputStream out) throws IOException {
    out.writeInt(size);
    out.writeLong(term);
    out.writeLong(index);
    out.writeInt(states.size());
    for (Map.Entry<Integer, byte[]> state : states.entrySet()) {
      out.writeInt(state.getKey());
      out.writeInt(state.getValue().length);
      out.write(state.getValue());
    }
  }

  static SplitCheckpoints readFrom(DataInputStream in) throws IOException {
    SplitCheckpoints seeds =
        new SplitCheckpoints(in.readInt(), in.readLong(), in.readLong(), new TreeMap<>());
    for (int left = in.readInt(); left > 0; left--) {
      seeds.states.put(in.readInt(), in.readNBytes(in.readInt()));
    }
    return seeds;
  }
}
