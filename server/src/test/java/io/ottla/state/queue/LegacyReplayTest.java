package io.ottla.state.queue;

import static io.ottla.state.queue.QueueState.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueCommand.TakeMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Applies fixed sequences of the commands of feature level 1, including backfills, filter errors
 * and the eviction of dead letters. The checkpoints after each must be those that version 1.0.0
 * wrote, from which the checksums were computed. So neither they nor the sequences may change.
 */
@Tag("merge")
class LegacyReplayTest {
  private static final List<String> FILTERS = List.of("", "2", "3", "5");
  private static final List<AckType> ACKS =
      List.of(
          AckType.ACCEPT,
          AckType.REJECT,
          AckType.REJECT,
          AckType.RELEASE,
          AckType.POSTPONE,
          AckType.RENEW,
          AckType.ABANDON);

  private final List<DeliveryRange> held = new ArrayList<>();
  private JobFixture queue;
  private Random random;
  private ScanRules rules;
  private long lastLease;

  @ParameterizedTest
  @CsvSource({
    "0, 140097700",
    "1, 1492596443",
    "2, 2095925805",
    "3, 706065727",
    "4, 3500206292",
    "5, 232137778"
  })
  void commandsOfLevel1GiveTheCheckpointsOfTheFirstRelease(int seed, long checksum) {
    random = new Random(seed);
    queue = new JobFixture(seed % 2 == 0 ? 2500 : 1 << 20);
    queue.rules = new QueueRules(1000, new RetryPolicy(3, 500, 5000), seed % 3 == 1, 0);
    rules = new ScanRules("", seed % 3 == 0);
    queue.open(rules);
    var checkpoints = new CRC32C();

    for (int step = 0; step < 1000; step++) {
      act(random.nextInt((int) queue.endOffset() + 1));
      checkpoints.update(queue.table.toBytes());
    }

    assertThat(checkpoints.getValue()).isEqualTo(checksum);
  }

  private void act(long offset) {
    switch (random.nextInt(22)) {
      case 0, 1 -> random.ints(15, 0, 90_000).forEach(this::publish);
      case 2, 3 -> queue.advance(random.nextInt(1500));
      case 4 -> {
        rules = new ScanRules(FILTERS.get(random.nextInt(FILTERS.size())), rules.orderedByKey());
        queue.open(rules);
      }
      case 5 -> apply(new Backfill(rules.filter(), queue.endOffset(), randomResend()));
      case 6 -> apply(randomResend());
      case 7, 8 ->
          queue.change(
              Math.max(0, queue.endOffset() - random.nextInt(90)),
              random.nextBoolean() ? NEVER : queue.nowMs + random.nextInt(5000));
      case 9 -> {
        var redrive = new Ack(AckType.REDRIVE, 0, offset, offset + 30);
        apply(AckAndTake.ofAcks(queue.rules, List.of(redrive)));
      }
      case 10 -> apply(new QueueCommand.ClearKey(JobFixture.keyOf(offset)));
      case 11, 12, 13, 14 ->
          queue.query(view -> Optional.ofNullable(view.state.scan)).ifPresent(this::scan);
      case 15, 16, 17 -> acknowledge();
      default -> take();
    }
  }

  /** Checkpoints contain the id of a take, so it must not depend on other tests. */
  private void take() {
    int maxEvents = 1 + random.nextInt(40);
    var take =
        new AckAndTake(queue.rules, ++lastLease, maxEvents, TakeMode.NEW, false, List.of(), 1);
    held.addAll(queue.ackAndTake(take).delivered());
  }

  private void publish(int delayMs) {
    queue.publish(delayMs < 9000 ? queue.nowMs + delayMs : 0);
  }

  private Resend randomResend() {
    return new Resend(
        random.longs(5, 0, queue.endOffset() + 1).sorted().distinct().boxed().toList());
  }

  /** A filter matches the offsets that are no multiple of it, and fails on the multiples of 11. */
  private void scan(QueueScan scan) {
    DeliveryRange requeued = scan.state.requeued.lowest();
    long from = requeued == null ? scan.nextOffset() : requeued.first();
    long end = Math.min(from + 1 + random.nextInt(80), queue.endOffset());
    List<Scan.Match> matches = new ArrayList<>();
    List<ErrorRun> errors = new ArrayList<>();
    for (long offset = from; offset < end; offset++) {
      if (!rules.filter().isEmpty() && offset % 11 == 0) {
        errors.add(new ErrorRun(offset, offset + 1, 1, offset, -1));
      } else if (rules.filter().isEmpty() || offset % Long.parseLong(rules.filter()) != 0) {
        matches.add(new Scan.Match(offset, JobFixture.keyOf(offset), queue.publishedDueMs(offset)));
      }
    }
    var found = List.of(new Scan.QueueMatches(queue.key.sourceId(), end, matches, errors));
    Scan.Scope scope = requeued == null ? Scan.Scope.SHARED : Scan.Scope.RESCAN;
    queue.apply(
        queue.key.withSource(0), new Scan(scan.partition.revision, scope, from, end, found));
  }

  private void acknowledge() {
    List<Ack> acks = new ArrayList<>();
    for (DeliveryRange jobs : held) {
      for (long offset = jobs.first(); offset < jobs.end(); offset++) {
        AckType type = ACKS.get(random.nextInt(ACKS.size()));
        acks.add(new Ack(type, jobs.lease(), offset, offset + 1, 900, "error " + offset % 3));
      }
    }
    held.clear();
    apply(AckAndTake.ofAcks(queue.rules, acks));
  }

  private void apply(QueueCommand command) {
    queue.apply(queue.key, command);
  }
}
