package io.ottla.cluster.directory.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.disk.SimulatedDisk.PowerFailureException;
import io.ottla.platform.time.GuardedClock;
import io.ottla.platform.time.GuardedClock.TimeSource;
import io.ottla.replication.api.GroupSpec;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.state.metadata.Precedence;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Tests identity checks, quarantine and adoption of broker directories, on a simulated disk that
 * loses unsynced writes.
 */
class BrokerDirectoriesTest {
  private static final Path DATA = Path.of("/data");
  private static final UUID CLUSTER = new UUID(1, 1);

  private SimulatedDisk disk = new SimulatedDisk();
  private final ManualClock time = new ManualClock();
  private GuardedClock clock = GuardedClock.start(time, Optional.empty());

  /** A wall clock and a monotonic clock that only the test changes. */
  private static final class ManualClock implements TimeSource {
    private Instant wall = Instant.parse("2026-11-26T12:00:00Z");
    private long nanos;

    @Override
    public Instant instant() {
      return wall;
    }

    @Override
    public long nanoTime() {
      return nanos;
    }

    void advance(Duration duration) {
      wall = wall.plus(duration);
      nanos += duration.toNanos();
    }
  }

  private static ClusterIdentity identity(int brokerCount) {
    List<BrokerIdentity> identities = new ArrayList<>();
    for (int id = 1; id <= brokerCount; id++) {
      identities.add(new BrokerIdentity(id, "127.0.0.1", 8080, 0));
    }
    return new ClusterIdentity(
        CLUSTER,
        0,
        "c1",
        "c1",
        3,
        168,
        new UUID(2, 2),
        identities,
        0,
        false,
        List.of(),
        Optional.empty(),
        Precedence.FIRST);
  }

  private static List<GroupSpec> groups(int brokerCount) {
    List<Integer> brokerIds = new ArrayList<>();
    for (int id = 1; id <= brokerCount; id++) {
      brokerIds.add(id);
    }
    return List.of(new GroupSpec(0, new UUID(3, 0), brokerIds, 1));
  }

  private BrokerDirectories newDirectories(ClusterFile file) {
    return new BrokerDirectories(
        new BrokerStorage(disk, clock, List.of(DATA)),
        file,
        groups(file.identity().brokers().size()));
  }

  private BrokerDirectories createCluster(int brokerCount) throws IOException {
    BrokerDirectories directories =
        newDirectories(ClusterFile.creating(identity(brokerCount), KafkaPorts.NONE));
    disk.createDirectories(DATA);
    disk.forceDirectory(Path.of("/"));
    directories.markCreating();
    directories.create(_ -> true, false);
    for (int id = 1; id <= brokerCount; id++) {
      assertThat(directories.prepare(id, Set.of())).isFalse();
      createRaftDirectory(id);
    }
    directories.markReady();
    return directories;
  }

  /** Creates the Raft group directory that a running broker would create. */
  private void createRaftDirectory(int id) throws IOException {
    Path raft = brokerPath(id).resolve("raft");
    disk.createDirectories(raft.resolve(new UUID(3, 0).toString()));
    disk.forceDirectory(raft);
    disk.forceDirectory(brokerPath(id));
  }

  private static Path brokerPath(int id) {
    return DATA.resolve("c1/broker-" + id);
  }

  private BrokerDirectories reopen() throws IOException {
    var copies = new ClusterFiles(disk, List.of(DATA)).read("c1");
    BrokerDirectories directories =
        newDirectories(((ClusterFiles.ReadResult.Intact) copies).file());
    directories.open();
    return directories;
  }

  @Test
  void persistsKafkaPort() throws IOException {
    BrokerDirectories directories = createCluster(1);
    assertThat(directories.kafkaPort()).isEqualTo(KafkaPorts.NONE);

    directories.setKafkaPort(9192);
    assertThat(reopen().kafkaPort()).isEqualTo(9192);
  }

  @Test
  void acceptsDirectoryOfBrokerThatMissedManyRestarts() throws IOException {
    createCluster(3);
    for (int start = 0; start < 5; start++) {
      var file =
          ((ClusterFiles.ReadResult.Intact) new ClusterFiles(disk, List.of(DATA)).read("c1"));
      BrokerDirectories directories = newDirectories(file.file());
      assertThat(directories.prepare(1, Set.of())).isTrue();
      assertThat(directories.prepare(3, Set.of())).isTrue();
    }

    BrokerDirectories directories = reopen();

    assertThat(directories.prepare(2, Set.of())).isTrue();
    assertThat(directories.listQuarantined()).isEmpty();
  }

  @Test
  void quarantinesDirectoryThatPredatesBrokerRecreation() throws IOException {
    createCluster(3);
    disk.rename(brokerPath(2), DATA.resolve("unmounted"));
    reopen();
    disk.rename(brokerPath(2), DATA.resolve("second"));
    disk.rename(DATA.resolve("unmounted"), brokerPath(2));

    BrokerDirectories directories = reopen();

    assertThat(directories.prepare(2, Set.of())).isTrue();
    assertThat(directories.listQuarantined())
        .singleElement()
        .matches(directory -> directory.reason().equals("replaced"));
    assertThat(disk.list(brokerPath(2).resolve("raft"))).isEmpty();
  }

