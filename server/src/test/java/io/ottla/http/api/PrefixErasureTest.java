package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.http.server.StableLeaders;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.transaction.KafkaTransactions;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.TransactionOutcome;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.KafkaBatches;
import io.ottla.state.metadata.Topic;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.transaction.TransactionStep.AddParticipants;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import io.ottla.state.transaction.TransactionalId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Erases the beginning of a segment twice, in the middle of each kind of batch, on three nodes.
 * Queues, backups and a split must see exactly the remaining events.
 */
@Tag("soak")
class PrefixErasureTest {
  private static final int PARTITIONS = 6;
  private static final int BATCH_SIZE = 3;

  /** The log start offset of each partition after the first and the second deletion. */
  private static final List<List<Integer>> START_OFFSETS =
      List.of(List.of(1, 4, 7, 1, 4, 7), List.of(7, 8, 10, 2, 5, 8));

  /** The batches of each partition, in offset order. */
  private enum Batch {
    FIRST(0),
    SCHEDULED(3),
    ABORTED(6),
    SECOND(9),
    ABORTED_AFTER_SPLIT(12);

    final int baseOffset;

    Batch(int baseOffset) {
      this.baseOffset = baseOffset;
    }

    /** Returns the values. Each starts with the marker of the deletion that removes it, if any. */
    List<String> valuesIn(int partition) {
      return IntStream.range(baseOffset, baseOffset + BATCH_SIZE)
          .mapToObj(offset -> marker(deletionOf(partition, offset)) + partition + "-" + offset)
          .toList();
    }
  }

  @TempDir private Path data;
  @TempDir private Path backups;
  private EmbeddedNodes nodes;
  private int deletions;

  @BeforeEach
  void startNodes() throws Exception {
    InstantSource clock = InstantSource.system();
    BrokerSettings production = TestDeployment.productionSettings();
    var settings =
        new BrokerSettings(
                StableLeaders.settings(),
                production.maxGroupReplicas(),
                production.maxOpenFilesPerBroker(),
                production.retentionInterval(),
                production.catalogInterval())
            .withErasureDeadline(Duration.ofSeconds(24));
    nodes = EmbeddedNodes.bootstrap(data, settings, Build.CURRENT, clock, clock, clock);
    nodes.createCluster("c");
  }

  @AfterEach
  void stopNodes() throws IOException {
    if (nodes != null) {
      nodes.close();
    }
  }

  @Test
  void queuesTransactionsBackupsAndSplitsKeepOnlyTheRemainingEvents() throws Exception {
    send("POST", "/topic", "{'name':'t','partitions':6,'compression':'none'}").ok(201);
    createQueue("idle", "t");
    createQueue("failing", "t");
    publish(Batch.FIRST, "");
    publish(Batch.SCHEDULED, ",'delay_ms':3600000");
    writeInTransaction(Batch.ABORTED);
    abort(Batch.ABORTED);
    publish(Batch.SECOND, "");
    writeInTransaction(Batch.ABORTED_AFTER_SPLIT);
    assertDeliversDueEvents("failing", "release");
    ErasureTest.eventually().until(() -> !ErasureTest.filesContaining(data, marker(0)).isEmpty());

    deleteEvents();
    backUpAndRestoreAs("early");
    awaitErased();
    assertEventsRemain("t");
    assertEventsRemain("early");
    assertThat(send("DELETE", "/topic/early", null).status()).isEqualTo(204);

    deleteEvents();
    eventually().untilAsserted(() -> send("PATCH", "/cluster/c", "{'num_brokers':6}").ok(200));
    awaitErased();
    abort(Batch.ABORTED_AFTER_SPLIT);
    nodes.stop(2);
    nodes.start(2);

    assertEventsRemain("t");
    assertQueuesAccountForAllEvents();
    backUpAndRestoreAs("late");
    assertEventsRemain("late");
    createQueue("restored", "late");
    assertDeliversDueEvents("restored", "accept");
  }

  private static int deletionOf(int partition, int offset) {
    return (int) START_OFFSETS.stream().filter(starts -> starts.get(partition) <= offset).count();
  }

  private static String marker(int deletion) {
    return "marker-" + deletion + "-";
  }

  private int startOffset(int partition) {
    return deletions == 0 ? 0 : START_OFFSETS.get(deletions - 1).get(partition);
  }

