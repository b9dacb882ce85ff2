package io.ottla.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.FakeGroup;
import io.ottla.client.wire.InMemoryServer;
import io.ottla.client.wire.InMemoryServer.Reply;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A consumer that shares a topic of three partitions. Value 203 is offset 3 of partition 2. */
class GroupMemberTest {
  private static final Duration SOON = Duration.ofSeconds(20);

  private InMemoryServer server;
  private FakeGroup group;
  private OttlaConsumer consumer;

  @BeforeEach
  void start() throws IOException {
    server = new InMemoryServer();
    group = new FakeGroup(server, 3);
  }

  @AfterEach
  void stop() {
    consumer.detach();
    server.close();
  }

  private ConsumerConfig.Builder config() {
    return ConsumerConfig.builder(server.url().toString()).group("g").autoCommit(false);
  }

  private void open(ConsumerConfig.Builder config) {
    consumer = new OttlaConsumer(config.build());
    consumer.subscribe("t");
  }

  private static TopicPartition partition(int number) {
    return new TopicPartition("t", number);
  }

  private List<Integer> poll() {
    return consumer.poll(SOON).stream().map(record -> Integer.valueOf(record.valueText())).toList();
  }

  /** The server answers, but that is lost. */
  private void loseAnswer(int which) {
    server.script(
        "GET /events",
        (request, number) -> {
          Reply answer = group.poll(request);
          return number == which ? Reply.cut() : answer;
        });
  }

  @Test
  void whatCameBehindTheLatestOffsetIsGivenThoughTheFirstAnswerWasLost() {
    group.append(0, 5);
    server.script(
        "GET /events",
        (request, number) -> {
          if (number == 1) {
            group.poll(request); // it begins here, and ends with the next event
            group.append(0, 1);
            group.poll(request);
            return Reply.cut();
          }
          group.append(1, number == 2 ? 1 : 0);
          return group.poll(request);
        });
    open(config().autoOffsetReset("latest"));

    assertThat(poll()).containsExactly(5, 100);
  }

  @Test
  void aLostFirstAnswerComesAgainInAllPartitions() {
    group.append(0, 2);
    group.append(2, 3);
    group.committed.put(2, 1L);
    loseAnswer(1);
    open(config());

    assertThat(poll()).containsExactly(0, 1, 201, 202);
  }

  @Test
  void aSeekAfterALostAnswerLeavesOutNothingOfTheOtherPartitions() {
    group.append(0, 2);
    open(config());
    assertThat(poll()).containsExactly(0, 1);
    group.append(1, 2);
    server.script(
        "GET /events",
        (request, number) -> {
          group.poll(request);
          return Reply.cut();
        });
    assertThat(consumer.poll(Duration.ofMillis(1))).isEmpty();
    server.script("GET /events", (request, number) -> group.poll(request));

    consumer.seek(partition(0), 1);

    assertThat(poll()).containsExactly(1, 100, 101);
  }

  @Test
  void aSeekLeavesOutNothingThatAnIteratorHasNotGiven() {
    group.append(0, 2);
    group.append(1, 2);
    open(config());
    Iterator<ConsumerRecord> records = consumer.iterator();
    assertThat(records.next().offset()).isZero();

    consumer.seek(partition(0), 0);

    assertThat(poll()).containsExactly(0, 1, 100, 101);
  }

  @Test
  void aCommitHasAllThatAnIteratorHasGiven() {
    group.append(0, 2);
    open(config());
    Iterator<ConsumerRecord> records = consumer.iterator();
    records.next();
    records.next();
    group.append(1, 2);
    records.next();

    consumer.commitSync();

    assertThat(group.committed).containsEntry(0, 2L).containsEntry(1, 1L);
  }

  @Test
  void anOwnRequestThatCameLateDoesNotEndAMember() {
    group.append(0, 1);
    server.script(
        "GET /events",
        (request, number) ->
            switch (number) {
              case 1 -> Reply.cut();
              case 2 -> Reply.problem(409, "poll_superseded", false, null);
              default -> group.poll(request);
            });
    open(config());

    assertThat(poll()).containsExactly(0);
  }

  @Test
  void aPollThatANodeGaveUpDoesNotEndAMember() {
    group.append(0, 1);
    server.script(
        "GET /events",
        (request, number) ->
            switch (number) {
              case 1 -> Reply.problem(503, "not_committed", true, null);
              case 2 -> Reply.problem(409, "poll_superseded", false, null);
              default -> group.poll(request);
            });
    open(config());

    assertThat(poll()).containsExactly(0);
  }

