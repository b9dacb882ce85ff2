package io.ottla.cluster.maintenance.scan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.limit.StateKind;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueView;
import io.ottla.state.queue.Scan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests who is served next behind floods and delayed jobs, in a queue with little memory. */
@Tag("merge")
class KeyTurnsTest {
  private static final long QUEUE = 1;
  private static final int LIMIT_BYTES = 40_000;

  /** More jobs than that limit has bytes for. */
  private static final int FLOOD = 6000;

  private static final long DAY_MS = 86_400_000;

  private final ScannedPartition partition = new ScannedPartition(LIMIT_BYTES);

  private void open(String kind, int maxPerKey) throws IOException {
    partition.open(QUEUE, kind.equals("filter") ? "key != 'x'" : "", kind.equals("key"));
    partition.configure(QUEUE, kind.equals("fair"), maxPerKey);
  }

  private void flood(int keys) {
    for (int i = 0; i < FLOOD; i++) {
      partition.publish("flood" + i % keys);
    }
  }

  private List<Long> take(int maxEvents) throws IOException {
    partition.scan();
    return partition.take(QUEUE, maxEvents);
  }

  /** Takes and accepts jobs one at a time, and returns their keys. */
  private List<String> work(int jobs) throws IOException {
    List<String> keys = new ArrayList<>();
    for (int i = 0; i < jobs; i++) {
      long offset = take(1).getFirst();
      partition.ack(QUEUE, AckType.ACCEPT, offset);
      keys.add(partition.log.get((int) offset).key());
    }
    return keys;
  }

  @ParameterizedTest
  @CsvSource({"fair,1", "fair,10", "key,1", "key,10"})
  void newKeyIsServedWithinTwoRoundsOfAFlood(String kind, int keys) throws IOException {
    open(kind, 0);
    flood(keys);
    work(25);

    partition.publish("small");

    assertThat(work(2 * keys + 1)).contains("small");
    assertThat(partition.counts(QUEUE).stalledPartitions()).isZero();
    assertThat(partition.counts(QUEUE).unfinished()).isEqualTo(FLOOD - 25 - 2L * keys);
    assertThat(partition.usedBytes(StateKind.QUEUE_STATE)).isLessThan(LIMIT_BYTES / 4);
  }

  @ParameterizedTest
  @CsvSource({"fair,1", "fair,10", "key,1", "key,10"})
  void oneScanPassesAFloodOfKeysThatHaveBacklogs(String kind, int keys) throws IOException {
    open(kind, 0);
    flood(keys);
    partition.scan();
    flood(keys);
    partition.publish("small");

    for (Scan scan : partition.planScans(false)) {
      partition.apply(0, scan);
    }

    assertThat(partition.take(QUEUE, keys + 1)).contains(2L * FLOOD);
    assertThat(partition.usedBytes(StateKind.QUEUE_STATE)).isLessThan(LIMIT_BYTES / 4);
  }

  /** With order by key, a key misses a round that begins while its job is in flight. */
  @ParameterizedTest
  @CsvSource({"fair,299", "key,225"})
  void keysWithBacklogsTakeTurnsWhateverTheirOffsets(String kind, int minTurns) throws IOException {
    open(kind, 0);
    for (String key : List.of("a", "b", "c")) {
      partition.publish(Collections.nCopies(600, key).toArray(String[]::new));
    }

    List<String> served = work(900);

    assertThat(Stream.of("a", "b", "c").map(key -> Collections.frequency(served, key)))
        .allMatch(turns -> turns >= minTurns);
  }

  @ParameterizedTest
  @ValueSource(strings = {"fair", "key", "filter"})
  void dueJobPassesDelayedOnesWhichFollowAtTheirTime(String kind) throws IOException {
    open(kind, 0);
    for (int i = 0; i < FLOOD; i++) {
      partition.schedule("user" + i, partition.nowMs + DAY_MS + (i * 7919L) % FLOOD);
    }
    partition.publish("now");

    assertThat(work(1)).containsExactly("now");
    assertThat(partition.counts(QUEUE).scheduled()).isEqualTo(FLOOD);
    assertThat(partition.usedBytes(StateKind.QUEUE_STATE)).isLessThan(LIMIT_BYTES / 4);

    partition.nowMs += DAY_MS + 9;
    assertThat(partition.counts(QUEUE).ready()).isEqualTo(10);
    int taken = take(100).size(); // This take requeues those that were set aside.
    assertThat(taken + take(100).size()).isEqualTo(10);
  }

  @Test
  void delayedJobThatIsSetAsideStillHoldsUpItsKey() throws IOException {
    open("key", 0);
    for (int i = 0; i < 100; i++) {
      partition.schedule("user" + i, partition.nowMs + DAY_MS);
    }
    partition.scan();

    partition.publish("user7", "other");

    assertThat(take(10)).containsExactly(101L);
    assertThat(partition.counts(QUEUE).blocked()).isOne();
  }

