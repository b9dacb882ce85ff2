package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.platform.result.Rejections.errorOf;
import static io.ottla.service.coordinator.ConsumerFixture.LONG_WAIT;
import static io.ottla.service.coordinator.ConsumerFixture.texts;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.admin.Topics;
import io.ottla.service.consumer.offset.CommitRequest;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.consumer.offset.CommitResult;
import io.ottla.service.consumer.offset.OffsetsRequest;
import io.ottla.service.consumer.poll.PollEvents;
import io.ottla.service.consumer.poll.PollRequest;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.coordinator.ConsumerFixture.Poll;
import io.ottla.service.fetch.FetchRequest;
import io.ottla.service.fetch.FetchResult;
import io.ottla.service.fetch.TestFetchRequests;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.metadata.Names;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests polls, fetches and offset commits on a single-broker cluster. Each test uses its own topic.
 */
class ConsumeTest {
  private static final AtomicInteger TOPIC_COUNTER = new AtomicInteger();

  @TempDir static Path dataDirectory;
  @AutoClose private static ConsumerFixture fixture;

  private String topic;

  @BeforeAll
  static void open() throws IOException {
    fixture = ConsumerFixture.open(dataDirectory);
    fixture.deployment.createCluster("c1", 1);
  }

  @BeforeEach
  void createTopic() {
    topic = "t" + TOPIC_COUNTER.incrementAndGet();
    fixture.deployment.createTopic(topic, 2);
  }

  @Test
  void subscribeCreatesConsumerThatResumesFromItsCursor() {
    fixture.publish(topic, 0, "a", "b");

    PollResult first = fixture.poll(Poll.subscribe(topic));
    fixture.publish(topic, 0, "c");
    PollResult second = fixture.poll(fixture.nextPoll(first.consumerId()));

    assertThat(first.consumerId()).isPositive();
    assertThat(first.group()).isEqualTo("consumer-" + first.consumerId());
    assertThat(first.generation()).isEqualTo(1);
    assertThat(first.assignment())
        .containsExactly(
            new PollResult.NamedPartition(topic, 0), new PollResult.NamedPartition(topic, 1));
    assertThat(texts(first)).containsExactly("a", "b");
    assertThat(texts(second)).containsExactly("c");
    assertThat(texts(fixture.poll(fixture.nextPoll(first.consumerId())))).isEmpty();
  }

