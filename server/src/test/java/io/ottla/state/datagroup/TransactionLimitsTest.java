package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.CommandResult.Appended;
import io.ottla.state.datagroup.CommandResult.NotAppended;
import io.ottla.state.datagroup.CommandResult.OverLimit;
import io.ottla.state.datagroup.CommandResult.TransactionOutcome;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.StateUsage;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.queue.Opens;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.RetryPolicy;
import io.ottla.state.queue.Takes;
import io.ottla.state.transaction.CommitReceipt;
import io.ottla.state.transaction.OpenTransactions;
import io.ottla.state.transaction.OpenTransactions.PendingOffsets;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionCommand.DeleteIds;
import io.ottla.state.transaction.TransactionCommand.RequestConfirmation;
import io.ottla.state.transaction.TransactionCommand.StageOffsets;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionStep;
import io.ottla.state.transaction.TransactionStep.AddParticipants;
import io.ottla.state.transaction.TransactionStep.EndTxn;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import io.ottla.state.transaction.TransactionalId;
import io.ottla.storage.record.Delay;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Fills each kind of transaction state in one data group. A second replica restarts from a
 * checkpoint at random points, and must reject and evict exactly as the first one does.
 */
class TransactionLimitsTest {
  private static final UUID TOPIC = new UUID(3, 4);
  private static final Owner GREEDY = new Owner("token:greedy");
  private static final Owner OTHER = new Owner("token:other");
  private static final int LIMIT_BYTES = 40_000;
  private static final int UNAVAILABLE_GROUP = 2;

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final List<Entry> journal = new ArrayList<>();
  private final RestartableReplica reference = new RestartableReplica(journal);
  private final RestartableReplica restarting = new RestartableReplica(journal);
  private long nowMs = 1_800_000_000_000L;

  /** A producer of the older protocol, whose sequence continues across transactions. */
  private final class Producer {
    final Owner owner;
    final String name;
    TransactionalId id;

    Producer(Owner owner, String name) throws IOException {
      this.owner = owner;
      this.name = name;
      assertThat(resultOf(step(new InitProducer(owner, Optional.empty(), 1000))))
          .isEqualTo(TransactionResult.DONE);
    }

    CommandResult step(TransactionStep step) throws IOException {
      CommandResult result = apply(new ApplyStep(name, step, OptionalLong.of(nowMs)));
      if (result instanceof TransactionOutcome outcome
          && outcome.result() == TransactionResult.DONE) {
        id = outcome.id().orElseThrow();
      }
      return result;
    }

    CommandResult begin(int group) throws IOException {
      return step(new AddParticipants(id.producer(), new TreeSet<>(Set.of(group)), true));
    }

    CommandResult write(int partition, int sequence, boolean isOldest) throws IOException {
      ByteBuffer batch =
          KafkaBatches.transactional(
              id.producer().producerId(), id.producer().epoch(), sequence, "v");
      var token = new DedupToken.OfBatch(isOldest, id.transactionNumber(), owner);
      return apply(new DataCommand.Append(TOPIC, partition, batch, Optional.of(token)));
    }

    void schedule(long dueMs) throws IOException {
      ByteBuffer batch =
          KafkaBatches.transactional(id.producer().producerId(), id.producer().epoch(), 0, "v");
      var token = new DedupToken.OfBatch(false, id.transactionNumber(), owner);
      List<Delay> delays = List.of(new Delay(0, 1, dueMs));
      assertThat(apply(new DataCommand.Append(TOPIC, 0, batch, Optional.of(token), delays)))
          .isInstanceOf(Appended.class);
    }

    CommandResult stage(String group) throws IOException {
      var offsets =
          new PendingOffsets(
              group,
              new TreeSet<>(Set.of(new TopicPartition(TOPIC, 0))),
              DataEntryCodec.encode(List.of()));
      return apply(new StageOffsets(owner, id.producer(), id.transactionNumber(), offsets));
    }

    TransactionResult end(boolean commit) throws IOException {
      return resultOf(step(new EndTxn(id.producer(), commit, false)));
    }

