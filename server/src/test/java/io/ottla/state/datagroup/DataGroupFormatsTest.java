package io.ottla.state.datagroup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.DataCommand.AdvanceLogStartOffset;
import io.ottla.state.datagroup.DataCommand.AlterPartition;
import io.ottla.state.datagroup.DataCommand.Append;
import io.ottla.state.datagroup.DataCommand.AppendAt;
import io.ottla.state.datagroup.DataCommand.Compact;
import io.ottla.state.datagroup.DataCommand.CreatePartition;
import io.ottla.state.datagroup.DataCommand.DropPartition;
import io.ottla.state.datagroup.DataCommand.EvictSequences;
import io.ottla.state.datagroup.DataCommand.ExpireIdleProducers;
import io.ottla.state.datagroup.DataCommand.ExpireProducers;
import io.ottla.state.datagroup.DataCommand.OfTransaction;
import io.ottla.state.datagroup.DataCommand.RestorePartition;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.metadata.Rollback;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.queue.Backfill;
import io.ottla.state.queue.CancelErased;
import io.ottla.state.queue.DeliveryRules;
import io.ottla.state.queue.ErrorRun;
import io.ottla.state.queue.GiveUp;
import io.ottla.state.queue.Opens;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueCommand.TakeMode;
import io.ottla.state.queue.QueueTable;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.Refill;
import io.ottla.state.queue.Reschedule;
import io.ottla.state.queue.Resend;
import io.ottla.state.queue.RestoreState;
import io.ottla.state.queue.RetryPolicy;
import io.ottla.state.queue.Scan;
import io.ottla.state.queue.ScanRules;
import io.ottla.state.queue.ThrottleCommand;
import io.ottla.state.queue.Turn;
import io.ottla.state.transaction.CommitReceipt;
import io.ottla.state.transaction.EventLoss;
import io.ottla.state.transaction.OpenTransactions.PendingOffsets;
import io.ottla.state.transaction.ScheduleProgress;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionCommand.AcknowledgeParts;
import io.ottla.state.transaction.TransactionCommand.ApplyParts;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionCommand.DeleteIds;
import io.ottla.state.transaction.TransactionCommand.StageOffsets;
import io.ottla.state.transaction.TransactionOutbox.OutboxEntry;
import io.ottla.state.transaction.TransactionOutbox.PartSequence;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.state.transaction.TransactionStep;
import io.ottla.state.transaction.TransactionStep.AddParticipants;
import io.ottla.state.transaction.TransactionStep.EndTxn;
import io.ottla.state.transaction.TransactionStep.ForceAbort;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import io.ottla.state.webhook.LoggedAttempt;
import io.ottla.storage.ids.IdRecord;
import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.LogTiering;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.log.SegmentErasure;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.Delay;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.RemoteSegment;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Compares the formats of a data group with golden files: its entries, the partition files they
 * produce, and its checkpoint.
 */
class DataGroupFormatsTest {
  private static final Path BROKER_DIR = Path.of("/broker");
  private static final UUID ORDERS = new UUID(1, 2);
  private static final UUID PRICES = new UUID(3, 4);
  private static final PartitionConfig WITH_RETENTION =
      TestPartitionConfigs.of(1 << 20, 60_000, 3_600_000, 1 << 30, false);
  private static final PartitionConfig LOG_APPEND_TIME =
      new PartitionConfig(1 << 20, 60_000, -1, -1, true, true, true, 30_000);

  /**
   * Rolls segments after 1 ms. Entries are one second apart, so each batch gets its own segment.
   */
  private static final PartitionConfig COMPACTED =
      TestPartitionConfigs.of(1 << 20, 1, -1, -1, true);

  private final SimulatedDisk disk = new SimulatedDisk();

