package io.ottla.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.ottla.driver.Api;
import io.ottla.driver.BucketDirectories;
import io.ottla.driver.FreePorts;
import io.ottla.driver.LineStream;
import io.ottla.driver.ServerProcess;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import io.ottla.system.matrix.RawKafkaClient;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.SmallestMemory;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Gives every kind of reader events and batches that are far larger than their stored form. The
 * server has the smallest {@code memory}, and must stay within it.
 *
 * <p>It also reads, erases, compacts and restores the largest batches at once, beside full pools
 * for requests, responses, partitions, producers, ids and delayed events.
 */
@Tag("soak")
@Isolated("keeps two cores busy for minutes, so other tests would lose their leaders")
class HostileEventsIT {
  /** An item has no bytes, and 265 as JSON. */
  private static final String SCHEMA =
      """
      {"type":"record","name":"Key","fields":[{"name":"padding","type":"bytes"},
       {"name":"items","type":{"type":"array","items":
         {"type":"record","name":"Item","fields":[{"name":"%s","type":"null"}]}}}]}
      """
          .formatted("n".repeat(255));

  /** Needs the key and the value, and matches every event, even one that cannot be decoded. */
  private static final String FILTER = "key == value || topic != ''";

  private static final int DECODABLE_ITEMS = 7_000;
  private static final int MAX_EVENT_BYTES = 3 << 20;
  private static final int CLIENTS_PER_READER = 12;
  private static final List<String> CODECS = List.of("gzip", "snappy", "lz4", "zstd");

  /** The uncompressed sizes of a batch that limits.md gives for the smallest and default memory. */
  private static final int SMALL_SERVER_BATCH_BYTES = 2 << 20;

  private static final int DEFAULT_BATCH_BYTES = 32 << 20;

  /** The length of the body or the reason, by the request's path and the event's offset. */
  private final Map<String, String> deliveries = new ConcurrentHashMap<>();

  @TempDir private Path directory;
  private HttpServer endpoint;
  private ServerProcess server;
  private String adminToken;
  private String readToken;
  private List<Integer> kafkaPorts;
  private Api api;

  /**
   * Returns the only event of a topic, or empty if the server is overloaded, or has ended the read
   * at a time limit.
   */
  private interface Reader extends Callable<Optional<JsonNode>> {}

  @BeforeEach
  void start() throws Exception {
    startEndpoint();
    Path tokenFile = directory.resolve("tokens.json");
    var tokens = new Tokens(new TokenFile(new SystemDisk(), tokenFile), InstantSource.system());
    adminToken = tokens.create("admin", Permissions.ALL, Optional.empty()).secret().reveal();
    Path config = directory.resolve("ottla.yaml");
    BucketDirectories.initialize(directory.resolve("bucket"));
    Files.writeString(config, "bucket: bucket\nfilters:\n  all: " + FILTER + "\n");
    launch();
    ObjectNode grant = Api.object().put("name", "end-user");
    grant.putArray("grants").add("read:*?all");
    readToken = api.post("/token", grant).expect(201).get("token").asString();
  }

  private void createCluster(int brokers) throws Exception {
    kafkaPorts = FreePorts.find(brokers);
    ObjectNode cluster = Api.object().put("name", "main").put("num_brokers", brokers);
    api.post("/cluster", cluster.put("kafka_port", kafkaPorts.getFirst())).expect(201);
  }

