package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests the take's {@code check_idle}, in a cluster of two cells. */
@Tag("merge")
class IdleQueueTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();
  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":6}").ok(201);
  }

  @Test
  void queueIsIdleWhileItsJobsAreLeasedBlockedOrDelayed() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$'],'order':'key'}").ok(201);
    queue.publish("{'key':'a','value':1},{'key':'a','value':2},{'value':3,'delay_ms':3600000}");

    JsonNode first = take("'wait_ms':60000").ok(200);

    assertThat(first.get("idle").asBoolean()).isFalse();
    assertThat(take("'wait_ms':0").ok(200).get("idle").asBoolean()).isTrue();
    assertThat(take("'accept':" + first.get("lease")).ok(200).get("idle").asBoolean()).isFalse();
  }

  @Test
  void pausedQueueIsIdle() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201);
    queue.send("PATCH", "/queue/$", "{'paused':true}").ok(200);
    queue.publish("{'value':1}");

    assertThat(take("'wait_ms':0").ok(200).get("idle").asBoolean()).isTrue();
  }

  @Test
  void queueIsNotReportedAsIdleWhileOnePartitionHasNoLeader() {
    queue.send("PATCH", "/topic/$", "{'partitions':6}").ok(200);
    queue.send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201);
    changeSecondCell("stop?force=true");
    try {
      assertThat(queue.send("POST", "/queue/$/take", "{}").ok(200).get("events")).isEmpty();
      assertThat(take("'wait_ms':0").ok(503).get("retriable").asBoolean()).isTrue();
    } finally {
      changeSecondCell("start");
    }
  }

  private void changeSecondCell(String action) {
    for (int broker = 4; broker <= 6; broker++) {
      queue.send("POST", "/cluster/c1/brokers/" + broker + "/" + action, "{}").ok(200);
    }
  }

  private Api.Response take(String fields) {
    return queue.send("POST", "/queue/$/take", "{'check_idle':true," + fields + "}");
  }
}
