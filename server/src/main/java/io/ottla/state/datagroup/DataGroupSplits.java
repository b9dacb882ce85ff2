package io.ottla.state.datagroup;

import io.ottla.replication.api.Entry;
import io.ottla.state.datagroup.DataCommand.DropSplitCheckpoints;
import io.ottla.state.datagroup.DataCommand.SplitGroup;
import io.ottla.state.partition.PartitionId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Applies the commands that split a data group. Only the apply thread may use it, except for {@link
 * #checkpoints}.
 */
final class DataGroupSplits {
  private final DataGroupStateMachine state;
  private final PartitionTable partitions;
  private final DataGroupProducers producers;

  /** They are kept for the split checkpoints, but are neither served nor modified. */
  private final List<PartitionReplica> transferred = new ArrayList<>();

  private volatile SplitCheckpoints checkpoints = SplitCheckpoints.NONE;

  DataGroupSplits(
      DataGroupStateMachine state, PartitionTable partitions, DataGroupProducers producers) {
    this.state = state;
    this.partitions = partitions;
    this.producers = producers;
  }

  SplitCheckpoints checkpoints() {
    return checkpoints;
  }

  /** Returns the partitions that the latest split has transferred to child groups. */
  Collection<PartitionReplica> transferred() {
    return transferred;
  }

  void restore(SplitCheckpoints saved, List<PartitionReplica> savedPartitions) {
    checkpoints = saved;
    transferred.addAll(savedPartitions);
  }

  CommandResult apply(SplitGroup split, Entry entry) throws IOException {
    if (split.groupCount() > checkpoints.groupCount()) {
      dropCheckpoints(); // Safe, because splits never overlap.
      SortedMap<Integer, byte[]> childStates = new TreeMap<>();
      for (var child : split.children().entrySet()) {
        childStates.put(
            child.getKey(),
            transferToChild(child.getKey(), split.groupCount(), Set.copyOf(child.getValue())));
      }
      checkpoints =
          new SplitCheckpoints(split.groupCount(), entry.term(), entry.index(), childStates);
    }
    return CommandResult.DONE;
  }

  CommandResult apply(DropSplitCheckpoints drop) throws IOException {
    if (drop.groupCount() == checkpoints.groupCount()) {
      dropCheckpoints();
    }
    return CommandResult.DONE;
  }

  /**
   * Stops serving the given partitions, and returns the initial checkpoint state of the child group
   * that takes them over.
   */
  private byte[] transferToChild(int child, int groupCount, Set<PartitionId> partitionIds)
      throws IOException {
    List<DataGroupCheckpoint.PartitionCheckpoint> moved = new ArrayList<>();
    for (PartitionId id : partitionIds) {
      PartitionReplica replica = partitions.remove(id);
      if (replica != null) {
        moved.add(transfer(replica));
        state.eventIds().heap().drop(id);
        state.listener().onDrop(id.topicId(), id.partition());
      }
    }
    var sections =
        state.mapComponents(component -> component.split(child, groupCount, partitionIds));
    for (PartitionId id : partitionIds) {
      Optional<PartitionReplica> idLog = state.eventIds().logs().remove(id);
      if (idLog.isPresent()) {
        moved.add(transfer(idLog.get()));
      }
    }
    return new DataGroupCheckpoint(
            child, moved, producers.expired(), SplitCheckpoints.NONE, sections)
        .toBytes();
  }

  private DataGroupCheckpoint.PartitionCheckpoint transfer(PartitionReplica replica)
      throws IOException {
    transferred.add(replica);
    replica.log().rollIfNotEmpty();
    return state.capturePartition(replica).checkpoint();
  }

  private void dropCheckpoints() throws IOException {
    checkpoints = checkpoints.withoutChildStates();
    for (PartitionReplica replica : transferred) {
      state.drop(replica);
    }
    transferred.clear();
  }
}
