package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** End-to-end tests of {@code /group}, on a deployment with two clusters. */
class GroupsTest {
  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private static final Api api = server.api();

  @BeforeAll
  static void createTopics() {
    api.post("/cluster", "{\"name\":\"c1\"}").ok(201);
    api.post("/cluster", "{\"name\":\"c2\",\"num_brokers\":1}").ok(201);
    api.post("/topic", "{\"name\":\"likes\",\"cluster\":\"c1\"}").ok(201);
    api.post("/topic", "{\"name\":\"seen\",\"cluster\":\"c2\",\"partitions\":1}").ok(201);
    api.post(
            "/events",
            "{\"topic\":\"likes\",\"events\":[{\"partition\":0,\"value\":1},"
                + "{\"partition\":0,\"value\":2},{\"partition\":1,\"value\":3}]}")
        .ok(201);
  }

  @Test
  void listsGroupsSortedByClusterAndName() {
    for (String group : List.of("list-b", "list-a", "list c/ü")) {
      createConsumer("likes", group);
    }
    createConsumer("seen", "list-a");

    List<String> allGroups = names(api.get("/group").ok(200));
    JsonNode filteredGroups = api.get("/group?cluster=c2").ok(200).get("groups");

    assertThat(allGroups).containsSubsequence("c1 list c/ü", "c1 list-a", "c1 list-b", "c2 list-a");
    assertThat(filteredGroups.get(0).propertyNames())
        .containsExactly("group", "cluster", "state", "generation", "active_members");
    assertThat(names(api.get("/group?cluster=c2").ok(200))).allMatch(row -> row.startsWith("c2 "));
    assertThat(api.get("/group/list%20c%2F%C3%BC?cluster=c1").ok(200).get("group").asString())
        .isEqualTo("list c/ü");
  }

  @Test
  void describeReturnsMembersOffsetsAndLag() {
    long id = createConsumer("likes", "shown");
    api.get("/events?consumer_id=" + id + "&max_events=2").ok(200);
    api.post("/offset", "{\"consumer_id\":" + id + "}").ok(200);

    JsonNode group = api.get("/group/shown?cluster=c1").ok(200);

    assertThat(group.propertyNames())
        .containsExactly(
            "group",
            "cluster",
            "state",
            "generation",
            "protocol",
            "members",
            "partitions",
            "lag",
            "lag_ms",
            "offsets_topic",
            "offsets_partition");
    assertThat(group.get("state").asString()).isEqualTo("stable");
    assertThat(group.get("protocol").asString()).isEqualTo("ottla");
    assertThat(group.get("lag").asInt()).isEqualTo(1);
    assertThat(group.get("offsets_topic").asString()).isEqualTo("__consumer_offsets");
    assertThat(group.get("offsets_partition").asInt()).isBetween(0, 2);
    JsonNode member = group.get("members").get(0);
    assertThat(member.propertyNames())
        .containsExactly(
            "member_id",
            "consumer_id",
            "client_id",
            "address",
            "active",
            "last_seen_at",
            "topics",
            "session_timeout_ms",
            "auto_commit",
            "assignment",
            "revoking");
    assertThat(member.get("consumer_id").asLong()).isEqualTo(id);
    assertThat(member.get("assignment")).hasSize(3);
    JsonNode partition = group.get("partitions").get(0);
    assertThat(partition.propertyNames())
        .containsExactly(
            "topic",
            "partition",
            "consumer_id",
            "position",
            "committed",
            "end_offset",
            "last_stable_offset",
            "lag",
            "lag_ms",
            "failure");
    assertThat(partition.get("consumer_id").asLong()).isEqualTo(id);
    assertThat(group.get("partitions")).hasSize(3);
    assertThat(countCommits("shown", group.get("offsets_partition").asInt())).isPositive();
  }