  private static List<DataCommand> commands() {
    RetainedOffsets.Builder retained = new RetainedOffsets.Builder(40);
    retained.remove(40);
    retained.retain(41);
    return List.of(
        new CreatePartition(ORDERS, "orders", 0, WITH_RETENTION),
        new Append(ORDERS, 0, batch("plain", utf8("1")), Optional.empty()),
        new Append(
            ORDERS,
            0,
            KafkaBatches.batch(8, 0, 0, "a"),
            Optional.of(new DedupToken.OfBatch(false, 0, Owner.ANONYMOUS))),
        new ExpireIdleProducers(StateKind.KAFKA_PRODUCER_STATE, Long.MAX_VALUE),
        new Append(
            ORDERS,
            0,
            KafkaBatches.batch(9, 1, 0, "b", "c"),
            Optional.of(new DedupToken.OfBatch(true, 0, Owner.ANONYMOUS))),
        new Append(ORDERS, 0, batch("indexed", ByteBuffer.allocate(4096)), dedupToken(3, 0)),
        new Append(ORDERS, 0, batch("claimed", utf8("2")), dedupToken(3, 1)),
        new Append(ORDERS, 0, batch("claimed", utf8("3")), dedupToken(3, 2)),
        new EvictSequences(Long.MAX_VALUE, 2),
        new ExpireProducers(List.of(1L, 1L << 40)),
        new AlterPartition(ORDERS, 0, LOG_APPEND_TIME),
        new Append(ORDERS, 0, batch("tombstone", null), Optional.empty()),
        new AdvanceLogStartOffset(ORDERS, 0, 1),
        new RestorePartition(PRICES, "prices", 1, COMPACTED, 40),
        new AppendAt(PRICES, 1, 40, batch("tea", utf8("4")), List.of()),
        new AppendAt(PRICES, 1, 41, batch("tea", utf8("5")), List.of()),
        new AppendAt(PRICES, 1, 42, batch("milk", utf8("6")), List.of()),
        new Compact(PRICES, 1, new Compaction(40, 42, Compression.NONE, retained.build())),
        new CreatePartition(PRICES, "prices", 2, COMPACTED),
        new DropPartition(PRICES, 2));
  }

  private static List<DataCommand> commandsWithIds() {
    var snapshot =
        new IdWindow.Snapshot(
            7, List.of(new IdWindow.IdEntry(1, 2, 3, 4, 900, IdWindow.JobLoss.CANCELLED)));
    var token = new IdDedupToken(List.of(new IdDedupToken.Fingerprint(5, 6, 500)), 2);
    return List.of(
        new RestorePartition(ORDERS, "orders", 0, WITH_RETENTION, 5),
        new DataCommand.RestoreIds(ORDERS, 0, snapshot),
        new DataCommand.FencePartitionCount(ORDERS, 0, 2),
        new Append(ORDERS, 0, batch("identified", utf8("1")), Optional.of(token)),
        new DataCommand.FenceAppends(ORDERS, true));
  }

  @Test
  void entriesFilesAndCheckpointMatchGoldenFile() throws IOException {
    verify(Golden.named("data-group"), commands());
  }

  /** Moves ids from the heap, and adds enough for a block, a loss and a key. */
  private static List<DataCommand> commandsWithIdLogs() {
    var token = new IdDedupToken(List.of(new IdDedupToken.Fingerprint(7, 8, 500, 9)), 2, 34);
    ByteBuffer restored = ByteBuffer.allocate(32 * IdRecord.BYTES);
    new IdRecord(1, 2, 3_000, 4, 5, 6).writeTo(restored);
    var lookup = Optional.of(new CommitReceipt.KeyLookup(1, 2, 0, 0, 0));
    var key = new CommitReceipt(Owner.ANONYMOUS, CommitReceipt.ReceiptType.KEY, 3, 4, 0, lookup);
    List<DataCommand> commands = new ArrayList<>(commandsWithIds());
    commands.addAll(
        List.of(
            new DataCommand.FenceAppends(ORDERS, false),
            new DataCommand.ExpireIds(),
            new DataCommand.RestoreIdRecords(ORDERS, 0, restored.clear(), 0),
            new Append(ORDERS, 0, batch("checked", utf8("1")), Optional.of(token)),
            new DataCommand.OfQueue(new QueueKey(ORDERS, 0, 0), new GiveUp(5, 7, 0)),
            DataCommand.OfTransaction.of(
                new CommitTransaction(Optional.empty(), List.of(), List.of(key), List.of()))));
    return commands;
  }