  @Test
  void eachStandaloneConsumerReceivesAllEvents() {
    fixture.publish(topic, 0, "a");
    fixture.publish(topic, 1, "b");

    PollResult first = fixture.poll(Poll.subscribe(topic));
    PollResult second = fixture.poll(Poll.subscribe(topic));

    assertThat(second.consumerId()).isNotEqualTo(first.consumerId());
    assertThat(texts(first)).containsExactlyInAnyOrder("a", "b");
    assertThat(texts(second)).containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void pollRespectsLimitsButReturnsAtLeastOneEvent() {
    fixture.publish(topic, 0, "a", "b", "c");
    long consumerId = fixture.poll(Poll.subscribe(topic).withLimits(2, Duration.ZERO)).consumerId();

    assertThat(texts(fixture.poll(fixture.nextPoll(consumerId).withLimits(2, Duration.ZERO))))
        .containsExactly("c");
    value(fixture.tryCommit(consumerId));
    fixture.publish(topic, 1, "d".repeat(5_000), "e");
    PollRequest oneByteRequest =
        new PollRequest(
            Optional.empty(),
            Optional.empty(),
            Optional.of(consumerId),
            Optional.empty(),
            new StartFrom.Earliest(),
            Optional.empty(),
            new PollRequest.AutoCommit(Optional.empty(), Duration.ofSeconds(1)),
            PollEvents.DEFAULT_SESSION_TIMEOUT,
            new ReadLimits(10, 1, Duration.ZERO),
            Set.of(),
            MemberClient.UNKNOWN,
            Optional.empty());
    assertThat(texts(fixture.pollService.poll(oneByteRequest, WaitingClient.ALWAYS_CONNECTED)))
        .containsExactly("d".repeat(5_000));
    value(fixture.tryCommit(consumerId));
    assertThat(texts(fixture.pollService.poll(oneByteRequest, WaitingClient.ALWAYS_CONNECTED)))
        .containsExactly("e");
  }

  @Test
  void pollAutoCommitsPreviouslyDeliveredEvents() {
    fixture.publish(topic, 0, "a", "b");
    long consumerId = fixture.poll(Poll.subscribe(topic)).consumerId();
    assertThat(fixture.committedOffset(consumerId, 0)).isEqualTo(-1);

    fixture.nowMs.addAndGet(1_000);
    fixture.poll(fixture.nextPoll(consumerId));

    assertThat(fixture.committedOffset(consumerId, 0)).isEqualTo(2);
  }

  @Test
  void manualCommitReturnsCommittedOffsets() {
    fixture.publish(topic, 0, "a", "b");
    long consumerId = fixture.poll(Poll.subscribe(topic).withManualCommit()).consumerId();
    fixture.nowMs.addAndGet(2_000);
    fixture.poll(fixture.nextPoll(consumerId));
    assertThat(fixture.committedOffset(consumerId, 0)).isEqualTo(-1);

    CommitResult committed = value(fixture.tryCommit(consumerId));

    assertThat(committed.committed()).contains(new CommitResult.Committed(topic, 0, 2));
    var progress =
        fixture
            .describeOffsets
            .describe(new OffsetsRequest.OfConsumer(consumerId))
            .partitions()
            .getFirst();
    assertThat(progress.position()).hasValue(2);
    assertThat(progress.endOffset()).isEqualTo(2);
    assertThat(progress.lag()).hasValue(0);
  }

  @Test
  void sameCursorReturnsSameEvents() {
    fixture.publish(topic, 0, "a", "b");
    PollResult first = fixture.poll(Poll.subscribe(topic).withLimits(1, Duration.ZERO));
    PollResult second =
        fixture.poll(Poll.forConsumer(first.consumerId()).withCursor(first.cursor()));
    PollResult repeated =
        fixture.poll(Poll.forConsumer(first.consumerId()).withCursor(first.cursor()));

    assertThat(texts(second)).containsExactly("b");
    assertThat(texts(repeated)).containsExactly("b");
    var commitRequest = new CommitRequest.UpToCursor(first.consumerId(), first.cursor());
    assertThat(fixture.commitService.commit(commitRequest).committed())
        .contains(new CommitResult.Committed(topic, 0, 1));
  }

  @Test
  void rejectsMalformedCursorAndNamesField() {
    long consumerId = fixture.poll(Poll.subscribe(topic)).consumerId();

    var error = error(fixture.tryPoll(Poll.forConsumer(consumerId).withCursor("AAAA")));

    assertThat(error.code()).isEqualTo(ErrorCode.INVALID_REQUEST);
    assertThat(error.attributes()).contains(new ErrorDetail.Field("cursor"));
    assertThat(
            errorOf(() ->
                    fixture.commitService.commit(new CommitRequest.UpToCursor(consumerId, "?")))
                .attributes())
        .contains(new ErrorDetail.Field("cursor"));
  }

  @Test
  void longPollReturnsOnFirstEvent() throws Exception {
    long consumerId = fixture.poll(Poll.subscribe(topic)).consumerId();

    var pendingRead =
        ConsumerFixture.runAsync(
            () -> fixture.poll(Poll.forConsumer(consumerId).withLimits(10, LONG_WAIT)));
    await().until(() -> hasWaitingPoll(consumerId));

    fixture.publish(topic, 1, "a");

    assertThat(texts(pendingRead.get())).containsExactly("a");
  }

  @Test
  void longPollReturnsEmptyOnTimeout() {
    long consumerId = fixture.poll(Poll.subscribe(topic)).consumerId();

    assertThat(
            texts(fixture.poll(Poll.forConsumer(consumerId).withLimits(10, Duration.ofMillis(50)))))
        .isEmpty();
  }

  @Test
  void newPollSupersedesWaitingPoll() throws Exception {
    long consumerId = fixture.poll(Poll.subscribe(topic)).consumerId();
    var olderPoll =
        ConsumerFixture.runAsync(
            () -> fixture.tryPoll(Poll.forConsumer(consumerId).withLimits(10, LONG_WAIT)));
    await().until(() -> hasWaitingPoll(consumerId));
    var newerPoll =
        ConsumerFixture.runAsync(
            () -> fixture.poll(Poll.forConsumer(consumerId).withLimits(10, LONG_WAIT)));

    assertThat(error(olderPoll.get()).code()).isEqualTo(ErrorCode.POLL_SUPERSEDED);
    fixture.publish(topic, 0, "a");
    assertThat(texts(newerPoll.get())).containsExactly("a");
  }

  @Test
  void explicitOffsetsAreValidatedBeforeAnyIsCommitted() {
    fixture.publish(topic, 0, "a", "b");
    long consumerId = fixture.poll(Poll.subscribe(topic)).consumerId();

    assertThat(errorOf(() -> commit(consumerId, offset(0, 1), offset(1, 7))).code())
        .isEqualTo(ErrorCode.OFFSET_BEYOND_END);
    assertThat(errorOf(() -> commit(consumerId, offset(0, 1), offset(2, 0))).code())
        .isEqualTo(ErrorCode.PARTITION_OUT_OF_RANGE);
    assertThat(errorOf(() -> commit(consumerId, offset(0, 1), offset(0, 2))).attributes())
        .contains(new ErrorDetail.Index(1));
    assertThat(errorOf(() -> commit(consumerId, offset(0, -1))).attributes())
        .contains(new ErrorDetail.Field("offset"));
    assertThat(fixture.committedOffset(consumerId, 0)).isEqualTo(-1);
    assertThat(commit(consumerId, offset(0, 1)).committed())
        .containsExactly(new CommitResult.Committed(topic, 0, 1));
  }

  @Test
  void groupOutlivesMembersAndCanBeResetOnlyWhenInactive() {
    fixture.publish(topic, 0, "a", "b");
    String group = "g-" + topic;
    long consumerId = fixture.poll(Poll.subscribe(topic).withGroup(group)).consumerId();
    value(fixture.tryCommit(consumerId));
    var reset =
        new CommitRequest.Reset(
            Optional.empty(),
            group,
            topic,
            Optional.of(new StartFrom.Earliest()),
            List.of(),
            Consent.DEFAULT);
    assertThat(errorOf(() -> fixture.commitService.commit(reset)).code())
        .isEqualTo(ErrorCode.GROUP_ACTIVE);

    fixture.nowMs.addAndGet(46_000);
    CommitResult result =
        await()
            .ignoreExceptionsInstanceOf(ServiceException.class)
            .until(() -> fixture.commitService.commit(reset), _ -> true);

    assertThat(result.committed()).contains(new CommitResult.Committed(topic, 0, 0));
    assertThat(texts(fixture.poll(Poll.forConsumer(consumerId)))).containsExactly("a", "b");
    assertThat(
            fixture
                .describeOffsets
                .describe(new OffsetsRequest.OfGroup(Optional.empty(), group, Optional.of(topic)))
                .partitions())
        .hasSize(2);
  }

  @Test
  void startingFromLatestSkipsExistingEvents() {
    fixture.publish(topic, 0, "old");
    PollResult first = fixture.poll(Poll.subscribe(topic).startingFrom(new StartFrom.Latest()));
    fixture.publish(topic, 0, "new");

    assertThat(texts(first)).isEmpty();
    assertThat(texts(fixture.poll(Poll.forConsumer(first.consumerId())))).containsExactly("new");
  }

  @Test
  void fetchByTopicIdFailsAfterTopicIsRecreated() {
    fixture.publish(topic, 0, "a");
    FetchResult result = fetch(0, Optional.of(0L), Optional.empty(), Duration.ZERO);
    FetchRequest requestById =
        new FetchRequest(
            Optional.empty(),
            topic,
            Optional.of(result.topic().id()),
            0,
            Optional.of(0L),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            ConsumerFixture.DEFAULT_LIMITS,
            Optional.empty());
    assertThat(fixture.fetchService.fetch(requestById).records()).hasSize(1);

    new Topics(fixture.deployment.deployment()).delete(Optional.empty(), topic);
    fixture.deployment.createTopic(topic, 2);

    ServiceError error = errorOf(() -> fixture.fetchService.fetch(requestById));
    assertThat(error.code()).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
    assertThat(error.attributes()).contains(new ErrorDetail.Field("topic_id"));
  }

  /** A consumer that is assigned this id later must not inherit committed offsets. */
  @Test
  void rejectsResetOfNonexistentConsumersGroup() {
    fixture.publish(topic, 0, "a", "b");
    long nextConsumerId = fixture.poll(Poll.subscribe(topic)).consumerId() + 1;
    for (String group :
        List.of("consumer-" + nextConsumerId, "consumer-0" + (nextConsumerId - 1), "consumer-")) {
      var reset =
          new CommitRequest.Reset(
              Optional.empty(),
              group,
              topic,
              Optional.of(new StartFrom.Latest()),
              List.of(),
              Consent.DEFAULT);
      assertThat(errorOf(() -> fixture.commitService.commit(reset)).code())
          .isEqualTo(ErrorCode.GROUP_NOT_FOUND);
    }

    PollResult first = fixture.poll(Poll.subscribe(topic));

    assertThat(first.consumerId()).isEqualTo(nextConsumerId);
    assertThat(texts(first)).containsExactly("a", "b");
  }

  @Test
  void recreatedTopicDiscardsOldCursorAndCommittedOffsets() {
    fixture.publish(topic, 0, "a", "b", "c");
    PollResult before = fixture.poll(Poll.subscribe(topic));
    value(fixture.tryCommit(before.consumerId()));
    new Topics(fixture.deployment.deployment()).delete(Optional.empty(), topic);
    fixture.deployment.createTopic(topic, 2);
    fixture.publish(topic, 0, "x");

    PollResult after =
        fixture.poll(Poll.forConsumer(before.consumerId()).withCursor(before.cursor()));

    assertThat(texts(after)).containsExactly("x");
    assertThat(fixture.committedOffset(before.consumerId(), 0)).isEqualTo(-1);
  }

  @Test
  void errorsIdentifyUnknownConsumerTopicOrGroup() {
    long consumerId = fixture.poll(Poll.subscribe(topic)).consumerId();

    assertThat(error(fixture.tryPoll(Poll.forConsumer(1L << 31))).code())
        .isEqualTo(ErrorCode.CONSUMER_NOT_FOUND);
    assertThat(error(fixture.tryPoll(Poll.forConsumer(1L << 40))).code())
        .isEqualTo(ErrorCode.CONSUMER_NOT_FOUND);
    assertThat(error(fixture.tryPoll(Poll.subscribe("nope"))).code())
        .isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
    assertThat(error(fixture.tryPoll(Poll.forConsumer(consumerId).withGroup("other"))).attributes())
        .contains(new ErrorDetail.Field("group"));
    assertThat(
            error(fixture.tryPoll(Poll.subscribe(topic).withGroup("consumer-" + consumerId)))
                .attributes())
        .contains(new ErrorDetail.Field("group"));
    var unknownGroupRequest =
        new OffsetsRequest.OfGroup(Optional.empty(), "nobody", Optional.empty());
    assertThat(errorOf(() -> fixture.describeOffsets.describe(unknownGroupRequest)).code())
        .isEqualTo(ErrorCode.GROUP_NOT_FOUND);
  }

  @Test
  void fetchWithoutConsumerStartsAtOffsetOrTimestamp() {
    fixture.publish(topic, 0, "a", "b", "c");

    FetchResult result = fetch(0, Optional.of(1L), Optional.empty(), Duration.ZERO);
    assertThat(result.records()).extracting(ConsumerFixture::text).containsExactly("b", "c");
    assertThat(result.nextOffset()).isEqualTo(3);
    assertThat(result.fromLeader()).isTrue();
    assertThat(errorOf(() -> fetch(0, Optional.of(4L), Optional.empty(), Duration.ZERO)).code())
        .isEqualTo(ErrorCode.OFFSET_BEYOND_END);
    assertThat(fetch(0, Optional.of(3L), Optional.empty(), Duration.ZERO).records()).isEmpty();
    var latest = Optional.<StartFrom>of(new StartFrom.Latest());
    assertThat(fetch(0, Optional.empty(), latest, Duration.ZERO).nextOffset()).isEqualTo(3);
    var earlyTimestamp = Optional.<StartFrom>of(new StartFrom.At(1));
    assertThat(fetch(0, Optional.empty(), earlyTimestamp, Duration.ZERO).records()).hasSize(3);
    assertThat(errorOf(() -> fetch(2, Optional.of(0L), Optional.empty(), Duration.ZERO)).code())
        .isEqualTo(ErrorCode.PARTITION_OUT_OF_RANGE);
  }

  @Test
  void waitingFetchReturnsOnFirstEvent() throws Exception {
    var pendingRead =
        ConsumerFixture.runAsync(() -> fetch(1, Optional.of(0L), Optional.empty(), LONG_WAIT));

    fixture.publish(topic, 1, "a");

    assertThat(pendingRead.get().records()).extracting(ConsumerFixture::text).containsExactly("a");
  }

  @Test
  void commitsAreReadableFromConsumerOffsetsTopic() {
    fixture.publish(topic, 0, "a");
    long consumerId = fixture.poll(Poll.subscribe(topic)).consumerId();
    value(fixture.tryCommit(consumerId));

    FetchResult result =
        fixture.fetchService.fetch(
            TestFetchRequests.of(
                Optional.empty(),
                Names.CONSUMER_OFFSETS,
                0,
                Optional.of(0L),
                Optional.empty(),
                new ReadLimits(100_000, 16 << 20, Duration.ZERO)));

    assertThat(result.records())
        .anySatisfy(record -> {
          assertThat(UTF_8.decode(record.key().duplicate()).toString())
              .isEqualTo(
                  "{\"type\":\"offset\",\"group\":\"consumer-%d\",\"topic\":\"%s\",\"topic_id\":\"%s\",\"partition\":0}"
                      .formatted(
                          consumerId, topic, cluster().view().topic(topic).orElseThrow().id()));
          assertThat(ConsumerFixture.text(record)).contains("\"offset\":1,");
        });
  }

  private static ServingCluster cluster() {
    return fixture.deployment.deployment().clusters().getFirst();
  }

  private static boolean hasWaitingPoll(long consumerId) {
    return TestPolls.isWaiting(
        fixture.coordinators.runtimeFor(cluster(), "consumer-" + consumerId).polls(), consumerId);
  }

  private FetchResult fetch(
      int partition, Optional<Long> offset, Optional<StartFrom> from, Duration maxWait) {
    return fixture.fetchService.fetch(
        TestFetchRequests.of(
            Optional.empty(),
            topic,
            partition,
            offset,
            from,
            ConsumerFixture.limits(500, maxWait)));
  }

  private CommitResult commit(long consumerId, PartitionOffset... offsets) {
    return fixture.commitService.commit(new CommitRequest.Offsets(consumerId, List.of(offsets)));
  }

  private static PartitionOffset offset(int partition, long offset) {
    return new PartitionOffset(Optional.empty(), partition, offset, Optional.empty());
  }
}
