package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.awaitLeader;
import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.platform.result.Rejections.errorOf;
import static io.ottla.service.coordinator.ConsumerFixture.LONG_WAIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Topics;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.consumer.offset.SeekRequest;
import io.ottla.service.consumer.poll.MemberPoll;
import io.ottla.service.consumer.poll.PollRequest;
import io.ottla.service.consumer.poll.PollRequest.AutoCommit;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import io.ottla.service.coordinator.ConsumerFixture.Poll;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.fetch.FetchRequest;
import io.ottla.service.fetch.TestFetchRequests;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.FilteredScans;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.PollStatus;
import io.ottla.state.group.model.MemberClient;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests both kinds of event stream: consumer streams, which poll continuously on behalf of a
 * consumer, and partition streams, which tail a single partition.
 */
class StreamsTest {
  private static final Duration SHORT_WAIT = Duration.ofMillis(20);

  @TempDir static Path dataDir;

  @AutoClose private static ConsumerFixture fixture;
  private static int topicCounter;
  private String topic;

  @BeforeAll
  static void open() throws IOException {
    fixture = ConsumerFixture.open(dataDir.resolve("shared"));
    fixture.deployment.createCluster("c1", 1);
  }

  @BeforeEach
  void createTopic() {
    topic = "t" + topicCounter++;
    fixture.deployment.createTopic(topic, 1);
  }

  /** Reuses one {@code MemberPoll} for consecutive reads, as a stream does. */
  @Test
  void deliversWithheldEventsAfterRevocationIsCancelled() {
    fixture.deployment.createTopic("two", 2);
    fixture.publish("two", 0, "a");
    fixture.publish("two", 1, "b");
    Optional<String> group = Optional.of("two");
    long first = value(fixture.tryCreateConsumer(group, "two")).consumerId();
    ConsumerRef consumer = new ConsumerLookup(fixture.deployment.deployment()).find(first);
    CoordinatorRuntime runtime = fixture.coordinators.runtimeFor(consumer.cluster(), "two");
    var poll =
        new GroupRequest.Poll(
            "two",
            consumer.memberId(),
            List.of("two"),
            Optional.empty(),
            Optional.empty(),
            0,
            Optional.empty(),
            0,
            MemberClient.UNKNOWN);
    List<String> delivered = new ArrayList<>();
    try (MemberPoll memberPoll =
        MemberPoll.begin(
            consumer,
            runtime,
            new BatchReader(new FilteredScans(FilteredScans.DEFAULT_TIME_LIMIT)),
            poll,
            ConsumerFixture.DEFAULT_LIMITS)) {
      assertThat(memberPoll.fetch()).isTrue();
      long second = value(fixture.tryCreateConsumer(group, "two")).consumerId();
      delivered.addAll(ConsumerFixture.texts(memberPoll.deliver().result()));
      assertThat(delivered).hasSize(1);
      fixture.deleteService.delete(second);
      assertThat(memberPoll.status()).isEqualTo(PollStatus.CURRENT);

      fixture.publish("two", 0, "c");
      fixture.publish("two", 1, "d");
      assertThat(memberPoll.fetch()).isTrue();
      delivered.addAll(ConsumerFixture.texts(memberPoll.deliver().result()));
    }

    assertThat(delivered).containsExactlyInAnyOrder("a", "b", "c", "d");
  }

  /** The newer request arrives after the stream checked its status and before it polls again. */
  @Test
  void abandonedStreamDoesNotSupersedeNewerPoll() {
    long id = value(fixture.tryCreateConsumer(Optional.of(topic), topic)).consumerId();
    ConsumerRef consumer = new ConsumerLookup(fixture.deployment.deployment()).find(id);
    CoordinatorRuntime runtime = fixture.coordinators.runtimeFor(consumer.cluster(), topic);
    var request =
        new GroupRequest.Poll(
            topic,
            consumer.memberId(),
            List.of(topic),
            Optional.empty(),
            Optional.empty(),
            0,
            Optional.empty(),
            0,
            MemberClient.UNKNOWN);
    var reader = new BatchReader(new FilteredScans(FilteredScans.DEFAULT_TIME_LIMIT));
    var limits = ConsumerFixture.DEFAULT_LIMITS;

    try (MemberPoll stream = MemberPoll.begin(consumer, runtime, reader, request, limits);
        MemberPoll newer = MemberPoll.begin(consumer, runtime, reader, request, limits)) {
      ServiceError error = errorOf(() -> stream.beginNext(request));

      assertThat(newer.status()).isEqualTo(PollStatus.CURRENT);
      assertThat(error.code()).isEqualTo(ErrorCode.POLL_SUPERSEDED);
    }
  }