  @Test
  void idLogsMatchGoldenFile() throws IOException {
    verify(Golden.named("id-logs"), commandsWithIdLogs());
  }

  @Test
  void eventIdsMatchGoldenFile() throws IOException {
    verify(Golden.named("ids"), commandsWithIds());
  }

  @Test
  void queuesMatchGoldenFile() throws IOException {
    verify(Golden.named("queues"), commandsWithQueues());
  }

  @Test
  void queueScansMatchGoldenFile() throws IOException {
    verify(Golden.named("queue-scans"), commandsWithScans());
  }

  private static List<DataCommand> commandsWithScans() {
    QueueKey key = new QueueKey(ORDERS, 0, 9);
    long keyHash = Scan.hashKey(ByteBuffer.wrap(new byte[] {'k'}));
    var open = new QueueCommand.Open(0, false, Long.MAX_VALUE, 1, new ScanRules("value > 1", true));
    var matches = List.of(new Scan.Match(0, keyHash, 0), new Scan.Match(2, keyHash, 60_000));
    var found = new Scan.QueueMatches(9, 3, matches, List.of(ErrorRun.of(1, 1, -1)));
    var scan = new Scan(1, Scan.Scope.SHARED, 0, 3, List.of(found));

    return List.of(
        new CreatePartition(ORDERS, "orders", 0, WITH_RETENTION),
        new Append(ORDERS, 0, KafkaBatches.batch(8, 0, 0, "a", "b", "c", "d"), Optional.empty()),
        new DataCommand.OfQueue(key, open),
        new DataCommand.OfQueue(key.withSource(0), scan),
        new DataCommand.OfQueue(key, new QueueCommand.ClearKey(5)),
        new DataCommand.OfQueue(key, new CancelErased(List.of(3L, 8L))),
        new DataCommand.OfQueue(
            key, new QueueCommand.Open(0, false, Long.MAX_VALUE, 1, new ScanRules("", true))),
        new DataCommand.OfQueue(key, new Backfill("", 2, new Resend(List.of(1L)))));
  }

  @Test
  void limitedQueuesMatchGoldenFile() throws IOException {
    verify(Golden.named("limited-queues"), commandsWithDeliveryRules());
  }

  /** Leaves a turn that has ended, and a key with a chain. */
  private static List<DataCommand> commandsWithDeliveryRules() {
    QueueKey key = new QueueKey(ORDERS, 0, 9);
    var matches = LongStream.range(0, 8).mapToObj(offset -> new Scan.Match(offset, 5, 0)).toList();
    var found = new Scan.QueueMatches(9, 8, matches, List.of());
    var refill = new Refill(9, 9, List.of(new Refill.Progress(5, 4, 6)), matches.subList(4, 6));
    Stream<QueueCommand> commands =
        Stream.of(
            new QueueCommand.Open(0, false, Long.MAX_VALUE, 1, ScanRules.NONE),
            new QueueCommand.Configure(new DeliveryRules(10, 1000, 4, true, true, 2)),
            new ThrottleCommand.BeginTurn(new Turn(1, key, 3, 0), 1000, 1),
            new ThrottleCommand.Hold(1, 2000),
            new ThrottleCommand.EndTurn(new Turn(2, new QueueKey(ORDERS, 1, 9), 3, 1)));
    List<DataCommand> all = new ArrayList<>();
    all.add(new DataCommand.SetLimits(StateLimits.UNLIMITED.with(StateKind.QUEUE_STATE, 4000)));
    all.add(new CreatePartition(ORDERS, "orders", 0, WITH_RETENTION));
    all.add(
        new Append(ORDERS, 0, KafkaBatches.batch(8, 0, 0, "abcdefgh".split("")), Optional.empty()));
    commands.forEach(command -> all.add(new DataCommand.OfQueue(key, command)));
    all.add(
        new DataCommand.OfQueue(
            key.withSource(0), new Scan(1, Scan.Scope.SHARED, 0, 8, List.of(found))));
    all.add(new DataCommand.OfQueue(key.withSource(0), refill));
    return all;
  }

