package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.service.coordinator.ConsumerFixture.LONG_WAIT;
import static io.ottla.service.coordinator.ConsumerFixture.texts;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.DescribeConsumerGroups.GroupFilter;
import io.ottla.service.consumer.GroupDescription;
import io.ottla.service.consumer.poll.PollRequest;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import io.ottla.service.consumer.stream.StreamReader;
import io.ottla.service.coordinator.ConsumerFixture.Poll;
import io.ottla.state.group.model.MemberClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that the partitions and unread events of a disconnected member go to the other members.
 */
class DisconnectedConsumersTest {
  private static final Duration SHORT_WAIT = Duration.ofMillis(20);

  @TempDir static Path dataDir;
  @AutoClose private static ConsumerFixture fixture;
  private static int topicCounter;

  private String topic;
  private Poll groupPoll;

  @BeforeAll
  static void open() throws IOException {
    fixture = ConsumerFixture.open(dataDir);
    fixture.deployment.createCluster("c1", 1);
  }

  @BeforeEach
  void createTopic() {
    topic = "t" + topicCounter++;
    fixture.deployment.createTopic(topic, 1);
    groupPoll = Poll.subscribe(topic).withGroup("g-" + topic);
  }

  /** A reader whose sent and read byte counts are set by the test. */
  private static final class FakeStreamReader implements StreamReader {
    private final AtomicLong sentBytes = new AtomicLong();
    private final AtomicLong readBytes = new AtomicLong();

    @Override
    public long sentBytes() {
      return sentBytes.get();
    }

    @Override
    public boolean hasRead(long bytes) {
      return bytes <= readBytes.get();
    }
  }

  private static PollRequest withFastAutoCommit(Poll poll) {
    PollRequest base = ConsumerFixture.request(poll);
    return new PollRequest(
        base.cluster(),
        base.topic(),
        base.consumerId(),
        base.group(),
        base.from(),
        base.cursor(),
        new PollRequest.AutoCommit(Optional.of(true), SHORT_WAIT),
        base.sessionTimeout(),
        base.limits(),
        base.paused(),
        MemberClient.UNKNOWN,
        Optional.empty());
  }

  @Test
  void streamDoesNotCommitEventsThatClientHasNotRead() throws Exception {
    fixture.publish(topic, 0, "a", "b");
    FakeStreamReader reader = new FakeStreamReader();
    try (EventStream stream = fixture.streamService.open(withFastAutoCommit(groupPoll))) {
      long id = stream.consumerId().orElseThrow();
      stream.attachReader(reader);
      assertThat(stream.next(LONG_WAIT).isEmpty()).isFalse();
      reader.sentBytes.set(100);
      for (int i = 0; i < 20; i++) {
        stream.next(SHORT_WAIT);
      }
      assertThat(fixture.committedOffset(id, 0)).isEqualTo(-1);

      fixture.publish(topic, 0, "c");
      assertThat(stream.next(LONG_WAIT).isEmpty()).isFalse();
      reader.sentBytes.set(150);
      reader.readBytes.set(100);
      await().until(() -> nextChunkIsEmpty(stream) && fixture.committedOffset(id, 0) == 2);
    }
    fixture.nowMs.addAndGet(10_000);

    // Poll as the same member until it is assigned the partition. Each new member would restart the
    // wait.
    assertThat(awaitFirstEvents(fixture.poll(groupPoll))).containsExactly("c");
  }

  /** Returns the first events that a member receives, polling again while the result is empty. */
  private List<String> awaitFirstEvents(PollResult first) {
    Poll next = Poll.forConsumer(first.consumerId());
    List<String> events = texts(first);
    return events.isEmpty()
        ? await().until(() -> texts(fixture.poll(next)), texts -> !texts.isEmpty())
        : events;
  }

  private static boolean nextChunkIsEmpty(EventStream stream) throws InterruptedException {
    Chunk chunk = stream.next(SHORT_WAIT);
    return chunk.isEmpty();
  }

  /** A reloaded browser page must not have to wait for its previous session to time out. */
  @Test
  void memberOfClosedStreamLosesPartitionsWithinSeconds() throws Exception {
    try (EventStream stream = fixture.streamService.open(withFastAutoCommit(groupPoll))) {
      stream.next(SHORT_WAIT);
    }
    long successorId = fixture.poll(groupPoll).consumerId();
    assertThat(fixture.poll(Poll.forConsumer(successorId)).assignment()).isEmpty();

    fixture.nowMs.addAndGet(6_000);

    await().until(() -> !fixture.poll(Poll.forConsumer(successorId)).assignment().isEmpty());
  }

