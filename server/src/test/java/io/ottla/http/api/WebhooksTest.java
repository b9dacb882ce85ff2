package io.ottla.http.api;

import static io.ottla.http.api.MetricsPage.awaitProblem;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.standardwebhooks.Webhook;
import com.standardwebhooks.exceptions.WebhookVerificationException;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ottla.service.webhook.Webhooks;
import io.ottla.testkit.HangTimeout;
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

  private static final String SECRET = "whsec_" + "A".repeat(32);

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
    deployment.api().delete("/topic/" + name + "?force=true");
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
    assertThat(request.getRequestURI()).hasToString("/hook?token=t0ken");
    assertThat(headers.getFirst("ottla-key")).isEqualTo("%C3%BC%0D%0Ax%3A%20y");
    assertThat(secret).isNotEqualTo(oldSecret);
    new Webhook(secret).verify(body, headers);
    new Webhook(oldSecret).verify(body, headers);
    assertThatThrownBy(() -> new Webhook(secret).verify(body + " ", headers))
        .isInstanceOf(WebhookVerificationException.class);
    respond(request, 204);
    awaitField("accepted", "1");
    assertThat(api.get("/audit").text()).contains("/webhook").doesNotContain("t0ken");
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
    assertThat(api.get("/queue/" + name + "/jobs?state=dead").text()).contains("status 500");
    send("POST", "/queue/$/redrive", "{'all':true}").ok(200);
    respond(nextRequest(), 200);
    awaitField("accepted", "1");
  }

  @Test
  void rateLimitThrottlesTheQueueButNotTheEndpoint() throws Exception {
    createWebhook(",'rate_limit':{'jobs':1,'per_ms':3600000}");
    publish(2);

    respond(nextRequest(), 200);

    awaitField("accepted", "1");
    awaitField("status", "throttled");
    assertThat(List.of(field("state"), field("ready"))).containsExactly("sending", "1");
    assertThat(requests).isEmpty();
    assertThat(api.get("/webhook?condition=limited").ok(200).get("webhooks")).hasSize(1);
    assertThat(api.get("/webhook?condition=throttled").ok(200).get("webhooks")).isEmpty();
    assertThat(api.get("/metrics").text().lines())
        .anyMatch(line -> line.startsWith("ottla_queue_throttled{cause=\"rate_limit\""));
    send("PATCH", "/webhook/$", "{'rate_limit':null}").ok(200);
    respond(nextRequest(), 200);
    awaitField("accepted", "2");
  }

  @Test
  void status410PausesWebhookWithoutLosingEvents() throws Exception {
    createWebhook(",'max_deliveries':1");
    publish(1);

    respond(nextRequest(), 410);

    awaitField("state", "paused");
    awaitField("ready", "1");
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
      createWebhook(",'order':'partition'");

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
        assertThat(counts.get("ready").asInt())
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
    awaitProblem("throttled", api, name);
    publish(3);
    awaitField("ready", "4");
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
    awaitProblem("endpoint_down", api, name);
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
  @Tag("soak")
  void retryAfterAndTestMessageReachAllNodes(@TempDir Path directory) throws Exception {
    InstantSource clock = InstantSource.system();
    try (var nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock)) {
      nodes.createCluster("c1");
      api = nodes.api(1);
      send("POST", "/topic", "{'name':'$','partitions':6}").ok(201);
      createWebhook("");
      publish(1);

      throttleForAnHour(nextRequest());

      awaitField("ready", "1");
      for (int partition = 0; partition < 6; partition++) {
        send("POST", "/events", "{'topic':'$','value':1,'partition':" + partition + "}").ok(201);
      }
      awaitField("ready", "7");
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
        new FutureTask<>(() -> {
          server.close();
          return true;
        });
    Thread thread = Thread.ofPlatform().start(shutdown);
    await().until(() -> shutdown.isDone() || isClosingWebhooks(thread));

    respond(request, 200);
    shutdown.get();

    try (var restarted = EmbeddedDeployment.open(directory)) {
      api = restarted.api();
      await().until(() -> api.get("/webhook/" + name).status() == 200);
      assertThat(field("accepted")).isEqualTo("1");
      assertThat(attempts("offset=0").findValuesAsString("status")).containsExactly("200");
      await().until(() -> api.get("/metrics").text().contains("\nottla_webhooks_active 0"));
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
  void orderChoosesTheDefaultRetryPolicyOnlyAtCreation(String path) {
    assertThat(retryPolicy(createWebhook(",'order':'partition'")))
        .containsExactly(10, 1000, 60_000);
    assertThat(retryPolicy(send("PATCH", path, "{'order':'none'}").ok(200)))
        .containsExactly(10, 1000, 60_000);

    send("PATCH", path, "{'retry_backoff_ms':5,'retry_backoff_max_ms':7}").ok(200);
    send("PATCH", path, "{'retry_backoff_ms':8}").invalid("retry_backoff_ms");

    assertThat(retryPolicy(send("PATCH", path, "{'order':'partition'}").ok(200)))
        .containsExactly(10, 5, 7);
  }

  @Test
  void givenSecretAndHeadersAreSentButNeverLogged() throws Exception {
    createWebhook(",'secret':'%s','headers':{'Authorization':'Bearer s3cr3t'}".formatted(SECRET));
    send("PATCH", "/queue/$", "{'secrte':'s3cr3t'}").invalid("secrte");

    publish(1);

    var headers = nextRequest().getRequestHeaders();
    new Webhook(SECRET).verify("0", headers);
    assertThat(headers.get("Authorization")).containsExactly("Bearer s3cr3t");
    assertThat(api.get("/audit").text()).doesNotContain("s3cr3t", SECRET);
    assertThat(send("PATCH", "/webhook/$", "{'headers':{}}").ok(200).get("headers")).isEmpty();
  }

  @Test
  void auditEntryNamesTheWebhookAndKeepsSpaces() {
    send("POST", "/webhook", "{'name': '$ a', 'topics': ['$'], 'url': 'http://127.0.0.1:1'}")
        .ok(201);

    assertThat(api.get("/audit").ok(200).findValuesAsString("resource")).contains(name + " a");
  }

  @Test
  void repeatedRotationKeepsTheSecretOfTheEndpoint() throws Exception {
    String installed = createWebhook("").get("secret").asString();

    for (int i = 0; i < 6; i++) {
      send("PATCH", "/webhook/$", "{'new_secret':true}").ok(200);
    }

    publish(1);
    var headers = nextRequest().getRequestHeaders();
    new Webhook(installed).verify("0", headers);
    new Webhook(field("secret")).verify("0", headers);
  }

  @Test
  void invalidSettingsAreRejected() {
    createWebhook("");

    for (String setting :
        List.of(
            "'secret':'whsec_c2hvcnQ='",
            "'new_secret':true,'secret':'" + SECRET + "'",
            "'headers':{'Host':'internal'}",
            "'headers':{'a':'b\\r\\nc: d'}",
            "'headers':{'a':'1','A':'2'}",
            "'headers':{'a':null}",
            "'forward_headers':['webhook-id']",
            "'ca_certificate':'text'")) {
      send("PATCH", "/webhook/$", "{" + setting + "}").invalid(setting.split("'", -1)[1]);
    }
    send("PATCH", "/webhook/$", "{'url':'http://localhost:1'}").invalid("url");
    send("PATCH", "/webhook/$", "{'url':'http://localhost:1','restricted':false}").ok(200);
    send("PATCH", "/webhook/$", "{'restricted':true}").invalid("url");
  }

  @Test
  void requestHasTheIdTraceContextAndCloudEventAttributesOfItsEvent() throws Exception {
    createWebhook("");
    String traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

    send(
            "POST",
            "/events",
            """
            {'topic':'$','id':'order 1','value':1,'headers':{'traceparent':'%s',
             'tracestate':'a=1, b=2','ce_source':'/shop:1','ce_subject':'Euro €','internal':'x'}}
            """
                .formatted(traceparent))
        .ok(201);

    var headers = nextRequest().getRequestHeaders();
    assertThat(
            Stream.of("ottla-id", "traceparent", "tracestate", "ce-source", "ce-subject")
                .map(headers::getFirst))
        .containsExactly("order%201", traceparent, "a=1, b=2", "/shop:1", "Euro %E2%82%AC");
    assertThat(headers.get("internal")).isNull();
  }

  @Test
  void forwardedHeaderNeitherInjectsLinesNorReplacesAConfiguredOne() throws Exception {
    createWebhook(",'forward_headers':['Type','key'],'headers':{'Key':'configured'}");

    send("POST", "/events", "{'topic':'$','value':1,'headers':{'type':'a\\r\\nb: c','key':'x'}}")
        .ok(201);

    var headers = nextRequest().getRequestHeaders();
    assertThat(headers.get("type")).containsExactly("a%0D%0Ab: c");
    assertThat(headers.get("key")).containsExactly("configured");
  }

  @Test
  void eventWhoseHeadersDoNotFitBecomesADeadLetter() throws Exception {
    createWebhook(",'forward_headers':['a','b']");
    String large = "x".repeat(9_000);
    String event = "{'topic':'$','value':1,'headers':{'a':'%s','%s':'%s'}}";

    send("POST", "/events", event.formatted(large, "b", large)).ok(201);
    send("POST", "/events", event.formatted("small", "internal", large + large)).ok(201);

    assertThat(nextRequest().getRequestHeaders().get("a")).containsExactly("small");
    awaitField("dead", "1");
    assertThat(send("GET", "/queue/$/jobs?state=dead", "").text()).contains("headers exceed");
  }

  @Test
  void attemptLogHasTheEventAndTheStartOfTheResponse() throws Exception {
    createWebhook(",'retry_backoff_ms':0");
    send("POST", "/events", "{'topic':'$','id':'order-1','value':1}").ok(201);
    HttpExchange request = nextRequest();

    request.sendResponseHeaders(400, 0);
    request.getResponseBody().write("unknown customer".getBytes(UTF_8));
    request.close();
    respond(nextRequest(), 204);

    awaitField("accepted", "1");
    assertThat(field("success_rate")).isEqualTo("0.5");
    JsonNode firstPage = attempts("limit=1&id=order-1");
    assertThat(firstPage.findValuesAsString("status")).containsExactly("204");
    JsonNode secondPage = attempts("limit=1&cursor=" + firstPage.get("next_cursor").asString());
    assertThat(secondPage).isEqualTo(attempts("outcome=failed&partition=0&offset=0"));
    assertThat(secondPage.findValuesAsString("response")).containsExactly("unknown customer");
    assertThat("msg_" + secondPage.findValue("uid").asString())
        .isEqualTo(request.getRequestHeaders().getFirst("webhook-id"));
    assertThat(attempts("id=order-2").get("attempts")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"'none'", "'partition'", "'key'"})
  void finishedEventIsResentOnceWithTheSameId(String order) throws Exception {
    createWebhook(",'max_deliveries':1,'order':" + order);
    publish(1);
    HttpExchange first = nextRequest();
    assertThat(resend("'offset':0")).containsExactly(0, 1);
    respond(first, 500);
    awaitField("dead", "1");

    for (String accepted : List.of("1", "2")) {
      assertThat(resend("'offset':0")).containsExactly(1, 0);
      assertThat(resend("'offset':0")).containsExactly(0, 1);
      HttpExchange repeated = nextRequest();
      assertThat(repeated.getRequestHeaders().get("webhook-id"))
          .isEqualTo(first.getRequestHeaders().get("webhook-id"));
      respond(repeated, 200);
      awaitField("accepted", accepted);
    }

    assertThat(field("dead")).isEqualTo("0");
    send("POST", "/webhook/$/resend", "{'offset':1}").invalid("offset");
  }

  @Test
  void resendSelectsByFilterAndByTimestampsInAnyOrder() throws Exception {
    long baseMs = System.currentTimeMillis() - 1000;
    for (int time : List.of(0, 1, 9, 2, 3, 4)) {
      send(
              "POST",
              "/events",
              "{'topic':'$','key':'k','value':%s,'timestamp':%s}".formatted(time, baseMs + time))
          .ok(201);
    }
    createWebhook(",'filter':'value != 2','order':'key'");

    send("POST", "/webhook/$/resend", "{'offset':3}").invalid("offset");
    assertThat(resend("'since':%s,'until':%s".formatted(baseMs + 1, baseMs + 4)))
        .containsExactly(2, 0);

    for (String value : List.of("1", "3")) {
      HttpExchange request = nextRequest();
      assertThat(request.getRequestBody()).hasContent(value);
      respond(request, 200);
    }
    awaitField("accepted", "2");
  }

  @Test
  void largeRangeIsResentInPages() {
    send("PATCH", "/topic/$", "{'partitions':2}").ok(200);
    publish(2500);
    createWebhook("");
    send("PATCH", "/webhook/$", "{'paused':true}").ok(200);

    assertThat(resend("'since':'earliest'")).containsExactly(2500, 0);

    assertThat(field("ready")).isEqualTo("2500");
    send("POST", "/webhook/$/resend", "{'since':0,'cursor':'1-1'}").invalid("cursor");
    send("POST", "/webhook/$/resend", "{'since':0,'until':null}").invalid("until");
  }

  @Test
  void listIsSearchedAndPaged() {
    for (String suffix : List.of("c", "a", "b")) {
      send(
              "POST",
              "/webhook",
              "{'name':'$%s','topics':['$'],'url':'http://127.0.0.1:1'}".formatted(suffix))
          .ok(201);
    }
    send("PATCH", "/webhook/$b", "{'paused':true}").ok(200);
    String path = "/webhook?limit=1&state=sending&search=" + name;

    JsonNode first = api.get(path).ok(200);
    JsonNode second = api.get(path + "&cursor=" + first.get("next_cursor").asString()).ok(200);

    assertThat(first.findValuesAsString("name")).containsExactly(name + "a");
    assertThat(second.findValuesAsString("name")).containsExactly(name + "c");
    assertThat(second.get("next_cursor").isNull()).isTrue();
    assertThat(second.get("total").asInt()).isEqualTo(2);
    assertThat(second.at("/states/paused").asInt()).isOne();
  }

  @Test
  void deletingABlockingEventWakesTheSender() throws Exception {
    createWebhook(",'order':'partition'");
    send("POST", "/events?topic=$", "[{'value':0,'delay_ms':600000},{'value':1}]").ok(201);

    api.delete("/topic/" + name + "/events?force=true&partition=0&before=1").ok(200);

    assertThat(nextRequest().getRequestBody()).hasContent("1");
  }

  @Test
  @Tag("soak")
  void attemptLogAndDeliverySurviveALostNode(@TempDir Path directory) throws Exception {
    InstantSource clock = InstantSource.system();
    try (var nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock)) {
      nodes.createCluster("c1");
      api = nodes.api(1);
      send("POST", "/topic", "{'name':'$','partitions':3}").ok(201);
      createWebhook(",'filter':'value == 1'");
      for (int partition = 0; partition < 3; partition++) {
        send("POST", "/events", "{'topic':'$','value':1,'partition':" + partition + "}").ok(201);
      }
      acceptFirstDeliveries(3);
      JsonNode logged = attempts("limit=3");

      nodes.stop(3);

      await().until(() -> api.get("/webhook").status() == 200);
      assertThat(attempts("limit=3")).isEqualTo(logged);
      assertThat(resend("'since':0")).containsExactly(3, 0);
      for (int i = 0; i < 3; i++) {
        respond(nextRequest(), 200);
      }
      awaitField("logged_attempts", "6");
    }
  }

  private JsonNode attempts(String query) {
    return api.get("/webhook/" + name + "/attempts?" + query).ok(200);
  }

  /** Follows all pages, and returns the numbers of resent and of pending events. */
  private int[] resend(String selection) {
    int[] totals = new int[2];
    String cursor = "null";
    do {
      JsonNode page =
          send("POST", "/webhook/$/resend", "{%s,'cursor':%s}".formatted(selection, cursor))
              .ok(200);
      totals[0] += page.get("count").asInt();
      totals[1] += page.get("pending").asInt();
      cursor = page.get("next_cursor").toString();
    } while (!cursor.equals("null"));
    return totals;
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
    String url = "http://127.0.0.1:" + endpoint.getAddress().getPort() + "/hook?token=t0ken";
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
        requests.poll(HangTimeout.SECONDS, TimeUnit.SECONDS), "no webhook request received");
  }

  private static void respond(HttpExchange request, int status) throws IOException {
    request.sendResponseHeaders(status, -1);
    request.close();
  }

  private void awaitField(String field, String value) {
    await().until(() -> field(field), value::equals);
  }

  private Api.Response send(String method, String path, String body) {
    return api.send(method, path.replace("$", name), body.replace('\'', '"').replace("$", name));
  }
}
