package io.ottla.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.client.consumer.ConsumerConfig;
import io.ottla.client.consumer.OttlaConsumer;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests the main promises of the README against the packaged server. Starting a process costs more
 * than all of these tests, so they share one, and those that inject faults run after the others.
 */
@TestMethodOrder(OrderAnnotation.class)
class ReadmeIT {
  private static final int KILLS = Order.DEFAULT + 1;

  /** Last, because leadership returns to the restarted broker at an unknown time. */
  private static final int FAILOVER = KILLS + 2;

  private static final String BROKERS = "/cluster/main/brokers/";
  private static final Pattern REQUEST_AND_RESPONSE =
      Pattern.compile("```\\n(curl [^`]*)\\n```\\n```json\\n([^`]*)\\n```");

  @TempDir private static Path directory;

  private static TestServer fixture;
  private static ServerProcess.Command command;
  private static int kafkaPort;
  private static TopicUnderLoad killedTopic;
  @AutoClose private static ServerProcess server;
  @AutoClose private static Api api;

  /** A command of the README, with its documented and its actual output. */
  private record Exchange(String command, String documented, String actual) {}

  private static final List<Exchange> EXCHANGES = new ArrayList<>();

  /** Runs the five requests on a new server. They create the cluster that all tests use. */
  @BeforeAll
  static void start() throws IOException, InterruptedException {
    fixture = new TestServer(directory);
    List<Integer> ports = FreePorts.find(4);
    kafkaPort = ports.get(1);
    command =
        fixture.command(
            "--port",
            ports.getFirst().toString(),
            "--kafka-port",
            Integer.toString(kafkaPort),
            "--data-dir",
            fixture.dataDirectory().toString());
    server = ServerProcess.start(command, HangTimeout.DURATION);
    api = new Api(server.url());

    EXCHANGES.addAll(runExamples(server));
  }

  private static List<Exchange> runExamples(ServerProcess target)
      throws IOException, InterruptedException {
    String readme = Files.readString(Path.of("../../README.md"));
    List<Exchange> exchanges = new ArrayList<>();
    for (MatchResult match : REQUEST_AND_RESPONSE.matcher(readme).results().toList()) {
      String script = match.group(1).replace(":8080", ":" + target.url().getPort());
      String lastResponse = run("bash", "-c", script).strip().lines().toList().getLast();
      exchanges.add(new Exchange(match.group(1), match.group(2), lastResponse));
    }
    return exchanges;
  }

  @Test
  void fiveRequestsReturnTheDocumentedResponses() {
    assertThat(EXCHANGES)
        .as("five requests, one of them in two forms")
        .hasSize(6)
        .allSatisfy(ReadmeIT::assertDocumented);
    assertThat(Api.parse(EXCHANGES.getFirst().actual()).required("brokers")).hasSize(3);
    assertThat(fixture.dataDirectory().resolve("main")).isDirectory();
  }

  @Test
  @Tag("merge")
  void firstTopicCreatesTheClusterThatTheReadmeRequests(@TempDir Path otherDirectory)
      throws IOException, InterruptedException {
    try (var fresh = new TestServer(otherDirectory).start();
        var freshApi = new Api(fresh.url())) {
      freshApi.post("/topic", Api.object().put("name", "hello")).expect(201);
      List<Exchange> five = runExamples(fresh);

      assertThat(five.getFirst().actual()).contains("\"code\":\"cluster_exists\"");
      assertThat(five.subList(1, 6)).allSatisfy(ReadmeIT::assertDocumented);
      JsonNode implicit = freshApi.get("/cluster/main").expect(200);
      JsonNode requested = Api.parse(EXCHANGES.getFirst().actual());
      for (String field : List.of("num_brokers", "log_directory", "partitions", "retention_ms")) {
        assertThat(implicit.required(field)).as(field).isEqualTo(requested.required(field));
      }
    }
  }

  private static void assertDocumented(Exchange exchange) {
    String pattern =
        Arrays.stream(withoutTimestamps(exchange.documented()).split("…", -1))
            .map(Pattern::quote)
            .collect(joining(".*"));
    assertThat(withoutTimestamps(exchange.actual())).as(exchange.command()).matches(pattern);
  }

  private static String withoutTimestamps(String json) {
    return json.replaceAll("\\d{13}", "0");
  }

