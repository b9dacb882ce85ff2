package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.produce.AppendBatches;
import io.ottla.service.produce.SchemaBudget;
import io.ottla.service.transaction.KafkaTransactions;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.KafkaBatches;
import io.ottla.state.metadata.Topic;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionStep.EndTxn;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import io.ottla.storage.record.BatchValidationResult;
import io.ottla.testkit.HangTimeout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import tools.jackson.databind.JsonNode;

/**
 * Sends requests of every kind that the server deduplicates, and later sends them again unchanged.
 * Each publishes its name to topic {@code t}, and some also to {@code u}. Their input is in topic
 * {@code in}. In JSON, {@code '} stands for a double quote. Not thread-safe.
 */
final class SentRequests {
  /** The request was acknowledged, as a new one or as a repetition. */
  static final String ACKNOWLEDGED = "acknowledged";

  private static final String SECRET = "a-secret-that-is-long-enough";
  private static final UUID PRODUCER_UUID = UUID.fromString("6f1c2a9e-53b7-4d08-9c41-7e2d8b0a35f6");

  private final Supplier<EmbeddedDeployment> server;
  private final Map<String, Request> requests = new LinkedHashMap<>();
  private final long httpProducer;
  private final long kafkaProducer;
  private int rounds;

  /** The attempt returns {@link #ACKNOWLEDGED}, the name of an error, or null to be repeated. */
  private record Request(List<String> topics, Supplier<String> attempt) {}

  /** Creates the topics and clients in the server's only cluster. */
  SentRequests(Supplier<EmbeddedDeployment> server) {
    this.server = server;
    List.of("t", "u", "in").forEach(this::createTopic);
    post("/queue", "{'name':'q','topics':['in'],'lease_ms':3600000}").ok(201);
    String webhook = "{'name':'w','topic':'t','verification':'password','id_from':'body:sha256'";
    post("/incoming-webhook", webhook + ",'secret':'" + SECRET + "'}").ok(201);
    httpProducer = post("/producer", "{'name':'p'}").ok(201).required("producer_id").asLong();
    var producerIds = server.get().services().allocateProducerId(Permissions.ALL);
    kafkaProducer = awaitValue(() -> producerIds.allocate(cluster().name()));
  }

  void createTopic(String name) {
    String settings = "'partitions':1,'segment_bytes':1500,'compression':'none'";
    post("/topic", "{'name':'%s',%s}".formatted(name, settings)).ok(201);
  }

  /** Sends one more request of each kind. Their names end with the number of the round. */
  void sendRound() {
    int round = rounds++;
    String sequence = "producer_id=" + httpProducer + "&sequence=";
    String uuidSequence = "producer_uuid=" + PRODUCER_UUID + "&sequence=";
    sendHttp("id-" + round, "/events", "{'topic':'t','id':'$','value':'$'}");
    sendHttp("header-" + round, "/events?topic=t", "{'value':'$'}", "Idempotency-Key", "$");
    sendHttp("sequence-" + round, "/events?topic=t&" + sequence + 2 * round, "{'value':'$'}");
    sendHttp("uuid-" + round, "/events?topic=t&" + uuidSequence + round, "{'value':'$'}");
    String upload = "/events?topic=t&" + sequence + (2 * round + 1);
    sendHttp("upload-" + round, upload, "{'value':'$'}\n", "Content-Type", "application/x-ndjson");
    sendHttp("webhook-" + round, "/ingest/w", "'$'", "Authorization", "Bearer " + SECRET);

    String events = "'events':[{'topic':'t','value':'$'}]";
    String both = "{'events':[{'topic':'t','value':'$'},{'topic':'u','value':'$'}]}";
    sendHttp("tx-key-" + round, "/transaction", "{" + events + "}", "Idempotency-Key", "$");
    sendHttp("tx-sequence-" + round, "/transaction?" + sequence + round, "{" + events + "}");
    sendHttp("tx-uuid-" + round, "/transaction?" + uuidSequence + round, "{" + events + "}");
    sendHttp("tx-both-" + round, "/transaction", both, "Idempotency-Key", "$");
    post("/events?topic=in", "{'value':1}").ok(201);
    sendHttp("tx-lease-" + round, "/transaction", "{%s,%s}".formatted(takeJob(), events));
    sendHttp("tx-cursor-" + round, "/transaction", "{%s,%s}".formatted(pollInput(round), events));

    String batch = "kafka-batch-" + round;
    send(
        batch,
        List.of("t"),
        () -> append(KafkaBatches.batch(kafkaProducer, 0, round, quote(batch)), 0));
    String transaction = "kafka-commit-" + round;
    send(transaction, List.of("t"), beginKafkaTransaction(transaction));
  }

