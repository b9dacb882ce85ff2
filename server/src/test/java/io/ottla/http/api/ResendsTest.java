package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests which events a resend returns to a queue or webhook. */
class ResendsTest {
  private static final String ALL = "'since':'earliest'";

  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @ParameterizedTest
  @ValueSource(strings = {"'order':'none'", "'order':'key'", "'filter':'value >= 0'"})
  void rangeRepeatsFinishedAndDeadJobsAsItsDryRunHasCounted(String settings) {
    createQueue(settings);
    queue.publish("{'value':0}");
    queue.settleNext("accept");
    queue.publish("{'value':1}");
    queue.settleNext("reject");
    queue.publish("{'value':2,'id':'cancelled'},{'value':3,'delay_ms':3600000}");
    cancel("cancelled");

    assertThat(resend(ALL + ",'dry_run':true")).isEqualTo("count=2 pending=1 cancelled=1");
    queue.awaitFields("ready=0 dead=1 scheduled=1");
    assertThat(resend(ALL)).isEqualTo("count=2 pending=1 cancelled=1");
    assertThat(resend(ALL + ",'force':true")).isEqualTo("count=0 pending=3 cancelled=1");

    assertThat(queue.settleNext("accept").asInt()).isZero();
    assertThat(queue.settleNext("accept").asInt()).isOne();
    queue.awaitFields("accepted=3 ready=0 dead=0 scheduled=1");
  }

  @Test
  void webhookLeavesOutACancelledEventUnlessItIsNamed() {
    queue
        .send("POST", "/webhook", "{'name':'$','topics':['$'],'url':'http://127.0.0.1:1'}")
        .ok(201);
    queue.publish("{'value':0,'id':'payout','delay_ms':3600000}");
    cancel("payout");

    assertThat(queue.send("POST", "/webhook/$/resend", "{" + ALL + "}").ok(200))
        .hasToString(
            "{\"count\":0,\"pending\":0,\"cancelled\":1,\"maybe_cancelled\":0,\"next_cursor\":null}");
    assertThat(resend("'offset':0,'dry_run':true")).isEqualTo("count=1 pending=0 cancelled=0");
    queue.awaitFields("scheduled=0");
    assertThat(resend("'offset':0")).isEqualTo("count=1 pending=0 cancelled=0");
    queue.awaitFields("scheduled=1");
  }

  @Test
  void filterNarrowsTheFilterOfTheQueueAndItsErrorsMatchNothing() {
    createQueue("'from':'earliest','filter':'key == \\'a\\''");
    queue.publish("{'key':'b','value':7},{'key':'a','value':1},{'key':'a','value':'text'}");
    queue.publish("{'key':'a','value':8}");
    for (int i = 0; i < 3; i++) {
      queue.settleNext("accept");
    }

    assertThat(resend(ALL + ",'filter':'value > 5'")).isEqualTo("count=1 pending=0 cancelled=0");

    assertThat(queue.settleNext("accept").asInt()).isEqualTo(8);
  }

  @Test
  void exceptFilterSelectsWhatTheReplacedFilterHasSkipped() {
    createQueue("'filter':'value > 9'");
    queue.publish("{'value':0},{'value':1},{'value':10}");
    queue.settleNext("accept");
    JsonNode changed = changeFilter("value > 0");
    queue.publish("{'value':2}");
    queue.settleNext("accept");

    assertThat(resend(ALL + ",'except_filter':" + changed.get("previous_filter")))
        .isEqualTo("count=1 pending=0 cancelled=0");

    assertThat(queue.settleNext("accept").asInt()).isOne();
    assertThat(changeFilter("value > 0").has("previous_filter")).isFalse();
  }

  @Test
  void errorInTheExceptFilterCountsAsSkipped() {
    createQueue("'filter':'key == \\'a\\''");
    queue.publish("{'key':'b','value':'text'},{'key':'a','value':1}");
    queue.settleNext("accept");
    changeFilter("");

    assertThat(resend(ALL + ",'except_filter':'value > 0'"))
        .isEqualTo("count=1 pending=0 cancelled=0");

    assertThat(queue.settleNext("accept").asString()).isEqualTo("text");
  }

