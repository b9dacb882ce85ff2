package io.ottla.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.FakeGroup;
import io.ottla.client.wire.InMemoryServer;
import io.ottla.client.wire.InMemoryServer.Reply;
import io.ottla.testkit.HangTimeout;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Tests a group member that consumes a topic with three partitions. Each value encodes its
 * position: 203 is partition 2, offset 3. It sends no periodic heartbeats or commits.
 */
class GroupMemberTest {

  @AutoClose private final InMemoryServer server = new InMemoryServer();
  private final FakeGroup group = new FakeGroup(server, 3);
  private OttlaConsumer consumer;

  @AfterEach
  void stop() {
    consumer.close(Duration.ZERO);
  }

  private ConsumerConfig.Builder config() {
    return ConsumerConfig.builder(server.url().toString())
        .group("g")
        .autoCommit(false)
        .sessionTimeout(Duration.ofMinutes(59))
        .heartbeatInterval(Duration.ofMinutes(15));
  }

  private void openConsumer(ConsumerConfig.Builder config) {
    consumer = new OttlaConsumer(config.build());
    consumer.subscribe("t");
  }

  private static TopicPartition partition(int number) {
    return new TopicPartition("t", number);
  }

  private List<Integer> poll() {
    return consumer.poll(HangTimeout.DURATION).stream()
        .map(record -> Integer.valueOf(record.valueText()))
        .toList();
  }

  /** Makes the server process the given poll but drop its response. */
  private void dropPollResponse(int pollNumber) {
    server.stub(
        "GET /events",
        (request, number) -> {
          Reply response = group.poll(request);
          return number == pollNumber ? Reply.disconnect() : response;
        });
  }

  @Test
  void startingAtLatestSkipsNoRecordsWhenFirstResponseIsLost() {
    group.append(0, 5);
    server.stub(
        "GET /events",
        (request, number) -> {
          if (number == 1) {
            group.poll(request); // simulates a long poll that the next event completes
            group.append(0, 1);
            group.poll(request);
            return Reply.disconnect();
          }
          group.append(1, number == 2 ? 1 : 0);
          return group.poll(request);
        });
    openConsumer(config().autoOffsetReset("latest"));

    assertThat(poll()).containsExactly(5, 100);
  }

  @Test
  void redeliversLostFirstResponseForAllPartitions() {
    group.append(0, 2);
    group.append(2, 3);
    group.committed.put(2, 1L);
    dropPollResponse(1);
    openConsumer(config());

    assertThat(poll()).containsExactly(0, 1, 201, 202);
  }

  @Test
  void retriesPollSupersededByOwnDelayedRequest() {
    group.append(0, 1);
    server.stub(
        "GET /events",
        (request, number) ->
            switch (number) {
              case 1 -> Reply.disconnect();
              case 2 -> Reply.problem(409, "poll_superseded", true, null);
              default -> group.poll(request);
            });
    openConsumer(config());

    assertThat(poll()).containsExactly(0);
  }

  @Test
  void coalescesAsyncCommits() throws Exception {
    group.append(0, 500);
    CountDownLatch release = new CountDownLatch(1);
    server.stub(
        "POST /offset",
        (request, number) -> {
          release.await();
          return group.commit(request);
        });
    openConsumer(config());
    CompletableFuture<Void> lastCommit = CompletableFuture.completedFuture(null);
    for (ConsumerRecord _ : consumer.poll(HangTimeout.DURATION)) {
      lastCommit = consumer.commitAsync();
    }
    release.countDown();
    lastCommit.get(HangTimeout.SECONDS, TimeUnit.SECONDS);

    assertThat(group.committed).containsEntry(0, 500L);
    assertThat(server.received("POST /offset")).hasSizeLessThanOrEqualTo(2);
  }

  @Test
  void closeCommitsAndLeavesGroupWhenInterrupted() {
    group.append(0, 2);
    openConsumer(config().autoCommit(true));
    poll();
    consumer.poll(Duration.ZERO);

    Thread.currentThread().interrupt();
    consumer.close();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(group.committed).containsEntry(0, 2L);
    assertThat(server.received("DELETE /consumer/1")).hasSize(1);
  }