  @Test
  void reschedulingIsRejectedBeforeItStallsTheQueue() throws IOException {
    open("key", 0);
    for (int i = 0; i < 1000; i++) {
      partition.schedule("user" + i, partition.nowMs + DAY_MS);
    }
    partition.scan();

    int moved = 0;
    while (moved < 1000 && partition.reschedule(QUEUE, moved, partition.nowMs + 2 * DAY_MS)) {
      partition.scan();
      moved++;
    }
    partition.publish("now");

    assertThat(moved).isBetween(100, 999);
    assertThat(work(1)).containsExactly("now");
  }

  @Test
  void keyThatIsAloneFillsABatch() throws IOException {
    open("fair", 0);
    flood(1);

    assertThat(take(50)).hasSize(50);
  }

  @Test
  void maximumPerKeyCountsRetriesButNoFailedJobThatWaits() throws IOException {
    open("fair", 2);
    partition.publish("a", "a", "a", "a", "b");

    assertThat(take(10)).containsExactly(0L, 1L, 4L);
    partition.ack(QUEUE, AckType.RELEASE, 0);
    assertThat(take(10)).containsExactly(2L);
    partition.nowMs += 500;
    assertThat(take(10)).isEmpty();
    partition.ack(QUEUE, AckType.ACCEPT, 1);
    partition.ack(QUEUE, AckType.ACCEPT, 2);
    assertThat(take(10)).containsExactly(0L, 3L);
  }

  @Test
  void fairQueueWithMoreBackloggedKeysThanFitIsStalled() throws IOException {
    open("fair", 0);
    for (int i = 0; i < 2000; i++) {
      partition.publish("tenant" + i / 5);
    }
    partition.scan();

    assertThat(partition.counts(QUEUE).stalledPartitions()).isOne();
    assertThat(partition.drain(QUEUE)).hasSize(2000);
  }

  @Test
  void clearedKeyLosesItsBacklogToo() throws IOException {
    open("key", 0);
    partition.publish(Collections.nCopies(700, "a").toArray(String[]::new));
    partition.scan();

    partition.apply(QUEUE, new QueueCommand.ClearKey(Scan.hashKey(UTF_8.encode("a"))));
    partition.publish("a");

    assertThat(partition.drain(QUEUE)).containsExactly(700L);
    assertThat(partition.counts(QUEUE).dead()).isEqualTo(700);
  }

  @Test
  void redriveOutlastsTheClearingOfTheRemainingBacklog() throws IOException {
    open("key", 0);
    flood(1);
    partition.scan();
    partition.apply(QUEUE, new QueueCommand.ClearKey(Scan.hashKey(UTF_8.encode("flood0"))));
    partition.scan();
    assertThat(partition.counts(QUEUE).dead()).isLessThan(FLOOD);

    for (long offset = 0; offset < 100; offset++) {
      assertThat(partition.ack(QUEUE, AckType.REDRIVE, offset)).isTrue();
    }

    assertThat(partition.drain(QUEUE)).hasSize(100).isSorted();
  }

  @ParameterizedTest
  @ValueSource(strings = {"fair", "key", "filter"})
  void newJobIsServedWhileDelayedOnesKeepBecomingDue(String kind) throws IOException {
    open(kind, 0);
    for (int i = 1; i <= 1000; i++) {
      partition.schedule("user" + i, partition.nowMs + i);
    }
    partition.scan();
    List<Long> served = new ArrayList<>();

    for (int round = 0; round < 20; round++) {
      List<QueueCommand> scans = partition.planCommands(true);
      partition.nowMs++;
      for (QueueCommand scan : scans) {
        partition.apply(0, scan);
      }
      served.addAll(partition.take(QUEUE, 10));
      if (round == 5) {
        partition.publish("now");
      }
    }

    assertThat(served).contains(1000L, 15L);
  }

  @Test
  void lateAcceptFinishesAJobThatWaitsForItsKeysMaximum() throws IOException {
    open("fair", 1);
    partition.publish("a", "a");
    assertThat(take(1)).containsExactly(0L);
    partition.nowMs += 60_000;
    assertThat(take(1)).containsExactly(1L);

    assertThat(partition.ack(QUEUE, AckType.ACCEPT, 0)).isTrue();

    partition.ack(QUEUE, AckType.ACCEPT, 1);
    assertThat(partition.drain(QUEUE)).isEmpty();
  }

  @Test
  void backlogThatTheBucketFailsToSupplyIsReported() throws IOException {
    open("fair", 0);
    flood(1);
    partition.scan();

    partition.noteUnreadable(FLOOD - 1);

    assertThat(partition.query(QUEUE, QueueView::lastSeen).unreadableMs())
        .isEqualTo(partition.nowMs);
  }
}
