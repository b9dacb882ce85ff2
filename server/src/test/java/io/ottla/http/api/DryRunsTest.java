package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.handler.page.PageRoutes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * Tests that each destructive operation in {@code openapi.yaml} has a dry run, which changes
 * nothing and predicts the real run. An operation that changes anything is destructive unless it is
 * listed as harmless. For the JSON literals, see {@link QueueFixture}.
 */
class DryRunsTest {
  /**
   * The operations that delete no events, jobs or offsets, move no keys, and take away no majority
   * or admin. A drain moves a broker only while the rest of its cell is in sync, and keeps its
   * directory until then. Only a node without brokers can be removed.
   */
  private static final String HARMLESS =
      """
      createCluster updateCluster initializeBucket listBackupsAt startBroker createTopic registerProducer publish importFile
      createConsumer heartbeat seek reportFailure transact createQueue takeEvents ackEvents createWebhook testWebhook
      createIncomingWebhook ingest updateIncomingWebhook createSchedule updateSchedule runSchedule createToken upgradeFeatureLevel
      deleteProducers deleteConsumer deleteTransactionalIds deleteIncomingWebhook deleteSchedule
      removeNode drainNode cancelDrain
      """;

  /**
   * The operations whose dry run is asynchronous or the default, and which the tests of restores
   * and recoveries compare with the real run.
   */
  private static final Map<String, String> OWN_DRY_RUN =
      Map.of("restoreBackup", "dry_run", "recoverQuorum", "execute", "recoverCells", "execute");

  /**
   * The operations that need a special server, by the test that calls {@link
   * PlanAssertions#assertPredicts} for them.
   */
  private static final Map<String, String> TESTED_ELSEWHERE =
      Map.of(
          "deleteCluster",
          "PlansTest",
          "stopBroker",
          "PlansTest",
          "skipEvent",
          "FailedEventsTest",
          "deleteOfflineCluster",
          "OmittedClusterTest",
          "deleteBackup",
          "PlansTest",
          "backUpCluster",
          "PlansTest",
          "retireLeaseHolder",
          "SecondServerTest",
          "abortTransaction",
          "RemovedJobsModelTest",
          "replaceNode",
          "LostQuorumTest",
          "revokeToken",
          "PermissionsTest");

  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  /**
   * A request to the state of {@link #prepare}.
   *
   * @param request the method, the target and optionally a body
   * @param plan each consequence as {@code KIND=COUNT}, followed by {@code !} if it needs force
   * @param outcome asserts that the real run has had those consequences
   */
  record Case(String operation, String request, String plan, Consumer<DryRunsTest> outcome) {
    @Override
    public String toString() {
      return operation;
    }
  }

  static Stream<Case> cases() {
    return Stream.concat(topicCases(), queueCases());
  }

  private static Stream<Case> topicCases() {
    String all = "jobs_removed=10! dead_letters_removed=1! events_deleted=6 events_unread=4";
    return Stream.of(
        new Case("deleteTopic", "DELETE /topic/$", all, test -> test.assertMissing("/topic/$")),
        new Case(
            "deleteEvents",
            "DELETE /topic/$/events?partition=0&before=3",
            "jobs_removed=4! dead_letters_removed=1! events_deleted=3 events_unread=1",
            test -> {
              test.assertValue("/topic/$", "/partition_details/0/start_offset", "3");
              test.queue.awaitFields("expired=2");
            }),
        new Case(
            "updateTopic",
            "PATCH /topic/$ {'partitions':3}",
            "keys_moved=2 order_broken=4!",
            test -> test.assertValue("/topic/$", "/partitions", "3")),
        new Case(
            "eraseKeys",
            "POST /topic/$/erasures {'keys':['c']}",
            "jobs_removed=6! events_deleted=3",
            test -> {
              test.assertValue("/topic/$/erasures", "/erasures/0/cancelled_jobs", "6");
              test.assertValue("/topic/$/erasures", "/erasures/0/erased_events", "3");
            }),
        new Case(
            "applyManifest",
            "POST /manifest {'yaml':'topics: [{name: $, partitions: 2}]'}",
            "keys_moved=1 order_broken=4!",
            test -> test.assertValue("/topic/$", "/partitions", "2")),
        new Case(
            "commitOffsets",
            "POST /offset {'group':'$-g','topic':'$','to':'latest'}",
            "events_skipped=4",
            test -> test.assertValue("/group/$-g", "/lag", "0")),
        new Case(
            "deleteOffsets",
            "DELETE /offset?group=$-g&topic=$",
            "offsets_deleted=1",
            test ->
                assertThat(test.queue.send("GET", "/group/$-g", "").text())
                    .doesNotContain("\"committed\":2")),
        new Case(
            "deleteGroup",
            "DELETE /group/$-g",
            "offsets_deleted=1",
            test -> test.assertMissing("/group/$-g")));
  }

