package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.limit.StateKind;
import io.ottla.state.metadata.Topic;
import io.ottla.state.queue.QueueTable;
import io.ottla.storage.record.Delay;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests the limits on replicated state through the HTTP API, with several owners. */
class StateLimitsTest {
  @TempDir private static Path directory;
  private static SecuredServerFixture server;

  @BeforeAll
  static void start() throws Exception {
    String grants = "produce:* consume:*@team-*";
    server =
        new SecuredServerFixture(directory, Map.of("root", "admin", "ada", grants, "bob", grants));
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
  }

  @Test
  @Tag("merge")
  void addingPartitionsUnderManyQueuesIsRejectedAndCounted() throws Exception {
    server.ok("root", "POST /topic {'name':'jobs','partitions':1}");
    long queues = limitOf(StateKind.QUEUE_PARTITIONS).at("/usage/limit").asLong() / 1_000 + 1;
    for (int i = 0; i < queues; i++) {
      server.ok("ada", "POST /queue {'name':'team-q" + i + "','topics':['jobs']}");
    }

    var response = server.http("root", "PATCH /topic/jobs {'partitions':1000}");

    assertThat(response.statusCode()).isEqualTo(429);
    assertThat(response.body())
        .contains("too_many_queues", "queue_partitions", "delete unused queues");
    assertThat(holdersOf(StateKind.QUEUE_PARTITIONS)).containsExactly("token:ada");
    assertThat(server.http("root", "GET /metrics").body())
        .containsPattern("ottla_state_rejections_total\\S*queue_partitions\\S* 1")
        .containsPattern("ottla_state_used_entries\\S*queue_partitions\\S* " + queues);
  }

  @Test
  @Tag("merge")
  void groupMemoryLimitAppliesToTheSumOfAManifestsPartitions() throws Exception {
    server.ok("root", "POST /topic {'name':'a','partitions':1}");
    server.ok("root", "POST /topic {'name':'b','partitions':1}");
    String dryRun =
        "POST /manifest?dry_run=true {'yaml':'topics:\\n"
            + "- {name: a, partitions: %s}\\n- {name: b, partitions: %s}'}";
    for (int i = 0; server.http("root", dryRun.formatted(801, 1)).statusCode() == 200; i++) {
      server.ok("root", "POST /consumer {'topics':['a','b'],'group':'both-" + i + "'}");
    }
    server.ok("root", dryRun.formatted(401, 1));
    server.ok("root", dryRun.formatted(1, 401));

    var response = server.http("root", dryRun.formatted(401, 401));

    assertThat(response.body()).contains("too_many_groups", "\"line\":3", "\"retriable\":false");
  }

  @Tag("soak")
  @Test
  void fullDueTimeIndexRejectsOnlyDelayedEvents() throws Exception {
    server.ok("root", "POST /topic {'name':'later','partitions':1}");
    fillDueTimeIndex("later");
    String event = "{'topic':'later','value':1,'delay_ms':3600000}";

    for (String request :
        List.of("POST /events " + event, "POST /transaction {'events':[" + event + "]}")) {
      var response = server.http("ada", request);
      assertThat(response.statusCode()).isEqualTo(429);
      assertThat(response.body()).contains("too_many_delayed", "scheduled_events");
    }

    server.ok("ada", "POST /events {'topic':'later','value':1}");
    server.ok("root", "DELETE /topic/later");
  }

  /** Writes to the index of the only replica, because publishing that many events is slow. */
  private static void fillDueTimeIndex(String name) {
    Topic topic = server.servingCluster().view().topic(name).orElseThrow();
    QueueTable table =
        server.servingCluster().dataGroup(topic, 0).localLeader().orElseThrow().queues();
    long offset = 0;
    for (int events = 1 << 16; events > 0; events /= 2) {
      while (table.schedules().checkSchedule(topic.id(), events).isEmpty()) {
        table
            .schedules()
            .schedule(topic.id(), 0, offset, List.of(new Delay(0, events, Long.MAX_VALUE)));
        offset += events;
      }
    }
  }

  @Test
  void operatorDeletesOnlyIdleProducersOfOneOwner() throws Exception {
    String ada = publishWithNewProducer("ada");
    String bob = publishWithNewProducer("bob");
    assertThat(holdersOf(StateKind.HTTP_PRODUCER_STATE)).containsExactly("token:ada", "token:bob");

    assertThat(server.http("root", "DELETE /producer?owner=ada").statusCode()).isEqualTo(400);
    assertThat(server.ok("root", "DELETE /producer?owner=token:ada").get("deleted").asInt())
        .isZero();
    assertThat(
            server.ok("root", "DELETE /producer?owner=token:ada&idle_ms=0").get("deleted").asInt())
        .isOne();

    assertThat(holdersOf(StateKind.PRODUCERS)).containsExactly("token:bob");
    assertThat(holdersOf(StateKind.HTTP_PRODUCER_STATE)).containsExactly("token:bob");
    assertThat(server.http("ada", ada).body()).contains("producer_expired");
    server.ok("bob", bob);
  }

  @Test
  void groupsCountAgainstTheirCreatorAndEventIdsAgainstNoOne() throws Exception {
    server.ok("ada", "POST /consumer {'topics':['orders'],'group':'team-a'}");
    server.ok("bob", "GET /events?topic=orders");
    server.ok("root", "POST /offset {'group':'reset','topic':'orders','to':'latest'}");
    server.ok("ada", "POST /events {'topic':'orders','id':'a','value':1}");

    assertThat(holdersOf(StateKind.CONSUMER_GROUPS))
        .containsExactlyInAnyOrder("token:ada", "token:bob", "token:root");
    assertThat(holdersOf(StateKind.EVENT_IDS)).isEmpty();
  }

  /** Returns the publish request, so that it can be retried. */
  private static String publishWithNewProducer(String caller) throws Exception {
    JsonNode id = server.ok(caller, "POST /producer {'name':'p'}").get("producer_id");
    String request =
        "POST /events {'topic':'orders','value':1,'sequence':1,'producer_id':" + id + "}";
    server.ok(caller, request);
    return request;
  }

  private static List<String> holdersOf(StateKind kind) throws Exception {
    return limitOf(kind).findValuesAsString("name");
  }

  private static JsonNode limitOf(StateKind kind) throws Exception {
    return server
        .ok("root", "GET /limits")
        .get("limits")
        .valueStream()
        .filter(limit -> limit.get("kind").asString().equals(kind.publicName()))
        .findAny()
        .orElseThrow();
  }
}