  private void startEndpoint() throws IOException {
    endpoint = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 256);
    endpoint.createContext(
        "/",
        exchange -> {
          long bodyBytes = exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
          var headers = exchange.getRequestHeaders();
          deliveries.put(
              exchange.getRequestURI().getPath() + "/" + headers.getFirst("ottla-offset"),
              bodyBytes + " " + headers.getFirst("ottla-decode-error"));
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    endpoint.start();
  }

  private void launch() throws Exception {
    connect(
        new TestServer(directory)
            .startWithSmallestMemory("--token-file", "tokens.json", "--config", "ottla.yaml"));
  }

  private void connect(ServerProcess started) {
    server = started;
    server.killAtExit();
    api = new Api(urlWith(adminToken), HangTimeout.DURATION);
    TestServer.awaitReady(server, api);
  }

  private URI urlWith(String token) {
    return URI.create("http://user:" + token + "@" + server.url().getAuthority());
  }

  private void restart() throws Exception {
    SmallestMemory.assertPeakBelow(SmallestMemory.MIB, server);
    kill();
    launch();
  }

  /** Restarts with the default memory, which accepts larger batches. */
  private void restartWithDefaultMemory() throws Exception {
    kill();
    var arguments = "--port 0 --kafka-port 0 --data-dir data --token-file tokens.json".split(" ");
    var command = new TestServer(directory).command(arguments);
    connect(
        ServerProcess.start(command.withArguments("--config", "ottla.yaml"), HangTimeout.DURATION));
  }

  private void kill() throws Exception {
    assertThat(server.kill()).as("exit code").isEqualTo(137);
    api.close();
  }

  @AfterEach
  void stop() throws IOException {
    endpoint.stop(0);
    api.close();
    try (var _ = server) {
      SmallestMemory.assertPeakBelow(SmallestMemory.MIB, server);
    }
  }

  @Test
  void concurrentReadersOfAnExpandingEventNeitherEndTheServerNorItsNextStart() throws Exception {
    createCluster(1);
    createTopic("t");
    List<String> webhooks = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      webhooks.add(createWebhook("t", i % 2 == 0));
    }
    byte[] framed = framed(DECODABLE_ITEMS);
    publish("t", event -> event.put("key_base64", framed).put("value_base64", framed));
    restart();

    Map<String, Reader> readers = readersOf("t");
    List<Reader> clients = new ArrayList<>();
    readers.values().forEach(r -> clients.addAll(Collections.nCopies(CLIENTS_PER_READER, r)));
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Optional<JsonNode>> result : threads.invokeAll(clients)) {
        result.get().ifPresent(HostileEventsIT::assertDecoded);
      }
    }

    webhooks.forEach(name -> assertThat(awaitDelivery(name)).matches("19\\d{5} null"));
    assertEachReaderGets("t", HostileEventsIT::assertDecoded);
    restart();
    assertEachReaderGets("t", HostileEventsIT::assertDecoded);
  }

  private static void assertDecoded(JsonNode event) {
    assertThat(event.has("schema_id")).as("%.300s", event).isTrue();
    assertThat(event.at("/key/items").size()).isEqualTo(DECODABLE_ITEMS);
    assertThat(event.at("/value/items").size()).isEqualTo(DECODABLE_ITEMS);
  }

  @Test
  void everyReaderGetsAnEventThatExpandsTooMuchAsItIsStored() throws Exception {
    createCluster(1);
    createTopic("t");
    byte[] framed = framed(30_000);
    publish("t", event -> event.put("key_base64", framed).put("value_base64", framed));

    assertEachReaderGets(
        "t",
        event -> {
          assertThat(event.path("key_base64").binaryValue()).isEqualTo(framed);
          assertThat(event.path("value_base64").binaryValue()).isEqualTo(framed);
          assertThat(event.path("decode_error").asString()).contains("the key", "the value");
        });
    assertThat(awaitDelivery(createWebhook("t", true))).startsWith(framed.length + " the%20key");
  }

  @Test
  void everyReaderGetsTheLargestEventsWithTheMostEscapes() throws Exception {
    createCluster(1);
    String control = "\1".repeat(MAX_EVENT_BYTES);
    ObjectNode headers = Api.object();
    for (int i = 0; i < 10_000; i++) {
      headers.put("%s%05d".formatted("\1".repeat(21), i), "\1".repeat(288));
    }
    byte[] bytes = control.getBytes(UTF_8);

    assertDelivered(
        "key",
        event -> event.put("key_base64", bytes).putNull("value"),
        event -> assertThat(event.path("key_base64").binaryValue()).isEqualTo(bytes));
    assertDelivered(
        "value",
        event -> event.put("value_base64", bytes),
        event -> assertThat(event.path("value_base64").binaryValue()).isEqualTo(bytes));
    assertDelivered(
        "headers",
        event -> {
          var list = event.putNull("value").putArray("header_list");
          headers.forEachEntry((name, value) ->
              list.addObject()
                  .put("name", name)
                  .put("value_base64", value.asString().getBytes(UTF_8)));
        },
        event -> assertThat(event.path("header_list").size()).isEqualTo(10_000));
  }

  @Test
  void largestInputsOfEveryKindPassThroughEveryReaderAtOnce() throws Exception {
    createCluster(3);
    createTopic("expanding");
    byte[] framed = framed(DECODABLE_ITEMS);
    publish("expanding", event -> event.put("key_base64", framed).put("value_base64", framed));
    List<Callable<?>> clients = new ArrayList<>(readersOf("expanding").values());
    createValidatingTopic("validating");
    for (String codec : CODECS) {
      MemoryRecords batch = largestBatch(codec, SMALL_SERVER_BATCH_BYTES);
      String compacted = "compacted-" + codec;
      createTopic(codec);
      createTopic(compacted);
      List.of(codec, compacted, compacted, "validating").forEach(t -> produceUntilStored(t, batch));
      assertThat(produce(codec, largestBatch(codec, SMALL_SERVER_BATCH_BYTES + 100_000)))
          .containsExactly(Errors.MESSAGE_TOO_LARGE);
      clients.addAll(readersOfBatches(codec));
      clients.add(() -> compact(compacted));
      clients.add(producerOfNewTopic(codec));
      clients.add(() -> produceRepeatedly("validating", batch));
    }
    clients.add(restoreOf("validating"));
    FullPools.fillState(api);

    try (var _ = FullPools.stallClients(api, adminToken)) {
      runAtOnce(clients);
    }

    restart();
    assertBatchesAreReadable(SMALL_SERVER_BATCH_BYTES);
  }

  @Test
  void largestBatchesOfTheDefaultMemoryPassThroughEveryReaderOfTheSmallestAtOnce()
      throws Exception {
    createCluster(3);
    restartWithDefaultMemory();
    for (String codec : CODECS) {
      createTopic(codec);
      produceUntilStored(codec, largestBatch(codec, DEFAULT_BATCH_BYTES));
    }
    kill();
    launch();
    List<Callable<?>> clients = new ArrayList<>();
    for (String codec : CODECS) {
      clients.addAll(readersOfBatches(codec));
      clients.add(producerOfNewTopic(codec));
    }
    FullPools.createPartitions(api);

    runAtOnce(clients);

    assertBatchesAreReadable(DEFAULT_BATCH_BYTES);
  }

  private Callable<?> producerOfNewTopic(String codec) throws Exception {
    createTopic("new-" + codec);
    MemoryRecords batch = largestBatch(codec, SMALL_SERVER_BATCH_BYTES);
    return () -> produceRepeatedly("new-" + codec, batch);
  }

  private void produceUntilStored(String topic, MemoryRecords batch) {
    await().until(() -> produce(topic, batch), Set.of(Errors.NONE)::equals);
  }

  /** Fills the memory for requests and for the latest entries of the journals. */
  private boolean produceRepeatedly(String topic, MemoryRecords batch) {
    for (int i = 0; i < 5; i++) {
      produceUntilStored(topic, batch);
    }
    return true;
  }

  /** Readers may be rejected during the load, but not after it. */
  private void assertBatchesAreReadable(int batchBytes) throws Exception {
    for (String codec : CODECS) {
      assertComplete(
          awaitEvent(() -> first(() -> api.get("/events?key=small&topic=" + codec))), batchBytes);
    }
    for (Reader reader : readersOf(CODECS.getLast()).values()) {
      assertComplete(awaitEvent(reader), batchBytes);
    }
  }

  private static JsonNode awaitEvent(Reader reader) {
    return await().until(reader, Optional::isPresent).orElseThrow();
  }

  /** A search returns the newest event, and all other readers the oldest. */
  private static void assertComplete(JsonNode event, int batchBytes) {
    String key = event.path("key").asString();
    assertThat(key.length() + event.path("value").asString().length() + 2)
        .isEqualTo(
            Map.of("k", largestEventBytes(batchBytes), "small", 10_000, "last", 10).get(key));
  }

  private static void runAtOnce(List<Callable<?>> clients) throws Exception {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<?> result : clients.stream().map(threads::submit).toList()) {
        result.get();
      }
    }
  }

  /**
   * Adds a webhook, the key index, a search of all events, and an erasure, which rewrites the
   * batches.
   */
  private List<Callable<?>> readersOfBatches(String topic) throws Exception {
    List<Callable<?>> readers = new ArrayList<>(readersOf(topic).values());
    readers.add(() -> awaitDelivery(createWebhook(topic, true)));
    readers.add(() -> first(() -> api.get("/events?key=small&topic=" + topic)));
    readers.add(() -> first(() -> api.get("/search?text=absent&topic=" + topic)));
    readers.add(() -> erase(topic, "last"));
    return readers;
  }

  /** Starts to compact a topic, and waits until its first event is gone. */
  private Optional<JsonNode> compact(String topic) throws Exception {
    ObjectNode change = Api.object().put("force", true);
    change.putObject("configs").put("cleanup.policy", "compact").put("max.compaction.lag.ms", 1000);
    api.patch("/topic/" + topic, change).expect(200);
    return await()
        .until(
            () -> first(() -> api.get("/events?partition=0&max_events=1&topic=" + topic)),
            event -> event.filter(found -> found.get("offset").asInt() > 0).isPresent());
  }

  /** Returns a client that restores a topic with a schema, whose batches a restore decodes. */
  private Callable<?> restoreOf(String topic) throws Exception {
    String time = api.post("/cluster/main/backup", Api.object()).expect(200).get("time").asString();
    ObjectNode request = Api.object().put("topics", topic).put("as", "restored").put("at", time);
    return () -> {
      api.restore(request).expect(201);
      assertComplete(
          awaitEvent(() -> first(() -> api.get("/events?key=small&topic=restored"))),
          SMALL_SERVER_BATCH_BYTES);
      return true;
    };
  }

  private JsonNode erase(String topic, String key) throws IOException {
    ObjectNode request = Api.object().put("force", true);
    request.putArray("keys").add(key);
    String path = "/topic/" + topic + "/erasures";
    Api.Reply started =
        await().until(() -> api.post(path, request), reply -> reply.status() != 503);
    String id = started.expect(202).get("id").asString();
    return await()
        .until(
            () -> api.get(path + "/" + id).expect(200),
            erasure -> erasure.get("state").asString().equals("completed"));
  }

  /**
   * Returns a batch within 64 KiB of the given decoded size, which compresses to almost the limit.
   * It has events of the largest size, and then small ones. All values are JSON strings.
   */
  private static MemoryRecords largestBatch(String codec, int sizeBytes) {
    // Snappy reduces a run of one character only to a twentieth.
    double randomShare =
        Math.min(1, 2_950_000.0 / sizeBytes - (codec.equals("snappy") ? 0.05 : 0.005));
    var random = new Random(1);
    List<SimpleRecord> records = new ArrayList<>();
    int remainingBytes = sizeBytes;
    int eventBytes = largestEventBytes(sizeBytes);
    for (; remainingBytes > eventBytes; remainingBytes -= eventBytes) {
      records.add(recordOf("k", eventBytes, randomShare, random));
    }
    for (; remainingBytes > 64 * 1024; remainingBytes -= 10_064) {
      records.add(recordOf("small", 10_000, randomShare, random));
    }
    records.add(recordOf("last", 10, randomShare, random));
    MemoryRecords batch =
        MemoryRecords.withRecords(
            Compression.of(codec).build(), records.toArray(SimpleRecord[]::new));
    assertThat(batch.sizeInBytes()).isGreaterThan(Math.min(2_000_000, sizeBytes / 4 * 3));
    return batch;
  }

  private static int largestEventBytes(int batchBytes) {
    return Math.min(MAX_EVENT_BYTES, batchBytes - 100_000);
  }

  private static SimpleRecord recordOf(
      String key, int sizeBytes, double randomShare, Random random) {
    byte[] value = new byte[sizeBytes - key.length()];
    Arrays.fill(value, (byte) 'x');
    for (int i = 0; i < randomShare * value.length; i++) {
      int character = random.nextInt('#', '~');
      value[i] = (byte) (character == '\\' ? '~' : character);
    }
    value[0] = '"';
    value[value.length - 1] = '"';
    return new SimpleRecord(System.currentTimeMillis(), key.getBytes(UTF_8), value);
  }

  private Set<Errors> produce(String topic, MemoryRecords batch) throws IOException {
    var partition = new ProduceRequestData.PartitionProduceData();
    var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
    request
        .topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setName(topic)
                .setPartitionData(List.of(partition)));
    Set<Errors> noLeader = Set.of(Errors.NOT_LEADER_OR_FOLLOWER);
    for (int port : kafkaPorts) {
      partition.setRecords(MemoryRecords.readableRecords(batch.buffer()));
      try (var kafka = RawKafkaClient.connect(port, adminToken)) {
        Set<Errors> errors = kafka.errors(9, request);
        if (!errors.equals(noLeader)) {
          return errors;
        }
      } catch (SocketException | EOFException e) {
        // The server closes a connection that has waited too long for request memory.
        return Set.of(Errors.NETWORK_EXCEPTION);
      }
    }
    return noLeader;
  }

  private void createValidatingTopic(String name) throws Exception {
    createTopic(name);
    ObjectNode schema =
        Api.object().put("schemaType", "JSON").put("schema", "{\"type\":\"string\"}");
    api.post("/registry/main/subjects/" + name + "-value/versions", schema).expect(200);
    api.patch("/topic/" + name, Api.object().put("schema_validation", "plain")).expect(200);
  }

  private void assertDelivered(String topic, Consumer<ObjectNode> fill, Consumer<JsonNode> check)
      throws Exception {
    SmallestMemory.assertPeakBelow(SmallestMemory.MIB, server);
    restartWithDefaultMemory();
    createTopic(topic);
    publish(topic, fill);
    kill();
    launch();

    assertEachReaderGets(topic, check);
  }

  /** Also sends the event to a new webhook, and resends it. */
  private void assertEachReaderGets(String topic, Consumer<JsonNode> check) throws Exception {
    for (var reader : readersOf(topic).entrySet()) {
      assertThat(reader.getValue().call()).as(reader.getKey()).hasValueSatisfying(check);
    }
    String webhook = createWebhook(topic, true);
    String first = awaitDelivery(webhook);
    deliveries.remove("/" + webhook + "/0");
    JsonNode range = Api.object().put("since", "earliest");
    await()
        .until(
            () -> api.post("/webhook/" + webhook + "/resend", range).expect(200),
            result -> result.get("pending").asInt() == 0);
    assertThat(awaitDelivery(webhook)).isEqualTo(first);
  }

  private Map<String, Reader> readersOf(String topic) throws Exception {
    String filter = "&filter=" + Api.urlEncode(FILTER);
    String fetch = "/events?partition=0&offset=0&topic=" + topic;
    String all = "/events?partition=all&from=earliest&topic=" + topic;
    String poll = "/events?from=earliest&wait_ms=30000&topic=" + topic + "&group=";
    String ready = "/queue/" + createQueue(topic);
    String dead = "/queue/" + createQueue(topic);
    JsonNode lease = take(dead + "/take?raw=true").expect(200).at("/events/0/lease");
    api.post(dead + "/ack", Api.object().set("reject", lease)).expect(200);

    Map<String, Reader> readers = new LinkedHashMap<>();
    readers.put("fetch", () -> first(() -> api.get(fetch)));
    readers.put("fetch as text", () -> first(() -> api.get(fetch + "&text=true")));
    readers.put("filtered fetch", () -> first(() -> api.get(all + filter)));
    readers.put("poll", () -> first(() -> api.get(poll + UUID.randomUUID())));
    readers.put("NDJSON", () -> stream(adminToken, fetch, "application/x-ndjson"));
    readers.put("stream", () -> stream(adminToken, all + filter, "text/event-stream"));
    readers.put("read grant", () -> stream(readToken, all, "text/event-stream"));
    readers.put("search", () -> first(() -> api.get("/search?topic=" + topic + filter)));
    readers.put("take", () -> first(() -> take("/queue/" + createQueue(topic) + "/take")));
    readers.put(
        "job", () -> first(() -> api.get(ready + "/jobs?partition=0&offset=0&topic=" + topic)));
    readers.put("jobs", () -> first(() -> api.get(dead + "/jobs?state=dead")));
    return readers;
  }

  private static Optional<JsonNode> first(Callable<Api.Reply> request) throws Exception {
    Api.Reply reply;
    try {
      reply = request.call();
    } catch (IOException e) {
      if (String.valueOf(e.getMessage()).startsWith("fixed content-length")) {
        return Optional.empty(); // The server has evicted the client, as it does for a stream.
      }
      throw e;
    }
    return reply.status() == 503
        ? Optional.empty()
        : reply.expect(200).required("events").valueStream().findFirst();
  }

  private Api.Reply take(String path) throws Exception {
    return api.post(path, Api.object().put("wait_ms", 30_000));
  }

  private Optional<JsonNode> stream(String token, String path, String type) throws IOException {
    try (var lines = LineStream.open(urlWith(token), path, Map.of("Accept", type))) {
      while (true) {
        String line = lines.readLine(HangTimeout.DURATION).orElseThrow();
        if (line.contains("{")) {
          JsonNode json = Api.parse(line.substring(line.indexOf('{')));
          return Optional.of(json).filter(_ -> !json.path("code").asString().equals("overloaded"));
        }
      }
    } catch (EOFException e) {
      // While others wait for response memory, the server disconnects a client that reads slowly.
      return Optional.empty();
    }
  }

  private void createTopic(String name) throws Exception {
    ObjectNode topic = Api.object().put("name", name).put("partitions", 1);
    api.post("/topic", topic.put("max_record_bytes", MAX_EVENT_BYTES)).expect(201);
  }

  private String createQueue(String topic) throws Exception {
    ObjectNode queue = subscription(topic).put("filter", FILTER);
    api.post("/queue", queue).expect(201);
    return queue.get("name").asString();
  }

  private String createWebhook(String topic, boolean isFiltered) throws Exception {
    ObjectNode webhook = subscription(topic);
    String name = webhook.get("name").asString();
    webhook
        .put("restricted", false)
        .put("url", "http://127.0.0.1:" + endpoint.getAddress().getPort() + "/" + name);
    api.post("/webhook", isFiltered ? webhook.put("filter", FILTER) : webhook).expect(201);
    return name;
  }

  private static ObjectNode subscription(String topic) {
    ObjectNode fields = Api.object().put("name", "q" + UUID.randomUUID()).put("from", "earliest");
    fields.putArray("topics").add(topic);
    return fields;
  }

  private String awaitDelivery(String webhook) {
    return await().until(() -> deliveries.get("/" + webhook + "/0"), result -> result != null);
  }

  private void publish(String topic, Consumer<ObjectNode> fill) throws Exception {
    ObjectNode event = Api.object().put("topic", topic);
    fill.accept(event);
    api.post("/events", event).expect(201);
  }

  /** Returns a key or value of 40 kB with the given number of items, up to a million. */
  private byte[] framed(int items) throws Exception {
    JsonNode schema = Api.object().put("schema", SCHEMA);
    int id = api.post("/registry/main/subjects/s/versions", schema).expect(200).get("id").asInt();
    ByteBuffer bytes = ByteBuffer.allocate(40_012).put((byte) 0).putInt(id);
    bytes.put(HexFormat.of().parseHex("80f104")).put(new byte[40_000]);
    int zigZag = 2 * items;
    bytes.put((byte) (zigZag | 0x80)).put((byte) (zigZag >> 7 | 0x80)).put((byte) (zigZag >> 14));
    return bytes.array();
  }
}