  @Test
  void upgradedQueuesMatchGoldenFile() throws IOException {
    verify(Golden.named("upgraded-queues"), commandsWithUpgrade());
  }

  /** Ends with a dead letter, a retry, and a leased job that an unfinished recheck has rejected. */
  private static List<DataCommand> commandsWithUpgrade() {
    QueueKey key = new QueueKey(ORDERS, 0, 9);
    var rules = new QueueCommand.QueueRules(60_000, RetryPolicy.DEFAULT, false, 0);
    var take =
        new QueueCommand.AckAndTake(rules, 5, 4, QueueCommand.TakeMode.NEW, false, List.of(), 1);
    var release = List.of(new Ack(AckType.RELEASE, 5, 1, 4, 9000, "failed"));
    var matches =
        List.of(
            new Scan.Match(1, Scan.NO_KEY, Scan.FILTER_ERROR),
            new Scan.Match(2, Scan.NO_KEY, Scan.TOO_LARGE));
    var found = new Scan.QueueMatches(9, 3, matches, List.of());

    return List.of(
        new CreatePartition(ORDERS, "orders", 0, WITH_RETENTION),
        new Append(ORDERS, 0, KafkaBatches.batch(8, 0, 0, "a", "b", "c", "d"), Optional.empty()),
        new DataCommand.OfQueue(key, Opens.of(0, false, 1)),
        new DataCommand.OfQueue(key, new QueueCommand.Upgrade()),
        new DataCommand.OfQueue(key, take),
        new DataCommand.OfQueue(key, QueueCommand.AckAndTake.ofAcks(rules, release)),
        new DataCommand.OfQueue(key, new Reschedule(0, List.of(2L, 3L))),
        new DataCommand.OfQueue(key, new Resend.InScope(List.of(1L), Resend.Scope.NOT_CANCELLED)),
        new DataCommand.ExpireRecords(new AdvanceLogStartOffset(ORDERS, 0, 1), List.of(77L)),
        new DataCommand.OfQueue(
            key,
            new QueueCommand.Open(0, false, Long.MAX_VALUE, 1, new ScanRules("value > 1", false))),
        new DataCommand.OfQueue(
            key.withSource(0), new Scan(1, Scan.Scope.RESCAN, 0, 3, List.of(found))));
  }

  @Test
  void lostJobsMatchGoldenFile() throws IOException {
    verify(Golden.named("lost-jobs"), commandsWithLostJobs());
  }

  private static List<DataCommand> commandsWithLostJobs() {
    QueueKey key = new QueueKey(ORDERS, 0, 9);

    return List.of(
        new CreatePartition(ORDERS, "orders", 0, WITH_RETENTION),
        new Append(ORDERS, 0, KafkaBatches.batch(8, 0, 0, "a", "b", "c"), Optional.empty()),
        new DataCommand.OfQueue(key, Opens.of(0, false, 1)),
        new DataCommand.OfQueue(key.withSource(0), new GiveUp(0, 2, 7_000)));
  }

  @Test
  void splitMatchesGoldenFile() throws IOException {
    verify(Golden.named("split"), commandsWithSplit());
  }

  @Test
  void transactionsMatchGoldenFile() throws IOException {
    verify(Golden.named("transactions"), commandsWithTransactions());
  }

