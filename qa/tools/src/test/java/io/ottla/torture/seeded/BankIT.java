package io.ottla.torture.seeded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ottla.driver.Api;
import io.ottla.driver.DisconnectingProxy;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.MachineNetwork;
import io.ottla.testkit.Seeds;
import io.ottla.torture.nodes.Machine;
import io.ottla.torture.nodes.NodeFaults;
import io.ottla.torture.nodes.NodeUnderTest;
import io.ottla.torture.nodes.Probes;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Verifies exactly-once processing with a bank workload. Three kinds of processors (HTTP consumers,
 * queue workers and Kafka clients) each turn every transfer into one debit and one credit in a
 * transaction.
 *
 * <p>Meanwhile, all {@link NodeFaults} are injected, connections are reset during responses, and
 * the cell is split. A further producer, the forger, keeps writing debits while its transaction is
 * being aborted; those must never become visible.
 *
 * <p>{@code -Dottla.bank.seconds} sets the duration.
 */
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Tag("soak")
class BankIT {
  private static final Random RANDOM = new Random(Seeds.current());
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final List<String> LEDGERS = List.of("debits", "credits");
  private static final int PARTITIONS = 6;
  private static final int FORGERY_COUNT = 30;
  private static final int KAFKA_PORT = 9092;

  private final long seed = Seeds.current();
  private final List<NodeUnderTest> nodes = new ArrayList<>();
  private final List<Api> apis = new ArrayList<>();
  private final List<AutoCloseable> resources = new ArrayList<>();
  private final Map<String, Integer> outcomeCounts = new ConcurrentSkipListMap<>();

  private volatile boolean stopProducing;
  private volatile boolean isStopped;
  private Run run;
  private NodeFaults faults;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  private interface ApiCall {
    Api.Reply send(Api api) throws IOException, InterruptedException;
  }

  private void startCluster(SeededBug bug) throws Exception {
    startCluster(
        List.of("-javaagent:%s=%s,".formatted(SeededBugsIT.buildAgentJar(directory), bug)));
  }

  private void startCluster(List<String> jvmOptions) throws Exception {
    System.out.println("seed " + seed + ", directory " + directory);
    assumeTrue(
        MachineNetwork.isSupported(), "creating a network namespace for each node requires root");
    MachineNetwork network = MachineNetwork.create(3);
    resources.add(network);
    for (int id = 1; id <= 3; id++) {
      nodes.add(
          new NodeUnderTest(
              id, Machine.of(network, 3), directory.resolve("node-" + id), jvmOptions));
      resources.add(nodes.getLast()::kill);
      nodes.getLast().enableClockShifts();
      nodes.getLast().launch();
    }
    run = Run.of(seed, directory, false);
    faults = new NodeFaults(run, network, nodes);
    awaitReady();
    try (Api api = new Api(nodes.getFirst().url())) {
      api.post("/cluster", Api.object().put("name", "c1").put("kafka_port", KAFKA_PORT))
          .expect(201);
      for (String topic : List.of("transfers", "debits", "credits", Probes.TOPIC)) {
        api.post("/topic", Api.object().put("name", topic).put("partitions", PARTITIONS))
            .expect(201);
      }
      api.post(
              "/queue",
              Api.parse(
                  "{\"name\":\"queue\",\"topics\":[\"transfers\"],\"lease_ms\":3000,"
                      + "\"max_deliveries\":100,\"retry_backoff_ms\":0}"))
          .expect(201);
    }
    for (NodeUnderTest node : nodes) {
      DisconnectingProxy proxy =
          DisconnectingProxy.open(
              node.url(),
              new DisconnectingProxy.DisconnectPolicy() {
                @Override
                public long requestBytes() {
                  return DisconnectingProxy.DisconnectPolicy.NEVER;
                }

                @Override
                public long responseBytes() {
                  return RANDOM.nextInt(20_000);
                }

                @Override
                public boolean shouldReset() {
                  return true;
                }
              });
      apis.add(new Api(proxy.url(), Duration.ofSeconds(10)));
      resources.addAll(List.of(proxy, apis.getLast()));
    }
  }

