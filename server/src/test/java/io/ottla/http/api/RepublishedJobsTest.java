package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests the publishing of an id whose job has left its queue without being handled. */
class RepublishedJobsTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final String REMINDER = "{'id':'r','value':1,'delay_ms':3600000}";

  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createQueue() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$'],'lease_ms':3600000}").ok(201);
  }

  @Test
  void reminderCanBeTurnedOffAndOnRepeatedly() {
    publish(REMINDER).ok(201);
    cancel("$");
    assertThat(publish(REMINDER).ok(201).get("offset").asLong()).isOne();
    cancel("$");

    String changed = "{'id':'r','value':2,'delay_ms':7200000}";
    JsonNode stored = publish(changed).ok(201);
    JsonNode retried = publish(changed).ok(201);

    assertThat(retried.get("offset")).isEqualTo(stored.get("offset"));
    queue.awaitFields("scheduled=1 cancelled=2");
  }

  @Test
  void batchStoresOnlyItsCancelledJobAgain() {
    String batch = "{'id':'a','value':1}," + REMINDER + ",{'id':'b','value':1}";
    queue.publish(batch);
    cancel("$");

    queue.publish(batch);

    queue.awaitFields("ready=2 scheduled=1");
  }

  @Test
  void retryWithTheOriginalTimestampDoesNotReviveTheJob() {
    String event = "{'id':'r','value':1,'timestamp':1600000000000}";
    publish(event).ok(201);
    cancel("$");

    assertRefused(event, "cancelled");
    queue.awaitFields("ready=0");
  }

  @Test
  void idIsRefusedWhileAnotherQueueStillHasItsJob() {
    queue.send("POST", "/queue", "{'name':'$-other','topics':['$']}").ok(201);
    publish(REMINDER).ok(201);
    cancel("$");

    assertRefused(REMINDER, "another queue");
    cancel("$-other");
    publish(REMINDER).ok(201);

    queue.awaitFields("scheduled=1");
    assertThat(queue.get("/queue/$-other").get("scheduled").asLong()).isOne();
  }

  @Test
  void idIsPublishedAgainAfterPartitionsWereAdded() {
    publish(REMINDER).ok(201);
    cancel("$");
    queue.send("PATCH", "/topic/$", "{'partitions':7}").ok(200);

    assertThat(publish(REMINDER).ok(201).get("partition").asInt()).isPositive();
    publish(REMINDER).ok(201);

    queue.awaitFields("scheduled=1");
  }

  @Test
  void idOfADiscardedJobIsRefusedButThatOfADeadOrAcceptedOneIsRepeated() {
    String kept = "{'id':'accepted','value':1},{'id':'dead','value':2}";
    String discarded = "{'id':'discarded','value':3}";
    queue.publish(kept + "," + discarded);
    queue.settleNext("accept");
    queue.settleNext("reject");
    queue.settleNext("reject");
    queue.send("POST", "/queue/$/discard", "{'id':'discarded'}").ok(200);

    queue.publish(kept);
    assertRefused(discarded, "discarded");

    queue.awaitFields("ready=0 dead=1");
  }

  @Test
  void idOfADeletedEventIsRefusedOnlyIfItsJobWasUnfinished() {
    String accepted = "{'id':'accepted','value':1}";
    queue.publish(accepted + "," + REMINDER);
    queue.settleNext("accept");
    queue.send("DELETE", "/topic/$/events?all=true&force=true", "").ok(200);

    queue.publish(accepted);
    assertRefused(REMINDER, "expired");

    queue.awaitFields("ready=0 scheduled=0 expired=1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void idOfAJobThatWasRemovedWithItsQueueOrFromItIsRefused(boolean deletesQueue) {
    String accepted = "{'id':'accepted','value':1}";
    queue.publish(accepted + "," + REMINDER);
    queue.settleNext("accept");
    if (deletesQueue) {
      queue.send("DELETE", "/queue/$?force=true", "").ok(204);
      queue.send("POST", "/queue", "{'name':'$','topics':['$'],'from':'latest'}").ok(201);
    } else {
      queue.send("POST", "/topic", "{'name':'$-other','partitions':1}").ok(201);
      queue.send("PATCH", "/queue/$", "{'topics':['$-other'],'force':true}").ok(200);
    }

    await().untilAsserted(() -> assertRefused(REMINDER, "discarded"));
    queue.publish(accepted);
  }

  @Test
  void recreatedTopicStoresTheIdAgain() {
    publish(REMINDER).ok(201);
    queue.send("DELETE", "/topic/$?force=true", "");
    queue.send("POST", "/topic", "{'name':'$','partitions':1}").ok(201);

    publish(REMINDER).ok(201);

    queue.awaitFields("scheduled=1");
  }

  @Test
  void transactionStoresTheIdOfACancelledJobAgain() {
    publish(REMINDER).ok(201);
    cancel("$");

    queue
        .send(
            "POST",
            "/transaction",
            "{'events':[{'topic':'$','value':1,'headers':{'ottla-id':'r'}}]}")
        .ok(201);

    queue.awaitFields("ready=1");
  }

  private Api.Response publish(String event) {
    return queue.send("POST", "/events?topic=$", event);
  }

  private void assertRefused(String event, String reason) {
    JsonNode problem = publish(event).ok(422);
    assertThat(problem.get("code").asString()).isEqualTo("id_reused");
    assertThat(problem.get("detail").asString()).contains(reason);
  }

  private void cancel(String name) {
    queue.send("POST", "/queue/" + name + "/cancel", "{'id':'r'}").ok(200);
  }
}
