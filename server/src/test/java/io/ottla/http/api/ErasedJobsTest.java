package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Erases keys of topics with queues. For the JSON literals, see {@link QueueFixture}. */
@Tag("merge")
class ErasedJobsTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  @Test
  void jobsInEveryStateNeedForceAndAreCancelledAtOnce() {
    createQueue("");
    publish("ann", "ann", "ann", "ann", "bob", "ann");
    queue.publish("{'key':'ann','value':6,'delay_ms':3600000}");
    queue.settleNext("accept");
    post("ack", "'reject':" + take() + ",'reason':'quotes ann'");
    post("ack", "'release':" + take() + ",'reason':'quotes ann','delay_ms':3600000");
    JsonNode lease = take();

    Api.Response rejection = queue.send("POST", "/topic/$/erasures", "{'keys':['ann']}");
    rejection.problem(409, "data_loss_not_allowed");
    assertThat(rejection.text())
        .contains("4 unfinished jobs of " + queue.name(), "1 dead letter of " + queue.name());
    JsonNode erasure = erase(",'force':true");

    assertThat(erasure.get("cancelled_jobs").asInt()).isEqualTo(5);
    assertThat(post("ack", "'renew':" + lease).get("lost")).containsExactly(lease);
    post("ack", "'reject':" + lease + ",'reason':'quotes ann'");
    assertThat(valuesOf(post("take", "'max_events':9"))).containsExactly(4);
    awaitCompletion(erasure);
    queue.awaitFields("cancelled=5 ready=0 scheduled=0 retrying=0 dead=0 aborted=0 in_flight=1");
    assertThat(queue.get("/queue/$").toString()).doesNotContain("quotes ann");
    queue
        .send("GET", "/queue/$/jobs?topic=$&partition=0&offset=0", "")
        .problem(404, "job_not_found");
  }

  @Test
  void laterJobOfAnErasedKeyIsNotBlocked() {
    createQueue(",'order':'key'");
    publish("ann", "ann");
    take();

    awaitCompletion(erase(",'force':true"));
    queue.publish("{'key':'ann','value':2}");

    assertThat(queue.settleNext("accept").asInt()).isEqualTo(2);
    queue.awaitFields("cancelled=2 accepted=1 blocked=0 in_flight=0 filtered=0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ",'order':'partition'", ",'order':'key'", ",'filter':'value >= 0'"})
  void laterQueuePassesOverErasedOffsets(String settings) {
    publish("ann", "bob", "ann", "ann", "cy", "ann");
    publish("ann");
    awaitCompletion(erase(""));

    createQueue(",'max_deliveries':1" + settings);

    await().until(() -> valuesOf(queue.get("/queue/$/jobs?all=true")), List.of(1, 4)::equals);
    assertThat(queue.settleNext("accept").asInt()).isEqualTo(1);
    assertThat(queue.settleNext("accept").asInt()).isEqualTo(4);
    queue.publish("{'key':'ann','value':7}");
    assertThat(queue.settleNext("accept").asInt()).isEqualTo(7);
    queue.awaitFields("accepted=3 ready=0 in_flight=0 retrying=0 dead=0");
  }

  @Test
  void webhookForgetsAttemptsAndLogsNoLateResponse() throws Exception {
    BlockingQueue<HttpExchange> requests = new LinkedBlockingQueue<>();
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    HttpServer endpoint = HttpServer.create(address, 100, "/", requests::add);
    endpoint.start();
    try {
      String url = "http://127.0.0.1:" + endpoint.getAddress().getPort();
      queue.send("POST", "/webhook", "{'name':'$','topics':['$'],'url':'" + url + "'}").ok(201);
      publish("ann");
      respond(requests.poll(HangTimeout.SECONDS, TimeUnit.SECONDS), "quotes ann");
      queue.awaitFields("accepted=1");
      publish("ann");
      HttpExchange late = requests.poll(HangTimeout.SECONDS, TimeUnit.SECONDS);

      awaitCompletion(erase(",'force':true"));
      respond(late, "quotes ann");
      publish("bob");
      respond(requests.poll(HangTimeout.SECONDS, TimeUnit.SECONDS), "quotes bob");
      queue.awaitFields("accepted=2 cancelled=1");

      assertThat(queue.get("/webhook/$/attempts").toString())
          .contains("quotes bob")
          .doesNotContain("quotes ann");
      JsonNode resent = queue.send("POST", "/webhook/$/resend", "{'since':'earliest'}").ok(200);
      assertThat(resent.get("count").asInt()).isOne();
    } finally {
      queue.send("DELETE", "/webhook/$?force=true", "");
      endpoint.stop(0);
    }
  }

  private static void respond(HttpExchange request, String body) throws IOException {
    try (request) {
      request.sendResponseHeaders(200, body.length());
      request.getResponseBody().write(body.getBytes(UTF_8));
    }
  }

  private void createQueue(String settings) {
    queue
        .send("POST", "/queue", "{'name':'$','topics':['$'],'lease_ms':600000" + settings + "}")
        .ok(201);
  }

  /** Publishes one batch of events whose values are their indexes. */
  private void publish(String... keys) {
    queue.publish(
        IntStream.range(0, keys.length)
            .mapToObj(i -> "{'key':'" + keys[i] + "','value':" + i + "}")
            .collect(Collectors.joining(",")));
  }

  private JsonNode erase(String fields) {
    return queue.send("POST", "/topic/$/erasures", "{'keys':['ann']" + fields + "}").ok(202);
  }

  private void awaitCompletion(JsonNode erasure) {
    String path = "/topic/$/erasures/" + erasure.get("id").asString();
    await().until(() -> queue.get(path).get("state").asString(), "completed"::equals);
  }

  private JsonNode take() {
    return post("take", "'wait_ms':50000").get("lease");
  }

  private JsonNode post(String action, String fields) {
    return queue.send("POST", "/queue/$/" + action, "{" + fields + "}").ok(200);
  }

  private static List<Integer> valuesOf(JsonNode response) {
    List<Integer> values = new ArrayList<>();
    response.get("events").forEach(event -> values.add(event.get("value").asInt()));
    return values;
  }
}
