package io.ottla.cluster.node.forwarding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.ottla.cluster.node.forwarding.PartitionChangeTracker.PartitionChangesRequest;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.datagroup.OtherReplicas;
import io.ottla.state.datagroup.PartitionDirectories;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.PartitionSummary;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.storage.log.Logs;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PartitionChangeTrackerTest {
  private static final UUID TOPIC = new UUID(1, 1);

  private final PartitionChangeTracker tracker = new PartitionChangeTracker();
  private DataGroupStateMachine stateMachine;
  private long index;
  private int inspectedPartitions;
  private Runnable duringApply = () -> {};

  @BeforeEach
  void createReplica() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    var listener =
        new PartitionListener() {
          @Override
          public void onAppend(UUID topicId, int partition, long endOffset) {
            duringApply.run();
          }

          @Override
          public void onDrop(UUID topicId, int partition) {
            duringApply.run();
          }
        };
    stateMachine =
        new DataGroupStateMachine(
            1,
            disk,
            PartitionDirectories.open(disk, Path.of("/data/broker-1")),
            new OpenFileCache(5),
            listener,
            OtherReplicas.NONE);
    stateMachine.restore(Optional.empty());
  }

  @Test
  void appendCostsTheSameWithManyPartitions() throws IOException {
    for (int partition = 0; partition < 50; partition++) {
      apply(create(partition));
    }
    RemoteCache cache = new RemoteCache();
    cache.refreshAndCompare();
    inspectedPartitions = 0;

    apply(append(7));
    cache.refreshAndCompare();
    cache.refreshAndCompare();

    assertThat(inspectedPartitions).isEqualTo(1);
  }

  @Test
  void cachesMatchTheLeaderEvenDuringAnEntryAndAfterARebuild() throws IOException {
    Random random = new Random(1);
    List<RemoteCache> caches = List.of(new RemoteCache(), new RemoteCache());
    duringApply =
        () -> {
          if (random.nextBoolean()) {
            caches.get(random.nextInt(2)).refreshAndCompare();
          }
        };

    for (int step = 1; step < 600; step++) {
      if (step % 200 == 0) {
        createReplica();
      }
      apply(randomCommand(random), randomCommand(random));
      duringApply.run();
    }
  }

  private static DataCommand randomCommand(Random random) {
    int partition = random.nextInt(4);
    return switch (random.nextInt(12)) {
      case 0 -> new DataCommand.DropPartition(TOPIC, partition);
      case 1, 2 -> create(partition);
      case 3 -> new DataCommand.AdvanceLogStartOffset(TOPIC, partition, random.nextInt(6));
      case 4, 5 -> new DataCommand.AlterPartition(TOPIC, partition, config(random.nextBoolean()));
      case 6 -> new DataCommand.RollSegment(TOPIC, partition, 0);
      case 7 -> new DataCommand.AppendAt(TOPIC, partition, 0, Logs.batch(0, "x"), List.of());
      default -> append(partition);
    };
  }

  private static PartitionConfig config(boolean isCompacted) {
    return TestPartitionConfigs.of(600, Long.MAX_VALUE, -1, -1, isCompacted);
  }

  private static DataCommand create(int partition) {
    return new DataCommand.CreatePartition(TOPIC, "t", partition, config(false));
  }

  private static DataCommand append(int partition) {
    return new DataCommand.Append(TOPIC, partition, Logs.batch(0, "x"), Optional.empty());
  }

  private void apply(DataCommand... commands) throws IOException {
    stateMachine.apply(TestEntries.of(++index, 1, 0, DataEntryCodec.encode(List.of(commands))));
  }

  private LeaderReplica countingLeader() {
    return (LeaderReplica)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {LeaderReplica.class},
            (_, method, arguments) -> {
              inspectedPartitions += method.getName().equals("summary") ? 1 : 0;
              return method.invoke(stateMachine, arguments);
            });
  }

  /** The summaries that another node holds. */
  private final class RemoteCache {
    private final Map<PartitionId, PartitionSummary> summaries = new HashMap<>();
    private long version = -1;

    void refreshAndCompare() {
      var changes =
          assertDoesNotThrow(
              () -> tracker.changes(countingLeader(), new PartitionChangesRequest(version, false)));
      if (changes.version() > version) {
        if (changes.isFull()) {
          summaries.clear();
        }
        changes.summaries().forEach(summary -> summaries.put(summary.id(), summary));
        version = changes.version();
      }
      assertThat(summaries.values())
          .as("entry %s", index)
          .hasSameElementsAs(
              stateMachine.partitions().stream().map(stateMachine::summary).toList());
    }
  }
}
