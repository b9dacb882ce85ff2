package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.directory.identity.ClusterFile.RecoveryState;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.ClusterFiles.ReadResult;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ServiceError;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.admin.Readiness;
import io.ottla.service.admin.verification.CheckCluster;
import io.ottla.service.admin.verification.ClusterCheck;
import io.ottla.state.metadata.Rollback;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests unclean recovery, which rebuilds a group that cannot elect a leader from one surviving
 * replica.
 */
@Execution(ExecutionMode.CONCURRENT)
@Tag("soak")
class GroupRecoveryTest {
  private static final Instant NOW = Instant.parse("2026-11-27T10:00:00Z");
  private static final int GROUP = 1;

  /** Journal size that ensures that the range corrupted by the tests contains events. */
  private static final int MIN_JOURNAL_BYTES = 3_000;

  @TempDir Path temp;

  private final AckedEvents events = new AckedEvents("c1");
  private final Disk disk = new SystemDisk();

  private static DeploymentConfig config(Path data) {
    return TestDeployment.configWithoutCheckpoints(data);
  }

  /**
   * Creates a cluster with events before and after its checkpoints, then crashes all brokers.
   *
   * @return the data directory
   */
  private Path createCrashedCluster(int brokers) throws IOException {
    Path data = Files.createDirectory(temp.resolve("data"));
    try (var deployment = TestDeployment.open(config(data))) {
      deployment.createCluster("c1", brokers);
      deployment.createTopic("t", 3);
      events.publish(deployment, 20);
    }
    try (var deployment = TestDeployment.open(config(data))) {
      deployment.awaitReady();
      // A new term starts a new journal file. Wait for the preferred leader, so that the events are
      // in the file that will be corrupted.
      await().until(() -> leader(deployment).equals(Optional.of(1)));
      do {
        events.publish(deployment, 40);
      } while (usedBytes(Files.readAllBytes(newestJournalFile(data))) < MIN_JOURNAL_BYTES);
      for (int broker = 1; broker <= brokers; broker++) {
        AckedEvents.awaitInSync(deployment, "c1", broker);
      }
      awaitAcksRecorded(deployment, data);
      var clusters = new Clusters(deployment.deployment());
      // Crash broker 1 last, so that it has the entries of the elections caused by the first crash.
      for (int broker = brokers; broker >= 1; broker--) {
        clusters.stopBroker("c1", broker, StopMode.CRASH, Consent.FORCE);
        if (broker == 3) {
          deployment.awaitReady();
        }
      }
    }
    return data;
  }

  /** Recovery counts only the lost entries that a watermark covers, and that is written later. */
  private void awaitAcksRecorded(TestDeployment deployment, Path data) throws IOException {
    UUID id = UUID.fromString(raftDirectory(data, 1).getFileName().toString());
    Cluster cluster = deployment.deployment().onlineClusters().getFirst();
    long commitIndex =
        cluster.brokers().getFirst().raft().orElseThrow().status(GROUP).commitIndex();
    await()
        .until(() ->
            AckWatermarks.read(disk, brokerDirectory(data, 1), id)
                .filter(watermark -> watermark.lastDurable().getIndex() >= commitIndex)
                .isPresent());
  }

  private static Optional<Integer> leader(TestDeployment deployment) {
    return deployment
        .deployment()
        .onlineClusters()
        .getFirst()
        .dataGroup(GROUP)
        .replication()
        .leadership()
        .map(Leadership::brokerId);
  }

  private static Path brokerDirectory(Path data, int id) {
    return data.resolve("c1/broker-" + id);
  }

  private Path raftDirectory(Path data, int broker) throws IOException {
    return raftDirectory(data, broker, GROUP);
  }

  private Path raftDirectory(Path data, int broker, int group) throws IOException {
    if (!(new ClusterFiles(disk, List.of(data)).read("c1")
        instanceof ReadResult.Intact(var file))) {
      throw new AssertionError("no cluster in " + data);
    }
    String id = ClusterLayout.groups(file.identity()).get(group).id().toString();
    return brokerDirectory(data, broker).resolve("raft").resolve(id);
  }

