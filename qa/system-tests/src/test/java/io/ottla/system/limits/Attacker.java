package io.ottla.system.limits;

import io.ottla.driver.Api;
import io.ottla.state.limit.StateKind;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Grows each kind of replicated state, with a token that has no role and with the longest names and
 * metadata that the server accepts. Thread-safe.
 */
final class Attacker implements AutoCloseable {
  static final int DATA_GROUPS = 3;
  static final String ABORTED_TOPIC = "attacker-aborted";
  static final String LARGE_TOPIC = "attacker-large";

  private static final String WIDE_TOPIC = "attacker-wide";
  private static final int WIDE_PARTITIONS = 90;
  private static final int MAX_NAME_CHARS = 249;

  /** Takes two bytes on the heap, and three in UTF-8. */
  private static final String WIDE_CHAR = "語";

  private static final String OFFSET_METADATA = "\1".repeat(4093) + WIDE_CHAR;
  private static final String NARROW_TOPIC = padded("attacker-narrow", "x");
  private static final String KEY_TOPIC = "attacker-keys";
  private static final String ID_TOPIC = "attacker-ids";
  private static final String SCHEDULED_TOPIC = "attacker-scheduled";
  private static final String SEGMENTED_TOPIC = "attacker-segments";
  private static final int SEGMENTED_PARTITIONS = 30;
  private static final String KEYED_JOBS = "attacker-keyed-jobs";
  private static final String JOBS = "attacker-jobs";
  private static final int CONSUMERS_PER_GROUP = 40;

  /** Enough objects for every data group to hold some of them. */
  private static final int OBJECTS_TO_DELETE = 24;

  private final SecuredServer server;
  private final Api admin;
  private final String token;
  private final Api api;
  private final AttemptLogFiller attemptLogs;
  private final ConcurrentLinkedQueue<String> createdGroups = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<RawProducer> idleProducers = new ConcurrentLinkedQueue<>();

  /** Adds state, or throws {@link RejectedException}. Each call has a different number. */
  interface Step {
    void run(int number) throws Exception;
  }

  private interface KafkaStep {
    void run(RawProducer producer, int number) throws Exception;
  }

  /**
   * How to fill and free one kind of state.
   *
   * @param stepsPerRound the number of steps between two measurements; enough to reach every group
   * @param error the error at the limit; empty if state is evicted instead
   * @param remedy how an operator frees space; empty if the server does that by itself
   */
  record Attack(Step step, int stepsPerRound, Optional<String> error, Optional<Executable> remedy) {
    Attack(Step step, int stepsPerRound) {
      this(step, stepsPerRound, Optional.empty(), Optional.empty());
    }

    Attack rejectedWith(String code) {
      return new Attack(step, stepsPerRound, Optional.of(code), remedy);
    }

    Attack freedBy(Executable action) {
      return new Attack(step, stepsPerRound, error, Optional.of(action));
    }
  }

  private Attacker(SecuredServer server, String token, AttemptLogFiller attemptLogs) {
    this.attemptLogs = attemptLogs;
    this.server = server;
    this.admin = server.admin();
    this.token = token;
    this.api = server.api(token);
  }

  static Attacker create(SecuredServer server) throws Exception {
    server.createTopic(NARROW_TOPIC, 1).expect(201);
    server.createTopic(KEY_TOPIC, 1).expect(201);
    server.createTopic(WIDE_TOPIC, WIDE_PARTITIONS).expect(201);
    server.createTopic(ABORTED_TOPIC, WIDE_PARTITIONS).expect(201);
    server.createTopic(SEGMENTED_TOPIC, SEGMENTED_PARTITIONS).expect(201);
    for (String topic : List.of(ID_TOPIC, SCHEDULED_TOPIC, JOBS, KEYED_JOBS, LARGE_TOPIC)) {
      server.createTopic(topic, DATA_GROUPS).expect(201);
    }
    server
        .admin()
        .patch("/topic/" + LARGE_TOPIC, Api.object().put("compression", "none"))
        .expect(200);
    server
        .admin()
        .patch(
            "/topic/" + SEGMENTED_TOPIC,
            Api.object().put("compression", "none").put("segment_bytes", 1024))
        .expect(200);
    var attacker =
        new Attacker(server, server.createToken("attacker"), AttemptLogFiller.create(server));
    attacker.post("/queue", subscription(JOBS).put("name", JOBS));
    attacker.post("/queue", subscription(KEYED_JOBS).put("name", KEYED_JOBS).put("order", "key"));
    attacker.stallKeyedQueue();
    return attacker;
  }

