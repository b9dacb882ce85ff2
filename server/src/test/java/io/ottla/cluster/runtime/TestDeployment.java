package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.serving.listener.AdvertisedAddress;
import io.ottla.cluster.serving.listener.KafkaAddress;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.security.authentication.AuthenticationMode;
import io.ottla.security.authorization.NameReservations;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Readiness;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.Topics;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import io.ottla.testkit.HangTimeout;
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

/** An in-process deployment for tests, with small limits and short maintenance intervals. */
public final class TestDeployment implements AutoCloseable {
  public static final DiskReserve NO_RESERVE = new DiskReserve(OptionalLong.of(0));

  private static final Duration SHORT_INTERVAL = Duration.ofMillis(50);

  private final Deployment deployment;

  private TestDeployment(Deployment deployment) {
    this.deployment = deployment;
  }

  /** Opens a deployment on the given data directories. Reopen them to simulate a restart. */
  public static TestDeployment open(Path... dataDirectories) throws IOException {
    return open(config(dataDirectories));
  }

  /** Opens a deployment that uses the given clock. */
  public static TestDeployment open(InstantSource clock, Path... dataDirectories)
      throws IOException {
    return open(config(new SystemDisk(), clock, settings(), dataDirectories));
  }

  public static TestDeployment open(DeploymentConfig config) throws IOException {
    return new TestDeployment(Deployment.open(config, Optional::empty));
  }

  public static DeploymentConfig config(Path... dataDirectories) {
    return config(new SystemDisk(), dataDirectories);
  }

  public static DeploymentConfig config(NameReservations reservations, Path dataDirectory) {
    DeploymentConfig plain = config(dataDirectory);
    return new DeploymentConfig(
        plain.dataDirectories(),
        plain.address(),
        plain.disk(),
        plain.clock(),
        plain.settings(),
        plain.reserve(),
        reservations,
        plain.isDev(),
        plain.isSafeMode(),
        AuthenticationMode.NOT_CONFIGURED);
  }

  public static DeploymentConfig config(Disk disk, Path... dataDirectories) {
    return config(disk, InstantSource.system(), settings(), dataDirectories);
  }

  /**
   * Returns a configuration without a disk reserve. Its brokers write no ballast files, and accept
   * writes however full the machine's disk is.
   */
  public static DeploymentConfig config(
      Disk disk, InstantSource clock, BrokerSettings settings, Path... dataDirectories) {
    return config(
        List.of(dataDirectories),
        new ServerAddress("127.0.0.1", 8080, kafkaWithoutDefaultPort("127.0.0.1")),
        disk,
        clock,
        settings,
        NO_RESERVE);
  }

  /** Returns a configuration that is neither for development nor in safe mode. */
  public static DeploymentConfig config(
      List<Path> dataDirectories,
      ServerAddress address,
      Disk disk,
      InstantSource clock,
      BrokerSettings settings,
      DiskReserve reserve) {
    return new DeploymentConfig(
        dataDirectories,
        address,
        disk,
        clock,
        settings,
        reserve,
        NameReservations.NONE,
        /* isDev= */ false,
        /* isSafeMode= */ false,
        AuthenticationMode.NOT_CONFIGURED);
  }

  /** Returns a configuration with the default disk reserve and no default Kafka port. */
  public static DeploymentConfig config(
      List<Path> dataDirectories,
      String host,
      int port,
      Disk disk,
      InstantSource clock,
      BrokerSettings settings) {
    var address = new ServerAddress(host, port, kafkaWithoutDefaultPort(host));
    return config(dataDirectories, address, disk, clock, settings, DiskReserve.automatic());
  }

  /** Returns a Kafka address with which clusters get ports only if they request them. */
  public static KafkaAddress kafkaWithoutDefaultPort(String host) {
    var advertised = new AdvertisedAddress(host, OptionalInt.empty());
    return new KafkaAddress(host, List.of(advertised), OptionalInt.empty(), List.of());
  }

  /**
   * Returns the configuration for tests of full disks: with the default reserve, and with frequent
   * writes to the catalog.
   */
  static DeploymentConfig configWithReserve(Disk disk, Path... dataDirectories) {
    return config(
        List.of(dataDirectories),
        "127.0.0.1",
        8080,
        disk,
        InstantSource.system(),
        new BrokerSettings(
            TestReplicationSettings.create(), 100, 50, SHORT_INTERVAL, SHORT_INTERVAL));
  }

  /**
   * Returns settings with frequent retention checks. The catalog, which the server never reads, is
   * not written.
   */
  public static BrokerSettings settings() {
    return settings(TestReplicationSettings.create());
  }

