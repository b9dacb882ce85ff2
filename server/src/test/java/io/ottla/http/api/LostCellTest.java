package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery.ListUnfinishedTransactions;
import io.ottla.cluster.api.LeaderQuery.TransactionKey;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.BrokerControl.BrokerAction;
import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Owner;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.metadata.Topic;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.OpenTransactions.PendingOffsets;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionCommand.StageOffsets;
import io.ottla.state.transaction.TransactionStep.AddParticipants;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Recovers a cell from a survivor that lacks acknowledged events, with in-process nodes. */
class LostCellTest {
  @TempDir private Path directory;

  @AutoClose private EmbeddedNodes nodes;

  @Test
  @Tag("merge")
  void lastOfThreeNodesIsRecoveredWithTwoNewOnes() throws Exception {
    start(3, 3);
    Api api = nodes.api(1);
    api.post("/cell/recover", "{\"execute\":true}").problem(409, "recovery_rejected");
    publishToAll(api, "t", 3, "kept");
    stopBrokerOnceInSync(api, 1);
    Instant stoppedAt = Instant.now();
    publishToAll(api, "t", 3, "lost");
    assertEveryNodeReads("t", 0, "kept", "lost");
    loseAndStartSurvivor(List.of(2, 3), 1);

    JsonNode plan = awaitPlan(api, List.of(2, 3));

    assertThat(plan.get("warnings").toString()).contains("the loss is unknown");
    assertThat(plan.at("/cells/0/groups").findValuesAsString("last_entry_at"))
        .hasSize(4)
        .allMatch(time -> !Instant.parse(time).isAfter(stoppedAt));
    assertThat(plan.at("/cells/0/groups").findValues("last_contact_at")).hasSize(4);
    assertThat(plan.at("/cells/0/obstacle").asString()).contains("replace the lost nodes");

    recoverWithTwoNewNodes(api);

    nodes.awaitInSync();
    publishToAll(api, "t", 3, "new");
    assertEveryNodeReads("t", 0, "kept", "new");
    nodes.stop(1);
    publishToAll(nodes.api(2), "t", 3, "last");
    assertEveryNodeReads("t", 2, "kept", "new", "last");
  }

  /** The nodes that keep running have cached metadata and events that the survivor never had. */
  @Test
  @Tag("soak")
  void healthyCellLosesNothingAndReturningBrokersAreQuarantined() throws Exception {
    start(5, 6);
    List<Integer> hosts = brokerHosts();
    List<Integer> lost =
        hosts.subList(0, 3).stream().filter(node -> !hosts.subList(3, 6).contains(node)).toList();
    assertThat(lost).hasSize(2);
    int survivor = IntStream.of(1, 2, 3).filter(id -> !lost.contains(hosts.get(id - 1))).sum();
    Api api = nodes.api(hosts.getLast());
    publishToAll(api, "t", 6, "kept");
    createTopic(api, "tx", 6);
    publishToAll(api, "tx", 6, "kept");
    stopBrokerOnceInSync(api, survivor);
    int transactionPartition = partitionInGroup("tx", 1);
    assertThat(commitTransactions(api, transactionPartition).values()).containsOnly("committed");
    createTopic(api, "late", 6);
    publishToAll(api, "late", 6, "late");
    publishToAll(api, "t", 6, "lost");
    int lostPartition = partitionInGroup("t", 1);
    int healthyPartition = partitionInGroup("t", 4);
    int latePartition = partitionInGroup("late", 4);
    String lateId = topic("late").id().toString();
    assertEveryNodeReads("t", lostPartition, "kept", "lost");
    loseAndStartSurvivor(lost, survivor);
    publish(api, "t", healthyPartition, "during");

    JsonNode plan = awaitPlan(api, lost);

    assertThat(plan.get("cells")).hasSize(1);
    assertThat(plan.at("/cells/0/brokers")).hasToString("[1,2,3]");
    assertThat(nodes.nodes(hosts.getLast()).quorum().view().topology().recoveries()).isEmpty();

    String confirmation = "{\"lost\":%s,\"execute\":true}".formatted(lost);
    if (Collections.max(lost) <= 3) {
      eventually(() -> api.post("/quorum/recover", confirmation).ok(200));
    }
    eventually(() -> api.post("/cell/recover", confirmation).ok(200));

    createTopic(api, "after", 1);
    assertResentTransactionsAreStoredOrFail(api, transactionPartition);
    publishToAll(api, "t", 6, "new");
    assertEveryNodeReads("t", lostPartition, "kept", "new");
    assertEveryNodeReads("t", healthyPartition, "kept", "lost", "during", "new");
    assertEveryNodeReads("quarantined-" + lateId.substring(0, 8) + "-late", latePartition, "late");

    for (int node : lost) {
      nodes.start(node);
    }
    for (int node : lost) {
      Path cluster = directory.resolve("node-" + node).resolve("c1");
      eventually(() ->
          assertThat(new SystemDisk().list(cluster))
              .anyMatch(path -> path.toString().endsWith("-replaced")));
    }
    nodes.awaitInSync();
    assertEveryNodeReads("t", lostPartition, "kept", "new");
  }

