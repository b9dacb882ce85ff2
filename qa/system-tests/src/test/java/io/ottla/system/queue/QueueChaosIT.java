package io.ottla.system.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.driver.LocalNodes;
import io.ottla.driver.ServerProcess;
import io.ottla.system.TestServer;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.KafkaCluster;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.Seeds;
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
 * Runs HTTP workers and Kafka share consumers on one queue under faults. Workers crash, stall past
 * their leases and send forged leases, while responses are dropped and the server (with three
 * nodes, the controller) is killed. A webhook delivers the same events.
 *
 * <p>{@code -Dottla.queue.kills} sets the number of kills.
 */
@Timeout(value = 3, unit = TimeUnit.HOURS)
@Tag("soak")
class QueueChaosIT {
  private static final int KILLS = Integer.getInteger("ottla.queue.kills", 1);
  private static final int LEASE_MS = 2000;
  private static final int CLOCK_SLACK_MS = 200;
  private static final int WORKERS = 3;
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final long startNanos = System.nanoTime();
  private final Queue<ObservedDelivery> history = new ConcurrentLinkedQueue<>();
  private final Set<String> webhookBodies = ConcurrentHashMap.newKeySet();
  private final AtomicInteger kafkaDeliveries = new AtomicInteger();
  private final AtomicInteger httpDeliveries = new AtomicInteger();
  private final AtomicInteger droppedResponses = new AtomicInteger();
  private volatile boolean isDraining;
  private volatile boolean isStopped;
  @TempDir private Path directory;

  @Test
  void deliveryGuaranteesHoldOnSingleNode() throws Exception {
    try (KafkaCluster server = KafkaCluster.start(directory)) {
      runScenario(
          server::url,
          server.bootstrapServers(),
          () -> {
            server.killAndRestart();
            return null;
          });
    }
  }

  @Test
  void deliveryGuaranteesHoldOnThreeNodes() throws Exception {
    List<ServerProcess.Command> commands = new ArrayList<>();
    for (int port : FreePorts.find(3)) {
      Path nodeDirectory = Files.createDirectory(directory.resolve("node-" + port));
      commands.add(
          new TestServer(nodeDirectory)
              .command(
                  "--port", "" + port, "--data-dir", nodeDirectory.resolve("data").toString()));
    }
    try (LocalNodes nodes = LocalNodes.start(commands, TIMEOUT);
        Api api = new Api(nodes.node(1).url())) {
      // Port 0 would change on each restart, leaving new workers without a valid bootstrap server.
      int kafkaPort = FreePorts.find(3).getFirst();
      api.post("/cluster", Api.object().put("name", "c1").put("kafka_port", kafkaPort)).expect(201);
      List<URI> urls = nodes.all().stream().map(ServerProcess::url).toList();
      var ports =
          await()
              .atMost(TIMEOUT)
              .until(
                  () ->
                      api.get("/cluster/c1")
                          .body()
                          .path("brokers")
                          .findValuesAsString("kafka_port"),
                  reportedPorts -> reportedPorts.size() == 3);
      runScenario(
          () -> urls.get(random.nextInt(3)),
          "127.0.0.1:" + String.join(",127.0.0.1:", ports),
          () -> {
            int controllerId =
                await()
                    .atMost(TIMEOUT)
                    .until(
                        () ->
                            api.get("/node").body().findValuesAsString("controller").indexOf("true")
                                + 1,
                        id -> id > 0);
            nodes.node(controllerId).kill();
            awaitDeliveries();
            nodes.restart(controllerId);
            return null;
          });
    }
  }

