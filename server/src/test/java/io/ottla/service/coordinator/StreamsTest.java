package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.awaitLeader;
import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Topics;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.consumer.offset.SeekRequest;
import io.ottla.service.consumer.poll.MemberPoll;
import io.ottla.service.consumer.poll.PollEvents.PollRequest;
import io.ottla.service.consumer.poll.PollEvents.PollRequest.AutoCommit;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.consumer.stream.EventStream.StreamPart;
import io.ottla.service.coordinator.ConsumerLookup.FoundConsumer;
import io.ottla.service.coordinator.Consuming.Poll;
import io.ottla.service.fetch.FetchRequest;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.PollStatus;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.partition.DataCommand;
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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Streams: consumers that poll by themselves, and partitions that are read on. */
@Timeout(60)
class StreamsTest {
  private static final Duration SOON = Duration.ofMillis(20);
  private static final Duration LONG = Duration.ofSeconds(30);

  @TempDir static Path data;

  @AutoClose private static Consuming it;
  private static int topics;
  private String topic;

  @BeforeAll
  static void open() throws IOException {
    it = Consuming.open(data.resolve("shared"));
    it.deployment.createCluster("c1", 1);
  }

  @BeforeEach
  void createTopic() {
    topic = "t" + topics++;
    it.deployment.createTopic(topic, 1);
  }

  /** A stream reads on with the same poll. */
  @Test
  void whatWasReadButNotGivenWhileAPartitionWasToLeaveComesOnceItStays() {
    it.deployment.createTopic("two", 2);
    it.publish("two", 0, "a");
    it.publish("two", 1, "b");
    Optional<String> group = Optional.of("two");
    long first = value(it.tryCreate(group, "two")).consumerId();
    FoundConsumer found = value(new ConsumerLookup(it.deployment.deployment()).find(first));
    CoordinatorRuntime runner = it.coordinators.of(found.cluster(), "two");
    var poll =
        new GroupRequest.Poll(
            "two",
            found.memberId(),
            List.of("two"),
            Optional.empty(),
            Optional.empty(),
            0,
            Optional.empty(),
            0,
            MemberClient.UNKNOWN);
    List<String> given = new ArrayList<>();
    try (MemberPoll begun =
        value(MemberPoll.begin(found, runner, new BatchReader(), poll, Consuming.LIMITS))) {
      assertThat(begun.look()).isTrue();
      long second = value(it.tryCreate(group, "two")).consumerId();
      given.addAll(Consuming.texts(value(begun.deliver()).result()));
      assertThat(given).hasSize(1);
      value(it.deletes.delete(second));
      assertThat(begun.standing()).isEqualTo(PollStatus.CURRENT);

      it.publish("two", 0, "c");
      it.publish("two", 1, "d");
      assertThat(begun.look()).isTrue();
      given.addAll(Consuming.texts(value(begun.deliver()).result()));
    }

    assertThat(given).containsExactlyInAnyOrder("a", "b", "c", "d");
  }

  private static PollRequest request(Poll poll, boolean commits) {
    return request(poll, commits, SOON);
  }

  private static PollRequest request(Poll poll, boolean commits, Duration interval) {
    PollRequest asked = Consuming.request(poll);
    return new PollRequest(
        asked.cluster(),
        asked.topic(),
        asked.consumerId(),
        asked.group(),
        asked.from(),
        asked.cursor(),
        new AutoCommit(Optional.of(commits), interval),
        asked.sessionTimeout(),
        asked.limits(),
        asked.paused(),
        MemberClient.UNKNOWN);
  }

  private static List<String> texts(StreamPart part) {
    return part.records().stream()
        .flatMap(records -> records.records().stream())
        .map(Consuming::text)
        .toList();
  }

  /** So many events, however many parts they come in. */
  private static List<String> read(EventStream stream, int count) throws InterruptedException {
    List<String> texts = new ArrayList<>();
    while (texts.size() < count) {
      texts.addAll(texts(value(stream.next(LONG))));
    }
    return texts;
  }

  @Test
  void goesOnWhereItWasWhenTheCoordinatorsBrokerCrashes() throws Exception {
    try (Consuming own = Consuming.open(data.resolve("own"))) {
      own.deployment.createCluster("c1", 3);
      own.deployment.createTopic("t", 3);
      own.publish("t", 0, "a0");
      own.publish("t", 1, "a1");
      PollRequest subscribe = request(Poll.subscribe("t"), false);
      try (EventStream stream = value(own.streams.open(subscribe))) {
        assertThat(read(stream, 2)).containsExactlyInAnyOrder("a0", "a1");
        long id = stream.consumerId().orElseThrow();
        ServingCluster cluster = own.deployment.deployment().clusters().getFirst();
        int number = GroupCoordinators.dataGroupOf("consumer-" + id, 3);
        int leader = awaitLeader(cluster.dataGroup(number));

        value(
            new Clusters(own.deployment.deployment())
                .stopBroker("c1", leader, Clusters.StopMode.CRASH));
        own.publish("t", 0, "b0");
        own.publish("t", 1, "b1");
        own.publish("t", 2, "b2");

        assertThat(read(stream, 3)).containsExactlyInAnyOrder("b0", "b1", "b2");
        assertThat(texts(value(stream.next(SOON)))).isEmpty();
      }
    }
  }

