package io.ottla.http.api;

import static io.ottla.http.api.MetricsPage.awaitProblem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/**
 * Tests reports of failures, and skipping. Each test has a topic and a group of one name, written
 * as {@code $}. Partition 0 has four events, and partition 1 has none.
 */
class FailedEventsTest {
  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private static final Api api = server.api();

  private final String name = "t-" + UUID.randomUUID();
  private long consumerId;
  private String cursor;

  @BeforeAll
  static void createCluster() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void joinAndPoll() {
    createTopic();
    join();
  }

  @Test
  void reportOutlivesItsConsumerAndCountsRepetitions() {
    assertThat(failure().isNull()).isTrue();
    reportAndCommit(2);
    String firstAt = failure().get("first_at").asString();
    leave();
    join();
    assertThat(report("'offset':2,'error':'again','cursor':'" + cursor + "'").status())
        .isEqualTo(204);
    leave();

    assertThat(failure().get("offset").asLong()).isEqualTo(2);
    assertThat(failure().get("error").asString()).isEqualTo("again");
    assertThat(failure().get("count").asLong()).isEqualTo(2);
    assertThat(failure().get("first_at").asString()).isEqualTo(firstAt);
    assertThat(partition(0).get("committed").asLong()).isEqualTo(2);
    assertThat(partition(1).get("failure").isNull()).isTrue();
  }

  @Test
  void dryRunOfASkipPredictsIt() {
    reportAndCommit(2);

    PlanAssertions.assertPredicts(
        "skipEvent",
        query -> post("/group/$/skip?" + query, "{'topic':'$','partition':0,'offset':2}").text(),
        () -> partition(0).get("committed"),
        "events_skipped=1");

    assertThat(partition(0).get("committed").asLong()).isEqualTo(3);
  }

  @Test
  void skipCommitsPastOnlyTheReportedEventWhileAMemberIsActive() {
    skip(0, 0).problem(409, "not_blocked");
    reportAndCommit(2);
    for (int offset : List.of(1, 3)) {
      skip(0, offset).problem(409, "not_blocked");
    }
    skip(1, 2).problem(409, "not_blocked");

    assertThat(skip(0, 2).ok(200).at("/committed/0/offset").asLong()).isEqualTo(3);

    skip(0, 2).problem(409, "not_blocked");
    report("'offset':2,'error':'late','cursor':'" + cursor + "'").problem(409, "not_blocked");
    assertThat(partition(0).get("committed").asLong()).isEqualTo(3);
    assertThat(failure().isNull()).isTrue();
  }

  @Test
  void eventAfterUncommittedOnesIsShownButNotSkipped() {
    assertThat(report("'offset':2,'error':'e'").status()).isEqualTo(204);

    assertThat(skip(0, 2).problem(409, "not_blocked").get("detail").asString())
        .contains("continues at offset 0");
    assertThat(failure().get("offset").asLong()).isEqualTo(2);
    assertThat(partition(0).get("committed").isNull()).isTrue();
  }

  @Test
  void oldestRetainedEventIsSkippedAlthoughDeletedOnesAreUncommitted() {
    api.delete("/topic/" + name + "/events?all=true").ok(200);
    post("/events", "{'topic':'$','partition':0,'value':1}").ok(201);
    assertThat(report("'offset':4,'error':'e'").status()).isEqualTo(204);

    assertThat(skip(0, 4).ok(200).at("/committed/0/offset").asLong()).isEqualTo(5);
  }

  @Test
  void blockedGroupIsOneProblemWithThePositionAndWithoutTheError() {
    assertThat(report("'offset':0,'error':'private'").status()).isEqualTo(204);
    leave();

    JsonNode problems = api.get("/problems?type=group&name=" + name).ok(200);

    assertThat(problems.findValuesAsString("code")).containsExactly("group_blocked");
    assertThat(problems.toString())
        .contains("is blocked at offset 0 of partition 0 of topic " + name)
        .doesNotContain("private");
    awaitProblem("group_blocked", api, name);
    skip(0, 0).ok(200);
    assertThat(api.get("/problems?type=group&name=" + name).text()).doesNotContain("group_blocked");
  }

  @Test
  void reportEndsWithACommit() {
    reportAndCommit(2);
    post("/offset", "{'cursor':'" + cursor + "'}").ok(200);

    assertThat(failure().isNull()).isTrue();
  }

