package io.ottla.torture.seeded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ottla.testkit.Api;
import io.ottla.testkit.DisconnectingProxy;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.MachineNetwork;
import io.ottla.torture.nodes.AttackedNode;
import io.ottla.torture.nodes.Machine;
import io.ottla.torture.nodes.NodeFaults;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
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
 * Each transfer becomes one debit and one credit, by three kinds of clerks: consumers over HTTP,
 * workers of a queue, and Kafka's clients. Meanwhile the nodes suffer all {@link NodeFaults},
 * answers are cut, a forger is aborted, and the cell splits. {@code -Dottla.bank.seconds} says for
 * how long.
 */
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Tag("slow")
class BankIT {
  private static final Duration LONG = Duration.ofMinutes(3);
  private static final List<String> BOOKS = List.of("debits", "credits");
  private static final int PARTITIONS = 6;
  private static final int FORGERIES = 30;
  private static final int KAFKA_PORT = 9092;

  private final long seed = Long.getLong("ottla.seed", System.nanoTime());
  private final List<AttackedNode> nodes = new ArrayList<>();
  private final List<Api> apis = new ArrayList<>();
  private final List<AutoCloseable> opened = new ArrayList<>();
  private final Map<String, Integer> happened = new ConcurrentSkipListMap<>();

  private volatile boolean isFed;
  private volatile boolean isOver;
  private Run run;
  private NodeFaults faults;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  private interface Asking {
    Api.Reply of(Api api) throws IOException, InterruptedException;
  }

  private void open(SeededBug bug) throws Exception {
    open(List.of("-javaagent:%s=%s,".formatted(SeededBugsIT.agentJar(directory), bug)));
  }

