package io.ottla.benchmarks.race;

import com.sun.net.httpserver.HttpServer;
import io.ottla.benchmarks.race.ComparisonHarness.Protocol;
import io.ottla.driver.Api;
import io.ottla.driver.EventSource;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** The kinds of clients that wait for the records of a {@link JobDelayScenario}. */
enum Receiver {
  /** The publisher itself, which waits for the acknowledgement. */
  PUBLISHER(Protocol.HTTP),
  /** The workers of {@link JobQueues#startWorkers}. */
  WORKER(Protocol.IDLE_WORKERS),
  /** Handlers of the system's Java library. */
  LIBRARY(Protocol.IDLE_WORKERS),
  /** The same, on the last node only. The publisher uses the first. */
  LIBRARY_ON_ONE_NODE(Protocol.IDLE_WORKERS),
  /** Handlers of a queue with a filter that all jobs match. */
  LIBRARY_WITH_FILTER(Protocol.IDLE_WORKERS),
  /** Handlers of a queue that is ordered by key. */
  LIBRARY_BY_KEY(Protocol.IDLE_WORKERS),
  WEBHOOK(Protocol.WEBHOOKS),
  LONG_POLL(Protocol.WAITING_READERS),
  STREAM(Protocol.WAITING_READERS),
  KAFKA_CONSUMER(Protocol.WAITING_READERS);

  private static final Duration MAX_WAIT = Duration.ofSeconds(2);

  private final Protocol protocol;

  Receiver(Protocol protocol) {
    this.protocol = protocol;
  }

  Protocol protocol() {
    return protocol;
  }

  /** Returns whether each receiver gets all records, instead of a share. */
  boolean readsAll() {
    return protocol == Protocol.WAITING_READERS;
  }

  /** Creates a topic, with a queue or webhook if necessary, and starts its receivers. */
  void start(OttlaNodes system, String name, int count, Workers workers)
      throws IOException, InterruptedException {
    system.ensureTopic(name, SystemUnderTest.BROKERS);
    switch (this) {
      case PUBLISHER -> {}
      case WORKER -> {
        system.createQueue(name);
        system.startWorkers(name, count, 1, workers);
      }
      case LIBRARY, LIBRARY_ON_ONE_NODE, LIBRARY_WITH_FILTER, LIBRARY_BY_KEY -> {
        system.create("/queue", name, queueSettings());
        List<Integer> nodes =
            this == LIBRARY_ON_ONE_NODE ? List.of(system.nodes().getLast()) : system.nodes();
        system.startLibraryWorkers(name, count, nodes, workers);
      }
      case WEBHOOK -> startWebhook(system, name, workers);
      case LONG_POLL, STREAM -> {
        for (int i = 0; i < count; i++) {
          workers.repeat(openReader(system, i % system.nodes().size() + 1, name, workers));
        }
      }
      case KAFKA_CONSUMER -> startConsumers(system, name, count, workers);
    }
  }

  private ObjectNode queueSettings() {
    return switch (this) {
      case LIBRARY_WITH_FILTER -> Api.object().put("filter", "value != \"\"");
      case LIBRARY_BY_KEY -> Api.object().put("order", "key");
      default -> Api.object();
    };
  }

  private Workers.Step openReader(OttlaNodes system, int node, String topic, Workers workers)
      throws IOException {
    String path = "/events?partition=all&topic=" + topic;
    if (this == STREAM) {
      var stream = workers.own(EventSource.open(system.url(node), path + "&from=earliest", ""));
      return () -> {
        try {
          handle(stream.readEvent(MAX_WAIT).orElseThrow().json(), workers);
        } catch (SocketTimeoutException e) {
          // The stream is idle, and the scenario may have ended.
        }
      };
    }
    PlainClient client = workers.own(new PlainClient(system.httpAddress(node)));
    var position = new AtomicReference<>("&from=earliest");
    return () -> {
      JsonNode page =
          client.send("GET " + path + "&wait_ms=" + MAX_WAIT.toMillis() + position.get(), "");
      page.path("events").forEach(event -> handle(event, workers));
      position.set("&cursor=" + page.path("cursor").asString());
    };
  }

  private static void handle(JsonNode event, Workers workers) {
    if (event.has("value")) {
      workers.handle(event.path("value").toString());
    }
  }

  /** Starts Kafka consumers that each read all records of an existing topic. */
  static void startConsumers(SystemUnderTest system, String topic, int count, Workers workers) {
    for (int i = 0; i < count; i++) {
      var consumer = workers.own(system.openConsumer(topic));
      workers.repeat(() -> {
        for (var record : consumer.poll(MAX_WAIT)) {
          workers.handle(new String(record.value(), StandardCharsets.UTF_8));
        }
      });
    }
  }

  private static void startWebhook(OttlaNodes system, String name, Workers workers)
      throws IOException, InterruptedException {
    String host = system.network().hostAddress();
    HttpServer endpoint = HttpServer.create(new InetSocketAddress(host, 0), 0);
    endpoint.createContext(
        "/",
        exchange -> {
          try (exchange) {
            byte[] body = exchange.getRequestBody().readAllBytes();
            workers.handle(new String(body, StandardCharsets.UTF_8));
            exchange.sendResponseHeaders(204, -1);
          }
        });
    endpoint.start();
    workers.own(() -> endpoint.stop(1));
    String url = "http://" + host + ":" + endpoint.getAddress().getPort();
    system.create("/webhook", name, Api.object().put("restricted", false).put("url", url));
  }
}