  private static Stream<Case> queueCases() {
    return Stream.of(
        new Case(
            "updateQueue",
            "PATCH /queue/$ {'filter':'value != 3'}",
            "jobs_filtered=1!",
            test -> test.queue.awaitFields("filtered=1")),
        new Case(
            "deleteQueue",
            "DELETE /queue/$",
            "jobs_removed=4! dead_letters_removed=1!",
            test -> test.assertMissing("/queue/$")),
        new Case(
            "updateWebhook",
            "PATCH /webhook/$-w {'filter':'value > 2'}",
            "jobs_filtered=2!",
            test -> test.assertValue("/webhook/$-w", "/filtered", "2")),
        new Case(
            "deleteWebhook",
            "DELETE /webhook/$-w",
            "jobs_removed=6!",
            test -> test.assertMissing("/webhook/$-w")),
        new Case(
            "cancelJob",
            "POST /queue/$/cancel {'key':'c'}",
            "jobs_removed=3",
            test -> test.queue.awaitFields("cancelled=3")),
        new Case(
            "rescheduleJob",
            "POST /queue/$/reschedule {'key':'d','delay_ms':3600000}",
            "jobs_changed=1",
            test -> test.queue.awaitFields("scheduled=1")),
        new Case(
            "discardDeadLetters",
            "POST /queue/$/discard {'all':true}",
            "dead_letters_removed=1",
            test -> test.queue.awaitFields("dead=0 discarded=1")),
        new Case(
            "redriveDeadLetters",
            "POST /queue/$/redrive {'all':true}",
            "jobs_changed=1",
            test -> test.queue.awaitFields("dead=0 ready=3")),
        new Case(
            "clearQueueKey",
            "POST /queue/$/clear-key {'key':'c'}",
            "jobs_changed=3",
            test -> test.queue.awaitFields("dead=4")),
        new Case(
            "resendQueueEvents",
            "POST /queue/$/resend {'since':'earliest','filter':'value != 2'}",
            "jobs_added=1 jobs_skipped=4",
            test -> test.queue.awaitFields("ready=3")),
        new Case(
            "resendWebhookEvents",
            "POST /webhook/$-late/resend {'since':'earliest','limit':1000}",
            "jobs_added=6 events_before_start=6 queue_paused=1",
            test -> test.assertValue("/webhook/$-late", "/ready", "6")));
  }