  @Test
  void schedulesMatchGoldenFile() throws IOException {
    verify(Golden.named("schedules"), commandsWithSchedules());
  }

  @Test
  void erasureMatchesGoldenFile() throws IOException {
    verify(Golden.named("erasure"), commandsWithErasure());
  }

  @Test
  void webhookAttemptsMatchGoldenFile() throws IOException {
    verify(Golden.named("webhook-attempts"), commandsWithAttempts());
  }

  /** One state is complete, and the checkpoint has the first chunk of another. */
  @Test
  void restoredQueuesMatchGoldenFile() throws IOException {
    verify(Golden.named("restored-queues"), commandsWithRestoredQueues());
  }

  private static List<DataCommand> commandsWithRestoredQueues() throws IOException {
    QueueKey key = new QueueKey(ORDERS, 0, 9);
    List<RestoreState> chunks =
        new QueueTable(() -> StateLimits.UNLIMITED, () -> 1)
            .export(key, Opens.of(0, false, 1), 0, 0, 100);
    List<DataCommand> commands = new ArrayList<>();
    commands.add(new CreatePartition(ORDERS, "orders", 0, WITH_RETENTION));
    chunks.forEach(chunk -> commands.add(new DataCommand.OfQueue(key, chunk)));
    commands.add(new DataCommand.OfQueue(key.withSource(10), chunks.getFirst()));

    return commands;
  }

  @Test
  void tieringMatchesGoldenFile() throws IOException {
    verify(Golden.named("tiering"), commandsWithTiering());
  }

  private static List<DataCommand> commandsWithTiering() {
    ByteBuffer first = batch("offloaded", utf8("1"));
    ByteBuffer second = batch("recalled", utf8("2"));
    int logBytes = first.remaining() + second.remaining();
    ByteBuffer recalled =
        ByteBuffer.allocate(second.remaining())
            .put(BatchPatch.withOffsetAndEpoch(second, second.remaining(), 1, 1))
            .flip();
    return List.of(
        new CreatePartition(
            ORDERS, "orders", 0, TestPartitionConfigs.of(1024, 60_000, -1, -1, false)),
        new Append(ORDERS, 0, first, Optional.empty()),
        new Append(ORDERS, 0, second, Optional.empty()),
        new DataCommand.RollSegment(ORDERS, 0, 0),
        new DataCommand.OffloadSegment(
            ORDERS, 0, 0, 0, new RemoteSegment("segment/key", logBytes + 20, "0123abcd", logBytes)),
        new DataCommand.RecallBatches(
            ORDERS, 0, new LogTiering.Recall(0, 0, 2, first.remaining(), recalled)));
  }

  private static List<DataCommand> commandsWithAttempts() {
    QueueKey key = new QueueKey(ORDERS, 0, 9);
    return List.of(
        new CreatePartition(ORDERS, "orders", 0, WITH_RETENTION),
        new Append(ORDERS, 0, batch("sent", utf8("1")), Optional.empty()),
        new DataCommand.OfQueue(key, Opens.of(1, false, 1)),
        new DataCommand.OfQueue(key, new Resend(List.of(0L))),
        new DataCommand.LogAttempt(
            ORDERS, 0, 9, new LoggedAttempt(7, 0, 400, 3, 2, 5, "id", "invalid")));
  }

