package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests that an event which leaves a queue unhandled is counted, logged and shown. */
class UnhandledEventsTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    deployment.api().post("/topic", "{\"name\":\"other\",\"partitions\":1}").ok(201);
  }

  @Test
  void topicWithUnfinishedJobsIsDeletedOnlyByForce() {
    createQueueWithOneDeadAndTwoUnfinished();

    JsonNode problem = queue.send("DELETE", "/topic/$", "").problem(409, "data_loss_not_allowed");

    assertThat(problem.get("detail").asString())
        .contains(
            "2 unfinished jobs", "1 dead letter", "cancel jobs", "discard dead letters", "force");
    queue.awaitFields("ready=1 scheduled=1 dead=1");
    queue.send("DELETE", "/topic/$?force=true", "").ok(204);
    queue.awaitFields("status=no_topic expired=3");
    queue.awaitWarning("expired=3");
    queue.assertMetric("outcome='expired'", 3);
    queue.send("POST", "/topic", "{'name':'$','partitions':1}").ok(201);
    queue.awaitFields("status=losing_events expired=3");
  }

  @Test
  void jobsThatArePublishedDuringADeletionAreCountedOrRejected() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201);
    var acknowledged = new AtomicInteger();
    Runnable publisher =
        () -> {
          while (queue.send("POST", "/events", "{'topic':'$','value':1}").status() == 201) {
            acknowledged.incrementAndGet();
          }
        };
    List<CompletableFuture<Void>> publishers =
        Stream.generate(() -> CompletableFuture.runAsync(publisher, Thread::startVirtualThread))
            .limit(8)
            .toList();
    await().until(() -> acknowledged.get() > 20);

    queue.send("DELETE", "/topic/$?force=true", "").ok(204);

    publishers.forEach(CompletableFuture::join);
    assertThat(queue.get("/queue/$").get("expired").asInt()).isEqualTo(acknowledged.get());
  }

  @Test
  void retentionNeedsForceOnlyIfItIsAboutToDeleteDeadLetters() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201);
    queue.publish("{'value':1},{'value':2},{'value':3}");
    queue.settleNext("reject");
    queue.settleNext("reject");

    queue.send("PATCH", "/topic/$", "{'retention_hours':2,'retention_bytes':100000}").ok(200);
    queue.send("PATCH", "/topic/$", "{'retention_ms':1}").problem(409, "data_loss_not_allowed");
    queue.send("PATCH", "/topic/$", "{'retention_ms':1,'force':true}").ok(200);

    queue.awaitFields("status=losing_events ready=1 expired=2");
    queue.awaitWarning("expiredTotal=2");
  }

  @Test
  void finishedAndFilteredEventsAreDeletedWithoutForce() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$'],'filter':'value > 1'}").ok(201);
    queue.publish("{'value':1},{'value':2},{'value':1},{'value':3}");
    queue.settleNext("accept");
    queue.awaitFields("ready=1 filtered=2");

    queue.send("DELETE", "/topic/$/events?partition=0&before=3", "").ok(200);

    queue.awaitFields("ready=1 expired=0");
  }

  @Test
  void topicWithoutUnfinishedJobsNeedsNoForceButLeavesItsQueueUnhealthy() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201);
    queue.publish("{'value':1}");
    queue.settleNext("accept");

    queue.send("DELETE", "/topic/$", "").ok(204);

    queue.awaitFields("status=no_topic expired=0");
    queue.awaitWarning("expired=0");
  }

  @Test
  void webhookProtectsItsTopicAndItsStateDoesNotHideALoss() {
    queue
        .send("POST", "/webhook", "{'name':'$','topics':['$','other'],'url':'http://127.0.0.1:1'}")
        .ok(201);
    queue.send("PATCH", "/webhook/$", "{'paused':true}").ok(200);
    queue.publish("{'value':1}");

    queue.send("DELETE", "/topic/$", "").problem(409, "data_loss_not_allowed");
    queue.send("DELETE", "/topic/$?force=true", "").ok(204);

    assertThat(queue.get("/webhook?search=$&condition=losing_events").at("/webhooks/0/expired"))
        .hasToString("1");
  }

  @Test
  void deletedEventsExpireAlsoInAPausedQueue() {
    createQueueWithOneDeadAndTwoUnfinished();
    queue.send("PATCH", "/queue/$", "{'paused':true}").ok(200);

    queue.send("DELETE", "/topic/$/events?all=true", "").problem(409, "data_loss_not_allowed");
    queue.send("DELETE", "/topic/$/events?all=true&force=true", "").ok(200);

    queue.awaitFields("status=losing_events expired=3");
    queue.awaitWarning("expiredTotal=3");
    queue.assertMetric("outcome='expired'", 3);
  }

  @Test
  void removingATopicFromAQueueDiscardsItsJobs() {
    createQueueWithOneDeadAndTwoUnfinished();

    queue.send("PATCH", "/queue/$", "{'topics':['other'],'force':true}").ok(200);

    queue.awaitFields("discarded=3");
    queue.awaitWarning("discarded=3");
    queue.assertMetric("outcome='discarded'", 3);
  }

  @Test
  void discardedDeadLetterIsCounted() {
    createQueueWithOneDeadAndTwoUnfinished();

    queue.send("POST", "/queue/$/discard", "{'all':true}").ok(200);

    queue.awaitFields("dead=0 discarded=1");
    queue.awaitWarning("discarded=1");
  }

  @Test
  void deletingAQueueLogsWhatItDiscards() {
    createQueueWithOneDeadAndTwoUnfinished();

    queue.send("DELETE", "/queue/$?force=true", "").ok(204);

    queue.awaitWarning("discarded=3");
  }

  @Test
  void dueTimeAfterAnExpiredLeaseIsTheOneThatATakeThenApplies() {
    String settings = "'lease_ms':1000,'retry_backoff_ms':3600000";
    queue.send("POST", "/queue", "{'name':'$','topics':['$']," + settings + "}").ok(201);
    queue.publish("{'value':1}");
    queue.send("POST", "/queue/$/take", "{'wait_ms':50000}").ok(200);
    queue.awaitFields("retrying=1");
    JsonNode predicted = queue.get("/queue/$/jobs?state=retrying").at("/events/0/due_at");

    queue.send("POST", "/queue/$/take", "{'wait_ms':0}").ok(200);

    JsonNode job = queue.get("/queue/$/jobs?state=retrying").at("/events/0");
    assertThat(job.get("last_error").asString()).isEqualTo("no worker finished it");
    assertThat(job.get("due_at")).isEqualTo(predicted);
  }

  @Test
  void jobWithoutAnotherAttemptHasNoDueTime() {
    queue
        .send("POST", "/queue", "{'name':'$','topics':['$'],'lease_ms':1000,'max_deliveries':1}")
        .ok(201);
    queue.publish("{'value':1}");
    queue.send("POST", "/queue/$/take", "{'wait_ms':50000}").ok(200);
    queue.awaitFields("retrying=1");

    assertThat(queue.get("/queue/$/jobs?state=retrying").at("/events/0/due_at").isNull()).isTrue();
  }

  @Test
  void deletingAClusterLogsWhatItsQueuesDiscard() {
    deployment.api().post("/cluster", "{\"name\":\"c2\",\"num_brokers\":1}").ok(201);
    queue.send("POST", "/topic", "{'cluster':'c2','name':'t','partitions':1}").ok(201);
    queue.send("POST", "/queue", "{'cluster':'c2','name':'$','topics':['t']}").ok(201);
    queue.send("POST", "/events", "{'cluster':'c2','topic':'t','value':1}").ok(201);

    deployment.api().delete("/cluster/c2").problem(409, "data_loss_not_allowed");
    deployment.api().delete("/cluster/c2?force=true").ok(204);

    queue.awaitWarning("cause=cluster_deleted discarded=1");
  }

  @Test
  void onlyADescriptionRepeatsTheCountsByTopic() {
    String webhook = "{'name':'$-hook','topics':['$'],'url':'http://127.0.0.1:1'}";

    assertThat(queue.send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201).has("by_topic"))
        .isFalse();
    assertThat(queue.send("PATCH", "/queue/$", "{'paused':true}").ok(200).has("by_topic"))
        .isFalse();
    assertThat(queue.send("POST", "/webhook", webhook).ok(201).has("by_topic")).isFalse();
    assertThat(queue.get("/queue/$").get("by_topic")).hasSize(1);
    assertThat(queue.get("/webhook/$-hook").get("by_topic")).hasSize(1);
  }

  private void createQueueWithOneDeadAndTwoUnfinished() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201);
    queue.publish("{'value':1},{'value':2},{'value':3},{'value':4,'delay_ms':3600000}");
    queue.settleNext("accept");
    queue.settleNext("reject");
  }
}