  @Test
  void groupSummaryIncludesTopicsAndLag() {
    long id = createConsumer("likes", "summed");
    api.get("/events?consumer_id=" + id + "&max_events=2").ok(200);
    api.post("/offset", "{\"consumer_id\":" + id + "}").ok(200);

    JsonNode groups = api.get("/group?view=summary&cluster=c1").ok(200).get("groups");

    assertThat(groups)
        .filteredOn(group -> group.get("group").asString().equals("summed"))
        .singleElement()
        .asString()
        .startsWith(
            "{\"group\":\"summed\",\"cluster\":\"c1\",\"state\":\"stable\",\"generation\":1,"
                + "\"active_members\":1,\"topics\":[\"likes\"],\"lag\":1,\"lag_ms\":")
        .endsWith("\"idle_ms\":0}");
    api.get("/group?view=full").invalid("view");
  }

  @Test
  void topicSummaryIncludesEventCountAndSize() {
    JsonNode topics = api.get("/topic?view=summary").ok(200).get("topics");

    assertThat(topics)
        .extracting(topic -> topic.get("cluster").asString() + " " + topic.get("name").asString())
        .containsExactly("c1 __consumer_offsets", "c1 likes", "c2 __consumer_offsets", "c2 seen");
    JsonNode likes = topics.get(1);
    assertThat(likes.get("partitions").asInt()).isEqualTo(3);
    assertThat(likes.get("events").asInt()).isEqualTo(3);
    assertThat(likes.get("size_bytes").asLong()).isEqualTo(sizeBytesOfOneReplica("likes"));
    assertThat(api.get("/topic?view=summary&cluster=c2").ok(200).get("topics")).hasSize(2);
    api.get("/topic?view=summary&cluster=c9").problem(404, "cluster_not_found");
    api.get("/topic?view=").invalid("view");
  }

  @Test
  void topicSummaryIncludesLagOfSlowestGroup() {
    long caughtUpConsumer = createConsumer("likes", "quick");
    api.get("/events?consumer_id=" + caughtUpConsumer).ok(200);
    api.post("/offset", "{\"consumer_id\":" + caughtUpConsumer + "}").ok(200);
    createConsumer("likes", "slow");

    JsonNode topics = api.get("/topic?view=summary").ok(200).get("topics");

    assertThat(topics.get(1).get("lag").asInt()).isEqualTo(3);
    // __consumer_offsets has no consumers
    assertThat(topics.get(0).get("lag").isNull()).isTrue();
  }

  private static long sizeBytesOfOneReplica(String topic) {
    long sizeBytes = 0;
    for (JsonNode partition : api.get("/topic/" + topic).ok(200).get("partition_details")) {
      sizeBytes += partition.get("replica_details").get(0).get("size_bytes").asLong();
    }
    assertThat(sizeBytes).isPositive();
    return sizeBytes;
  }

  @Test
  void reportsBalancingStableAndEmptyStates() {
    long first = createConsumer("likes", "states");
    long second = createConsumer("likes", "states");
    assertThat(state("states")).isEqualTo("balancing");
    JsonNode revoking = api.get("/consumer/" + first).ok(200).get("revoking");
    assertThat(revoking).isNotEmpty();

    api.get("/events?consumer_id=" + first).ok(200);
    api.get("/events?consumer_id=" + first).ok(200);
    assertThat(state("states")).isEqualTo("stable");
    assertThat(api.get("/consumer/" + second).ok(200).get("assignment")).isEqualTo(revoking);

    api.delete("/consumer/" + first);
    api.delete("/consumer/" + second);
    assertThat(state("states")).isEqualTo("empty");
    JsonNode partition = api.get("/group/states?cluster=c1").ok(200).get("partitions").get(0);
    assertThat(partition.get("consumer_id").isNull()).isTrue();
  }

  @Test
  void deletesGroupOnlyWithoutActiveMembers() {
    long id = createConsumer("likes", "deleted", 1_000);
    long activeId = createConsumer("likes", "deleted");
    api.delete("/group/deleted?cluster=c1").problem(409, "group_active");
    api.delete("/consumer/" + activeId);

    await().until(() -> state("deleted").equals("empty"));
    assertThat(api.delete("/group/deleted?cluster=c1").status()).isEqualTo(204);

    api.delete("/group/deleted?cluster=c1").problem(404, "group_not_found");
    api.get("/group/deleted?cluster=c1").problem(404, "group_not_found");
    api.get("/consumer/" + id).problem(404, "consumer_not_found");
  }