  /** The journals of a split's new cell begin after a checkpoint, which must be copied. */
  @Test
  @Tag("soak")
  void splitCellsAreRecoveredAndTheirOpenTransactionsAreAborted() throws Exception {
    start(3, 3);
    Api api = nodes.api(1);
    createTopic(api, "wide", 6);
    publishToAll(api, "wide", 6, "kept");
    eventually(() -> api.send("PATCH", "/cluster/c1", "{\"num_brokers\":6}").ok(200));
    eventually(() -> assertThat(api.get("/node").ok(200).findValues("in_sync")).hasSize(6));
    await().until(() -> cluster().hasFinishedSplit(6));
    nodes.awaitInSync();
    beginTransactionInGroup4("kept-id", 1);
    stopBrokerOnceInSync(api, 1);
    beginTransactionInGroup4("lost-id", 2);
    awaitInSync(4, 4);
    loseAndStartSurvivor(List.of(2, 3), 1);

    recoverWithTwoNewNodes(api);

    eventually(() ->
        assertThat(
                ServiceResult.of(
                        () -> cluster().dataGroup(4).queryLeader(new ListUnfinishedTransactions()))
                    .toOptional()
                    .map(
                        state -> state.written().stream().map(TransactionKey::producerId).toList()))
            .contains(List.of()));
    publishToAll(api, "wide", 6, "new");
    assertEveryNodeReads("wide", partitionInGroup("wide", 4), "kept", "new");
    nodes.awaitInSync();
  }

  /** The keys select coordinators in both cells. Those of the healthy one remember the commits. */
  private void assertResentTransactionsAreStoredOrFail(Api api, int partition) {
    Map<String, String> outcomes = commitTransactions(api, partition);

    assertThat(outcomes.values()).containsOnly("committed", "events_lost");
    Stream<String> acknowledged =
        outcomes.keySet().stream().filter(key -> outcomes.get(key).equals("committed"));
    assertEveryNodeReads(
        "tx", partition, Stream.concat(Stream.of("kept"), acknowledged).toArray(String[]::new));
  }

  /** Returns "committed" or the error code for each key, which is also the event's value. */
  private static Map<String, String> commitTransactions(Api api, int partition) {
    Map<String, String> outcomes = new LinkedHashMap<>();
    for (int i = 0; i < 12; i++) {
      String key = "key-" + i;
      byte[] body =
          "{\"events\":[{\"topic\":\"tx\",\"partition\":%d,\"value\":\"%s\"}]}"
              .formatted(partition, key)
              .getBytes(StandardCharsets.UTF_8);
      Api.Response response =
          await()
              .until(
                  () -> api.post("/transaction", body, "Idempotency-Key", key),
                  answer -> answer.status() == 201 || answer.status() == 409);
      outcomes.put(key, response.json().path("code").asString("committed"));
    }
    return outcomes;
  }

  private void beginTransactionInGroup4(String transactionalId, long producerId) {
    DataGroup coordinator = GroupCoordinators.dataGroupOf(cluster(), transactionalId);
    var producer = new ProducerKey(producerId, (short) 0);
    var init = new InitProducer(Owner.ANONYMOUS, Optional.empty(), 3_600_000);
    var _ = submit(coordinator, new ApplyStep(transactionalId, init, OptionalLong.of(producerId)));
    var add = new AddParticipants(producer, new TreeSet<>(Set.of(4)), true);
    var joined =
        (CommandResult.TransactionOutcome)
            submit(coordinator, new ApplyStep(transactionalId, add, OptionalLong.empty()));
    var offsets = new PendingOffsets("g", new TreeSet<>(), DataEntryCodec.encode(List.of()));
    long number = joined.id().orElseThrow().transactionNumber();
    var _ =
        submit(
            cluster().dataGroup(4), new StageOffsets(Owner.ANONYMOUS, producer, number, offsets));
  }

  private static CommandResult submit(DataGroup group, TransactionCommand command) {
    return await()
        .until(
            () -> group.submit(command),
            result ->
                !(result instanceof CommandResult.NotAppended
                    || result instanceof CommandResult.Unknown));
  }

  private void recoverWithTwoNewNodes(Api api) throws Exception {
    List<FutureTask<Boolean>> replacements = List.of(startEmpty(2), startEmpty(3));
    eventually(() -> api.post("/quorum/recover", "{}").ok(200));
    api.post("/quorum/recover", "{\"lost\":[2,3],\"execute\":true}").ok(200);
    for (FutureTask<Boolean> replacement : replacements) {
      replacement.get();
    }
    eventually(() ->
        assertThat(api.post("/cell/recover", "{}").ok(200).findValues("obstacle"))
            .isNotEmpty()
            .allMatch(JsonNode::isNull));
    eventually(() -> api.post("/cell/recover", "{\"execute\":true}").ok(200));
  }