  /** The switch has no default, so that a new kind does not compile until it has an attack. */
  Attack attackOn(StateKind kind) {
    return switch (kind) {
      case PARTITIONS ->
          new Attack(this::createTopic, 1)
              .rejectedWith("too_many_partitions")
              .freedBy(() -> delete("/topic/topic-0"));
      case PRODUCERS ->
          new Attack(this::registerProducer, 512)
              .rejectedWith("too_many_producers")
              .freedBy(this::deleteProducers);
      case CONSUMERS -> attackOnConsumers();
      case QUEUES ->
          new Attack(this::createQueue, 32)
              .rejectedWith("too_many_queues")
              .freedBy(() -> delete(queuePath(1) + "?force=true"));
      case QUEUE_PARTITIONS ->
          new Attack(this::widenQueue, 4)
              .rejectedWith("too_many_queues")
              .freedBy(() -> delete(queuePath(0) + "?force=true"));
      case INCOMING_WEBHOOKS -> attackOnIncomingWebhooks();
      case SCHEDULES -> attackOnSchedules();
      case SCHEMAS -> attackOnSchemas();
      case ERASURES -> new Attack(this::eraseKeys, 4).rejectedWith("too_many_erasures");
      case HTTP_PRODUCER_STATE ->
          new Attack(this::publishWithSequence, 16)
              .rejectedWith("too_many_producers")
              .freedBy(this::deleteProducers);
      case KAFKA_PRODUCER_STATE ->
          new Attack(kafka((producer, _) -> writeIdempotently(producer)), 16)
              .rejectedWith("REQUEST_TIMED_OUT")
              .freedBy(this::deleteProducers);
      case EVENT_IDS -> new Attack(this::publishWithIds, DATA_GROUPS);
      case CONSUMER_GROUPS ->
          new Attack(kafka(this::commitOffset), 32)
              .rejectedWith("GROUP_MAX_SIZE_REACHED")
              .freedBy(this::deleteGroups);
      case QUEUE_STATE ->
          new Attack(_ -> rejectJobs(), 1)
              .freedBy(() -> post("/queue/" + JOBS + "/discard", Api.object().put("all", true)));
      case SCHEDULED_EVENTS ->
          new Attack(this::schedule, 2 * DATA_GROUPS)
              .rejectedWith("too_many_delayed")
              .freedBy(() -> deleteEvents(SCHEDULED_TOPIC, DATA_GROUPS, 100_000));
      case TRANSACTIONAL_IDS ->
          new Attack(kafka(Attacker::initTransactionalId), 256)
              .freedBy(() -> delete("/transactional-id?prefix=attacker-"));
      case TRANSACTION_FENCES ->
          new Attack(kafka((producer, number) -> abort(producer, number, DATA_GROUPS)), 128);
      case OPEN_TRANSACTIONS -> attackOnOpenTransactions();
      case PENDING_OFFSETS -> attackOnPendingOffsets();
      case TRANSACTION_OUTBOX ->
          new Attack(_ -> commitLargeTransaction(), 3).rejectedWith("too_many_transactions");
      case IDEMPOTENCY_KEYS -> new Attack(this::commitWithKey, 3072);
      case WEBHOOK_ATTEMPTS -> new Attack(attemptLogs::grow, 1);
      case SEGMENTS ->
          new Attack(_ -> fillSegments(), 1)
              .freedBy(() -> deleteEvents(SEGMENTED_TOPIC, SEGMENTED_PARTITIONS, 100));
    };
  }

  private Attack attackOnConsumers() {
    return new Attack(this::registerConsumer, 256)
        .rejectedWith("too_many_consumers")
        .freedBy(this::deleteConsumers);
  }

  private Attack attackOnIncomingWebhooks() {
    return new Attack(this::createIncomingWebhook, 16)
        .rejectedWith("too_many_incoming_webhooks")
        .freedBy(() -> delete("/incoming-webhook/" + padded("incoming-0", "x")));
  }

  private Attack attackOnSchedules() {
    return new Attack(this::createSchedule, 64)
        .rejectedWith("too_many_schedules")
        .freedBy(this::deleteSchedules);
  }

