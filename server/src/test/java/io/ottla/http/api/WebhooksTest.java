package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.standardwebhooks.Webhook;
import com.standardwebhooks.exceptions.WebhookVerificationException;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** End-to-end tests of webhooks. The endpoint holds each request until the test responds to it. */
class WebhooksTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private final Api api = deployment.api();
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
    api.delete("/topic/" + name);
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
            .isEqualTo(60 - counts.get("in_flight").asInt() - counts.get("waiting").asInt());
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
    await()
        .atMost(EmbeddedNodes.TIMEOUT)
        .until(() -> api.get("/webhook/" + name).ok(200).get(field).asString(), value::equals);
  }

  private Api.Response send(String method, String path, String body) {
    return api.send(method, path.replace("$", name), body.replace('\'', '"').replace("$", name));
  }
}
