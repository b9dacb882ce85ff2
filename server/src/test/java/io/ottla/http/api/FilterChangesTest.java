package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests what a new filter does to the jobs of a queue or webhook, and when it needs force. */
@Tag("merge")
class FilterChangesTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();
  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  /** The path and body of each request to the endpoint. */
  private final List<String> received = new CopyOnWriteArrayList<>();

  private HttpServer endpoint;

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void startEndpoint() throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    endpoint =
        HttpServer.create(
            address,
            100,
            "/",
            request -> {
              received.add(
                  request.getRequestURI()
                      + " "
                      + new String(request.getRequestBody().readAllBytes(), UTF_8));
              request.sendResponseHeaders(204, -1);
              request.close();
            });
    endpoint.start();
  }

  @AfterEach
  void stopEndpoint() {
    endpoint.stop(0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void correctedWebhookNeverSendsTheOtherCustomersEvents(boolean resumesAtOnce) {
    queue
        .send(
            "POST",
            "/webhook",
            "{'name':'$','topics':['$'],'filter':'key == \\'24\\'','order':'key',"
                + url("/a")
                + "}")
        .ok(201);
    queue.send("PATCH", "/webhook/$", "{'paused':true}").ok(200);
    queue.publish("{'key':'24','value':1},{'key':'24','value':2}");
    queue.awaitFields("ready=1 blocked=1");
    String change = "'filter':'key == \\'42\\'','paused':" + !resumesAtOnce + "," + url("/b");

    assertThat(rejection("/webhook/$", "{" + change + "}"))
        .contains("would remove 2 unfinished jobs");
    queue.send("PATCH", "/webhook/$", "{" + change + ",'force':true}").ok(200);
    queue.send("PATCH", "/webhook/$", "{'paused':false}").ok(200);
    queue.publish("{'key':'42','value':3}");

    queue.awaitFields("accepted=1 filtered=2 ready=0 blocked=0");
    assertThat(received).containsExactly("/b 3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "value < 9"})
  void filterThatRemovesUnfinishedJobsNeedsForce(String oldFilter) {
    createQueue(",'filter':'" + oldFilter + "'");
    queue.publish("{'value':1},{'value':1},{'value':1},{'value':1}");
    queue.settleNext("accept");
    queue.settleNext("reject");
    retryLater();
    queue.send("POST", "/queue/$/take", "{'wait_ms':50000,'max_events':1}").ok(200);
    queue.publish("{'value':1,'delay_ms':3600000},{'value':1},{'value':2},{'value':9}");

    assertThat(rejection("/queue/$", "{'filter':'value > 1'}"))
        .contains("would remove 4 unfinished jobs");
    assertThat(queue.get("/queue/$").get("filter").asString("")).isEqualTo(oldFilter);
    queue.send("PATCH", "/queue/$", "{'filter':'value > 1','force':true}").ok(200);

    assertThat(queue.settleNext("accept").asInt()).isEqualTo(2);
    queue.awaitFields("retrying=0 scheduled=0 in_flight=1 dead=1");
  }

  @Test
  void filterThatRemovesNoJobNeedsNoForce() {
    createQueue(",'filter':'value > 1'");
    queue.publish("{'value':2},{'value':0},{'value':3}");
    queue.settleNext("reject");

    for (String filter : List.of("value > 2", "value > 0", "")) {
      queue.send("PATCH", "/queue/$", "{'filter':'" + filter + "'}").ok(200);
    }
  }

  @Test
  void unsetVariableCannotMakeAWebhookSendEveryEvent() {
    String webhook = "{'name':'$','topics':['$']," + url("/a") + ",'filter':'%s'}";
    String manifest =
        "{'yaml':'webhooks: [{name: $, topics: [$], url: http://127.0.0.1:1, filter: \\'\\'}]'}";
    queue.send("POST", "/webhook", webhook.formatted("")).invalid("filter");
    assertThat(queue.send("POST", "/manifest", manifest).problem(400, "invalid_request").toString())
        .contains("filter must not be empty");

    queue.send("POST", "/webhook", webhook.formatted("value == 42")).ok(201);

    assertThat(rejection("/webhook/$", "{'filter':''}")).contains("would send every event");
    assertThat(rejection("/webhook/$", "{'filter':null}")).contains("would send every event");
    queue.send("POST", "/manifest", manifest).problem(409, "data_loss_not_allowed");
    JsonNode changed = queue.send("PATCH", "/webhook/$", "{'filter':'','force':true}").ok(200);
    assertThat(changed.get("previous_filter").asString()).isEqualTo("value == 42");
  }

  @Test
  void backlogThatIsTooLongToCheckNeedsForceOrAConfirmationOfItsSize() {
    createQueue("");
    for (int batch = 0; batch < 51; batch++) {
      queue.publish("{'value':1},".repeat(999) + "{'value':1}");
    }

    assertThat(rejection("/queue/$", "{'filter':'value == 1'}"))
        .contains("not all of them could be checked");
    String change = "{'filter':'value == 2'}";
    assertThat(rejection("/queue/$", change)).containsPattern("remove between \\d+ and 51000 ");

    String outgrown = confirmationOf(change);
    queue.publish("{'value':1}");
    queue
        .send("PATCH", "/queue/$?confirm=" + outgrown, change)
        .problem(409, "data_loss_not_allowed");
    queue.send("PATCH", "/queue/$?confirm=" + confirmationOf(change), change).ok(200);
  }

  private String confirmationOf(String change) {
    return queue
        .send("PATCH", "/queue/$?dry_run=true", change)
        .ok(200)
        .at("/plan/confirmation")
        .asString();
  }

  @Test
  void manifestWhoseFilterRemovesJobsNeedsForce() {
    createQueue("");
    queue.publish("{'value':1},{'value':2}");
    String yaml = "'yaml':'queues: [{name: $, filter: value == 2}]'";

    JsonNode plan = queue.send("POST", "/manifest", "{" + yaml + ",'dry_run':true}").ok(200);
    JsonNode problem =
        queue.send("POST", "/manifest", "{" + yaml + "}").problem(409, "data_loss_not_allowed");
    queue.send("POST", "/manifest", "{" + yaml + ",'force':true}").ok(200);

    assertThat(plan.at("/changes/0/fields/0/data_loss").asBoolean()).isTrue();
    assertThat(problem.get("detail").asString()).contains("would remove 1 unfinished job of");
    assertThat(queue.settleNext("accept").asInt()).isEqualTo(2);
  }

  @Test
  void retryKeepsItsAttemptsItsDueTimeAndItsPlaceInItsKey() {
    createQueue(",'order':'key'");
    queue.publish("{'key':'a','value':1}");
    retryLater();
    queue.publish(
        "{'key':'a','value':0},{'key':'a','value':2},{'key':'b','value':0},{'key':'b','value':3}");
    queue.awaitFields("retrying=1 ready=1 blocked=3");
    JsonNode retry = queue.get("/queue/$/jobs?state=retrying");

    queue.send("PATCH", "/queue/$", "{'filter':'value > 0','force':true}").ok(200);

    assertThat(queue.settleNext("accept").asInt()).isEqualTo(3);
    queue.awaitFields("retrying=1 ready=0 blocked=1 filtered=2");
    assertThat(queue.get("/queue/$/jobs?state=retrying")).isEqualTo(retry);
    queue.send("POST", "/queue/$/reschedule", "{'state':'retrying','delay_ms':0}").ok(200);
    assertThat(queue.settleNext("accept").asInt()).isEqualTo(1);
    assertThat(queue.settleNext("accept").asInt()).isEqualTo(2);
  }

  @Test
  void queueThatIsResumedTogetherWithANewFilterDeliversOnlyItsMatches() {
    createQueue("");
    queue.send("PATCH", "/queue/$", "{'paused':true}").ok(200);
    queue.publish("{'value':1},{'value':2}");

    JsonNode changed =
        queue
            .send("PATCH", "/queue/$", "{'filter':'value == 2','paused':false,'force':true}")
            .ok(200);

    assertThat(changed.get("paused").asBoolean()).isFalse();
    assertThat(queue.settleNext("accept").asInt()).isEqualTo(2);
  }

  @Test
  void newWebhookTakesAMissingFieldForNull() {
    JsonNode created =
        queue
            .send(
                "POST",
                "/webhook",
                "{'name':'$','topics':['$'],'filter':'value.test != true'," + url("/a") + "}")
            .ok(201);

    queue.publish("{'value':{'test':true}},{'value':{}}");

    queue.awaitFields("accepted=1 filtered=1");
    assertThat(received).containsExactly("/a {}");
    assertThat(created.get("strict_filter").asBoolean()).isFalse();
  }

  @Test
  void webhookOfLevel1StaysStrictUntilItGetsAnotherFilter(@TempDir Path data) throws IOException {
    var disk = new SystemDisk();
    var files = DeploymentFiles.open(disk, List.of(data), new ClusterFiles(disk, List.of(data)));
    files.setFeatureLevel(FeatureLevel.V1_0);
    files.reserveClusterNumber(1);
    String filter = "'filter':'value.secret != true'";
    try (var old = EmbeddedDeployment.open(data)) {
      Api api = old.api();
      send(api, "POST", "/cluster", "{'name':'c1','num_brokers':1}").ok(201);
      send(api, "POST", "/topic", "{'name':'t','partitions':1}").ok(201);
      send(api, "POST", "/webhook", "{'name':'w','topics':['t']," + filter + "," + url("/a") + "}")
          .ok(201);
      assertSkipsEventWithoutTheField(api, 1);
      send(api, "POST", "/feature/upgrade", "{'level':2}").ok(200);
    }

    try (var upgraded = EmbeddedDeployment.open(data)) {
      Api api = upgraded.api();
      assertSkipsEventWithoutTheField(api, 2);
      send(api, "PATCH", "/webhook/w", "{" + filter + ",'max_deliveries':3}").ok(200);
      assertSkipsEventWithoutTheField(api, 3);
      JsonNode resent = send(api, "POST", "/webhook/w/resend", "{'since':'earliest'}").ok(200);
      assertThat(resent.get("count").asInt()).isEqualTo(3);
      awaitAccepted(api, 6);

      String exported = api.get("/manifest?with_urls=true").ok(200).get("yaml").asString();
      assertThat(exported).contains("strict_filter: true");
      send(api, "DELETE", "/webhook/w", "").ok(204);
      api.post("/manifest", JsonMapper.shared().writeValueAsString(Map.of("yaml", exported)))
          .ok(200);
      assertSkipsEventWithoutTheField(api, 1);
      send(api, "POST", "/manifest", "{'yaml':'webhooks: [{name: w, strict_filter: false}]'}")
          .problem(400, "invalid_request");

      send(api, "PATCH", "/webhook/w", "{'filter':'!value.secret'}").ok(200);
    }

    try (var restarted = EmbeddedDeployment.open(data)) {
      send(restarted.api(), "POST", "/events?topic=t", "[{'value':{'n':1}}]").ok(201);
      await().until(() -> received.contains("/a {\"n\":1}"));
    }
  }

  private void assertSkipsEventWithoutTheField(Api api, int accepted) {
    send(api, "POST", "/events?topic=t", "[{'value':{}},{'value':{'secret':false}}]").ok(201);
    awaitAccepted(api, accepted);
    JsonNode webhook = api.get("/webhook/w").ok(200);
    assertThat(webhook.get("strict_filter").asBoolean()).isTrue();
    assertThat(webhook.get("dead").asInt()).isZero();
    assertThat(received).containsOnly("/a {\"secret\":false}");
  }

  private static void awaitAccepted(Api api, int count) {
    await().until(() -> api.get("/webhook/w").ok(200).get("accepted").asInt() >= count);
  }

  private static Api.Response send(Api api, String method, String target, String body) {
    return api.send(method, target, body.replace('\'', '"'));
  }

  private String url(String path) {
    return "'restricted':false,'url':'http://127.0.0.1:"
        + endpoint.getAddress().getPort()
        + path
        + "'";
  }

  private void createQueue(String settings) {
    queue
        .send(
            "POST",
            "/queue",
            "{'name':'$','topics':['$'],'lease_ms':3600000,'retry_backoff_ms':3600000,'retry_backoff_max_ms':3600000"
                + settings
                + "}")
        .ok(201);
  }

  private void retryLater() {
    queue.settleNext("release");
  }

  private String rejection(String target, String change) {
    JsonNode problem = queue.send("PATCH", target, change).problem(409, "data_loss_not_allowed");
    assertThat(problem.get("field").asString()).isEqualTo("force");
    return problem.get("detail").asString();
  }
}
