package io.ottla.cluster.serving.append;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.serving.append.TakeSource.Take;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.Appended;
import io.ottla.state.datagroup.CommandResult.NotAppended;
import io.ottla.state.datagroup.CommandResult.Reason;
import io.ottla.state.datagroup.CommandResult.Unknown;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.KafkaBatches;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueCommand.TakeMode;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.RetryPolicy;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.DueTime;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class AccumulatorTest {
  private static final UUID TOPIC = new UUID(7, 7);
  private static final long TIMEOUT_NANOS = HangTimeout.DURATION.toNanos();
  private static final AccumulatorLimits LIMITS =
      new AccumulatorLimits(
          64 * 1024, 128 * 1024, 256 * 1024, Duration.ofMillis(3), Duration.ofMillis(50));

  private final ScriptedGroup group = new ScriptedGroup();
  @AutoClose private final Accumulator accumulator = Accumulator.start(group, LIMITS);

  @Test
  void singleAppendIsProposedImmediately() {
    PendingAppend pending = accumulator.append(appendOf(0, "a", "b"));

    group.next().succeed();

    assertThat(pending.await()).isEqualTo(new Appended(0));
    assertThat(group.values.get(new PartitionId(TOPIC, 0))).containsExactly("a", "b");
  }

  @Test
  void appendsQueuedDuringProposalAreBatchedIntoNextProposal() {
    PendingAppend first = accumulator.append(appendOf(0, "first"));
    ScriptedGroup.Submission inFlight = group.next();
    PendingAppend second = accumulator.append(appendOf(0, "second"));
    PendingAppend third = accumulator.append(appendOf(1, "third"));
    PendingAppend fourth = accumulator.append(appendOf(0, "fourth"));

    assertThat(group.isIdle()).isTrue();
    inFlight.succeed();
    ScriptedGroup.Submission next = group.next();
    assertThat(next.commands()).as("one batch per partition").hasSize(2);
    next.succeed();

    assertThat(first.await()).isEqualTo(new Appended(0));
    assertThat(second.await()).isEqualTo(new Appended(1));
    assertThat(third.await()).isEqualTo(new Appended(0));
    assertThat(fourth.await()).isEqualTo(new Appended(2));
  }

  @Test
  void deferredCommandAndAddedTakeShareTheProposalOfAnAppend() {
    var key = new QueueKey(TOPIC, 0, 1);
    var rules = new QueueRules(1000, RetryPolicy.DEFAULT, false, 0);
    var ack = new DataCommand.OfQueue(key, AckAndTake.ofAcks(rules, List.of()));
    var take = new AckAndTake(rules, 1, 1, TakeMode.NEW, false, List.of(), 1);
    accumulator.setTakeSource(
        commands -> commands.isEmpty() ? List.of() : List.of(new Take(key, take, _ -> {})));
    List<DataCommand> proposed = new ArrayList<>();

    accumulator.submitDeferred(
        List.of(ack),
        () -> {
          assertThat(accumulator.hasQueued()).isFalse();
          accumulator.append(appendOf(0, "job"));
          ScriptedGroup.Submission submission = group.next();
          proposed.addAll(submission.commands());
          submission.succeed();
          return true;
        });

    assertThat(proposed).hasSize(3).startsWith(ack).endsWith(new DataCommand.OfQueue(key, take));
  }

  @Test
  void largeAppendKeepsItsOwnBatch() {
    accumulator.append(appendOf(0, "in the way"));
    ScriptedGroup.Submission inFlight = group.next();
    PendingAppend small = accumulator.append(appendOf(0, "small"));
    PendingAppend large = accumulator.append(appendOf(0, "x".repeat(5000)));
    inFlight.succeed();
    ScriptedGroup.Submission next = group.next();

    assertThat(next.commands()).hasSize(2);
    next.succeed();

    assertThat(small.await()).isEqualTo(new Appended(1));
    assertThat(large.await()).isEqualTo(new Appended(2));
  }

  @Test
  void proposalIsFilledUpToSizeLimit() {
    accumulator.append(appendOf(0, "in the way"));
    ScriptedGroup.Submission inFlight = group.next();
    for (int i = 0; i < 8; i++) {
      accumulator.append(incompressible(0, 20_000));
    }
    inFlight.succeed();

    ScriptedGroup.Submission next = group.next();

    assertThat(next.payload.remaining()).isBetween(60_000, 64 * 1024);
    next.succeed();
  }

  @Test
  void inFlightProposalIsAbandonedAsUnknownAfterLeaderChange() {
    PendingAppend first = accumulator.append(appendOf(0, "first"));
    ScriptedGroup.Submission lost = group.next();

    group.setLeadership(null);
    group.setLeadership(new Leadership(2, 2));

    assertThat(first.await()).isInstanceOf(Unknown.class);
    PendingAppend second = accumulator.append(appendOf(0, "second"));
    ScriptedGroup.Submission next = group.next();
    assertThat(next.term).isEqualTo(2);
    next.succeed();
    assertThat(second.await()).isInstanceOf(Appended.class);
    lost.completeAsUnknown(false);
  }

  @Test
  void oversizedAppendIsRejectedWithoutAffectingOthers() {
    PendingAppend tooLarge = accumulator.append(incompressible(0, 129 * 1024));
    PendingAppend compressible = accumulator.append(appendOf(0, "y".repeat(200_000)));
    group.next().succeed();

    assertThat(reasonOf(tooLarge)).isEqualTo(Reason.TOO_LARGE);
    assertThat(compressible.await()).isEqualTo(new Appended(0));
  }

  @Test
  void appendWithoutRepetitionsIsCompressedOnlyIfItWouldNotFit() {
    // The larger batch would fit by itself, but not together with its delays.
    PendingAppend small = accumulator.prepare(delayedLetters(100, 600));
    PendingAppend large = accumulator.prepare(delayedLetters(200, 616));

    assertThat(small.sizeBytes()).isGreaterThan(100 * 600);
    assertThat(large.isDone()).as("rejected").isFalse();
    assertThat(large.sizeBytes()).isLessThan(200 * 616);
  }

  @Test
  void rejectsAppendsWhileQueueIsFull() {
    accumulator.append(appendOf(0, "in the way"));
    ScriptedGroup.Submission inFlight = group.next();
    List<PendingAppend> queued = new ArrayList<>();
    PendingAppend newest = accumulator.append(incompressible(0, 20_000));
    while (!newest.isDone()) {
      queued.add(newest);
      newest = accumulator.append(incompressible(0, 20_000));
    }

    assertThat(reasonOf(newest)).isEqualTo(Reason.OVERLOADED);
    assertThat(queued).hasSize(256 * 1024 / 20_300);
    inFlight.succeed();
    int appended = 0;
    while (appended < queued.size()) {
      ScriptedGroup.Submission next = group.next();
      appended += next.commands().size();
      next.succeed();
    }
    assertThat(group.values.get(new PartitionId(TOPIC, 0))).hasSize(1 + queued.size());
    accumulator.append(incompressible(0, 20_000));
    group.next().succeed();
  }

  @Test
  void prebuiltBatchesAreProposedUnchangedAndUnmerged() {
    accumulator.append(appendOf(0, "in the way"));
    ScriptedGroup.Submission inFlight = group.next();
    List<ByteBuffer> batches = new ArrayList<>();
    List<PendingAppend> pending = new ArrayList<>();
    for (String value : List.of("a", "b", "c")) {
      ByteBuffer batch = KafkaBatches.batch(5, 0, batches.size(), value);
      batches.add(batch);
      pending.add(accumulator.append(prebuilt(batch, TIMEOUT_NANOS)));
    }
    PendingAppend plain = accumulator.append(appendOf(0, "beside"));
    inFlight.succeed();
    ScriptedGroup.Submission next = group.next();

    assertThat(next.commands().stream().limit(3))
        .containsExactlyElementsOf(
            batches.stream()
                .map(batch ->
                    new DataCommand.Append(
                        TOPIC,
                        0,
                        batch,
                        Optional.of(new DedupToken.OfBatch(false, 0, Owner.ANONYMOUS))))
                .toList());
    next.succeed();
    assertThat(pending.getLast().await()).isEqualTo(new Appended(3));
    assertThat(plain.await()).isEqualTo(new Appended(4));
  }

  /**
   * The threads start one at a time. The first ones fill the queue, and the rest block in order.
   */
  @Test
  void blockingEnqueueIsFifoAndLeavesCapacityForNonBlockingAppends() throws Exception {
    accumulator.append(appendOf(0, "in the way"));
    ScriptedGroup.Submission inFlight = group.next();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      PendingAppend large = accumulator.prepare(incompressible(0, 20_000 + i));
      Thread thread =
          Thread.ofVirtual()
              .start(() -> {
                try {
                  accumulator.enqueueBlocking(List.of(large), System.nanoTime() + TIMEOUT_NANOS);
                } catch (InterruptedException e) {
                  throw new AssertionError(e);
                }
              });
      threads.add(thread);
      Awaitility.await()
          .until(() -> !thread.isAlive() || thread.getState() == Thread.State.TIMED_WAITING);
    }

    assertThat(threads.stream().filter(thread -> !thread.isAlive()))
        .as("appends that fit into three quarters of the queue capacity")
        .hasSize(192 * 1024 / 20_300);
    PendingAppend nonBlocking = accumulator.append(incompressible(1, 20_000));
    assertThat(nonBlocking.isDone()).isFalse();
    inFlight.succeed();
    while (group.values.getOrDefault(new PartitionId(TOPIC, 0), List.of()).size() < 21) {
      group.next().succeed();
    }
    assertThat(group.values.get(new PartitionId(TOPIC, 0)).stream().skip(1).map(String::length))
        .isSorted();
    assertThat(nonBlocking.await()).isEqualTo(new Appended(0));
  }

  @Test
  void blockingEnqueueIsRejectedAtDeadlineAndOnClose() throws Exception {
    accumulator.append(appendOf(0, "in the way"));
    ScriptedGroup.Submission inFlight = group.next();
    while (!accumulator.append(incompressible(0, 20_000)).isDone()) {}
    ByteBuffer batch = KafkaBatches.batch(5, 0, 0, "late");

    PendingAppend late = accumulator.prepare(prebuilt(batch, TIMEOUT_NANOS));
    accumulator.enqueueBlocking(List.of(late), System.nanoTime() + 5_000_000);
    assertThat(reasonOf(late)).isEqualTo(Reason.OVERLOADED);
    PendingAppend waiting = accumulator.prepare(prebuilt(batch, TIMEOUT_NANOS));
    Thread closer = Thread.ofVirtual().start(accumulator::close);
    accumulator.enqueueBlocking(List.of(waiting), System.nanoTime() + TIMEOUT_NANOS);

    assertThat(reasonOf(waiting)).isEqualTo(Reason.CLOSED);
    closer.join();
    inFlight.succeed();
  }

  private static PartitionAppend prebuilt(ByteBuffer batch, long timeoutNanos) {
    return new PartitionAppend(
        TOPIC,
        0,
        new PartitionAppend.PrebuiltBatch(batch, List.of()),
        new PartitionAppend.Condition.Deduplicated(
            new DedupToken.OfBatch(false, 0, Owner.ANONYMOUS)),
        System.nanoTime() + timeoutNanos);
  }

  @Test
  void deadlineWithdrawsQueuedAppendAndLeavesInFlightAppendUnknown() {
    PendingAppend sent = accumulator.append(appendOf(0, 0, "sent"));
    ScriptedGroup.Submission inFlight = group.next();
    PendingAppend withdrawn = accumulator.append(appendOf(0, 0, "withdrawn"));

    assertThat(sent.await()).isInstanceOf(Unknown.class);
    assertThat(reasonOf(withdrawn)).isEqualTo(Reason.TIMED_OUT);
    inFlight.succeed();
    accumulator.append(appendOf(0, "later"));
    group.next().succeed();
    assertThat(group.values.get(new PartitionId(TOPIC, 0))).containsExactly("sent", "later");
  }

  /** Waiting threads rely on a shared deadline timer, which sleeps while it has no work. */
  @Test
  void longDeadlinesExpireWhetherOrNotTimerWasIdle() {
    for (boolean timerIdle : new boolean[] {false, true}) {
      if (timerIdle) {
        Awaitility.await().until(accumulator.deadlineTimer()::isAsleep);
      }
      PendingAppend sent =
          accumulator.append(appendOf(0, DeadlineTimer.NEAR_DEADLINE_NANOS + 200_000_000L, "sent"));
      ScriptedGroup.Submission inFlight = group.next();
      PendingAppend queued =
          accumulator.append(
              appendOf(0, 2 * DeadlineTimer.NEAR_DEADLINE_NANOS + 400_000_000L, "queued"));

      assertThat(sent.await()).isInstanceOf(Unknown.class);
      assertThat(System.nanoTime() - sent.request().deadlineNanos()).isNotNegative();
      assertThat(reasonOf(queued)).isEqualTo(Reason.TIMED_OUT);
      assertThat(System.nanoTime() - queued.request().deadlineNanos()).isNotNegative();
      inFlight.succeed();
    }
  }

  @Test
  void interruptWithdrawsQueuedAppendAndKeepsInterruptFlag() {
    accumulator.append(appendOf(0, "in the way"));
    ScriptedGroup.Submission inFlight = group.next();
    PendingAppend queued = accumulator.append(appendOf(0, "queued"));

    Thread.currentThread().interrupt();

    assertThat(reasonOf(queued)).isEqualTo(Reason.TIMED_OUT);
    assertThat(Thread.interrupted()).isTrue();
    inFlight.succeed();
  }

  @Test
  void appendIsRejectedWithoutLeaderAndCanBeRetried() {
    group.setLeadership(null);
    PendingAppend pending = accumulator.append(appendOf(0, "patient"));
    assertThat(reasonOf(pending)).isEqualTo(Reason.NO_LEADER);

    group.setLeadership(new Leadership(2, 5));
    accumulator.enqueue(List.of(pending));
    ScriptedGroup.Submission entry = group.next();
    entry.succeed();

    assertThat(entry.term).isEqualTo(5);
    assertThat(pending.await()).isEqualTo(new Appended(0));
  }

  @Test
  void rejectsAppendThatRequiresDifferentTerm() {
    group.setLeadership(new Leadership(2, 5));
    PendingAppend stale =
        accumulator.append(
            appendOf(0, new PartitionAppend.Condition.Term(4), TIMEOUT_NANOS, "old"));
    PendingAppend current =
        accumulator.append(
            appendOf(0, new PartitionAppend.Condition.Term(5), TIMEOUT_NANOS, "current"));
    group.next().succeed();

    assertThat(reasonOf(stale)).isEqualTo(Reason.TERM_CHANGED);
    assertThat(current.await()).isEqualTo(new Appended(0));
  }

  @Test
  void missingPartitionFailsOnlyItsOwnAppends() {
    accumulator.append(appendOf(0, "in the way"));
    ScriptedGroup.Submission inFlight = group.next();
    group.missingPartitions.add(7);
    PendingAppend missing = accumulator.append(appendOf(7, "missing"));
    PendingAppend existing = accumulator.append(appendOf(1, "there"));
    inFlight.succeed();
    group.next().succeed();

    assertThat(reasonOf(missing)).isEqualTo(Reason.NO_SUCH_PARTITION);
    assertThat(existing.await()).isEqualTo(new Appended(0));
  }

  @Test
  void controlCommandsCompleteWithSingleResult() {
    accumulator.append(appendOf(0, "in the way"));
    ScriptedGroup.Submission inFlight = group.next();
    PendingAppend append = accumulator.append(appendOf(0, "beside"));
    var result =
        accumulator.submit(
            List.of(
                new DataCommand.DropPartition(TOPIC, 4),
                new DataCommand.AdvanceLogStartOffset(TOPIC, 5, 1)));
    inFlight.succeed();
    group.next().succeed();

    assertThat(result.join()).isEqualTo(CommandResult.DONE);
    assertThat(append.await()).isEqualTo(new Appended(1));
  }

  @Test
  void closeRejectsQueuedAppendsAndCompletesInFlightAppends() {
    PendingAppend sent = accumulator.append(appendOf(0, "sent"));
    ScriptedGroup.Submission inFlight = group.next();
    PendingAppend queued = accumulator.append(appendOf(0, "queued"));

    accumulator.close();
    PendingAppend late = accumulator.append(appendOf(0, "late"));
    inFlight.succeed();

    assertThat(sent.await()).isEqualTo(new Appended(0));
    assertThat(reasonOf(queued)).isEqualTo(Reason.CLOSED);
    assertThat(reasonOf(late)).isEqualTo(Reason.CLOSED);
    assertThat(group.values.get(new PartitionId(TOPIC, 0))).containsExactly("sent");
  }

  /**
   * With many callers and random outcomes, every result is accurate and only one proposal is in
   * flight at a time.
   */
  @Test
  void resultsMatchLogUnderRandomProposalOutcomes() throws InterruptedException {
    long seed = Seeds.current();
    List<Caller> callers = new ArrayList<>();
    for (int i = 0; i < 64; i++) {
      callers.add(new Caller("c" + i, new Random(seed + i)));
    }
    List<Thread> threads = new ArrayList<>();
    for (Caller caller : callers) {
      threads.add(Thread.ofVirtual().start(caller));
    }
    int proposals = 0;
    Random random = new Random(seed);
    while (threads.stream().anyMatch(Thread::isAlive)) {
      ScriptedGroup.Submission next = group.poll(20);
      if (next == null) {
        continue;
      }
      proposals++;
      assertThat(group.inFlight.get()).as("seed %d", seed).isEqualTo(1);
      switch (random.nextInt(6)) {
        case 0 -> next.reject();
        case 1 -> next.completeAsUnknown(random.nextBoolean());
        default -> next.succeed();
      }
    }

    for (Caller caller : callers) {
      caller.verify(seed);
    }
    assertThat(proposals)
        .as("appends are batched into fewer proposals; seed %d", seed)
        .isLessThan(64 * Caller.APPENDS / 2);
  }

  /** Submits appends sequentially and records their results. */
  private final class Caller implements Runnable {
    static final int APPENDS = 60;

    private record Attempt(int partition, List<String> values, CommandResult result) {}

    private final String name;
    private final Random random;
    private final List<Attempt> attempts = new ArrayList<>();

    Caller(String name, Random random) {
      this.name = name;
      this.random = random;
    }

    @Override
    public void run() {
      for (int i = 0; i < APPENDS; i++) {
        String[] values = new String[1 + random.nextInt(4)];
        for (int v = 0; v < values.length; v++) {
          values[v] = name + "-" + i + "-" + v;
          if (random.nextInt(20) == 0) {
            values[v] += "z".repeat(6000);
          }
        }
        int partition = random.nextInt(3);
        CommandResult result = accumulator.append(appendOf(partition, values)).await();
        attempts.add(new Attempt(partition, List.of(values), result));
      }
    }

    void verify(long seed) {
      long[] lastOffsets = {-1, -1, -1};
      for (Attempt attempt : attempts) {
        List<String> log = group.values.get(new PartitionId(TOPIC, attempt.partition()));
        switch (attempt.result()) {
          case CommandResult.Done _ -> throw new AssertionError("unexpected result for an append");
          case Appended(long baseOffset, _) -> {
            int from = (int) baseOffset;
            assertThat(log.subList(from, from + attempt.values().size()))
                .as("seed %d", seed)
                .isEqualTo(attempt.values());
            assertThat(baseOffset)
                .as("seed %d", seed)
                .isGreaterThan(lastOffsets[attempt.partition()]);
            lastOffsets[attempt.partition()] = baseOffset;
          }
          case NotAppended notAppended ->
              assertThat(log).as("seed %d", seed).doesNotContainAnyElementsOf(attempt.values());
          case CommandResult.SequenceExists _,
              CommandResult.IdsChecked _,
              CommandResult.OverLimit _,
              CommandResult.QueueOutcome _,
              CommandResult.TransactionOutcome _,
              CommandResult.Duplicate _ ->
              throw new AssertionError("unexpected result for an append without a dedup token");
          case Unknown unknown -> {}
        }
      }
    }
  }

  private static Reason reasonOf(PendingAppend pending) {
    assertThat(pending.await()).isInstanceOf(NotAppended.class);
    return ((NotAppended) pending.await()).reason();
  }

  private static PartitionAppend appendOf(int partition, String... values) {
    return appendOf(partition, new PartitionAppend.Condition.None(), TIMEOUT_NANOS, values);
  }

  private static PartitionAppend appendOf(int partition, long timeoutNanos, String... values) {
    return appendOf(partition, new PartitionAppend.Condition.None(), timeoutNanos, values);
  }

  private static PartitionAppend appendOf(
      int partition, PartitionAppend.Condition condition, long timeoutNanos, String... values) {
    List<Event> events = new ArrayList<>();
    for (String value : values) {
      events.add(event(value.getBytes(StandardCharsets.UTF_8)));
    }
    return new PartitionAppend(
        TOPIC, partition, Compression.LZ4, events, 1, condition, System.nanoTime() + timeoutNanos);
  }

  private static PartitionAppend incompressible(int partition, int sizeBytes) {
    byte[] value = new byte[sizeBytes];
    new Random(sizeBytes).nextBytes(value);
    for (int i = 0; i < value.length; i++) {
      value[i] &= 0x7f;
    }
    return new PartitionAppend(
        TOPIC,
        partition,
        Compression.NONE,
        List.of(event(value)),
        1,
        new PartitionAppend.Condition.None(),
        System.nanoTime() + TIMEOUT_NANOS);
  }

  /** Returns an append for gzip, whose events have random letters and distinct due times. */
  private static PartitionAppend delayedLetters(int count, int valueBytes) {
    Random random = new Random(Seeds.current());
    List<Event> events = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String letters = new String(random.ints(valueBytes, 'a', 'z' + 1).toArray(), 0, valueBytes);
      events.add(
          new Event(
              null,
              null,
              StandardCharsets.UTF_8.encode(letters),
              DueTime.set(List.of(), 1_800_000_000_000L + i),
              Event.NO_TIMESTAMP));
    }
    return new PartitionAppend(
        TOPIC,
        0,
        Compression.GZIP,
        events,
        1,
        new PartitionAppend.Condition.None(),
        System.nanoTime() + TIMEOUT_NANOS);
  }

  private static Event event(byte[] value) {
    return new Event(null, null, ByteBuffer.wrap(value), List.of(), Event.NO_TIMESTAMP);
  }
}
