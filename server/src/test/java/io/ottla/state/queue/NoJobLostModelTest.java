package io.ottla.state.queue;

import static io.ottla.state.queue.QueueState.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.datagroup.StateUsages;
import io.ottla.state.queue.PartitionJobs.HeldDeadLetters;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueResult.RescheduleResult;
import io.ottla.state.queue.QueueResult.ResendInScopeResult;
import io.ottla.state.queue.Scan.Match;
import io.ottla.state.queue.Scan.QueueMatches;
import io.ottla.testkit.Seeds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Crosses retention, changes of filters and fairness, resends, cancellations, a full share of
 * memory and restores at feature level 2. Every job that matches must be accepted, cancelled,
 * discarded or expire as a dead letter, no job may be delivered that does not match or before its
 * new due time, and the counters must add up.
 */
class NoJobLostModelTest {
  private static final long LIMIT_BYTES = 6000;
  private static final long RETENTION_MS = 600_000;
  private static final int STEPS = 300;

  /** By how much the queue may round up the time at which a job died. */
  private static final long ROUNDING_MS = 60_000;

  /** A filter is a divisor: it matches the offsets that are no multiple of it. */
  private static final List<String> FILTERS = List.of("", "", "2", "3", "7");

  /** This filter also fails on some events. */
  private static final String FAILING_FILTER = "7";

  private static final List<AckType> ACKS =
      List.of(
          AckType.ACCEPT,
          AckType.REJECT,
          AckType.REJECT,
          AckType.RELEASE,
          AckType.ABANDON,
          AckType.POSTPONE,
          AckType.RETURN);

  @Tag("merge")
  @Test
  void everyMatchingJobEndsAsAskedAndTheCountersAddUp() {
    runSeeds(6);
  }

  @Tag("soak")
  @Test
  void everyMatchingJobEndsAsAskedInManyRuns() {
    runSeeds(300);
  }

