package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests fencing with three nodes and copies of their disks. There is no network: each test controls
 * which statuses a node receives.
 */
class IncarnationTrackerTest {
  private static final Path DATA_DIRECTORY = Path.of("/data").toAbsolutePath();
  private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private long nowNanos;
  private NodeProcess first;
  private NodeProcess second;
  private NodeProcess third;

  /** A simulated node process and its disk. */
  private final class NodeProcess {
    final SimulatedDisk disk;
    final IncarnationTracker tracker;
    NodeFile file;

    NodeProcess(SimulatedDisk disk) throws IOException {
      this.disk = disk;
      NodeFiles files = new NodeFiles(disk, DATA_DIRECTORY);
      tracker = new IncarnationTracker(files, nowNanos);
      file = tracker.update(files.open(), List.of(), nowNanos);
    }

    /**
     * Starts another process on a copy of the disk, in the state that a power failure would leave.
     */
    NodeProcess startFromCopy(Random random) throws IOException {
      SimulatedDisk diskCopy = disk.fork();
      diskCopy.powerCycle(random);
      return new NodeProcess(diskCopy);
    }

    NodeProcess startFromCopy() throws IOException {
      return startFromCopy(new Random(1));
    }

    NodeStatus status() {
      return new NodeStatus(
          file.uuid(),
          file.deploymentId(),
          file.nodes(),
          file.replaced(),
          file.incarnations(),
          List.of(),
          List.of(),
          List.of(),
          "",
          /* requiresAuthentication= */ false,
          /* safeMode= */ false,
          Build.CURRENT,
          QuorumStatus.NONE,
          MigrationStatus.NONE,
          BrokersStatus.NONE);
    }

    void receive(List<NodeStatus> statuses) {
      file = tracker.update(file, statuses, nowNanos);
    }

    boolean isFenced() {
      return file.incarnations().stale();
    }

    private boolean accepts(NodeProcess other) {
      Optional<UUID> runId = Optional.of(other.file.incarnations().current().incarnationId());
      return !isFenced() && file.incarnations().incarnationOf(other.file.uuid()).equals(runId);
    }

    boolean isConnectedTo(NodeProcess other) {
      return accepts(other) && other.accepts(this);
    }
  }