    Producer writeAndCommit() throws IOException {
      begin(1);
      assertThat(write(0, 0, false)).isInstanceOf(Appended.class);
      assertThat(end(true)).isEqualTo(TransactionResult.DONE);
      return this;
    }
  }

  private interface Growth {
    CommandResult apply(int step) throws IOException;
  }

  @BeforeEach
  void start() throws IOException {
    System.out.println("seed " + seed);
    for (RestartableReplica replica : List.of(reference, restarting)) {
      replica.disk.createDirectoriesDurably(replica.directory);
      replica.restart();
    }
    createPartition(0);
  }

  @AfterEach
  void replicasAgreeAndAreWithinTheirLimits() throws IOException {
    assertThat(restarting.checkpoint()).isEqualTo(reference.checkpoint());
    restarting.simulatePowerFailure(random);
    assertThat(restarting.stateMachine.usage())
        .isEqualTo(reference.stateMachine.usage())
        .allMatch(usage -> usage.used() <= usage.limit());
  }

  @ParameterizedTest
  @ValueSource(strings = {"job2-%1$d-%2$d", "job%2$d", "job-%3$s-1"})
  void generatedIdsEvictOnlyTheOldestOfTheirSeries(String pattern) throws IOException {
    limit(StateKind.TRANSACTIONAL_IDS, LIMIT_BYTES);
    Producer stoppedJob = new Producer(GREEDY, "job1-0-7").writeAndCommit();
    Producer open = new Producer(GREEDY, pattern.formatted(0, 999, new UUID(0, 0)));
    open.begin(1);

    List<Producer> series = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      String name = pattern.formatted(i % 4, i, new UUID(random.nextLong(), random.nextLong()));
      series.add(new Producer(GREEDY, name).writeAndCommit());
    }