  private static List<DataCommand> commandsWithErasure() {
    var retained = new RetainedOffsets.Builder(1);
    retained.remove(2);
    var erasure = new SegmentErasure(1, 3, 1, retained.build());
    return List.of(
        new CreatePartition(ORDERS, "orders", 0, WITH_RETENTION),
        new Append(
            ORDERS,
            0,
            KafkaBatches.batch(8, 0, 0, "deleted", "retained", "erased"),
            Optional.of(new DedupToken.OfBatch(false, 0, Owner.ANONYMOUS))),
        new DataCommand.AdvanceLogStartOffset(ORDERS, 0, 1),
        new DataCommand.RollSegment(ORDERS, 0, 0),
        new DataCommand.PrepareErasure(ORDERS, 0, erasure),
        new DataCommand.ContinueErasure(ORDERS, 0),
        new DataCommand.EraseRecords(ORDERS, 0, erasure, Map.of(ORDERS, new ErasureProgress(3, 1))),
        new DataCommand.AdvanceErasures(ORDERS, 0, Map.of(ORDERS, new ErasureProgress(2, 0))),
        new DataCommand.ForgetErasures(List.of(new UUID(1, 2))),
        new DataCommand.Padding(3),
        new DataCommand.CompleteCompaction(ORDERS, 0, new CompactionHistory.Pass(2, 7_000), 1));
  }

  private static List<DataCommand> commandsWithTransactions() {
    ProducerKey producer = new ProducerKey(8, (short) 0);
    ByteBuffer append =
        DataEntryCodec.encode(
            List.of(new Append(ORDERS, 0, batch("promised", utf8("1")), Optional.empty())));
    PartSequence partSequence = new PartSequence(1, 2, 3);
    return List.of(
        new CreatePartition(ORDERS, "orders", 0, WITH_RETENTION),
        step(new InitProducer(Owner.ANONYMOUS, Optional.empty(), 60_000)),
        step(new AddParticipants(producer, new TreeSet<>(List.of(1, 2)), true)),
        new Append(
            ORDERS,
            0,
            KafkaBatches.transactional(8, 0, 0, "aborted"),
            Optional.of(new DedupToken.OfBatch(false, 3000, Owner.ANONYMOUS))),
        new Append(
            ORDERS,
            0,
            KafkaBatches.transactional(9, 0, 0, "open"),
            Optional.of(new DedupToken.OfBatch(false, 7, Owner.ANONYMOUS))),
        step(new EndTxn(producer, false, true)),
        step(new ForceAbort(1, true)),
        OfTransaction.of(
            new StageOffsets(
                Owner.ANONYMOUS,
                new ProducerKey(9, (short) 0),
                7,
                new PendingOffsets(
                    "g", new TreeSet<>(List.of(new TopicPartition(ORDERS, 0))), append))),
        OfTransaction.of(
            new CommitTransaction(
                dedupToken(3, 0).map(SequenceDedupToken.class::cast),
                List.of(new TransactionPart(Owner.ANONYMOUS, 2, 3, append)))),
        OfTransaction.of(
            new ApplyParts(
                2,
                List.of(
                    new OutboxEntry(
                        partSequence,
                        5,
                        false,
                        new TransactionPart(Owner.ANONYMOUS, 1, 3, append))))),
        OfTransaction.of(new AcknowledgeParts(2, partSequence)),
        OfTransaction.of(new TransactionCommand.RequestConfirmation("t", 1, 2)),
        OfTransaction.of(new TransactionCommand.ConfirmOpen(8, 1)),
        OfTransaction.of(
            new TransactionCommand.RecordLosses(
                List.of("orders"), List.of(EventLoss.completeIn("orders", 1)))),
        OfTransaction.of(new TransactionCommand.RecordRollbacks(List.of(new Rollback(5, 10_001)))),
        OfTransaction.of(new DeleteIds("", true, 1)));
  }

  private static List<DataCommand> commandsWithSchedules() {
    var occurrence = new ScheduleProgress.Occurrence(new UUID(7, 7), 60_000, 2);
    var report =
        new TransactionCommand.ReportScheduled(Owner.ANONYMOUS, ORDERS, 0, List.of(occurrence));
    var part =
        new TransactionPart(
            Owner.ANONYMOUS, 2, 3, DataEntryCodec.encode(List.of(OfTransaction.of(report))));
    var advance = new ScheduleProgress.Advance(occurrence.scheduleId(), 0, 60_000);
    var event = new ScheduleProgress.PublishedEvent(occurrence, "orders", 0, 5);
    return List.of(
        OfTransaction.of(new TransactionCommand.CommitScheduled(0, List.of(advance), part)),
        OfTransaction.of(new TransactionCommand.RecordScheduled(List.of(event))),
        OfTransaction.of(new TransactionCommand.ForgetSchedules(List.of(new UUID(8, 8)))));
  }

