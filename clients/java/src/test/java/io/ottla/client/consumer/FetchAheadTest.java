package io.ottla.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.client.wire.FakeGroup;
import io.ottla.client.wire.InMemoryServer;
import io.ottla.client.wire.InMemoryServer.Reply;
import io.ottla.testkit.HangTimeout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a consumer whose pages are full with three records, of which a poll returns two. Partition
 * 0 has nine records, and partition 1 has three. A value encodes its position: 102 is partition 1,
 * offset 2.
 */
@Tag("merge")
class FetchAheadTest {
  private static final String POLL = "GET /events";
  private static final String COMMIT = "POST /offset";
  private static final String HEARTBEAT = "POST /consumer/1/heartbeat";
  private static final String FAILURE = "POST /consumer/1/failure";
  private static final Duration OFTEN = Duration.ofMillis(20);
  private static final Duration NEVER = Duration.ofMinutes(15);
  private static final List<Integer> ALL = List.of(0, 1, 2, 3, 4, 5, 6, 7, 8, 100, 101, 102);

  @AutoClose private final InMemoryServer server = new InMemoryServer();
  private final FakeGroup group = new FakeGroup(server, 2);
  private final List<Integer> handled = new ArrayList<>();
  private OttlaConsumer consumer;

  @BeforeEach
  void publish() {
    group.padEvents(270_000);
    group.append(0, 9);
    group.append(1, 3);
  }

  @AfterEach
  void stop() {
    consumer.close(Duration.ZERO);
  }

  private void open(Duration heartbeatInterval, boolean autoCommit) {
    var config = ConsumerConfig.builder(server.url().toString()).group("g").maxPollRecords(2);
    config.sessionTimeout(Duration.ofMinutes(59)).heartbeatInterval(heartbeatInterval);
    consumer = new OttlaConsumer(config.autoCommit(autoCommit).build());
    consumer.subscribe("t");
  }

  private static List<Integer> values(List<ConsumerRecord> records) {
    return records.stream().map(record -> Integer.valueOf(record.valueText())).toList();
  }

  private List<Integer> poll() {
    return values(consumer.poll(HangTimeout.DURATION));
  }

  /** Runs the consumer up to the last record, with an action in the handler of each value. */
  private void run(Map<Integer, Runnable> actions) {
    consumer.run(record -> {
      handled.add(Integer.valueOf(record.valueText()));
      actions.getOrDefault(handled.getLast(), () -> {}).run();
      if (handled.getLast() == 102) {
        consumer.wakeup();
      }
    });
  }

  private static ConditionFactory soon() {
    return await().pollInterval(Duration.ofMillis(5));
  }

  private void awaitRequests(String endpoint, int count) {
    soon().until(() -> server.received(endpoint).size() >= count);
  }

  /** Waits until the consumer has processed a heartbeat that was sent after this call. */
  private void awaitHeartbeat() {
    awaitRequests(HEARTBEAT, server.received(HEARTBEAT).size() + 2);
  }

  /** Replaces the response to the first poll that is sent ahead. */
  private void onPollAhead(InMemoryServer.Handler handler) {
    server.stub(
        POLL,
        (request, number) -> number == 2 ? handler.respond(request, number) : group.poll(request));
  }

  @Test
  void pollsReturnPartsOfPagesThatAreFetchedOnce() {
    open(NEVER, true);

    assertThat(List.of(poll(), poll(), poll(), poll()))
        .containsExactly(List.of(0, 1), List.of(2), List.of(3, 4), List.of(5));
    awaitRequests(POLL, 3);
    assertThat(server.received(POLL))
        .extracting(request -> request.json().get("cursor"))
        .containsExactly(null, "0:3,1:0", "0:6,1:0");
  }

  @Test
  void crashFindsOnlyConfirmedRecordsCommittedAndOnePageFetchedAhead() {
    open(OFTEN, true);
    poll();
    poll();

    awaitRequests(POLL, 2);
    awaitRequests(COMMIT, 1);
    awaitHeartbeat();

    assertThat(group.committedOffsets()).isEqualTo(Map.of(0, 2L));
    assertThat(server.received(POLL)).hasSize(2);
  }