  /** Sends transactions whose keys select different coordinators. */
  void sendNewTransactions(int count) {
    for (int i = 0; i < count; i++) {
      String body = "{'events':[{'topic':'t','value':'$'}]}";
      sendHttp("tx-new-" + i, "/transaction", body, "Idempotency-Key", "$");
    }
  }

  /** Writes in a Kafka transaction, and leaves its commit to {@link #sendAgain}. */
  void leaveKafkaTransactionOpen(String name) {
    requests.put(name, new Request(List.of("t"), beginKafkaTransaction(name)));
  }

  /**
   * Sends all requests again, and asserts that the events of each acknowledged one can be read.
   *
   * @return the outcome of each request, by its name
   */
  Map<String, String> sendAgain() {
    Map<String, String> outcomes = new LinkedHashMap<>();
    requests.forEach((name, request) -> outcomes.put(name, awaitOutcome(request.attempt())));
    // A Kafka transaction whose coordinator has lost it is aborted in the background. Until then,
    // it hides all later events.
    await().until(() -> !hasOpenTransaction());
    Map<String, List<String>> stored = Map.of("t", valuesOf("t"), "u", valuesOf("u"));
    List<String> missing = new ArrayList<>();
    for (var request : requests.entrySet()) {
      String name = request.getKey();
      if (outcomes.get(name).equals(ACKNOWLEDGED)
          && !request.getValue().topics().stream()
              .allMatch(topic -> stored.get(topic).contains(name))) {
        missing.add(name);
      }
    }
    assertThat(missing).as("acknowledged, but not readable").isEmpty();
    return outcomes;
  }

  private boolean hasOpenTransaction() {
    return cluster()
        .dataGroup(topic(), 0)
        .leaderReader()
        .flatMap(reader -> reader.offsets(topic().id(), 0))
        .map(offsets -> offsets.lastStableOffset() < offsets.logEndOffset())
        .orElse(true);
  }

  /** Returns the values of a topic's events, up to its end or its first open transaction. */
  List<String> valuesOf(String topic) {
    String target = "/events?topic=%s&partition=0&offset=0&max_events=1000".formatted(topic);
    Api.Response response =
        await()
            .until(
                () -> api().get(target),
                read -> read.status() == 200 && read.json().path("from_leader").asBoolean(true));
    return response.json().required("events").findValuesAsString("value");
  }

  private void sendHttp(String name, String target, String body, String... headers) {
    byte[] bytes = body.replace('\'', '"').replace("$", name).getBytes(UTF_8);
    List<String> fields = new ArrayList<>();
    List.of(headers).forEach(field -> fields.add(field.replace("$", name)));
    if (!fields.contains("Content-Type")) {
      fields.addAll(List.of("Content-Type", "application/json"));
    }
    send(
        name,
        body.contains("'u'") ? List.of("t", "u") : List.of("t"),
        () -> outcomeOf(api().post(target, bytes, fields.toArray(String[]::new))));
  }

  /** Status 202 promises the events, but does not say that they can be read yet. */
  private static String outcomeOf(Api.Response response) {
    if (response.status() == 202 || response.status() == 503) {
      return null;
    }
    return response.status() < 300 ? ACKNOWLEDGED : response.json().required("code").asString();
  }

  private void send(String name, List<String> topics, Supplier<String> attempt) {
    assertThat(awaitOutcome(attempt)).as(name).isEqualTo(ACKNOWLEDGED);
    requests.put(name, new Request(topics, attempt));
  }

  private static String awaitOutcome(Supplier<String> attempt) {
    return await().until(attempt::get, outcome -> outcome != null);
  }