  private void runScenario(Supplier<URI> urls, String bootstrapServers, Callable<?> kill)
      throws Exception {
    HttpServer endpoint = startWebhookEndpoint();
    ExecutorService executor = Executors.newCachedThreadPool();
    try {
      sendWithRetries(urls, "/topic", "{'name':'t'}");
      // A backoff would hide a lease that expires early, because it delays the redelivery.
      sendWithRetries(
          urls,
          "/queue",
          "{'name':'q','topics':['t'],'max_deliveries':1000,'retry_backoff_ms':0,'lease_ms':%d}"
              .formatted(LEASE_MS));
      sendWithRetries(
          urls,
          "/webhook",
          "{'name':'w','topics':['t'],'restricted':false,'url':'http://127.0.0.1:"
              + endpoint.getAddress().getPort()
              + "'}");
      Future<Integer> publisher = executor.submit(() -> publish(urls));
      List<Future<?>> workers = new ArrayList<>();
      for (int i = 0; i < WORKERS; i++) {
        workers.add(executor.submit(() -> runHttpWorker(urls)));
        workers.add(executor.submit(() -> runKafkaWorker(bootstrapServers)));
      }
      for (int i = 0; i < KILLS; i++) {
        awaitDeliveries();
        kill.call();
      }
      awaitDeliveries();
      isDraining = true;
      int events = publisher.get();
      JsonNode queue =
          await()
              .atMost(TIMEOUT)
              .until(
                  () -> sendWithRetries(urls, "/queue/q", null),
                  status ->
                      Stream.of("ready", "in_flight", "scheduled", "retrying")
                          .allMatch(field -> status.get(field).asInt() == 0));
      isStopped = true;
      for (Future<?> worker : workers) {
        worker.get();
      }

      System.out.printf(
          "seed %d: %d kills, %d dropped responses, %d events, %s deliveries over HTTP, %s over"
              + " Kafka%n",
          seed, KILLS, droppedResponses.get(), events, httpDeliveries, kafkaDeliveries);
      assertThat(ObservedDelivery.findViolations(history, events)).as("seed %d", seed).isEmpty();
      assertThat(queue.get("accepted").asInt()).as("seed %d", seed).isEqualTo(events);
      await().atMost(TIMEOUT).until(webhookBodies::size, size -> size == events);
    } finally {
      isDraining = true;
      isStopped = true;
      executor.shutdownNow();
      endpoint.stop(0);
    }
  }