  private static PollRequest request(Poll poll, boolean autoCommit) {
    return request(poll, autoCommit, SHORT_WAIT);
  }

  private static PollRequest request(Poll poll, boolean autoCommit, Duration interval) {
    PollRequest base = ConsumerFixture.request(poll);
    return new PollRequest(
        base.cluster(),
        base.topic(),
        base.consumerId(),
        base.group(),
        base.from(),
        base.cursor(),
        new AutoCommit(Optional.of(autoCommit), interval),
        base.sessionTimeout(),
        base.limits(),
        base.paused(),
        MemberClient.UNKNOWN,
        Optional.empty());
  }

  private static List<String> texts(Chunk chunk) {
    return chunk.records().stream()
        .flatMap(records -> records.records().stream())
        .map(ConsumerFixture::text)
        .toList();
  }

  /** Reads chunks from the stream until at least {@code count} events have arrived. */
  private static List<String> read(EventStream stream, int count) throws InterruptedException {
    List<String> texts = new ArrayList<>();
    while (texts.size() < count) {
      texts.addAll(texts(stream.next(LONG_WAIT)));
    }
    return texts;
  }

  @Test
  void resumesFromPositionAfterCoordinatorBrokerCrashes() throws Exception {
    try (ConsumerFixture isolated = ConsumerFixture.open(dataDir.resolve("own"))) {
      isolated.deployment.createCluster("c1", 3);
      isolated.deployment.createTopic("t", 3);
      isolated.publish("t", 0, "a0");
      isolated.publish("t", 1, "a1");
      PollRequest subscribe = request(Poll.subscribe("t"), false);
      try (EventStream stream = isolated.streamService.open(subscribe)) {
        assertThat(read(stream, 2)).containsExactlyInAnyOrder("a0", "a1");
        long id = stream.consumerId().orElseThrow();
        ServingCluster cluster = isolated.deployment.deployment().clusters().getFirst();
        int coordinatorGroup = GroupCoordinators.dataGroupOf("consumer-" + id, 3);
        int leader = awaitLeader(cluster.dataGroup(coordinatorGroup));

        new Clusters(isolated.deployment.deployment())
            .stopBroker("c1", leader, Clusters.StopMode.CRASH, Consent.FORCE);
        isolated.publish("t", 0, "b0");
        isolated.publish("t", 1, "b1");
        isolated.publish("t", 2, "b2");

        assertThat(read(stream, 3)).containsExactlyInAnyOrder("b0", "b1", "b2");
        assertThat(texts(stream.next(SHORT_WAIT))).isEmpty();
      }
    }
  }

  @Test
  void autoCommitsOnlyEventsAlreadySent() throws Exception {
    fixture.publish(topic, 0, "a", "b");
    try (EventStream stream = fixture.streamService.open(request(Poll.subscribe(topic), true))) {
      assertThat(read(stream, 2)).hasSize(2);
      long id = stream.consumerId().orElseThrow();
      assertThat(fixture.committedOffset(id, 0)).isEqualTo(-1);

      await()
          .until(() -> {
            stream.next(SHORT_WAIT);
            return fixture.committedOffset(id, 0) == 2;
          });
      fixture.publish(topic, 0, "c");
      assertThat(read(stream, 1)).containsExactly("c");
      assertThat(fixture.committedOffset(id, 0)).isEqualTo(2);
    }
  }

  @Test
  void commitsNothingBeforeFirstEvent() throws Exception {
    try (EventStream stream = fixture.streamService.open(request(Poll.subscribe(topic), true))) {
      long id = stream.consumerId().orElseThrow();
      for (int i = 0; i < 10; i++) {
        assertThat(stream.next(SHORT_WAIT).isEmpty()).isTrue();
      }

      assertThat(fixture.committedOffset(id, 0)).isEqualTo(-1);
    }
  }

  @Test
  void commitsOnlyExplicitlyWhenAutoCommitIsDisabled() throws Exception {
    fixture.publish(topic, 0, "a", "b");
    try (EventStream stream = fixture.streamService.open(request(Poll.subscribe(topic), false))) {
      read(stream, 2);
      long id = stream.consumerId().orElseThrow();
      for (int i = 0; i < 5; i++) {
        stream.next(SHORT_WAIT);
      }
      assertThat(fixture.committedOffset(id, 0)).isEqualTo(-1);

      value(fixture.tryCommit(id));

      assertThat(fixture.committedOffset(id, 0)).isEqualTo(2);
    }
  }

