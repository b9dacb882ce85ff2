package io.ottla.state.datagroup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.time.ClockReading;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.DataCommand.OfTransaction;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.queue.Opens;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueCounts;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.QueueView;
import io.ottla.state.queue.RetryPolicy;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionCommand.AcknowledgeParts;
import io.ottla.state.transaction.TransactionCommand.ApplyParts;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionOutbox;
import io.ottla.state.transaction.TransactionOutbox.PartSequence;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionStep;
import io.ottla.state.transaction.TransactionStep.AddParticipants;
import io.ottla.state.transaction.TransactionStep.EndTxn;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import io.ottla.state.transaction.TransactionTable;
import io.ottla.state.transaction.TransactionUsage;
import io.ottla.state.transaction.TransactionalId;
import io.ottla.state.transaction.TransactionalId.TransactionPhase;
import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.TestRecords;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the transaction protocol on real state machines. Each data group has two replicas, one of
 * which suffers power failures. Messages are delayed, duplicated or dropped.
 */
class DataGroupTransactionsTest {
  private static final UUID TOPIC = new UUID(3, 4);

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final Map<Integer, ReplicaPair> groups = new TreeMap<>();
  private final List<Message> network = new ArrayList<>();
  private final Set<String> committed = new HashSet<>();
  private long nowMs = 1_800_000_000_000L;
  private int valueCount;

  private interface Message {
    void deliver() throws IOException;
  }

  /** The two replicas of a data group. Group n hosts partition n. */
  private final class ReplicaPair {
    final List<Entry> journal = new ArrayList<>();
    final RestartableReplica reference = new RestartableReplica(journal);
    final RestartableReplica crashing = new RestartableReplica(journal);

    CommandResult apply(DataCommand command) throws IOException {
      Entry entry =
          TestEntries.of(
              journal.size() + 1, 2000, nowMs++, DataEntryCodec.encode(List.of(command)));
      journal.add(entry);
      List<CommandResult> results = reference.stateMachine.apply(entry);
      assertThat(crashing.stateMachine.apply(entry)).isEqualTo(results);
      return results.getFirst();
    }

    CommandResult applyTransaction(TransactionCommand command) throws IOException {
      return apply(OfTransaction.of(command));
    }
  }

  /** A transactional Kafka producer whose coordinator is group 1. */
  private final class Producer {
    final String name;
    final Map<Integer, Integer> sequences = new HashMap<>();
    final List<String> written = new ArrayList<>();
    boolean mustAbort;
    TransactionalId id;

    Producer(String name) throws IOException {
      this.name = name;
      applyStep(new InitProducer(Owner.ANONYMOUS, Optional.empty(), 1000));
    }

    TransactionResult applyStep(TransactionStep step) throws IOException {
      var outcome =
          (CommandResult.TransactionOutcome)
              groups.get(1).applyTransaction(new ApplyStep(name, step, OptionalLong.of(nowMs)));
      id = outcome.id().orElseThrow();
      return outcome.result();
    }

    void write(int group, int partition, boolean delayed) throws IOException {
      applyStep(new AddParticipants(id.producer(), new TreeSet<>(Set.of(group)), true));
      if (groups
          .get(group)
          .reference
          .stateMachine
          .transactions()
          .openTransactions()
          .needsConfirmation(id.producer().producerId(), id.transactionNumber())) {
        var request =
            new TransactionCommand.RequestConfirmation(name, id.transactionNumber(), group);
        network.add(() -> groups.get(1).applyTransaction(request));
        network.getLast().deliver();
        sendOutbox(1, delayed);
      }
      written.add(name + valueCount++);
      var append =
          new DataCommand.Append(
              TOPIC,
              partition,
              KafkaBatches.transactional(
                  id.producer().producerId(),
                  id.producer().epoch(),
                  sequences.merge(partition, 1, Integer::sum) - 1,
                  written.getLast()),
              Optional.of(new DedupToken.OfBatch(false, id.transactionNumber(), Owner.ANONYMOUS)));
      network.add(() -> groups.get(group).apply(append));
      mustAbort |= delayed || !(groups.get(group).apply(append) instanceof CommandResult.Appended);
    }

