package io.ottla.kafka.server;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.kafka.server.KafkaClusterFixture.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.append.Event;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.QueueOrder;
import io.ottla.state.queue.RetryPolicy;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareFetchResponse;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests members of a share group that lose their connection, and with it their session. */
class ShareSessionsTest {
  private static final byte ACCEPT = 1;

  @AutoClose private static KafkaClusterFixture cluster;
  @AutoClose private static KafkaServer server;

  private ServedQueue queue;
  private int port;
  @AutoClose private KafkaListener listener;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    cluster = new KafkaClusterFixture(directory);
    server = TestKafkaServers.start(cluster.services(), /* autoCreateTopics= */ false);
    for (int partition = 0; partition < 2; partition++) {
      var event = new Event(partition, null, ByteBuffer.allocate(1), List.of(), Event.NO_TIMESTAMP);
      var request =
          new ProduceRequest(
              Optional.empty(), TOPIC, List.of(event), HangTimeout.DURATION, Optional.empty());
      value(cluster.services().produceEvents(Permissions.ALL).produce(request));
    }
  }

  @BeforeEach
  void createQueue() throws IOException {
    var settings =
        new QueueSettings(
            QueueSettings.EARLIEST, 3_600_000, new RetryPolicy(2, 0, 0), QueueOrder.NONE, false);
    queue =
        value(
            cluster
                .services()
                .queues(Permissions.ALL, Action.OPERATE)
                .create(
                    Optional.empty(),
                    "q-" + UUID.randomUUID(),
                    List.of(TOPIC),
                    settings,
                    Optional.empty())
                .then(ServedQueue::awaitReady));
    listener = server.listen(cluster.listenerBroker(), 0);
    port = listener.port();
  }

  @Test
  void onlyTheMemberThatHadARecordCanAcceptItOnANewConnection() throws IOException {
    fetchAndDisconnect("m", 0);

    try (var socket = new KafkaSocket(port)) {
      assertThat(accept(socket, "other", 0).error()).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
      assertThat(value(queue.counts()).accepted()).isZero();
      assertThat(accept(socket, "m", 0).error()).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
    }

    assertThat(value(queue.counts()).accepted()).isOne();
  }

  @Test
  void recordsOfACrashedMemberGetTheirLastDeliveriesOneAtATime() throws IOException {
    fetchAndDisconnect("crashed", 0);
    fetchAndDisconnect("crashed", 1);

    try (var first = new KafkaSocket(port);
        var second = new KafkaSocket(port)) {
      assertThat(fetch(first, "first", 0, 0)).isTrue();
      assertThat(fetch(second, "second", 1, 0)).isFalse();
      assertThat(accept(first, "first", 0).error()).isEqualTo(Errors.NONE);
      assertThat(fetch(second, "second", 1, HangTimeout.MILLIS)).isTrue();
    }
  }

  private void fetchAndDisconnect(String member, int partition) throws IOException {
    try (var socket = new KafkaSocket(port)) {
      assertThat(fetch(socket, member, partition, 0)).isTrue();
    }
    await().until(() -> value(queue.counts()).inFlight() == 0);
  }

  /** Opens a session, and returns whether it has acquired a record. */
  private boolean fetch(KafkaSocket socket, String member, int partition, int waitMs)
      throws IOException {
    var request = request(member, new FetchPartition().setPartitionIndex(partition));
    var response =
        (ShareFetchResponse) socket.call(2, request.setMaxRecords(1).setMaxWaitMs(waitMs));
    return response.data().responses().stream()
        .flatMap(topic -> topic.partitions().stream())
        .anyMatch(data -> !data.acquiredRecords().isEmpty());
  }

  /** Accepts a partition's record in the second request of a session. */
  private ShareFetchResponse accept(KafkaSocket socket, String member, int partition)
      throws IOException {
    var batch = new AcknowledgementBatch().setAcknowledgeTypes(List.of(ACCEPT));
    var acks =
        new FetchPartition().setPartitionIndex(partition).setAcknowledgementBatches(List.of(batch));
    return (ShareFetchResponse) socket.call(2, request(member, acks).setShareSessionEpoch(1));
  }

  private ShareFetchRequestData request(String member, FetchPartition partition) {
    UUID topicId = queue.topics().getFirst().id();
    var topic =
        new FetchTopic()
            .setTopicId(
                new Uuid(topicId.getMostSignificantBits(), topicId.getLeastSignificantBits()));
    topic.partitions().add(partition);
    var request = new ShareFetchRequestData().setGroupId(queue.queue().name()).setMemberId(member);
    request.topics().add(topic);
    return request;
  }
}
