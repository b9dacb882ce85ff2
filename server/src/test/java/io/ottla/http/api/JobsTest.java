package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests listing and changing jobs. In requests, {@code '} stands for a double quote and {@code $}
 * for the name of the test's topic and queue.
 */
class JobsTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final String IN_AN_HOUR = ",'delay_ms':3600000";

  private final String name = "j-" + UUID.randomUUID();
  private final Api api = deployment.api();

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @ParameterizedTest
  @ValueSource(strings = {"discard", "redrive"})
  void deadLettersAreSettledOnlyAsSelected(String action) {
    create("");
    for (String id : List.of("a", "b", "c", "d")) {
      publish(id, "");
      post("ack", "'reject':" + take(id)).ok(200);
    }

    for (String fields :
        List.of(
            "",
            "'all':false",
            "'all':null",
            "'events':null",
            "'events':[]",
            "'id':null",
            "'id':''",
            "'topic':'$'",
            "'topic':'$','partition':0,'offset':null",
            "'id':'a','topic':null",
            "'id':'a','all':true",
            "'topic':'$','all':true")) {
      post(action, fields).problem(400, "invalid_request");
    }
    assertThat(list("dead")).containsExactly("a", "b", "c", "d");
    post(action, "'id':'b'").ok(200);
    post(action, "'topic':'$','partition':0,'offset':2").ok(200);
    assertThat(list("dead")).containsExactly("a", "d");
    assertThat(post(action, "'all':true").ok(200).get("count").asInt()).isEqualTo(2);
  }

  @Test
  void eventsAreDeletedOnlyAsSelected() {
    create("");
    publish("a", "");

    for (String query :
        List.of(
            "",
            "?partition=0",
            "?partition=0&before=",
            "?all=false",
            "?partition=0&before=1&all=true")) {
      api.delete("/topic/" + name + "/events" + query).invalid("before");
    }
    send("DELETE", "/topic/$/events?all=true", "{'partition':1}").problem(400, "bad_request");
    send("DELETE", "/queue/$", "{}").problem(400, "bad_request");

    assertThat(list("ready")).containsExactly("a");
  }

  @Test
  void listingContinuesAtTheSameJobAfterTheQueueGainsATopic() {
    create("");
    List.of("a", "b").forEach(id -> publish(id, ""));
    String cursor = get("/jobs?state=ready&limit=1").ok(200).get("next_cursor").asString();

    send("POST", "/topic", "{'name':'a-$'}").ok(201);
    send("PATCH", "/queue/$", "{'topics':['a-$','$']}").ok(200);

    assertThat(get("/jobs?state=ready&cursor=" + cursor).ok(200).findValuesAsString("value"))
        .containsExactly("b");
  }

  @Test
  void jobsWithOneIdAreListedInPages() {
    create("");
    publishUndeduplicated("a", 0);
    publishUndeduplicated("a", 0);

    String cursor = get("/jobs?id=a&limit=1").ok(200).get("next_cursor").asString();
    JsonNode last = get("/jobs?id=a&cursor=" + cursor).ok(200);

    assertThat(last.findValuesAsString("offset")).containsExactly("1");
    assertThat(last.get("next_cursor").isNull()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ",'order':'partition'", ",'order':'key'", ",'filter':'value != 0'"})
  void remindersCanBeCancelledRescheduledAndRunById(String settings) {
    create(settings);
    for (String id : List.of("cancel", "run", "move")) {
      publish(id, IN_AN_HOUR);
    }
    long dueMs = deployment.clusterTimeMs() + 7_200_000;

    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(post("cancel", "'id':'cancel'").ok(200).get("jobs")).hasSize(1);
      post("reschedule", "'id':'run','delay_ms':0").ok(200);
      post("reschedule", "'id':'move','due_at':'" + Instant.ofEpochMilli(dueMs) + "'").ok(200);
    }

    post("ack", "'release':" + take("run") + ",'delay_ms':0").ok(200);
    post("ack", "'accept':" + take("run")).ok(200);
    assertThat(job("id=move").get("due_at").asString())
        .isEqualTo(Instant.ofEpochMilli(dueMs).toString());
    await().until(() -> list("scheduled").equals(List.of("move")));
    assertThat(job("id=cancel").get("state").asString()).isEqualTo("cancelled");
    assertThat(get("").ok(200).get("cancelled").asInt()).isOne();
    post("cancel", "'id':'run'").problem(404, "job_not_found");
    post("reschedule", "'id':'cancel','delay_ms':0").problem(404, "job_not_found");
  }

  @Test
  void anIdSelectsAllItsJobsOutsideTheDeduplicationWindow() {
    create("");
    post("cancel", "'id':'old'").problem(404, "job_not_found");
    for (int i = 0; i < 3; i++) {
      publishUndeduplicated("old", i % 2);
    }
    publish("other", "");

    assertThat(post("cancel", "'id':'old'").ok(200).get("jobs")).hasSize(3);

    assertThat(list("ready")).containsExactly("other");
    take("other");
  }

  @Test
  void aDeadLetterDoesNotPreventReschedulingANewerJobWithItsId() {
    create("");
    publishUndeduplicated("daily", 0);
    post("ack", "'reject':" + take("daily")).ok(200);
    publishUndeduplicated("daily", 0);

    JsonNode response = post("reschedule", "'id':'daily'" + IN_AN_HOUR).ok(200);

    assertThat(response.findValuesAsString("offset")).containsExactly("1");
    assertThat(list("scheduled")).containsExactly("daily");
  }

  @Test
  void aJobInFlightDoesNotPreventCancellingOthersWithItsId() {
    create("");
    publishUndeduplicated("daily", 0);
    take("daily");
    publishUndeduplicated("daily", 0);

    post("cancel", "'id':'daily'").problem(409, "job_not_waiting");

    assertThat(list("ready")).isEmpty();
  }

  @Test
  void anEventThatTheFilterExcludesIsNotAJob() {
    create(",'filter':'size(key) == 1'");
    publish("foreign", "");
    publish("a", "");
    take("a");

    get("/jobs?topic=$&partition=0&offset=0").problem(404, "job_not_found");
  }

  @Test
  void anOutcomeIsFoundByIdAndByPosition() {
    create("");
    publish("succeeded", "");
    post("ack", "'accept':" + take("succeeded")).ok(200);
    publish("discarded", "");
    post("ack", "'reject':" + take("discarded")).ok(200);
    assertThat(job("id=discarded").has("outcome")).isFalse();
    post("discard", "'all':true").ok(200);
    publish("cancelled", "");
    post("cancel", "'id':'cancelled'").ok(200);

    List<String> outcomes = List.of("succeeded", "discarded", "cancelled");
    for (int offset = 0; offset < outcomes.size(); offset++) {
      assertThat(outcomesOf("id=" + outcomes.get(offset)))
          .isEqualTo(outcomesOf("topic=$&partition=0&offset=" + offset))
          .containsExactly(outcomes.get(offset));
    }
    get("/jobs?id=absent").problem(404, "job_not_found");
  }

  @Test
  void anIdSelectsOnlyItsLatestFinishedJob() {
    create("");
    publishUndeduplicated("daily", 0);
    post("cancel", "'id':'daily'").ok(200);
    for (int i = 0; i < 2; i++) {
      publishUndeduplicated("daily", 0);
      post("ack", "'accept':" + take("daily")).ok(200);
    }
    send(
            "POST",
            "/events?topic=$",
            "[" + "{'value':1,'partition':0},".repeat(2500) + "{'value':1}]")
        .ok(201);

    assertThat(outcomesOf("id=daily")).containsExactly("cancelled", "succeeded");
    assertThat(get("/jobs?id=daily").ok(200).findValuesAsString("offset"))
        .containsExactly("0", "2");
  }

  @Test
  void anEventBeforeTheStartOfARecreatedQueueIsNotItsJob() {
    create("");
    publish("a", "");
    post("ack", "'accept':" + take("a")).ok(200);

    send("DELETE", "/queue/$", "").ok(204);
    send("POST", "/queue", "{'name':'$','topics':['$'],'from':'latest'}").ok(201);

    get("/jobs?id=a").problem(404, "job_not_found");
    get("/jobs?topic=$&partition=0&offset=0").problem(404, "job_not_found");
  }

  @Test
  void anEventThatAnEarlierFilterSkippedHasNotSucceeded() {
    create(",'filter':'size(key) == 1'");
    publish("skipped", "");
    publish("a", "");
    post("ack", "'accept':" + take("a")).ok(200);
    assertThat(outcomesOf("id=a")).containsExactly("succeeded");
    get("/jobs?id=skipped").problem(404, "job_not_found");

    send("PATCH", "/queue/$", "{'filter':null}").ok(200);
    await().until(() -> get("/jobs?id=skipped").text().contains("outcome"));

    assertThat(outcomesOf("id=skipped")).containsExactly("unknown");
    post("resend", "'since':0,'except_filter':'size(key) == 1'").ok(200);
    post("ack", "'accept':" + take("skipped")).ok(200);
    assertThat(outcomesOf("id=skipped")).containsExactly("succeeded");
  }

  @Test
  void aSkippedEventHasNotSucceededOnceItsSchemaIsDeleted() {
    String subject = "/registry/c1/subjects/$-key";
    int schemaId =
        send("POST", subject + "/versions", "{'schema':'\\'string\\''}").ok(200).get("id").asInt();
    create(",'filter':'key != \\'test\\''");
    var key = ByteBuffer.allocate(10).put((byte) 0).putInt(schemaId).put("\10test".getBytes(UTF_8));
    String keyField = "'key_base64':'" + Base64.getEncoder().encodeToString(key.array()) + "'";
    send("POST", "/events?topic=$", "{'id':'skipped','value':1,'partition':0," + keyField + "}")
        .ok(201);
    publish("a", "");
    post("ack", "'accept':" + take("a")).ok(200);
    get("/jobs?id=skipped").problem(404, "job_not_found");

    send("DELETE", subject, "").ok(200);
    send("DELETE", subject + "?permanent=true", "").ok(200);

    assertThat(outcomesOf("id=skipped")).containsExactly("unknown");
    assertThat(outcomesOf("id=a")).containsExactly("succeeded");
  }

  /** If it were skipped, it would look like a success once its schema is registered. */
  @Test
  void anEventWithAnUnknownSchemaIsADeadLetterAlsoIfTheRegistryWasNeverUsed() {
    create(",'filter':'key == \\'a\\' || value.cents > 5'");
    // Schema id 1, and {"cents":9}.
    String framed = "{'id':'framed','value_base64':'AAAAAAF7ImNlbnRzIjo5fQ==','partition':0}";
    send("POST", "/events?topic=$", framed).ok(201);
    publish("a", "");
    take("a");

    assertThat(job("id=framed").get("state").asString()).isEqualTo("dead");
  }

  @Test
  void aDeletedEventIsNotAJob() {
    create("");
    publish("a", "");
    post("ack", "'accept':" + take("a")).ok(200);
    String position = "topic=$&partition=0&offset=0";
    assertThat(job(position).get("state").asString()).isEqualTo("finished");

    send("DELETE", "/topic/$/events?force=true&all=true", "").ok(200);

    get("/jobs?" + position).problem(404, "job_not_found");
  }

  @Test
  void anIdleWebhookSendsAJobThatIsMadeDueAndFindsItAgainAfterAResend() {
    send("POST", "/topic", "{'name':'$','partitions':1}").ok(201);
    String webhook = "{'name':'$','topics':['$'],'url':'http://127.0.0.1:1','max_deliveries':1}";
    send("POST", "/webhook", webhook).ok(201);
    publish("a", IN_AN_HOUR);
    publish("b", IN_AN_HOUR);

    post("reschedule", "'topic':'$','partition':0,'offset':0,'delay_ms':0").ok(200);

    await().until(() -> list("dead").equals(List.of("a")));
    send("POST", "/queue/$/discard", "{'all':true}").ok(200);
    assertThat(job("id=a").get("outcome").asString()).isEqualTo("discarded");
    send("POST", "/webhook/$/resend", "{'partition':0,'offset':0}").ok(200);
    assertThat(job("id=a").get("offset").asInt()).isZero();
  }

  @Test
  void jobsAreListedByStateWithTheirLastErrorAndHistory() {
    create("");
    publish("retrying", "");
    post("ack", "'release':" + take("retrying") + ",'reason':'timeout'" + IN_AN_HOUR).ok(200);
    publish("dead", "");
    post("ack", "'reject':" + take("dead") + ",'reason':'invalid'").ok(200);
    publish("in_flight", "");
    take("in_flight");
    publish("scheduled", IN_AN_HOUR);
    publish("a", "");
    publish("b", "");
    send("POST", "/events?topic=$", "{'value':'c','partition':1}").ok(201);

    for (String state : List.of("retrying", "dead", "in_flight", "scheduled")) {
      assertThat(list(state)).containsExactly(state);
    }
    assertThat(list("ready")).containsExactly("a", "b", "c");
    assertThat(job("id=retrying").toString())
        .contains("\"key\":\"retrying\"", "\"delivery\":1", "\"last_error\":\"timeout\"");
    assertThat(job("id=in_flight").get("lease_expires_at").isString()).isTrue();
    post("cancel", "'id':'in_flight'").problem(409, "job_not_waiting");
    post("reschedule", "'id':'dead','delay_ms':0").problem(409, "job_not_waiting");
    post("redrive", "'all':true").ok(200);
    post("cancel", "'topic':'$','partition':0,'offset':1").ok(200);
    assertThat(job("topic=$&partition=0&offset=1").get("history").findValuesAsString("type"))
        .containsExactly("failed", "dead_lettered", "redriven", "cancelled");
  }

  @Test
  void postponingWithoutDelayYieldsToAnAcceptOfTheSameEvent() {
    create(",'max_deliveries':1");
    publish("a", "");
    post("ack", "'postpone':" + take("a")).ok(200);
    var lease = take("a");

    post("ack", "'postpone':" + lease + ",'accept':" + lease).ok(200);

    assertThat(List.of("ready", "in_flight", "dead")).allMatch(state -> list(state).isEmpty());
  }

  @Test
  void postponingUsesNoAttempt() {
    create(",'max_deliveries':1");
    publish("a", "");
    for (int i = 0; i < 5; i++) {
      post("ack", "'postpone':" + take("a") + ",'delay_ms':0").ok(200);
    }
    String postpone = "'postpone':" + take("a");

    post("ack", postpone.replace("postpone", "return")).invalid("return");
    post("ack", postpone + ",'delay_ms':2592000001").invalid("delay_ms");
    post("ack", postpone + IN_AN_HOUR).ok(200);

    assertThat(list("scheduled")).containsExactly("a");
    assertThat(job("id=a").get("delivery").asInt()).isZero();
  }

  @Test
  void aWorkerThatKeepsRenewingLosesItsJobAtTheTimeLimit() {
    create(",'time_limit_ms':1000,'max_deliveries':1");
    send("PATCH", "/queue/$", "{'paused':false}").ok(200);
    publish("a", "");
    String renew = "'renew':" + take("a");

    await().until(() -> !post("ack", renew).ok(200).get("lost").isEmpty());

    assertThat(post("take", "").ok(200).get("time_limit_ms").asInt()).isEqualTo(1000);
    assertThat(job("id=a").get("last_error").asString()).isEqualTo("it exceeded its time limit");
    assertThat(status()).isEqualTo("dead_letters");
  }

  @Test
  void statusAndThroughputShowWhatWorkersDo() {
    create("");
    assertThat(status()).isEqualTo("ok");
    publish("a", "");
    assertThat(status()).isEqualTo("no_workers");
    post("ack", "'release':" + take("a") + IN_AN_HOUR).ok(200);
    assertThat(status()).isEqualTo("retrying");
    for (String id : List.of("c", "d")) {
      publish(id, "");
      post("ack", "'release':" + take(id) + IN_AN_HOUR).ok(200);
    }
    assertThat(status()).isEqualTo("retrying");
    publish("b", "");
    post("ack", "'accept':" + take("b")).ok(200);
    assertThat(status()).isEqualTo("retrying");

    JsonNode history = get("/history").ok(200);
    assertThat(history.get("accepted").valueStream().mapToInt(JsonNode::asInt).sum()).isOne();
    assertThat(history.get("failed").valueStream().mapToInt(JsonNode::asInt).sum()).isEqualTo(3);
  }

  @Test
  void invalidRequestsChangeNothing() {
    create("");
    publish("a", "");

    get("/jobs?state=finished").invalid("state");
    get("/jobs").invalid("state");
    get("/jobs?state=ready&id=a").invalid("state");
    post("cancel", "'id':'a','topic':null").invalid("topic");
    get("/jobs?state=ready&cursor=x").invalid("cursor");
    post("cancel", "").invalid("state");
    post("cancel", "'id':'a','offset':0").invalid("id");
    post("cancel", "'offset':0,'topic':'$'").invalid("partition");
    post("cancel", "'id':'a','topic':'other'").invalid("topic");
    post("cancel", "'topic':'$','partition':0,'offset':" + (1L << 50))
        .problem(404, "job_not_found");
    post("reschedule", "'id':'a'").invalid("delay_ms");
    post("reschedule", "'id':'a','due_at':'9999-01-01T00:00Z'").invalid("due_at");
    post("reschedule", "'id':'a','delay_ms':2592000001").invalid("delay_ms");
    send("PATCH", "/queue/$", "{'time_limit_ms':5}").invalid("time_limit_ms");

    assertThat(list("ready")).containsExactly("a");
  }

  @Test
  void aNumericDueTimeIsRejected() {
    create("");
    publish("a", IN_AN_HOUR);

    post("reschedule", "'id':'a','due_at':1800000000").invalid("due_at");
    send("POST", "/events?topic=$", "{'value':1,'due_at':1800000000}").invalid("due_at");
  }

  @Test
  void aBlockedJobHasADueTimeOnlyWhileItIsDelayed() {
    create(",'order':'key'");
    publish("a", IN_AN_HOUR);
    send("POST", "/events?topic=$", "{'id':'b','key':'a','value':'b','partition':0}").ok(201);
    await().until(() -> list("blocked").equals(List.of("b")));

    assertThat(job("id=b").get("due_at").isNull()).isTrue();
    JsonNode rescheduled = post("reschedule", "'id':'b'" + IN_AN_HOUR).ok(200);
    assertThat(job("id=b").get("due_at")).isEqualTo(rescheduled.get("due_at"));
  }

  @Test
  void clearingAKeyAppearsInTheHistoryOfItsFailingJob() {
    create(",'order':'key'");
    publish("a", "");
    post("ack", "'release':" + take("a") + IN_AN_HOUR).ok(200);

    post("clear-key", "'key':'a'").ok(200);

    assertThat(job("id=a").findValuesAsString("type")).containsExactly("failed", "dead_lettered");
  }

  private void create(String settings) {
    send("POST", "/topic", "{'name':'$','partitions':2}").ok(201);
    send("POST", "/queue", "{'name':'$','topics':['$'],'lease_ms':3600000" + settings + "}")
        .ok(201);
  }

  private void publish(String id, String fields) {
    send(
            "POST",
            "/events?topic=$",
            "{'id':'%1$s','key':'%1$s','value':'%1$s','partition':0%2$s}".formatted(id, fields))
        .ok(201);
  }

  /** An id that is sent as a header never enters the deduplication window. */
  private void publishUndeduplicated(String id, int partition) {
    String event =
        "{'value':'%1$s','headers':{'ottla-id':'%1$s'},'partition':%2$s}".formatted(id, partition);
    send("POST", "/events?topic=$", event).ok(201);
  }

  /** Checks that a take returns only this job, and returns its lease. */
  private JsonNode take(String expected) {
    JsonNode response = post("take", "'max_events':9,'wait_ms':50000").ok(200);
    assertThat(response.findValuesAsString("value")).containsExactly(expected);
    return response.get("lease");
  }

  /** Returns the values of the jobs in a state, reading one per page. */
  private List<String> list(String state) {
    List<String> values = new ArrayList<>();
    String cursor = "";
    while (cursor != null) {
      JsonNode page = get("/jobs?limit=1&state=" + state + cursor).ok(200);
      values.addAll(page.findValuesAsString("value"));
      cursor =
          page.get("next_cursor").isNull() ? null : "&cursor=" + page.get("next_cursor").asString();
    }
    return values;
  }

  private JsonNode job(String selector) {
    return get("/jobs?" + selector).ok(200).at("/events/0");
  }

  private List<String> outcomesOf(String selector) {
    return get("/jobs?" + selector).ok(200).findValuesAsString("outcome");
  }

  private String status() {
    return get("").ok(200).path("status").asString("");
  }

  private Api.Response get(String suffix) {
    return api.get(("/queue/$" + suffix).replace("$", name));
  }

  private Api.Response post(String action, String fields) {
    return send("POST", "/queue/$/" + action, "{" + fields + "}");
  }

  private Api.Response send(String method, String target, String body) {
    return api.send(method, target.replace("$", name), body.replace('\'', '"').replace("$", name));
  }
}
