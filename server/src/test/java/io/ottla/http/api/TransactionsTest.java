package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/**
 * Tests {@code POST /transaction} on a cluster with three data groups. In request literals, {@code
 * #} stands for the test's unique name and {@code '} for a double quote.
 */
class TransactionsTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final String EVENTS =
      "'events':[{'topic':'#-a','partition':0,'value':{'n':1}},{'partition':1,'topic':'#-a','value':2},"
          + "{'topic':'#-a','partition':2,'value':3},{'topic':'#-b','key':'k','value':4}]";

  private final String name = "t" + UUID.randomUUID();

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":3}").ok(201);
  }

  @BeforeEach
  void createTopics() {
    post("/topic", "'name':'#','partitions':1").ok(201);
    post("/topic", "'name':'#-a','partitions':3").ok(201);
    post("/topic", "'name':'#-b','partitions':1,'cleanup_policy':'compact'").ok(201);
    post("/events", "'topic':'#','events':[{'value':1},{'value':2}]").ok(201);
  }

  @Test
  void onlyOneTransactionCommitsACursor() {
    String request = poll(false) + "," + EVENTS;
    var attempts =
        IntStream.range(0, 8)
            .mapToObj(_ ->
                CompletableFuture.supplyAsync(() -> transact(request), Thread::startVirtualThread))
            .toList();
    assertThat(attempts.stream().map(CompletableFuture::join))
        .filteredOn(response -> response.ok(201).has("repeated"))
        .hasSize(7);
    assertThat(transact(request).ok(201).get("repeated").asBoolean()).isTrue();
    assertThat(publishedValues()).containsExactlyInAnyOrder("{\"n\":1}", "2", "3", "4");
    assertThat(get("/offset?group=#").findValuesAsString("committed")).containsExactly("2");
  }

  @Test
  void producerSequenceMakesRetriesIdempotent() {
    String producer =
        "'producer_id':" + post("/producer", "'name':'p'").ok(201).get("producer_id") + ",";
    for (String request :
        List.of(
            producer + "'sequence':0," + EVENTS,
            producer + "'sequence':1," + poll(false) + "," + EVENTS)) {
      assertThat(transact(request).ok(201).has("repeated")).isFalse();
      assertThat(transact(request).ok(201).get("repeated").asBoolean()).isTrue();
      assertThat(transact(request.replace("'k'", "'other'")).text()).contains("sequence_reused");
    }
    assertThat(publishedValues()).hasSize(8);
  }

  @Test
  void workerPublishesOnlyIfLeaseStillCoversAllEvents() {
    post("/queue", "'name':'#','topics':['#'],'from':'earliest','lease_ms':3600000").ok(201);
    JsonNode job = post("/queue/#/take", "'max_events':2,'wait_ms':50000").ok(200);
    post("/queue/#/ack", "'release':" + job.at("/events/1/lease")).ok(200);
    transact("'queue':'#','accept':" + job.get("lease") + "," + EVENTS).problem(409, "lease_lost");
    assertThat(publishedValues()).isEmpty();
    String request = "'queue':'#','accept':" + job.at("/events/0/lease") + "," + EVENTS;
    transact(request).ok(201);
    assertThat(transact(request).ok(201).get("repeated").asBoolean()).isTrue();
    assertThat(publishedValues()).hasSize(4);
    assertThat(get("/queue/#").get("accepted").asInt()).isEqualTo(1);
  }

  @Test
  void idempotencyKeyCommitsConcurrentRetriesOnce() {
    String request = "'events':[{'topic':'#-a','value':1,'delay_ms':5},{'topic':'#-a','value':2}]";

    var attempts =
        IntStream.range(0, 8)
            .mapToObj(_ ->
                CompletableFuture.supplyAsync(
                    () -> transactWithKey("k", request).ok(201).has("repeated"),
                    Thread::startVirtualThread))
            .toList();
    assertThat(attempts.stream().map(CompletableFuture::join)).containsOnlyOnce(false);
    deployment.api().send("PATCH", "/topic/" + name + "-a", "{\"partitions\":5}").ok(200);

    assertThat(transactWithKey("k", request).ok(201).toString())
        .contains("\"repeated\":true", "\"id_window_ms\":86400000");
    transactWithKey("k", request.replace("'value':2", "'value':3")).problem(422, "id_reused");
    transactWithKey("k", request.replace("#-a", "#")).problem(422, "id_reused");
    assertThat(publishedValues()).containsExactlyInAnyOrder("1", "2");
  }

  @Test
  void idempotencyKeyAppliesToEveryKindOfInput() {
    String cursor = poll(false);
    String offsets = cursor.replaceAll("'cursor'.*", "'offsets':[{'partition':0,'offset':1}]");
    Map<String, String> inputs =
        new TreeMap<>(Map.of("cursor", cursor, "lease", take(), "offsets", offsets));

    inputs.forEach((key, input) -> {
      String request = input + "," + EVENTS;
      assertThat(transactWithKey(key, request).ok(201).has("repeated")).isFalse();
      assertThat(transactWithKey(key, request).ok(201).has("repeated")).isTrue();
      transactWithKey(key, request.replace("'k'", "'other'")).problem(422, "id_reused");
    });

    assertThat(publishedValues()).hasSize(12);
  }

  @Test
  void sameOffsetsOfAnotherGroupAreNotARetry() {
    // With four groups in three data groups, at least two have the same coordinator.
    for (int group = 0; group < 4; group++) {
      JsonNode consumer = get("/events?topic=#&auto_commit=false&group=#-" + group);
      String request =
          "'offsets':[{'partition':0,'offset':1}],'consumer_id':" + consumer.get("consumer_id");

      assertThat(transactWithKey("k", request).text())
          .containsAnyOf("\"offsets\"", "id_reused")
          .doesNotContain("repeated");
    }
  }

  @Test
  void topicWithTheSameHashCodeIsNotARetry() {
    post("/topic", "'name':'#-Aa','partitions':1").ok(201);
    post("/topic", "'name':'#-BB','partitions':1").ok(201);
    transactWithKey("k", "'events':[{'topic':'#-Aa','value':1}]").ok(201);

    transactWithKey("k", "'events':[{'topic':'#-BB','value':1}]").problem(422, "id_reused");
  }

  @Test
  void producerHeadersMakeRetriesIdempotent() {
    String producerId = post("/producer", "'name':'p'").ok(201).get("producer_id").toString();
    String[] headers = {"Producer-Id", producerId, "Producer-Sequence", "0"};

    post("/transaction", EVENTS, headers).ok(201);
    post("/transaction", EVENTS, headers).ok(201);

    assertThat(publishedValues()).hasSize(4);
    transactWithKey("k", "'sequence':1,'producer_id':" + producerId + "," + EVENTS)
        .invalid("Idempotency-Key");
  }

  @Test
  void producerWithAUuidMakesRetriesIdempotentWithoutAKey() {
    String request = "'producer_uuid':'" + UUID.randomUUID() + "','sequence':0," + EVENTS;

    JsonNode first = post("/transaction", request).ok(201);
    JsonNode retry = post("/transaction", request).ok(201);

    assertThat(first.has("repeated")).isFalse();
    assertThat(retry.get("repeated").asBoolean()).isTrue();
    assertThat(publishedValues()).hasSize(4);
  }

  @Test
  void leaseOfDeletedEventIsLostAndNotAlreadyCommitted() {
    String lease = take();
    deployment.api().delete("/topic/" + name + "/events?force=true&all=true").ok(200);

    transact(lease + "," + EVENTS).problem(409, "lease_lost");
  }

  @Test
  void inputAcknowledgedOutsideATransactionIsNotAlreadyCommitted() {
    String lease = take();
    String cursor = poll(false);
    post("/queue/#-q/ack", lease.replace("'queue':'#-q',", "")).ok(200);
    post("/offset", cursor).ok(200);

    transact(lease + "," + EVENTS).problem(409, "lease_lost");
    transact(cursor + "," + EVENTS).problem(409, "stale_cursor");
    transact(cursor).ok(201);
    assertThat(publishedValues()).isEmpty();
  }

  @Test
  void deletingTheInputTopicDoesNotChangeWhatWasCommitted() {
    String request = poll(false) + "," + EVENTS;
    transact(request).ok(201);
    deployment.api().delete("/topic/" + name + "?force=true");

    assertThat(transact(request).ok(201).get("repeated").asBoolean()).isTrue();
    transact(request.replace("'k'", "'other'")).problem(409, "stale_cursor");
  }

  @Test
  void replayCommitsOnlyAfterTheCommittedOffsetIsLowered() {
    String first = poll(false);
    String consumerId = consumerIdOf(first);
    transact(first + "," + EVENTS).ok(201);
    post("/events", "'topic':'#','value':3").ok(201);
    post("/consumer/" + consumerId + "/seek", "'to':'earliest'").ok(200);
    String consumer = "'consumer_id':" + consumerId;
    String replay =
        consumer + ",'cursor':" + get("/events?consumer_id=" + consumerId).get("cursor");

    transact(replay + "," + EVENTS).problem(409, "stale_cursor");
    assertThat(publishedValues()).hasSize(4);
    assertThat(get("/offset?group=#").findValuesAsString("committed")).containsExactly("2");

    for (int replays = 1; replays <= 2; replays++) {
      post("/offset", consumer + ",'offsets':[{'partition':0,'offset':0}]").ok(200);
      seek(consumerId, 0, 0);
      transact(pollAgain(consumerId, "") + "," + EVENTS).ok(201);
      assertThat(publishedValues()).hasSize(4 + 4 * replays);
    }
  }

  @Test
  void replayInAnEarlierPollMakesLaterCursorsStale() {
    String first = poll(false);
    String consumerId = consumerIdOf(first);
    transact(first + "," + EVENTS).ok(201);
    seek(consumerId, 0, 0);
    String replayCursor = get("/events?consumer_id=" + consumerId).get("cursor").asString();
    post("/events", "'topic':'#','value':3").ok(201);

    // The seek resets the session, so only the cursor still shows the replay, as after a failover.
    seek(consumerId, 0, 2);
    transact(pollAgain(consumerId, "&cursor=" + replayCursor) + "," + EVENTS)
        .problem(409, "stale_cursor");
    assertThat(publishedValues()).hasSize(4);

    seek(consumerId, 0, 2);
    transact(pollAgain(consumerId, "") + "," + EVENTS).ok(201);
  }

  @Test
  void skippedOffsetsInOnePartitionDoNotHideAnOverlapInAnother() {
    deployment.api().send("PATCH", "/topic/" + name, "{\"partitions\":2}").ok(200);
    String first = poll(false);
    String consumerId = consumerIdOf(first);
    post("/events", "'topic':'#','events':" + Collections.nCopies(9, "{'partition':1,'value':3}"))
        .ok(201);
    seek(consumerId, 0, 0);
    seek(consumerId, 1, 8);
    String second = pollAgain(consumerId, "");

    transact(first + "," + EVENTS).ok(201);

    transact(second + "," + EVENTS).problem(409, "stale_cursor");
  }

  @Test
  void consumerMayPollAheadOfItsTransactions() {
    List<String> cursors = new ArrayList<>(List.of(poll(false)));
    for (int i = 0; i < 2; i++) {
      post("/events", "'topic':'#','value':3").ok(201);
      String cursor = cursors.getLast().split("\"", -1)[1];
      cursors.add(pollAgain(consumerIdOf(cursors.getFirst()), "&cursor=" + cursor));
    }

    transact(cursors.get(0) + "," + EVENTS).ok(201);
    transact(cursors.get(2) + "," + EVENTS).ok(201);
    transact(cursors.get(1) + "," + EVENTS).problem(409, "stale_cursor");
  }

  @Test
  void rejectedTransactionHasNoEffect() {
    String cursor = poll(false) + ",";
    Map.of(
            cursor + EVENTS.replace("#-b", "none"),
            "topic_not_found",
            cursor + EVENTS.replace("#-b", "__consumer_offsets"),
            "internal_topic",
            cursor + EVENTS.replace("'key':'k',", ""),
            "key_required",
            cursor + EVENTS.replace("'partition':2", "'partition':3"),
            "partition_out_of_range",
            cursor + EVENTS.replace("'key'", "'id'"),
            "cannot have ids",
            cursor + EVENTS.replace("'topic':'#-b',", ""),
            "events[3].topic",
            cursor + "'accept':'x'",
            "cannot be combined with",
            "'events':[]",
            "at least one",
            "'consumer_id':1," + EVENTS,
            "cursor",
            "'queue':'#','accept':'?'",
            "leases")
        .forEach((request, expectedText) ->
            assertThat(transact(request).text())
                .contains(expectedText, "\"may_be_appended\":false"));
    assertThat(get("/offset?group=#").findValuesAsString("lag")).containsOnly("2");
    assertThat(transact(poll(true) + "," + EVENTS).text()).contains("auto_commit=false");
    assertThat(publishedValues()).isEmpty();
  }

  @Test
  @Tag("merge")
  void acceptsTransactionsUpToJournalEntrySize() {
    post("/topic", "'name':'#-c','partitions':3,'compression':'none'").ok(201);
    String producer =
        "'producer_id':"
            + post("/producer", "'name':'p'").ok(201).get("producer_id")
            + ",'sequence':";
    for (int partition = 0; partition < 3; partition++) {
      String event =
          "{'topic':'#-c','partition':" + partition + ",'value':'" + "x".repeat(366_000) + "'}";
      transact(producer + partition + ",'events':" + Collections.nCopies(11, event))
          .problem(413, "batch_too_large");
      transact(producer + partition + ",'events':" + Collections.nCopies(10, event)).ok(201);
    }
    assertThat(get("/topic/#-c").get("partition_details"))
        .allMatch(partition -> partition.get("end_offset").asInt() == 10);
  }

  @Test
  void transactionWithoutRepetitionsIsCompressedToFit() {
    Random random = new Random(Seeds.current());
    List<String> events = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      byte[] bytes = new byte[240_000];
      random.nextBytes(bytes);
      events.add(
          "{'topic':'#-a','partition':%d,'value':'%s'}"
              .formatted(i % 2, HexFormat.of().formatHex(bytes)));
    }

    assertThat(transact("'events':" + events).ok(201).get("count").asInt()).isEqualTo(8);
  }

  /** Polls the input topic and returns the consumer id and cursor as request fields. */
  private String poll(boolean autoCommit) {
    JsonNode response =
        get(
            "/events?topic=#&from=earliest&auto_commit="
                + autoCommit
                + (autoCommit ? "" : "&group=#"));
    return "'consumer_id':" + response.get("consumer_id") + ",'cursor':" + response.get("cursor");
  }

  private String pollAgain(String consumerId, String parameters) {
    JsonNode response = get("/events?consumer_id=" + consumerId + parameters);
    return "'consumer_id':" + consumerId + ",'cursor':" + response.get("cursor");
  }

  private static String consumerIdOf(String pollFields) {
    return pollFields.split("[:,]", -1)[1];
  }

  private void seek(String consumerId, int partition, long offset) {
    post(
            "/consumer/" + consumerId + "/seek",
            "'offsets':[{'partition':%s,'offset':%s}]".formatted(partition, offset))
        .ok(200);
  }

  private List<String> publishedValues() {
    return Stream.of("a", "b")
        .flatMap(topic ->
            Api.searchAll(this::get, "/search?topic=#-" + topic).findValues("value").stream())
        .map(JsonNode::toString)
        .toList();
  }

  private JsonNode get(String path) {
    return deployment.api().get(path.replace("#", name)).ok(200);
  }

  private Api.Response transact(String fields) {
    return post("/transaction", fields);
  }

  private Api.Response transactWithKey(String key, String fields) {
    return post("/transaction", fields, "Idempotency-Key", name + key);
  }

  /** Creates a queue, takes one event, and returns the queue and lease as request fields. */
  private String take() {
    post("/queue", "'name':'#-q','topics':['#'],'from':'earliest','lease_ms':3600000").ok(201);
    return "'queue':'#-q','accept':"
        + post("/queue/#-q/take", "'wait_ms':50000").ok(200).get("lease");
  }

  private Api.Response post(String path, String fields, String... headers) {
    String body = "{" + fields.replace('\'', '"').replace("#", name) + "}";
    return deployment.api().post(path.replace("#", name), body.getBytes(UTF_8), headers);
  }
}
