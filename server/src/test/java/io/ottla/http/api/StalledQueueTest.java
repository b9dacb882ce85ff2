package io.ottla.http.api;

import static io.ottla.platform.memory.TestBudgets.withBrokers;
import static io.ottla.platform.memory.TestBudgets.withStateBytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.handler.topic.Administration;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.server.KafkaSocket;
import io.ottla.kafka.server.TestKafkaServers;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.requests.ShareFetchResponse;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests a queue whose share of memory is full of retrying jobs, except for the space of one. Each
 * job that finishes must let the next one start.
 */
@Tag("merge")
class StalledQueueTest {
  private static final MemoryBudget MEMORY =
      withStateBytes(withBrokers(MemoryBudget.ofHeap(1L << 30), 1), 2_100_000);
  private static final byte ACCEPT = 1;

  @AutoClose private EmbeddedDeployment server;
  private Api api;

  /** The first job that has not started. */
  private long nextOffset;

  @BeforeEach
  void fillShare(@TempDir Path directory) throws IOException {
    var settings = EmbeddedDeployment.settings(EmbeddedDeployment.RETENTION_INTERVAL);
    server = EmbeddedDeployment.open(directory, settings.withMemory(MEMORY));
    api = server.api();
    post("/cluster", "{'name':'c1','num_brokers':1}").ok(201);
    post("/topic", "{'name':'t','partitions':1}").ok(201);
    post("/topic", "{'name':'out','partitions':1}").ok(201);
    await().until(() -> limitBytes() < MEMORY.stateBytes());
    post("/queue", "{'name':'q','topics':['t'],'lease_ms':3600000,'retry_backoff_ms':3600000}")
        .ok(201);
    byte[] lines = "{\"value\":0}\n".repeat(10_000).getBytes(UTF_8);
    api.post("/events?topic=t", lines, "Content-Type", "application/x-ndjson").ok(201);
    JsonNode first = post("/queue/q/take", "{'wait_ms':50000}").ok(200);
    nextOffset = 1;
    for (JsonNode taken = take(); !taken.get("events").isEmpty(); taken = take()) {
      post("/queue/q/ack", "{'release':" + taken.get("lease") + "}").ok(200);
      nextOffset += taken.get("events").size();
    }
    assertThat(nextOffset).isBetween(1000L, 9000L);
    post("/queue/q/ack", "{'accept':" + first.get("lease") + "}").ok(200);
  }

  @Test
  void transactionThatAcceptsAJobLetsTheNextOneStart() {
    for (int i = 0; i < 3; i++) {
      JsonNode taken = take();
      assertThat(taken.get("events").findValuesAsString("offset"))
          .containsExactly(Long.toString(nextOffset + i));

      String events = "'events':[{'topic':'out','value':1}]";
      post("/transaction", "{'queue':'q','accept':" + taken.get("lease") + "," + events + "}")
          .ok(201);
    }
  }

  @Test
  void deadLettersStallTheQueueUntilTheyAreDiscarded() {
    long changed = 0;
    while (changed < nextOffset - 1) {
      long count =
          post("/queue/q/reschedule", "{'state':'retrying','delay_ms':0}")
              .ok(200)
              .get("count")
              .asLong();
      assertThat(count).isPositive();
      changed += count;
    }
    long rejected = 0;
    for (JsonNode taken = take(); !taken.get("events").isEmpty(); taken = take()) {
      post("/queue/q/ack", "{'reject':" + taken.get("lease") + "}").ok(200);
      rejected += taken.get("events").size();
    }

    JsonNode queue = api.get("/queue/q").ok(200);
    assertThat(queue.get("dead").asLong()).isEqualTo(rejected).isEqualTo(nextOffset);
    assertThat(queue.get("stalled").asBoolean()).isTrue();
    assertThat(api.get("/problems?type=queue").ok(200).findValuesAsString("summary"))
        .anyMatch(summary -> summary.contains("is stalled by " + nextOffset + " dead letters"));

    post("/queue/q/discard", "{'all':true}").ok(200);
    assertThat(take().get("events")).isNotEmpty();
  }

  @Test
  void shareConsumerThatAcceptsAJobAcquiresTheNextOne() throws IOException {
    ServingCluster cluster = server.deployment().cluster(Optional.empty());
    var broker = new ListenerBroker(cluster, cluster.endpoints().getFirst().id());
    try (var kafka = TestKafkaServers.start(server.services(), /* autoCreateTopics= */ false);
        var socket = new KafkaSocket(kafka.listen(broker, 0).port())) {
      List<AcknowledgementBatch> acks = List.of();
      for (int epoch = 0; epoch < 3; epoch++) {
        long offset = nextOffset + epoch;
        assertThat(fetch(socket, cluster, epoch, acks))
            .extracting(range -> List.of(range.firstOffset(), range.lastOffset()))
            .containsExactly(List.of(offset, offset));

        var accept = new AcknowledgementBatch().setAcknowledgeTypes(List.of(ACCEPT));
        acks = List.of(accept.setFirstOffset(offset).setLastOffset(offset));
      }
    }
  }

  private static List<AcquiredRecords> fetch(
      KafkaSocket socket, ServingCluster cluster, int epoch, List<AcknowledgementBatch> acks)
      throws IOException {
    var topicId = Administration.toKafkaUuid(cluster.view().topic("t").orElseThrow().id());
    var topic = new FetchTopic().setTopicId(topicId);
    topic.partitions().add(new FetchPartition().setAcknowledgementBatches(acks));
    var request =
        new ShareFetchRequestData().setGroupId("q").setMemberId("m").setShareSessionEpoch(epoch);
    request.setMaxRecords(500).setMaxWaitMs(HangTimeout.MILLIS).topics().add(topic);
    var response = (ShareFetchResponse) socket.call(2, request);
    return response.data().responses().iterator().next().partitions().getFirst().acquiredRecords();
  }

  private long limitBytes() {
    return api.get("/limits")
        .ok(200)
        .get("limits")
        .valueStream()
        .filter(limit -> limit.get("kind").asString().equals("queue_state"))
        .mapToLong(limit -> limit.at("/usage/limit").asLong())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private JsonNode take() {
    return post("/queue/q/take", "{'max_events':1000}").ok(200);
  }

  private Api.Response post(String path, String body) {
    return api.post(path, body.replace('\'', '"'));
  }
}