    assertThat(stoppedJob.end(true)).isEqualTo(TransactionResult.DUPLICATE);
    assertThat(series.get(70).end(true)).isEqualTo(TransactionResult.DUPLICATE);
    assertThat(series.getFirst().end(true)).isEqualTo(TransactionResult.UNKNOWN_ID);
    assertThat(open.end(true)).isEqualTo(TransactionResult.DONE);
  }

  @Test
  void applyDistinguishesARetryFromAnotherTransactionWithTheSameLease() throws IOException {
    new Producer(OTHER, "input").writeAndCommit();
    var queue = new QueueKey(TOPIC, 0, 1);
    var rules = new QueueRules(60_000, RetryPolicy.DEFAULT, false, 0);
    long lease = 7;
    apply(new DataCommand.OfQueue(queue, Opens.of(0, false, 1)));
    apply(new DataCommand.OfQueue(queue, Takes.of(rules, lease, 1, List.of())));
    var accept = AckAndTake.ofAcks(rules, List.of(new Ack(AckType.ACCEPT, lease, 0, 1)));
    var part =
        new TransactionPart(
            OTHER,
            1,
            TransactionPart.ANY_GROUP_COUNT,
            DataEntryCodec.encode(List.of(new DataCommand.OfQueue(queue, accept))));

    List<TransactionResult> results = new ArrayList<>();
    for (long checksum : List.of(11L, 11L, 12L)) {
      var receipt =
          new CommitReceipt(OTHER, CommitReceipt.ReceiptType.INPUT, checksum, checksum, 0);
      results.add(
          resultOf(
              apply(
                  new CommitTransaction(
                      Optional.empty(), List.of(part), List.of(receipt), List.of()))));
    }

    assertThat(results)
        .containsExactly(
            TransactionResult.DONE,
            TransactionResult.ALREADY_COMMITTED,
            TransactionResult.LEASE_LOST);
  }

  @Test
  void unrelatedNamesEvictOnlyIdsOfTheLargestOwner() throws IOException {
    limit(StateKind.TRANSACTIONAL_IDS, LIMIT_BYTES);
    Producer idle = new Producer(OTHER, "idle");
    Producer zombie = new Producer(GREEDY, "zombie");

    for (int i = 0; i < 100; i++) {
      var _ = new Producer(GREEDY, "x" + i + "x");
    }

    idle.writeAndCommit();
    assertThat(resultOf(zombie.begin(1))).isEqualTo(TransactionResult.UNKNOWN_ID);
    new Producer(GREEDY, "zombie").writeAndCommit();
    assertThat(resultOf(zombie.begin(1))).isEqualTo(TransactionResult.UNKNOWN_ID);
  }

  @Test
  void unrelatedNamesDoNotCrowdOutANumberedApplication() throws IOException {
    limit(StateKind.TRANSACTIONAL_IDS, LIMIT_BYTES);
    for (int i = 0; i < 60; i++) {
      var _ = new Producer(GREEDY, "x" + i + "x");
    }

    List<Producer> workers = new ArrayList<>();
    for (int i = 0; i < 16; i++) {
      workers.add(new Producer(GREEDY, "worker-" + i));
    }

    for (Producer worker : workers) {
      assertThat(resultOf(worker.begin(1))).isEqualTo(TransactionResult.DONE);
    }
  }

  @Test
  void expiryKeepsTheSequencesOfAnOpenTransaction() throws IOException {
    Producer open = new Producer(GREEDY, "open");
    open.begin(1);
    open.write(0, 0, true);
    var expireAll =
        new DataCommand.ExpireIdleProducers(
            StateKind.KAFKA_PRODUCER_STATE, Long.MAX_VALUE, Optional.of(GREEDY));

    apply(expireAll);

    assertThat(open.write(0, 0, true)).isInstanceOf(CommandResult.Duplicate.class);
    open.end(true);
    apply(expireAll);
    assertThat(used(StateKind.KAFKA_PRODUCER_STATE)).isZero();
  }

  @ParameterizedTest
  @EnumSource(names = {"TRANSACTIONAL_IDS", "TRANSACTION_FENCES", "IDEMPOTENCY_KEYS"})
  void loweringALimitEvictsImmediately(StateKind kind) throws IOException {
    commitWithNewIds(20);
    for (int key = 1; key <= 20; key++) {
      var receipt = new CommitReceipt(GREEDY, CommitReceipt.ReceiptType.KEY, key, key, 0);
      apply(new CommitTransaction(Optional.empty(), List.of(), List.of(receipt), List.of()));
    }

    limit(kind, 2_000);

    assertThat(used(kind)).isBetween(1L, 2_000L);
  }

  @Test
  void childOfASplitInheritsTheFences() throws IOException {
    TransactionalId ended = new Producer(GREEDY, "ended").writeAndCommit().id;
    apply(new DataCommand.SplitGroup(6, new TreeMap<>(Map.of(4, List.of()))));

    RestartableReplica child = new RestartableReplica(List.of());
    child.group = 4;
    child.bootstrapFrom(reference, 4);
    child.restart();

    OpenTransactions inChild = child.stateMachine.transactions().openTransactions();
    assertThat(inChild.checkWrite(ended.producer().producerId(), ended.transactionNumber()))
        .isEqualTo(TransactionResult.FENCED);
  }

  @Test
  void openTransactionsAreLimitedAtTheCoordinator() throws IOException {
    fill(StateKind.OPEN_TRANSACTIONS, i -> new Producer(GREEDY, "t" + i).begin(1));

    new Producer(OTHER, "other").writeAndCommit();
  }

  @Test
  void rejectedWriteDoesNotHoldBackTheLastStableOffset() throws IOException {
    Producer wide = new Producer(GREEDY, "wide");
    wide.begin(1);
    createPartition(1);
    wide.write(0, 0, false);
    limit(StateKind.OPEN_TRANSACTIONS, 0);

    assertThat(wide.write(1, 0, false)).isInstanceOf(OverLimit.class);
    assertThat(wide.write(0, 1, false)).isInstanceOf(Appended.class);
    assertThat(wide.end(true)).isEqualTo(TransactionResult.DONE);
    apply(new DataCommand.Append(TOPIC, 1, KafkaBatches.batch(-1, -1, -1, "v"), Optional.empty()));
    assertThat(reference.stateMachine.find(TOPIC, 1).log().lastStableOffset()).isOne();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void pendingOffsetsAreLimitedUntilTheTransactionEnds(boolean commit) throws IOException {
    Producer greedy = new Producer(GREEDY, "greedy");
    Producer other = new Producer(OTHER, "other");
    greedy.begin(1);
    other.begin(1);

    fill(StateKind.PENDING_OFFSETS, i -> greedy.stage("g" + i));

    assertThat(greedy.stage("g0")).as("a replacement").isEqualTo(CommandResult.DONE);
    assertThat(other.stage("g")).isEqualTo(CommandResult.DONE);
    assertThat(greedy.end(commit)).isEqualTo(TransactionResult.DONE);
    assertThat(other.end(commit)).isEqualTo(TransactionResult.DONE);
    assertThat(used(StateKind.PENDING_OFFSETS) + used(StateKind.OPEN_TRANSACTIONS)).isZero();
  }

  @Test
  void openTransactionEndsInItsReservedSpaceWhenTheOutboxIsFull() throws IOException {
    Producer open = new Producer(GREEDY, "open");
    open.begin(UNAVAILABLE_GROUP);
    fill(StateKind.TRANSACTION_OUTBOX, _ -> commitOverHttp(GREEDY));
    long usedBefore = used(StateKind.TRANSACTION_OUTBOX);

    assertThat(open.end(false)).isEqualTo(TransactionResult.DONE);

    assertThat(used(StateKind.TRANSACTION_OUTBOX)).isLessThanOrEqualTo(usedBefore);
    assertThat(open.begin(UNAVAILABLE_GROUP)).isInstanceOf(OverLimit.class);
    assertThat(resultOf(commitOverHttp(OTHER))).isEqualTo(TransactionResult.DONE);
  }

  @Test
  void replicasInOneProcessShareTheirOutboxEntries() throws IOException {
    commitOverHttp(GREEDY);
    restarting.checkpoint();
    restarting.restart();

    assertThat(restarting.stateMachine.transactions().outbox().snapshot().pending().getFirst())
        .isSameAs(reference.stateMachine.transactions().outbox().snapshot().pending().getFirst());
  }

  @Test
  void evictedFenceStopsALateWriteButNotALongTransaction() throws IOException {
    limit(StateKind.TRANSACTION_FENCES, 500);
    Producer slow = new Producer(OTHER, "slow");
    slow.begin(1);
    Producer ended = new Producer(OTHER, "ended").writeAndCommit();
    commitWithNewIds(10);

    for (Producer producer : List.of(slow, ended)) {
      assertThat(producer.write(0, 0, true)).isInstanceOf(NotAppended.class);
      apply(new RequestConfirmation(producer.name, producer.id.transactionNumber(), 1));
    }

    assertThat(ended.write(0, 0, true)).isInstanceOf(NotAppended.class);
    assertThat(slow.write(0, 0, true)).isInstanceOf(Appended.class);
    commitWithNewIds(10);
    assertThat(slow.write(0, 0, true)).isInstanceOf(CommandResult.Duplicate.class);
    assertThat(slow.write(0, 1, false)).isInstanceOf(Appended.class);
    slow.end(true);
    assertThat(slow.write(0, 2, true)).isInstanceOf(NotAppended.class);
  }

  /** A node that was paused attaches the number of the transaction that it last knew to be open. */
  @Test
  void writeWithTheNumberOfAnEndedTransactionCanBeRetried() throws IOException {
    Producer producer = new Producer(OTHER, "p").writeAndCommit();
    TransactionalId ended = producer.id;
    producer.begin(1);
    TransactionalId open = producer.id;

    producer.id = ended;
    CommandResult stale = producer.write(0, 1, false);
    producer.id = open;

    assertThat(((NotAppended) stale).reason()).isEqualTo(CommandResult.Reason.OVERLOADED);
    assertThat(producer.write(0, 1, false)).isInstanceOf(Appended.class);
  }

  @Test
  void idleProducerResumesFromItsOldestBatchAfterItsSequencesAreEvicted() throws IOException {
    limit(StateKind.KAFKA_PRODUCER_STATE, 10_000);
    Producer idle = new Producer(GREEDY, "idle").writeAndCommit();

    commitWithNewIds(100);

    assertThat(used(StateKind.KAFKA_PRODUCER_STATE)).isLessThanOrEqualTo(10_000 / 3);
    idle.begin(1);
    assertThat(idle.write(0, 2, false)).isInstanceOf(NotAppended.class);
    assertThat(idle.write(0, 1, true)).isInstanceOf(Appended.class);
    assertThat(idle.write(0, 2, false)).isInstanceOf(Appended.class);
  }

  @Test
  void abortRemovesOnlyTheDueTimesOfItsTransaction() throws IOException {
    Producer aborted = new Producer(OTHER, "aborted");
    Producer committed = new Producer(OTHER, "committed");
    for (Producer producer : List.of(aborted, committed)) {
      producer.begin(1);
      producer.schedule(nowMs + 3_600_000);
    }
    restarting.checkpoint();
    restarting.simulatePowerFailure(random);

    aborted.end(false);
    committed.end(true);

    for (RestartableReplica replica : List.of(reference, restarting)) {
      assertThat(replica.stateMachine.queues().schedules().delaysOf(TOPIC, 0, 0, 10))
          .singleElement()
          .matches(delay -> delay.first() == 1 && delay.end() == 2);
      assertThat(StateUsages.heapBytes(replica.stateMachine.queues())).isEqualTo(10);
    }
  }

  @Test
  void deletionSparesOpenRecentAndUnmatchedIds() throws IOException {
    commitWithNewIds(3);
    new Producer(GREEDY, "job-open").begin(1);
    new Producer(GREEDY, "other").writeAndCommit();
    long beforeMs = nowMs;
    new Producer(GREEDY, "job-recent").writeAndCommit();

    assertThat(resultOf(apply(new DeleteIds("job-", false, beforeMs))))
        .isEqualTo(TransactionResult.UNKNOWN_ID);
    apply(new DeleteIds("job-", true, beforeMs));

    assertThat(reference.stateMachine.transactions().table().all())
        .extracting(TransactionalId::name)
        .containsExactly("job-open", "job-recent", "other");
  }

  private void commitWithNewIds(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      new Producer(GREEDY, "job-" + nowMs).writeAndCommit();
    }
  }

  private CommandResult commitOverHttp(Owner owner) throws IOException {
    var part = new TransactionPart(owner, UNAVAILABLE_GROUP, 3, DataEntryCodec.encode(List.of()));
    return apply(new CommitTransaction(Optional.empty(), List.of(part)));
  }

  private void fill(StateKind kind, Growth growth) throws IOException {
    limit(kind, LIMIT_BYTES);
    for (int step = 0; step < 200; step++) {
      if (growth.apply(step) instanceof OverLimit(var exceeded)) {
        assertThat(exceeded.kind()).isEqualTo(kind);
        assertThat(used(kind)).isGreaterThan(LIMIT_BYTES / 2);
        return;
      }
    }
    throw new AssertionError("the limit was not enforced: " + kind);
  }

  private void limit(StateKind kind, long bytes) throws IOException {
    apply(new DataCommand.SetLimits(StateLimits.UNLIMITED.with(kind, bytes)));
  }

  private long used(StateKind kind) {
    return reference.stateMachine.usage().stream()
        .filter(usage -> usage.kind() == kind)
        .mapToLong(StateUsage::used)
        .sum();
  }

  private void createPartition(int partition) throws IOException {
    apply(
        new DataCommand.CreatePartition(
            TOPIC, "t", partition, TestPartitionConfigs.of(1 << 20, 1 << 20, -1, -1, false)));
  }

  private static TransactionResult resultOf(CommandResult result) {
    return ((TransactionOutcome) result).result();
  }

  private CommandResult apply(TransactionCommand command) throws IOException {
    return apply(DataCommand.OfTransaction.of(command));
  }

  private CommandResult apply(DataCommand command) throws IOException {
    if (random.nextInt(30) == 0) {
      restarting.checkpoint();
      restarting.simulatePowerFailure(random);
    }
    Entry entry =
        TestEntries.of(journal.size() + 1, 1, nowMs++, DataEntryCodec.encode(List.of(command)));
    journal.add(entry);
    List<CommandResult> results = reference.stateMachine.apply(entry);
    assertThat(restarting.stateMachine.apply(entry)).isEqualTo(results);
    return results.getFirst();
  }
}
