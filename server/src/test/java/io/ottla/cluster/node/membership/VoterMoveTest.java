package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.NodeCapacity;
import io.ottla.cluster.node.placement.TopologyCommand.DrainNode;
import io.ottla.driver.FreePorts;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.HookedDisk;
import io.ottla.replication.api.ReplicationSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Drains the controller of four nodes in one JVM, and loses one node with its disk at each step of
 * the voter's move. The quorum must commit while that node stays away, and have three voters again
 * after its replacement.
 */
class VoterMoveTest {
  private static final int TARGET = 4;
  private static final String TOKENS_BEFORE = "before";

  @TempDir private Path directory;

  private final Map<Integer, Nodes> nodes = new ConcurrentHashMap<>();
  private final List<String> addresses = new ArrayList<>();
  private volatile @Nullable Step blockedStep;
  private volatile boolean hasReachedStep;
  private int source;

  /** Every disk operation on this path or below it fails. */
  private volatile Path failingPath = Path.of("none");

  /** A step of the move, identified by a disk operation. */
  enum Step {
    COPY("createDirectories", "\\.nodes-\\d+.*"),
    RELEASE("rename", "\\.nodes"),
    START("createDirectories", "\\.nodes-\\d+");

    private final String operation;
    private final String fileName;

    Step(String operation, String fileName) {
      this.operation = operation;
      this.fileName = fileName;
    }
  }

  @BeforeEach
  void bootstrap() throws Exception {
    FreePorts.find(TARGET).forEach(port -> addresses.add("127.0.0.1:" + port));
    addresses.sort(null); // node ids follow this order
    startAll(List.of(1, 2, 3));
    startAll(List.of(TARGET));
    awaitThreeVoters();
    commitTokens("", TOKENS_BEFORE);
    source = controller();
  }

  @AfterEach
  void close() throws IOException {
    for (Nodes node : nodes.values()) {
      node.close();
    }
  }

  @Test
  @Tag("merge")
  void quorumSurvivesLossOfAnotherVoterBeforeTheCopy() throws Exception {
    loseAnotherVoterAt(Step.COPY);
  }

  @Tag("soak")
  @ParameterizedTest
  @EnumSource(names = {"RELEASE", "START"})
  void quorumSurvivesLossOfAnotherVoterAfterTheCopy(Step step) throws Exception {
    loseAnotherVoterAt(step);
  }

  @Tag("soak")
  @Test
  void controllerTransfersLeadershipToAVoterThatAcceptsIt() throws Exception {
    List<Integer> others = Stream.of(1, 2, 3).filter(node -> node != source).toList();
    AtomicInteger reports = new AtomicInteger();
    nodes
        .get(others.getFirst())
        .quorum()
        .setCanServe(() -> {
          reports.incrementAndGet();
          return false;
        });
    eventually(() -> reports.get() > 10); // Both peers have received one of these reports.

    drainUntil(Step.COPY);

    assertThat(controller()).isEqualTo(others.getLast());
  }

  @Tag("soak")
  @Test
  void failedVoterFollowsTheViewAndRestartsOnceItsDiskWorks() throws Exception {
    int follower = source % 3 + 1;
    failingPath = dataDirectory(follower).resolve(".nodes");
    commitTokens(TOKENS_BEFORE, "fails the journal");
    eventually(() -> !nodes.get(source).quorum().hasInSyncVoter(follower));
    commitTokens("fails the journal", "during the fault");
    long index = nodes.get(controller()).quorum().view().appliedIndex();
    eventually(() -> nodes.get(follower).quorum().view().appliedIndex() >= index);

    failingPath = Path.of("none");

    awaitThreeVoters();
    lose(source);
    commitTokens("during the fault", "with the restarted voter");
  }

  private void loseAnotherVoterAt(Step step) throws Exception {
    drainUntil(step);
    int victim = controller();

    lose(victim);

    commitTokens(TOKENS_BEFORE, "during the fault");
    eventually(() -> !anyNode().quorum().hasInSyncVoter(victim));
    assertThat(anyNode().quorum().hasVoter(victim)).isTrue();
    replace(victim);
    awaitDrained();
  }

  @Tag("soak")
  @ParameterizedTest
  @EnumSource
  void quorumRepairsItselfAfterLossOfTheSource(Step step) throws Exception {
    drainUntil(step);

    lose(source);

    commitTokens(TOKENS_BEFORE, "during the fault");
    awaitDrained();
  }

  @Tag("soak")
  @ParameterizedTest
  @EnumSource
  void quorumRepairsItselfAfterLossOfTheTarget(Step step) throws Exception {
    drainUntil(step);

    lose(TARGET);

    commitTokens(TOKENS_BEFORE, "during the fault");
    awaitThreeVoters();
    replace(TARGET);
    awaitDrained();
  }

  @Tag("soak")
  @Test
  void abortedMoveResumesWithTheDirectoryOfTheSource() throws Exception {
    Object original = voterDirectoryKey(source);
    drainUntil(Step.COPY);

    // The source skips the view before the abort.
    failingPath = dataDirectory(source);
    commitTokens(TOKENS_BEFORE, "skipped");
    lose(TARGET);
    ControllerQuorum quorum = nodes.get(controller()).quorum();
    eventually(() -> !quorum.hasVoter(TARGET));
    failingPath = Path.of("none");

    eventually(() -> nodes.get(source).quorum().hasInSyncVoter(source));
    assertThat(voterDirectoryKey(source)).isEqualTo(original);
    lose(source % 3 + 1);
    commitTokens("skipped", "with the resumed voter");
  }