  @Test
  void rejectsDirectoryOfAnotherBroker() throws IOException {
    createCluster(3);
    disk.rename(brokerPath(1), DATA.resolve("one"));
    disk.rename(brokerPath(2), brokerPath(1));
    disk.rename(DATA.resolve("one"), brokerPath(2));

    BrokerDirectories directories = reopen();

    for (int id = 1; id <= 2; id++) {
      int broker = id;
      assertThatThrownBy(() -> directories.prepare(broker, Set.of()))
          .isInstanceOf(BrokerDirectoryException.class)
          .hasMessageContaining("other-broker");
    }
    assertThat(directories.prepare(3, Set.of())).isTrue();
    assertThat(directories.listQuarantined()).isEmpty();
  }

  /** Simulates a process restart: the new clock starts from the previous clock's history. */
  private void restartClock() {
    clock = GuardedClock.start(time, Optional.of(clock.history()));
  }

  /**
   * Deletes the identity files of broker 2 and reopens the cluster. Because the other brokers are
   * intact, its directory is quarantined and recreated.
   */
  private void quarantineBroker2() throws IOException {
    disk.deleteTree(brokerPath(2).resolve("broker.json"));
    disk.deleteTree(brokerPath(2).resolve("broker.copy"));
    reopen();
    createRaftDirectory(2);
  }

  private static List<Path> quarantinedPaths(BrokerDirectories directories) throws IOException {
    return directories.listQuarantined().stream().map(QuarantinedDirectory::path).toList();
  }

  @Test
  void keepsNewestQuarantinedDirectoriesAndDeletesOlderOnesAfterAWeek() throws IOException {
    createCluster(3);
    for (int i = 0; i < 5; i++) {
      time.advance(Duration.ofHours(1));
      quarantineBroker2();
    }
    List<Path> all = quarantinedPaths(reopen());
    assertThat(all).hasSize(5);

    time.advance(Duration.ofDays(8));

    assertThat(quarantinedPaths(reopen()))
        .isEqualTo(all.subList(2, 5))
        .hasSize(Quarantine.MIN_RETAINED);
  }

  @Test
  void clockResetDoesNotReorderQuarantinedDirectories() throws IOException {
    createCluster(3);
    for (int i = 0; i < Quarantine.MIN_RETAINED; i++) {
      quarantineBroker2();
    }
    List<Path> before = quarantinedPaths(reopen());
    time.wall = Instant.parse("1970-01-01T00:05:00Z");
    restartClock();
    quarantineBroker2();

    List<Path> after = quarantinedPaths(reopen());

    assertThat(after).hasSize(Quarantine.MIN_RETAINED + 1).startsWith(before.toArray(Path[]::new));
    assertThat(after.getLast()).isNotIn(before);
  }

  @Test
  void forwardClockJumpDeletesNoQuarantinedDirectory() throws IOException {
    createCluster(3);
    for (int i = 0; i < 5; i++) {
      quarantineBroker2();
    }
    List<Path> before = quarantinedPaths(reopen());
    time.wall = time.wall.plus(Duration.ofDays(365));

    assertThat(quarantinedPaths(reopen()))
        .as("clock changed while the server was running")
        .isEqualTo(before);
    restartClock();
    assertThat(quarantinedPaths(reopen()))
        .as("clock changed while the server was stopped")
        .isEqualTo(before);
  }

  @Test
  void ignoresQuarantineDirectoryWithoutSequenceNumber() throws IOException {
    createCluster(3);
    for (int month = 1; month <= 5; month++) {
      disk.createDirectories(
          DATA.resolve("c1/broker-2.quarantined-20260%d01T000000Z-older-copy".formatted(month)));
    }
    quarantineBroker2();
    time.advance(Duration.ofDays(8));

    List<QuarantinedDirectory> quarantined = reopen().listQuarantined();

    assertThat(quarantined).hasSize(1);
    assertThat(disk.list(DATA.resolve("c1")))
        .filteredOn(path -> path.toString().endsWith("older-copy"))
        .hasSize(5);
    assertThat(quarantined.getLast().reason()).isEqualTo("no-identity");
  }

  @Test
  void operatorCanAdoptStaleCopyOfOnlyBroker() throws IOException {
    createCluster(1);
    makeStale(1);
    BrokerDirectories directories = reopen();
    assertThatThrownBy(() -> directories.prepare(1, Set.of())).hasMessageContaining("older-copy");

    assertThat(adoption().validate(1, brokerPath(1))).isEmpty();
    adoption().adopt(1, brokerPath(1));

    BrokerDirectories after = reopen();
    assertThat(after.prepare(1, Set.of())).isTrue();
    assertThat(after.listQuarantined()).isEmpty();
    assertThat(disk.list(brokerPath(1).resolve("raft"))).hasSize(1);
  }

