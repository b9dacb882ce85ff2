package io.ottla.kafka.server;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.kafka.server.KafkaClusterFixture.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.serving.append.Event;
import io.ottla.kafka.handler.topic.Administration;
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
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ShareFetchResponse;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the sessions of a share group's members relate to their connections. */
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
        cluster
            .services()
            .queues(Permissions.ALL, Action.OPERATE)
            .create(
                Optional.empty(),
                "q-" + UUID.randomUUID(),
                List.of(TOPIC),
                settings,
                Optional.empty())
            .awaitReady();
    listener = server.listen(cluster.listenerBroker(), 0);
    port = listener.port();
  }

  @Test
  void onlyTheMemberThatHadARecordCanAcceptItOnANewConnection() throws IOException {
    fetchAndDisconnect("m", 0);

    try (var socket = new KafkaSocket(port)) {
      assertThat(accept(socket, "other", 0).error()).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
      assertThat(queue.counts().accepted()).isZero();
      assertThat(accept(socket, "m", 0).error()).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
    }

    assertThat(queue.counts().accepted()).isOne();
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

  @Test
  void drainAcquiresNoMoreRecordsAndWaitsForTheAcknowledgements() throws Exception {
    try (var stopping = TestKafkaServers.start(cluster.services(), /* autoCreateTopics= */ false);
        var socket = new KafkaSocket(stopping.listen(cluster.listenerBroker(), 0).port())) {
      assertThat(fetch(socket, "m", 0, 0)).isTrue();
      stopping.drainShareSessions(Duration.ZERO);
      CompletableFuture<Long> inFlightAfterDrain =
          CompletableFuture.supplyAsync(
              () -> {
                stopping.drainShareSessions(HangTimeout.DURATION.multipliedBy(2));
                return queue.counts().inFlight();
              },
              Thread::startVirtualThread);

      assertThat(fetch(socket, "other", 1, 0)).isFalse();
      assertThat(inFlightAfterDrain).isNotDone();
      assertThat(acknowledge(socket, "m", 1, 0)).containsOnlyKeys(Errors.NONE);

      assertThat(inFlightAfterDrain.get(HangTimeout.SECONDS, TimeUnit.SECONDS)).isZero();
    }
  }

  /** franz-go sends ShareFetch on one connection, and ShareAcknowledge on another. */
  @Test
  void franzGoAcknowledgesAndClosesItsSessionOnASecondConnection() throws IOException {
    try (var fetches = new KafkaSocket(port);
        var others = new KafkaSocket(port)) {
      assertThat(fetch(fetches, "m", 0, 0)).isTrue();
      assertThat(acknowledge(others, "m", 1, 0)).containsOnlyKeys(Errors.NONE);
      assertThat(continueSession(fetches, "m", 2, 1)).isEqualTo(Errors.NONE);
      assertThat(queue.counts().inFlight()).isOne();

      assertThat(acknowledge(others, "m", -1, 1)).containsOnlyKeys(Errors.NONE);

      assertThat(queue.counts().accepted()).isEqualTo(2);
      assertThat(continueSession(fetches, "m", 4, 1)).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
    }
  }

  @Test
  void membersThatShareAConnectionHaveTheirOwnSessions() throws IOException {
    try (var socket = new KafkaSocket(port)) {
      assertThat(fetch(socket, "first", 0, 0)).isTrue();
      assertThat(fetch(socket, "second", 1, 0)).isTrue();

      assertThat(queue.counts().inFlight()).isEqualTo(2);
      assertThat(acknowledge(socket, "third", 1, 0))
          .containsOnlyKeys(Errors.SHARE_SESSION_NOT_FOUND);
      assertThat(continueSession(socket, "first", 1, 0)).isEqualTo(Errors.NONE);
      assertThat(continueSession(socket, "second", 1, 1)).isEqualTo(Errors.NONE);
    }

    await().until(() -> queue.counts().inFlight() == 0);
  }

  @Test
  void sessionEndsWithTheConnectionOfItsLatestFetch() throws IOException {
    try (var latest = new KafkaSocket(port)) {
      try (var earlier = new KafkaSocket(port)) {
        assertThat(fetch(earlier, "moves", 0, 0)).isTrue();
        assertThat(fetch(earlier, "stays", 1, 0)).isTrue();
        assertThat(continueSession(latest, "moves", 1, 0)).isEqualTo(Errors.NONE);
      }
      await().until(() -> queue.counts().inFlight() == 1);

      assertThat(continueSession(latest, "moves", 2, 0)).isEqualTo(Errors.NONE);
    }

    await().until(() -> queue.counts().inFlight() == 0);
  }

  @Test
  void shareAcknowledgeNeitherOpensNorReplacesASession() throws IOException {
    try (var socket = new KafkaSocket(port)) {
      assertThat(fetch(socket, "m", 0, 0)).isTrue();

      assertThat(acknowledge(socket, "m", 0, 0))
          .containsOnlyKeys(Errors.INVALID_SHARE_SESSION_EPOCH);

      assertThat(acknowledge(socket, "m", 1, 0)).containsOnlyKeys(Errors.NONE);
    }
  }

  @Test
  void aWaitingFetchAcquiresNothingAfterItsSessionWasClosed() throws Exception {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor();
        var fetches = new KafkaSocket(port);
        var others = new KafkaSocket(port)) {
      Future<AbstractResponse> waiting;
      try (var holder = new KafkaSocket(port)) {
        assertThat(fetch(holder, "holder", 1, 0)).isTrue();
        assertThat(fetch(fetches, "m", 0, 0)).isTrue();
        assertThat(continueSession(fetches, "m", 1, 1)).isEqualTo(Errors.NONE);
        var batch = new AcknowledgementBatch().setAcknowledgeTypes(List.of(ACCEPT));
        var request = request("m", new FetchPartition().setAcknowledgementBatches(List.of(batch)));
        request.setShareSessionEpoch(2).setMaxRecords(1).setMaxWaitMs(HangTimeout.MILLIS);
        waiting = threads.submit(() -> fetches.call(2, request));
        await().until(() -> queue.counts().accepted() == 1);

        var close = new ShareAcknowledgeRequestData().setGroupId(queue.queue().name());
        close.setMemberId("m").setShareSessionEpoch(-1);
        assertThat(others.call(2, close).errorCounts()).containsOnlyKeys(Errors.NONE);
      }

      assertThat(hasAcquired((ShareFetchResponse) waiting.get())).isFalse();
      await().until(() -> queue.counts().inFlight() == 0);
    }
  }

  @Test
  void sessionEndsWithAnErrorAtTenThousandPartitionsMoreThanItsQueueHas() throws IOException {
    int limit = queue.partitions().size() + 10_000;
    ShareFetchRequestData request = request("m", new FetchPartition());
    for (int i = 1; i < limit; i++) {
      request
          .topics()
          .iterator()
          .next()
          .partitions()
          .add(new FetchPartition().setPartitionIndex(i));
    }

    try (var socket = new KafkaSocket(port)) {
      assertThat(((ShareFetchResponse) socket.call(2, request)).error()).isEqualTo(Errors.NONE);
      assertThat(continueSession(socket, "m", 1, 0)).isEqualTo(Errors.NONE);
      assertThat(continueSession(socket, "m", 2, limit))
          .isEqualTo(Errors.SHARE_SESSION_LIMIT_REACHED);
      assertThat(continueSession(socket, "m", 3, 0)).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
    }
  }

  /** Adds a partition to a session, and acquires its record if that is available. */
  private Errors continueSession(KafkaSocket socket, String member, int epoch, int partition)
      throws IOException {
    var request = request(member, new FetchPartition().setPartitionIndex(partition));
    request.setShareSessionEpoch(epoch).setMaxRecords(1);
    return ((ShareFetchResponse) socket.call(2, request)).error();
  }

  /** Accepts a partition's record with ShareAcknowledge, and returns the error counts. */
  private Map<Errors, Integer> acknowledge(
      KafkaSocket socket, String member, int epoch, int partition) throws IOException {
    var batch =
        new ShareAcknowledgeRequestData.AcknowledgementBatch().setAcknowledgeTypes(List.of(ACCEPT));
    var topic = new AcknowledgeTopic().setTopicId(topicId());
    topic
        .partitions()
        .add(
            new AcknowledgePartition()
                .setPartitionIndex(partition)
                .setAcknowledgementBatches(List.of(batch)));
    var request = new ShareAcknowledgeRequestData().setGroupId(queue.queue().name());
    request.setMemberId(member).setShareSessionEpoch(epoch).topics().add(topic);
    return socket.call(2, request).errorCounts();
  }

  private Uuid topicId() {
    return Administration.toKafkaUuid(queue.topics().getFirst().id());
  }

  private void fetchAndDisconnect(String member, int partition) throws IOException {
    try (var socket = new KafkaSocket(port)) {
      assertThat(fetch(socket, member, partition, 0)).isTrue();
    }
    await().until(() -> queue.counts().inFlight() == 0);
  }

  /** Opens a session, and returns whether it has acquired a record. */
  private boolean fetch(KafkaSocket socket, String member, int partition, int waitMs)
      throws IOException {
    var request = request(member, new FetchPartition().setPartitionIndex(partition));
    return hasAcquired(
        (ShareFetchResponse) socket.call(2, request.setMaxRecords(1).setMaxWaitMs(waitMs)));
  }

  private static boolean hasAcquired(ShareFetchResponse response) {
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
    var topic = new FetchTopic().setTopicId(topicId());
    topic.partitions().add(partition);
    var request = new ShareFetchRequestData().setGroupId(queue.queue().name()).setMemberId(member);
    request.topics().add(topic);
    return request;
  }
}
