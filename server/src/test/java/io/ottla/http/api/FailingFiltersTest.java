package io.ottla.http.api;

import static io.ottla.http.api.MetricsPage.awaitProblem;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests how a queue reports a filter that fails, and how it recovers the skipped events. */
class FailingFiltersTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  /** The index of filters rules out the second one without evaluating it. */
  @ParameterizedTest
  @ValueSource(strings = {"value.magnitude >= 5", "value.magnitude == 5"})
  void misspelledFilterIsReportedAndItsEventsCanBeBackfilled(String filter) {
    createQueue(filter).ok(201);
    queue.publish("{'value':{'mag':1}},{'value':{'mag':5}}");
    queue.awaitFields("filter_errors=2");
    queue.publish("{'value':{'mag':2}}");

    queue.awaitFields("status=filter_failing filter_errors=3 filtered=0");
    JsonNode error = queue.get("/queue/$").get("last_filter_error");
    assertThat(error.get("offset").asLong()).isEqualTo(2);
    assertThat(error.get("reason").asString()).isEqualTo("the event has no value.magnitude");
    assertThat(queue.awaitWarning("has no value.magnitude")).hasSize(1);
    queue.assertMetric("outcome='filter_error'", 3);
    awaitProblem("filter_failing", deployment.api(), queue.name());

    changeFilter("value.mag >= 5");
    queue.awaitFields("status=ok last_filter_error=");
    assertThat(backfill()).isOne();
    assertThat(queue.settleNext("accept")).hasToString("{\"mag\":5}");
    assertThat(backfill()).isZero();
  }

  @Test
  void occasionalErrorsAreCountedAndARenamedFieldChangesTheStatus() {
    createQueue("value.mag >= 5").ok(201);

    queue.publish("{'value':{'mag':1}},{'value':{'mag':'high'}}");
    queue.awaitFields("status=ok filter_errors=1 filtered=1");
    assertThat(queue.get("/queue/$").at("/last_filter_error/reason").asString()).contains("type");
    queue.publish("{'value':{'size':1}},".repeat(8) + "{'value':{'size':1}}");
    queue.awaitFields("status=filter_failing filter_errors=10");
    queue.publish("{'value':{'mag':1}}");
    queue.awaitFields("status=ok filter_errors=10 filtered=2");
  }

  @Test
  void filterThatHasNeverMatchedFailsAlthoughItRulesOutOtherKeys() {
    createQueue("key == \\'a\\' && value.typo > 0").ok(201);
    String pair = "{'key':'a','value':{'mag':1}},{'key':'b','value':{'mag':1}}";

    queue.publish((pair + ",").repeat(9) + pair);

    queue.awaitFields("status=filter_failing filter_errors=10 filtered=10");
    awaitProblem("filter_failing", deployment.api(), queue.name());
    queue.publish("{'key':'a','value':{'typo':1}}");
    queue.settleNext("accept");
    queue.awaitFields("status=ok");
  }

  @Test
  void filterThatHasMatchedFailsOnARenamedFieldAlthoughItRulesOutOtherKeys() {
    createQueue("key == \\'a\\' && value.mag > 0").ok(201);
    String pair = "{'key':'a','value':{'size':1}},{'key':'b','value':{'size':1}}";
    String match = "{'key':'a','value':{'mag':1}}";

    queue.publish(pair + "," + match + ("," + pair).repeat(9));
    queue.settleNext("accept");
    queue.awaitFields("status=ok filter_errors=10 filtered=10");
    queue.publish(pair);
    queue.awaitFields("status=filter_failing filter_errors=11 filtered=11");
    queue.publish(match);
    queue.settleNext("accept");
    queue.awaitFields("status=ok");
  }

  @Test
  void countsOutliveTheFilter() {
    createQueue("value.mag > 1").ok(201);
    queue.publish("{'value':{'mag':1}},{'value':{'mag':0}},{'value':{'size':1}}");
    queue.awaitFields("filter_errors=1 filtered=2");

    changeFilter("");
    queue.publish("{'value':1}");
    queue.settleNext("accept");
    queue.awaitFields("status=ok filter_errors=1 filtered=2");

    changeFilter("value > 1");
    queue.publish("{'value':1}");
    queue.awaitFields("filter_errors=1 filtered=3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"value > 0", ""})
  void scheduledJobThatAFirstFilterDoesNotMatchCanBeBackfilled(String corrected) {
    queue.send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201);
    queue.publish("{'value':1,'delay_ms':3600000},{'value':2}");
    queue.settleNext("accept");
    changeFilter("value < 0");
    queue.awaitFields("filtered=1 scheduled=0");
    changeFilter(corrected);

    assertThat(backfill()).isOne();

    queue.awaitFields("ready=0 scheduled=1");
    assertThat(backfill()).isZero();
  }

  @Test
  void scheduledJobOnWhichAFirstFilterFailsBecomesADeadLetter() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201);
    queue.publish("{'value':{'mag':1},'delay_ms':3600000},{'value':{'mag':2}}");
    queue.settleNext("accept");

    changeFilter("value.typo > 0");

    queue.awaitFields("status=dead_letters dead=1 filter_errors=1 filtered=0");
    changeFilter("value.mag > 0");
    queue.send("POST", "/queue/$/redrive", "{'all':true}").ok(200);
    queue.awaitFields("dead=0 scheduled=1");
  }

  @Test
  void backfillWithoutAFilterKeepsTheDelayOfAJob() {
    createQueue("value.typo > 0").ok(201);
    queue.publish("{'value':1,'delay_ms':3600000},{'value':2}");
    queue.awaitFields("filter_errors=2");
    changeFilter("");

    assertThat(backfill()).isEqualTo(2);

    queue.awaitFields("ready=1 scheduled=1");
  }

  @Test
  void filterIsValidatedWhenItsQueueGetsAnotherTopic() {
    registerAvro("mag");
    queue.send("PATCH", "/topic/$", "{'schema_validation':'framed'}").ok(200);
    queue.send("POST", "/topic", "{'name':'$-plain','partitions':1}").ok(201);
    queue
        .send("POST", "/queue", "{'name':'$','topics':['$-plain'],'filter':'value.size > 1'}")
        .ok(201);

    queue.send("PATCH", "/queue/$", "{'topics':['$']}").problem(422, "invalid_filter");
  }

  @Test
  void backfillDeliversEachEventOnceAcrossSeveralCorrections() {
    queue.publish("{'value':9}");
    queue
        .send("POST", "/queue", "{'name':'$','topics':['$'],'from':'latest','filter':'value == 1'}")
        .ok(201);
    queue.publish("{'value':2},{'value':3},{'value':0},{'value':1}");
    queue.settleNext("accept");

    changeFilter("value in [1, 2]");
    assertThat(backfill()).isOne();
    assertThat(queue.settleNext("accept").asInt()).isEqualTo(2);
    changeFilter("value > 0");
    assertThat(backfill()).isOne();
    assertThat(queue.settleNext("accept").asInt()).isEqualTo(3);
    changeFilter("");
    assertThat(backfill()).isOne();
    assertThat(queue.settleNext("accept").asInt()).isZero();
  }

  /** A scan without a match may be unreplicated, so that the new filter sees its events anyway. */
  @Test
  void eventsAfterTheLastMatchAreDeliveredOnceAfterACorrection() {
    createQueue("value > 9").ok(201);
    queue.publish("{'value':0},{'value':1},{'value':2}");
    queue.awaitFields("filtered=3");

    changeFilter("value > 0");
    backfill();

    assertThat(queue.settleNext("accept").asInt()).isOne();
    assertThat(queue.settleNext("accept").asInt()).isEqualTo(2);
    assertThat(backfill()).isZero();
    queue.awaitFields("accepted=2 ready=0 unscanned=0");
  }

  @Test
  void backfillContinuesWhereARequestStopped() {
    createQueue("value < 0").ok(201);
    queue.publish("{'value':1},".repeat(1001) + "{'value':-1}");
    queue.settleNext("accept");
    changeFilter("value > 0");

    assertThat(queue.send("POST", "/queue/$/backfill", "").ok(200))
        .hasToString("{\"count\":1000,\"complete\":false}");
    assertThat(backfill()).isOne();
  }

  @Test
  void validatedTopicRejectsAFieldThatNoSchemaVersionHas() {
    registerAvro("mag");
    registerAvro("depth");
    createQueue("value.magnitude > 1").ok(201);
    queue.send("DELETE", "/queue/$?force=true", "").ok(204);
    queue.send("PATCH", "/topic/$", "{'schema_validation':'framed'}").ok(200);

    JsonNode problem = createQueue("value.magnitude > 1").problem(422, "invalid_filter");

    assertThat(problem.get("detail").asString()).contains("value.magnitude");
    createQueue("value.mag > 1 || value.depth > 1").ok(201);
    queue.send("PATCH", "/queue/$", "{'filter':'has(value.dept)'}").problem(422, "invalid_filter");
    queue
        .send(
            "POST", "/manifest?dry_run=true", "{'yaml':'queues: [{name: $, filter: value.m > 1}]'}")
        .problem(422, "invalid_filter");
  }

  private void registerAvro(String field) {
    String schema =
        "{'type':'record','name':'Q','fields':[{'name':'%s','type':'int','default':0}]}"
            .formatted(field);
    queue
        .send(
            "POST",
            "/registry/c1/subjects/$-value/versions",
            "{'schema':'" + schema.replace("'", "\\'") + "'}")
        .ok(200);
  }

  private Api.Response createQueue(String filter) {
    return queue.send("POST", "/queue", "{'name':'$','topics':['$'],'filter':'" + filter + "'}");
  }

  private void changeFilter(String filter) {
    queue.send("PATCH", "/queue/$", "{'filter':'" + filter + "'}").ok(200);
  }

  private long backfill() {
    JsonNode result = queue.send("POST", "/queue/$/backfill", "").ok(200);
    assertThat(result.get("complete").asBoolean()).isTrue();
    return result.get("count").asLong();
  }
}
