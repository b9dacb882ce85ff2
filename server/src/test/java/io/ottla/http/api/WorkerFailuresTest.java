package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests workers that crash or are unreachable until their leases have expired. */
@Tag("merge")
class WorkerFailuresTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();
  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":3}").ok(201);
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "partition", "key"})
  void jobThatCrashesItsWorkerIsTheOnlyDeadLetter(String order) {
    queue.send("POST", "/topic", "{'name':'$-wide','partitions':3}").ok(201);
    createQueue(
        "'topics':['$-wide'],'max_deliveries':3,'retry_backoff_ms':0,'order':'" + order + "'");
    for (int job = 0; job < 8; job++) {
      queue
          .send(
              "POST",
              "/events?topic=$-wide",
              "{'key':'%d','value':%<d,'partition':%d}".formatted(job, job % 3))
          .ok(201);
    }
    queue.awaitFields("ready=8");

    while (countEnded() < 8) {
      List<JsonNode> running = takeAll();
      List<JsonNode> leases = running.stream().map(job -> job.get("lease")).toList();
      if (running.stream().anyMatch(job -> job.get("value").asInt() == 0)) {
        expire(leases);
      } else {
        post("ack", "'accept':" + leases);
      }
    }

    queue.awaitFields("dead=1 accepted=7");
    assertThat(queue.get("/queue/$/jobs?state=dead").at("/events/0/value").asInt()).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"'max_deliveries':1", "'retry_backoff_ms':3600000,'retry_backoff_max_ms':3600000"})
  void lateTransactionAcceptsAJobThatNobodyElseReceived(String settings) {
    createQueue("'topics':['$']," + settings);
    queue.send("POST", "/topic", "{'name':'$-results','partitions':1}").ok(201);
    queue.publish("{'value':1}");
    JsonNode lease = post("take", "'wait_ms':50000").get("lease");
    expire(List.of(lease));
    queue.send("PATCH", "/queue/$", "{'lease_ms':60000}").ok(200);
    assertThat(post("take", "").get("events")).isEmpty();

    String events = "'events':[{'topic':'$-results','value':2}]";
    queue
        .send("POST", "/transaction", "{'queue':'$','accept':" + lease + "," + events + "}")
        .ok(201);

    queue.awaitFields("accepted=1 retrying=0 dead=0");
  }

  @Test
  void workerDoesNotTakeItsOwnJobBeforeItsLateAccept() {
    createQueue("'topics':['$'],'retry_backoff_ms':0");
    queue.publish("{'value':1}");
    JsonNode lease = post("take", "'worker':'w','wait_ms':50000").get("lease");
    expire(List.of(lease));

    assertThat(post("take", "'worker':'w'").get("events")).isEmpty();
    assertThat(post("ack", "'accept':" + lease).get("lost")).isEmpty();

    queue.awaitFields("accepted=1 retrying=0");
  }

  private void createQueue(String fields) {
    queue.send("POST", "/queue", "{'name':'$','lease_ms':3600000," + fields + "}").ok(201);
  }

  private int countEnded() {
    JsonNode counts = queue.get("/queue/$");
    return counts.get("dead").asInt() + counts.get("accepted").asInt();
  }

  /** Takes jobs in separate requests, as the handlers of one process do. */
  private List<JsonNode> takeAll() {
    List<JsonNode> jobs = new ArrayList<>();
    for (JsonNode taken = post("take", "'wait_ms':200");
        !taken.get("events").isEmpty();
        taken = post("take", "")) {
      jobs.add(taken.at("/events/0"));
    }
    return jobs;
  }

  /** Lets only these leases expire, however slowly the test runs. */
  private void expire(List<JsonNode> leases) {
    queue.send("PATCH", "/queue/$", "{'lease_ms':1000}").ok(200);
    post("ack", "'renew':" + leases);
    queue.send("PATCH", "/queue/$", "{'lease_ms':3600000}").ok(200);
    queue.awaitFields("in_flight=0");
  }

  private JsonNode post(String action, String fields) {
    return queue.send("POST", "/queue/$/" + action, "{" + fields + "}").ok(200);
  }
}