  @Test
  void closeLeavesAfterRejectedCommit() {
    group.append(0, 2);
    group.append(1, 2);
    openConsumer(config().autoCommit(true));
    poll();
    consumer.poll(Duration.ZERO);
    group.unassign(1);

    consumer.close(HangTimeout.DURATION);

    assertThat(group.committed).isEmpty();
    assertThat(server.received("DELETE /consumer/1")).hasSize(1);
  }

  @Test
  void closeDoesNotCommitTheRecordsOfTheLastPoll() {
    group.append(0, 2);
    openConsumer(config().autoCommit(true));
    poll();
    group.append(0, 3);
    poll();

    consumer.close();

    assertThat(group.committed).containsEntry(0, 2L);
  }

  @Test
  void closeCommitsKeptPartitionsAfterAPollThatReleasedAnother() {
    group.append(0, 2);
    group.append(1, 2);
    openConsumer(config().autoCommit(true));
    poll();
    group.revoke(1);
    consumer.poll(Duration.ZERO);
    group.append(0, 3);
    poll();

    consumer.close(HangTimeout.DURATION);

    assertThat(group.committed).containsEntry(0, 2L);
    assertThat(group.committed).as("committed before its release").containsEntry(1, 2L);
  }

  @Test
  void closeRespectsTimeoutWhenServerDoesNotRespond() {
    openConsumer(config().autoCommit(true));
    consumer.poll(Duration.ZERO);
    server.stub("POST /offset", (request, number) -> Reply.disconnect());
    server.stub("DELETE /consumer/1", (request, number) -> Reply.disconnect());

    consumer.close(Duration.ofMillis(100));

    // Retrying until the request timeout would take about 30 attempts.
    assertThat(server.received("POST /offset")).hasSizeLessThan(5);
    assertThatThrownBy(this::poll)
        .isInstanceOfSatisfying(
            OttlaException.class, e -> assertThat(e.code()).isEqualTo("closed"));
  }

  @Test
  void pollSupportsVeryLongCursor() {
    group.append(0, 1);
    String cursor = "0:0," + "1:0,".repeat(10_000) + "2:0";
    server.stub(
        "GET /events",
        (request, number) ->
            number == 1
                ? Reply.of(200, Map.of("consumer_id", 1, "events", List.of(), "cursor", cursor))
                : group.poll(request));
    openConsumer(config());

    assertThat(poll()).containsExactly(0);
    assertThat(server.received("GET /events").get(1).json()).containsEntry("cursor", cursor);
  }

  @Test
  void partitionBeingRevokedCanBeCommittedUntilNextPoll() {
    group.append(1, 2);
    openConsumer(config());
    poll();
    group.assigned.remove(1);
    group.revoking.add(1);

    consumer.poll(Duration.ZERO);
    consumer.commitSync();

    assertThat(consumer.assignment()).contains(partition(1));
    assertThat(group.committed).containsEntry(1, 2L);
  }

  @Test
  void asyncCommitCompletesBeforeLaterRequestsAndReportsErrors() {
    group.append(0, 9);
    openConsumer(config());
    poll();

    var asyncCommit = consumer.commitAsync();
    consumer.commitSync(Map.of(partition(0), 3L));
    assertThat(asyncCommit).isCompleted();
    group.unassign(0);

    assertThat(consumer.commitAsync())
        .failsWithin(HangTimeout.DURATION)
        .withThrowableThat()
        .withMessageContaining("not_assigned");
    assertThat(group.committed).containsEntry(0, 3L);
  }

  @Test
  void wakeupDuringInFlightPollLosesNoRecords() {
    group.append(0, 2);
    openConsumer(config());
    server.stub(
        "GET /events",
        (request, number) -> {
          Reply response = group.poll(request);
          if (number == 1) {
            consumer.wakeup();
          }
          return response;
        });

    assertThatThrownBy(this::poll).hasFieldOrPropertyWithValue("code", "wakeup");

    assertThat(poll()).containsExactly(0, 1);
  }
}
