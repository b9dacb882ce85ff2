package io.ottla.state.datagroup;

import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.storage.log.LogCheckpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * One partition's log in the checkpoint of a data group. Immutable.
 *
 * @param directory relative to the broker directory
 */
public record CheckpointedLog(PartitionMetadata metadata, Path directory, LogCheckpoint log) {
  /** Returns the logs of a checkpoint, with the directories that its files are in. */
  public static List<CheckpointedLog> listOf(int group, Checkpoint checkpoint) throws IOException {
    return listOf(checkpoint, DataGroupCheckpoint.read(group, checkpoint.stateBytes()));
  }

  /** Returns the state of a checkpoint, with each log replaced by the result of a function. */
  public static byte[] replaceAll(
      int group,
      Checkpoint checkpoint,
      ParallelIo.IoFunction<CheckpointedLog, LogCheckpoint> replacement)
      throws IOException {
    DataGroupCheckpoint state = DataGroupCheckpoint.read(group, checkpoint.stateBytes());
    List<LogCheckpoint> logs = new ArrayList<>();
    for (CheckpointedLog log : listOf(checkpoint, state)) {
      logs.add(replacement.apply(log));
    }
    return state.withLogs(logs).toBytes();
  }

  private static List<CheckpointedLog> listOf(Checkpoint checkpoint, DataGroupCheckpoint state)
      throws IOException {
    Map<String, Path> unclaimed = new HashMap<>();
    for (PinnedFile file : checkpoint.files()) {
      Path directory = file.path().getParent();
      unclaimed.put(directory.getFileName().toString(), directory);
    }
    List<CheckpointedLog> logs = new ArrayList<>();
    for (var partition : state.partitions()) {
      // Two topics can have the same name, but then at most one has the unqualified directory.
      String name =
          PartitionDirectories.possibleNames(partition.metadata()).stream()
              .filter(unclaimed::containsKey)
              .findFirst()
              .orElseThrow(() ->
                  new IOException("the checkpoint has no directory for " + partition.metadata()));
      logs.add(
          new CheckpointedLog(
              partition.metadata(),
              Objects.requireNonNull(unclaimed.remove(name)),
              partition.log()));
    }
    return logs;
  }
}
