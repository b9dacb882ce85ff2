package io.ottla.state.queue;

import static io.ottla.state.queue.QueueState.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.datagroup.StateUsages;
import io.ottla.state.queue.JobPage.JobRange;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueResult.AckAndTakeResult;
import io.ottla.state.queue.QueueResult.CancelErasedResult;
import io.ottla.testkit.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Cancels, reschedules, resends, restores, erases and gives up random jobs, and compares
 * deliveries, listings, counts and outcomes with a model. A third of the runs is ordered by key.
 * The others switch a filter and ordering on and off.
 */
class JobModelTest {
  private static final List<AckType> ACK_TYPES =
      List.of(AckType.ACCEPT, AckType.RELEASE, AckType.POSTPONE);

  @Tag("merge")
  @Test
  void invariantsHoldForRandomSteps() {
    runSeeds(24);
  }

  @Tag("soak")
  @Test
  void invariantsHoldForManyRandomSteps() {
    runSeeds(1500);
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
    private final JobFixture queue = new JobFixture(1 << 20);
    private final boolean isOrderedByKey;

    /** For each unfinished job, its due time or the expiry of its lease. */
    private final TreeMap<Long, Long> dueTimes = new TreeMap<>();

    private final Map<Long, Long> leases = new TreeMap<>();

    /** Resent jobs lose their place in the order of their key. */
    private final Set<Long> resent = new HashSet<>();

    /** How each job last left the queue. It is unknown if its event was lost. */
    private final TreeMap<Long, JobOutcome> outcomes = new TreeMap<>();

    /** The outcomes below this offset may be unknown, because a filter was removed there. */
    private long forgottenBelow;

    /** So may those of lost events. */
    private final Set<Long> lost = new HashSet<>();

    private long startOffset;
    private long cancelled;
    private long expired;

    Model(long seed) {
      random = new SplittableRandom(seed);
      isOrderedByKey = seed % 3 == 0;
      queue.checksInvariants = true;
      queue.open(new ScanRules("", isOrderedByKey));
    }

    void run() {
      for (int step = 0; step < 400; step++) {
        switch (random.nextInt(18)) {
          case 0, 1, 2 -> publish();
          case 3 -> queue.advance(random.nextInt(random.nextInt(20) == 0 ? 2_000_000 : 2000));
          case 4, 5 -> take();
          case 6 -> acknowledge(ACK_TYPES.get(random.nextInt(ACK_TYPES.size())));
          case 7 -> queue.scan(random.nextInt(1, 12));
          case 8, 9 -> change(NEVER);
          case 10, 11 -> change(randomDueMs());
          case 12 -> checkListing();
          case 13 -> resend();
          case 14 -> restoreTopic();
          case 15 -> giveUp();
          case 16 -> erase();
          default -> reconfigure();
        }
      }
      for (int i = 0; i < 5000 && !dueTimes.isEmpty(); i++) {
        queue.advance(10_000);
        queue.scan(1000);
        take();
        acknowledge(AckType.ACCEPT);
      }
      assertThat(dueTimes).as("undelivered jobs").isEmpty();
      checkListing();
      queue.trim(queue.endOffset());
      assertThat(StateUsages.heapBytes(queue.table)).isZero();
    }

    private long randomDueMs() {
      return random.nextBoolean() ? 0 : queue.nowMs + 1500L * random.nextInt(1, 6);
    }

    private void publish() {
      long dueMs = randomDueMs();
      for (int i = random.nextInt(3); i >= 0; i--) {
        dueTimes.put(queue.publish(dueMs), dueMs);
      }
    }

    private void change(long dueMs) {
      long offset = Math.max(0, queue.endOffset() - random.nextInt(1 << random.nextInt(8)));
      boolean isInFlight = leases.containsKey(offset) && dueTimes.get(offset) > queue.nowMs;
      boolean isChanged = queue.change(offset, dueMs);
      assertThat(isChanged).isEqualTo(dueTimes.containsKey(offset) && !isInFlight);
      if (isChanged) {
        leases.remove(offset);
        dueTimes.put(offset, dueMs);
        if (dueTimes.remove(offset, NEVER)) {
          cancelled++;
          outcomes.put(offset, JobOutcome.CANCELLED);
        }
      }
    }

    private void resend() {
      if (startOffset < queue.endOffset()) {
        long offset = random.nextLong(startOffset, queue.endOffset());
        if (queue.isErased(offset)) {
          return;
        }
        boolean wasFinished = dueTimes.putIfAbsent(offset, 0L) == null;
        assertThat(queue.resend(offset)).isEqualTo(wasFinished);
        if (wasFinished) {
          resent.add(offset);
        }
      }
    }

    private void giveUp() {
      if (queue.endOffset() > 0) {
        long first = Math.max(0, queue.endOffset() - 1 - random.nextInt(1 << random.nextInt(8)));
        long end = Math.min(queue.endOffset(), first + random.nextInt(1, 6));
        expired += dueTimes.subMap(first, end).size();
        LongStream.range(first, end).forEach(lost::add);
        dueTimes
            .subMap(first, end)
            .keySet()
            .forEach(offset -> outcomes.put(offset, JobOutcome.UNKNOWN));
        dueTimes.subMap(first, end).clear();
        leases.keySet().retainAll(dueTimes.keySet());
        queue.apply(queue.key.withSource(0), new GiveUp(first, end, 0));
        checkListing();
      }
    }

    /** Erases a key's recent events. Half of the erasures lack their request, as after a crash. */
    private void erase() {
      long key = JobFixture.keyOf(random.nextInt(5));
      long first =
          Math.max(startOffset, queue.endOffset() - random.nextInt(1 << random.nextInt(8)));
      boolean isRequested = random.nextBoolean();
      // Without the request, a scan passes over unscanned jobs, and does not cancel them.
      long end =
          isRequested || queue.query(QueueView::scan).isEmpty()
              ? queue.endOffset()
              : queue.query(view -> view.state.nextOffset());
      long[] offsets =
          LongStream.range(first, end).filter(offset -> JobFixture.keyOf(offset) == key).toArray();
      if (offsets.length == 0) {
        return;
      }
      long jobs = LongStream.of(offsets).filter(dueTimes::containsKey).count();
      QueueErasures erasures = queue.table.erasures();
      assertThat(erasures.countJobs(queue.key, offsets).values())
          .containsExactlyElementsOf(jobs == 0 ? List.of() : List.of(new JobCount(jobs, 0)));
      assertThat(erasures.nextJobOffset(queue.key, first))
          .isEqualTo(Objects.requireNonNullElse(dueTimes.ceilingKey(first), queue.endOffset()));

      LongStream.of(offsets)
          .filter(dueTimes::containsKey)
          .forEach(offset -> outcomes.put(offset, JobOutcome.CANCELLED));
      LongStream.of(offsets).forEach(dueTimes::remove);
      leases.keySet().retainAll(dueTimes.keySet());
      cancelled += jobs;
      if (isRequested) {
        assertThat(queue.cancelErased(offsets)).isEqualTo(new CancelErasedResult(jobs, 0));
        checkListing();
        take();
      }
      queue.erase(offsets);
      checkListing();
      for (long offset : offsets) {
        assertThat(queue.query(view -> view.jobs(Optional.empty(), offset, offset + 1)).history())
            .isEmpty();
        assertThat(queue.query(QueueView::recentFailures))
            .noneMatch(failure -> failure.offset() == offset);
      }
    }

    /** Leased jobs are due at once. */
    private void restoreTopic() {
      if (random.nextInt(4) == 0) {
        queue.restoreTopic(random.nextInt(100, 2000));
        leases.keySet().forEach(offset -> dueTimes.put(offset, 0L));
        leases.clear();
      }
    }

    private void take() {
      AckAndTakeResult result = queue.take(random.nextInt(1, 5));
      if (result.delivered().isEmpty()
          && !queue.rules.ordered()
          && queue.query(QueueView::scan).isEmpty()) {
        assertThat(dueTimes.keySet())
            .as("progress")
            .filteredOn(offset -> !waitsForAnotherSuspect(offset))
            .allMatch(offset -> latestDueMs(offset) > queue.nowMs);
      }
      for (DeliveryRange range : result.delivered()) {
        for (long offset = range.first(); offset < range.end(); offset++) {
          checkDelivery(offset, range.lease(), result.expedited());
        }
      }
    }

    private boolean waitsForAnotherSuspect(long offset) {
      return queue.query(
          view -> view.hasSuspectInFlight() && view.state.suspects.overlaps(offset, offset + 1));
    }

    /** A resent job may have to wait for the due time in its record. */
    private long latestDueMs(long offset) {
      return Math.max(
          dueTimes.get(offset), resent.contains(offset) ? queue.publishedDueMs(offset) : 0);
    }

    private void checkDelivery(long offset, long lease, List<DeliveryRange> expedited) {
      assertThat(dueTimes).as("unfinished jobs").containsKey(offset);
      long earlyMs = queue.publishedDueMs(offset) - queue.nowMs;
      if (earlyMs > 0
          && expedited.stream().noneMatch(range -> range.slice(offset, offset + 1).count() > 0)) {
        // The server defers such an event when it reads it.
        if (resent.contains(offset)) {
          dueTimes.put(offset, queue.publishedDueMs(offset));
        }
        assertThat(dueTimes.get(offset)).isEqualTo(queue.publishedDueMs(offset));
        queue.ack(new Ack(AckType.DEFER, lease, offset, offset + 1, earlyMs, ""));
        return;
      }
      assertThat(dueTimes.put(offset, queue.nowMs + queue.rules.leaseMs()))
          .isLessThanOrEqualTo(queue.nowMs);
      leases.put(offset, lease);
      if (isOrderedByKey && !resent.contains(offset)) {
        assertThat(dueTimes.headMap(offset).keySet())
            .filteredOn(earlier -> !resent.contains(earlier))
            .noneMatch(earlier -> JobFixture.keyOf(earlier) == JobFixture.keyOf(offset));
      }
    }

    private void acknowledge(AckType type) {
      leases.forEach((offset, lease) -> {
        var ack = new Ack(type, lease, offset, offset + 1, 500, "reason " + offset % 2);
        if (queue.ack(ack).settledEvents() == 0
            && type != AckType.ACCEPT
            && hasPassedTimeLimit(offset)) {
          return;
        }
        if (type == AckType.ACCEPT) {
          outcomes.put(offset, JobOutcome.SUCCEEDED);
        }
        dueTimes.compute(offset, (_, _) -> type == AckType.ACCEPT ? null : queue.nowMs + 500);
      });
      leases.clear();
    }

    /** Once a take has found such a lease, its worker can only accept the job. */
    private boolean hasPassedTimeLimit(long offset) {
      return queue.rules.timeLimitMs() > 0 && dueTimes.get(offset) <= queue.nowMs;
    }

    private void reconfigure() {
      int action = random.nextInt(isOrderedByKey ? 2 : 5);
      if (action == 0 && random.nextBoolean()) {
        queue.splitReplica();
      } else if (action == 0) {
        queue.restartReplica();
      } else if (action == 1) {
        startOffset = queue.endOffset() / 2;
        expired += dueTimes.headMap(startOffset).size();
        dueTimes.headMap(startOffset).clear();
        leases.keySet().retainAll(dueTimes.keySet());
        queue.trim(startOffset);
      } else if (action == 2) {
        queue.rules =
            new QueueRules(
                1000, queue.rules.retry(), random.nextInt(3) == 0, 1000 * random.nextInt(2));
      } else {
        boolean hasFilter = random.nextInt(3) == 0;
        if (!hasFilter && queue.query(QueueView::scan).isPresent()) {
          forgottenBelow = queue.query(view -> view.state.nextOffset());
        }
        queue.open(new ScanRules(hasFilter ? "true" : "", false));
      }
    }

    /** Erased events are left out, because the server answers only for those in the log. */
    private void checkOutcomes() {
      for (long offset = startOffset; offset < queue.endOffset(); offset++) {
        if (queue.isErased(offset)) {
          continue;
        }
        JobOutcome actual = dueTimes.containsKey(offset) ? null : outcomes.get(offset);
        JobOutcome reported = queue.outcomeAt(offset).orElse(null);
        if (actual == null || (offset >= forgottenBelow && !lost.contains(offset))) {
          assertThat(reported).as("outcome at %d", offset).isEqualTo(actual);
        } else {
          assertThat(reported).as("outcome at %d", offset).isIn(actual, JobOutcome.UNKNOWN);
        }
      }
    }

    private void checkListing() {
      checkOutcomes();
      List<Long> offsets = new ArrayList<>();
      List<JobState> states = new ArrayList<>();
      for (JobRange job : queue.query(view -> view.jobs(Optional.empty(), 0, NEVER)).jobs()) {
        for (long offset = job.range().first(); offset < job.range().end(); offset++) {
          offsets.add(offset);
          states.add(job.state());
        }
      }
      assertThat(offsets).isEqualTo(List.copyOf(dueTimes.keySet()));
      QueueCounts counts = queue.query(QueueView::counts);
      Map.of(
              JobState.READY, counts.ready(),
              JobState.SCHEDULED, counts.scheduled(),
              JobState.IN_FLIGHT, counts.inFlight(),
              JobState.RETRYING, counts.retrying(),
              JobState.BLOCKED, counts.scanOrNone().blocked(),
              JobState.UNSCANNED, counts.scanOrNone().unscanned())
          .forEach((state, count) ->
              assertThat(count)
                  .as("%s", state)
                  .isEqualTo(Collections.frequency(states, state))
                  .isEqualTo(queue.list(state).size()));
      assertThat(List.of(counts.cancelled(), counts.expired(), counts.scanOrNone().filtered()))
          .containsExactly(cancelled, expired, 0L);
    }
  }
}
