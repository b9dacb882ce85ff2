package io.ottla.service.produce;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.FakeDataGroup;
import io.ottla.cluster.api.FakeServingCluster;
import io.ottla.cluster.api.PartitionWaiters;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.serving.append.Accumulator;
import io.ottla.cluster.serving.append.AccumulatorLimits;
import io.ottla.cluster.serving.append.ScriptedGroup;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.time.GuardedClock;
import io.ottla.platform.time.GuardedClock.TimeSource;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCodec;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * A fake cluster with two scripted data groups. Partition {@code p} of the first topic belongs to
 * group {@code 1 + p % 2}.
 */
final class ScriptedCluster implements FakeServingCluster, TopicResolver, AutoCloseable {
  final ScriptedGroup first = new ScriptedGroup();
  final ScriptedGroup second = new ScriptedGroup();
  private final MetadataStateMachine metadata = new MetadataStateMachine(_ -> {});
  private final List<ScriptedDataGroup> groups =
      List.of(new ScriptedDataGroup(1, first), new ScriptedDataGroup(2, second));
  private final PartitionWaiters waiters = new PartitionWaiters();
  private final GuardedClock clock =
      GuardedClock.start(TimeSource.of(InstantSource.system()), Optional.empty());
  private long lastIndex;

  private record ScriptedDataGroup(
      int number, ReplicationGroup replication, Accumulator accumulator) implements FakeDataGroup {
    ScriptedDataGroup(int number, ReplicationGroup replication) {
      this(number, replication, Accumulator.start(replication, AccumulatorLimits.production()));
    }

    @Override
    public Optional<PartitionReader> leaderReader() {
      return Optional.empty();
    }

    @Override
    public Optional<PartitionReader> mostRecentReader() {
      return Optional.empty();
    }

    @Override
    public Optional<LeaderReplica> localLeader() {
      return Optional.empty();
    }
  }

  ScriptedCluster() {
    List<BrokerIdentity> brokers =
        List.of(new BrokerIdentity(1, "h", 1, 0), new BrokerIdentity(2, "h", 1, 0));
    applyCommand(
        new MetadataCommand.InitializeCluster(
            new ClusterIdentity(
                id(),
                0,
                name(),
                "c1",
                3,
                -1,
                new UUID(8, 8),
                brokers,
                0,
                false,
                List.of(),
                Optional.empty(),
                Precedence.FIRST)));
  }

  UUID createTopic(String name, int partitions, TopicConfig config) {
    UUID id = new UUID(4, lastIndex);
    applyCommand(new MetadataCommand.CreateTopic(id, name, partitions, config));
    return id;
  }

  MetadataResult applyCommand(MetadataCommand command) {
    try {
      lastIndex++;
      return metadata.apply(TestEntries.of(lastIndex, 1, 0, MetadataCodec.encode(command)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public TopicRef topic(Optional<String> cluster, String topic) {
    return view()
        .topic(topic)
        .map(found -> new TopicRef(this, found))
        .orElseThrow(
            () -> new ServiceException(ErrorCode.TOPIC_NOT_FOUND, "unknown topic " + topic));
  }

  @Override
  public UUID id() {
    return new UUID(9, 9);
  }

  @Override
  public String name() {
    return "c1";
  }

  @Override
  public GuardedClock clock() {
    return clock;
  }

  @Override
  public ClusterView view() {
    return metadata.view();
  }

  @Override
  public boolean isViewCurrent() {
    return true;
  }

  @Override
  public List<? extends DataGroup> dataGroups() {
    return groups;
  }

  @Override
  public PartitionWaiters waiters() {
    return waiters;
  }

  @Override
  public MetadataResult submit(MetadataCommand command, Duration timeout) {
    return applyCommand(command);
  }

  @Override
  public ServingCluster cluster(Optional<String> cluster) {
    return this;
  }

  @Override
  public TopicRef topicAmong(Predicate<String> clusterFilter, String topic) {
    return topic(Optional.empty(), topic);
  }

  @Override
  public Optional<ServingCluster> clusterForClientId(long id) {
    return Optional.of(this);
  }

  @Override
  public List<ServingCluster> clusters() {
    return List.of(this);
  }

  @Override
  public void close() {
    groups.forEach(group -> group.accumulator().close());
  }
}
