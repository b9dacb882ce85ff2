package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/**
 * Tests that the API identifies lagging clients and groups, and distinguishes them from idle
 * groups.
 */
class ConsumerLagReportingTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final Api api = deployment.api();

  @BeforeAll
  static void createTopics() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    for (String topic : List.of("named", "orders", "invoices", "pages")) {
      api.post("/topic?name=" + topic, "{}").ok(201);
      api.post("/events?topic=" + topic, "{\"events\":[{\"value\":1},{\"value\":2}]}").ok(201);
    }
  }

  @Test
  void memberReportsClientIdAddressAndLastSeenTime() {
    JsonNode first =
        api.post("/consumer?group=named&client_id=pack-1", "{\"topics\":[\"named\"]}").ok(201);
    api.get("/events?topic=named&group=named&client_id=pack-2").ok(200);
    Instant joinedAt = lastSeen(first.get("consumer_id"));

    api.get("/events?consumer_id=" + first.get("consumer_id")).ok(200);

    JsonNode members = api.get("/group/named").ok(200).get("members");
    assertThat(members.findValuesAsString("client_id"))
        .containsExactlyInAnyOrder("pack-1", "pack-2");
    assertThat(members.findValuesAsString("address")).containsOnly("127.0.0.1");
    assertThat(lastSeen(first.get("consumer_id"))).isAfter(joinedAt);
  }

  private static Instant lastSeen(JsonNode consumerId) {
    return api.get("/group/named")
        .ok(200)
        .get("members")
        .valueStream()
        .filter(member -> member.get("consumer_id").equals(consumerId))
        .map(member -> Instant.parse(member.get("last_seen_at").asString()))
        .findAny()
        .orElseThrow();
  }

  @Test
  void rejectsInvalidClientId() {
    api.get("/events?topic=named&client_id=a%0Ab").invalid("client_id");
    api.post("/consumer?client_id=" + "x".repeat(250), "{\"topics\":[\"named\"]}")
        .invalid("client_id");
  }

  @Test
  void listsGroupsOfTopicWithTheirLagOnThatTopic() {
    api.post("/consumer?group=both", "{\"topics\":[\"orders\",\"invoices\"]}").ok(201);
    api.post("/consumer?group=other", "{\"topics\":[\"invoices\"]}").ok(201);

    JsonNode groups = api.get("/group?topic=orders").ok(200).get("groups");

    assertThat(groups.findValuesAsString("group")).containsExactly("both");
    assertThat(groups.get(0).get("lag").asInt()).isEqualTo(2);
  }

  @Test
  void idleGroupDoesNotCountTowardsTopicLag() {
    api.get("/events?topic=pages&group=closed&session_timeout_ms=1000").ok(200);
    api.get("/events?topic=pages&group=open&from=latest&session_timeout_ms=600000").ok(200);

    await().until(() -> idleSeconds("closed") > 0);

    assertThat(idleSeconds("open")).isZero();
    assertThat(api.get("/topic?view=summary").ok(200).get("topics"))
        .filteredOn(topic -> topic.get("name").asString().equals("pages"))
        .extracting(topic -> topic.get("lag").toString())
        .containsExactly("0");
  }

  private static double idleSeconds(String group) {
    return MetricsPage.read(api).value("ottla_consumer_group_idle_seconds", "group", group);
  }
}