  @Test
  void releasesRevokedPartitionsImmediatelyWhenAutoCommitIsDisabled() throws Exception {
    Poll groupPoll = Poll.subscribe(createTwoPartitionTopic()).withGroup("letting-go");
    try (EventStream firstStream = fixture.streamService.open(request(groupPoll, false))) {
      firstStream.next(Duration.ZERO);
      var firstRead = ConsumerFixture.runAsync(() -> readUntilEnd(firstStream));
      try (EventStream secondStream = fixture.streamService.open(request(groupPoll, false))) {
        var secondRead = ConsumerFixture.runAsync(() -> next(secondStream));
        fixture.publish(groupPoll.topic().orElseThrow(), 0, "a");
        fixture.publish(groupPoll.topic().orElseThrow(), 1, "b");

        assertThat(secondRead).succeedsWithin(HangTimeout.DURATION);
      }
      firstStream.cancel();
      assertThat(firstRead).succeedsWithin(HangTimeout.DURATION);
    }
  }

  /** The client may not have received those events yet, and a duplicate is preferable to a loss. */
  @Test
  void revocationDoesNotCommitEventsSentWithinCommitInterval() throws Exception {
    Poll groupPoll = Poll.subscribe(createTwoPartitionTopic()).withGroup("sent-just-now");
    fixture.publish(groupPoll.topic().orElseThrow(), 0, "a");
    fixture.publish(groupPoll.topic().orElseThrow(), 1, "b");
    try (EventStream firstStream =
        fixture.streamService.open(request(groupPoll, true, Duration.ofHours(1)))) {
      assertThat(read(firstStream, 2)).containsExactlyInAnyOrder("a", "b");
      var firstRead = ConsumerFixture.runAsync(() -> readUntilEnd(firstStream));
      try (EventStream secondStream = fixture.streamService.open(request(groupPoll, true))) {
        assertThat(read(secondStream, 1)).isSubsetOf("a", "b");
      }
      firstStream.cancel();
      assertThat(firstRead).succeedsWithin(HangTimeout.DURATION);
    }
  }

  @Test
  void revocationCommitsEventsSentOneCommitIntervalAgo() throws Exception {
    Poll groupPoll = Poll.subscribe(createTwoPartitionTopic()).withGroup("sent-before");
    fixture.publish(groupPoll.topic().orElseThrow(), 0, "a");
    fixture.publish(groupPoll.topic().orElseThrow(), 1, "b");
    try (EventStream firstStream = fixture.streamService.open(request(groupPoll, true));
        EventStream secondStream = fixture.streamService.open(request(groupPoll, true))) {
      var firstRead = ConsumerFixture.runAsync(() -> readUntilEnd(firstStream));
      var secondRead = ConsumerFixture.runAsync(() -> next(secondStream));
      fixture.publish(groupPoll.topic().orElseThrow(), 0, "c");
      fixture.publish(groupPoll.topic().orElseThrow(), 1, "d");

      List<String> received = new ArrayList<>(texts(value(secondRead.join())));
      firstStream.cancel();
      received.addAll(firstRead.join());

      assertThat(received).doesNotHaveDuplicates().contains("a", "b");
    }
  }

  private static List<String> readUntilEnd(EventStream stream) {
    List<String> texts = new ArrayList<>();
    for (Chunk chunk = value(next(stream)); !chunk.isEmpty(); chunk = value(next(stream))) {
      texts.addAll(texts(chunk));
    }
    return texts;
  }

  private String createTwoPartitionTopic() {
    String name = topic + "-two";
    fixture.deployment.createTopic(name, 2);
    return name;
  }

  @Test
  void continuesFromNewPositionAfterSeek() throws Exception {
    fixture.publish(topic, 0, "a", "b", "c");
    try (EventStream stream = fixture.streamService.open(request(Poll.subscribe(topic), false))) {
      read(stream, 3);
      long id = stream.consumerId().orElseThrow();

      var target = new PartitionOffset(Optional.of(topic), 0, 1, Optional.empty());
      fixture.seekService.seek(new SeekRequest.Offsets(id, List.of(target)));

      assertThat(read(stream, 2)).containsExactly("b", "c");
    }
  }

