package io.ottla.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.FakeGroup;
import io.ottla.client.wire.InMemoryServer;
import io.ottla.client.wire.InMemoryServer.Reply;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link OttlaConsumer#run} with two partitions of three records. A value encodes its
 * position: 102 is partition 1, offset 2.
 */
class ConsumerRunTest {
  private static final String HEARTBEAT = "POST /consumer/1/heartbeat";
  private static final String FAILURE = "POST /consumer/1/failure";

  private final List<Integer> handled = new ArrayList<>();
  @AutoClose private final InMemoryServer server = new InMemoryServer();
  private final FakeGroup group = new FakeGroup(server, 2);
  private OttlaConsumer consumer;

  @BeforeEach
  void start() {
    group.append(0, 3);
    group.append(1, 3);
    var config = ConsumerConfig.builder(server.url().toString()).group("g");
    consumer =
        new OttlaConsumer(
            config
                .heartbeatInterval(Duration.ofMillis(20))
                .sessionTimeout(Duration.ofMinutes(59))
                .build());
    consumer.subscribe("t");
  }

  @AfterEach
  void stop() {
    consumer.close(Duration.ZERO);
  }

  /** Runs the consumer until it has handled the last value, with an action in the first handler. */
  private void run(Runnable inFirstHandler, int lastValue) {
    consumer.run(record -> {
      handled.add(Integer.valueOf(record.valueText()));
      if (handled.size() == 1) {
        inFirstHandler.run();
      }
      if (handled.getLast() == lastValue) {
        consumer.wakeup();
      }
    });
  }

  /** Waits until the consumer has processed a heartbeat that was sent after this call. */
  private void awaitHeartbeat() {
    int count = server.received(HEARTBEAT).size();
    await().until(() -> server.received(HEARTBEAT).size() >= count + 2);
  }

  @Test
  void noHandlerStartsForALostPartitionAndTheOtherSkipsNothing() {
    run(
        () -> {
          group.unassign(0);
          awaitHeartbeat();
        },
        102);

    assertThat(handled).containsExactly(0, 100, 101, 102);
    assertThat(group.committedOffsets()).isEqualTo(Map.of(1, 3L));
  }

  @Test
  void revokedPartitionIsCommittedAndGivenUpAfterTheRunningHandler() {
    run(
        () -> {
          group.revoke(0);
          awaitHeartbeat();
        },
        102);

    assertThat(handled).containsExactly(0, 100, 101, 102);
    assertThat(group.committedOffsets()).isEqualTo(Map.of(0, 1L, 1, 3L));
    assertThat(group.revoking).isEmpty();
  }

  @Test
  void regainedPartitionContinuesWhereTheOtherMemberStopped() {
    run(
        () -> {
          group.unassign(0);
          awaitHeartbeat();
          group.assign(0, 2);
        },
        102);

    assertThat(handled).containsExactly(0, 2, 100, 101, 102);
  }

  @Test
  void handledRecordsAreCommittedWhileALaterHandlerRuns() {
    consumer.run(record -> {
      if (record.offset() == 2) {
        await().until(() -> group.committedOffsets().equals(Map.of(0, 2L)));
        consumer.wakeup();
      }
    });

    assertThat(group.committedOffsets()).isEqualTo(Map.of(0, 3L));
    assertThat(server.received("DELETE /consumer/1")).hasSize(1);
  }

  @Test
  void failedHandlerStopsTheConsumerAndOnlyEarlierRecordsAreCommitted() {
    var failure = new IOException("broken");

    assertThatThrownBy(() ->
            consumer.run(record -> {
              if (record.partition() == 1) {
                throw failure;
              }
            }))
        .isSameAs(failure);
    assertThat(group.committedOffsets()).isEqualTo(Map.of(0, 3L));
    assertThat(server.received(FAILURE)).hasSize(1);
    assertThat(server.received(FAILURE).getFirst().json())
        .isEqualTo(
            Map.of(
                "topic",
                "t",
                "partition",
                1L,
                "offset",
                0L,
                "error",
                "java.io.IOException: broken",
                "cursor",
                "0:3,1:3"));
  }

  @Test
  void rejectedReportNeitherHidesTheFailureNorPreventsLeaving() {
    server.stub(FAILURE, (_, _) -> Reply.problem(409, "not_blocked", false, null));

    Runnable fail =
        () -> {
          throw new IllegalStateException("broken");
        };

    assertThatThrownBy(() -> run(fail, 102)).hasMessage("broken");
    assertThat(server.received(FAILURE)).hasSize(1);
    assertThat(server.received("DELETE /consumer/1")).hasSize(1);
  }

  @Test
  void failureAfterAWakeupIsNotReported() {
    Runnable stopAndFail =
        () -> {
          consumer.wakeup();
          throw new IllegalStateException("shutting down");
        };

    assertThatThrownBy(() -> run(stopAndFail, 102)).hasMessage("shutting down");
    assertThat(server.received(FAILURE)).isEmpty();
  }

  @Test
  void interruptedHandlerIsNotCommitted() {
    OttlaException failure =
        catchThrowableOfType(
            OttlaException.class, () -> run(Thread.currentThread()::interrupt, 102));

    assertThat(Thread.interrupted()).isTrue();
    assertThat(failure.code()).isEqualTo("interrupted");
    assertThat(group.committedOffsets()).isEmpty();
  }

  @Test
  void handlerCannotCommitTheRestOfThePage() {
    assertThatThrownBy(() -> run(consumer::commitSync, 102))
        .isInstanceOf(IllegalStateException.class);
    assertThat(group.committedOffsets()).isEmpty();
  }

  @Test
  void assignmentOfAPollingConsumerLosesAPartitionWithAHeartbeat() {
    consumer.poll(HangTimeout.DURATION);
    group.unassign(0);
    awaitHeartbeat();

    assertThat(consumer.assignment()).containsExactly(new TopicPartition("t", 1));
  }

  @Test
  void retryAfterOutlastsAPoll() {
    server.stub("GET /events", (_, _) -> new Reply(429, Map.of("Retry-After", "60"), new byte[0]));

    consumer.poll(Duration.ZERO);
    consumer.poll(Duration.ZERO);

    assertThat(server.received("GET /events")).hasSize(1);
  }
}