  /** Returns the values of the batches that are not deleted, by partition and offset. */
  private List<String> remaining(Batch... batches) {
    List<String> values = new ArrayList<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      for (Batch batch : batches) {
        int deleted = Math.clamp(startOffset(partition) - batch.baseOffset, 0, BATCH_SIZE);
        values.addAll(batch.valuesIn(partition).subList(deleted, BATCH_SIZE));
      }
    }
    return values;
  }

  private void createQueue(String name, String topic) {
    String body = "{'name':'%s','topics':['%s'],'max_deliveries':1}".formatted(name, topic);
    send("POST", "/queue", body).ok(201);
  }

  private void publish(Batch batch, String extraFields) {
    for (int partition = 0; partition < PARTITIONS; partition++) {
      String fields = "'partition':" + partition + extraFields;
      String events =
          batch.valuesIn(partition).stream()
              .map(value -> "{'id':'%1$s','value':'%1$s',%2$s}".formatted(value, fields))
              .collect(Collectors.joining(",", "[", "]"));
      Api.Response response = send("POST", "/events?topic=t", events);
      assertThat(response.status()).as(response.text()).isIn(200, 201);
    }
  }

  /** Begins a Kafka transaction, whose id is the name of the batch. */
  private void writeInTransaction(Batch batch) {
    Topic topic = cluster(1).view().topic("t").orElseThrow();
    var begin =
        new AddParticipants(
            initProducer(batch).producer(), new TreeSet<>(topic.groupOfPartition()), true);
    TransactionalId id =
        onCoordinator((service, cluster) -> service.addParticipants(cluster, batch.name(), begin));
    for (int partition = 0; partition < PARTITIONS; partition++) {
      // Reads show only JSON in the field "value".
      String[] values =
          batch.valuesIn(partition).stream().map("\"%s\""::formatted).toArray(String[]::new);
      var append =
          new DataCommand.Append(
              topic.id(),
              partition,
              KafkaBatches.transactional(
                  id.producer().producerId(), id.producer().epoch(), 0, values),
              Optional.of(new DedupToken.OfBatch(false, id.transactionNumber(), Owner.ANONYMOUS)));
      assertThat(
              cluster(1).dataGroup(topic, partition).accumulator().submitAndAwait(List.of(append)))
          .isEqualTo(CommandResult.DONE);
    }
  }

  /** A new producer aborts the transaction of its predecessor. */
  private void abort(Batch batch) {
    var _ = initProducer(batch);
  }

  private TransactionalId initProducer(Batch batch) {
    var init =
        new InitProducer(Owner.ANONYMOUS, Optional.empty(), KafkaTransactions.MAX_TIMEOUT_MS);
    return onCoordinator((service, cluster) -> service.initProducer(cluster, batch.name(), init));
  }

  /** Tries a request on each node, until it reaches the transaction's coordinator. */
  private TransactionalId onCoordinator(
      BiFunction<KafkaTransactions, ServingCluster, TransactionOutcome> request) {
    return eventually()
        .until(
            () ->
                nodes.ids().stream()
                    .map(node ->
                        ServiceResult.of(() -> request.apply(transactions(node), cluster(node))))
                    .flatMap(result -> result.toOptional().flatMap(TransactionOutcome::id).stream())
                    .findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  private KafkaTransactions transactions(int node) {
    return nodes.services(node).kafkaTransactions(Permissions.ALL);
  }

  private ServingCluster cluster(int node) {
    return nodes.deployment(node).onlineClusters().getFirst();
  }

  private void deleteEvents() {
    deletions++;
    for (int partition = 0; partition < PARTITIONS; partition++) {
      String query = "?partition=" + partition + "&before=" + startOffset(partition);
      send("DELETE", "/topic/t/events" + query + "&force=true", null).ok(200);
    }
  }

  private void awaitErased() {
    ErasureTest.eventually()
        .pollInterval(Duration.ofSeconds(3))
        .untilAsserted(
            () -> assertThat(ErasureTest.filesContaining(data, marker(deletions - 1))).isEmpty());
  }

  private void backUpAndRestoreAs(String topic) throws IOException {
    TestBackup.create(nodes.api(1), "c", backups)
        .restore(nodes.api(1), "topics=t&as=" + topic)
        .ok(201);
  }

  private void assertEventsRemain(String topic) {
    List<String> values = new ArrayList<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      String query =
          "?topic=%s&partition=%s&offset=%s".formatted(topic, partition, startOffset(partition));
      values.addAll(send("GET", "/events" + query, null).ok(200).findValuesAsString("value"));
    }
    assertThat(values).isEqualTo(remaining(Batch.FIRST, Batch.SCHEDULED, Batch.SECOND));
  }

  private void assertQueuesAccountForAllEvents() {
    assertThat(
            send("GET", "/queue/failing/jobs?state=dead", null).ok(200).findValuesAsString("value"))
        .containsExactlyInAnyOrderElementsOf(remaining(Batch.FIRST, Batch.SECOND));
    send("POST", "/queue/failing/redrive", "{'all':true}").ok(200);
    int eventsPerKind = PARTITIONS * BATCH_SIZE;
    int expired = 3 * eventsPerKind - remaining(Batch.FIRST, Batch.SCHEDULED, Batch.SECOND).size();
    for (String queue : List.of("idle", "failing")) {
      assertDeliversDueEvents(queue, "accept");
      assertThat(count(queue, "expired")).as(queue).isEqualTo(expired);
      assertThat(count(queue, "aborted")).as(queue).isEqualTo(2 * eventsPerKind);
    }
  }

  private void assertDeliversDueEvents(String queue, String outcome) {
    List<String> values = new ArrayList<>();
    eventually()
        .untilAsserted(() -> {
          JsonNode job = send("POST", "/queue/" + queue + "/take", "{'max_events':100}").ok(200);
          if (!job.get("events").isEmpty()) {
            values.addAll(job.findValuesAsString("value"));
            String ack = "{'%s':%s}".formatted(outcome, job.get("lease"));
            send("POST", "/queue/" + queue + "/ack", ack).ok(200);
          }
          assertThat(values)
              .containsExactlyInAnyOrderElementsOf(remaining(Batch.FIRST, Batch.SECOND));
          assertThat(count(queue, "ready")).isZero();
        });
    assertThat(count(queue, "scheduled")).isEqualTo(remaining(Batch.SCHEDULED).size());
  }

  private int count(String queue, String counter) {
    return send("GET", "/queue/" + queue, null).ok(200).get(counter).asInt();
  }

  /** Sends a request and, like a real client, retries on 503 during leader elections. */
  private Api.Response send(String method, String path, String body) {
    return eventually()
        .until(
            () -> nodes.api(1).send(method, path, body == null ? null : body.replace('\'', '"')),
            response -> response.status() != 503);
  }

  private static ConditionFactory eventually() {
    return await();
  }
}