  @Test
  void endsWhenSupersededByPollOrConsumerIsDeleted() throws Exception {
    try (EventStream stream = fixture.streamService.open(request(Poll.subscribe(topic), true))) {
      long id = stream.consumerId().orElseThrow();
      var pendingRead = ConsumerFixture.runAsync(() -> next(stream));
      fixture.poll(Poll.forConsumer(id));
      assertThat(error(pendingRead.join()).code()).isEqualTo(ErrorCode.POLL_SUPERSEDED);
    }
    try (EventStream stream = fixture.streamService.open(request(Poll.subscribe(topic), true))) {
      var pendingRead = ConsumerFixture.runAsync(() -> next(stream));
      fixture.deleteService.delete(stream.consumerId().orElseThrow());
      assertThat(error(pendingRead.join()).code()).isEqualTo(ErrorCode.CONSUMER_NOT_FOUND);
    }
  }

  private static ServiceResult<Chunk> next(EventStream stream) {
    try {
      return ServiceResult.of(() -> stream.next(LONG_WAIT));
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void endingStreamUnblocksPendingRead() throws Exception {
    try (EventStream stream = fixture.streamService.open(request(Poll.subscribe(topic), true));
        EventStream partitionStream = fixture.streamService.open(fetchRequest(Optional.of(0L)))) {
      var pendingRead = ConsumerFixture.runAsync(() -> next(stream));
      var pendingPartitionRead = ConsumerFixture.runAsync(() -> next(partitionStream));

      stream.cancel();
      partitionStream.cancel();

      assertThat(value(pendingRead.join()).isEmpty()).isTrue();
      assertThat(value(pendingPartitionRead.join()).isEmpty()).isTrue();
    }
  }

  private FetchRequest fetchRequest(Optional<Long> offset) {
    return TestFetchRequests.of(
        Optional.empty(), topic, 0, offset, Optional.empty(), ConsumerFixture.DEFAULT_LIMITS);
  }

  @Test
  void tailsPartitionUntilTopicIsDeleted() throws Exception {
    fixture.publish(topic, 0, "a", "b");
    try (EventStream stream = fixture.streamService.open(fetchRequest(Optional.of(1L)))) {
      assertThat(read(stream, 1)).containsExactly("b");
      var pendingRead = ConsumerFixture.runAsync(() -> next(stream));
      fixture.publish(topic, 0, "c");
      assertThat(texts(value(pendingRead.join()))).containsExactly("c");

      new Topics(fixture.deployment.deployment()).delete(Optional.empty(), topic);

      assertThat(error(next(stream)).code()).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
    }
  }

  @Test
  void startOffsetBeyondLogEndFails() throws Exception {
    fixture.publish(topic, 0, "a");
    try (EventStream stream = fixture.streamService.open(fetchRequest(Optional.of(3L)))) {
      assertThat(errorOf(() -> stream.next(SHORT_WAIT)).code())
          .isEqualTo(ErrorCode.OFFSET_BEYOND_END);
    }
  }

  @Test
  void reportsEventsDeletedBeforeTheyWereRead() throws Exception {
    fixture.publish(topic, 0, "a", "b", "c");
    ServingCluster cluster = fixture.deployment.deployment().clusters().getFirst();
    var trim =
        new DataCommand.AdvanceLogStartOffset(cluster.view().topic(topic).orElseThrow().id(), 0, 2);
    try (EventStream partitionStream = fixture.streamService.open(fetchRequest(Optional.of(0L)));
        EventStream stream = fixture.streamService.open(request(Poll.subscribe(topic), true))) {
      cluster.dataGroup(1).accumulator().submit(List.of(trim)).join();

      Chunk chunk = value(next(stream));
      assertThat(value(next(partitionStream)).skipped()).isEqualTo(chunk.skipped());
      assertThat(read(partitionStream, 1)).containsExactly("c");
      assertThat(texts(chunk)).containsExactly("c");
      assertThat(chunk.skipped())
          .containsExactly(new PollResult.Skipped(new PollResult.NamedPartition(topic, 0), 0, 2));
    }
  }

  /** A batch is decoded once, however many streams tail the partition. */
  @Test
  void streamsOfSamePartitionReuseDecodedBatches() throws Exception {
    try (EventStream firstStream =
            fixture.streamService.open(request(Poll.subscribe(topic), true));
        EventStream secondStream =
            fixture.streamService.open(request(Poll.subscribe(topic), true))) {
      fixture.publish(topic, 0, "a", "b");

      Chunk first = value(next(firstStream));
      Chunk second = value(next(secondStream));

      assertThat(texts(first)).containsExactly("a", "b");
      assertThat(second.records().getFirst().runs().getFirst().batch())
          .isSameAs(first.records().getFirst().runs().getFirst().batch());
    }
  }
}
