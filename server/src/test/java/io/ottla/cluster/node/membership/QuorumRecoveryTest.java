package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.driver.FreePorts;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Recovers the quorum of four in-process nodes without brokers. Nodes 1 to 3 are the voters. */
@Execution(ExecutionMode.CONCURRENT)
class QuorumRecoveryTest {
  @TempDir private Path directory;

  private final Map<Integer, Nodes> running = new TreeMap<>();
  private List<String> addresses;

  @BeforeEach
  void bootstrap() throws Exception {
    addresses = FreePorts.find(4).stream().map(port -> "127.0.0.1:" + port).sorted().toList();
    start(1, 2, 3, 4);
    awaitInSync();
    // A node that alone has applied this change of the layout would stay fenced after a recovery.
    eventually(() -> view(4).topology().featureLevel() != FeatureLevel.UNSET);
    setTokens(4, "initial");
    awaitTokens("initial");
  }

  @AfterEach
  void close() throws IOException {
    for (Nodes node : running.values()) {
      node.close();
    }
  }

  @Test
  @Tag("merge")
  void twoSurvivorsRecoverAndTheOldVotersRejoin() throws Exception {
    assertThatThrownBy(() -> recovery(4).execute(Set.of())).hasMessageContaining("quorum works");
    stop(1, 2);
    awaitMembership();
    // Until now, the controller could commit entries of its own.
    eventually(() -> view(4).appliedIndex() == view(3).appliedIndex());
    long oldIndex = view(4).appliedIndex();
    assertThat(recovery(4).plan(Set.of()).lost()).containsExactly(1, 2);
    assertThatThrownBy(() -> recovery(4).execute(Set.of(1))).hasMessageContaining("--lost 1,2");
    assertThat(view(4).appliedIndex()).isEqualTo(oldIndex);

    recovery(4).execute(Set.of(1, 2));

    assertThat(view(4).tokens()).isEqualTo("initial");
    assertThat(view(4).appliedIndex()).isGreaterThan(oldIndex);
    setTokens(4, "recovered");
    start(1, 2);
    awaitTokens("recovered");
    awaitInSync();
    stop(3);
    setTokens(2, "committed by the rebuilt voter");
  }

  @Test
  @Tag("merge")
  void dryRunReportsAnUnknownLossAndFencesNothing() throws Exception {
    Instant before = Instant.now().minus(HangTimeout.DURATION);
    eventually(running.get(4).quorum()::isControllerReachable);
    stop(1, 2, 3);
    Instant stoppedAt = Instant.now();
    start(3);
    awaitMembership();

    String loss = recovery(3).plan(Set.of()).warnings().getFirst();

    assertThat(loss)
        .startsWith("the loss is unknown. A surviving node last heard from a controller");
    assertThat(Instant.parse(loss.replaceAll(".* at (\\S+Z).*", "$1")))
        .isBetween(before, stoppedAt);
    stop(4);
    start(4);
    awaitMembership();
    assertThat(recovery(3).plan(Set.of()).warnings().getFirst())
        .startsWith("the loss is unknown. No surviving node has heard from a controller");
    start(1);
    setTokens(4, "committed by the old quorum");
    assertThat(view(4).history().epochNumber()).isZero();
  }

  @Test
  @Tag("soak")
  void nodeIsNotInSyncBeforeItsVoterHasStarted() throws Exception {
    stop(1, 2);
    awaitMembership();
    recovery(4).execute(Set.of(1, 2));
    setTokens(4, "recovered");
    awaitInSync();
    stop(3); // The new voter of node 1 starts only once it reaches both others.
    start(1, 2);
    awaitTokens("recovered");
    ControllerQuorum quorum = running.get(1).quorum();
    eventually(quorum::isInSync);

    assertThat(quorum.isInSyncIncludingVoter()).isFalse();

    start(3);
    awaitInSync();
  }