  @Test
  void noEventIsMissedAfterManyChangesOfTheFilter() {
    createQueue("'filter':'value < 0'");
    for (int change = 1; change <= 12; change++) {
      queue.publish("{'value':1},{'value':-100}");
      queue.settleNext("accept");
      changeFilter(change < 12 ? "value < -" + change : "value != 0");
    }

    assertThat(resend(ALL + ",'except_filter':'value < 0'"))
        .isEqualTo("count=12 pending=0 cancelled=0");
  }

  /** A scan without a match may be unreplicated, so that the new filter sees its events anyway. */
  @Test
  void eventsAfterTheLastMatchAreDeliveredOnceAfterACorrection() {
    createQueue("'filter':'value > 9'");
    queue.publish("{'value':0},{'value':1},{'value':2}");
    queue.awaitFields("filtered=3");

    changeFilter("value > 0");
    resend(ALL + ",'except_filter':'value > 9'");

    assertThat(queue.settleNext("accept").asInt()).isOne();
    assertThat(queue.settleNext("accept").asInt()).isEqualTo(2);
    queue.awaitFields("accepted=2 ready=0 unscanned=0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"value > 0", ""})
  void scheduledJobThatAFirstFilterHasRemovedReturnsWithItsDelay(String corrected) {
    createQueue("'order':'none'");
    queue.publish("{'value':1,'delay_ms':3600000},{'value':2}");
    queue.settleNext("accept");
    changeFilter("value > 1");
    queue.awaitFields("filtered=1 scheduled=0");
    changeFilter(corrected);

    assertThat(resend(ALL + ",'except_filter':'value > 1'"))
        .isEqualTo("count=1 pending=0 cancelled=0");

    queue.awaitFields("ready=0 scheduled=1");
  }

  @Test
  void rangeContinuesAtItsCursor() {
    queue.publish("{'value':1},{'value':2},{'value':3}");
    createQueue("'from':'latest'");
    String page = ALL + ",'limit':2";

    JsonNode first = queue.send("POST", "/queue/$/resend", "{" + page + "}").ok(200);

    assertThat(first.get("count").asInt()).isEqualTo(2);
    assertThat(resend(page + ",'cursor':" + first.get("next_cursor")))
        .isEqualTo("count=1 pending=0 cancelled=0");
    queue.awaitFields("ready=3");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "since | {}",
        "filter | {'since':0,'filter':''}",
        "except_filter | {'since':0,'except_filter':''}",
        "except_filter | {'since':0,'except_filter':null}",
        "dry_run | {'since':0,'dry_run':null}",
        "offset | {'offset':0,'filter':'true'}",
        "offset | {'offset':0}"
      })
  void invalidSelectionIsRejected(String field, String body) {
    createQueue("'order':'none'");

    queue.send("POST", "/queue/$/resend", body).invalid(field);
  }

  @Test
  void malformedFilterNamesItsField() {
    createQueue("'order':'none'");

    var response = queue.send("POST", "/queue/$/resend", "{'since':0,'except_filter':'value >'}");

    assertThat(response.problem(422, "invalid_filter").get("field").asString())
        .isEqualTo("except_filter");
  }

  private void createQueue(String settings) {
    queue.send("POST", "/queue", "{'name':'$','topics':['$']," + settings + "}").ok(201);
  }

  private JsonNode changeFilter(String filter) {
    return queue.send("PATCH", "/queue/$", "{'force':true,'filter':'" + filter + "'}").ok(200);
  }

  private void cancel(String id) {
    queue.send("POST", "/queue/$/cancel", "{'id':'" + id + "'}").ok(200);
  }

  private String resend(String selection) {
    JsonNode result = queue.send("POST", "/queue/$/resend", "{" + selection + "}").ok(200);
    assertThat(result.get("next_cursor").isNull()).isTrue();
    return "count=%s pending=%s cancelled=%s"
        .formatted(result.get("count"), result.get("pending"), result.get("cancelled"));
  }
}
