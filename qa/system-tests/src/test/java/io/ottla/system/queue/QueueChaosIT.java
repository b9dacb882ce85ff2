package io.ottla.system.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.ottla.system.TestServer;
import io.ottla.testkit.Api;
import io.ottla.testkit.FreePorts;
import io.ottla.testkit.KafkaCluster;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.LocalNodes;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Workers over HTTP and Kafka on one queue die, sleep and lie, while answers are cut and the
 * leading process is killed. A webhook sends the same events. {@code -Dottla.queue.kills} says how
 * many kills there are.
 */
@Timeout(value = 3, unit = TimeUnit.HOURS)
@Tag("slow")
class QueueChaosIT {
  private static final int KILLS = Integer.getInteger("ottla.queue.kills", 1);
  private static final int LEASE_MS = 2000;
  private static final int CLOCK_SLACK_MS = 200;
  private static final int WORKERS = 3;
  private static final Duration LONG = Duration.ofMinutes(3);

  private final long seed = Long.getLong("ottla.seed", System.nanoTime());
  private final Random random = new Random(seed);
  private final long startNanos = System.nanoTime();
  private final Queue<Sighting> history = new ConcurrentLinkedQueue<>();
  private final Set<String> hooked = ConcurrentHashMap.newKeySet();
  private final AtomicInteger byKafka = new AtomicInteger();
  private final AtomicInteger byHttp = new AtomicInteger();
  private final AtomicInteger cuts = new AtomicInteger();
  private volatile boolean isCalm;
  private volatile boolean isOver;
  @TempDir private Path directory;

  @Test
  void onOneServer() throws Exception {
    try (KafkaCluster server = KafkaCluster.start(directory)) {
      attack(
          server::url,
          server.bootstrapServers(),
          () -> {
            server.killAndRestart();
            return null;
          });
    }
  }

  @Test
  void onThreeNodes() throws Exception {
    List<ServerProcess.Command> alone = new ArrayList<>();
    for (int port : FreePorts.find(3)) {
      Path home = Files.createDirectory(directory.resolve("node-" + port));
      alone.add(
          new TestServer(home)
              .command("--port", "" + port, "--data-dir", home.resolve("data").toString()));
    }
    try (LocalNodes nodes = LocalNodes.start(alone, LONG);
        Api api = new Api(nodes.node(1).url())) {
      // With port 0, each start has another port, and new workers would soon know no broker.
      int kafkaPort = FreePorts.find(3).getFirst();
      api.post("/cluster", Api.object().put("name", "c1").put("kafka_port", kafkaPort)).expect(201);
      List<URI> urls = nodes.all().stream().map(ServerProcess::url).toList();
      var ports =
          await()
              .atMost(LONG)
              .until(
                  () ->
                      api.get("/cluster/c1")
                          .body()
                          .path("brokers")
                          .findValuesAsString("kafka_port"),
                  all -> all.size() == 3);
      attack(
          () -> urls.get(random.nextInt(3)),
          "127.0.0.1:" + String.join(",127.0.0.1:", ports),
          () -> {
            int leading =
                await()
                    .atMost(LONG)
                    .until(
                        () ->
                            api.get("/node").body().findValuesAsString("leading").indexOf("true")
                                + 1,
                        id -> id > 0);
            nodes.node(leading).kill();
            awaitWork();
            nodes.restart(leading);
            return null;
          });
    }
  }