  @Tag("soak")
  @Test
  void targetKeepsItsCopyIfTheSourceIsLostBeforeTheRelease() throws Exception {
    drainUntil(Step.RELEASE);
    eventually(() -> nodes.get(TARGET).quorum().hasVoter(TARGET));
    Object copy = voterDirectoryKey(TARGET);

    lose(source);

    awaitDrained();
    assertThat(voterDirectoryKey(TARGET)).isEqualTo(copy);
  }

  /** Returns the identity of the moved voter's directory on a node, which a rename preserves. */
  private Object voterDirectoryKey(int node) throws IOException {
    BrokerName voter = new BrokerName(BrokerName.VOTERS, source);
    long sinceIndex = nodes.get(node).quorum().view().topology().assignment(voter).sinceIndex();
    Path path = new VoterDirectories(new SystemDisk(), dataDirectory(node)).path(sinceIndex);
    return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
  }

  @Tag("soak")
  @ParameterizedTest
  @EnumSource
  void moveResumesWithoutQuorumAfterAllNodesRestart(Step step) throws Exception {
    drainUntil(step);
    int victim = controller();
    close();
    nodes.remove(victim);
    blockedStep = null;

    startAll(List.copyOf(nodes.keySet()));

    commitTokens(TOKENS_BEFORE, "during the fault");
  }

  @Tag("soak")
  @Test
  void replacedTargetDoesNotWaitForTheReleasedDirectory() throws Exception {
    drainUntil(Step.START);

    lose(TARGET);
    replace(TARGET);

    awaitDrained();
  }

  /** Drains the source, and makes the given step fail until a node is lost. */
  private void drainUntil(Step step) throws IOException, InterruptedException {
    blockedStep = step;
    anyNode().controllerClient().changeTopology(new DrainNode(source, true));
    BrokerName voter = new BrokerName(BrokerName.VOTERS, source);
    eventually(() -> hasReachedStep);
    eventually(
        () -> nodes.get(source).quorum().view().topology().assignment(voter).node() == TARGET);
  }

  private void beforeDiskOperation(String operation, Path path) throws IOException {
    if (path.startsWith(failingPath)) {
      throw new IOException("No space left on device");
    }
    Step step = blockedStep;
    if (step != null
        && step.operation.equals(operation)
        && path.getFileName().toString().matches(step.fileName)) {
      hasReachedStep = true;
      throw new IOException("blocked by the test");
    }
  }

  private void lose(int node) throws IOException {
    nodes.remove(node).close();
    new SystemDisk().deleteTree(dataDirectory(node));
    blockedStep = null;
  }

  private void replace(int node) throws Exception {
    Nodes survivor = anyNode();
    Future<Nodes> starting = start(node);
    eventually(() -> !survivor.members().waitingToJoin().isEmpty());
    survivor.controllerClient().replaceNode(node, Optional.empty());
    nodes.put(node, starting.get());
  }

  /** Commits a compare-and-set, which also shows that the previous commit was not lost. */
  private void commitTokens(String expected, String updated) throws Exception {
    nodes.get(controller()).controllerClient().replicateTokens(expected, updated);
  }

  /** Waits for a controller that a majority confirms, and returns its id. */
  private int controller() {
    return Awaitility.await("a controller")
        .until(this::findController, Optional::isPresent)
        .orElseThrow();
  }

  private Optional<Integer> findController() throws InterruptedException {
    for (Nodes node : nodes.values()) {
      if (node.quorum().isController() && node.quorum().confirmLeadership(Duration.ofSeconds(1))) {
        return Optional.of(node.members().id());
      }
    }
    return Optional.empty();
  }

  private void awaitThreeVoters() {
    eventually(
        () -> nodes.keySet().stream().filter(anyNode().quorum()::hasInSyncVoter).count() == 3);
  }

  private void awaitDrained() {
    eventually(() -> !anyNode().quorum().hasVoter(source));
    awaitThreeVoters();
    eventually(
        () -> new SystemDisk().list(dataDirectory(source)).stream().noneMatch(Files::isDirectory));
  }

  private static void eventually(Callable<Boolean> condition) {
    Awaitility.await().until(condition);
  }

  private Nodes anyNode() {
    return nodes.values().iterator().next();
  }

  private Path dataDirectory(int node) {
    return directory.resolve("node-" + node);
  }

  private void startAll(List<Integer> ids) throws Exception {
    for (Future<Nodes> starting : ids.stream().map(this::start).toList()) {
      nodes.put(starting.get().members().id(), starting.get());
    }
  }

  private Future<Nodes> start(int node) {
    FutureTask<Nodes> starting = new FutureTask<>(() -> open(node));
    Thread.startVirtualThread(starting);
    return starting;
  }

  private Nodes open(int id) throws IOException, InterruptedException {
    String address = addresses.get(id - 1);
    Nodes node =
        Nodes.open(
            new NodeConfig(
                address,
                address,
                addresses.subList(0, 3),
                Optional.empty(),
                "http://" + address,
                List.of(Files.createDirectories(dataDirectory(id))),
                () -> "",
                HookedDisk.before(this::beforeDiskOperation),
                DiskReserve.automatic(),
                InstantSource.system(),
                ReplicationSettings.production(),
                NodeConfig.NodePolicy.DEFAULT),
            () -> false,
            _ -> {});
    NodeCapacity capacity = new NodeCapacity("", 1 << 30, 1 << 30, 0, 3, 3);
    node.registerBrokersStatus(() -> new BrokersStatus(capacity, Map.of(), Map.of()), () -> {});
    node.setServing(true);
    return node;
  }
}