  @Test
  void progressWithinAPageSendsAHeartbeatBeforeThePeriodicOne() {
    open(NEVER, true);
    poll();
    awaitRequests(POLL, 2);
    group.unassign(1);

    poll();

    soon().until(() -> consumer.assignment().size() == 1);
  }

  @Test
  void explicitCommitsCoverWhatWasReturned() {
    group.committed.put(0, 6L);
    open(NEVER, true);

    poll();
    consumer.commitAsync().join();
    assertThat(group.committedOffsets()).isEqualTo(Map.of(0, 8L));

    poll();
    assertThat(poll()).containsExactly(100, 101);
    consumer.commitSync();
    assertThat(group.committedOffsets()).isEqualTo(Map.of(0, 9L, 1, 2L));
  }

  @Test
  void transactionCommitsTheCursorOfWhatWasReturned() {
    server.stub("POST /transaction", (_, _) -> Reply.of(201, Map.of("committed", true)));
    open(NEVER, false);
    poll();
    awaitRequests(POLL, 2);

    consumer.commitWith(List.of());

    assertThat(server.received("POST /transaction").getFirst().json())
        .containsEntry("cursor", "0:2,1:0");
    assertThat(poll()).containsExactly(2, 3);
    assertThat(group.committedOffsets()).isEmpty();
  }

  @Test
  void failedHandlerCommitsOnlyEarlierRecords() {
    open(NEVER, true);
    Runnable fail =
        () -> {
          awaitRequests(POLL, 3);
          throw new IllegalStateException("broken");
        };

    assertThatThrownBy(() -> run(Map.of(4, fail))).hasMessage("broken");

    assertThat(group.committedOffsets()).isEqualTo(Map.of(0, 4L, 1, 0L));
    assertThat(server.received(FAILURE).getFirst().json())
        .containsEntry("offset", 4L)
        .containsEntry("cursor", "0:6,1:0");
  }