  private void attack(Supplier<URI> urls, String brokers, Callable<?> kill) throws Exception {
    HttpServer target = listen();
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      insist(urls, "/topic", "{'name':'t'}");
      insist(
          urls,
          "/queue",
          "{'name':'q','topics':['t'],'max_deliveries':1000,'lease_ms':" + LEASE_MS + "}");
      insist(
          urls,
          "/webhook",
          "{'name':'w','topics':['t'],'url':'http://127.0.0.1:"
              + target.getAddress().getPort()
              + "'}");
      Future<Integer> publisher = threads.submit(() -> publish(urls));
      List<Future<?>> workers = new ArrayList<>();
      for (int i = 0; i < WORKERS; i++) {
        workers.add(threads.submit(() -> workOverHttp(urls)));
        workers.add(threads.submit(() -> workOverKafka(brokers)));
      }
      for (int i = 0; i < KILLS; i++) {
        awaitWork();
        kill.call();
      }
      awaitWork();
      isCalm = true;
      int events = publisher.get();
      JsonNode queue =
          await()
              .atMost(LONG)
              .until(
                  () -> insist(urls, "/queue/q", null),
                  now ->
                      Stream.of("new", "in_flight", "waiting")
                          .allMatch(count -> now.get(count).asInt() == 0));
      isOver = true;
      for (Future<?> worker : workers) {
        worker.get();
      }

      System.out.printf(
          "seed %d: %d kills, %d cuts, %d events, %s deliveries over HTTP, %s over Kafka%n",
          seed, KILLS, cuts.get(), events, byHttp, byKafka);
      assertThat(Sighting.breaches(history, events)).as("seed %d", seed).isEmpty();
      assertThat(queue.get("accepted").asInt()).as("seed %d", seed).isEqualTo(events);
      await().atMost(LONG).until(hooked::size, size -> size == events);
    } finally {
      isCalm = true;
      isOver = true;
      threads.shutdownNow();
      target.stop(0);
    }
  }

  private HttpServer listen() throws IOException {
    HttpServer target =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            100,
            "/",
            request -> {
              hooked.add(new String(request.getRequestBody().readAllBytes(), UTF_8));
              request.sendResponseHeaders(204, -1);
            });
    target.start();
    return target;
  }

  private void awaitWork() {
    int kafka = byKafka.get() + 100;
    int http = byHttp.get() + 100;
    await().atMost(LONG).until(() -> byKafka.get() > kafka && byHttp.get() > http);
  }

  private int publish(Supplier<URI> urls) throws InterruptedException {
    int events = 0;
    for (; !isCalm; events += 10) {
      var batch =
          IntStream.range(events, events + 10)
              .mapToObj(
                  n ->
                      "{'id':'%d','key':'%d','value':%d,'delay_ms':%d}"
                          .formatted(n, n / 10, n, n % 7 == 0 ? 500 : 0));
      insist(urls, "/events?topic=t", "{'events':" + batch.toList() + "}");
      LoadPause.pause(Duration.ofMillis(50));
    }
    return events;
  }

  private boolean chance(int oneIn) {
    return !isCalm && random.nextInt(oneIn) == 0;
  }

  private Void workOverHttp(Supplier<URI> urls) throws InterruptedException {
    String verdict = "";
    List<Sighting> accepting = List.of();
    while (!isOver || !accepting.isEmpty()) {
      long askedMs = nowMs();
      JsonNode job =
          insist(
              urls,
              "/queue/q/take",
              "{'max_events':5,'wait_ms':200,'delay_ms':0,'id':'"
                  + UUID.randomUUID()
                  + "'"
                  + verdict
                  + "}");
      long gotMs = nowMs();
      long acceptedMs = job.get("lost").isEmpty() ? gotMs : Sighting.UNSURE;
      accepting.forEach(one -> history.add(one.acceptedAt(acceptedMs)));
      if (chance(100)) {
        LoadPause.pause(Duration.ofMillis(LEASE_MS + 500));
      }
      String kind =
          job.get("lease").isNull() || chance(15)
              ? "die"
              : chance(15) ? "lie" : chance(8) ? "release" : "accept";
      long letGoMs =
          Math.min(
              askedMs + LEASE_MS - CLOCK_SLACK_MS,
              kind.equals("release") ? nowMs() : Sighting.NEVER);
      var seen =
          job.get("events")
              .valueStream()
              .map(
                  one ->
                      new Sighting(
                          one.get("value").asInt(),
                          one.get("delivery").asInt(),
                          askedMs,
                          gotMs,
                          letGoMs,
                          Sighting.NEVER))
              .toList();
      byHttp.addAndGet(seen.size());
      accepting = kind.equals("accept") ? seen : List.of();
      history.addAll(kind.equals("accept") ? List.of() : seen);
      verdict =
          switch (kind) {
            case "die" -> "";
            case "lie" -> ",'accept':'" + forged(job.get("lease").asString()) + "'";
            default -> ",'" + kind + "':" + job.get("lease");
          };
    }
    return null;
  }

  /** Returns a lease of another id, for these events and their neighbours. */
  private static String forged(String lease) {
    byte[] bytes = Base64.getUrlDecoder().decode(lease);
    bytes[12] ^= 1;
    bytes[bytes.length - 1] = 100;
    return Base64.getUrlEncoder().encodeToString(bytes);
  }

  private Void workOverKafka(String brokers) throws InterruptedException {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            brokers,
            "group.id",
            "q",
            "share.acknowledgement.mode",
            "explicit",
            "max.poll.records",
            5);
    while (!isOver) {
      var consumer =
          new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
      try {
        consumer.subscribe(List.of("t"));
        while (!isOver && pollOnce(consumer)) {}
      } finally {
        try {
          consumer.close(Duration.ZERO);
        } catch (KafkaException e) {
          // A worker that dies does not say goodbye.
        }
      }
    }
    return null;
  }

  /** Returns false if the worker dies with its events. */
  private boolean pollOnce(KafkaShareConsumer<String, String> consumer)
      throws InterruptedException {
    var records = consumer.poll(Duration.ofMillis(200));
    long gotMs = nowMs();
    boolean lives = records.isEmpty() || !chance(50);
    boolean accepts = lives && !chance(8);
    long acceptedMs = Sighting.NEVER;
    if (chance(100)) {
      LoadPause.pause(Duration.ofMillis(LEASE_MS + 500));
    }
    if (lives) {
      records.forEach(
          one ->
              consumer.acknowledge(
                  one, accepts ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE));
      var results = consumer.commitSync(Duration.ofSeconds(5)).values();
      boolean isSure =
          results.size() == records.partitions().size()
              && results.stream().allMatch(Optional::isEmpty);
      acceptedMs = !accepts ? Sighting.NEVER : isSure ? nowMs() : Sighting.UNSURE;
    }
    for (var one : records) {
      history.add(
          new Sighting(
              Integer.parseInt(one.value()),
              one.deliveryCount().orElseThrow(),
              0,
              gotMs,
              0,
              acceptedMs));
    }
    byKafka.addAndGet(records.count());
    return lives;
  }

  /**
   * Repeats a request until it succeeds. Some answers to workers are cut after their first byte.
   */
  private JsonNode insist(Supplier<URI> urls, String path, String body)
      throws InterruptedException {
    String json = body == null ? "" : body.replace('\'', '"');
    String request =
        "%s %s HTTP/1.0\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(body == null ? "GET" : "POST", path, json.length(), json);
    while (true) {
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), urls.get().getPort())) {
        socket.setSoTimeout(60_000);
        socket.getOutputStream().write(request.getBytes(UTF_8));
        if (path.endsWith("/take") && chance(10) && socket.getInputStream().read() >= 0) {
          cuts.incrementAndGet();
          continue;
        }
        String answer = new String(socket.getInputStream().readAllBytes(), UTF_8);
        if (answer.endsWith("}\n") && !answer.startsWith(" 503", 8)) {
          assertThat(answer).containsPattern("^HTTP/1.. 20[01]");
          return Api.parse(answer.substring(answer.indexOf('{')));
        }
      } catch (IOException e) {
        // The process was killed.
      }
      LoadPause.pause(Duration.ofMillis(50));
    }
  }

  private long nowMs() {
    return (System.nanoTime() - startNanos) / 1_000_000;
  }
}