  private void open(List<String> jvmOptions) throws Exception {
    System.out.println("seed " + seed + ", in " + directory);
    assumeTrue(MachineNetwork.isSupported(), "only root may give each node a network of its own");
    MachineNetwork network = MachineNetwork.create(3);
    opened.add(network);
    for (int id = 1; id <= 3; id++) {
      nodes.add(
          new AttackedNode(
              id, Machine.of(network, 3), directory.resolve("node-" + id), jvmOptions));
      opened.add(nodes.getLast()::kill);
      nodes.getLast().launch();
    }
    run = Run.of(seed, directory, false);
    faults = new NodeFaults(run, network, nodes);
    awaitReady();
    try (Api api = new Api(nodes.getFirst().url())) {
      api.post("/cluster", Api.object().put("name", "c1").put("kafka_port", KAFKA_PORT))
          .expect(201);
      for (String topic : List.of("transfers", "debits", "credits")) {
        api.post("/topic", Api.object().put("name", topic).put("partitions", PARTITIONS))
            .expect(201);
      }
      api.post(
              "/queue",
              Api.parse(
                  "{\"name\":\"queue\",\"topics\":[\"transfers\"],\"lease_ms\":3000,\"max_deliveries\":100}"))
          .expect(201);
    }
    for (AttackedNode node : nodes) {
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
                  return ThreadLocalRandom.current().nextInt(20_000);
                }

                @Override
                public boolean shouldReset() {
                  return true;
                }
              });
      apis.add(new Api(proxy.url(), Duration.ofSeconds(10)));
      opened.addAll(List.of(proxy, apis.getLast()));
    }
  }

  @AfterEach
  void close() throws Exception {
    isOver = true;
    System.out.println(happened);
    for (AutoCloseable one : opened.reversed()) {
      one.close();
    }
  }

  @Test
  void eachTransferIsBookedOnceOnBothSides() throws Exception {
    open(List.of());
    FutureTask<Integer> fed = begin(this::feed);
    var clerks =
        List.of(
            begin(this::consume),
            begin(this::consume),
            begin(this::work),
            begin(this::work),
            begin(this::forgeNowAndThen),
            begin(() -> copy("a")),
            begin(() -> copy("b")));
    await().atMost(LONG).until(() -> happened.containsKey("kafka commit"));
    long halfNanos = TimeUnit.SECONDS.toNanos(Integer.getInteger("ottla.bank.seconds", 60)) / 2;
    attack(halfNanos);
    await()
        .atMost(LONG)
        .until(
            () ->
                ask(api -> api.patch("/cluster/c1", Api.object().put("num_brokers", 6))).status()
                    == 200);
    attack(halfNanos);
    isFed = true;
    int transfers = fed.get();
    await()
        .atMost(LONG)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(
            () -> {
              for (FutureTask<Integer> clerk : clerks) {
                if (clerk.isDone()) {
                  clerk.get();
                }
              }
              for (String group : List.of("http", "kafka")) {
                assertThat(
                        ask(api -> api.get("/offset?topic=transfers&group=" + group))
                            .body()
                            .findValuesAsString("lag"))
                    .as(group)
                    .containsOnly("0");
              }
              assertThat(ask(api -> api.get("/queue/queue")).body().path("accepted").asInt())
                  .isEqualTo(transfers);
              assertThat(ask(api -> api.get("/transaction")).body().path("transactions")).isEmpty();
            });
    System.out.println("transfers: " + transfers);
    faults.report();
    assertThat(run.findings().lines()).isEmpty();
    for (String book : BOOKS) {
      await()
          .atMost(LONG)
          .untilAsserted(
              () -> assertThat(imbalance(book, transfers)).as("%s, seed %d", book, seed).isEmpty());
    }
  }

  @Test
  void theBooksConvictAForgottenPromise() throws Exception {
    open(SeededBug.PROMISE_FORGOTTEN);
    var _ = List.of(begin(this::feed), begin(this::consume), begin(this::work));
    for (int kills = 0;
        imbalance("debits", 0).values().stream().allMatch(count -> count == 1);
        kills++) {
      assertThat(kills).as("kills without a double booking").isLessThan(15);
      // Right after an answer, the home has not struck what is kept. So its next leader sends it
      // again.
      happened.clear();
      await()
          .atMost(LONG)
          .pollInterval(Duration.ofMillis(2))
          .until(() -> happened.getOrDefault("queue 201", 0) > 10);
      for (AttackedNode node : nodes) {
        node.kill();
      }
      for (AttackedNode node : nodes) {
        node.launch();
      }
      awaitReady();
    }
  }

  @Test
  void theBooksConvictAnIgnoredFence() throws Exception {
    open(SeededBug.FENCE_IGNORED);

    assertThat(forgeriesHideABooking()).isTrue();
    // Readers are not merely slow: a partition holds them back, though no home knows a transaction.
    StringBuilder metrics = new StringBuilder();
    for (AttackedNode node : nodes) {
      try (Api api = new Api(node.url())) {
        metrics.append(api.text("/metrics"));
      }
    }
    assertThat(metrics).containsPattern("ottla_unstable_events\\S*debits\\S* [1-9]");
  }

  @Test
  void theFenceKeepsTheBooksReadable() throws Exception {
    open(List.of());

    assertThat(forgeriesHideABooking()).isFalse();
    assertThat(happened).containsEntry("forgery", FORGERIES);
  }

  /**
   * A late write that passes opens a transaction which nobody ends. No reader gets what is booked
   * behind it.
   */
  private boolean forgeriesHideABooking() throws Exception {
    int booked = 0;
    for (int forgery = 0; forgery < FORGERIES; forgery++) {
      forge();
      for (int partition = 0; partition < PARTITIONS; partition++) {
        var booking =
            Api.object()
                .put("topic", "debits")
                .put("partition", partition)
                .put("id", "" + booked++)
                .put("value", "honest");
        assertThat(ask(api -> api.post("/events", booking)).status()).isIn(200, 201);
      }
      await()
          .atMost(LONG)
          .until(
              () ->
                  ask(api -> api.get("/transaction"))
                      .expect(200)
                      .required("transactions")
                      .isEmpty());
      try {
        await()
            .atMost(Duration.ofSeconds(20))
            .until(() -> imbalance("debits", 0), Map.of("honest", booked)::equals);
      } catch (ConditionTimeoutException e) {
        return true;
      }
    }
    return false;
  }

  /** Returns the bookings that are missing or too many. */
  private Map<String, Integer> imbalance(String book, int transfers) throws Exception {
    Map<String, Integer> sums = new TreeMap<>();
    IntStream.range(0, transfers)
        .forEach(n -> Stream.of("http", "queue", "kafka").forEach(kind -> sums.put(kind + n, -1)));
    try (Api api = new Api(nodes.getFirst().url())) {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        JsonNode read = Api.object();
        do {
          read =
              api.get(
                      "/events?max_events=1000&topic=%s&partition=%d&offset=%d"
                          .formatted(book, partition, read.path("next_offset").asLong(0)))
                  .expect(200);
          read.findValuesAsString("value").forEach(booking -> sums.merge(booking, 1, Integer::sum));
        } while (!read.path("events").isEmpty());
      }
    }
    sums.values().removeIf(sum -> sum == 0);
    return sums;
  }

  private void attack(long nanos) throws Exception {
    for (long startNanos = System.nanoTime(); System.nanoTime() - startNanos < nanos; ) {
      faults.next(nodes.get(run.random().nextInt(3)));
      awaitReady();
      pause(10_000);
    }
  }

  private void awaitReady() {
    for (AttackedNode node : nodes) {
      try (Api api = new Api(node.url())) {
        await()
            .atMost(LONG)
            .ignoreExceptions()
            .untilAsserted(() -> api.get("/health/ready").expect(200));
      }
    }
  }

  private static void pause(int longestMs) throws InterruptedException {
    LoadPause.pause(Duration.ofMillis(ThreadLocalRandom.current().nextInt(longestMs)));
  }

  private int feed() throws Exception {
    int count = 0;
    for (; !isFed; count++) {
      var transfer =
          Api.object().put("topic", "transfers").put("id", "" + count).put("value", count);
      assertThat(ask(api -> api.post("/events", transfer)).status()).isIn(200, 201);
      pause(80);
    }
    return count;
  }

  /** As the recipe says: after any doubt about its position, a clerk begins as a new consumer. */
  private int consume() throws Exception {
    while (!isOver) {
      long id =
          ask(api ->
                  api.post(
                      "/consumer",
                      Api.parse(
                          "{\"group\":\"http\",\"topics\":[\"transfers\"],\"from\":\"earliest\","
                              + "\"auto_commit\":false,\"session_timeout_ms\":6000}")))
              .expect(201)
              .required("consumer_id")
              .asLong();
      String cursor = "";
      for (boolean goesOn = true; goesOn; ) {
        String path = "/events?max_events=20&wait_ms=500&consumer_id=" + id + cursor;
        Optional<Api.Reply> reply =
            cursor.isEmpty() ? once(api -> api.get(path)) : Optional.of(ask(api -> api.get(path)));
        JsonNode read = reply.map(Api.Reply::body).orElse(Api.object());
        goesOn =
            read.has("cursor")
                && book(
                    "http",
                    read,
                    Api.object().put("consumer_id", id).set("cursor", read.get("cursor")));
        cursor = "&cursor=" + read.path("cursor").asString("");
      }
      ask(api -> api.delete("/consumer/" + id));
    }
    return 0;
  }

  private int work() throws Exception {
    while (!isOver) {
      JsonNode taken =
          ask(api ->
                  api.post(
                      "/queue/queue/take", Api.object().put("max_events", 20).put("wait_ms", 500)))
              .expect(200);
      book("queue", taken, Api.object().put("queue", "queue").set("accept", taken.get("lease")));
    }
    return 0;
  }

  private boolean book(String kind, JsonNode read, ObjectNode request) throws Exception {
    ArrayNode events = request.putArray("events");
    read.findValuesAsString("value")
        .forEach(
            n ->
                BOOKS.forEach(
                    book -> events.addObject().put("topic", book).put("value", kind + n)));
    if (events.isEmpty()) {
      return true;
    }
    Api.Reply reply = ask(api -> api.post("/transaction", request));
    String outcome = reply.body().path("code").asString("" + reply.status());
    note(kind + " " + outcome);
    assertThat(outcome).isIn("201", "202", "already_committed", "not_assigned", "lease_lost");
    return reply.status() < 300 || outcome.equals("already_committed");
  }

  private String servers() {
    return nodes.stream()
        .map(node -> node.url().getHost() + ":" + (KAFKA_PORT + node.id() - 1))
        .collect(Collectors.joining(","));
  }

  private KafkaProducer<String, String> producer(String id) {
    return new KafkaProducer<>(
        Map.of(
            "bootstrap.servers",
            servers(),
            "transactional.id",
            id,
            "transaction.timeout.ms",
            10_000,
            "linger.ms",
            0),
        new StringSerializer(),
        new StringSerializer());
  }

  private int forgeNowAndThen() throws Exception {
    while (!isFed) {
      forge();
      pause(20_000);
    }
    return 0;
  }

  /**
   * Writes debits that are never committed, and goes on while an operator aborts them. So some come
   * after the end.
   */
  private void forge() throws Exception {
    var producer = producer("forger");
    try {
      producer.initTransactions();
      producer.beginTransaction();
      forge(producer);
      producer.flush();
      var abort = begin(() -> ask(api -> api.delete("/transaction/forger")).status());
      note("forgery");
      while (!abort.isDone()) {
        forge(producer);
        pause(3);
      }
    } catch (KafkaException | IllegalStateException e) {
      note("forger stopped");
    } finally {
      producer.close(Duration.ZERO);
    }
  }

  private static void forge(KafkaProducer<String, String> producer) {
    for (int partition = 0; partition < PARTITIONS; partition++) {
      var _ = producer.send(new ProducerRecord<>("debits", partition, null, "\"forged\""));
    }
  }

  private int copy(String id) {
    while (!isOver) {
      var producer = producer(id);
      try (var consumer =
          new KafkaConsumer<>(
              Map.of(
                  "bootstrap.servers",
                  servers(),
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
        while (!isOver) {
          copy(consumer.poll(Duration.ofMillis(500)), consumer.groupMetadata(), producer);
        }
      } catch (KafkaException e) {
        note("kafka " + (e.getCause() == null ? e : e.getCause()).getClass().getSimpleName());
      } finally {
        producer.close(Duration.ZERO);
      }
    }
    return 0;
  }

  private void copy(
      ConsumerRecords<String, String> read,
      ConsumerGroupMetadata member,
      KafkaProducer<String, String> producer) {
    for (boolean isDone = read.isEmpty(); !isDone; ) {
      producer.beginTransaction();
      read.forEach(
          one ->
              BOOKS.forEach(
                  book -> {
                    var _ =
                        producer.send(
                            new ProducerRecord<>(
                                book, book + one.value(), "\"kafka" + one.value() + "\""));
                  }));
      producer.sendOffsetsToTransaction(read.nextOffsets(), member);
      isDone = ThreadLocalRandom.current().nextInt(5) > 0;
      if (isDone) {
        producer.commitTransaction();
      } else {
        producer.abortTransaction();
      }
      note(isDone ? "kafka commit" : "kafka abort");
    }
  }

  /** Sends the same request to any node, until one answers it. */
  private Api.Reply ask(Asking asking) throws InterruptedException {
    while (!isOver) {
      Optional<Api.Reply> reply = once(asking);
      if (reply.isPresent()) {
        return reply.get();
      }
      pause(100);
    }
    throw new InterruptedException("the test is over");
  }

  private Optional<Api.Reply> once(Asking asking) throws InterruptedException {
    try {
      return Optional.of(asking.of(apis.get(ThreadLocalRandom.current().nextInt(3))))
          .filter(reply -> reply.status() != 503);
    } catch (IOException e) {
      note("no answer");
      return Optional.empty();
    }
  }

  private void note(String what) {
    happened.merge(what, 1, Integer::sum);
  }

  private FutureTask<Integer> begin(Callable<Integer> work) {
    FutureTask<Integer> task =
        new FutureTask<>(
            () -> {
              try {
                return work.call();
              } catch (Exception | AssertionError e) {
                note("ended by " + e);
                throw e;
              }
            });
    Thread thread = Thread.ofPlatform().daemon().start(task);
    // No client may outlive the network, whose addresses then lead elsewhere.
    opened.add(() -> thread.join(LONG));
    return task;
  }
}
