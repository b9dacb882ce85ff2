package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.service.coordinator.Consuming.texts;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.service.consumer.DescribeConsumerGroups.Which;
import io.ottla.service.consumer.GroupDescription;
import io.ottla.service.consumer.poll.PollEvents.PollRequest;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.consumer.stream.EventStream.StreamPart;
import io.ottla.service.consumer.stream.StreamReader;
import io.ottla.service.coordinator.Consuming.Poll;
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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members whose connection ends: what they had not read, and what they held, is the others'. */
@Timeout(60)
class VanishedReadersTest {
  private static final Duration SOON = Duration.ofMillis(20);

  @TempDir static Path data;
  @AutoClose private static Consuming it;
  private static int topics;

  private String topic;
  private Poll member;

  @BeforeAll
  static void open() throws IOException {
    it = Consuming.open(data);
    it.deployment.createCluster("c1", 1);
  }

  @BeforeEach
  void createTopic() {
    topic = "t" + topics++;
    it.deployment.createTopic(topic, 1);
    member = Poll.subscribe(topic).group("g-" + topic);
  }

  /** Reads what it is told to have read. */
  private static final class Slow implements StreamReader {
    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong read = new AtomicLong();

    @Override
    public long sentBytes() {
      return sent.get();
    }

    @Override
    public boolean hasRead(long bytes) {
      return bytes <= read.get();
    }
  }

  private static PollRequest committingSoon(Poll poll) {
    PollRequest asked = Consuming.request(poll);
    return new PollRequest(
        asked.cluster(),
        asked.topic(),
        asked.consumerId(),
        asked.group(),
        asked.from(),
        asked.cursor(),
        new PollRequest.AutoCommit(Optional.of(true), SOON),
        asked.sessionTimeout(),
        asked.limits(),
        asked.paused(),
        MemberClient.UNKNOWN);
  }

  @Test
  void aStreamCommitsNothingThatItsReaderHasNotRead() throws Exception {
    it.publish(topic, 0, "a", "b");
    Slow reader = new Slow();
    try (EventStream stream = value(it.streams.open(committingSoon(member)))) {
      long id = stream.consumerId().orElseThrow();
      stream.readBy(reader);
      assertThat(value(stream.next(SOON)).isEmpty()).isFalse();
      reader.sent.set(100);
      for (int i = 0; i < 20; i++) {
        value(stream.next(SOON));
      }
      assertThat(it.committed(id, 0)).isEqualTo(-1);

      it.publish(topic, 0, "c");
      assertThat(value(stream.next(Duration.ofSeconds(30))).isEmpty()).isFalse();
      reader.sent.set(150);
      reader.read.set(100);
      await().until(() -> goOn(stream) && it.committed(id, 0) == 2);
    }
    it.nowMs.addAndGet(10_000);

    // One member asks until it is given the partition: each new one would have to wait anew.
    assertThat(readBy(it.poll(member))).containsExactly("c");
  }

  /** The first events that a member is given, in the answer to its first poll or in a later one. */
  private List<String> readBy(PollResult first) {
    Poll next = Poll.as(first.consumerId());
    List<String> read = texts(first);
    return read.isEmpty()
        ? await().until(() -> texts(it.poll(next)), texts -> !texts.isEmpty())
        : read;
  }

  private static boolean goOn(EventStream stream) throws InterruptedException {
    StreamPart part = value(stream.next(SOON));
    return part.isEmpty();
  }

  /** A page that is loaded anew does not wait for the session of the page before. */
  @Test
  void aClosedStreamsMemberLosesItsPartitionsWithinSeconds() throws Exception {
    try (EventStream stream = value(it.streams.open(committingSoon(member)))) {
      value(stream.next(SOON));
    }
    long next = it.poll(member).consumerId();
    assertThat(it.poll(Poll.as(next)).assignment()).isEmpty();

    it.nowMs.addAndGet(6_000);

    await().until(() -> !it.poll(Poll.as(next)).assignment().isEmpty());
  }

  @Test
  void whoComesBackWithItsCursorGoesOnBehindIt() throws Exception {
    it.publish(topic, 0, "a", "b", "c");
    String cursor;
    long id;
    try (EventStream stream = value(it.streams.open(committingSoon(member)))) {
      id = stream.consumerId().orElseThrow();
      StreamPart part = value(stream.next(SOON));
      cursor = new String(part.ids().after(0, 2), US_ASCII);
    }
    it.nowMs.addAndGet(4_000);
    PollResult back = it.poll(Poll.as(id).after(cursor));
    it.nowMs.addAndGet(6_000);

    assertThat(texts(back)).containsExactly("c");
    assertThat(it.poll(member).assignment()).isEmpty();
  }

  @Test
  void aLongPollThatNobodyWaitsForEndsAndKeepsNothing() throws Exception {
    long id = it.poll(member).consumerId();
    CompletableFuture<Runnable> vanish = new CompletableFuture<>();
    var waiting =
        Consuming.meanwhile(
            () ->
                it.polls.poll(
                    Consuming.request(Poll.as(id).within(10, Duration.ofSeconds(60))),
                    vanish::complete));
    vanish.join().run();

    assertThat(error(waiting.join()).detail()).contains("nobody waits");
    it.publish(topic, 0, "a");
    it.nowMs.addAndGet(46_000);
    assertThat(readBy(it.poll(member))).containsExactly("a");
  }

  /** Nobody can come back as a consumer whose number was never told. */
  @Test
  void aConsumerThatNobodyLearnedOfLeavesAtOnce() throws Exception {
    CompletableFuture<Runnable> vanish = new CompletableFuture<>();
    var waiting =
        Consuming.meanwhile(
            () ->
                it.polls.poll(
                    Consuming.request(member.within(10, Duration.ofSeconds(60))),
                    vanish::complete));
    vanish.join().run();
    error(waiting.join());

    String group = member.group().orElseThrow();
    await().until(() -> value(it.groups.one(Optional.empty(), group)).members(), List::isEmpty);
  }

  @Test
  void groupsOfConsumersAloneAreListedWhileTheyAreRead() {
    long alone = it.poll(Poll.subscribe(topic)).consumerId();
    it.poll(member);
    assertThat(listed()).contains("consumer-" + alone, member.group().orElseThrow());

    it.nowMs.addAndGet(46_000);

    await().until(() -> !listed().contains("consumer-" + alone));
    assertThat(value(it.groups.list(Optional.empty(), Which.USED)))
        .anySatisfy(
            group -> {
              assertThat(group.group()).isEqualTo(member.group().orElseThrow());
              assertThat(group.members()).isZero();
            });
    assertThat(value(it.groups.list(Optional.empty(), Which.ALL)))
        .anyMatch(group -> group.group().equals("consumer-" + alone));
  }

  private static List<String> listed() {
    return value(it.groups.list(Optional.empty(), Which.USED)).stream()
        .map(GroupDescription.Summary::group)
        .toList();
  }
}