    void endTransaction(boolean tryCommit) throws IOException {
      boolean commit = tryCommit && !mustAbort && id.hasOpenTransaction();
      var endTxn = new EndTxn(id.producer(), commit, true);
      assertThat(
              applyStep(
                  commit || random.nextBoolean()
                      ? endTxn
                      : new InitProducer(Owner.ANONYMOUS, Optional.empty(), 1000)))
          .isEqualTo(TransactionResult.DONE);
      network.add(() ->
          assertThat(applyStep(endTxn))
              .isIn(TransactionResult.DUPLICATE, TransactionResult.FENCED));
      committed.addAll(commit ? written : List.of());
      written.clear();
      sequences.clear();
      mustAbort = false;
    }
  }

  @BeforeEach
  void createGroups() throws IOException {
    System.out.println("seed " + seed);
    for (int groupId = 1; groupId <= 3; groupId++) {
      startGroup(groupId, new ReplicaPair());
      createPartition(groupId, groupId);
    }
  }

  private void startGroup(int groupId, ReplicaPair group) throws IOException {
    groups.put(groupId, group);
    for (RestartableReplica replica : List.of(group.reference, group.crashing)) {
      replica.group = groupId;
      replica.disk.createDirectoriesDurably(replica.directory);
      replica.restart();
    }
  }

  private void createPartition(int group, int partition) throws IOException {
    groups
        .get(group)
        .apply(
            new DataCommand.CreatePartition(
                TOPIC, "t", partition, TestPartitionConfigs.of(1 << 20, 200, -1, -1, true)));
  }

  @Test
  void readersSeeExactlyTheCommittedRecords() throws IOException {
    runRandomTransactions();
  }

  @Test
  @Tag("merge")
  void lateWritesAreRejectedAlthoughFencesAreEvicted() throws IOException {
    for (ReplicaPair group : groups.values()) {
      group.apply(
          new DataCommand.SetLimits(StateLimits.UNLIMITED.with(StateKind.TRANSACTION_FENCES, 0)));
    }

    runRandomTransactions();
  }

  private void runRandomTransactions() throws IOException {
    List<Producer> producers = List.of(new Producer("a"), new Producer("b"), new Producer("c"));
    for (int step = TestScale.of(2000, 10_000); step > 0; step--) {
      int group = 1 + random.nextInt(3);
      Producer producer = producers.get(random.nextInt(3));
      switch (random.nextInt(12)) {
        case 0, 1, 2 -> producer.write(group, group, random.nextInt(6) == 0);
        case 3, 4 -> producer.endTransaction(random.nextInt(4) > 0);
        case 5 -> commitHttpTransaction(group, Map.of(1, 1, 2, 2, 3, 3));
        case 6, 7, 8 -> sendOutbox(group, random.nextInt(4) == 0);
        case 9, 10 -> {
          if (!network.isEmpty()) {
            network
                .get(network.size() - 1 - random.nextInt(Math.min(30, network.size())))
                .deliver();
          }
        }
        default -> runRandomGroupAction(group);
      }
    }
    for (Producer producer : producers) {
      producer.endTransaction(true);
    }
    for (Message message : List.copyOf(network)) {
      message.deliver();
    }
    drainOutboxesAndVerify();
    assertThat(committed).hasSizeGreaterThan(valueCount / 2).hasSizeLessThan(valueCount - 50);
  }

  private void runRandomGroupAction(int groupId) throws IOException {
    ReplicaPair group = groups.get(groupId);
    switch (random.nextInt(4)) {
      case 0 -> group.crashing.checkpoint();
      case 1 -> group.crashing.simulatePowerFailure(random);
      case 2 -> assertThat(committed).containsAll(readCommitted(groupId));
      // Request a compaction that retains all records and ignores the last stable offset.
      default -> {
        long endOffset =
            group.reference.stateMachine.find(TOPIC, groupId).log().activeSegmentBaseOffset();
        RetainedOffsets.Builder retained = new RetainedOffsets.Builder(0);
        LongStream.range(0, endOffset).forEach(retained::retain);
        group.apply(
            new DataCommand.Compact(
                TOPIC, groupId, new Compaction(0, endOffset, Compression.NONE, retained.build())));
      }
    }
  }

  @Test
  void logStartOffsetNeverPassesOpenTransaction() throws IOException {
    commitHttpTransaction(1, Map.of(1, 1));
    Producer producer = new Producer("a");
    producer.write(1, 1, false);
    commitHttpTransaction(1, Map.of(1, 1));
    PartitionReader reader = groups.get(1).reference.stateMachine.reader();
    var deleteAll = new DataCommand.AdvanceLogStartOffset(TOPIC, 1, 3);

    groups.get(1).apply(deleteAll);
    assertThat(reader.offsets(TOPIC, 1)).contains(new LogOffsets(1, 1, 3));

    producer.endTransaction(true);
    groups.get(1).apply(deleteAll);
    assertThat(reader.offsets(TOPIC, 1)).contains(new LogOffsets(3, 3, 3));
  }