  @Test
  void everyOperationThatChangesSomethingIsHarmlessOrHasATestedDryRun() throws IOException {
    Set<String> tested = new TreeSet<>(TESTED_ELSEWHERE.keySet());
    cases().forEach(each -> tested.add(each.operation()));
    List<String> harmless = List.of(HARMLESS.strip().split("\\s+"));
    JsonNode spec;
    try (InputStream in = PageRoutes.class.getResourceAsStream("openapi.yaml")) {
      spec = new YAMLMapper().readTree(in);
    }

    Map<String, JsonNode> destructive = new TreeMap<>();
    for (var path : spec.get("paths").properties()) {
      // The schema registry has Confluent's API, in which a deletion takes two steps.
      for (String method :
          path.getKey().startsWith("/registry/")
              ? List.<String>of()
              : List.of("post", "put", "patch", "delete")) {
        path.getValue()
            .optional(method)
            .ifPresent(
                operation -> destructive.put(operation.get("operationId").asString(), operation));
      }
    }
    assertThat(destructive).containsKeys(harmless.toArray(String[]::new));
    harmless.forEach(destructive::remove);

    OWN_DRY_RUN.forEach(
        (id, field) -> assertThat(fieldsOf(spec, destructive.remove(id))).as(id).contains(field));
    assertThat(destructive.keySet())
        .as("destructive operations, each of which needs a case")
        .isEqualTo(tested);
    destructive.forEach((id, operation) ->
        assertThat(fieldsOf(spec, operation)).as(id).contains("dry_run", "confirm"));
    for (var test : TESTED_ELSEWHERE.entrySet()) {
      assertThat(Path.of("src/test/java/io/ottla/http/api", test.getValue() + ".java"))
          .content()
          .contains('"' + test.getKey() + '"');
    }
  }

  private static List<String> fieldsOf(JsonNode spec, JsonNode operation) {
    UnaryOperator<JsonNode> resolve =
        node -> node.has("$ref") ? spec.at(node.get("$ref").asString().substring(1)) : node;
    List<String> fields =
        new ArrayList<>(
            resolve
                .apply(operation.at("/requestBody/content/application~1json/schema"))
                .path("properties")
                .propertyNames());
    operation
        .path("parameters")
        .forEach(parameter -> fields.add(resolve.apply(parameter).get("name").asString()));
    return fields;
  }

  @Tag("merge")
  @ParameterizedTest
  @MethodSource("cases")
  void dryRunChangesNothingAndPredictsTheRealRun(Case test) {
    prepare();
    String[] request = (test.request() + " ").split(" ", 3);
    String target = request[1] + (request[1].contains("?") ? "&" : "?");

    PlanAssertions.assertPredicts(
        test.operation(),
        query -> queue.send(request[0], target + query, request[2].strip()).text(),
        this::state,
        test.plan());

    test.outcome().accept(this);
  }

  /**
   * Publishes the values 1 to 6. The ordered queue has accepted 1 and rejected 2, one paused
   * webhook has all of them and another none, and a group has committed two.
   */
  private void prepare() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$'],'order':'key'}").ok(201);
    createPausedWebhook("$-w");
    queue.publish("{'key':'a','value':1},{'key':'b','value':2}");
    queue.settleNext("accept");
    queue.settleNext("reject");
    queue.send("POST", "/offset", "{'group':'$-g','topic':'$','to':'latest'}").ok(200);
    queue.publish(
        "{'key':'d','value':3},{'key':'c','value':4},{'key':'c','value':5},{'key':'c','value':6}");
    createPausedWebhook("$-late");
    queue.awaitFields("ready=2 blocked=2 dead=1");
  }

  private void createPausedWebhook(String name) {
    queue
        .send(
            "POST",
            "/webhook",
            "{'name':'%s','topics':['$'],'url':'%s'}".formatted(name, deployment.url()))
        .ok(201);
    queue.send("PATCH", "/webhook/" + name, "{'paused':true}").ok(200);
  }

  private String state() {
    return Stream.of(
                "/manifest",
                "/events?topic=$&partition=0&offset=0",
                "/queue/$/jobs?all=true",
                "/queue/$-w/jobs?all=true",
                "/queue/$-late/jobs?all=true",
                "/topic/$/erasures")
            .map(queue::get)
            .toList()
        + queue.get("/offset?group=$-g").findValues("committed").toString()
        + queue.get("/audit").findParents("outcome").stream()
            .filter(entry -> entry.get("outcome").asString().equals("changed"))
            .findFirst();
  }

  private void assertMissing(String path) {
    assertThat(queue.send("GET", path, "").status()).isEqualTo(404);
  }

  private void assertValue(String path, String pointer, String value) {
    await()
        .untilAsserted(() -> assertThat(queue.get(path).at(pointer).asString("")).isEqualTo(value));
  }
}