  private static <T> T awaitValue(Callable<T> attempt) {
    return await().ignoreExceptionsInstanceOf(ServiceException.class).until(attempt, _ -> true);
  }

  private String takeJob() {
    JsonNode taken = awaitEvents(() -> post("/queue/q/take", "{'wait_ms':1000}"));
    return "'queue':'q','accept':" + taken.required("lease");
  }

  private String pollInput(int round) {
    String subscribe = "/events?topic=in&auto_commit=false&group=g" + round;
    JsonNode first = await().until(() -> api().get(subscribe), r -> r.status() == 200).json();
    String next = "/events?consumer_id=" + first.required("consumer_id");
    JsonNode poll = first.path("events").isEmpty() ? awaitEvents(() -> api().get(next)) : first;
    return "'consumer_id':%s,'cursor':%s".formatted(poll.get("consumer_id"), poll.get("cursor"));
  }

  private static JsonNode awaitEvents(Supplier<Api.Response> request) {
    return await().until(request::get, r -> !r.json().path("events").isEmpty()).json();
  }

  /** Writes one event in a new transaction, and returns the request that commits it. */
  private Supplier<String> beginKafkaTransaction(String name) {
    var init =
        new InitProducer(Owner.ANONYMOUS, Optional.empty(), KafkaTransactions.MAX_TIMEOUT_MS);
    ProducerKey producer =
        awaitValue(() -> kafka().initProducer(cluster(), name, init)).id().orElseThrow().producer();
    int group = topic().groupOfPartition().getFirst();
    long number =
        awaitValue(() -> kafka().acquireWritePermit(cluster(), name, producer, group, true))
            .transactionNumber();
    Supplier<ByteBuffer> batch =
        () -> KafkaBatches.transactional(producer.producerId(), producer.epoch(), 0, quote(name));
    assertThat(awaitOutcome(() -> append(batch.get(), number))).isEqualTo(ACKNOWLEDGED);
    return () ->
        ServiceResult.of(
                () -> kafka().endTransaction(cluster(), name, new EndTxn(producer, true, true)))
            .toOptional()
            .map(outcome -> outcomeOf(outcome.result()))
            .orElse(null);
  }

  private static String outcomeOf(TransactionResult result) {
    return switch (result) {
      case DONE, DUPLICATE -> ACKNOWLEDGED;
      case BUSY -> null;
      default -> result.name();
    };
  }

  private String append(ByteBuffer bytes, long transactionNumber) {
    AppendBatches service = server.get().services().appendBatches(Permissions.ALL);
    var valid =
        (BatchValidationResult.Valid)
            service.validate(cluster(), topic(), bytes, true, new SchemaBudget());
    var batch = new AppendBatches.Batch(topic(), 0, bytes, valid, false, transactionNumber);
    try {
      long deadlineNanos = System.nanoTime() + HangTimeout.DURATION.toNanos();
      return outcomeOf(service.begin(cluster(), List.of(batch), deadlineNanos).await().getFirst());
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Kafka's clients take {@code APPENDED_BEFORE} for a success. */
  private static String outcomeOf(CommandResult result) {
    if (!(result instanceof CommandResult.NotAppended(var reason, _))) {
      return result instanceof CommandResult.Unknown ? null : ACKNOWLEDGED;
    }
    return switch (reason) {
      case APPENDED_BEFORE -> ACKNOWLEDGED;
      case NO_LEADER, TERM_CHANGED, NO_SUCH_PARTITION, OVERLOADED -> null;
      default -> reason.name();
    };
  }

  private static String quote(String text) {
    return '"' + text + '"';
  }

  private KafkaTransactions kafka() {
    return server.get().services().kafkaTransactions(Permissions.ALL);
  }

  ServingCluster cluster() {
    return server.get().deployment().onlineClusters().getFirst();
  }

  Topic topic() {
    return await().until(() -> cluster().view().topic("t"), Optional::isPresent).orElseThrow();
  }

  Api.Response post(String target, String body) {
    return api().post(target, body.replace('\'', '"'));
  }

  private Api api() {
    return server.get().api();
  }
}
