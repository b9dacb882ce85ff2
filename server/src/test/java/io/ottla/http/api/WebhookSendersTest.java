package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests when the senders of webhooks run, and what they report. The endpoint is unreachable. */
class WebhookSendersTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final int FAILURES_UNTIL_DOWN = 20;

  private final Api api = deployment.api();
  private final String name = "w-" + UUID.randomUUID();

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopicAndWebhook() {
    send("POST", "/topic", "{'name':'$','partitions':2}").ok(201);
    createWebhook("$");
  }

  @AfterEach
  void deleteWebhook() {
    api.delete("/webhook/" + name + "?force=true");
  }

  @Test
  void senderIsIdleWithoutALeaderAndResumesAfterTheElection() {
    send("POST", "/events", "{'topic':'$','value':1,'delay_ms':3600000}").ok(201);
    awaitActiveSenders(1);

    api.post("/cluster/c1/brokers/1/stop?force=true", "{}").ok(200);
    try {
      awaitActiveSenders(0);
    } finally {
      api.post("/cluster/c1/brokers/1/start", "{}").ok(200);
      awaitField("name", name);
    }

    awaitActiveSenders(1);
  }

  @Test
  void nodeThatLosesThePartitionOfTheFailedEventsStopsReportingDown() {
    send("POST", "/topic", "{'name':'$-empty','partitions':1}").ok(201);
    publish(0);
    awaitField("state", "down");

    send("PATCH", "/webhook/$", "{'force':true,'topics':['$-empty']}").ok(200);

    awaitField("state", "sending");
  }

  @Test
  void failedTestMessagesDoNotMarkTheWebhookAsDown() {
    send("PATCH", "/webhook/$", "{'max_deliveries':1}").ok(200);
    publish(0);
    awaitField("dead", "1");

    for (int i = 0; i < FAILURES_UNTIL_DOWN; i++) {
      send("POST", "/webhook/$/test", "{}").ok(200);
    }

    assertThat(describe().get("state").asString()).isEqualTo("sending");
  }

  @Test
  void listSumsTheAttemptsOfEachWebhookOverItsPartitions() {
    send("PATCH", "/webhook/$", "{'max_deliveries':2}").ok(200);
    Stream.of(0, 1).forEach(this::publish);
    awaitField("dead", "2");
    Stream.of("$-tested", "$-unused").forEach(this::createWebhook);
    send("POST", "/webhook/$-tested/test", "{}").ok(200);

    JsonNode list = api.get("/webhook?topic=" + name).ok(200);

    assertThat(list.findValuesAsString("logged_attempts")).containsExactly("4", "1", "0");
    assertThat(list.at("/webhooks/0/last_attempt"))
        .isEqualTo(api.get("/webhook/" + name + "/attempts").ok(200).at("/attempts/0"));
  }

  private void createWebhook(String webhook) {
    String body =
        "{'name':'%s','topics':['$'],'url':'http://127.0.0.1:1','retry_backoff_ms':0}"
            .formatted(webhook);
    send("POST", "/webhook", body).ok(201);
  }

  private void publish(int partition) {
    send("POST", "/events", "{'topic':'$','value':1,'partition':" + partition + "}").ok(201);
  }

  private JsonNode describe() {
    return api.get("/webhook/" + name).ok(200);
  }

  private void awaitField(String field, String value) {
    await().untilAsserted(() -> assertThat(describe().get(field).asString()).isEqualTo(value));
  }

  private void awaitActiveSenders(int count) {
    await().until(() -> api.get("/metrics").text().contains("\nottla_webhooks_active " + count));
  }

  private Api.Response send(String method, String path, String body) {
    return api.send(method, path.replace("$", name), body.replace('\'', '"').replace("$", name));
  }
}