  @Test
  void trimCountsAbortedRecordsApartFromExpiredEvents() throws IOException {
    int pairs = TrimPlanner.MAX_RANGES + 10;
    long endOffset = 2L * pairs;
    Producer committing = new Producer("a");
    Producer aborting = new Producer("b");
    for (int i = 0; i < pairs; i++) {
      committing.write(1, 1, false);
      aborting.write(1, 1, false);
    }
    committing.endTransaction(true);
    aborting.endTransaction(false);
    ReplicaPair group = groups.get(1);
    LeaderReplica leader = group.reference.stateMachine;
    PartitionId id = new PartitionId(TOPIC, 1);
    openQueueAt(endOffset);
    assertThat(TrimPlanner.needsScan(leader, id, endOffset)).isFalse();
    int pairsLeft = random.nextInt(1, pairs);
    Map<QueueKey, Integer> expected =
        Map.of(openQueueAt(0), pairs, openQueueAt(endOffset - 2L * pairsLeft), pairsLeft);

    var firstStep = TrimPlanner.nextStep(leader, id, endOffset);
    assertThat(firstStep.aborted()).hasSize(TrimPlanner.MAX_RANGES);
    group.apply(firstStep);
    group.apply(firstStep);
    group.apply(TrimPlanner.nextStep(leader, id, endOffset));

    var rules = new QueueCommand.QueueRules(1000, RetryPolicy.DEFAULT, false, 0);
    expected.forEach((key, count) ->
        assertThat(leader.queryQueue(key, rules, ClockReading.of(nowMs), QueueView::counts))
            .contains(
                new QueueCounts(
                    0, 0, 0, 0, 0, 0, 0, count, count, 0, 0, 0, Optional.empty(), 0, 0, 0)));
  }

  private QueueKey openQueueAt(long offset) throws IOException {
    QueueKey key = new QueueKey(TOPIC, 1, offset + 1);
    groups.get(1).apply(new DataCommand.OfQueue(key, Opens.of(offset, false, 1)));
    return key;
  }

  @Test
  void childGroupInheritsOpenTransactionsAndPendingPartsOnSplit() throws IOException {
    createPartition(2, 5);
    Producer committing = new Producer("a");
    Producer aborting = new Producer("b");
    committing.write(2, 5, false);
    aborting.write(2, 5, false);
    commitHttpTransaction(1, Map.of(2, 5));
    ReplicaPair parent = groups.get(2);
    parent.apply(
        new DataCommand.SplitGroup(
            6, new TreeMap<>(Map.of(5, List.of(new PartitionId(TOPIC, 5))))));
    ReplicaPair child = new ReplicaPair();
    child.reference.bootstrapFrom(parent.reference, 5);
    child.crashing.bootstrapFrom(parent.crashing, 5);
    startGroup(5, child);
    commitHttpTransaction(2, Map.of(2, 5));
    committing.write(5, 5, false);
    committing.endTransaction(true);
    aborting.endTransaction(false);
    sendOutbox(1, false);
    assertThat(outbox(1).lastPendingSequences())
        .as("outbox entries stay pending until the child group has applied them")
        .containsOnlyKeys(2);
    sendOutbox(2, false);
    drainOutboxesAndVerify();
    assertThat(readCommitted(5)).hasSize(4);
  }

  private static TransactionTable tableWithOpenTransaction(ProducerKey producer) {
    TransactionTable table =
        new TransactionTable(new TransactionUsage(), () -> StateLimits.UNLIMITED);
    table.restore(
        List.of(
            new TransactionalId(
                "t",
                Owner.ANONYMOUS,
                producer,
                Optional.empty(),
                1000,
                1,
                TransactionPhase.OPEN,
                new TreeSet<>(),
                0)));
    return table;
  }

  @Test
  void fencingNeedsNoNewProducerIdWhenEpochIsExhausted() {
    var lastEpoch = new ProducerKey(7, (short) 32_766);
    TransactionTable table = tableWithOpenTransaction(lastEpoch);

    assertThat(
            Stream.of(
                    new TransactionStep.ForceAbort(1, false),
                    new EndTxn(lastEpoch, true, true),
                    new InitProducer(Owner.ANONYMOUS, Optional.empty(), 1000))
                .map(step -> table.apply(new ApplyStep("t", step, OptionalLong.empty()), 1)))
        .containsExactly(
            TransactionResult.DONE, TransactionResult.FENCED, TransactionResult.NEEDS_PRODUCER_ID);
  }

