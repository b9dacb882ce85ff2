package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests webhooks whose endpoint is quick, so that their senders take ahead. */
class WebhookBacklogTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final int EVENTS = 600;

  private final Api api = deployment.api();
  private final String name = "w-" + UUID.randomUUID();

  /** The number of each request's delivery, by message id. */
  private final Map<String, List<String>> deliveries = new ConcurrentHashMap<>();

  private final Set<String> runningKeys = ConcurrentHashMap.newKeySet();
  private final AtomicInteger running = new AtomicInteger();
  private final AtomicInteger maxRunning = new AtomicInteger();
  private final AtomicInteger overlapsOfKeys = new AtomicInteger();
  private final AtomicInteger requests = new AtomicInteger();

  /** Requests after this many wait for {@link #lateStatus}. */
  private volatile int quickRequests = Integer.MAX_VALUE;

  private final CompletableFuture<Integer> lateStatus = new CompletableFuture<>();
  private HttpServer endpoint;

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void startEndpointAndPublish() throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    endpoint = HttpServer.create(address, 400, "/", this::respond);
    endpoint.setExecutor(Thread::startVirtualThread);
    endpoint.start();
    send("POST", "/topic", "{'name':'$','partitions':2}").ok(201);
    var events = IntStream.range(0, EVENTS).mapToObj(i -> "{'key':'k" + i % 50 + "','value':1}");
    send("POST", "/events?topic=$", events.toList().toString()).ok(201);
  }

  @AfterEach
  void stop() {
    api.delete("/webhook/" + name + "?force=true");
    lateStatus.complete(204);
    endpoint.stop(0);
  }

  @Tag("merge")
  @ParameterizedTest
  @CsvSource({"null, none, 10", "3, none, 3", "null, key, 10", "null, partition, 2"})
  void sendsEachEventOnceWithinItsLimits(String maxInFlight, String order, int slots) {
    createWebhook(",'max_in_flight':" + maxInFlight + ",'order':'" + order + "'");

    awaitCount("accepted", EVENTS);
    assertThat(deliveries)
        .hasSize(EVENTS)
        .allSatisfy((_, each) -> assertThat(each).containsExactly("1"));
    assertThat(maxRunning.get()).isLessThanOrEqualTo(slots);
    assertThat(order.equals("none") ? 0 : overlapsOfKeys.get()).isZero();
    assertThat(api.get("/webhook/" + name).ok(200).get("logged_attempts").asInt())
        .isEqualTo(EVENTS);
  }

  @Test
  void lastAttemptsThatAreGivenBackBecomeNoDeadLetters() {
    createWebhook(",'max_deliveries':1");

    awaitCount("accepted", EVENTS);
    assertThat(deliveries).hasSize(EVENTS);
    assertThat(deliveries.values()).allMatch(List.of("1")::equals);
  }

  @Test
  void pauseGivesBackTheEventsThatWereTakenAhead() {
    quickRequests = 200;
    createWebhook("");
    await().until(() -> running.get() == 10 && requests.get() == 210);

    send("PATCH", "/webhook/$", "{'paused':true}").ok(200);
    lateStatus.complete(204);

    awaitCount("in_flight", 0);
    assertThat(requests).hasValue(210);
    send("PATCH", "/webhook/$", "{'paused':false}").ok(200);
    awaitCount("accepted", EVENTS);
    assertThat(deliveries.values()).allMatch(List.of("1")::equals);
  }

  @Test
  void throttledEndpointGetsNoEventThatWasTakenAhead() {
    quickRequests = 200;
    createWebhook("");
    await().until(() -> running.get() == 10 && requests.get() == 210);

    lateStatus.complete(429);

    awaitCount("in_flight", 0);
    assertThat(requests).hasValue(210);
    awaitCount("ready", EVENTS - 200);
  }

  @Test
  void hangingEndpointHoldsOnlyTheEventsOfItsRequests() {
    quickRequests = 200;
    createWebhook("");

    await().until(() -> requests.get() == 210);

    awaitCount("accepted", 200);
    awaitCount("in_flight", 10);
  }

  @Test
  void hangingWebhookWithManySlotsLeavesTheOthersTheirs() {
    quickRequests = 0;
    createWebhook(",'max_in_flight':1000");
    await().until(() -> requests.get() == 256);

    try {
      for (String slots : List.of("10", "16")) {
        send("POST", "/webhook", webhook("$-" + slots, ",'max_in_flight':" + slots)).ok(201);
      }

      await().until(() -> requests.get() == 256 + 10 + 16);
    } finally {
      List.of("10", "16")
          .forEach(slots -> api.delete("/webhook/" + name + "-" + slots + "?force=true"));
    }
  }

  private void respond(HttpExchange request) throws IOException {
    var headers = request.getRequestHeaders();
    maxRunning.accumulateAndGet(running.incrementAndGet(), Math::max);
    overlapsOfKeys.addAndGet(runningKeys.add(headers.getFirst("ottla-key")) ? 0 : 1);
    deliveries
        .computeIfAbsent(headers.getFirst("webhook-id"), _ -> new CopyOnWriteArrayList<>())
        .add(headers.getFirst("ottla-delivery"));
    int status = requests.incrementAndGet() <= quickRequests ? 204 : lateStatus.join();
    if (status == 429) {
      request.getResponseHeaders().add("Retry-After", "3600");
    }
    runningKeys.remove(headers.getFirst("ottla-key"));
    running.decrementAndGet();
    request.sendResponseHeaders(status, -1);
    request.close();
  }

  private void createWebhook(String settings) {
    send("POST", "/webhook", webhook("$", settings)).ok(201);
  }

  private String webhook(String webhookName, String settings) {
    return "{'name':'%s','topics':['$'],'from':'earliest','url':'http://127.0.0.1:%d'%s}"
        .formatted(webhookName, endpoint.getAddress().getPort(), settings);
  }

  private void awaitCount(String field, int count) {
    await().until(() -> api.get("/webhook/" + name).ok(200).get(field).asInt() == count);
  }

  private Api.Response send(String method, String path, String body) {
    return api.send(method, path.replace("$", name), body.replace('\'', '"').replace("$", name));
  }
}