  @Test
  void reconnectingMemberResumesAfterItsCursor() throws Exception {
    fixture.publish(topic, 0, "a", "b", "c");
    String cursor;
    long id;
    try (EventStream stream = fixture.streamService.open(withFastAutoCommit(groupPoll))) {
      id = stream.consumerId().orElseThrow();
      Chunk chunk = stream.next(LONG_WAIT);
      cursor = new String(chunk.ids().after(0, 2), US_ASCII);
    }
    fixture.nowMs.addAndGet(4_000);
    PollResult resumed = fixture.poll(Poll.forConsumer(id).withCursor(cursor));
    fixture.nowMs.addAndGet(6_000);

    assertThat(texts(resumed)).containsExactly("c");
    assertThat(fixture.poll(groupPoll).assignment()).isEmpty();
  }

  @Test
  void disconnectEndsLongPollWithoutConsumingEvents() throws Exception {
    long id = fixture.poll(groupPoll).consumerId();
    CompletableFuture<Runnable> onDisconnect = new CompletableFuture<>();
    var pendingPoll =
        ConsumerFixture.runAsync(() ->
            ServiceResult.of(() ->
                fixture.pollService.poll(
                    ConsumerFixture.request(Poll.forConsumer(id).withLimits(10, LONG_WAIT)),
                    onDisconnect::complete)));
    onDisconnect.join().run();

    assertThat(error(pendingPoll.join()).detail()).contains("the client has disconnected");
    fixture.publish(topic, 0, "a");
    fixture.nowMs.addAndGet(46_000);
    assertThat(awaitFirstEvents(fixture.poll(groupPoll))).containsExactly("a");
  }

  /** The client never received the consumer id, so it cannot resume as that consumer. */
  @Test
  void consumerDisconnectedDuringFirstPollLeavesImmediately() throws Exception {
    CompletableFuture<Runnable> onDisconnect = new CompletableFuture<>();
    var pendingPoll =
        ConsumerFixture.runAsync(() ->
            ServiceResult.of(() ->
                fixture.pollService.poll(
                    ConsumerFixture.request(groupPoll.withLimits(10, LONG_WAIT)),
                    onDisconnect::complete)));
    onDisconnect.join().run();
    error(pendingPoll.join());

    String group = groupPoll.group().orElseThrow();
    await()
        .until(
            () -> fixture.describeGroups.describe(Optional.empty(), group).members(),
            List::isEmpty);
  }

  @Test
  void listsImplicitGroupWithoutCommitsOnlyWhileItsConsumerIsActive() {
    long consumerId = fixture.poll(Poll.subscribe(topic)).consumerId();
    fixture.poll(groupPoll);
    assertThat(usedGroups()).contains("consumer-" + consumerId, groupPoll.group().orElseThrow());

    fixture.nowMs.addAndGet(46_000);

    await().until(() -> !usedGroups().contains("consumer-" + consumerId));
    assertThat(fixture.describeGroups.list(Optional.empty(), GroupFilter.IN_USE))
        .anySatisfy(group -> {
          assertThat(group.group()).isEqualTo(groupPoll.group().orElseThrow());
          assertThat(group.members()).isZero();
        });
    assertThat(fixture.describeGroups.list(Optional.empty(), GroupFilter.ALL))
        .anyMatch(group -> group.group().equals("consumer-" + consumerId));
  }

  @Test
  void listsImplicitGroupWithCommittedOffsetsAfterItsSessionExpires() {
    fixture.publish(topic, 0, "1");
    long consumerId = fixture.poll(Poll.subscribe(topic)).consumerId();
    value(fixture.tryCommit(consumerId));
    String group = "consumer-" + consumerId;

    fixture.nowMs.addAndGet(46_000);

    await()
        .until(
            () -> fixture.describeGroups.describe(Optional.empty(), group).summary(),
            summary -> summary.members() == 0);
    assertThat(usedGroups()).contains(group);
  }

  private static List<String> usedGroups() {
    return fixture.describeGroups.list(Optional.empty(), GroupFilter.IN_USE).stream()
        .map(GroupDescription.Summary::group)
        .toList();
  }
}
