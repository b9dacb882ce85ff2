package io.ottla.state.datagroup;

import io.ottla.fuzz.FuzzTarget;
import io.ottla.fuzz.FuzzTarget.Bound;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.state.partition.PartitionListener;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Fuzzes the state of a data group in a checkpoint, without the files of its partitions. */
public final class DataGroupFuzzTarget {
  /** The golden files that have entries and a checkpoint of a data group. */
  private static final List<String> GOLDEN_FILES =
      List.of(
          "data-group",
          "erasure",
          "ids",
          "jobs",
          "queue-scans",
          "queues",
          "split",
          "take-ids",
          "tiering",
          "transactions",
          "webhook-attempts");

  private DataGroupFuzzTarget() {}

  public static FuzzTarget create() {
    return new FuzzTarget(
            "data-group",
            new Bound(2048, 1024),
            () -> sections("the state in a checkpoint"),
            DataGroupFuzzTarget::restore)
        .rejectingWith(IOException.class)
        .rejectingWith(IllegalArgumentException.class);
  }

  /** Returns the sections with this title from the golden files of data groups. */
  public static List<byte[]> sections(String titlePattern) throws IOException {
    List<byte[]> sections = new ArrayList<>();
    for (String name : GOLDEN_FILES) {
      sections.addAll(Golden.named(name).read(titlePattern));
    }
    return sections;
  }

  private static boolean restore(byte[] state) throws IOException {
    DataGroupCheckpoint checkpoint = DataGroupCheckpoint.read(1, state);
    var disk = new SimulatedDisk();
    try (var stateMachine =
        new DataGroupStateMachine(
            1,
            disk,
            PartitionDirectories.open(disk, Path.of("/broker")),
            new OpenFileCache(1),
            PartitionListener.NONE,
            OtherReplicas.NONE)) {
      checkpoint.restore(stateMachine.components());
    }
    return true;
  }
}
