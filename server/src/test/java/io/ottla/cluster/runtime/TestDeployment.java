package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.ottla.cluster.api.DataGroup;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Readiness;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.Topics;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;

/** A deployment in a directory of the test's, with small limits and quick intervals. */
public final class TestDeployment implements AutoCloseable {
  private final Deployment deployment;

  private TestDeployment(Deployment deployment) {
    this.deployment = deployment;
  }

  /** Opens it over one data directory; open it again over the same one to see what survives. */
  public static TestDeployment open(Path... dataDirectories) throws IOException {
    return open(config(dataDirectories));
  }

  /** The same by a clock of the test's. */
  public static TestDeployment open(InstantSource clock, Path... dataDirectories)
      throws IOException {
    return open(config(new SystemDisk(), clock, dataDirectories));
  }

  public static TestDeployment open(Deployment.Config config) throws IOException {
    return new TestDeployment(Deployment.open(config));
  }

  public static Deployment.Config config(Path... dataDirectories) {
    return config(new SystemDisk(), dataDirectories);
  }

  public static Deployment.Config config(Disk disk, Path... dataDirectories) {
    return config(disk, InstantSource.system(), dataDirectories);
  }

  private static Deployment.Config config(Disk disk, InstantSource clock, Path... dataDirectories) {
    return new Deployment.Config(
        List.of(dataDirectories),
        "127.0.0.1",
        8080,
        disk,
        clock,
        new BrokerSettings(
            ReplicationSettings.forTests(), 100, 50, Duration.ofMillis(50), Duration.ofMillis(50)));
  }

  /** Checkpoints are taken at a clean stop only. */
  public static TestDeployment openWithoutCheckpoints(Path data) throws IOException {
    return open(configWithoutCheckpoints(data));
  }

  static Deployment.Config configWithoutCheckpoints(Path data) {
    ReplicationSettings usual = ReplicationSettings.forTests();
    Deployment.Config tests = config(data);
    return new Deployment.Config(
        tests.dataDirectories(),
        tests.address().host(),
        tests.address().port(),
        tests.disk(),
        tests.clock(),
        new BrokerSettings(
            new ReplicationSettings(
                usual.electionTimeoutMin(),
                usual.electionTimeoutMax(),
                usual.firstElectionTimeoutMin(),
                usual.firstElectionTimeoutMax(),
                1024 * 1024,
                4 * 1024,
                1L << 30,
                Duration.ofHours(1),
                1L << 30,
                10_000,
                usual.stallTimeout(),
                usual.leaderBalanceInterval()),
            100,
            50,
            Duration.ofMillis(50),
            Duration.ofMillis(50)));
  }

  public Deployment deployment() {
    return deployment;
  }

  /** Waits until every group has a leader. */
  public void awaitReady() {
    var readiness = new Readiness(deployment);
    Awaitility.await()
        .atMost(Duration.ofSeconds(20))
        .until(() -> readiness.reasonsNotReady().isEmpty());
  }

  /**
   * Waits for what a server waits for before it says that it is ready. After a start, leaderships
   * return to their preferred brokers, and each move ends a coordinator with its positions.
   */
  public void awaitSpreadLeaders() {
    awaitReady();
    assertThatCode(() -> new Readiness(deployment).awaitSpreadLeaders(Duration.ofSeconds(20)))
        .doesNotThrowAnyException();
    awaitReady();
  }

  /** The leader's reader of a group, whose leadership may be on its way back at this instant. */
  static PartitionReader awaitLeaderReader(DataGroup group) {
    return awaitLed(group).reader();
  }

  /** The same for all that the leader's duties read. */
  public static LeaderReplica awaitLed(DataGroup group) {
    return Awaitility.await()
        .atMost(Duration.ofSeconds(20))
        .until(group::ledHere, Optional::isPresent)
        .orElseThrow();
  }

  /**
   * Does periodic work again and again until it has had its effect: a group without a leader at
   * this instant is passed over, and it is its turn the next time.
   */
  public static void untilDone(Runnable work, Callable<Boolean> done) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(40))
        .until(
            () -> {
              work.run();
              return done.call();
            });
  }

  /** The broker that leads a group, whose leadership may be on its way back at this instant. */
  public static int awaitLeader(DataGroup group) {
    return Awaitility.await()
        .atMost(Duration.ofSeconds(20))
        .until(() -> group.replication().leadership(), Optional::isPresent)
        .orElseThrow()
        .brokerId();
  }

  /** A cluster with default settings. */
  public ClusterDescription createCluster(String name, int brokers) {
    return value(new Clusters(deployment).create(clusterRequest(name, brokers)));
  }

  public static Clusters.NewCluster clusterRequest(String name, int brokers) {
    return new Clusters.NewCluster(
        name,
        OptionalInt.of(brokers),
        Optional.empty(),
        OptionalInt.empty(),
        OptionalDouble.empty(),
        OptionalInt.empty());
  }

  /** A topic with default settings. */
  public TopicDescription createTopic(String name, int partitions) {
    return value(new Topics(deployment).create(topicRequest(name, partitions)));
  }

  public static Topics.TopicRequest topicRequest(String name, int partitions) {
    return new Topics.TopicRequest(
        Optional.empty(),
        name,
        OptionalInt.of(partitions),
        OptionalDouble.empty(),
        OptionalLong.empty(),
        OptionalLong.empty(),
        Optional.empty(),
        Optional.empty(),
        OptionalInt.empty(),
        Optional.empty());
  }

  /** The value, or the refusal as a failure. */
  public static <T> T value(ServiceResult<T> answer) {
    return switch (answer) {
      case ServiceResult.Ok<T>(T value) -> value;
      case ServiceResult.Rejected<T>(ServiceError refusal) ->
          throw new AssertionError("refused: " + refusal);
    };
  }

  /** The refusal, or the value as a failure. */
  public static ServiceError refusal(ServiceResult<?> answer) {
    return switch (answer) {
      case ServiceResult.Ok<?>(Object value) -> throw new AssertionError("not refused: " + value);
      case ServiceResult.Rejected<?>(ServiceError refusal) -> refusal;
    };
  }

  @Override
  public void close() throws IOException {
    deployment.close();
  }
}
