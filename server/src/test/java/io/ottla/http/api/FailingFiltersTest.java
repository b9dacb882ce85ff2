package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests what a queue does with missing fields, and with events on which its filter fails. */
class FailingFiltersTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @Test
  void missingFieldIsNull() {
    createQueue("value.test != true && !(value.cents > 5)").ok(201);

    queue.publish("{'value':{'test':true}},{'value':{'cents':6}},{'value':{'n':1}}");

    assertThat(queue.settleNext("accept")).hasToString("{\"n\":1}");
    queue.awaitFields("status=ok filtered=2 filter_errors=0");
  }

  @Test
  void eventOnWhichTheFilterFailsIsADeadLetterUntilACorrectedFilterMatchesIt() {
    createQueue("value.cents > 5").ok(201);

    queue.publish("{'value':{'cents':'9'}},{'value':{}}");

    queue.awaitFields("status=dead_letters dead=1 filter_errors=1 filtered=1");
    assertThat(queue.get("/queue/$/jobs?state=dead").toString())
        .contains("a field has the wrong type");
    queue.assertMetric("outcome='filter_error'", 1);
    changeFilter("int(value.cents) > 5");
    queue.send("POST", "/queue/$/redrive", "{'all':true}").ok(200);
    assertThat(queue.settleNext("accept")).hasToString("{\"cents\":\"9\"}");
  }

  @Test
  void countsOutliveTheFilter() {
    createQueue("value.mag > 1").ok(201);
    queue.publish("{'value':{'mag':1}},{'value':{'mag':0}},{'value':{'mag':'high'}}");
    queue.awaitFields("filter_errors=1 filtered=2");

    changeFilter("");
    queue.publish("{'value':1}");
    queue.settleNext("accept");
    queue.awaitFields("status=dead_letters filter_errors=1 filtered=2");

    changeFilter("value > 1");
    queue.publish("{'value':1}");
    queue.awaitFields("filter_errors=1 filtered=3");
  }

  @Test
  void scheduledJobOnWhichAFirstFilterFailsBecomesADeadLetterOnlyByForce() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201);
    queue.publish("{'value':{'mag':1},'delay_ms':3600000},{'value':{'mag':2}}");
    queue.settleNext("accept");

    String change = "{'filter':'size(value.mag) > 0'}";
    queue.send("PATCH", "/queue/$", change).problem(409, "data_loss_not_allowed");
    queue.send("PATCH", "/queue/$?force=true", change).ok(200);

    queue.awaitFields("status=dead_letters dead=1 filter_errors=1 filtered=0");
    changeFilter("value.mag > 0");
    queue.send("POST", "/queue/$/redrive", "{'all':true}").ok(200);
    queue.awaitFields("dead=0 scheduled=1");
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
}