  @Test
  @Tag("soak")
  void interruptedRecoveryIsRepeatedWithoutLosingWhatTheOldQuorumCommitted() throws Exception {
    awaitMembership();
    var _ = recovery(4).fence(List.of(3, 4), 1);
    stop(3, 4);
    start(3, 4);
    awaitMembership();
    setTokens(1, "after the fence");
    assertThat(running.get(3).quorum().isRecoveryIncomplete()).isTrue();
    assertThatThrownBy(() -> recovery(1).fence(List.of(3), 1))
        .hasMessageContaining("another recovery");
    assertThat(view(3).tokens()).isEqualTo("initial");
    assertThat(recovery(4).plan(Set.of()).base().tokens()).isEqualTo("after the fence");

    recovery(4).execute(Set.of());

    awaitTokens("after the fence");
    stop(1, 2, 3, 4);
    start(1, 2, 3, 4);
    setTokens(3, "after a restart");
  }

  @Test
  @Tag("soak")
  void returningNodesWithAnUndoneLayoutChangeStayFenced() throws Exception {
    stop(3, 4);
    running
        .get(1)
        .controllerClient()
        .create(NodesTest.cluster("undone"), 0, List.of(1, 2, 3), Optional.empty());
    eventually(() -> !view(2).clusters().isEmpty());
    stop(1, 2);
    start(3);
    assertThatThrownBy(() -> recovery(3).execute(Set.of(1, 2, 4)))
        .hasMessageContaining("a quorum needs two");
    start(4);
    awaitMembership();
    recovery(3).execute(Set.of(1, 2));

    start(1, 2);

    for (int node : List.of(1, 2)) {
      eventually(running.get(node).members()::hasDiverged);
      eventually(() -> running.get(node).quorum().controllerId().isEmpty());
      eventually(() -> running.get(3).members().urlOf(node).isEmpty());
      assertThat(view(node).clusters()).hasSize(1);
    }
    setTokens(3, "unaffected");
    assertThat(view(3).clusters()).isEmpty();
  }

  @Test
  @Tag("soak")
  void recoversIfRunningNodesHaveLostTheirVoterDirectories() throws Exception {
    stop(1, 2, 3);
    for (int node : List.of(1, 2, 3)) {
      new SystemDisk().deleteTree(dataDirectory(node).resolve(NodeFiles.QUORUM_DIRECTORY));
    }
    start(1, 2, 3);
    await()
        .ignoreExceptionsInstanceOf(
            CommandRejectedException.class) // while an election is still expected
        .until(() -> recovery(1).plan(Set.of()).lost().isEmpty());

    recovery(1).execute(Set.of());

    assertThat(view(1).tokens()).isEqualTo("initial");
    awaitInSync();
  }

  private QuorumRecovery recovery(int node) {
    return running.get(node).quorumRecovery();
  }

  private DeploymentView view(int node) {
    return running.get(node).quorum().view();
  }

  private void setTokens(int node, String tokens) throws IOException, InterruptedException {
    eventually(running.get(node).quorum()::awaitCurrentView);
    running.get(node).controllerClient().replicateTokens(view(node).tokens(), tokens);
  }

  private void awaitTokens(String tokens) {
    running.keySet().forEach(node -> eventually(() -> view(node).tokens().equals(tokens)));
  }

  private void awaitInSync() {
    running.values().forEach(node -> eventually(node.quorum()::isInSyncIncludingVoter));
  }

  /** Waits until each node reaches exactly the running nodes. */
  private void awaitMembership() {
    for (Nodes node : running.values()) {
      eventually(() -> node.members().statuses().keySet().equals(running.keySet()));
    }
  }

  private static void eventually(Callable<Boolean> condition) {
    await().until(condition);
  }

  private Path dataDirectory(int node) throws IOException {
    return Files.createDirectories(directory.resolve("node-" + node));
  }

  private void start(int... nodes) throws Exception {
    try (ExecutorService executor = Executors.newCachedThreadPool()) {
      Map<Integer, Future<Nodes>> starting = new TreeMap<>();
      for (int node : nodes) {
        String address = addresses.get(node - 1);
        starting.put(
            node, executor.submit(() -> NodesTest.open(dataDirectory(node), address, addresses)));
      }
      for (int node : nodes) {
        running.put(node, starting.get(node).get());
      }
    }
  }

  private void stop(int... nodes) throws IOException {
    for (int node : nodes) {
      running.remove(node).close();
    }
  }
}