  private void createSchedule(int number) throws Exception {
    ObjectNode request =
        Api.object()
            .put("name", padded("schedule-" + number, "x"))
            .put("topic", NARROW_TOPIC)
            .put("cron", "0 0 29 2 *")
            .put("value", WIDE_CHAR + "x".repeat(8000));
    check(api.post("/schedule", request));
  }

  private void deleteSchedules() throws Exception {
    for (int number = 0; number < 16; number++) {
      delete("/schedule/" + padded("schedule-" + number, "x"));
    }
  }

  private Attack attackOnSchemas() {
    return new Attack(this::registerSchema, 256)
        .rejectedWith("too_many_schemas")
        .freedBy(this::deleteSubjects);
  }

  /** Frees more than the bystander has registered since, which reduces the attacker's share. */
  private void deleteSubjects() throws Exception {
    for (int number = 0; number < 64; number++) {
      delete(subjectPath(number));
      delete(subjectPath(number) + "?permanent=true");
    }
  }

  private Attack attackOnOpenTransactions() {
    return new Attack(kafka(Attacker::beginTransaction), 32)
        .rejectedWith("COORDINATOR_LOAD_IN_PROGRESS")
        .freedBy(() -> abortTransactions("open"));
  }

  private Attack attackOnPendingOffsets() {
    return new Attack(kafka(Attacker::sendOffset), 24)
        .rejectedWith("COORDINATOR_LOAD_IN_PROGRESS")
        .freedBy(() -> abortTransactions("pending"));
  }

  /** Returns a step that aborts a transaction in many partitions. Aborted ranges have no limit. */
  Step abortWideTransaction() {
    return kafka((producer, number) -> abort(producer, number, WIDE_PARTITIONS));
  }

  /** Uses the admin token, because no grant allows creating a topic. */
  private void createTopic(int number) throws Exception {
    check(server.createTopic("topic-" + number, WIDE_PARTITIONS));
  }

  /** Also needs the admin token. */
  private void createIncomingWebhook(int number) throws Exception {
    String pointer = padded("/", WIDE_CHAR);
    ObjectNode request =
        Api.object()
            .put("name", padded("incoming-" + number, "x"))
            .put("topic", NARROW_TOPIC)
            .put("verification", "github")
            .put("secret", padded("secret", "x"))
            .put("id_from", pointer)
            .put("key_from", pointer);
    ArrayNode headers = request.putArray("keep_headers");
    IntStream.range(0, 20).forEach(i -> headers.add(i + "x".repeat(98)));
    check(admin.post("/incoming-webhook", request));
  }

  /** Each step has enough keys to reach the limit soon, and none that any event has. */
  private void eraseKeys(int number) throws Exception {
    ObjectNode request = Api.object().put("force", true);
    var keys = request.putArray("keys");
    for (int key = 0; key < 2000; key++) {
      keys.add("absent-" + number + "-" + key);
    }
    check(admin.post("/topic/" + NARROW_TOPIC + "/erasures", request));
  }

  /** The schemas are small and of equal size, so that their overhead dominates. */
  private void registerSchema(int number) throws Exception {
    ObjectNode schema =
        Api.object().put("type", "fixed").put("name", padded("f" + number, "x")).put("size", 1);
    post(subjectPath(number) + "/versions", Api.object().put("schema", schema.toString()));
  }

  private static String subjectPath(int number) {
    return "/registry/main/subjects/" + padded("attacker-" + number, "x") + "-value";
  }

  private long registerProducer(int number) throws Exception {
    return post("/producer", Api.object().put("name", label("producer", number)))
        .get("producer_id")
        .asLong();
  }

  /**
   * Consumers share groups, and most have a short subscription, because otherwise the limit on
   * groups would be reached first.
   */
  private void registerConsumer(int number) throws Exception {
    int group = number / CONSUMERS_PER_GROUP;
    ObjectNode request =
        group % 10 == 0
            ? subscription(NARROW_TOPIC).put("filter", "size(key) > 0")
            : subscription(JOBS);
    post(
        "/consumer",
        request.put("group", label("consumers", group)).put("session_timeout_ms", 3_600_000));
  }