  @BeforeEach
  void bootstrap() throws IOException {
    List<SimulatedDisk> disks = new ArrayList<>();
    List<UUID> nodes = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      SimulatedDisk disk = new SimulatedDisk();
      disk.createDirectoriesDurably(DATA_DIRECTORY);
      disks.add(disk);
      nodes.add(new NodeFiles(disk, DATA_DIRECTORY).open().uuid());
    }
    UUID deployment = UUID.randomUUID();
    for (SimulatedDisk disk : disks) {
      NodeFiles files = new NodeFiles(disk, DATA_DIRECTORY);
      files.write(files.open().memberOf(deployment, nodes, List.of()));
    }
    first = new NodeProcess(disks.get(0));
    second = new NodeProcess(disks.get(1));
    third = new NodeProcess(disks.get(2));
    exchangeStatuses(first, second, third);
  }

  /**
   * Delivers the same snapshot of statuses to all given processes, in reverse order to every second
   * one.
   */
  private void step(NodeProcess... processes) {
    nowNanos += STEP_NANOS;
    List<NodeStatus> statuses = List.of(processes).stream().map(NodeProcess::status).toList();
    for (int i = 0; i < processes.length; i++) {
      processes[i].receive(i % 2 == 0 ? statuses : statuses.reversed());
    }
  }

  private void runFor(long nanos, NodeProcess... processes) {
    for (long elapsedNanos = 0; elapsedNanos < nanos; elapsedNanos += STEP_NANOS) {
      step(processes);
    }
  }

  private void exchangeStatuses(NodeProcess... processes) {
    runFor(IncarnationTracker.ADMISSION_WAIT_NANOS + 3 * STEP_NANOS, processes);
  }

  @Test
  void peersAcceptSameCloneWhenTwoStartConcurrently() throws IOException {
    NodeProcess copyA = third.startFromCopy();
    NodeProcess copyB = third.startFromCopy();

    exchangeStatuses(first, second, copyA, copyB);

    NodeProcess accepted = copyA.isFenced() ? copyB : copyA;
    assertThat(copyA.isFenced()).isNotEqualTo(copyB.isFenced());
    assertThat(List.of(first, second)).allMatch(accepted::isConnectedTo);
  }

  @Test
  void cloneNeverDisplacesRunningNode() throws IOException {
    NodeProcess copy = third.startFromCopy();

    for (long elapsedNanos = 0;
        elapsedNanos < 2 * IncarnationTracker.HEARTBEAT_INTERVAL_NANOS;
        elapsedNanos += STEP_NANOS) {
      step(first, second, third, copy);
      assertThat(List.of(first, second)).allMatch(third::isConnectedTo);
    }

    assertThat(copy.isFenced()).isTrue();
  }

  @Test
  void heartbeatCounterExposesStaleImageAfterPowerFailureOfAllNodes() throws IOException {
    SimulatedDisk image = third.disk.fork();
    runFor(2 * IncarnationTracker.HEARTBEAT_INTERVAL_NANOS + STEP_NANOS, first, second, third);
    NodeProcess peer = first.startFromCopy();
    NodeProcess stale = new NodeProcess(image);

    exchangeStatuses(peer, stale);

    assertThat(stale.isFenced()).isTrue();
    assertThat(peer.accepts(stale)).isFalse();
  }

  @Test
  void staleCopyStaysFencedAfterRepeatedRestarts() throws IOException {
    NodeProcess stale = third.startFromCopy().startFromCopy().startFromCopy();
    exchangeStatuses(first, second, third.startFromCopy());

    exchangeStatuses(first, stale);
    for (int i = 0; i < 40; i++) {
      stale = stale.startFromCopy();
    }

    assertThat(stale.isFenced()).isTrue();
  }

  @Test
  void rejoiningNodeWaitsForStatusesBeforeAcceptingIncarnation() throws IOException {
    NodeProcess stale = third.startFromCopy();
    NodeProcess current = third.startFromCopy();
    exchangeStatuses(first, current);
    NodeProcess rejoining = second.startFromCopy();

    runFor(IncarnationTracker.ADMISSION_WAIT_NANOS / 2, rejoining, stale);
    exchangeStatuses(rejoining, stale, current);

    assertThat(stale.isFenced()).isTrue();
    assertThat(rejoining.isConnectedTo(current)).isTrue();
  }

  /**
   * Until the two peers exchange statuses, each pair looks like a deployment with one node down.
   */
  @Test
  void fencesBothClonesIfDifferentPeersAcceptedThem() throws IOException {
    NodeProcess copyA = third.startFromCopy();
    NodeProcess copyB = third.startFromCopy().startFromCopy();
    exchangeStatuses(first, copyA);
    exchangeStatuses(second, copyB);
    assertThat(first.isConnectedTo(copyA) && second.isConnectedTo(copyB)).isTrue();

    exchangeStatuses(first, second, copyA, copyB);

    assertThat(List.of(copyA, copyB)).allMatch(NodeProcess::isFenced);
    assertThat(first.isConnectedTo(second)).isTrue();
  }

  @Test
  void acceptsNodeThatRestartedManyTimesWhilePeerWasDown() throws IOException {
    for (int i = 0; i < 40; i++) {
      third = third.startFromCopy();
    }

    exchangeStatuses(first, third);

    assertThat(first.isConnectedTo(third)).isTrue();
  }

  /** The two replaced nodes are a majority of the old members, and outlive the report. */
  @Test
  void replacedNodesStayFencedOnceTheyHaveHeardOfIt() throws IOException {
    NodeProcess replacement = first.startFromCopy();
    List<UUID> members = List.of(UUID.randomUUID(), UUID.randomUUID(), third.file.uuid());
    replacement.file = third.file.memberOf(third.file.deploymentId(), members, List.of(1, 2));

    first.receive(List.of(replacement.status()));
    first = first.startFromCopy();
    exchangeStatuses(first, second);

    assertThat(first.isFenced()).isTrue();
    assertThat(second.isConnectedTo(first)).isFalse();
  }

  @Test
  void unwritableDiskFencesNoNode() throws IOException {
    third.disk.failPowerAfter(0);
    first = first.startFromCopy();

    runFor(2 * IncarnationTracker.HEARTBEAT_INTERVAL_NANOS, first, third);

    assertThat(first.isConnectedTo(third)).isTrue();
    third = third.startFromCopy();
    exchangeStatuses(first, third);
    assertThat(first.isConnectedTo(third)).isTrue();
  }

  /** Power fails at arbitrary points of a write, and statuses are delayed or dropped. */
  @Test
  void neverFencesNodeWhoseDiskWasNotCopied() throws IOException {
    long seed = Seeds.current();
    Random random = new Random(seed);
    NodeProcess[] nodes = {first, second, third};
    List<NodeStatus> statuses =
        new ArrayList<>(List.of(first.status(), second.status(), third.status()));
    for (int step = 0; step < 1_500; step++) {
      nowNanos += STEP_NANOS;
      int index = random.nextInt(nodes.length);
      switch (random.nextInt(12)) {
        case 0 -> nodes[index] = restartWithPowerFailure(nodes[index], random);
        case 1 -> nodes[index].disk.failPowerAfter(random.nextInt(20));
        case 2, 3, 4, 5 -> statuses.set(index, nodes[index].status());
        default ->
            nodes[index].receive(statuses.stream().filter(_ -> random.nextInt(3) > 0).toList());
      }
      assertThat(nodes).as("seed=%d step=%d", seed, step).noneMatch(NodeProcess::isFenced);
    }

    int offline = random.nextInt(nodes.length);
    exchangeStatuses(nodes[(offline + 1) % 3], nodes[(offline + 2) % 3]);
    assertThat(nodes[(offline + 1) % 3].isConnectedTo(nodes[(offline + 2) % 3]))
        .as("seed=%d", seed)
        .isTrue();
  }

  private NodeProcess restartWithPowerFailure(NodeProcess previous, Random random)
      throws IOException {
    SimulatedDisk disk = previous.disk.fork();
    disk.powerCycle(random);
    disk.failPowerAfter(random.nextInt(30));
    try {
      var _ = new NodeProcess(disk);
    } catch (IOException e) {
      // Expected: power failed while the node file was being read or repaired.
    }
    disk.powerCycle(random);
    return new NodeProcess(disk);
  }
}
