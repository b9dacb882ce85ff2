package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.ottla.testkit.Api;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.LocalNodes;
import io.ottla.testkit.ServerProcess;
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
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Numbered events at random nodes, and a group, a queue and a webhook that get them. Each request
 * is repeated until it is answered.
 */
final class NumberedLoad implements AutoCloseable {
  private static final int PARTITIONS = 9;

  /**
   * The events of a request, of which there are ten in a second. The default leaves two processors
   * no time for copying at full pace.
   */
  private static final int RUN = Integer.getInteger("ottla.run", 10);

  private final LocalNodes nodes;
  private final Map<URI, Api> apis = new ConcurrentHashMap<>();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final List<Future<?>> publishers = new ArrayList<>();
  private final List<Future<?>> readers = new ArrayList<>();
  private final AtomicInteger published = new AtomicInteger();
  private final AtomicInteger read = new AtomicInteger();
  private final Set<String> accepted = ConcurrentHashMap.newKeySet();
  private final Set<String> hooked = ConcurrentHashMap.newKeySet();
  private final AtomicLong longestAckNanos = new AtomicLong();
  private final HttpServer target;
  private volatile boolean publishes = true;

  interface Asking {
    Api.Reply at(Api api) throws IOException, InterruptedException;
  }

  NumberedLoad(LocalNodes nodes, int brokers) throws IOException, InterruptedException {
    this.nodes = nodes;
    target =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            500,
            "/",
            request -> {
              hooked.add(
                  new String(request.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
              request.sendResponseHeaders(204, -1);
              request.close();
            });
    target.start();
    create("/cluster", "{'name':'c1','kafka_port':0,'num_brokers':" + brokers + "}");
    create("/topic", "{'name':'t','partitions':" + PARTITIONS + "}");
    create("/queue", "{'name':'q','topics':['t']}");
    create(
        "/webhook",
        "{'name':'w','topics':['t'],'url':'http://127.0.0.1:"
            + target.getAddress().getPort()
            + "'}");
    IntStream.range(0, PARTITIONS)
        .forEach(partition -> publishers.add(threads.submit(() -> publish(partition))));
    readers.add(threads.submit(this::consume));
    readers.add(threads.submit(this::work));
  }

  private void create(String path, String body) throws InterruptedException {
    Api.Reply reply = ask(api -> api.post(path, Api.parse(body.replace('\'', '"'))));
    assertThat(reply.status()).as("%s", reply).isIn(201, 409);
  }

  /** Asks random nodes until one gives another answer than 503. */
  Api.Reply ask(Asking request) throws InterruptedException {
    while (true) {
      List<ServerProcess> all = nodes.all();
      Api api =
          apis.computeIfAbsent(
              all.get(ThreadLocalRandom.current().nextInt(all.size())).url(),
              url -> new Api(url, Duration.ofSeconds(30)));
      try {
        Api.Reply reply = request.at(api);
        if (reply.status() != 503) {
          return reply;
        }
      } catch (IOException e) { // The node is down.
      }
      LoadPause.pause(Duration.ofMillis(10));
    }
  }

  private Void publish(int partition) throws IOException, InterruptedException {
    for (int first = 0; publishes; first += RUN) {
      ObjectNode body = Api.object().put("topic", "t");
      var events = body.putArray("events");
      for (int number = first; number < first + RUN; number++) {
        events
            .addObject()
            .put("partition", partition)
            .put("id", "n" + number)
            .put("value", number * PARTITIONS + partition);
      }
      long begunNanos = System.nanoTime();
      Api.Reply reply = ask(api -> api.post("/events", body));
      Duration took = Duration.ofNanos(System.nanoTime() - begunNanos);
      longestAckNanos.accumulateAndGet(took.toNanos(), Math::max);
      if (took.toSeconds() >= 2) {
        System.out.printf(
            "%s: partition %d took %d ms%n", Instant.now(), partition, took.toMillis());
      }
      assertThat(reply.status()).as("%s", reply).isIn(200, 201);
      published.addAndGet(RUN);
      LoadPause.pause(Duration.ofMillis(900));
    }
    return null;
  }

  private Void consume() throws IOException, InterruptedException {
    int[] next = new int[PARTITIONS];
    JsonNode answer = ask(api -> api.get("/events?topic=t&group=g&from=earliest")).expect(200);
    while (true) {
      for (JsonNode event : answer.required("events")) {
        int partition = event.required("partition").asInt();
        assertThat(event.required("value").asInt())
            .as("%s", event)
            .isEqualTo(next[partition]++ * PARTITIONS + partition);
        read.incrementAndGet();
      }
      String poll = "/events?topic=t&wait_ms=1000&cursor=" + answer.required("cursor").asString();
      Api.Reply reply;
      do {
        reply = ask(api -> api.get(poll));
      } while (reply.body().path("code").asString("").equals("poll_superseded"));
      answer = reply.expect(200);
    }
  }

  private Void work() throws IOException, InterruptedException {
    while (true) {
      ObjectNode take =
          Api.object()
              .put("id", UUID.randomUUID().toString())
              .put("max_events", 100)
              .put("wait_ms", 1000);
      JsonNode job = ask(api -> api.post("/queue/q/take", take)).expect(200);
      List<String> values = job.findValuesAsString("value");
      assertThat(values).as("given after its accept").noneMatch(accepted::contains);
      if (!values.isEmpty()) {
        JsonNode acked =
            ask(api -> api.post("/queue/q/ack", Api.object().set("accept", job.required("lease"))))
                .expect(200);
        if (acked.required("lost").isEmpty()) {
          accepted.addAll(values);
        }
      }
    }
  }

  /** Returns the longest time from a first attempt to its ack since the last call. */
  Duration longestAck() {
    return Duration.ofNanos(longestAckNanos.getAndSet(0));
  }

  /**
   * Ends the publishing, and waits until all three readers have each event. Returns their number.
   */
  int finish() throws Exception {
    publishes = false;
    for (Future<?> publisher : publishers) {
      publisher.get();
    }
    Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .untilAsserted(
            () -> {
              for (Future<?> reader : readers) {
                if (reader.isDone()) {
                  reader.get();
                }
              }
              assertThat(List.of(read.get(), accepted.size(), hooked.size()))
                  .as("group, queue, webhook")
                  .containsOnly(published.get());
            });
    assertThat(ask(api -> api.get("/queue/q")).expect(200).required("accepted").asInt())
        .isEqualTo(published.get());
    return published.get();
  }

  @Override
  public void close() {
    threads.shutdownNow();
    target.stop(0);
    apis.values().forEach(Api::close);
  }
}
