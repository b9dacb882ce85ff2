package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.ottla.driver.Api;
import io.ottla.driver.LocalNodes;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A background workload that publishes numbered events through random nodes and verifies that a
 * consumer group, a queue and a webhook receive them all. Requests are retried after connection
 * failures and 503 responses.
 */
final class NumberedLoad implements AutoCloseable {
  private static final Random RANDOM = new Random(Seeds.current());
  private static final int PARTITIONS = 9;

  /**
   * The number of events per publish request. There are about ten requests per second. On two CPUs,
   * the default load keeps reassignments from copying at full speed.
   */
  private static final int EVENTS_PER_REQUEST = Integer.getInteger("ottla.eventsPerRequest", 10);

  private final LocalNodes nodes;
  private final Map<URI, Api> apis = new ConcurrentHashMap<>();
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
  private final List<Future<?>> publishers = new ArrayList<>();
  private final List<Future<?>> readers = new ArrayList<>();
  private final AtomicInteger publishedCount = new AtomicInteger();
  private final AtomicInteger consumedCount = new AtomicInteger();
  private final Set<String> acceptedValues = ConcurrentHashMap.newKeySet();
  private final Set<String> webhookValues = ConcurrentHashMap.newKeySet();
  private final AtomicLong maxAckLatencyNanos = new AtomicLong();
  private final HttpServer webhookEndpoint;
  private volatile boolean publishing = true;

  interface Request {
    Api.Reply send(Api api) throws IOException, InterruptedException;
  }

  NumberedLoad(LocalNodes nodes, int brokers) throws IOException, InterruptedException {
    this.nodes = nodes;
    webhookEndpoint =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            500,
            "/",
            exchange -> {
              webhookValues.add(
                  new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
              exchange.sendResponseHeaders(204, -1);
              exchange.close();
            });
    webhookEndpoint.start();
    create("/cluster", "{'name':'c1','kafka_port':0,'num_brokers':" + brokers + "}");
    create("/topic", "{'name':'t','partitions':" + PARTITIONS + "}");
    create("/queue", "{'name':'q','topics':['t']}");
    create(
        "/webhook",
        "{'name':'w','topics':['t'],'restricted':false,'url':'http://127.0.0.1:"
            + webhookEndpoint.getAddress().getPort()
            + "'}");
    IntStream.range(0, PARTITIONS)
        .forEach(partition -> publishers.add(executor.submit(() -> publish(partition))));
    readers.add(executor.submit(this::consume));
    readers.add(executor.submit(this::processQueue));
  }

  private void create(String path, String body) throws InterruptedException {
    Api.Reply reply = sendWithRetries(api -> api.post(path, Api.parse(body.replace('\'', '"'))));
    assertThat(reply.status()).as("%s", reply).isIn(201, 409);
  }

  /** Sends the request to random nodes until one responds with a status other than 503. */
  Api.Reply sendWithRetries(Request request) throws InterruptedException {
    while (true) {
      List<ServerProcess> servers = nodes.all();
      Api api = apis.computeIfAbsent(servers.get(RANDOM.nextInt(servers.size())).url(), Api::new);
      try {
        Api.Reply reply = request.send(api);
        if (reply.status() != 503) {
          return reply;
        }
      } catch (IOException e) { // The node is down. Retry.
      }
      LoadPause.pause(Duration.ofMillis(10));
    }
  }

  private Void publish(int partition) throws IOException, InterruptedException {
    for (int first = 0; publishing; first += EVENTS_PER_REQUEST) {
      ObjectNode body = Api.object().put("topic", "t");
      var events = body.putArray("events");
      for (int number = first; number < first + EVENTS_PER_REQUEST; number++) {
        events
            .addObject()
            .put("partition", partition)
            .put("id", "n" + number)
            .put("value", number * PARTITIONS + partition);
      }
      long startNanos = System.nanoTime();
      Api.Reply reply = sendWithRetries(api -> api.post("/events", body));
      Duration latency = Duration.ofNanos(System.nanoTime() - startNanos);
      maxAckLatencyNanos.accumulateAndGet(latency.toNanos(), Math::max);
      if (latency.toSeconds() >= 2) {
        System.out.printf(
            "%s: slow publish: partition=%d latencyMs=%d%n",
            Instant.now(), partition, latency.toMillis());
      }
      assertThat(reply.status()).as("%s", reply).isIn(200, 201);
      publishedCount.addAndGet(EVENTS_PER_REQUEST);
      LoadPause.pause(Duration.ofMillis(900));
    }
    return null;
  }

  private Void consume() throws IOException, InterruptedException {
    int[] nextNumbers = new int[PARTITIONS];
    JsonNode response =
        sendWithRetries(api -> api.get("/events?topic=t&group=g&from=earliest")).expect(200);
    while (true) {
      for (JsonNode event : response.required("events")) {
        int partition = event.required("partition").asInt();
        assertThat(event.required("value").asInt())
            .as("%s", event)
            .isEqualTo(nextNumbers[partition]++ * PARTITIONS + partition);
        consumedCount.incrementAndGet();
      }
      String pollPath =
          "/events?topic=t&wait_ms=1000&cursor=" + response.required("cursor").asString();
      Api.Reply reply;
      do {
        reply = sendWithRetries(api -> api.get(pollPath));
      } while (reply.body().path("code").asString("").equals("poll_superseded"));
      response = reply.expect(200);
    }
  }

  private Void processQueue() throws IOException, InterruptedException {
    while (true) {
      ObjectNode takeRequest =
          Api.object()
              .put("id", UUID.randomUUID().toString())
              .put("max_events", 100)
              .put("wait_ms", 1000);
      JsonNode job = sendWithRetries(api -> api.post("/queue/q/take", takeRequest)).expect(200);
      List<String> values = job.findValuesAsString("value");
      assertThat(values)
          .as("accepted events must not be redelivered")
          .noneMatch(acceptedValues::contains);
      if (!values.isEmpty()) {
        JsonNode ackResponse =
            sendWithRetries(api ->
                    api.post("/queue/q/ack", Api.object().set("accept", job.required("lease"))))
                .expect(200);
        if (ackResponse.required("lost").isEmpty()) {
          acceptedValues.addAll(values);
        }
      }
    }
  }

  /**
   * Returns the maximum publish latency since the previous call, including retries, and resets it.
   */
  Duration takeMaxAckLatency() {
    return Duration.ofNanos(maxAckLatencyNanos.getAndSet(0));
  }

  /**
   * Stops publishing and waits until the group, the queue and the webhook have received every
   * event.
   *
   * @return the number of events published
   */
  int finish() throws Exception {
    publishing = false;
    for (Future<?> publisher : publishers) {
      publisher.get();
    }
    Awaitility.await()
        .untilAsserted(() -> {
          for (Future<?> reader : readers) {
            if (reader.isDone()) {
              reader.get();
            }
          }
          assertThat(List.of(consumedCount.get(), acceptedValues.size(), webhookValues.size()))
              .as("events received by the group, the queue and the webhook")
              .containsOnly(publishedCount.get());
        });
    assertThat(sendWithRetries(api -> api.get("/queue/q")).expect(200).required("accepted").asInt())
        .isEqualTo(publishedCount.get());
    return publishedCount.get();
  }

  @Override
  public void close() {
    executor.shutdownNow();
    webhookEndpoint.stop(0);
    apis.values().forEach(Api::close);
  }
}
