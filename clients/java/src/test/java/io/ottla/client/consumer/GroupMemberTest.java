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
import java.util.List;
import java.util.Map;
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
    consumer.close(Duration.ZERO);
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
  void commitsThatNobodyWaitsForAreFewerThanTheRecords() throws Exception {
    group.append(0, 500);
    open(config());
    CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
    for (ConsumerRecord _ : consumer.poll(SOON)) {
      last = consumer.commitAsync();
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

  @Test
  void aPartitionThatMovesCanBeCommittedUntilTheNextPoll() {
    group.append(1, 2);
    open(config());
    poll();
    group.assigned.remove(1);
    group.revoking.add(1);

    consumer.poll(Duration.ZERO);
    consumer.commitSync();

    assertThat(consumer.assignment()).contains(partition(1));
    assertThat(group.committed).containsEntry(1, 2L);
  }

  @Test
  void anAsynchronousCommitIsAnsweredBeforeLaterRequestsAndTellsItsRefusal() {
    group.append(0, 9);
    open(config());
    poll();

    var first = consumer.commitAsync();
    consumer.commitSync(Map.of(partition(0), 3L));
    assertThat(first).isCompleted();
    group.takeAway(0);

    assertThat(consumer.commitAsync())
        .failsWithin(SOON)
        .withThrowableThat()
        .withMessageContaining("not_assigned");
    assertThat(group.committed).containsEntry(0, 3L);
  }

  @Test
  void aWakeupWhileTheAnswerIsUnderWayCostsNoRecord() {
    group.append(0, 2);
    open(config());
    server.script(
        "GET /events",
        (request, number) -> {
          Reply answer = group.poll(request);
          if (number == 1) {
            consumer.wakeup();
          }
          return answer;
        });

    assertThatThrownBy(this::poll).hasFieldOrPropertyWithValue("code", "wakeup");

    assertThat(poll()).containsExactly(0, 1);
  }
}