  @Test
  void commitsWhatWasPassedOnAndNothingElse() throws Exception {
    it.publish(topic, 0, "a", "b");
    try (EventStream stream = value(it.streams.open(request(Poll.subscribe(topic), true)))) {
      assertThat(read(stream, 2)).hasSize(2);
      long id = stream.consumerId().orElseThrow();
      assertThat(it.committed(id, 0)).isEqualTo(-1);

      await()
          .until(
              () -> {
                value(stream.next(SOON));
                return it.committed(id, 0) == 2;
              });
      it.publish(topic, 0, "c");
      assertThat(read(stream, 1)).containsExactly("c");
      assertThat(it.committed(id, 0)).isEqualTo(2);
    }
  }

  @Test
  void commitsNothingBeforeItsFirstEvent() throws Exception {
    try (EventStream stream = value(it.streams.open(request(Poll.subscribe(topic), true)))) {
      long id = stream.consumerId().orElseThrow();
      for (int i = 0; i < 10; i++) {
        assertThat(value(stream.next(SOON)).isEmpty()).isTrue();
      }

      assertThat(it.committed(id, 0)).isEqualTo(-1);
    }
  }

  @Test
  void commitsNothingWithoutAutoCommitUntilItIsTold() throws Exception {
    it.publish(topic, 0, "a", "b");
    try (EventStream stream = value(it.streams.open(request(Poll.subscribe(topic), false)))) {
      read(stream, 2);
      long id = stream.consumerId().orElseThrow();
      for (int i = 0; i < 5; i++) {
        value(stream.next(SOON));
      }
      assertThat(it.committed(id, 0)).isEqualTo(-1);

      value(it.tryCommit(id));

      assertThat(it.committed(id, 0)).isEqualTo(2);
    }
  }

  @Test
  void letsGoOfWhatIsToMoveAtOnceIfItCommitsNothing() throws Exception {
    Poll member = Poll.subscribe(twoPartitions()).group("letting-go");
    try (EventStream one = value(it.streams.open(request(member, false)))) {
      value(one.next(Duration.ZERO));
      var reading = Consuming.meanwhile(() -> readUntilEnd(one));
      try (EventStream other = value(it.streams.open(request(member, false)))) {
        var taken = Consuming.meanwhile(() -> next(other));
        it.publish(member.topic().orElseThrow(), 0, "a");
        it.publish(member.topic().orElseThrow(), 1, "b");

        assertThat(taken).succeedsWithin(Duration.ofSeconds(8));
      }
      one.end();
      assertThat(reading).succeedsWithin(LONG);
    }
  }

  /** Nobody knows yet whether the reader had them: rather twice than never. */
  @Test
  void lettingGoCommitsNothingThatWasSentJustNow() throws Exception {
    Poll member = Poll.subscribe(twoPartitions()).group("sent-just-now");
    it.publish(member.topic().orElseThrow(), 0, "a");
    it.publish(member.topic().orElseThrow(), 1, "b");
    try (EventStream one = value(it.streams.open(request(member, true, Duration.ofMinutes(10))))) {
      assertThat(read(one, 2)).containsExactlyInAnyOrder("a", "b");
      var reading = Consuming.meanwhile(() -> readUntilEnd(one));
      try (EventStream other = value(it.streams.open(request(member, true)))) {
        assertThat(read(other, 1)).isSubsetOf("a", "b");
      }
      one.end();
      assertThat(reading).succeedsWithin(LONG);
    }
  }

  @Test
  void lettingGoCommitsWhatWasSentAnIntervalAgo() throws Exception {
    Poll member = Poll.subscribe(twoPartitions()).group("sent-before");
    it.publish(member.topic().orElseThrow(), 0, "a");
    it.publish(member.topic().orElseThrow(), 1, "b");
    try (EventStream one = value(it.streams.open(request(member, true)));
        EventStream other = value(it.streams.open(request(member, true)))) {
      var reading = Consuming.meanwhile(() -> readUntilEnd(one));
      var taken = Consuming.meanwhile(() -> next(other));
      it.publish(member.topic().orElseThrow(), 0, "c");
      it.publish(member.topic().orElseThrow(), 1, "d");

      List<String> seen = new ArrayList<>(texts(value(taken.join())));
      one.end();
      seen.addAll(reading.join());

      assertThat(seen).doesNotHaveDuplicates().contains("a", "b");
    }
  }

  private static List<String> readUntilEnd(EventStream stream) {
    List<String> texts = new ArrayList<>();
    for (StreamPart part = value(next(stream)); !part.isEmpty(); part = value(next(stream))) {
      texts.addAll(texts(part));
    }
    return texts;
  }

  private String twoPartitions() {
    String name = topic + "-two";
    it.deployment.createTopic(name, 2);
    return name;
  }