  private static DataCommand step(TransactionStep step) {
    return OfTransaction.of(new ApplyStep("t", step, OptionalLong.of(8)));
  }

  private static List<DataCommand> commandsWithSplit() {
    return List.of(
        new CreatePartition(ORDERS, "orders", 0, WITH_RETENTION),
        new Append(
            ORDERS,
            0,
            batch("claimed", utf8("1")),
            dedupToken(3, 0),
            List.of(new Delay(0, 1, 60_000))),
        new DataCommand.SplitGroup(
            12, new TreeMap<>(Map.of(7, List.of(new PartitionId(ORDERS, 0))))),
        new DataCommand.DropSplitCheckpoints(6),
        new DataCommand.DigestState(7),
        new DataCommand.SetLimits(StateLimits.UNLIMITED.with(StateKind.EVENT_IDS, 1 << 20)));
  }

  @Test
  void jobFormatsMatchTheGoldenFile() throws IOException {
    verify(Golden.named("jobs"), commandsWithJobChanges());
  }

  private static List<DataCommand> commandsWithJobChanges() {
    QueueKey key = new QueueKey(ORDERS, 0, 9);
    var rules = new QueueRules(30_000, RetryPolicy.DEFAULT, false, 60_000);
    List<Ack> acks =
        List.of(
            new Ack(AckType.RENEW, 7, 0, 1),
            new Ack(AckType.RELEASE, 7, 1, 2, 500, "why"),
            new Ack(AckType.POSTPONE, 7, 2, 3, 500, "later"));
    List<DataCommand> commands = new ArrayList<>(commandsWithQueues().subList(0, 4));
    Stream.of(
            new AckAndTake(rules, 7, 3, TakeMode.NEW, false, List.of(), 11),
            AckAndTake.ofAcks(rules, acks),
            new QueueCommand.ChangeJob(4, Long.MAX_VALUE, -1),
            new QueueCommand.ChangeJob(6, 0, 60_000))
        .forEach(command -> commands.add(new DataCommand.OfQueue(key, command)));

    return commands;
  }

  @Test
  void takeIdFormatsMatchTheGoldenFile() throws IOException {
    QueueKey key = new QueueKey(ORDERS, 0, 9);
    var rules = new QueueRules(30_000, RetryPolicy.DEFAULT, false, 0);
    var mode = TakeMode.WORKER_RETRY;
    var first = new AckAndTake(rules, 7, 3, mode, false, List.of(), 11);
    var retry = new AckAndTake(rules, 7, 3, mode, false, List.of(), 13);
    List<DataCommand> commands = new ArrayList<>(commandsWithQueues().subList(0, 4));
    Stream.of(first, retry, first.withdrawal(List.of(new Ack(AckType.RETURN, 7, 1, 3))))
        .forEach(command -> commands.add(new DataCommand.OfQueue(key, command)));

    verify(Golden.named("take-ids"), commands);
  }

  private static List<DataCommand> commandsWithQueues() {
    QueueKey key = new QueueKey(ORDERS, 0, 9);
    QueueRules rules = new QueueRules(30_000, new RetryPolicy(5, 1000, 3_600_000), false, 0);
    List<Ack> acks = new ArrayList<>();
    for (String ackType :
        "ACCEPT RELEASE REJECT RENEW RETURN SKIP REDRIVE DISCARD DEFER".split(" ", -1)) {
      acks.add(new Ack(AckType.valueOf(ackType), 7, acks.size(), acks.size() + 1L, 500, "why"));
    }
    ByteBuffer batch = KafkaBatches.batch(8, 0, 0, "a", "b", "c", "d", "e", "f", "g");
    return List.of(
        new CreatePartition(ORDERS, "orders", 0, WITH_RETENTION),
        new Append(ORDERS, 0, batch, Optional.empty(), List.of(new Delay(6, 7, 60_000))),
        new DataCommand.OfQueue(key, new QueueCommand.Close()),
        new DataCommand.OfQueue(key, Opens.of(0, false, 1)),
        new DataCommand.OfQueue(
            key, new AckAndTake(rules, 7, 10, TakeMode.WORKER_RETRY, false, List.of(), 11)),
        new DataCommand.OfQueue(key, AckAndTake.ofAcks(rules, acks)));
  }