  private HttpServer startWebhookEndpoint() throws IOException {
    HttpServer endpoint =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            100,
            "/",
            exchange -> {
              webhookBodies.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
              exchange.sendResponseHeaders(204, -1);
            });
    endpoint.start();
    return endpoint;
  }

  private void awaitDeliveries() {
    int kafkaTarget = kafkaDeliveries.get() + 100;
    int httpTarget = httpDeliveries.get() + 100;
    await()
        .atMost(TIMEOUT)
        .until(() -> kafkaDeliveries.get() > kafkaTarget && httpDeliveries.get() > httpTarget);
  }

  private int publish(Supplier<URI> urls) throws InterruptedException {
    int events = 0;
    for (; !isDraining; events += 10) {
      var batch =
          IntStream.range(events, events + 10)
              .mapToObj(n ->
                  "{'id':'%d','key':'%d','value':%d,'delay_ms':%d}"
                      .formatted(n, n / 10, n, n % 7 == 0 ? 500 : 0));
      sendWithRetries(urls, "/events?topic=t", "{'events':" + batch.toList() + "}");
      LoadPause.pause(Duration.ofMillis(50));
    }
    return events;
  }

  private boolean shouldInject(int oneIn) {
    return !isDraining && random.nextInt(oneIn) == 0;
  }

  private Void runHttpWorker(Supplier<URI> urls) throws InterruptedException {
    String ackField = "";
    List<ObservedDelivery> pendingAccepts = List.of();
    while (!isStopped || !pendingAccepts.isEmpty()) {
      long requestedMs = nowMs();
      JsonNode response =
          sendWithRetries(
              urls,
              "/queue/q/take",
              "{'max_events':5,'wait_ms':200,'delay_ms':0,'id':'"
                  + UUID.randomUUID()
                  + "'"
                  + ackField
                  + "}");
      long receivedMs = nowMs();
      long acceptedMs = response.get("lost").isEmpty() ? receivedMs : ObservedDelivery.UNCONFIRMED;
      pendingAccepts.forEach(delivery -> history.add(delivery.withAcceptedMs(acceptedMs)));
      if (shouldInject(100)) {
        LoadPause.pause(Duration.ofMillis(LEASE_MS + 500));
      }
      String action =
          response.get("lease").isNull() || shouldInject(15)
              ? "crash"
              : shouldInject(15) ? "forge" : shouldInject(8) ? "release" : "accept";
      long heldUntilMs =
          Math.min(
              requestedMs + LEASE_MS - CLOCK_SLACK_MS,
              action.equals("release") ? nowMs() : ObservedDelivery.NEVER);
      var deliveries =
          response
              .get("events")
              .valueStream()
              .map(event ->
                  new ObservedDelivery(
                      event.get("value").asInt(),
                      event.get("delivery").asInt(),
                      requestedMs,
                      receivedMs,
                      heldUntilMs,
                      ObservedDelivery.NEVER))
              .toList();
      httpDeliveries.addAndGet(deliveries.size());
      pendingAccepts = action.equals("accept") ? deliveries : List.of();
      history.addAll(action.equals("accept") ? List.of() : deliveries);
      ackField =
          switch (action) {
            case "crash" -> "";
            case "forge" -> ",'accept':'" + forgeLease(response.get("lease").asString()) + "'";
            default -> ",'" + action + "':" + response.get("lease");
          };
    }
    return null;
  }

  /** Returns a lease with a different id that covers the same events and adjacent ones. */
  private static String forgeLease(String lease) {
    byte[] bytes = Base64.getUrlDecoder().decode(lease);
    bytes[12] ^= 1;
    bytes[bytes.length - 1] = 100;
    return Base64.getUrlEncoder().encodeToString(bytes);
  }

  private Void runKafkaWorker(String bootstrapServers) throws InterruptedException {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            bootstrapServers,
            "group.id",
            "q",
            "share.acknowledgement.mode",
            "explicit",
            "max.poll.records",
            5);
    while (!isStopped) {
      var consumer =
          new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
      try {
        consumer.subscribe(List.of("t"));
        while (!isStopped && pollOnce(consumer)) {}
      } finally {
        try {
          consumer.close(Duration.ZERO);
        } catch (KafkaException e) {
          // Closing without waiting simulates a crash, so errors are expected.
        }
      }
    }
    return null;
  }

  /**
   * Polls and acknowledges one batch.
   *
   * @return false if the worker simulates a crash and leaves the batch unacknowledged
   */
  private boolean pollOnce(KafkaShareConsumer<String, String> consumer)
      throws InterruptedException {
    var records = consumer.poll(Duration.ofMillis(200));
    long receivedMs = nowMs();
    boolean survives = records.isEmpty() || !shouldInject(50);
    boolean accepts = survives && !shouldInject(8);
    long acceptedMs = ObservedDelivery.NEVER;
    if (shouldInject(100)) {
      LoadPause.pause(Duration.ofMillis(LEASE_MS + 500));
    }
    if (survives) {
      records.forEach(record ->
          consumer.acknowledge(record, accepts ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE));
      var results = consumer.commitSync(Duration.ofSeconds(5)).values();
      boolean isConfirmed =
          results.size() == records.partitions().size()
              && results.stream().allMatch(Optional::isEmpty);
      acceptedMs =
          !accepts ? ObservedDelivery.NEVER : isConfirmed ? nowMs() : ObservedDelivery.UNCONFIRMED;
    }
    for (var record : records) {
      history.add(
          new ObservedDelivery(
              Integer.parseInt(record.value()),
              record.deliveryCount().orElseThrow(),
              0,
              receivedMs,
              0,
              acceptedMs));
    }
    kafkaDeliveries.addAndGet(records.count());
    return survives;
  }

  /**
   * Retries a request until it succeeds. Randomly drops take responses after their first byte.
   *
   * @param body JSON with single quotes to POST, or null for a GET
   */
  private JsonNode sendWithRetries(Supplier<URI> urls, String path, String body)
      throws InterruptedException {
    String json = body == null ? "" : body.replace('\'', '"');
    String request =
        "%s %s HTTP/1.0\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(body == null ? "GET" : "POST", path, json.length(), json);
    while (true) {
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), urls.get().getPort())) {
        socket.setSoTimeout(HangTimeout.MILLIS);
        socket.getOutputStream().write(request.getBytes(UTF_8));
        if (path.endsWith("/take") && shouldInject(10) && socket.getInputStream().read() >= 0) {
          droppedResponses.incrementAndGet();
          continue;
        }
        String response = new String(socket.getInputStream().readAllBytes(), UTF_8);
        if (response.endsWith("}\n") && !response.startsWith(" 503", 8)) {
          assertThat(response).containsPattern("^HTTP/1.. 20[01]");
          return Api.parse(response.substring(response.indexOf('{')));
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
