package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.queue.ThrottledQueues;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests limits, holds, priorities and fair turns over HTTP. */
@Tag("merge")
class ThrottledQueuesTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();
  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":3}").ok(201);
  }

  /** Creates the queue, with one job in each of three partitions. */
  private void create(String settings) {
    queue.send("PATCH", "/topic/$", "{'partitions':3}").ok(200);
    queue.send("POST", "/queue", "{'name':'$','topics':['$']," + settings + "}").ok(201);
    queue.publish("{'partition':2,'value':2},{'partition':1,'value':1},{'partition':0,'value':0}");
  }

  private JsonNode take(String fields) {
    return queue.send("POST", "/queue/$/take", "{" + fields + "}").ok(200);
  }

  @Test
  void rateLimitSpansPartitionsUsesNoAttemptAndIsNotIdle() {
    create("'rate_limit':{'jobs':1,'per_ms':3600000}");

    JsonNode first = take("'wait_ms':50000,'max_events':10");
    JsonNode second = take("'check_idle':true,'accept':" + first.get("lease"));

    assertThat(first.get("events")).hasSize(1);
    assertThat(second.get("events")).isEmpty();
    assertThat(second.get("idle").asBoolean()).isFalse();
    queue.awaitFields("status=throttled throttled_by=rate_limit ready=2");

    queue.send("PATCH", "/queue/$", "{'rate_limit':null}").ok(200);
    assertThat(take("").at("/events/0/delivery").asInt()).isOne();
  }

  @Test
  void maximumInFlightSpansPartitions() {
    create("'max_in_flight':2");

    JsonNode first = take("");
    assertThat(first.get("events")).hasSize(1);
    assertThat(take("").get("events")).hasSize(1);
    assertThat(take("").get("events")).isEmpty();
    queue.awaitFields("status=throttled throttled_by=max_in_flight");
    assertThat(take("'accept':" + first.get("lease")).get("events")).hasSize(1);
  }

  @Test
  void workerHoldsTheQueueUntilItIsResumed() {
    create("'lease_ms':60000");

    JsonNode held = take("'hold_ms':3600000,'postpone':" + take("").get("lease"));

    assertThat(held.get("events")).isEmpty();
    queue.awaitFields("status=throttled throttled_by=hold ready=3");
    queue.send("PATCH", "/queue/$", "{'paused':false}").ok(200);
    assertThat(take("").get("events")).hasSize(1);
  }

  @Test
  void holdCoversPartitionsAndTopicsThatAreAddedWhileItLasts() {
    create("'lease_ms':60000");
    take("'hold_ms':3600000");

    queue.send("PATCH", "/topic/$", "{'partitions':4}").ok(200);
    queue.publish("{'partition':3,'value':3}");
    queue.awaitFields("ready=4");
    assertThat(take("").get("events")).isEmpty();

    queue.send("POST", "/topic", "{'name':'$-next'}").ok(201);
    queue.send("PATCH", "/queue/$", "{'topics':['$-next'],'force':true}").ok(200);
    queue.send("POST", "/events?topic=$-next", "[{'value':4}]").ok(201);
    queue.awaitFields("throttled_by=hold ready=1");
    assertThat(take("").get("events")).isEmpty();
  }

  @Test
  void holdOnOneTopicCoversItsAddedPartitionsAndNoOtherTopic() {
    queue.send("POST", "/topic", "{'name':'$-other'}").ok(201);
    queue.send("POST", "/queue", "{'name':'$','topics':['$','$-other']}").ok(201);
    ServedQueue all =
        deployment
            .services()
            .queues(Permissions.ALL, Action.CONSUME)
            .find(Optional.empty(), queue.name());

    ThrottledQueues.hold(all.forTopic(all.topics().getFirst()), 3_600_000);

    queue.send("PATCH", "/topic/$", "{'partitions':2}").ok(200);
    queue.publish("{'partition':0,'value':'held'},{'partition':1,'value':'held'}");
    queue.send("POST", "/events?topic=$-other", "[{'value':'free'}]").ok(201);
    queue.awaitFields("ready=3");
    assertThat(take("'max_events':10").findValuesAsString("value")).containsExactly("free");
    assertThat(take("").get("events")).isEmpty();
  }

  @Test
  void holdThatWasEndedCoversNoAddedPartition() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201);
    take("'hold_ms':3600000");
    queue.send("PATCH", "/queue/$", "{'paused':false}").ok(200);

    queue.send("PATCH", "/topic/$", "{'partitions':4}").ok(200);
    queue.publish("{'partition':3,'value':3}");

    queue.awaitFields("ready=1");
    assertThat(take("").get("events")).hasSize(1);
  }

  @Test
  void takePrefersTheHigherTopicWhosePriorityGoesWithIt() {
    queue.send("POST", "/topic", "{'name':'$-urgent'}").ok(201);
    queue
        .send(
            "POST", "/queue", "{'name':'$','topics':['$','$-urgent'],'priorities':{'$-urgent':1}}")
        .ok(201);
    queue.publish("{'value':'bulk'},{'value':'bulk'}");
    queue.send("POST", "/events?topic=$-urgent", "[{'value':'urgent'}]").ok(201);

    List<String> values =
        Stream.generate(() -> take("").at("/events/0/value").asString()).limit(3).toList();

    assertThat(values).containsExactly("urgent", "bulk", "bulk");
    assertThat(
            queue
                .send("PATCH", "/queue/$", "{'topics':['$'],'force':true}")
                .ok(200)
                .get("priorities"))
        .isEmpty();
  }

  @Test
  void queueBecomesFairAndNamesItsLargestKey() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201);
    queue.publish("{'key':'big','value':1},".repeat(2000) + "{'key':'small','value':2}");

    queue.send("PATCH", "/queue/$", "{'fair':true,'max_per_key':3}").ok(200);

    queue.awaitFields("unscanned=0");
    assertThat(
            take("'max_events':10")
                .get("events")
                .valueStream()
                .map(event -> event.get("key").asString()))
        .containsExactly("big", "big", "big", "small");
    queue.awaitFields("in_flight=4 blocked=1997");
    assertThat(queue.get("/queue/$").at("/blocked_keys/0/key").asString()).isEqualTo("big");
    queue.send("PATCH", "/queue/$", "{'fair':false}").invalid("max_per_key");
    assertThat(
            queue
                .send("PATCH", "/queue/$", "{'fair':false,'max_per_key':null}")
                .ok(200)
                .get("ready")
                .asInt())
        .isEqualTo(1997);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "'rate_limit':{'jobs':10} | rate_limit.per_ms",
        "'rate_limit':10 | rate_limit",
        "'max_in_flight':0 | max_in_flight",
        "'priorities':{'misspelled':1} | priorities",
        "'fair':true,'order':'key' | fair",
        "'max_per_key':2 | max_per_key"
      })
  void invalidSettingIsNamed(String setting, String field) {
    JsonNode problem =
        queue.send("POST", "/queue", "{'name':'$','topics':['$']," + setting + "}").ok(400);

    assertThat(problem.get("field").asString()).isEqualTo(field);
  }
}