  /** Fills the part of the queue state that scanned queues share, with delayed keys. */
  private void stallKeyedQueue() throws Exception {
    long dayMs = Duration.ofDays(1).toMillis();
    for (int round = 0; round < 2 * DATA_GROUPS; round++) {
      String prefix = round + "-";
      int partition = round % DATA_GROUPS;
      post(
          "/events",
          batch(
              KEYED_JOBS,
              6000,
              i -> event(partition).put("key", prefix + i).put("delay_ms", dayMs)));
    }
  }

  private void createQueue(int number) throws Exception {
    post("/queue", subscription(NARROW_TOPIC).put("name", label("queue", number)));
  }

  private void widenQueue(int number) throws Exception {
    check(api.patch(queuePath(number), subscription(WIDE_TOPIC)));
  }

  private void publishWithSequence(int number) throws Exception {
    ObjectNode batch = batch(WIDE_TOPIC, WIDE_PARTITIONS, Attacker::event);
    post("/events", batch.put("producer_id", registerProducer(number)).put("sequence", 0));
  }

  /** The ids are short, because only their hashes are stored. */
  private void publishWithIds(int number) throws Exception {
    post(
        "/events",
        batch(ID_TOPIC, 4000, i -> event(number % DATA_GROUPS).put("id", number + "-" + i)));
  }

  /** The requests are sequential, because concurrent ones would share a batch and its segment. */
  private void fillSegments() throws Exception {
    String value = "x".repeat(1024);
    for (int request = 0; request < 20; request++) {
      post(
          "/events",
          batch(SEGMENTED_TOPIC, SEGMENTED_PARTITIONS, i -> event(i).put("value", value)));
    }
  }

  private void schedule(int number) throws Exception {
    long dayMs = Duration.ofDays(1).toMillis();
    post(
        "/events",
        batch(
            SCHEDULED_TOPIC,
            10_000,
            i -> event(number % DATA_GROUPS).put("delay_ms", (1 + i % 2) * dayMs + i)));
  }

  /** Gives adjacent dead letters different reasons, so that they cannot share any state. */
  private void rejectJobs() throws Exception {
    post("/events", batch(JOBS, 900, i -> event(i % DATA_GROUPS)));
    while (true) {
      JsonNode jobs =
          post("/queue/" + JOBS + "/take", Api.object().put("max_events", 1000).put("wait_ms", 0))
              .get("events");
      if (jobs.isEmpty()) {
        return;
      }
      for (int parity = 0; parity < Math.min(2, jobs.size()); parity++) {
        ObjectNode request = Api.object().put("reason", parity + WIDE_CHAR.repeat(199));
        ArrayNode leases = request.putArray("reject");
        for (int i = parity; i < jobs.size(); i += 2) {
          leases.add(jobs.get(i).get("lease"));
        }
        post("/queue/" + JOBS + "/ack", request);
      }
    }
  }

  /** Publishes more reminders than can be cancelled, as the first events of their partition. */
  void publishReminders() throws Exception {
    long dayMs = Duration.ofDays(1).toMillis();
    for (int round = 0; round < 5; round++) {
      post("/events", batch(JOBS, 10_000, i -> event(0).put("delay_ms", (1 + i % 2) * dayMs)));
    }
  }

  /** Leaves the first reminder, so that the queue has to remember each cancellation. */
  void cancelReminder(int number) throws Exception {
    post(
        "/queue/" + JOBS + "/cancel",
        Api.object().put("topic", JOBS).put("partition", 0).put("offset", number + 1));
  }

  long scheduledReminders() throws Exception {
    return check(api.get("/queue/" + JOBS)).required("scheduled").asLong();
  }

  /**
   * Three such transactions fit into one owner's request memory at the same time, but not into one
   * outbox. The first event selects the coordinator, whose own events bypass the outbox.
   */
  private void commitLargeTransaction() throws Exception {
    ObjectNode request = Api.object();
    ArrayNode events = request.putArray("events");
    for (int i = 0; i < 2 * DATA_GROUPS; i++) {
      int partition = i % DATA_GROUPS;
      String value = partition == 0 ? "x" : "x".repeat(350_000);
      events.add(event(partition).put("topic", LARGE_TOPIC).put("value", value));
    }
    post("/transaction", request);
  }

  private void commitWithKey(int number) throws Exception {
    ObjectNode request = Api.object();
    request.putArray("events").add(event(0).put("topic", KEY_TOPIC));
    check(api.postWithKey("/transaction", padded("key-" + number, "x"), request));
  }