  @Test
  void adoptingQuarantinedDirectoryQuarantinesCurrentOne() throws IOException {
    createCluster(1);
    Path quarantined = DATA.resolve("c1/broker-1.quarantined-0001-20260101T000000Z-no-identity");
    disk.rename(brokerPath(1), quarantined);
    disk.createDirectories(brokerPath(1).resolve("topics/stray"));
    disk.open(quarantined.resolve("mark"), Disk.OpenMode.CREATE).close();

    adoption().adopt(1, quarantined);

    BrokerDirectories after = reopen();
    assertThat(after.prepare(1, Set.of())).isTrue();
    assertThat(disk.exists(brokerPath(1).resolve("mark"))).isTrue();
    assertThat(after.listQuarantined())
        .singleElement()
        .matches(directory -> directory.reason().equals("replaced"));
  }

  @Test
  void rejectsAdoptionOfCurrentOrRebuildableDirectory() throws IOException {
    createCluster(3);
    makeStale(2);

    assertThat(adoption().validate(2, brokerPath(2)).orElseThrow())
        .contains("from the other brokers");
    assertThat(adoption().validate(1, brokerPath(1)).orElseThrow())
        .contains("already has a valid directory");
    assertThat(adoption().report()).anyMatch(line -> line.contains("older-copy"));
  }

  private DirectoryAdoption adoption() throws IOException {
    var copies = (ClusterFiles.ReadResult.Intact) new ClusterFiles(disk, List.of(DATA)).read("c1");
    return new DirectoryAdoption(
        new BrokerStorage(disk, clock, List.of(DATA)),
        copies.file(),
        groups(copies.file().identity().brokers().size()));
  }

  /** Reopens the cluster, then restores the broker's identity files from before that startup. */
  private void makeStale(int id) throws IOException {
    byte[] staleBytes = disk.readAll(brokerPath(id).resolve("broker.json"));
    reopen();
    for (String name : List.of("broker.json", "broker.copy")) {
      disk.writeDurably(brokerPath(id).resolve(name), staleBytes);
    }
  }

  /** Repeated power failures during startup must not make a valid directory appear stale. */
  @Test
  void powerFailureDuringStartupQuarantinesNoDirectory() throws IOException {
    long seed = Seeds.current();
    Random random = new Random(seed);
    for (int run = 0; run < TestScale.of(20, 50); run++) {
      disk = new SimulatedDisk();
      createCluster(3);
      for (int failure = 0; failure < 3; failure++) {
        disk.failPowerAfter(random.nextInt(120));
        try {
          reopen();
        } catch (PowerFailureException e) {
          // Expected: the next startup recovers.
        }
        disk.powerCycle(random);
      }

      BrokerDirectories directories = reopen();

      for (int id = 1; id <= 3; id++) {
        assertThat(directories.prepare(id, Set.of())).as("seed %d run %d", seed, run).isTrue();
        assertThat(disk.list(brokerPath(id).resolve("raft")))
            .as("seed %d run %d broker %d", seed, run, id)
            .hasSize(1);
      }
      assertThat(directories.listQuarantined()).as("seed %d run %d", seed, run).isEmpty();
    }
  }

  /** The directory that is being replaced must never be mistaken for its replacement. */
  @Test
  void powerFailureDuringBrokerRecreationStillQuarantinesOldDirectory() throws IOException {
    long seed = Seeds.current();
    Random random = new Random(seed);
    for (int run = 0; run < TestScale.of(20, 50); run++) {
      disk = new SimulatedDisk();
      createCluster(3);
      Disk.OpenMode create = Disk.OpenMode.CREATE;
      try (var marker = disk.open(brokerPath(2).resolve("raft/mark"), create)) {
        marker.force();
      }
      disk.forceDirectory(brokerPath(2).resolve("raft"));
      for (String name : List.of("broker.json", "broker.copy")) {
        disk.delete(brokerPath(2).resolve(name));
      }
      disk.forceDirectory(brokerPath(2));
      disk.failPowerAfter(random.nextInt(120));
      try {
        reopen();
      } catch (PowerFailureException e) {
        // Expected: the next startup recovers.
      }
      disk.powerCycle(random);

      BrokerDirectories directories = reopen();

      assertThat(directories.prepare(2, Set.of())).isTrue();
      assertThat(disk.exists(brokerPath(2).resolve("raft/mark")))
          .as("seed %d run %d", seed, run)
          .isFalse();
      assertThat(directories.listQuarantined())
          .as("seed %d run %d", seed, run)
          .singleElement()
          .matches(directory -> containsMarker(directory.path()));
    }
  }

  private boolean containsMarker(Path quarantined) {
    try {
      return disk.exists(quarantined.resolve("raft/mark"));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