  @Test
  void sqlTablesOfEveryBrokerContainTheCommittedOffset() {
    String query =
        "SELECT c.\"offset\" FROM offset_commitments c JOIN topics t ON t.id = c.topic_id"
            + " WHERE t.name = 'orders' AND c.partition_number = 2";

    for (int broker = 1; broker <= 3; broker++) {
      Path catalog = fixture.dataDirectory().resolve("main/broker-" + broker + "/catalog.db");
      await()
          .ignoreExceptionsInstanceOf(SQLException.class)
          .untilAsserted(() -> assertThat(select(catalog, query)).containsExactly(3L));
    }
  }

  private static List<Long> select(Path database, String query) throws SQLException {
    List<Long> values = new ArrayList<>();
    try (var connection =
            DriverManager.getConnection("jdbc:sqlite:" + database.toUri() + "?mode=ro");
        var statement = connection.createStatement();
        var rows = statement.executeQuery(query)) {
      while (rows.next()) {
        values.add(rows.getLong(1));
      }
    }
    return values;
  }

  @Test
  void kafkaAndHttpClientsReadEachOthersEvents() throws Exception {
    createTopic("mixed", 1);
    String bootstrap = "127.0.0.1:" + kafkaPort;
    Map<String, Object> consumerConfig =
        Map.of(
            "bootstrap.servers", bootstrap, "group.id", "kafka", "auto.offset.reset", "earliest");
    List<String> consumed = new ArrayList<>();

    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", bootstrap),
            new StringSerializer(),
            new StringSerializer())) {
      producer.send(new ProducerRecord<>("mixed", "1")).get();
    }
    api.post("/events", Api.object().put("topic", "mixed").put("value", 2)).expect(201);
    try (var consumer =
        new KafkaConsumer<>(consumerConfig, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("mixed"));
      while (consumed.size() < 2) {
        assertThat(consumer.poll(HangTimeout.DURATION))
            .isNotEmpty()
            .allSatisfy(record -> consumed.add(record.value()));
      }
      consumer.commitSync();
    }

    assertThat(consumed).containsExactly("1", "2");
    assertThat(TopicReader.readAll(api, "mixed").get(0).values()).containsExactly("1", "2");
    assertThat(api.get("/offset?group=kafka").expect(200).findValuesAsString("committed"))
        .containsExactly("2");
  }

  @Test
  void javaClientSendsRecordsAsynchronouslyInOneBatch() throws Exception {
    createTopic("batched", 1);
    String url = server.url().toString();
    List<String> values = IntStream.range(0, 100).mapToObj(Integer::toString).toList();

    try (var producer =
            new OttlaProducer(ProducerConfig.builder(url).linger(Duration.ofHours(1)).build());
        var consumer = new OttlaConsumer(ConsumerConfig.builder(url).group("java").build())) {
      var results =
          values.stream()
              .map(value ->
                  producer.send(
                      io.ottla.client.producer.ProducerRecord.ofJson("batched", "k", value)))
              .toList();
      assertThat(results).noneMatch(Future::isDone);
      producer.flush();
      consumer.subscribe("batched");

      assertThat(producer.requests()).isOne();
      assertThat(results).map(result -> Long.toString(result.join().offset())).isEqualTo(values);
      assertThat(consumer.poll(HangTimeout.DURATION))
          .map(record -> record.valueText())
          .isEqualTo(values);
    }
  }

  @Test
  @Order(FAILOVER)
  void failoverNeitherLosesNorDuplicatesAcknowledgedWrites()
      throws IOException, InterruptedException {
    TopicUnderLoad load = createTopicUnderLoad("failover", 1);
    AtomicInteger crashed = new AtomicInteger();

    load.inject(() -> {
      int leader = await().until(() -> leaderOf("failover"), id -> id != 0);
      crashed.set(leader);
      api.post(BROKERS + leader + "/stop", Api.object().put("mode", "crash")).expect(200);
      load.awaitAcks(200);
      await().until(() -> leaderOf("failover"), next -> next != 0 && next != leader);
    });

    load.assertNothingIsLost();
    api.post(BROKERS + crashed + "/start", Api.object()).expect(200);
    load.awaitIdenticalReplicas();
  }

  /** Returns the leader of partition 0, or 0 if it has none. */
  private static int leaderOf(String topic) throws IOException, InterruptedException {
    return api.get("/topic/" + topic).body().at("/partition_details/0/leader").asInt(0);
  }

  @Test
  @Order(KILLS)
  void killNeitherLosesNorDuplicatesAcknowledgedWrites() throws IOException, InterruptedException {
    killAndVerify();
  }

  /** Continues after the first kill, so the server recovers files that it has recovered before. */
  @Test
  @Order(KILLS + 1)
  @Tag("merge")
  void furtherKillsNeitherLoseNorDuplicateAcknowledgedWrites()
      throws IOException, InterruptedException {
    for (int kill = 0; kill < TestScale.of(1, 2); kill++) {
      killAndVerify();
    }
  }

  private static void killAndVerify() throws IOException, InterruptedException {
    if (killedTopic == null) {
      killedTopic = createTopicUnderLoad("killed", 3);
    }
    killedTopic.inject(server::kill);
    server = ServerProcess.start(command, HangTimeout.DURATION);
    var _ = TestServer.awaitReady(server, api);
    killedTopic.assertNothingIsLost();
    killedTopic.awaitIdenticalReplicas();
  }

  @Test
  void pollAcceptsItsParametersInTheBody() throws IOException, InterruptedException {
    JsonNode topic = curl("POST", "/topic", "{\"name\": \"liked\", \"cluster\": \"main\"}");
    assertThat(topic.required("partition_details").size()).isEqualTo(3);

    JsonNode event =
        curl(
            "POST",
            "/events",
            "{\"topic\": \"liked\", \"key\": \"u42\", \"value\": {\"post\": 99}}");
    assertThat(event.required("committed").asBoolean()).isTrue();

    JsonNode poll = curl("GET", "/events", "{\"topic\": \"liked\"}");
    assertThat(poll.required("events").size()).isEqualTo(1);
    JsonNode polledEvent = poll.required("events").required(0);
    assertThat(polledEvent.required("key").asString()).isEqualTo("u42");
    assertThat(polledEvent.required("value")).isEqualTo(Api.parse("{\"post\": 99}"));
    assertThat(polledEvent.required("offset")).isEqualTo(event.required("offset"));

    long consumerId = poll.required("consumer_id").asLong();
    JsonNode commit = curl("POST", "/offset", "{\"consumer_id\": " + consumerId + "}");
    int partition = event.required("partition").asInt();
    assertThat(commit.required("committed"))
        .filteredOn(row -> row.required("partition").asInt() == partition)
        .singleElement()
        .extracting(row -> row.required("offset").asLong())
        .isEqualTo(event.required("offset").asLong() + 1);
  }

  @Test
  void createsClusterWithRequestedSettings() throws IOException, InterruptedException {
    JsonNode cluster =
        curl(
            "POST",
            "/cluster",
            "{\"name\": \"c2\", \"num_brokers\": 1, \"log_directory\": \"logs\", \"partitions\": 2,"
                + " \"retention_policies\": 0.5}");

    assertThat(cluster.required("brokers").size()).isEqualTo(1);
    assertThat(cluster.required("retention_ms").asLong()).isEqualTo(1_800_000);
    assertThat(fixture.dataDirectory().resolve("logs")).isDirectory();
    JsonNode topic = curl("POST", "/topic", "{\"name\": \"t\", \"cluster\": \"c2\"}");
    assertThat(topic.required("partition_details").size()).isEqualTo(2);
    api.delete("/cluster/c2").expect(204);
  }

  private static void createTopic(String name, int partitions)
      throws IOException, InterruptedException {
    api.post("/topic", Api.object().put("name", name).put("partitions", partitions)).expect(201);
  }

  private static TopicUnderLoad createTopicUnderLoad(String name, int partitions)
      throws IOException, InterruptedException {
    createTopic(name, partitions);
    return new TopicUnderLoad(api, name, fixture.dataDirectory());
  }

  private static JsonNode curl(String method, String path, String body)
      throws IOException, InterruptedException {
    JsonNode response =
        Api.parse(run("curl", "-X", method, server.url().resolve(path).toString(), "-d", body));
    assertThat(response.has("code")).as("%s", response).isFalse();
    return response;
  }

  /** Runs a command that must succeed, and returns its standard output. */
  private static String run(String... commandLine) throws IOException, InterruptedException {
    Path out = directory.resolve("stdout");
    Path err = directory.resolve("stderr");
    var builder =
        new ProcessBuilder(commandLine).redirectOutput(out.toFile()).redirectError(err.toFile());
    builder.environment().put("no_proxy", "*");
    Process process = builder.start();
    try {
      assertThat(process.waitFor(HangTimeout.DURATION))
          .as("%s has ended", builder.command())
          .isTrue();
    } finally {
      process.destroyForcibly();
    }
    assertThat(process.exitValue()).as(Files.readString(err, UTF_8)).isZero();
    return Files.readString(out, UTF_8);
  }
}
