package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.standardwebhooks.Webhook;
import com.standardwebhooks.exceptions.WebhookVerificationException;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ottla.service.webhook.Webhooks;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** End-to-end tests of webhooks. The endpoint holds each request until the test responds to it. */
class WebhooksTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private Api api = deployment.api();
  private final String name = "w-" + UUID.randomUUID();
  private final BlockingQueue<HttpExchange> requests = new LinkedBlockingQueue<>();
  private HttpServer endpoint;

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void startEndpoint() throws IOException {
    endpoint =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 100, "/", requests::add);
    endpoint.start();
    send("POST", "/topic", "{'name':'$','partitions':1}").ok(201);
  }

  @AfterEach
  void stop() {
    deployment.api().delete("/topic/" + name);
    endpoint.stop(0);
  }

  @Test
  void standardWebhooksLibraryVerifiesSignaturesOfOldAndNewSecret() throws Exception {
    publish(1);
    String oldSecret = createWebhook("").get("secret").asString();
    String secret =
        send("PATCH", "/webhook/$", "{'new_secret':true}").ok(200).get("secret").asString();

    send("POST", "/events", "{'topic':'$','key':'ü\\r\\nx: y','value':{'a': 'ä'}}").ok(201);

    HttpExchange request = nextRequest();
    String body = new String(request.getRequestBody().readAllBytes(), UTF_8);
    var headers = request.getRequestHeaders();
    assertThat(body).isEqualTo("{\"a\": \"ä\"}");
    assertThat(request.getRequestURI()).hasToString("/hook?token=hidden");
    assertThat(headers.getFirst("ottla-key")).isEqualTo("%C3%BC%0D%0Ax%3A%20y");
    assertThat(secret).isNotEqualTo(oldSecret);
    new Webhook(secret).verify(body, headers);
    new Webhook(oldSecret).verify(body, headers);
    assertThatThrownBy(() -> new Webhook(secret).verify(body + " ", headers))
        .isInstanceOf(WebhookVerificationException.class);
    respond(request, 204);
    awaitField("accepted", "1");
    assertThat(api.get("/audit").text()).contains("/webhook").doesNotContain("hidden");
    assertThat(api.get("/cluster/c1/backup").text())
        .contains(name)
        .doesNotContain("hidden", secret);
    send("POST", "/queue/$/take", "{}").problem(409, "group_protocol");
  }

  @Test
  void redirectIsNotFollowedAndEventIsRedeliveredWithSameId() throws Exception {
    createWebhook(",'max_deliveries':2");
    publish(1);
    HttpExchange first = nextRequest();
    first.getResponseHeaders().add("Location", "/inside");

    respond(first, 307);

    HttpExchange second = nextRequest();
    assertThat(second.getRequestURI()).isEqualTo(first.getRequestURI());
    assertThat(second.getRequestHeaders().get("webhook-id"))
        .isEqualTo(first.getRequestHeaders().get("webhook-id"));
    respond(second, 500);
    awaitField("dead", "1");
    assertThat(api.get("/queue/" + name + "/dead").text()).contains("status 500");
    send("POST", "/queue/$/redrive", "{}").ok(200);
    respond(nextRequest(), 200);
    awaitField("accepted", "1");
  }

  @Test
  void status410PausesWebhookWithoutLosingEvents() throws Exception {
    createWebhook(",'max_deliveries':1");
    publish(1);

    respond(nextRequest(), 410);

    awaitField("state", "paused");
    awaitField("new", "1");
    send("PATCH", "/webhook/$", "{'paused':false}").ok(200);
    respond(nextRequest(), 200);
    awaitField("accepted", "1");
  }

  @Test
  void hangingAndUnreachableEndpointsKeepTheirEventsAndDoNotBlockOthers() throws Exception {
    try (ServerSocket hanging = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      send(
              "POST",
              "/webhook",
              "{'name':'hangs','topics':['$'],'url':'http://127.0.0.1:"
                  + hanging.getLocalPort()
                  + "'}")
          .ok(201);
      send("POST", "/webhook", "{'name':'refuses','topics':['$'],'url':'http://127.0.0.1:1'}")
          .ok(201);
      createWebhook(",'ordered':true");

      publish(60);

      for (int i = 0; i < 60; i++) {
        HttpExchange request = nextRequest();
        assertThat(request.getRequestBody()).hasContent(Integer.toString(i));
        respond(request, 200);
      }
      awaitField("accepted", "60");
      await()
          .until(() -> api.get("/webhook/refuses").ok(200).get("state").asString().equals("down"));
      for (String webhook : List.of("hangs", "refuses")) {
        JsonNode counts = api.get("/webhook/" + webhook).ok(200);
        assertThat(counts.get("in_flight").asInt()).isLessThanOrEqualTo(10);
        assertThat(counts.get("new").asInt())
            .isGreaterThan(20)
            .isEqualTo(60 - counts.get("in_flight").asInt() - counts.get("retrying").asInt());
      }
    }
  }

  @Test
  void rejectsPrivateAndLinkLocalAddresses() {
    createWebhook("");

    send("POST", "/webhook", "{'name':'x','topics':['$'],'url':'https://169.254.169.254/'}")
        .invalid("url");
    send("PATCH", "/webhook/$", "{'url':'https://10.0.0.1/'}").invalid("url");
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 500})
  void rejectedEventsDoNotDelayLaterEvents(int status) throws Exception {
    createWebhook(",'retry_backoff_ms':0,'max_deliveries':1000");
    publish(41);

    HttpExchange request = nextRequest();
    while (!new String(request.getRequestBody().readAllBytes(), UTF_8).equals("40")) {
      respond(request, status);
      assertThat(field("state")).isEqualTo("sending");
      request = nextRequest();
    }
    respond(request, 200);

    awaitField("accepted", "1");
    assertThat(field("dead")).isEqualTo("0");
  }

  @Test
  void retryAfterDelaysAllEventsWithoutUsingAnAttempt() throws Exception {
    createWebhook(",'max_deliveries':1");
    publish(1);

    throttleForAnHour(nextRequest());

    await().until(() -> field("in_flight"), "0"::equals);
    assertThat(field("dead")).isEqualTo("0");
    assertThat(field("state")).isEqualTo("throttled");
    assertThat(api.get("/metrics").text()).contains(name + "\",state=\"throttled\"} 1");
    publish(3);
    awaitField("new", "4");
    passTestMessage();
    acceptFirstDeliveries(4);
  }

  @Test
  void unavailableEndpointIsProbedWithUntriedEvents() throws Exception {
    createWebhook(",'retry_backoff_ms':0,'max_deliveries':1000");
    publish(1);
    for (int i = 0; i < 20; i++) {
      respond(nextRequest(), 503);
    }
    HttpExchange firstProbe = nextRequest();
    assertThat(field("state")).isEqualTo("down");
    assertThat(api.get("/metrics").text()).contains(name + "\",state=\"down\"} 1");
    publish(1);

    respond(firstProbe, 503);

    acceptFirstDeliveries(1);
    assertThat(field("state")).isEqualTo("sending");
  }

  @Test
  void newUrlEndsThrottling() throws Exception {
    String url = createWebhook("").get("url").asString();
    publish(1);
    throttleForAnHour(nextRequest());
    await().until(() -> field("state"), "throttled"::equals);

    send("PATCH", "/webhook/$", "{'url':'" + url + "2'}").ok(200);

    acceptFirstDeliveries(1);
  }

  @Test
  void eventThatIsAlwaysThrottledIsEventuallyDeadLettered() throws Exception {
    createWebhook(",'max_deliveries':1");
    publish(1);

    respond(nextRequest(), 429);
    respond(nextRequest(), 429);

    awaitField("dead", "1");
  }

  @Test
  @Tag("slow")
  void retryAfterAndTestMessageReachAllNodes(@TempDir Path directory) throws Exception {
    InstantSource clock = InstantSource.system();
    try (var nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock)) {
      nodes.createCluster("c1");
      api = nodes.api(1);
      send("POST", "/topic", "{'name':'$','partitions':6}").ok(201);
      createWebhook("");
      publish(1);

      throttleForAnHour(nextRequest());

      awaitField("new", "1");
      for (int partition = 0; partition < 6; partition++) {
        send("POST", "/events", "{'topic':'$','value':1,'partition':" + partition + "}").ok(201);
      }
      awaitField("new", "7");
      passTestMessage();
      acceptFirstDeliveries(7);
    }
  }

  @Test
  void shutdownWaitsForResponsesToRunningRequests(@TempDir Path directory) throws Exception {
    var server = EmbeddedDeployment.open(directory);
    api = server.api();
    send("POST", "/cluster", "{'name':'c1','num_brokers':1}").ok(201);
    send("POST", "/topic", "{'name':'$','partitions':1}").ok(201);
    createWebhook("");
    publish(1);
    HttpExchange request = nextRequest();
    var shutdown =
        new FutureTask<>(
            () -> {
              server.close();
              return true;
            });
    Thread thread = Thread.ofPlatform().start(shutdown);
    await().until(() -> shutdown.isDone() || isClosingWebhooks(thread));

    respond(request, 200);
    shutdown.get();

    try (var restarted = EmbeddedDeployment.open(directory)) {
      api = restarted.api();
      await()
          .atMost(EmbeddedNodes.TIMEOUT)
          .until(() -> api.get("/webhook/" + name).status() == 200);
      assertThat(field("accepted")).isEqualTo("1");
    }
  }

  private static boolean isClosingWebhooks(Thread thread) {
    return Stream.of(thread.getStackTrace())
        .anyMatch(frame -> frame.getClassName().equals(Webhooks.class.getName()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'value':{'a':1}                                          | application/json
          'value_base64':'Y2Fm6Q=='                                | application/octet-stream
          'value_base64':'MSAy'                                    | text/plain; charset=utf-8
          'value':1,'headers':{'Content-Type':'application/xml'}   | application/xml
          'value':1,'headers':{'content-type':'a/b;\\r\\nx: y'}    | application/json
          """)
  void contentTypeIsThatOfTheEventOrFitsItsValue(String event, String type) throws Exception {
    createWebhook("");

    send("POST", "/events", "{'topic':'$'," + event + "}").ok(201);

    assertThat(nextRequest().getRequestHeaders().get("Content-Type")).containsExactly(type);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/queue/$", "/webhook/$"})
  void defaultRetryPolicyFollowsOrderingAndCustomPolicyStays(String path) {
    assertThat(retryPolicy(createWebhook(",'ordered':true"))).containsExactly(10, 1000, 60_000);
    assertThat(retryPolicy(send("PATCH", path, "{'ordered':false}").ok(200)))
        .containsExactly(40, 1000, 3_600_000);

    send("PATCH", path, "{'retry_backoff_ms':5,'retry_backoff_max_ms':7}").ok(200);
    send("PATCH", path, "{'retry_backoff_ms':8}").invalid("retry_backoff_ms");

    assertThat(retryPolicy(send("PATCH", path, "{'ordered':true}").ok(200)))
        .containsExactly(40, 5, 7);
  }

  private static Stream<Integer> retryPolicy(JsonNode queue) {
    return Stream.of("max_deliveries", "retry_backoff_ms", "retry_backoff_max_ms")
        .map(field -> queue.get(field).asInt());
  }

  private static void throttleForAnHour(HttpExchange request) throws IOException {
    request.getResponseHeaders().add("Retry-After", "3600");
    respond(request, 429);
  }

  /** Sends a test message, checks that no other request precedes it, and accepts it. */
  private void passTestMessage() throws Exception {
    var test = new FutureTask<>(() -> send("POST", "/webhook/$/test", "{}"));
    Thread.startVirtualThread(test);
    HttpExchange request = nextRequest();
    assertThat(request.getRequestBody()).hasContent("{\"type\":\"ottla.test\"}");
    respond(request, 200);
    test.get().ok(200);
  }

  private void acceptFirstDeliveries(int count) throws Exception {
    for (int i = 0; i < count; i++) {
      HttpExchange request = nextRequest();
      assertThat(request.getRequestHeaders().getFirst("ottla-delivery")).isEqualTo("1");
      respond(request, 200);
    }
    awaitField("accepted", Integer.toString(count));
  }

  private String field(String field) {
    return api.get("/webhook/" + name).ok(200).get(field).asString();
  }

  private JsonNode createWebhook(String settings) {
    String url = "http://127.0.0.1:" + endpoint.getAddress().getPort() + "/hook?token=hidden";
    return send(
            "POST", "/webhook", "{'name':'$','topics':['$'],'url':'" + url + "'" + settings + "}")
        .ok(201);
  }

  private void publish(int count) {
    send(
            "POST",
            "/events?topic=$",
            IntStream.range(0, count).mapToObj(i -> "{'value':" + i + "}").toList().toString())
        .ok(201);
  }

  private HttpExchange nextRequest() throws InterruptedException {
    return Objects.requireNonNull(
        requests.poll(1, TimeUnit.MINUTES), "no webhook request received");
  }

  private static void respond(HttpExchange request, int status) throws IOException {
    request.sendResponseHeaders(status, -1);
    request.close();
  }

  private void awaitField(String field, String value) {
    await().atMost(EmbeddedNodes.TIMEOUT).until(() -> field(field), value::equals);
  }

  private Api.Response send(String method, String path, String body) {
    return api.send(method, path.replace("$", name), body.replace('\'', '"').replace("$", name));
  }
}
