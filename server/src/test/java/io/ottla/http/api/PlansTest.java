package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.result.Consent;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.admin.TopicRequest;
import io.ottla.storage.bucket.MemoryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests what plans contain, and what a confirmation allows. For the JSON literals, see {@link
 * QueueFixture}.
 */
class PlansTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  @Test
  void confirmationForSevenJobsCannotRemoveTwenty() {
    createQueue("");
    publish(7);
    String confirmation = plan("DELETE", "/queue/$", "").get("confirmation").asString();
    publish(13);

    JsonNode rejection =
        queue
            .send("DELETE", "/queue/$?force=true&confirm=" + confirmation, "")
            .problem(409, "data_loss_not_allowed");

    assertThat(rejection.get("field").asString()).isEqualTo("confirm");
    assertThat(rejection.at("/plan/consequences/0/message").asString())
        .isEqualTo("This would remove 20 unfinished jobs of " + queue.name() + ".");
    queue.settleNext("accept");
    queue
        .send("DELETE", "/queue/$?confirm=" + rejection.at("/plan/confirmation").asString(), "")
        .ok(204);
  }

  @Test
  void confirmationBoundsAllPagesOfACancellation() {
    createQueue("");
    publish(1500);
    String confirmation =
        plan("POST", "/queue/$/cancel", "{'all':true}").get("confirmation").asString();
    JsonNode page =
        queue.send("POST", "/queue/$/cancel?confirm=" + confirmation, "{'all':true}").ok(200);

    for (int pages = 1; pages < 5 && page.hasNonNull("next_cursor"); pages++) {
      publish(1000);
      String next = "{'all':true,'cursor':'" + page.get("next_cursor").asString() + "'}";
      page = queue.send("POST", "/queue/$/cancel", next).ok(200);
    }

    assertThat(queue.get("/queue/$").get("cancelled").asInt()).isEqualTo(1500);
    assertThat(page.hasNonNull("next_cursor")).isFalse();
  }

  @Test
  void planShowsAShortRetentionWithoutAnEndlessFraction() {
    assertThat(plan("PATCH", "/topic/$", "{'retention_ms':60000}").get("action").asString())
        .endsWith("(retention_hours: about 0.017, configs.retention.ms: 60000)");
  }

  @Test
  void dryRunOfAResetShowsEachPartition() {
    publish(5);
    queue
        .send(
            "POST", "/offset", "{'group':'$-g','topic':'$','offsets':[{'partition':0,'offset':1}]}")
        .ok(200);
    queue.send("DELETE", "/topic/$/events?partition=0&before=2", "").ok(200);

    JsonNode dryRun =
        queue
            .send("POST", "/offset?dry_run=true", "{'group':'$-g','topic':'$','to':'latest'}")
            .ok(200);

    assertThat(dryRun.required("partitions").toString().replace('"', '\''))
        .isEqualTo(
            "[{'partition':0,'committed':1,'from':2,'to':5,'start_offset':2,'end_offset':5}]");
    assertThat(PlanAssertions.summarize(dryRun.get("plan"))).isEqualTo("events_skipped=3");
  }

  @Test
  void confirmationIsForOneChange() {
    queue.send("POST", "/topic", "{'name':'$-old'}").ok(201);
    queue.send("POST", "/queue", "{'name':'$','topics':['$','$-old']}").ok(201);
    publish(7);
    queue.send("POST", "/events?topic=$-old", "{'value':1}").ok(201);
    String confirmation =
        plan("PATCH", "/queue/$", "{'topics':['$-old']}").get("confirmation").asString();

    queue
        .send("PATCH", "/queue/$?confirm=" + confirmation, "{'topics':['$']}")
        .problem(409, "data_loss_not_allowed");

    queue.awaitFields("ready=8");
  }

  @Test
  void confirmationToleratesFurtherEventsButNotTheFirstOnes() {
    String forNothing = plan("DELETE", "/topic/$", "").get("confirmation").asString();
    publish(1);
    String forOne = plan("DELETE", "/topic/$", "").get("confirmation").asString();
    publish(1);

    queue
        .send("DELETE", "/topic/$?confirm=" + forNothing, "")
        .problem(409, "data_loss_not_allowed");
    queue.send("DELETE", "/topic/$?confirm=" + forOne, "").ok(204);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'retention_hours':0.01",
        "'cleanup_policy':'compact'",
        "'retention_bytes':1,'configs':{'segment.ms':'1000'}"
      })
  void deletingWhatAnActiveGroupHasNotReadNeedsForce(String setting) {
    String change = "{" + setting + "}";
    publish(5);
    queue
        .send(
            "POST", "/offset", "{'group':'$-g','topic':'$','offsets':[{'partition':0,'offset':2}]}")
        .ok(200);
    assertThat(summary("PATCH", "/topic/$", change))
        .isEqualTo("retention_shortened=1 events_deleted=5 events_unread=3");
    queue.send("POST", "/consumer", "{'group':'$-g','topics':['$']}").ok(201);

    JsonNode plan =
        queue.send("PATCH", "/topic/$", change).problem(409, "data_loss_not_allowed").get("plan");

    assertThat(PlanAssertions.summarize(plan)).endsWith("events_unread=3!");
    assertThat(plan.at("/consequences/2/names/0").asString()).isEqualTo(queue.name() + "-g");
    assertThat(summary("PATCH", "/topic/$", "{'retention_hours':24}"))
        .isEqualTo("retention_shortened=1");
    assertThat(summary("PATCH", "/topic/$", "{'retention_hours':999}")).isEmpty();
    queue.send("DELETE", "/group/$-g?dry_run=true", "").problem(409, "group_active");
    queue.send("PATCH", "/topic/$?force=true", change).ok(200);
  }

  @Test
  void shorterSegmentsExposeEventsToTheLimitOnSize() {
    publish(5);
    queue.send("PATCH", "/topic/$", "{'retention_bytes':1}").ok(200);

    assertThat(summary("PATCH", "/topic/$", "{'configs':{'segment.ms':'60000'}}"))
        .isEqualTo("events_deleted=5");
  }

  @Test
  void confirmationDoesNotCoverWhatCanNoLongerBeCounted() {
    var counted =
        Consequence.of(Kind.JOBS_CHANGED, new Consequence.Count(7, "job"), List.of(), "%s");
    String confirmation =
        new Preflight("c", "cancel").note(() -> List.of(counted)).plan().confirmation();

    Preflight inOutage =
        new Preflight("c", "cancel")
            .note(() -> {
              throw new ServiceException(ErrorCode.NO_LEADER, "no leader");
            });

    assertThatThrownBy(() -> inOutage.require(new Consent.Confirmed(confirmation)))
        .hasMessageContaining("Nothing was changed");
  }

  @Test
  void registryRefusesADryRunInsteadOfDeleting() {
    String subject = "/registry/" + queue.get("/topic/$").get("cluster").asString() + "/subjects/$";
    queue.send("POST", subject + "/versions", "{'schemaType':'JSON','schema':'{}'}").ok(200);

    assertThat(queue.send("DELETE", subject + "?dry_run=true", "").text()).contains("no dry runs");

    assertThat(queue.get(subject + "/versions")).hasSize(1);
  }

  @Test
  void splittingTheKeysOfACompactedTopicNeedsForceExceptForKafka() {
    queue.send("PATCH", "/topic/$", "{'cleanup_policy':'compact'}").ok(200);
    queue.send("PATCH", "/topic/$", "{'partitions':2}").ok(200);
    publish(1);

    assertThat(summary("PATCH", "/topic/$", "{'partitions':3}"))
        .isEqualTo("keys_moved=1 keys_split=1!");
    queue
        .send("POST", "/manifest", "{'yaml':'topics: [{name: $, partitions: 3}]'}")
        .problem(409, "data_loss_not_allowed");
    var kafkaRequest = TopicRequest.increasePartitions(Optional.empty(), queue.name(), 3);
    deployment.services().topics().alter(kafkaRequest);

    queue.send("PATCH", "/topic/$", "{'cleanup_policy':'delete'}").ok(200);
    assertThat(summary("PATCH", "/topic/$", "{'cleanup_policy':'compact'}"))
        .endsWith("keys_split=1!");
  }

  @Test
  void addedTopicStartsWhereTheRequestSays() {
    queue.send("POST", "/topic", "{'name':'$-first'}").ok(201);
    queue.send("POST", "/queue", "{'name':'$','topics':['$-first']}").ok(201);
    publish(20);
    String fromLatest = "{'topics':['$-first','$'],'from':'latest'}";

    assertThat(summary("PATCH", "/queue/$", "{'topics':['$-first','$']}"))
        .isEqualTo("jobs_added=20");
    assertThat(summary("PATCH", "/queue/$", fromLatest)).isEmpty();
    queue.send("PATCH", "/queue/$", "{'from':'latest'}").invalid("from");
    queue.send("PATCH", "/queue/$", fromLatest).ok(200);

    publish(1);
    queue.awaitFields("ready=1");
    assertThat(
            queue
                .send("POST", "/manifest", "{'yaml':'queues: [{name: $, from: earliest}]'}")
                .ok(200)
                .get("changes"))
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"{'all':true}", "{'topic':'$','partition':0,'offset':0}"})
  void redriveCountsTheDeadLettersThatTheFilterExcludes(String selector) {
    createQueue(",'filter':'value > 0'");
    publish(1);
    queue.settleNext("reject");
    queue.send("PATCH", "/queue/$", "{'filter':'value > 1'}").ok(200);

    assertThat(summary("POST", "/queue/$/redrive", selector))
        .isEqualTo("jobs_changed=1 jobs_filtered=1");

    JsonNode result = queue.send("POST", "/queue/$/redrive", selector).ok(200);
    assertThat(result.path("filtered").asInt(0)).isEqualTo(1);
    queue.awaitFields("dead=0 ready=0 filtered=1");
  }

  @Test
  void planCoversAllPages() {
    publish(1500);
    queue.send("POST", "/queue", "{'name':'$-late','topics':['$'],'from':'latest'}").ok(201);

    assertThat(summary("POST", "/queue/$-late/resend", "{'since':'earliest'}"))
        .isEqualTo("jobs_added=1500 events_before_start=1500");
  }

  @Test
  void erasureOfAMistypedKeySaysThatNothingMatches() {
    publish(2);

    assertThat(summary("POST", "/topic/$/erasures", "{'keys':['k ']}"))
        .isEqualTo("nothing_matches=1");
    assertThat(summary("POST", "/topic/$/erasures", "{'keys':['k']}"))
        .isEqualTo("events_deleted=2");
  }

  @Test
  @Tag("merge")
  void stoppingTheBrokerThatAMajorityNeedsNeedsForceAndAnOutageCanBeConfirmed() {
    queue.send("POST", "/cluster", "{'name':'three','num_brokers':3}").ok(201);
    queue.send("POST", "/topic", "{'name':'t','cluster':'three','partitions':1}").ok(201);
    assertThat(summary("POST", "/cluster/three/brokers/2/stop", "")).isEmpty();
    queue.send("POST", "/cluster/three/brokers/2/stop", "").ok(200);
    Supplier<Object> states =
        () -> queue.get("/cluster/three?view=summary").get("brokers").findValuesAsString("state");

    PlanAssertions.assertPredicts(
        "stopBroker",
        query -> queue.send("POST", "/cluster/three/brokers/3/stop?" + query, "").text(),
        states,
        "majority_lost=1!");

    assertThat(states.get()).isEqualTo(List.of("running", "stopped", "stopped"));
    queue.send("POST", "/cluster/three/brokers/1/stop", "").ok(200);
    JsonNode inOutage = plan("DELETE", "/cluster/three", "");
    assertThat(PlanAssertions.summarize(inOutage)).isEqualTo("not_counted=1");
    queue
        .send("DELETE", "/cluster/three?confirm=" + inOutage.get("confirmation").asString(), "")
        .ok(204);
  }

  @Test
  @Tag("merge")
  void plansOfAClusterAndItsBackup(@TempDir Path directory) throws IOException {
    var store = new MemoryStore();
    try (var server = EmbeddedDeployment.openWithBucket(directory, store)) {
      Api api = server.api();
      api.post("/cluster", "{\"name\":\"c\",\"num_brokers\":1}").ok(201);
      api.post("/topic?name=t", "").ok(201);
      api.post("/events?topic=t", "[{\"value\":1},{\"value\":2}]").ok(201);
      api.post("/offset?group=g&topic=t&to=latest", "").ok(200);
      Supplier<Object> endOffsets =
          () -> api.get("/topic/t").ok(200).findValuesAsString("end_offset");
      PlanAssertions.assertPredicts(
          "backUpCluster",
          query -> api.post("/cluster/c/backup?accept_loss=true&" + query, "").text(),
          endOffsets,
          "data_deleted=1");

      JsonNode restore =
          api.restore("{\"topics\":[\"t\"],\"as\":\"copy\",\"dry_run\":true}").ok(201);
      assertThat(restore.at("/plan/consequences/0/message").asString())
          .isEqualTo("The committed offsets of 1 group are not restored: g.");

      PlanAssertions.assertPredicts(
          "deleteCluster",
          query -> api.delete("/cluster/c?" + query).text(),
          endOffsets,
          "events_deleted=2");
      await().until(() -> api.get("/backup").text().contains("\"deleted\""));
      PlanAssertions.assertPredicts(
          "deleteBackup",
          query -> api.delete("/backup/c?" + query).text(),
          () -> api.get("/backup").text(),
          "data_deleted=1");
      assertThat(store.list("")).isEmpty();
    }
  }

  private void createQueue(String settings) {
    queue.send("POST", "/queue", "{'name':'$','topics':['$']" + settings + "}").ok(201);
  }

  private void publish(int count) {
    queue.publish(String.join(",", Collections.nCopies(count, "{'key':'k','value':1}")));
  }

  private JsonNode plan(String method, String path, String body) {
    return queue.send(method, path + "?dry_run=true", body).ok(200).get("plan");
  }

  private String summary(String method, String path, String body) {
    return PlanAssertions.summarize(plan(method, path, body));
  }
}