  @Test
  void reportEndsWithAReset() {
    reportAndCommit(2);
    leave();
    post("/offset", "{'group':'$','topic':'$','to':'earliest'}").ok(200);

    assertThat(failure().isNull()).isTrue();
  }

  @Test
  void reportEndsWithItsGroup() {
    assertThat(report("'offset':0,'error':'e'").status()).isEqualTo(204);
    leave();
    assertThat(api.delete("/group/" + name).status()).isEqualTo(204);
    join();

    assertThat(failure().isNull()).isTrue();
  }

  @Test
  void reportEndsWithItsTopic() {
    assertThat(report("'offset':0,'error':'e'").status()).isEqualTo(204);
    leave();
    assertThat(api.delete("/topic/" + name).status()).isLessThan(300);
    createTopic();
    join();

    assertThat(failure().isNull()).isTrue();
  }

  @Test
  void reportEndsWithItsEvent() {
    reportAndCommit(2);
    api.delete("/topic/" + name + "/events?all=true").ok(200);

    assertThat(failure().isNull()).isTrue();
    report("'offset':2,'error':'e'").problem(409, "not_blocked");
  }

  @Test
  @Tag("merge")
  void reportEndsWithAnErasureInItsTopic() {
    reportAndCommit(2);
    String id = post("/topic/$/erasures", "{'keys':['ada']}").json().get("id").asString();
    String path = "/topic/" + name + "/erasures/" + id;
    await().until(() -> api.get(path).ok(200).get("state").asString().equals("completed"));

    assertThat(failure().isNull()).isTrue();
  }

  @Test
  void invalidReportRecordsAndCommitsNothing() {
    String withCursor = ",'cursor':'" + cursor + "'";
    report("'offset':2,'error':'" + "x".repeat(201) + "'" + withCursor).invalid("error");
    report("'offset':2" + withCursor).invalid("error");
    report("'error':'e'").invalid("offset");
    report("'offset':2,'error':'e','cursor':'x'").invalid("cursor");
    report("'offset':4,'error':'e'" + withCursor).problem(422, "offset_beyond_end");
    consumerId =
        post("/consumer", "{'topics':['$'],'group':'$'}").ok(201).get("consumer_id").asLong();
    report("'offset':2,'error':'e'").problem(409, "not_assigned");

    assertThat(failure().isNull()).isTrue();
    assertThat(partition(0).get("committed").isNull()).isTrue();
  }

  private void createTopic() {
    post("/topic", "{'name':'$','partitions':2}").ok(201);
    String event = "{'partition':0,'key':'ada','value':1}";
    post("/events", "{'topic':'$','events':[%s,%<s,%<s,%<s]}".formatted(event)).ok(201);
  }

  private void join() {
    String body = "{'topics':['$'],'group':'$','auto_commit':false,'session_timeout_ms':3600000}";
    consumerId = post("/consumer", body).ok(201).get("consumer_id").asLong();
    cursor =
        await()
            .until(
                () -> api.get("/events?consumer_id=" + consumerId).ok(200),
                page -> !page.get("events").isEmpty())
            .get("cursor")
            .asString();
  }

  private void leave() {
    assertThat(api.delete("/consumer/" + consumerId).status()).isEqualTo(204);
  }

  private void reportAndCommit(long offset) {
    Api.Response response =
        report("'offset':%s,'error':'e','cursor':'%s'".formatted(offset, cursor));
    assertThat(response.status()).as(response.text()).isEqualTo(204);
    assertThat(failure().get("offset").asLong()).isEqualTo(offset);
  }

  private Api.Response report(String fields) {
    return post(
        "/consumer/" + consumerId + "/failure", "{'topic':'$','partition':0," + fields + "}");
  }

  private Api.Response skip(int partition, long offset) {
    return post(
        "/group/$/skip", "{'topic':'$','partition':%s,'offset':%s}".formatted(partition, offset));
  }

  private JsonNode failure() {
    return partition(0).required("failure");
  }

  private JsonNode partition(int number) {
    return api.get("/group/" + name).ok(200).get("partitions").required(number);
  }

  private Api.Response post(String path, String body) {
    return api.post(path.replace("$", name), body.replace("$", name).replace('\'', '"'));
  }
}