  private void start(int nodeCount, int brokers) throws Exception {
    InstantSource[] clocks =
        Collections.nCopies(nodeCount, InstantSource.system()).toArray(InstantSource[]::new);
    nodes = EmbeddedNodes.bootstrap(directory, clocks);
    nodes.awaitInSync();
    String cluster = "{\"name\":\"c1\",\"num_brokers\":%d}".formatted(brokers);
    eventually(() -> assertThat(nodes.api(1).post("/cluster", cluster).status()).isIn(201, 409));
    nodes.awaitInSync();
    createTopic(nodes.api(1), "t", brokers);
  }

  private Cluster cluster() {
    return nodes.deployment(nodes.ids().getFirst()).onlineClusters().getFirst();
  }

  /** Returns the node of each broker. */
  private List<Integer> brokerHosts() {
    return nodes.nodes(1).quorum().view().topology().assignmentsOf(cluster().id(), 6).stream()
        .map(BrokerAssignment::node)
        .toList();
  }

  private Topic topic(String name) {
    await().until(cluster()::awaitCurrentView);
    return cluster().view().topic(name).orElseThrow();
  }

  private int partitionInGroup(String name, int group) {
    return topic(name).groupOfPartition().indexOf(group);
  }

  /** Stops a broker of the first cell once it has everything that is committed so far. */
  private void stopBrokerOnceInSync(Api api, int broker) {
    IntStream.rangeClosed(0, 3).forEach(group -> awaitInSync(broker, group));
    api.post("/cluster/c1/brokers/%d/stop?force=true".formatted(broker), "{}").ok(200);
  }

  private void awaitInSync(int broker, int group) {
    long committed =
        ClusterLayout.cellMembers(broker).stream()
            .mapToLong(member -> appliedIndex(member, group))
            .max()
            .orElseThrow();
    await().until(() -> appliedIndex(broker, group) >= committed);
  }

  private long appliedIndex(int broker, int group) {
    Cluster host = nodes.deployment(cluster().locator().nodeOf(broker)).onlineClusters().getFirst();
    return host.broker(broker).orElseThrow().raft().orElseThrow().status(group).appliedIndex();
  }

  private void loseAndStartSurvivor(List<Integer> lost, int survivor) throws IOException {
    for (int node : lost) {
      nodes.stop(node);
    }
    Cluster host =
        nodes.deployment(cluster().locator().nodeOf(survivor)).onlineClusters().getFirst();
    try {
      host.locator().startOrStop(host.broker(survivor).orElseThrow(), BrokerAction.START);
    } catch (ServiceException _) {
      // The broker's groups have lost their majority, so the start may not be confirmed.
    }
  }

  private FutureTask<Boolean> startEmpty(int node) throws IOException {
    new SystemDisk().deleteTree(directory.resolve("node-" + node));
    FutureTask<Boolean> start =
        new FutureTask<>(() -> {
          nodes.start(node);
          return true;
        });
    Thread.ofPlatform().daemon().start(start);
    return start;
  }

  /** Waits until a dry run reports the nodes as lost, and the metadata group as surviving. */
  private static JsonNode awaitPlan(Api api, List<Integer> lost) {
    List<JsonNode> plans = new ArrayList<>();
    eventually(() -> {
      plans.add(api.post("/cell/recover", "{\"lost\":%s}".formatted(lost)).ok(200));
      assertThat(plans.getLast().at("/cells/0/groups")).hasSize(4);
    });
    return plans.getLast();
  }

  private static void createTopic(Api api, String name, int partitions) {
    String topic = "{\"name\":\"%s\",\"partitions\":%d}".formatted(name, partitions);
    eventually(() -> assertThat(api.post("/topic", topic).status()).isIn(201, 409));
  }

  private static void publishToAll(Api api, String topic, int partitions, String value) {
    IntStream.range(0, partitions).forEach(partition -> publish(api, topic, partition, value));
  }

  private static void publish(Api api, String topic, int partition, String value) {
    String event =
        "{\"id\":\"%s\",\"partition\":%d,\"value\":\"%s\"}"
            .formatted(value + partition, partition, value);
    eventually(() -> assertThat(api.post("/events?topic=" + topic, event).status()).isIn(200, 201));
  }

  private static List<String> read(Api api, String topic, int partition) {
    String path = "/events?topic=%s&partition=%d&offset=0".formatted(topic, partition);
    return api.get(path).ok(200).findValuesAsString("value");
  }

  private void assertEveryNodeReads(String topic, int partition, String... values) {
    for (int node : nodes.ids()) {
      eventually(() -> assertThat(read(nodes.api(node), topic, partition)).containsExactly(values));
    }
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().untilAsserted(assertion);
  }
}