  /** Like {@link #settings()}, with the given replication settings. */
  public static BrokerSettings settings(ReplicationSettings replication) {
    return new BrokerSettings(replication, 100, 50, SHORT_INTERVAL, Duration.ofHours(1));
  }

  /** Returns the production settings, with memory limits derived from the heap size. */
  public static BrokerSettings productionSettings() {
    return BrokerSettings.production(MemoryBudget.ofThisProcess(), Integer.MAX_VALUE, 1_000);
  }

  /** Opens a deployment that takes checkpoints only on a clean shutdown. */
  public static TestDeployment openWithoutCheckpoints(Path data) throws IOException {
    return open(configWithoutCheckpoints(data));
  }

  static DeploymentConfig configWithoutCheckpoints(Path data) {
    ReplicationSettings defaults = TestReplicationSettings.create();
    return config(
        new SystemDisk(),
        InstantSource.system(),
        settings(
            new ReplicationSettings(
                defaults.electionTimeoutMin(),
                defaults.electionTimeoutMax(),
                defaults.firstElectionTimeoutMin(),
                defaults.firstElectionTimeoutMax(),
                1024 * 1024,
                4 * 1024,
                1L << 30,
                Duration.ofHours(1),
                1L << 30,
                10_000,
                defaults.stallTimeout(),
                defaults.leaderBalanceInterval(),
                defaults.erasureDeadline())),
        data);
  }

  public Deployment deployment() {
    return deployment;
  }

  /** Waits until every group has a leader. */
  public void awaitReady() {
    var readiness = new Readiness(deployment);
    Awaitility.await().until(() -> readiness.reasonsNotReady().isEmpty());
  }

  /**
   * Waits for the preferred leaders, as the server does before it reports readiness. After startup,
   * leadership moves back to the preferred brokers, and each transfer stops a group coordinator and
   * discards its consumer positions.
   */
  public void awaitPreferredLeaders() {
    awaitReady();
    assertThatCode(() -> new Readiness(deployment).awaitPreferredLeaders(HangTimeout.DURATION))
        .doesNotThrowAnyException();
    awaitReady();
  }

  /** Waits until the group has a local leader, and returns that leader's reader. */
  static PartitionReader awaitLeaderReader(DataGroup group) {
    return awaitLeaderReplica(group).reader();
  }

  /**
   * Waits until the group has a local leader, and returns that leader's replica. A group is briefly
   * leaderless while leadership moves back to its preferred broker.
   */
  public static LeaderReplica awaitLeaderReplica(DataGroup group) {
    return Awaitility.await().until(group::localLeader, Optional::isPresent).orElseThrow();
  }

  /**
   * Runs a maintenance task repeatedly until the condition holds. One run may not suffice, because
   * such tasks skip groups that currently have no leader.
   */
  public static void repeatUntil(Runnable task, Callable<Boolean> condition) {
    Awaitility.await()
        .until(() -> {
          task.run();
          return condition.call();
        });
  }

  /** Waits until the group has a leader, and returns its broker id. */
  public static int awaitLeader(DataGroup group) {
    return Awaitility.await()
        .until(() -> group.replication().leadership(), Optional::isPresent)
        .orElseThrow()
        .brokerId();
  }

  /** Creates a cluster with default settings. */
  public ClusterDescription createCluster(String name, int brokers) {
    return new Clusters(deployment).create(clusterRequest(name, brokers));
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

  /** Creates a topic with default settings. */
  public TopicDescription createTopic(String name, int partitions) {
    return new Topics(deployment).create(topicRequest(name, partitions));
  }

  public static TopicRequest topicRequest(String name, int partitions) {
    return new TopicRequest(Optional.empty(), name, OptionalInt.of(partitions), config -> config);
  }

  /** Asserts that the result is a success and returns its value. */
  public static <T> T value(ServiceResult<T> result) {
    return switch (result) {
      case ServiceResult.Ok<T>(T value) -> value;
      case ServiceResult.Rejected<T>(ServiceError error) ->
          throw new AssertionError("expected success, but got: " + error);
    };
  }

  /** Asserts that the result is an error and returns that error. */
  public static ServiceError error(ServiceResult<?> result) {
    return switch (result) {
      case ServiceResult.Ok<?>(Object value) ->
          throw new AssertionError("expected an error, but got: " + value);
      case ServiceResult.Rejected<?>(ServiceError error) -> error;
    };
  }

  @Override
  public void close() throws IOException {
    deployment.close();
  }
}
