package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.node.membership.Build;
import io.ottla.kafka.handler.topic.Administration;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.server.KafkaSocket;
import io.ottla.kafka.server.TestKafkaServers;
import io.ottla.state.metadata.Topic;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareFetchResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("merge")
class ShareAcksOnNodesTest {
  private static final byte ACCEPT = 1;

  @Test
  void formerLeaderForwardsAcknowledgementsAndAcquiresNothing(@TempDir Path directory)
      throws Exception {
    try (var nodes = EmbeddedNodes.bootstrapWithStableLeaders(directory, Build.CURRENT)) {
      nodes.createCluster("c1");
      Api api = nodes.api(1);
      api.post("/topic", "{\"name\":\"t\",\"partitions\":1}").ok(201);
      api.post("/queue", "{\"name\":\"q\",\"topics\":[\"t\"],\"lease_ms\":3600000}").ok(201);
      api.post("/events?topic=t", "[{\"value\":1},{\"value\":2}]").ok(201);
      ServingCluster first = nodes.deployment(1).cluster(Optional.empty());
      Topic topic = first.view().topic("t").orElseThrow();
      int group = topic.groupOfPartition().getFirst();
      int node = first.kafkaEndpoints().orElseThrow().knownLeader(group).orElseThrow();
      var broker = new ListenerBroker(nodes.deployment(node).cluster(Optional.empty()), node);
      try (var server =
              TestKafkaServers.start(nodes.services(node), /* autoCreateTopics= */ false);
          var socket = new KafkaSocket(server.listen(broker, 0).port())) {
        assertThat(fetch(socket, topic, 0, List.of()).acquiredRecords()).hasSize(1);
        nodes.deployment(node).beginShutdown();
        await().until(() -> broker.leaderOf(group).isPresent() && !broker.isLeaderOf(group));

        var accept = new AcknowledgementBatch().setAcknowledgeTypes(List.of(ACCEPT));
        PartitionData response = fetch(socket, topic, 1, List.of(accept));

        assertThat(Errors.forCode(response.acknowledgeErrorCode())).isEqualTo(Errors.NONE);
        assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(response.acquiredRecords()).isEmpty();
      }
    }
  }

  private static PartitionData fetch(
      KafkaSocket socket, Topic topic, int epoch, List<AcknowledgementBatch> acks)
      throws IOException {
    var fetchTopic = new FetchTopic().setTopicId(Administration.toKafkaUuid(topic.id()));
    fetchTopic.partitions().add(new FetchPartition().setAcknowledgementBatches(acks));
    var request =
        new ShareFetchRequestData().setGroupId("q").setMemberId("m").setShareSessionEpoch(epoch);
    request.setMaxRecords(1).setMaxWaitMs(HangTimeout.MILLIS).topics().add(fetchTopic);
    var response = (ShareFetchResponse) socket.call(2, request);
    return response.data().responses().iterator().next().partitions().getFirst();
  }
}