  @Test
  void rejectsUnknownGroupsFieldsAndMethods() {
    api.get("/group/nobody?cluster=c1").problem(404, "group_not_found");
    api.delete("/group/nobody?cluster=c1").problem(404, "group_not_found");
    api.get("/group/nobody").problem(404, "group_not_found");
    api.delete("/group/nobody").problem(404, "group_not_found");
    api.get("/group?cluster=c9").problem(404, "cluster_not_found");
    api.get("/group?colour=red").invalid("colour");
    api.get("/group/nobody?colour=red").invalid("colour");
    api.delete("/group/nobody?colour=red").invalid("colour");
    api.post("/group", "{}").problem(405, "method_not_allowed");
    api.post("/group/nobody", "{}").problem(405, "method_not_allowed");
    api.delete("/group").problem(405, "method_not_allowed");
  }

  private static long createConsumer(String topic, String group) {
    return createConsumer(topic, group, 3_600_000);
  }

  private static long createConsumer(String topic, String group, int sessionTimeoutMs) {
    return api.post(
            "/consumer",
            "{\"topics\":[\"%s\"],\"group\":\"%s\",\"session_timeout_ms\":%d}"
                .formatted(topic, group, sessionTimeoutMs))
        .ok(201)
        .get("consumer_id")
        .asLong();
  }

  private static String state(String group) {
    return api.get("/group/" + group + "?cluster=c1").ok(200).get("state").asString();
  }

  private static List<String> names(JsonNode response) {
    List<String> names = new ArrayList<>();
    for (JsonNode group : response.get("groups")) {
      names.add(group.get("cluster").asString() + " " + group.get("group").asString());
    }
    return names;
  }

  /** Counts the group's offset commits in the given partition of {@code __consumer_offsets}. */
  private static long countCommits(String group, int partition) {
    long commits = 0;
    String path = "/events?topic=__consumer_offsets&cluster=c1&offset=0&partition=" + partition;
    for (JsonNode event : api.get(path).ok(200).get("events")) {
      String key = event.get("key").asString();
      if (key.startsWith("{\"type\":\"offset\",\"group\":\"" + group + "\"")) {
        commits++;
      }
    }
    return commits;
  }

  @Test
  void topicThatGroupHasLeftHasNoLagAndItsOffsetsCanBeDeleted() {
    api.post("/topic", "{\"cluster\":\"c1\",\"name\":\"kept\",\"partitions\":1}").ok(201);
    api.post("/topic", "{\"cluster\":\"c1\",\"name\":\"left\",\"partitions\":1}").ok(201);
    String join = "{\"group\":\"moving\",\"from\":\"latest\",\"topics\":[%s]}";
    JsonNode first = api.post("/consumer", join.formatted("\"kept\",\"left\"")).ok(201);
    api.post("/events", "{\"topic\":\"left\",\"value\":1}").ok(201);
    api.delete("/offset?group=moving&topic=left").problem(409, "group_active");
    api.delete("/consumer/" + first.get("consumer_id"));
    assertThat(api.get("/group/moving?cluster=c1").ok(200).get("lag").asInt()).isEqualTo(1);

    JsonNode second = api.post("/consumer", join.formatted("\"kept\"")).ok(201);

    assertThat(api.get("/group/moving?cluster=c1").ok(200).get("lag").asInt()).isZero();
    assertThat(api.get("/metrics").text()).doesNotContainPattern("group_lag\\{.*\"left\"");
    assertThat(api.delete("/offset?group=moving&topic=left").status()).isEqualTo(204);
    assertThat(api.get("/offset?group=moving&cluster=c1").ok(200).findValuesAsString("topic"))
        .containsExactly("kept");
    api.delete("/consumer/" + second.get("consumer_id"));
    api.delete("/group/moving?cluster=c1");
    api.delete("/offset?group=moving&topic=left").problem(404, "group_not_found");
    api.delete("/topic/kept");
    api.delete("/topic/left");
  }
}