  private void deleteReplica(Path data, int broker, int group) throws IOException {
    disk.deleteTree(raftDirectory(data, broker, group));
    disk.deleteTree(brokerDirectory(data, broker).resolve("checkpoints/" + group));
  }

  /**
   * Deletes the group's replicas on brokers 2 and 3, and zeroes the tail of the journal on broker
   * 1.
   */
  private void damageAllReplicas(Path data) throws IOException {
    for (int broker = 2; broker <= 3; broker++) {
      deleteReplica(data, broker, GROUP);
    }
    Path journal = newestJournalFile(data);
    byte[] bytes = Files.readAllBytes(journal);
    int end = usedBytes(bytes);
    Arrays.fill(bytes, end - 600, end, (byte) 0);
    Files.write(journal, bytes);
  }

  private static int usedBytes(byte[] bytes) {
    int end = bytes.length;
    while (bytes[end - 1] == 0) {
      end--;
    }
    return end;
  }

  private Path newestJournalFile(Path data) throws IOException {
    return disk.list(raftDirectory(data, 1).resolve("current")).stream()
        .filter(path -> path.getFileName().toString().startsWith("log_inprogress"))
        .findFirst()
        .orElseThrow();
  }

  private static void assertNotReady(Path data, String reason) throws IOException {
    try (var deployment = TestDeployment.open(config(data))) {
      var readiness = new Readiness(deployment.deployment());
      await()
          .during(Duration.ofSeconds(3))
          .until(() -> readiness.reasonsNotReady().stream().anyMatch(r -> r.contains(reason)));
    }
  }

  private static List<String> recover(
      Disk disk, Path data, int group, int sourceBroker, boolean execute) throws IOException {
    try (var recovery = OfflineRecovery.open(List.of(data), disk, InstantSource.fixed(NOW))) {
      return recovery.recoverGroup("c1", group, OptionalInt.of(sourceBroker), execute);
    }
  }

  private static List<String> recoverAll(Disk disk, Path data, int sourceBroker, boolean execute)
      throws IOException {
    try (var recovery = OfflineRecovery.open(List.of(data), disk, InstantSource.fixed(NOW))) {
      return recovery.recoverAllGroups("c1", OptionalInt.of(sourceBroker), execute);
    }
  }