  @Test
  void anotherProgramOfTheSameNumberEndsAMember() {
    server.script(
        "GET /events", (request, number) -> Reply.problem(409, "poll_superseded", false, null));
    open(config());

    assertThatThrownBy(this::poll)
        .isInstanceOfSatisfying(
            OttlaException.class, e -> assertThat(e.code()).isEqualTo("poll_superseded"));
  }

  @Test
  void aPausedPartitionIsNotReadAndGoesOnWhereItWas() {
    group.append(0, 2);
    group.append(1, 2);
    open(config().maxPollRecords(1));
    assertThat(poll()).containsExactly(0);

    consumer.pause(List.of(partition(0)));
    List<Integer> without = List.of(poll().get(0), poll().get(0));
    assertThat(consumer.paused()).containsExactly(partition(0));
    consumer.resume(List.of(partition(0)));

    assertThat(without).containsExactly(100, 101);
    assertThat(poll()).containsExactly(1);
    assertThatThrownBy(() -> consumer.pause(List.of(partition(7))))
        .isInstanceOf(IllegalStateException.class);
  }

  /** Writes down what it is told, and does something with it. */
  private class Listener implements ConsumerRebalanceListener {
    final List<String> heard = new ArrayList<>();

    void assigned() {}

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
      heard.add("revoked " + partitions);
      consumer.commitSync();
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      heard.add("assigned " + partitions);
      assigned();
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
      heard.add("lost " + partitions);
    }
  }

  private void open(Listener listener) {
    consumer = new OttlaConsumer(config().build());
    consumer.subscribe(List.of("t"), listener);
  }

  @Test
  void aListenerHearsWhatComesAndGoesAndCommitsWhatWasGiven() {
    group.append(0, 1);
    group.append(1, 2);
    Listener listener = new Listener();
    open(listener);
    poll();
    group.append(0, 1);
    group.assigned.remove(1);
    group.revoking.add(1);

    assertThat(poll()).containsExactly(1);
    Map<Integer, Long> committedByTheListener = new TreeMap<>(group.committed);
    group.revoking.clear();
    group.takeAway(2);
    consumer.poll(Duration.ZERO);
    consumer.close();

    assertThat(committedByTheListener)
        .containsExactly(Map.entry(0, 1L), Map.entry(1, 2L), Map.entry(2, 0L));
    assertThat(listener.heard)
        .containsExactly(
            "assigned [t-0, t-1, t-2]", "revoked [t-1]", "lost [t-2]", "revoked [t-0]");
  }

  /** The poll that hears of the second move has released what went before. */
  @Test
  void aListenerCommitsWhilePartitionsGoOneAfterTheOther() {
    group.append(0, 1);
    group.append(1, 2);
    group.append(2, 3);
    Listener listener = new Listener();
    open(listener);
    poll();
    group.assigned.remove(2);
    group.revoking.add(2);
    consumer.poll(Duration.ZERO);
    group.revoking.clear();
    group.takeAway(2);
    group.assigned.remove(1);
    group.revoking.add(1);

    consumer.poll(Duration.ZERO);

    assertThat(listener.heard)
        .containsExactly("assigned [t-0, t-1, t-2]", "revoked [t-2]", "revoked [t-1]");
    assertThat(group.committed).isEqualTo(Map.of(0, 1L, 1, 2L, 2, 3L));
  }

  @Test
  void aListenerMayCloseTheConsumer() {
    group.append(0, 1);
    Listener listener =
        new Listener() {
          @Override
          public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            super.onPartitionsRevoked(partitions);
            consumer.close();
          }
        };
    open(listener);
    poll();

    consumer.close();

    assertThat(listener.heard)
        .containsExactly("assigned [t-0, t-1, t-2]", "revoked [t-0, t-1, t-2]");
    assertThat(group.committed).containsEntry(0, 1L);
    assertThat(server.received("DELETE /consumer/1")).hasSize(1);
  }

  @Test
  void aSoughtPositionIsCommitted() {
    group.append(0, 9);
    open(config());
    poll();
    consumer.commitSync();

    consumer.seek(partition(0), 4);
    consumer.commitSync();

    assertThat(group.committed).containsEntry(0, 4L);
    consumer.commitSync(Map.of());
    assertThat(group.committed).containsEntry(0, 4L);
  }

  @Test
  void commitsThatNobodyWaitsForAreFewerThanTheRecords() throws Exception {
    group.append(0, 500);
    open(config());
    CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
    for (ConsumerRecord record : consumer.poll(SOON)) {
      last = consumer.commitAsync(Map.of(record.topicPartition(), record.offset() + 1));
    }
    last.get(20, TimeUnit.SECONDS);

    assertThat(group.committed).containsEntry(0, 500L);
    assertThat(server.received("POST /offset")).hasSizeLessThan(250);
  }

  @Test
  void anInterruptedThreadStillCommitsAndLeaves() {
    group.append(0, 2);
    open(config().autoCommit(true));
    poll();

    Thread.currentThread().interrupt();
    consumer.close();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(group.committed).containsEntry(0, 2L);
    assertThat(server.received("DELETE /consumer/1")).hasSize(1);
  }

  @Test
  void aWakeupEndsALoopThoughRecordsAreLeft() {
    group.append(0, 5);
    open(config());
    List<Long> given = new ArrayList<>();
    for (ConsumerRecord record : consumer) {
      given.add(record.offset());
      if (record.offset() == 1) {
        consumer.wakeup();
      }
    }

    assertThat(given).containsExactly(0L, 1L);
    assertThat(consumer.poll(Duration.ofMillis(Long.MAX_VALUE))).hasSize(3);
  }

  @Test
  void aListenerDecidesWhereItsPartitionsBegin() {
    group.append(0, 5);
    group.append(1, 2);
    open(
        new Listener() {
          @Override
          void assigned() {
            consumer.seek(partition(0), 3);
          }
        });

    assertThat(poll()).containsExactly(3, 4, 100, 101);
  }

  @Test
  void aListenerPausesBeforeTheFirstRecord() {
    group.append(0, 5);
    group.append(1, 2);
    open(
        new Listener() {
          @Override
          void assigned() {
            consumer.pause(List.of(partition(0)));
          }
        });

    assertThat(poll()).containsExactly(100, 101);
  }

  @Test
  void aListenerThatFailsCostsNoRecord() {
    group.append(0, 2);
    open(
        new Listener() {
          @Override
          void assigned() {
            throw new IllegalStateException("on purpose");
          }
        });

    assertThatThrownBy(this::poll).hasMessage("on purpose");

    assertThat(poll()).containsExactly(0, 1);
  }

  @Test
  void closingLeavesThoughItsCommitIsRefusedAndCommitsWhatIsStillOwned() {
    group.append(0, 2);
    group.append(1, 2);
    open(config().autoCommit(true));
    poll();
    group.takeAway(1);

    consumer.close(SOON);

    assertThat(group.committed).containsEntry(0, 2L).doesNotContainKey(1);
    assertThat(server.received("DELETE /consumer/1")).hasSize(1);
  }

  @Test
  void closingEndsInTimeThoughNobodyAnswers() {
    open(config().autoCommit(true));
    consumer.poll(Duration.ZERO);
    server.script("POST /offset", (request, number) -> Reply.cut());
    server.script("DELETE /consumer/1", (request, number) -> Reply.cut());

    consumer.close(Duration.ofMillis(100));

    // Within the request's time-out there would be about thirty.
    assertThat(server.received("POST /offset")).hasSizeLessThan(5);
    assertThatThrownBy(this::poll)
        .isInstanceOfSatisfying(
            OttlaException.class, e -> assertThat(e.code()).isEqualTo("closed"));
  }

  @Test
  void asynchronousCommitsKeepTheirOrder() throws Exception {
    group.append(0, 9);
    open(config());
    poll();

    var first = consumer.commitAsync(Map.of(partition(0), 7L));
    var second = consumer.commitAsync(Map.of(partition(0), 3L));
    first.get(20, TimeUnit.SECONDS);
    second.get(20, TimeUnit.SECONDS);
    long afterBoth = group.committed.get(0);
    var refused = consumer.commitAsync(Map.of(partition(7), 3L));
    consumer.commitAsync().get(20, TimeUnit.SECONDS);

    assertThat(afterBoth).isEqualTo(3);
    assertThat(group.committed).containsEntry(0, 9L);
    assertThat(refused)
        .isCompletedExceptionally()
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withMessageContaining("not_assigned");
  }

  @Test
  void pollsHaveACursorOfAnyLength() {
    group.append(0, 1);
    String cursor = "0:0," + "1:0,".repeat(10_000) + "2:0";
    server.script(
        "GET /events",
        (request, number) ->
            number == 1
                ? Reply.of(200, Map.of("consumer_id", 1, "events", List.of(), "cursor", cursor))
                : group.poll(request));
    open(config());

    assertThat(poll()).containsExactly(0);
    assertThat(server.received("GET /events").get(1).json()).containsEntry("cursor", cursor);
  }
}
