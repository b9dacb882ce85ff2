package io.ottla.system.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.driver.LocalNodes;
import io.ottla.driver.ServerProcess;
import io.ottla.system.TestServer;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * 102 customers share one topic and one queue that is ordered by key, and each has a filtered
 * webhook. The jobs of one always fail, and the endpoint of another hangs.
 */
@Tag("soak")
@Timeout(900)
class CustomerIsolationIT {
  private static final Random RANDOM = new Random(Seeds.current());
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int EVENTS_PER_CUSTOMER = 12;
  private static final int WORKERS = 8;
  private static final String FAILING = "failing";
  private static final String HANGING = "hanging";
  private static final List<String> HEALTHY =
      IntStream.range(0, 100).mapToObj(number -> "customer-" + number).toList();
  private static final List<String> CUSTOMERS =
      Stream.concat(Stream.of(FAILING, HANGING), HEALTHY.stream()).toList();

  private final Deliveries jobs = new Deliveries();
  private final Deliveries requests = new Deliveries();
  private final List<Api> apis = new ArrayList<>();
  private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();
  @TempDir private Path directory;

  /** The values that each customer has received, without immediate repetitions. */
  private static final class Deliveries {
    private final Map<String, List<String>> values = new ConcurrentHashMap<>();

    List<String> of(String customer) {
      return values.computeIfAbsent(customer, _ -> new CopyOnWriteArrayList<>());
    }

    synchronized void add(String customer, String value) {
      if (of(customer).isEmpty() || !of(customer).getLast().equals(value)) {
        of(customer).add(value);
      }
    }

    boolean allHave(int number) {
      return HEALTHY.stream().allMatch(customer -> of(customer).contains(value(customer, number)));
    }
  }

  @Test
  void otherCustomersGetAllEventsInOrderThroughAKilledNode() throws Exception {
    var endpoint =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 500);
    endpoint.setExecutor(Thread::startVirtualThread);
    endpoint.createContext("/", this::receive);
    endpoint.start();
    ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
    try (LocalNodes nodes = LocalNodes.start(commands(), TIMEOUT)) {
      nodes.all().forEach(node -> apis.add(new Api(node.url())));
      createResources(endpoint.getAddress().getPort());
      List<Future<?>> workers = new ArrayList<>();
      for (int i = 0; i < WORKERS; i++) {
        workers.add(executor.submit(this::work));
      }

      publish(0, 1);
      awaitDelivery(0);
      publish(1, EVENTS_PER_CUSTOMER / 2);
      nodes.node(leaderNodeOfAPartition()).kill();
      publish(EVENTS_PER_CUSTOMER / 2, EVENTS_PER_CUSTOMER);
      awaitDelivery(EVENTS_PER_CUSTOMER - 1);

      assertThat(workers).noneMatch(Future::isDone);
      for (String customer : HEALTHY) {
        List<String> expected =
            IntStream.range(0, EVENTS_PER_CUSTOMER).mapToObj(i -> value(customer, i)).toList();
        assertThat(jobs.of(customer)).isEqualTo(expected);
        assertThat(requests.of(customer)).isEqualTo(expected);
      }
      assertThat(jobs.of(FAILING)).containsExactly(value(FAILING, 0));
      assertThat(requests.of(HANGING)).containsExactly(value(HANGING, 0));
    } finally {
      stopped.complete(true);
      executor.shutdownNow();
      endpoint.stop(0);
      apis.forEach(Api::close);
    }
  }

  private List<ServerProcess.Command> commands() throws IOException {
    List<ServerProcess.Command> commands = new ArrayList<>();
    for (int port : FreePorts.find(3)) {
      Path node = Files.createDirectory(directory.resolve("node-" + port));
      commands.add(
          new TestServer(node)
              .command("--port", "" + port, "--data-dir", node.resolve("data").toString()));
    }
    return commands;
  }

  private void createResources(int endpointPort) throws InterruptedException {
    post("/cluster", Api.object().put("name", "c1").put("kafka_port", 0));
    post("/topic", Api.object().put("name", "orders").put("partitions", 3));
    post("/queue", orderedByKey("jobs"));
    for (String customer : CUSTOMERS) {
      post(
          "/webhook",
          orderedByKey(customer)
              .put("filter", "key == '" + customer + "'")
              .put("restricted", false)
              .put("url", "http://127.0.0.1:" + endpointPort + "/" + customer));
    }
  }

  private static ObjectNode orderedByKey(String name) {
    ObjectNode settings = Api.object().put("name", name).put("order", "key");
    settings.putArray("topics").add("orders");
    return settings;
  }

  private int leaderNodeOfAPartition() throws IOException, InterruptedException {
    int broker = apis.getFirst().get("/topic/orders").expect(200).findValue("leader").asInt();
    return apis.getFirst()
        .get("/node")
        .expect(200)
        .required("nodes")
        .valueStream()
        .filter(node -> node.at("/brokers/0/id").asInt() == broker)
        .findAny()
        .orElseThrow()
        .required("id")
        .asInt();
  }

  private static String value(String customer, int number) {
    return customer + "/" + number;
  }

  private void publish(int firstNumber, int endNumber) throws InterruptedException {
    for (int number = firstNumber; number < endNumber; number++) {
      ObjectNode request = Api.object().put("topic", "orders");
      ArrayNode events = request.putArray("events");
      for (String customer : CUSTOMERS) {
        String value = value(customer, number);
        events.addObject().put("id", value).put("key", customer).put("value", value);
      }
      post("/events", request);
    }
  }

  private void awaitDelivery(int number) {
    await().atMost(TIMEOUT).until(() -> jobs.allHave(number) && requests.allHave(number));
  }

  private Void work() throws InterruptedException {
    JsonNode events = Api.object();
    while (!stopped.isDone()) {
      ObjectNode request = Api.object().put("max_events", 10).put("wait_ms", 1000);
      for (JsonNode event : events) {
        String customer = event.required("key").asString();
        jobs.add(customer, event.required("value").asString());
        request
            .withArrayProperty(customer.equals(FAILING) ? "release" : "accept")
            .add(event.required("lease"));
      }
      events = post("/queue/jobs/take", request).required("events");
    }
    return null;
  }

  private void receive(HttpExchange exchange) throws IOException {
    try (exchange) {
      String customer = exchange.getRequestURI().getPath().substring(1);
      String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      requests.add(customer, Api.parse(body).asString());
      if (customer.equals(HANGING)) {
        stopped.join();
      }
      exchange.sendResponseHeaders(customer.equals(FAILING) ? 500 : 204, -1);
    }
  }

  /** Sends a request to random nodes until one is available. A repeated creation gets 409. */
  private JsonNode post(String path, JsonNode body) throws InterruptedException {
    while (true) {
      try {
        Api.Reply reply = apis.get(RANDOM.nextInt(apis.size())).post(path, body);
        if (reply.status() != 503 && reply.status() != 504) {
          assertThat(reply.status()).as("%s", reply.body()).isIn(200, 201, 409);
          return reply.body();
        }
      } catch (IOException e) {
        // The node was killed.
      }
      LoadPause.pause(Duration.ofMillis(50));
    }
  }
}