  @Test
  void followsASeek() throws Exception {
    it.publish(topic, 0, "a", "b", "c");
    try (EventStream stream = value(it.streams.open(request(Poll.subscribe(topic), false)))) {
      read(stream, 3);
      long id = stream.consumerId().orElseThrow();

      var target = new PartitionOffset(Optional.of(topic), 0, 1, Optional.empty());
      value(it.seeks.seek(new SeekRequest.Offsets(id, List.of(target))));

      assertThat(read(stream, 2)).containsExactly("b", "c");
    }
  }

  @Test
  void endsWhenItsConsumerPollsElsewhereOrIsDeleted() throws Exception {
    try (EventStream stream = value(it.streams.open(request(Poll.subscribe(topic), true)))) {
      long id = stream.consumerId().orElseThrow();
      var waiting = Consuming.meanwhile(() -> next(stream));
      it.poll(Poll.as(id));
      assertThat(error(waiting.join()).code()).isEqualTo(ErrorCode.POLL_SUPERSEDED);
    }
    try (EventStream stream = value(it.streams.open(request(Poll.subscribe(topic), true)))) {
      var waiting = Consuming.meanwhile(() -> next(stream));
      value(it.deletes.delete(stream.consumerId().orElseThrow()));
      assertThat(error(waiting.join()).code()).isEqualTo(ErrorCode.CONSUMER_NOT_FOUND);
    }
  }

  private static ServiceResult<StreamPart> next(EventStream stream) {
    try {
      return stream.next(LONG);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void stopsWaitingWhenNobodyReadsAnyMore() throws Exception {
    try (EventStream stream = value(it.streams.open(request(Poll.subscribe(topic), true)));
        EventStream partition = value(it.streams.open(partition(Optional.of(0L))))) {
      var waiting = Consuming.meanwhile(() -> next(stream));
      var waitingToo = Consuming.meanwhile(() -> next(partition));

      stream.end();
      partition.end();

      assertThat(value(waiting.join()).isEmpty()).isTrue();
      assertThat(value(waitingToo.join()).isEmpty()).isTrue();
    }
  }

  private FetchRequest partition(Optional<Long> offset) {
    return new FetchRequest(Optional.empty(), topic, 0, offset, Optional.empty(), Consuming.LIMITS);
  }

  @Test
  void aPartitionIsReadOnUntilItIsGone() throws Exception {
    it.publish(topic, 0, "a", "b");
    try (EventStream stream = value(it.streams.open(partition(Optional.of(1L))))) {
      assertThat(read(stream, 1)).containsExactly("b");
      var waiting = Consuming.meanwhile(() -> next(stream));
      it.publish(topic, 0, "c");
      assertThat(texts(value(waiting.join()))).containsExactly("c");

      new Topics(it.deployment.deployment()).delete(Optional.empty(), topic);

      assertThat(error(next(stream)).code()).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
    }
  }

  @Test
  void aStreamThatBeginsBehindTheEndSaysSoOnce() throws Exception {
    it.publish(topic, 0, "a");
    try (EventStream stream = value(it.streams.open(partition(Optional.of(3L))))) {
      assertThat(value(stream.next(SOON)).beyondEnd())
          .contains(new EventStream.BeyondEnd(new PollResult.NamedPartition(topic, 0), 3, 1));
      assertThat(value(stream.next(SOON)).beyondEnd()).isEmpty();

      it.publish(topic, 0, "b", "c", "d");

      assertThat(read(stream, 1)).containsExactly("d");
    }
  }

  @Test
  void whatWasRemovedBeforeItWasReadIsSaid() throws Exception {
    it.publish(topic, 0, "a", "b", "c");
    ServingCluster cluster = it.deployment.deployment().clusters().getFirst();
    var trim = new DataCommand.TrimFront(cluster.view().topic(topic).orElseThrow().id(), 0, 2);
    try (EventStream partition = value(it.streams.open(partition(Optional.of(0L))));
        EventStream stream = value(it.streams.open(request(Poll.subscribe(topic), true)))) {
      cluster.dataGroup(1).accumulator().submit(List.of(trim)).join();

      assertThat(error(next(partition)).code()).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE);
      StreamPart part = value(next(stream));
      assertThat(texts(part)).containsExactly("c");
      assertThat(part.skipped())
          .containsExactly(new PollResult.Skipped(new PollResult.NamedPartition(topic, 0), 0, 2));
    }
  }

  /** Everybody who tails a partition gets the same batch, decoded once. */
  @Test
  void whoTailsAPartitionSharesItsBatches() throws Exception {
    try (EventStream one = value(it.streams.open(request(Poll.subscribe(topic), true)));
        EventStream other = value(it.streams.open(request(Poll.subscribe(topic), true)))) {
      it.publish(topic, 0, "a", "b");

      StreamPart first = value(next(one));
      StreamPart second = value(next(other));

      assertThat(texts(first)).containsExactly("a", "b");
      assertThat(second.records().getFirst().runs().getFirst().batch())
          .isSameAs(first.records().getFirst().runs().getFirst().batch());
    }
  }
}
