package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests the lists and counts that stay small when there are many webhooks. */
class WebhookSummaryTest {
  @RegisterExtension static final SharedDeployment DEPLOYMENT = new SharedDeployment();

  @BeforeAll
  static void createReaders() {
    send("POST", "/cluster", "{'name':'c1','num_brokers':1,'partitions':1}").ok(201);
    for (String topic : List.of("orders", "refunds")) {
      send("POST", "/topic", "{'name':'%s'}".formatted(topic)).ok(201);
      send("POST", "/queue", "{'name':'%1$s-queue','topics':['%1$s']}".formatted(topic)).ok(201);
    }
    createWebhook("rejected", "'refunds'");
    createWebhook("paused-1", "'orders'");
    createWebhook("paused-2", "'orders','refunds'");
    send("PATCH", "/webhook/paused-1", "{'paused':true}").ok(200);
    send("PATCH", "/webhook/paused-2", "{'paused':true}").ok(200);
    send("POST", "/events?topic=orders", "[{'value':1},{'value':2},{'value':3,'delay_ms':3600000}]")
        .ok(201);
    send("POST", "/events?topic=refunds", "{'value':1}").ok(201);
    await().until(() -> get("/webhook/rejected").get("dead").asInt() == 1);
    createWebhook("healthy", "'orders'");
  }

  @Test
  void summaryCoversWebhooksThatAreNotOnThePage() {
    JsonNode summary = get("/webhook?view=summary").get("summary");

    assertThat(summary.get("conditions")).hasToString("{\"dead_letters\":1,\"ok\":1,\"paused\":2}");
    assertThat(summary.get("backlog").asInt()).isEqualTo(5);
    assertThat(summary.get("lag_by_topic")).hasToString("{\"c1/orders\":2,\"c1/refunds\":1}");
    assertThat(get("/webhook").get("summary").isNull()).isTrue();
  }

  @Test
  void webhooksAreSelectedByCondition() {
    assertThat(names("/webhook?condition=dead_letters")).containsExactly("rejected");
    assertThat(get("/webhook?condition=paused&limit=1").get("total").asInt()).isEqualTo(2);
    DEPLOYMENT.api().get("/webhook?condition=sending").invalid("condition");
  }

  @Test
  void queuesAreSelectedByTopicWithOrWithoutWebhooks() {
    assertThat(names("/queue?topic=refunds"))
        .containsExactlyInAnyOrder("refunds-queue", "rejected", "paused-2");
    assertThat(names("/queue?webhooks=false"))
        .containsExactlyInAnyOrder("orders-queue", "refunds-queue");
  }

  /** Creates a webhook whose endpoint responds with 404. */
  private static void createWebhook(String name, String topics) {
    send(
            "POST",
            "/webhook",
            "{'name':'%s','topics':[%s],'url':'%s','max_deliveries':1}"
                .formatted(name, topics, DEPLOYMENT.url().resolve("/missing")))
        .ok(201);
  }

  private static List<String> names(String path) {
    return get(path).findValuesAsString("name");
  }

  private static JsonNode get(String path) {
    return DEPLOYMENT.api().get(path).ok(200);
  }

  private static Api.Response send(String method, String path, String body) {
    return DEPLOYMENT.api().send(method, path, body.replace('\'', '"'));
  }
}