  @AfterEach
  void close() throws Exception {
    isStopped = true;
    System.out.println(outcomeCounts);
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  @Test
  void eachTransferIsDebitedAndCreditedExactlyOnce() throws Exception {
    startCluster(List.of());
    FutureTask<Integer> producerTask = startTask(this::produceTransfers);
    var processors =
        List.of(
            startTask(this::runHttpConsumer),
            startTask(this::runHttpConsumer),
            startTask(this::runQueueWorker),
            startTask(this::runQueueWorker),
            startTask(this::runForger),
            startTask(() -> runKafkaConsumer("a")),
            startTask(() -> runKafkaConsumer("b")));
    await().atMost(TIMEOUT).until(() -> outcomeCounts.containsKey("kafka commit"));
    long halfNanos = TimeUnit.SECONDS.toNanos(Integer.getInteger("ottla.bank.seconds", 60)) / 2;
    injectFaults(halfNanos);
    await()
        .atMost(TIMEOUT)
        .until(() ->
            sendWithRetries(api -> api.patch("/cluster/c1", Api.object().put("num_brokers", 6)))
                    .status()
                == 200);
    injectFaults(halfNanos);
    stopProducing = true;
    int transfers = producerTask.get();
    awaitTransfersProcessed(processors, transfers);
    System.out.println("transfers: " + transfers);
    faults.report();
    assertThat(run.findings().lines()).isEmpty();
    for (String ledger : LEDGERS) {
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(imbalance(ledger, transfers)).as("%s, seed %d", ledger, seed).isEmpty());
    }
  }