  @Test
  void failedBatchIsNeitherCommittedNorReported() {
    open(NEVER, true);

    assertThatThrownBy(() ->
            consumer.runBatches(records -> {
              handled.addAll(values(records));
              if (handled.contains(4)) {
                throw new IllegalStateException("broken");
              }
            }))
        .hasMessage("broken");

    assertThat(handled).containsExactly(0, 1, 2, 3, 4);
    assertThat(group.committedOffsets()).isEqualTo(Map.of(0, 3L, 1, 0L));
    assertThat(server.received(FAILURE)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void partitionRevokedInAPollAheadIsCommittedBeforeItsRelease(boolean isResponseLost) {
    onPollAhead((request, _) -> {
      group.revoke(0);
      Reply reply = group.poll(request);
      return isResponseLost ? Reply.disconnect() : reply;
    });
    open(NEVER, true);

    run(Map.of());

    assertThat(handled).containsExactly(0, 1, 2, 100, 101, 102);
    assertThat(group.committedOffsets()).isEqualTo(Map.of(0, 3L, 1, 3L));
    assertThat(group.revoking).isEmpty();
  }

  @Test
  void noPollIsSentAheadAfterARevocationWasAnnounced() {
    group.revoke(1);
    open(OFTEN, false);

    assertThat(poll()).containsExactly(0, 1);
    awaitHeartbeat();

    assertThat(server.received(POLL)).hasSize(1);
  }

  @Test
  void rebalanceWithinAPageRepeatsAndSkipsNothing() {
    open(OFTEN, true);
    assertThat(poll()).containsExactly(0, 1);
    awaitRequests(POLL, 2);

    group.revoke(1);
    awaitHeartbeat();

    assertThat(List.of(poll(), poll())).containsExactly(List.of(2, 3), List.of(4, 5));
  }

  @Test
  void lostPartitionIsDiscardedFromThePageAhead() {
    open(OFTEN, false);
    poll();
    awaitRequests(POLL, 2);

    group.unassign(0);
    awaitHeartbeat();

    assertThat(poll()).containsExactly(100, 101);
  }

  /** A seek by an operator supersedes the poll in flight. */
  @Test
  void supersededPollAheadSkipsNothing() {
    onPollAhead((_, _) -> Reply.problem(409, "poll_superseded", true, null));
    open(NEVER, true);

    run(Map.of());

    assertThat(handled).isEqualTo(ALL);
  }

  @Test
  void rewindDiscardsThePageAheadAndContinuesAtTheCommit() {
    open(OFTEN, false);
    poll();
    awaitRequests(POLL, 2);
    Reply unknown = Reply.problem(404, "consumer_not_found", false, null);

    server.stub(HEARTBEAT, (_, _) -> unknown);
    server.stub(
        POLL,
        (request, _) ->
            request.json().containsKey("cursor")
                    && request.json().get("wait_ms") instanceof Long waitMs
                    && waitMs > 0
                ? unknown
                : group.poll(request));
    awaitHeartbeat();

    assertThat(poll()).containsExactly(0, 1);
    assertThat(server.received("POST /consumer")).hasSize(2);
  }

  @Test
  void permanentErrorOfAPollAheadEndsTheConsumerAfterItsPage() {
    onPollAhead((_, _) -> Reply.problem(403, "forbidden", false, null));
    open(NEVER, true);

    assertThatThrownBy(() -> run(Map.of())).hasFieldOrPropertyWithValue("code", "forbidden");

    assertThat(handled).containsExactly(0, 1, 2);
    assertThat(group.committedOffsets()).containsEntry(0, 3L);
  }

  @Test
  void permanentCommitErrorEndsTheConsumer() {
    server.stub(COMMIT, (_, _) -> Reply.problem(403, "forbidden", false, null));
    open(OFTEN, true);

    assertThatThrownBy(() -> run(Map.of(1, () -> awaitRequests(COMMIT, 2))))
        .hasFieldOrPropertyWithValue("code", "forbidden");

    assertThat(handled).containsExactly(0, 1);
  }

  /** A commit fails while any of its partitions has no leader, and a poll commits the others. */
  @Test
  void pollsCommitWhileCommitsFail() {
    server.stub(COMMIT, (_, _) -> Reply.problem(503, "no_leader", true, null));
    open(OFTEN, true);
    poll();
    poll();
    awaitRequests(COMMIT, 2);

    assertThat(List.of(poll(), poll(), poll()))
        .containsExactly(List.of(3, 4), List.of(5), List.of(6, 7));

    assertThat(group.committedOffsets()).containsEntry(0, 6L);
  }

  @Test
  void unansweredPollAheadDelaysNeitherACommitNorTheEnd() {
    onPollAhead((_, _) -> Reply.never());
    open(OFTEN, true);
    Runnable stopAfterCommit =
        () -> {
          awaitRequests(POLL, 2);
          soon().until(() -> group.committedOffsets().equals(Map.of(0, 1L)));
          consumer.wakeup();
        };

    run(Map.of(1, stopAfterCommit));

    assertThat(group.committedOffsets()).isEqualTo(Map.of(0, 2L));
    assertThat(server.received("DELETE /consumer/1")).hasSize(1);
  }

  @Test
  void emptyPageAheadDoesNotHideLaterRecords() {
    group.committed.putAll(Map.of(0, 9L, 1, 1L));
    CountDownLatch answered = new CountDownLatch(1);
    onPollAhead((request, _) -> {
      Reply reply = group.poll(request);
      answered.countDown();
      return reply;
    });
    open(NEVER, false);
    poll();
    soon().until(() -> answered.getCount() == 0);

    group.append(1, 1);

    assertThat(values(consumer.poll(Duration.ZERO))).containsExactly(103);
  }
}
