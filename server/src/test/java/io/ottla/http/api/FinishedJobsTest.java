package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests the answers to requests that reach a job after it has left its queue. */
class FinishedJobsTest {
  private static final String SECRET = "0123456789abcdef";

  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createQueue() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$'],'retry_backoff_ms':0}").ok(201);
  }

  @ParameterizedTest
  @ValueSource(strings = {"reject", "release", "postpone"})
  void failureOfAJobThatAnotherWorkerHasAcceptedIsLost(String type) {
    JsonNode lease = takeAndRelease();
    queue.settleNext("accept");

    assertThat(ack(type, lease)).containsExactly(lease);
    assertThat(ack("accept", lease)).isEmpty();
    queue.awaitFields("accepted=1 dead=0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"accept", "reject"})
  void repeatedOutcomeIsNotLost(String type) {
    queue.publish("{'value':1}");
    JsonNode lease = take();

    assertThat(ack(type, lease)).isEmpty();
    assertThat(ack(type, lease)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"accept", "reject", "release"})
  void acknowledgementOfACancelledJobIsLost(String type) {
    JsonNode lease = takeAndRelease();
    cancel();

    assertThat(ack(type, lease)).containsExactly(lease);
  }

  @Test
  void transactionCannotAcceptAFinishedJob() {
    JsonNode lease = takeAndRelease();
    queue.settleNext("accept");

    String body = "{'queue':'$','accept':" + lease + ",'events':[{'topic':'$','value':2}]}";

    queue.send("POST", "/transaction", body).problem(409, "lease_lost");
  }

  @Test
  void jobWithoutAHistoryHasNoNumberOfDeliveries() {
    queue.publish("{'id':'a','value':1}");
    queue.settleNext("accept");

    assertThat(job().get("outcome").asString()).isEqualTo("succeeded");
    assertThat(job().has("delivery")).isFalse();
  }

  @Test
  void acceptedJobHasItsNumberOfDeliveries() {
    takeAndRelease();
    queue.settleNext("accept");

    assertThat(job().get("delivery").asInt()).isEqualTo(2);
  }

  @Test
  void cancelledJobHasItsNumberOfDeliveries() {
    takeAndRelease();
    cancel();

    assertThat(job().get("delivery").asInt()).isOne();
  }

  @Test
  void discardedJobHasItsNumberOfDeliveries() {
    takeAndRelease();
    queue.settleNext("reject");
    queue.send("POST", "/queue/$/discard", "{'id':'a'}").ok(200);

    assertThat(job().get("delivery").asInt()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"create_time", "log_append_time"})
  void onlyAPublishWithAnotherTimestampReplacesACancelledJob(String timestampType) {
    queue.send("PATCH", "/topic/$", "{'timestamp_type':'" + timestampType + "'}").ok(200);
    String event = "{'topic':'$','id':'a','value':1,'timestamp':%s}";
    JsonNode first = queue.send("POST", "/events", event.formatted(1000)).ok(201);
    JsonNode repeated = queue.send("POST", "/events", event.formatted(1000)).ok(201);
    assertThat(repeated.get("timestamp")).isEqualTo(first.get("timestamp"));
    cancel();

    queue.send("POST", "/events", event.formatted(1000)).problem(422, "id_reused");
    queue.awaitFields("ready=0");
    queue.send("POST", "/events", event.formatted(1001)).ok(201);
    queue.awaitFields("ready=1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"create_time", "log_append_time"})
  void lateRetryLeavesAJobCancelledThatHasReplacedItsEvent(String timestampType) {
    queue.send("PATCH", "/topic/$", "{'timestamp_type':'" + timestampType + "'}").ok(200);
    String event = "{'topic':'$','id':'a','value':1,'timestamp':%s}";
    long firstMs = System.currentTimeMillis() - 60_000;
    queue.send("POST", "/events", event.formatted(firstMs)).ok(201);
    cancel();
    queue.send("POST", "/events", event.formatted(firstMs + 1000)).ok(201);
    cancel();

    queue.send("POST", "/events", event.formatted(firstMs)).problem(422, "id_reused");

    queue.awaitFields("ready=0 cancelled=2");
    queue.send("POST", "/events", event.formatted(firstMs - 3_600_000)).ok(201);
    queue.awaitFields("ready=1");
  }

  @Test
  void publisherWhoseClockIsBehindReplacesACancelledJob() {
    String event = "{'topic':'$','id':'a','value':1,'timestamp':%s}";
    long firstMs = System.currentTimeMillis();
    queue.send("POST", "/events", event.formatted(firstMs)).ok(201);
    cancel();

    queue.send("POST", "/events", event.formatted(firstMs - 1000)).ok(201);

    queue.awaitFields("ready=1 cancelled=1");
  }

  @Test
  void retryOfAProviderLeavesAJobCancelled() {
    String settings = "'verification':'password','secret':'" + SECRET + "','id_from':'/id'";
    queue.send("POST", "/incoming-webhook", "{'name':'$','topic':'$'," + settings + "}").ok(201);
    assertThat(ingest().get("stored").asInt()).isOne();
    cancel();

    assertThat(ingest().get("repeated_count").asInt()).isOne();

    queue.awaitFields("ready=0 cancelled=1");
    queue.publish("{'id':'a','value':1}");
    queue.awaitFields("ready=1");
  }

  private JsonNode ingest() {
    byte[] body = "{\"id\":\"a\"}".getBytes(UTF_8);
    return deployment
        .api()
        .post("/ingest/" + queue.name(), body, "Authorization", "Bearer " + SECRET)
        .ok(200);
  }

  private JsonNode takeAndRelease() {
    queue.publish("{'id':'a','value':1}");
    JsonNode lease = take();
    assertThat(ack("release", lease)).isEmpty();
    return lease;
  }

  private JsonNode take() {
    return queue.send("POST", "/queue/$/take", "{'wait_ms':50000}").ok(200).get("lease");
  }

  /** Returns the lost leases. */
  private Iterable<JsonNode> ack(String type, JsonNode lease) {
    return queue.send("POST", "/queue/$/ack", "{'" + type + "':" + lease + "}").ok(200).get("lost");
  }

  private void cancel() {
    queue.send("POST", "/queue/$/cancel", "{'id':'a'}").ok(200);
  }

  private JsonNode job() {
    return queue.get("/queue/$/jobs?id=a").at("/events/0");
  }
}