  /** Returns the hash and size of each file, by relative path. */
  private static Map<String, String> fingerprints(Path root) throws IOException {
    Map<String, String> files = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path path : paths.toList()) {
        boolean isFile = Files.isRegularFile(path);
        files.put(
            root.relativize(path).toString(),
            isFile ? Arrays.hashCode(Files.readAllBytes(path)) + "/" + Files.size(path) : "");
      }
    }
    return files;
  }

  /** Omits the path, and what a repeated run changes: it records a rollback with a new id. */
  private String normalizedClusterFile(Path data) throws IOException {
    var file = ((ReadResult.Intact) new ClusterFiles(disk, List.of(data)).read("c1")).file();
    var recovery = file.recoveryState().orElse(new RecoveryState(false, 0, List.of()));
    List<Integer> rolledBack =
        recovery.rollbacks().stream().map(Rollback::group).distinct().toList();
    return List.<Object>of(
            file.state(),
            file.identity(),
            file.brokers(),
            recovery.isPending(),
            recovery.skippedTo(),
            rolledBack)
        .toString()
        .replace(data.toRealPath().toString(), "<data>");
  }

  /**
   * Returns fingerprints of the cluster's files that are comparable between runs. Timestamps are
   * removed from quarantine directory names. Ack watermarks are compared by value, because each
   * write changes their sequence number and position in the file.
   */
  private Map<String, String> normalizedState(Path data) throws IOException {
    Path cluster = data.resolve("c1");
    Map<String, String> files = new TreeMap<>();
    fingerprints(cluster)
        .forEach((path, fingerprint) ->
            files.put(path.replaceAll("-\\d{8}T\\d{6}Z-", "-then-"), fingerprint));
    files.remove("cluster.copy");
    files.put("cluster.json", normalizedClusterFile(data));
    for (int broker = 1; broker <= 3; broker++) {
      List<String> watermarks = new ArrayList<>();
      for (int group = 0; group <= 3; group++) {
        UUID id = UUID.fromString(raftDirectory(data, 1, group).getFileName().toString());
        watermarks.add(group + ": " + AckWatermarks.read(disk, brokerDirectory(data, broker), id));
      }
      files.put("broker-%d/acked".formatted(broker), watermarks.toString());
    }
    return files;
  }

  private void assertRecovered(Path data, int brokers, int maxLost) throws IOException {
    try (var deployment = TestDeployment.open(config(data))) {
      deployment.awaitReady();
      events.acceptLoss(deployment, maxLost);
      events.publish(deployment, 15);
      events.awaitAll(deployment);
      for (int broker = 1; broker <= brokers; broker++) {
        AckedEvents.awaitInSync(deployment, "c1", broker);
      }
      ClusterCheck check =
          new CheckCluster(deployment.deployment())
              .check(
                  new CheckCluster.CheckRequest(
                      "c1", Optional.empty(), Optional.empty(), Duration.ofHours(1)));
      assertThat(check.equal()).as("%s", check).isTrue();
      assertThat(check.partitions())
          .isNotEmpty()
          .allMatch(partition -> partition.brokers().size() == brokers);
    }
    try (var deployment = TestDeployment.open(config(data))) {
      deployment.awaitReady();
      events.awaitAll(deployment);
    }
  }

  private static int parseMaxLost(List<String> lines) {
    String line = lines.stream().filter(l -> l.startsWith("DATA LOSS")).findFirst().orElseThrow();
    return Integer.parseInt(line.replaceFirst(".* \\((\\d+) total\\).*", "$1"));
  }

  @Test
  void recoversAllReplicasFromLastSurvivor() throws IOException {
    Path data = createCrashedCluster(3);
    damageAllReplicas(data);
    assertNotReady(data, "group");

    Map<String, String> before = fingerprints(data);
    List<String> plan = recover(disk, data, GROUP, 1, false);
    assertThat(fingerprints(data)).isEqualTo(before);
    int maxLost = parseMaxLost(plan);
    assertThat(maxLost).isPositive();
    assertThat(plan)
        // The survivor cannot list the partitions whose creation it has missed.
        .anyMatch(line -> line.startsWith("Any partition of this group may lose events"))
        .noneMatch(line -> line.contains("Only these"))
        .anyMatch(line -> line.contains("broker 2: ") && line.contains("its journal is missing"));
    assertThat(errorOf(() -> recover(disk, data, GROUP, 2, false)).detail())
        .contains("broker 2 has no data");

    recover(disk, data, GROUP, 1, true);

    assertThat(disk.list(data.resolve("c1")))
        .filteredOn(path -> path.getFileName().toString().startsWith("broker-1.quarantined-0001-"))
        .singleElement()
        .matches(
            path -> path.toString().endsWith("-group-1") && Files.exists(path.resolve("raft")));
    assertRecovered(data, 3, maxLost);
  }

  @Test
  void truncatesOnlyReplicaAtCorruption() throws IOException {
    Path data = createCrashedCluster(1);
    Path journal = newestJournalFile(data);
    byte[] bytes = Files.readAllBytes(journal);
    bytes[usedBytes(bytes) / 2] ^= 0x10;
    Files.write(journal, bytes);
    assertNotReady(data, "group");

    int maxLost = parseMaxLost(recover(disk, data, GROUP, 1, false));
    recover(disk, data, GROUP, 1, true);

    assertRecovered(data, 1, maxLost);
  }

  @Test
  void recoversFromOneOfThreeDisks() throws IOException {
    Path data = createCrashedCluster(3);
    disk.deleteTree(brokerDirectory(data, 2));
    disk.deleteTree(brokerDirectory(data, 3));

    for (int group = 0; group <= 3; group++) {
      assertThat(recover(disk, data, group, 1, true))
          .anyMatch(line -> line.startsWith("DATA LOSS: unknown"));
    }

    assertRecovered(data, 3, 0);
  }

  @Test
  void lossIsUnknownIfTheOnlySurvivorWasStoppedEarlier() throws IOException {
    Instant start = Instant.now().minusSeconds(1);
    Path data = stopThirdBrokerAndPublish();
    disk.deleteTree(brokerDirectory(data, 1));
    disk.deleteTree(brokerDirectory(data, 2));

    List<String> plan = recoverFromNewest(data, false);

    assertThat(plan).noneMatch(line -> line.startsWith("No later entry"));
    assertThat(plan).filteredOn(line -> line.startsWith("DATA LOSS: unknown")).hasSize(4);
    assertThat(plan)
        .filteredOn(line -> line.startsWith("Its last entry from a leader is of 2"))
        .isNotEmpty()
        .allMatch(line -> Instant.parse(line.replaceAll(".* |\\.$", "")).isAfter(start));
  }

  @Test
  void keepsTheNewestReplicaOfEachGroup() throws IOException {
    Path data = stopThirdBrokerAndPublish();
    disk.deleteTree(brokerDirectory(data, 1));
    for (int group = 0; group <= 3; group++) {
      disk.deleteTree(raftDirectory(data, 2, group)); // Its final checkpoints have all events.
    }

    recoverFromNewest(data, true);

    assertRecovered(data, 3, 0);
  }

  /** Returns the data directory of a stopped cluster in which broker 3 lacks the last events. */
  private Path stopThirdBrokerAndPublish() throws IOException {
    Path data = Files.createDirectory(temp.resolve("data"));
    try (var deployment = TestDeployment.open(config(data))) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      events.publish(deployment, 20);
      awaitAllApplied(deployment, 3);
      new Clusters(deployment.deployment()).stopBroker("c1", 3, StopMode.CRASH, Consent.FORCE);
      deployment.awaitReady();
      events.publish(deployment, 20);
      awaitAllApplied(deployment, 2);
    }
    return data;
  }

  private static void awaitAllApplied(TestDeployment deployment, int broker) {
    List<Broker> brokers = deployment.deployment().onlineClusters().getFirst().brokers();
    RaftBroker follower = brokers.get(broker - 1).raft().orElseThrow();
    for (int group = 0; group <= 3; group++) {
      int number = group;
      long committed =
          brokers.stream()
              .flatMap(member -> member.raft().stream())
              .mapToLong(raft -> raft.status(number).commitIndex())
              .max()
              .orElseThrow();
      await().until(() -> follower.status(number).appliedIndex() >= committed);
    }
  }

  private List<String> recoverFromNewest(Path data, boolean execute) throws IOException {
    try (var recovery = OfflineRecovery.open(List.of(data), disk, InstantSource.fixed(NOW))) {
      return recovery.recoverAllGroups("c1", OptionalInt.empty(), execute);
    }
  }

  @Test
  void recoversAllAffectedGroupsInOneRun() throws IOException {
    Path data = createCrashedCluster(3);
    disk.deleteTree(brokerDirectory(data, 2));
    disk.deleteTree(brokerDirectory(data, 3));
    Map<String, String> before = fingerprints(data);

    List<String> plan = recoverAll(disk, data, 1, false);
    assertThat(fingerprints(data)).isEqualTo(before);
    for (int group = 0; group <= 3; group++) {
      assertThat(plan).contains("group " + group + " of cluster c1");
    }
    assertThat(plan.getLast()).contains("with --execute");

    recoverAll(disk, data, 1, true);

    assertThat(recoverAll(disk, data, 1, false))
        .filteredOn(line -> line.contains(": no recovery needed"))
        .hasSize(4);
    assertRecovered(data, 3, 0);
  }

  @Test
  void leavesHealthyAndUnrecoverableGroupsUnchanged() throws IOException {
    Path data = createCrashedCluster(3);
    for (int broker = 2; broker <= 3; broker++) {
      deleteReplica(data, broker, GROUP);
      deleteReplica(data, broker, 3);
    }
    deleteReplica(data, 1, 3);
    Map<String, String> untouched = fingerprints(raftDirectory(data, 1, 2));

    ServiceError error = errorOf(() -> recoverAll(disk, data, 1, true));

    assertThat(error.detail())
        .startsWith("not all groups")
        .contains("group 2 of cluster c1: no recovery needed");
    assertThat(error.detail().substring(error.detail().indexOf("group 3 of cluster c1")))
        .contains("This group is left unchanged");
    assertThat(fingerprints(raftDirectory(data, 1, 2))).isEqualTo(untouched);
    assertThat(list(data.resolve("c1"), "-group-"))
        .isNotEmpty()
        .allMatch(path -> path.toString().endsWith("-group-1"));
  }

  @Test
  void nextRunCompletesInterruptedRecoveryOfAllGroups() throws IOException {
    Path data = createCrashedCluster(3);
    for (int broker = 2; broker <= 3; broker++) {
      deleteReplica(data, broker, GROUP);
      deleteReplica(data, broker, 3);
    }
    Path reference = temp.resolve("reference");
    AckedEvents.copyTree(data, reference);
    var counting = new FailingDisk(Integer.MAX_VALUE);
    recoverAll(counting.disk, reference, 1, true);
    int steps = counting.steps.get();

    for (int step : List.of(steps / 8, steps / 2, steps - 5)) {
      Path interrupted = temp.resolve("cut-" + step);
      AckedEvents.copyTree(data, interrupted);
      var failing = new FailingDisk(step);
      assertThatThrownBy(() -> recoverAll(failing.disk, interrupted, 1, true))
          .hasMessageContaining("power failure");
      if (Files.exists(interrupted.resolve("c1/recovery.json"))) {
        assertThat(errorOf(() -> recoverAll(disk, interrupted, 2, true)).detail())
            .contains("was started but not finished");
      }

      recoverAll(disk, interrupted, 1, true);

      assertThat(normalizedState(interrupted))
          .as("step %d", step)
          .isEqualTo(normalizedState(reference));
    }
    assertRecovered(reference, 3, 0);
  }

  private List<Path> list(Path directory, String infix) throws IOException {
    return disk.list(directory).stream().filter(path -> path.toString().contains(infix)).toList();
  }

  @Test
  void rejectsRecoveryIfNormalStartupCanRepairGroup() throws IOException {
    Path data = createCrashedCluster(3);
    disk.deleteTree(raftDirectory(data, 2));

    assertThat(errorOf(() -> recover(disk, data, GROUP, 1, true)).detail())
        .contains("without data loss");

    assertRecovered(data, 3, 0);
  }

  @Test
  void nextRunCompletesInterruptedRecovery() throws IOException {
    Path data = createCrashedCluster(3);
    damageAllReplicas(data);
    Path reference = temp.resolve("reference");
    AckedEvents.copyTree(data, reference);
    var counting = new FailingDisk(Integer.MAX_VALUE);
    recover(counting.disk, reference, GROUP, 1, true);
    Map<String, String> expected = normalizedState(reference);
    int unfinishedRecoveries = 0;

    for (int step : counting.sampleSteps()) {
      Path interrupted = temp.resolve("cut-" + step);
      AckedEvents.copyTree(data, interrupted);
      var failing = new FailingDisk(step);
      assertThatThrownBy(() -> recover(failing.disk, interrupted, GROUP, 1, true))
          .hasMessageContaining("power failure");
      if (Files.exists(interrupted.resolve("c1/recovery.json"))) {
        unfinishedRecoveries++;
        corruptOneRecoveryFile(interrupted.resolve("c1"), unfinishedRecoveries);
        assertThat(errorOf(() -> recover(disk, interrupted, GROUP, 2, true)).detail())
            .contains("was started but not finished");
        if (unfinishedRecoveries == 12) {
          assertNotReady(interrupted, "the recovery of group 1 from broker 1 was started");
        }
      }
      if (!normalizedState(interrupted).equals(expected)) {
        recover(disk, interrupted, GROUP, 1, true);
      }
      assertThat(normalizedState(interrupted)).as("step %d", step).isEqualTo(expected);
      disk.deleteTree(interrupted);
    }

    assertThat(unfinishedRecoveries).isGreaterThan(12);
    assertRecovered(reference, 3, Integer.MAX_VALUE);
  }

  @Test
  void modifiesNothingIfBothRecoveryFilesAreCorrupt() throws IOException {
    Path data = createCrashedCluster(3);
    damageAllReplicas(data);
    var counting = new FailingDisk(Integer.MAX_VALUE);
    Path reference = temp.resolve("reference");
    AckedEvents.copyTree(data, reference);
    recover(counting.disk, reference, GROUP, 1, true);
    var failing = new FailingDisk(counting.steps.get() - 14);
    assertThatThrownBy(() -> recover(failing.disk, data, GROUP, 1, true))
        .hasMessageContaining("power failure");
    corrupt(data.resolve("c1/recovery.json"));
    corrupt(data.resolve("c1/recovery.copy"));
    Map<String, String> before = fingerprints(data);

    assertThatThrownBy(() -> recover(disk, data, GROUP, 1, true))
        .hasMessageContaining("recovery.json: file is corrupt")
        .hasMessageContaining("recovery.copy: file is corrupt");

    assertThat(fingerprints(data)).isEqualTo(before);
    assertNotReady(data, "recovery.json: file is corrupt");
  }

  /** Corrupts one copy of the recovery file if both exist, alternating between them. */
  private static void corruptOneRecoveryFile(Path cluster, int iteration) throws IOException {
    Path copy = cluster.resolve("recovery.copy");
    if (Files.exists(copy)) {
      corrupt(iteration % 2 == 0 ? copy : cluster.resolve("recovery.json"));
    }
  }

  private static void corrupt(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 1;
    Files.write(file, bytes);
  }

  /** A disk on which the given mutating operation (a step) and all later ones fail. */
  private static final class FailingDisk {
    private static final Set<FaultInjectingDisk.Operation> MUTATIONS =
        Set.of(
            FaultInjectingDisk.Operation.CREATE,
            FaultInjectingDisk.Operation.WRITE,
            FaultInjectingDisk.Operation.FORCE,
            FaultInjectingDisk.Operation.RENAME_OR_MKDIR);

    private static final int SAMPLES_AFTER_MARKER = 16;

    /**
     * Number of final steps that are all sampled. They include the writes of the ack watermarks.
     */
    private static final int FINAL_STEPS = 14;

    final FaultInjectingDisk disk = new FaultInjectingDisk();
    final AtomicInteger steps = new AtomicInteger();

    private volatile int markerStep;

    FailingDisk(int failAt) {
      disk.setFault((operation, path) -> {
        if (MUTATIONS.contains(operation) && steps.incrementAndGet() >= failAt) {
          throw new IOException("power failure during " + operation + " of " + path);
        }
        if (operation == FaultInjectingDisk.Operation.WRITE && path.endsWith("recovery.json")) {
          markerStep = steps.get();
        }
      });
    }

    /**
     * Returns the steps at which to inject a failure: a few before the marker {@code recovery.json}
     * is written, evenly spaced ones after that, and all final steps.
     */
    List<Integer> sampleSteps() {
      List<Integer> samples = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        samples.add(1 + i * markerStep / 4);
      }
      int stepsAfterMarker = steps.get() - markerStep;
      for (int i = 1; i <= SAMPLES_AFTER_MARKER; i++) {
        samples.add(
            markerStep + Math.max(i, (int) ((long) i * stepsAfterMarker / SAMPLES_AFTER_MARKER)));
      }
      for (int i = 0; i < FINAL_STEPS; i++) {
        samples.add(steps.get() - i);
      }
      return samples.stream().filter(step -> step <= steps.get()).distinct().toList();
    }
  }
}