  private void verify(Golden golden, List<DataCommand> commands) throws IOException {
    try (DataGroupStateMachine stateMachine = open()) {
      long index = 0;
      for (DataCommand command : commands) {
        ByteBuffer payload = DataEntryCodec.encode(List.of(command));
        index++;
        golden.add("entry " + index, payload);
        stateMachine.apply(TestEntries.of(index, 1 + index / 6, 1_000 * index, payload));
      }
      var capture = stateMachine.capture();
      capture.force();
      golden.add("the state in a checkpoint", capture.state());
    }
    for (Path partition : disk.list(BROKER_DIR.resolve("topics"))) {
      for (Path file : disk.list(partition)) {
        golden.add(BROKER_DIR.relativize(file).toString(), disk.readAll(file));
      }
    }

    golden.verify();
  }

  @Test
  void samplesCoverEveryCommandType() throws IOException {
    List<DataCommand> samples =
        Stream.of(
                commands(),
                commandsWithIds(),
                commandsWithIdLogs(),
                commandsWithQueues(),
                commandsWithScans(),
                commandsWithUpgrade(),
                commandsWithLostJobs(),
                commandsWithRestoredQueues(),
                commandsWithJobChanges(),
                commandsWithDeliveryRules(),
                commandsWithSplit(),
                commandsWithErasure(),
                commandsWithAttempts(),
                commandsWithTiering(),
                commandsWithTransactions())
            .flatMap(List::stream)
            .toList();

    assertThat(samples.stream().<Class<?>>map(Object::getClass))
        .hasSameElementsAs(concreteSubtypes(DataCommand.class).toList());
    List<Class<?>> queueTypes = new ArrayList<>();
    for (DataCommand sample : samples) {
      if (sample instanceof DataCommand.OfQueue ofQueue) {
        queueTypes.add(QueueCommand.read(ofQueue.payload()).getClass());
      }
    }
    assertThat(queueTypes).hasSameElementsAs(concreteSubtypes(QueueCommand.class).toList());
  }

  private static Stream<Class<?>> concreteSubtypes(Class<?> type) {
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses())
            .flatMap(DataGroupFormatsTest::concreteSubtypes)
        : Stream.of(type);
  }

  private DataGroupStateMachine open() throws IOException {
    DataGroupStateMachine stateMachine =
        new DataGroupStateMachine(
            1,
            disk,
            PartitionDirectories.open(disk, BROKER_DIR),
            new OpenFileCache(10),
            PartitionListener.NONE,
            OtherReplicas.NONE);
    stateMachine.restore(Optional.empty());
    return stateMachine;
  }

  private static Optional<DedupToken> dedupToken(long producer, long sequence) {
    Mark after = new Mark(0, 77 + sequence);
    return Optional.of(
        new SequenceDedupToken(
            ProducerKey.ofHttp(producer), sequence, Mark.START, after, 500, Owner.ANONYMOUS));
  }

  private static ByteBuffer batch(String key, ByteBuffer value) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    builder.append(500, utf8(key), value, List.of(new Header("h", new byte[] {'v'})));
    return builder.build();
  }

  private static ByteBuffer utf8(String text) {
    return ByteBuffer.wrap(text.getBytes(UTF_8));
  }
}