  private static void runSeeds(int count) {
    long firstSeed = Seeds.current();
    for (long seed = firstSeed; seed < firstSeed + count; seed++) {
      try {
        new Model(seed).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e, e);
      }
    }
  }

  private static final class Model {
    private final SplittableRandom random;
    private final JobFixture queue = new JobFixture(LIMIT_BYTES);
    private final boolean isOrderedByKey;
    private final List<DeliveryRange> leases = new ArrayList<>();

    /** The jobs that were neither accepted, cancelled nor discarded, and have not expired. */
    private final BitSet open = new BitSet();

    /** The open jobs that a filter did not match, which may therefore have left the queue. */
    private final BitSet excused = new BitSet();

    private final BitSet cancelled = new BitSet();

    /** When each dead letter was first seen, by offset. */
    private final Map<Long, Long> deathTimes = new HashMap<>();

    /** The times to which jobs were rescheduled, by offset. */
    private final Map<Long, Long> newDueTimes = new HashMap<>();

    private String filter = "";
    private long resent;

    Model(long seed) {
      random = new SplittableRandom(seed);
      isOrderedByKey = seed % 3 == 0;
      queue.checksInvariants = true;
      queue.rules = new QueueRules(60_000, new RetryPolicy(4, 1000, 60_000), seed % 3 == 1, 0);
      queue.open(new ScanRules("", isOrderedByKey));
      queue.apply(queue.key, new QueueCommand.Upgrade());
    }

    void run() {
      publish(400);
      for (int step = 0; step < 100 && counts().stalledPartitions() == 0; step++) {
        publish(10);
        scan();
        take(100);
        advance(leases.isEmpty() ? 2 * RETENTION_MS : 0);
        acknowledge(List.of(AckType.REJECT));
      }
      assertThat(counts().stalledPartitions()).as("dead letters fill the share").isOne();
      for (int step = 0; step < STEPS; step++) {
        act();
        observeDeaths();
        checkCounts();
      }
      drain();
      expireOneDeadLetter();
    }

    private void act() {
      switch (random.nextInt(24)) {
        case 0, 1 -> publish(random.nextInt(20));
        case 2 -> advance(random.nextLong(random.nextBoolean() ? 2000 : RETENTION_MS / 2));
        case 3 -> changeFilter();
        case 4 -> settleDeadLetters(random.nextInt(3) == 0 ? AckType.DISCARD : AckType.REDRIVE);
        case 5 -> resend();
        case 6, 7 -> change();
        case 8 -> restartOrRestore();
        case 9 -> reschedule();
        case 10 -> applyRetention(random.nextBoolean() ? randomOffset() : queue.endOffset());
        case 11 -> changeFairness();
        case 12, 13, 14, 15, 19 -> scan();
        case 16, 17, 18 -> acknowledge(ACKS);
        default -> take(random.nextInt(1, 40));
      }
    }

    private boolean matches(long offset) {
      return filter.isEmpty() || offset % Long.parseLong(filter) != 0;
    }

    private boolean fails(long offset) {
      return filter.equals(FAILING_FILTER) && offset % 10 == 1 && matches(offset);
    }

    private void onOpened(long offset) {
      open.set((int) offset);
      excused.set((int) offset, !matches(offset));
    }

    private void publish(int count) {
      for (int i = 0; i < count; i++) {
        onOpened(queue.publish(random.nextInt(20) == 0 ? randomDueMs() : 0));
      }
    }

    private long randomDueMs() {
      return queue.nowMs + random.nextLong(2 * RETENTION_MS);
    }

    private long randomOffset() {
      return random.nextLong(queue.startOffset, queue.endOffset() + 1);
    }

    private void changeFairness() {
      boolean isFair = !isOrderedByKey && !queue.rules.ordered() && random.nextBoolean();
      var rules = new DeliveryRules(0, 0, 0, false, isFair, isFair ? random.nextInt(3) : 0);
      queue.apply(queue.key, new QueueCommand.Configure(rules));
    }

    private void changeFilter() {
      filter = FILTERS.get(random.nextInt(FILTERS.size()));
      open.stream().filter(offset -> !matches(offset)).forEach(excused::set);
      queue.open(new ScanRules(filter, isOrderedByKey));
    }

    /** Does one pass as the leader would, and sometimes applies its command twice. */
    private void scan() {
      var partition = queue.key.withSource(0);
      ScanTable.Plan plan =
          queue.table.scans().plan(partition, queue.startOffset, queue.endOffset()).orElse(null);
      if (plan != null) {
        plan.refill()
            .ifPresent(request ->
                queue.apply(
                    partition, JobFixture.refill(plan.revision(), request, queue::publishedDueMs)));
      }
      if (plan == null
          || (plan.rescan().isEmpty() && plan.detached().isEmpty() && plan.attachedCount() == 0)) {
        return;
      }
      var request = plan.rescan().or(() -> plan.detached().stream().findFirst());
      long from = request.map(ScanTable.Request::fromOffset).orElse(plan.sharedOffset());
      long limit = request.map(ScanTable.Request::endOffset).orElse(queue.endOffset());
      long end = Math.min(limit, from + random.nextInt(1, 300));
      List<Match> matches =
          LongStream.range(from, end).filter(this::matches).mapToObj(this::toMatch).toList();
      var found = new QueueMatches(queue.key.sourceId(), end, matches, List.of());
      Scan.Scope scope = plan.rescan().isPresent() ? Scan.Scope.RESCAN : Scan.Scope.SHARED;
      for (int i = random.nextInt(2); i >= 0; i--) {
        queue.apply(partition, new Scan(plan.revision(), scope, from, end, List.of(found)));
      }
    }

    private Match toMatch(long offset) {
      return fails(offset)
          ? new Match(offset, Scan.NO_KEY, Scan.FILTER_ERROR)
          : new Match(offset, JobFixture.keyOf(offset), queue.publishedDueMs(offset));
    }

    private void take(int maxEvents) {
      boolean isDue = queue.query(QueueView::timeUntilDueMs) <= 0;
      byte[] before = queue.table.toBytes();
      List<DeliveryRange> delivered = queue.take(maxEvents).delivered();
      assertThat(isDue || delivered.isEmpty()).as("waiting workers are woken").isTrue();
      assertThat(!isDue || !Arrays.equals(before, queue.table.toBytes()))
          .as("a woken worker makes progress")
          .isTrue();
      for (DeliveryRange range : delivered) {
        for (long offset = range.first(); offset < range.end(); offset++) {
          assertThat(open.get((int) offset) && matches(offset) && !fails(offset))
              .as("%d is open and matches '%s'", offset, filter)
              .isTrue();
          assertThat(newDueTimes.getOrDefault(offset, 0L))
              .as("new due time of %d", offset)
              .isLessThanOrEqualTo(queue.nowMs);
          leases.add(range.slice(offset, offset + 1));
        }
      }
    }

    private void acknowledge(List<AckType> types) {
      List<Ack> failures = new ArrayList<>();
      for (DeliveryRange job : leases) {
        AckType type = types.get(random.nextInt(types.size()));
        var ack = new Ack(type, job.lease(), job.first(), job.end(), random.nextInt(9000), "");
        if (type != AckType.ACCEPT) {
          failures.add(ack);
        } else if (queue.ack(ack).settledEvents() == 1) {
          open.clear((int) job.first());
        }
      }
      queue.ackAndTake(AckAndTake.ofAcks(queue.rules, failures));
      leases.clear();
    }

    private void settleDeadLetters(AckType type) {
      long first = randomOffset();
      settleDeadLetters(type, first, first + random.nextInt(2, 200));
    }

    private void settleDeadLetters(AckType type, long first, long end) {
      List<Long> dead =
          queue.list(JobState.DEAD).stream().filter(job -> job >= first && job < end).toList();
      assertThat(queue.ack(new Ack(type, 0, first, end)).settledEvents()).isEqualTo(dead.size());
      for (long offset : dead) {
        onOpened(offset);
        open.set((int) offset, type == AckType.REDRIVE);
      }
    }

    private void resend() {
      long offset = randomOffset();
      if (offset == queue.endOffset() || !matches(offset)) {
        return;
      }
      boolean isDead = queue.query(view -> view.state.dead.overlaps(offset, offset + 1));
      Resend.Scope scope = random.nextBoolean() ? Resend.Scope.ALL : Resend.Scope.NOT_CANCELLED;
      if (queue.apply(queue.key, new Resend.InScope(List.of(offset), scope)).orElseThrow()
              instanceof ResendInScopeResult(Resend.Plan plan)
          && !plan.offsets().isEmpty()) {
        assertThat(scope == Resend.Scope.ALL || !cancelled.get((int) offset))
            .as("only a named job returns after its cancellation")
            .isTrue();
        cancelled.clear((int) offset);
        assertThat(!open.get((int) offset) || isDead || excused.get((int) offset))
            .as("no unfinished job is doubled")
            .isTrue();
        onOpened(offset);
        if (!isDead) {
          resent++;
          newDueTimes.remove(offset);
        }
      }
    }

    private void change() {
      long offset = randomOffset();
      long dueMs = random.nextBoolean() ? NEVER : randomDueMs();
      if (!queue.change(offset, dueMs)) {
        return;
      }
      newDueTimes.put(offset, dueMs);
      if (dueMs == NEVER) {
        open.clear((int) offset);
        cancelled.set((int) offset);
      }
    }

    private void reschedule() {
      List<Long> offsets =
          LongStream.range(queue.startOffset, queue.endOffset())
              .filter(offset -> random.nextBoolean() && queue.publishedDueMs(offset) == 0)
              .boxed()
              .toList();
      var command = new Reschedule(random.nextBoolean() ? 0 : randomDueMs(), offsets);
      var result = (RescheduleResult) queue.apply(queue.key, command).orElseThrow();
      result.offsets().forEach(offset -> newDueTimes.put(offset, command.dueMs()));
    }

    private void restartOrRestore() {
      switch (random.nextInt(3)) {
        case 0 -> queue.restartReplica();
        case 1 -> queue.splitReplica();
        default -> queue.restoreTopic(2000);
      }
    }

    private void advance(long ms) {
      observeDeaths();
      queue.advance(ms);
    }

    private void observeDeaths() {
      List<Long> dead = queue.list(JobState.DEAD);
      deathTimes.keySet().retainAll(new HashSet<>(dead));
      dead.forEach(offset -> deathTimes.putIfAbsent(offset, queue.nowMs));
    }

    /** Deletes as many of the events below an offset as the queue allows, whatever their age. */
    private void applyRetention(long endOffset) {
      observeDeaths();
      var recent = new HeldDeadLetters(true, deathMs -> queue.nowMs - deathMs <= RETENTION_MS);
      PartitionJobs jobs = queue.table.partitionJobs();
      long hold =
          jobs.lowestHeldOffset(queue.key, queue.startOffset, endOffset, recent).orElseThrow();
      Long heldDeathMs = deathTimes.get(hold);
      boolean isNeeded =
          heldDeathMs == null
              ? jobs.isUnfinished(queue.key, hold)
              : queue.nowMs - heldDeathMs <= RETENTION_MS + ROUNDING_MS;
      assertThat(hold == endOffset || isNeeded).as("the event at %d is needed", hold).isTrue();
      List<Long> expiring = deathTimes.keySet().stream().filter(offset -> offset < hold).toList();
      for (long offset : expiring) {
        assertThat(queue.nowMs - deathTimes.get(offset))
            .as("age of %d", offset)
            .isGreaterThan(RETENTION_MS);
        open.clear((int) offset);
      }
      long expiredBefore = counts().expired();

      queue.trim(hold);

      assertThat(counts().expired() - expiredBefore)
          .as("only dead letters expire")
          .isEqualTo(expiring.size());
    }

    private QueueCounts counts() {
      return queue.query(QueueView::counts);
    }

    private void checkCounts() {
      QueueCounts counts = counts();
      long ended = counts.accepted() + counts.cancelled() + counts.discarded() + counts.expired();
      assertThat(ended + counts.scanOrNone().filtered() + counts.dead() + counts.unfinished())
          .as("%s", counts)
          .isEqualTo(queue.endOffset() + resent);
      assertThat(counts.dropped()).as("evicted dead letters").isZero();
      assertThat(queue.usedBytes()).as("memory").isLessThanOrEqualTo(LIMIT_BYTES);
    }

    private void drain() {
      if (filter.equals(FAILING_FILTER)) {
        filter = "";
        queue.open(new ScanRules(filter, isOrderedByKey));
      }
      for (int i = 0; i < 5000 && counts().unfinished() + counts().dead() > 0; i++) {
        applyRetention(queue.endOffset());
        if (i % 10 == 9) {
          settleDeadLetters(AckType.REDRIVE, 0, NEVER);
          observeDeaths();
        }
        scan();
        take(200);
        advance(leases.isEmpty() ? 100_000 : 0);
        acknowledge(List.of(AckType.ACCEPT));
      }
      checkCounts();
      assertThat(counts().unfinished()).as("unfinished jobs").isZero();
      open.andNot(excused);
      assertThat(open.stream()).as("lost jobs").isEmpty();
    }

    private void expireOneDeadLetter() {
      filter = "";
      queue.open(new ScanRules(filter, isOrderedByKey));
      onOpened(queue.publish(0));
      for (int i = 0; i < 100 && leases.isEmpty(); i++) {
        scan();
        take(1);
      }
      acknowledge(List.of(AckType.REJECT));

      advance(RETENTION_MS);
      applyRetention(queue.endOffset());
      assertThat(queue.startOffset).isEqualTo(queue.endOffset() - 1);
      advance(ROUNDING_MS + 1);
      applyRetention(queue.endOffset());

      assertThat(queue.startOffset).isEqualTo(queue.endOffset());
      checkCounts();
      assertThat(StateUsages.heapBytes(queue.table)).isZero();
    }
  }
}