  @Test
  void assignsNewProducerIdWhenEpochIsExhausted() {
    var lastEpoch = new ProducerKey(7, (short) 32_766);
    TransactionTable table = tableWithOpenTransaction(lastEpoch);
    assertThat(
            Stream.of(OptionalLong.empty(), OptionalLong.of(8), OptionalLong.of(9))
                .map(nextProducerId ->
                    table.apply(
                        new ApplyStep("t", new EndTxn(lastEpoch, true, true), nextProducerId), 1)))
        .containsExactly(
            TransactionResult.NEEDS_PRODUCER_ID,
            TransactionResult.DONE,
            TransactionResult.DUPLICATE);
    assertThat(table.find("t").orElseThrow().producer()).isEqualTo(new ProducerKey(8, (short) 0));
  }

  private void commitHttpTransaction(int coordinator, Map<Integer, Integer> partitionByGroup)
      throws IOException {
    List<TransactionPart> parts = new ArrayList<>();
    new TreeMap<>(partitionByGroup)
        .forEach((group, partition) -> {
          String value = "p" + valueCount++;
          committed.add(value);
          parts.add(
              new TransactionPart(
                  Owner.ANONYMOUS,
                  group,
                  3,
                  DataEntryCodec.encode(
                      List.of(
                          new DataCommand.Append(
                              TOPIC,
                              partition,
                              KafkaBatches.batch(-1, -1, -1, value),
                              Optional.empty())))));
        });
    var commit =
        new CommitTransaction(
            Optional.of(
                new SequenceDedupToken(
                    ProducerKey.ofHttp(1),
                    valueCount,
                    Mark.START,
                    new Mark(0, 1),
                    0,
                    Owner.ANONYMOUS)),
            parts);
    network.add(() -> groups.get(coordinator).applyTransaction(commit));
    network.getLast().deliver();
  }

  private TransactionOutbox outbox(int coordinator) {
    return groups.get(coordinator).reference.stateMachine.transactions().outbox();
  }

  private void sendOutbox(int coordinator, boolean delayed) throws IOException {
    for (int group : outbox(coordinator).lastPendingSequences().keySet()) {
      var applyParts =
          new ApplyParts(
              coordinator,
              outbox(coordinator)
                  .pendingFor(group, PartSequence.NONE, delayed ? random.nextInt(2000) : 1 << 20));
      network.add(() -> {
        if (groups.get(group).applyTransaction(applyParts).equals(CommandResult.DONE) && !delayed) {
          groups
              .get(coordinator)
              .applyTransaction(
                  new AcknowledgeParts(group, applyParts.parts().getLast().sequence()));
        }
      });
      if (!delayed) {
        network.getLast().deliver();
      }
    }
  }

  private void drainOutboxesAndVerify() throws IOException {
    for (int coordinator : groups.keySet()) {
      sendOutbox(coordinator, false);
    }
    List<String> allValues = new ArrayList<>();
    for (int groupId : groups.keySet()) {
      allValues.addAll(readCommitted(groupId));
      ReplicaPair group = groups.get(groupId);
      assertThat(group.reference.stateMachine.transactions().openTransactions().all()).isEmpty();
      assertThat(outbox(groupId).pendingBytes()).isZero();
      assertThat(group.crashing.stateMachine.usage())
          .isEqualTo(group.reference.stateMachine.usage());
      assertThat(group.crashing.checkpoint()).isEqualTo(group.reference.checkpoint());
    }
    assertThat(allValues.stream().sorted()).containsExactlyElementsOf(new TreeSet<>(committed));
  }

  private List<String> readCommitted(int groupId) throws IOException {
    List<String> readValues = new ArrayList<>();
    long offset = 0;
    while (groups.get(groupId).crashing.stateMachine.reader().read(TOPIC, groupId, offset, 2000)
            instanceof PartitionRead.Batches batches
        && batches.bytes().hasRemaining()) {
      for (RecordBatch batch : RecordBatches.iterate(batches.bytes())) {
        batch.verifyChecksum();
        TestRecords.of(batch)
            .forEach(record -> readValues.add(UTF_8.decode(record.value()).toString()));
        offset = batch.nextOffset();
      }
    }
    return readValues;
  }
}