  private void awaitTransfersProcessed(List<FutureTask<Integer>> processors, int transfers) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() -> {
          for (FutureTask<Integer> processor : processors) {
            if (processor.isDone()) {
              processor.get();
            }
          }
          for (String group : List.of("http", "kafka")) {
            assertThat(
                    sendWithRetries(api -> api.get("/offset?topic=transfers&group=" + group))
                        .body()
                        .findValuesAsString("lag"))
                .as(group)
                .containsOnly("0");
          }
          assertThat(
                  sendWithRetries(api -> api.get("/queue/queue")).body().path("accepted").asInt())
              .isEqualTo(transfers);
          assertThat(sendWithRetries(api -> api.get("/transaction")).body().path("transactions"))
              .isEmpty();
        });
  }

  @Test
  void detectsDuplicatesWhenOutboxDeduplicationIsSkipped() throws Exception {
    startCluster(SeededBug.OUTBOX_DEDUP_SKIPPED);
    var _ =
        List.of(
            startTask(this::produceTransfers),
            startTask(this::runHttpConsumer),
            startTask(this::runQueueWorker));
    for (int kills = 0;
        imbalance("debits", 0).values().stream().allMatch(count -> count == 1);
        kills++) {
      assertThat(kills).as("kills without a duplicate debit").isLessThan(15);
      // Right after a response, the transaction coordinator has not yet removed the delivered
      // entries from its outbox, so its next leader resends them.
      outcomeCounts.clear();
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(2))
          .until(() -> outcomeCounts.getOrDefault("queue 201", 0) > 10);
      for (NodeUnderTest node : nodes) {
        node.kill();
      }
      for (NodeUnderTest node : nodes) {
        node.launch();
      }
      awaitReady();
    }
  }

  @Test
  void detectsHangingTransactionWhenFenceIsIgnored() throws Exception {
    startCluster(SeededBug.FENCE_IGNORED);

    assertThat(lateWritesBlockReaders()).isTrue();
    // Rule out slow readers: a partition's last stable offset is stuck, although no coordinator has
    // an open transaction.
    StringBuilder metrics = new StringBuilder();
    for (NodeUnderTest node : nodes) {
      try (Api api = new Api(node.url())) {
        metrics.append(api.text("/metrics"));
      }
    }
    assertThat(metrics).containsPattern("ottla_unstable_events\\S*debits\\S* [1-9]");
  }

  @Test
  void fencePreventsHangingTransactions() throws Exception {
    startCluster(List.of());

    assertThat(lateWritesBlockReaders()).isFalse();
    assertThat(outcomeCounts).containsEntry("forgery", FORGERY_COUNT);
  }

  /**
   * Returns whether writes that race with an abort block readers. A late write that is accepted
   * opens a hanging transaction, which hides all later entries of its partition.
   */
  private boolean lateWritesBlockReaders() throws Exception {
    int entryCount = 0;
    for (int attempt = 0; attempt < FORGERY_COUNT; attempt++) {
      writeDuringAbort();
      for (int partition = 0; partition < PARTITIONS; partition++) {
        var entry =
            Api.object()
                .put("topic", "debits")
                .put("partition", partition)
                .put("id", "" + entryCount++)
                .put("value", "honest");
        assertThat(sendWithRetries(api -> api.post("/events", entry)).status()).isIn(200, 201);
      }
      await()
          .atMost(TIMEOUT)
          .until(() ->
              sendWithRetries(api -> api.get("/transaction"))
                  .expect(200)
                  .required("transactions")
                  .isEmpty());
      try {
        await().until(() -> imbalance("debits", 0), Map.of("honest", entryCount)::equals);
      } catch (ConditionTimeoutException e) {
        return true;
      }
    }
    return false;
  }

  /** Returns the actual minus the expected count of each ledger entry for which the two differ. */
  private Map<String, Integer> imbalance(String ledger, int transfers) throws Exception {
    Map<String, Integer> differences = new TreeMap<>();
    IntStream.range(0, transfers)
        .forEach(n ->
            Stream.of("http", "queue", "kafka").forEach(kind -> differences.put(kind + n, -1)));
    try (Api api = new Api(nodes.getFirst().url())) {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        JsonNode response = Api.object();
        do {
          response =
              api.get(
                      "/events?max_events=1000&topic=%s&partition=%d&offset=%d"
                          .formatted(ledger, partition, response.path("next_offset").asLong(0)))
                  .expect(200);
          response
              .findValuesAsString("value")
              .forEach(entry -> differences.merge(entry, 1, Integer::sum));
        } while (!response.path("events").isEmpty());
      }
    }
    differences.values().removeIf(difference -> difference == 0);
    return differences;
  }

  private void injectFaults(long durationNanos) throws Exception {
    for (long startNanos = System.nanoTime(); System.nanoTime() - startNanos < durationNanos; ) {
      faults.injectRandom(nodes.get(run.random().nextInt(3)));
      awaitReady();
      pauseRandomly(10_000);
    }
  }

  private void awaitReady() {
    for (NodeUnderTest node : nodes) {
      try (Api api = new Api(node.url())) {
        await()
            .atMost(TIMEOUT)
            .ignoreExceptions()
            .untilAsserted(() -> api.get("/health/ready?scope=node").expect(200));
      }
    }
  }

  private static void pauseRandomly(int maxMs) throws InterruptedException {
    LoadPause.pause(Duration.ofMillis(RANDOM.nextInt(maxMs)));
  }

  private int produceTransfers() throws Exception {
    int count = 0;
    for (; !stopProducing; count++) {
      var transfer =
          Api.object().put("topic", "transfers").put("id", "" + count).put("value", count);
      assertThat(sendWithRetries(api -> api.post("/events", transfer)).status()).isIn(200, 201);
      pauseRandomly(80);
    }
    return count;
  }

  /**
   * Processes transfers as an HTTP consumer. As the documentation recommends, it rejoins as a new
   * consumer whenever its position is in doubt.
   */
  private int runHttpConsumer() throws Exception {
    while (!isStopped) {
      long consumerId =
          sendWithRetries(api ->
                  api.post(
                      "/consumer",
                      Api.parse(
                          "{\"group\":\"http\",\"topics\":[\"transfers\"],\"from\":\"earliest\","
                              + "\"auto_commit\":false,\"session_timeout_ms\":6000}")))
              .expect(201)
              .required("consumer_id")
              .asLong();
      String cursor = "";
      for (boolean isPositionKnown = true; isPositionKnown; ) {
        String path = "/events?max_events=20&wait_ms=500&consumer_id=" + consumerId + cursor;
        Optional<Api.Reply> reply =
            cursor.isEmpty()
                ? trySend(api -> api.get(path))
                : Optional.of(sendWithRetries(api -> api.get(path)));
        JsonNode response = reply.map(Api.Reply::body).orElse(Api.object());
        isPositionKnown =
            response.has("cursor")
                && commitEntries(
                    "http",
                    response,
                    Api.object()
                        .put("consumer_id", consumerId)
                        .set("cursor", response.get("cursor")));
        cursor = "&cursor=" + response.path("cursor").asString("");
      }
      sendWithRetries(api -> api.delete("/consumer/" + consumerId));
    }
    return 0;
  }

  private int runQueueWorker() throws Exception {
    while (!isStopped) {
      JsonNode response =
          sendWithRetries(api ->
                  api.post(
                      "/queue/queue/take", Api.object().put("max_events", 20).put("wait_ms", 500)))
              .expect(200);
      commitEntries(
          "queue",
          response,
          Api.object().put("queue", "queue").set("accept", response.get("lease")));
    }
    return 0;
  }

  /**
   * Writes a debit and a credit for each transfer in one transaction.
   *
   * @return false if the transaction was rejected because the assignment or the lease was lost
   */
  private boolean commitEntries(String kind, JsonNode response, ObjectNode request)
      throws Exception {
    ArrayNode events = request.putArray("events");
    response
        .findValuesAsString("value")
        .forEach(n ->
            LEDGERS.forEach(
                ledger -> events.addObject().put("topic", ledger).put("value", kind + n)));
    if (events.isEmpty()) {
      return true;
    }
    Api.Reply reply = sendWithRetries(api -> api.post("/transaction", request));
    String outcome = reply.body().path("code").asString("" + reply.status());
    countOutcome(kind + " " + outcome);
    assertThat(outcome).isIn("201", "202", "not_assigned", "lease_lost", "stale_cursor");
    return reply.status() < 300;
  }

  private String bootstrapServers() {
    return nodes.stream()
        .map(node -> node.url().getHost() + ":" + (KAFKA_PORT + node.id() - 1))
        .collect(Collectors.joining(","));
  }

  private KafkaProducer<String, String> producer(String transactionalId) {
    return new KafkaProducer<>(
        Map.of(
            "bootstrap.servers",
            bootstrapServers(),
            "transactional.id",
            transactionalId,
            "transaction.timeout.ms",
            10_000,
            "linger.ms",
            0),
        new StringSerializer(),
        new StringSerializer());
  }

  private int runForger() throws Exception {
    while (!stopProducing) {
      writeDuringAbort();
      pauseRandomly(20_000);
    }
    return 0;
  }

  /**
   * Writes debits that are never committed, and keeps writing while the transaction is aborted over
   * HTTP, so that some writes arrive after the abort.
   */
  private void writeDuringAbort() throws Exception {
    var producer = producer("forger");
    try {
      producer.initTransactions();
      producer.beginTransaction();
      sendForgedDebits(producer);
      producer.flush();
      var abort =
          startTask(() -> sendWithRetries(api -> api.delete("/transaction/forger")).status());
      countOutcome("forgery");
      while (!abort.isDone()) {
        sendForgedDebits(producer);
        pauseRandomly(3);
      }
    } catch (KafkaException | IllegalStateException e) {
      countOutcome("forger stopped");
    } finally {
      producer.close(Duration.ZERO);
    }
  }

  private static void sendForgedDebits(KafkaProducer<String, String> producer) {
    for (int partition = 0; partition < PARTITIONS; partition++) {
      var _ = producer.send(new ProducerRecord<>("debits", partition, null, "\"forged\""));
    }
  }

  private int runKafkaConsumer(String transactionalId) {
    while (!isStopped) {
      var producer = producer(transactionalId);
      try (var consumer =
          new KafkaConsumer<>(
              Map.of(
                  "bootstrap.servers",
                  bootstrapServers(),
                  "group.id",
                  "kafka",
                  "enable.auto.commit",
                  false,
                  "auto.offset.reset",
                  "earliest",
                  "session.timeout.ms",
                  6000,
                  "heartbeat.interval.ms",
                  500),
              new StringDeserializer(),
              new StringDeserializer())) {
        producer.initTransactions();
        consumer.subscribe(List.of("transfers"));
        while (!isStopped) {
          processBatch(consumer.poll(Duration.ofMillis(500)), consumer.groupMetadata(), producer);
        }
      } catch (KafkaException e) {
        countOutcome(
            "kafka " + (e.getCause() == null ? e : e.getCause()).getClass().getSimpleName());
      } finally {
        producer.close(Duration.ZERO);
      }
    }
    return 0;
  }

  private void processBatch(
      ConsumerRecords<String, String> records,
      ConsumerGroupMetadata member,
      KafkaProducer<String, String> producer) {
    for (boolean committed = records.isEmpty(); !committed; ) {
      producer.beginTransaction();
      records.forEach(record ->
          LEDGERS.forEach(ledger -> {
            var _ =
                producer.send(
                    new ProducerRecord<>(
                        ledger, ledger + record.value(), "\"kafka" + record.value() + "\""));
          }));
      producer.sendOffsetsToTransaction(records.nextOffsets(), member);
      committed = RANDOM.nextInt(5) > 0;
      if (committed) {
        producer.commitTransaction();
      } else {
        producer.abortTransaction();
      }
      countOutcome(committed ? "kafka commit" : "kafka abort");
    }
  }

  /** Retries a request on random nodes until one responds with a status other than 503. */
  private Api.Reply sendWithRetries(ApiCall call) throws InterruptedException {
    while (!isStopped) {
      Optional<Api.Reply> reply = trySend(call);
      if (reply.isPresent()) {
        return reply.get();
      }
      pauseRandomly(100);
    }
    throw new InterruptedException("the test has finished");
  }

  private Optional<Api.Reply> trySend(ApiCall call) throws InterruptedException {
    try {
      return Optional.of(call.send(apis.get(RANDOM.nextInt(3))))
          .filter(reply -> reply.status() != 503);
    } catch (IOException e) {
      countOutcome("no response");
      return Optional.empty();
    }
  }

  private void countOutcome(String outcome) {
    outcomeCounts.merge(outcome, 1, Integer::sum);
  }

  private FutureTask<Integer> startTask(Callable<Integer> action) {
    FutureTask<Integer> task =
        new FutureTask<>(() -> {
          try {
            return action.call();
          } catch (Exception | AssertionError e) {
            countOutcome("task failed: " + e);
            throw e;
          }
        });
    Thread thread = Thread.ofPlatform().daemon().start(task);
    // Clients must stop before the network is removed, because its addresses are then routed
    // elsewhere.
    resources.add(() -> thread.join(TIMEOUT));
    return task;
  }
}