  private static void writeIdempotently(RawProducer producer) throws Exception {
    producer.init(Optional.empty());
    producer.write(WIDE_TOPIC, WIDE_PARTITIONS);
  }

  private void commitOffset(RawProducer producer, int number) throws Exception {
    String group = label("group", number);
    producer.commitOffset(group, NARROW_TOPIC, OFFSET_METADATA);
    createdGroups.add(group);
  }

  private static void initTransactionalId(RawProducer producer, int number) throws Exception {
    producer.init(Optional.of(label("finished", number)));
  }

  private static void abort(RawProducer producer, int number, int partitionCount) throws Exception {
    producer.init(Optional.of(label("aborted-" + partitionCount, number)));
    producer.addPartitions(ABORTED_TOPIC, partitionCount);
    try {
      producer.write(ABORTED_TOPIC, partitionCount);
    } finally {
      producer.abort();
    }
  }

  private static void beginTransaction(RawProducer producer, int number) throws Exception {
    producer.init(Optional.of(label("open", number)));
    producer.addPartitions(WIDE_TOPIC, DATA_GROUPS);
  }

  private static void sendOffset(RawProducer producer, int number) throws Exception {
    producer.init(Optional.of(label("pending", number)));
    producer.sendOffset(label("pending", number), NARROW_TOPIC, OFFSET_METADATA);
  }

  private void deleteProducers() throws Exception {
    delete("/producer?owner=token:attacker&idle_ms=0");
  }

  private void deleteConsumers() throws Exception {
    String group = Api.urlEncode(label("consumers", 0));
    for (JsonNode consumer : admin.list("/consumer?group=" + group, "consumers")) {
      delete("/consumer/" + consumer.get("consumer_id").asLong());
    }
  }

  private void deleteGroups() throws Exception {
    for (String group : createdGroups.stream().limit(OBJECTS_TO_DELETE).toList()) {
      delete("/group/" + Api.urlEncode(group));
    }
  }

  private void deleteEvents(String topic, int partitions, long beforeOffset) throws Exception {
    for (int partition = 0; partition < partitions; partition++) {
      delete(
          "/topic/"
              + topic
              + "/events?force=true&before="
              + beforeOffset
              + "&partition="
              + partition);
    }
  }

  private void abortTransactions(String type) throws Exception {
    for (int number = 0; number < OBJECTS_TO_DELETE; number++) {
      delete("/transaction/" + Api.urlEncode(label(type, number)));
    }
  }

  private static String queuePath(int number) {
    return "/queue/" + Api.urlEncode(label("queue", number));
  }

  private static String label(String type, int number) {
    return padded("attacker-" + type + "-" + number, WIDE_CHAR);
  }

  private static String padded(String prefix, String padding) {
    return prefix + padding.repeat(MAX_NAME_CHARS - prefix.length());
  }

  private static ObjectNode subscription(String topic) {
    ObjectNode request = Api.object();
    request.putArray("topics").add(topic);
    return request;
  }

  private static ObjectNode event(int partition) {
    return Api.object().put("partition", partition).put("value", 1);
  }

  private static ObjectNode batch(String topic, int count, IntFunction<ObjectNode> event) {
    ObjectNode request = Api.object().put("topic", topic).put("results", "partitions");
    request.putArray("events").addAll(IntStream.range(0, count).mapToObj(event).toList());
    return request;
  }

  private JsonNode post(String path, JsonNode body) throws Exception {
    return check(api.post(path, body));
  }

  private void delete(String path) throws Exception {
    check(admin.delete(path));
  }

  private static JsonNode check(Api.Reply reply) throws RejectedException {
    if (reply.status() >= 400) {
      throw new RejectedException(
          reply.body().findPath("code").asString(), reply.status() > 500, reply.toString());
    }
    return reply.body();
  }

  private Step kafka(KafkaStep step) {
    return number -> {
      RawProducer idle = idleProducers.poll();
      RawProducer producer = idle == null ? RawProducer.connect(server.kafkaPort(), token) : idle;
      try {
        step.run(producer, number);
      } finally {
        idleProducers.add(producer);
      }
    };
  }

  /** Closes the Kafka connections. Later steps open new ones. */
  void disconnect() throws IOException {
    while (!idleProducers.isEmpty()) {
      idleProducers.remove().close();
    }
  }

  @Override
  public void close() throws IOException {
    disconnect();
    attemptLogs.close();
    api.close();
  }
}
