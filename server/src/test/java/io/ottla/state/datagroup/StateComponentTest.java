package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.StateComponent.Tag;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupRecordJson;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.StateUsage;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.metadata.Names;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.queue.Opens;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.RetryPolicy;
import io.ottla.state.queue.Takes;
import io.ottla.state.transaction.CommitReceipt;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import io.ottla.state.webhook.AttemptQuery;
import io.ottla.state.webhook.LoggedAttempt;
import io.ottla.storage.ids.IdRecord;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The contract of every {@link StateComponent}, checked through the state machine. The switches are
 * exhaustive, so this test does not compile until it covers a new component.
 */
class StateComponentTest {
  private static final UUID TOPIC = new UUID(3, 4);
  private static final UUID OFFSETS_TOPIC_ID = new UUID(5, 6);
  private static final PartitionConfig CONFIG =
      TestPartitionConfigs.of(1 << 20, 86_400_000, -1, -1, false);
  private static final int CHILD = 4;

  private final List<Entry> journal = new ArrayList<>();
  private final RestartableReplica replica = new RestartableReplica(journal);

  /** Where a component's state about a partition lives. */
  private enum Scope {
    /** It moves with the partition, and is discarded with the partition's records. */
    PARTITION,
    /** It stays in its data group. */
    DATA_GROUP,
    /** It stays in its data group, and a child of a split gets a copy. */
    INHERITED
  }

  private static Scope scope(Tag tag) {
    return switch (tag) {
      case GROUPS -> Scope.DATA_GROUP;
      case QUEUES,
          PARTITION_COUNT_FENCES,
          COMPACTION_HISTORIES,
          WEBHOOK_ATTEMPTS,
          ERASURES,
          ID_LOGS ->
          Scope.PARTITION;
      case TRANSACTIONS, LIMITS, RECEIPTS, APPEND_FENCES -> Scope.INHERITED;
    };
  }

  /** Adds state that refers to one partition of the topic to the component with this tag. */
  private void populate(Tag tag, int partition) throws IOException {
    List<DataCommand> commands =
        switch (tag) {
          case GROUPS -> commitOffset(partition);
          case ID_LOGS ->
              List.of(
                  new DataCommand.RestoreIdRecords(
                      TOPIC, partition, ByteBuffer.allocate(IdRecord.BYTES), 0));
          case QUEUES -> leaseEvent(partition);
          case WEBHOOK_ATTEMPTS -> logAttempt(partition);
          case TRANSACTIONS -> openTransaction(partition);
          case APPEND_FENCES -> List.of(new DataCommand.FenceAppends(fencedTopic(partition), true));
          case PARTITION_COUNT_FENCES ->
              List.of(new DataCommand.FencePartitionCount(TOPIC, partition, 3));
          case COMPACTION_HISTORIES ->
              List.of(
                  new DataCommand.CompleteCompaction(
                      TOPIC, partition, new CompactionHistory.Pass(1, 7), 0),
                  new DataCommand.CompleteCompaction(
                      TOPIC, partition, new CompactionHistory.Pass(2, 9), 0));
          case ERASURES ->
              List.of(
                  new DataCommand.AdvanceErasures(
                      TOPIC, partition, Map.of(TOPIC, new ErasureProgress(1, 0))));
          case RECEIPTS ->
              List.of(
                  DataCommand.OfTransaction.of(
                      new CommitTransaction(
                          Optional.empty(), List.of(), List.of(receipt(partition)), List.of())));
          case LIMITS ->
              List.of(
                  new DataCommand.SetLimits(
                      replica.stateMachine.limits().with(limitedKind(partition), 1 << 20)));
        };
    for (DataCommand command : commands) {
      apply(command);
    }
  }

  /** A fence covers a whole topic, so each partition stands for another one. */
  private static UUID fencedTopic(int partition) {
    return new UUID(9, partition);
  }

  private static boolean hasState(StateComponent component, int partition) {
    return switch (component) {
      case DataGroupConsumers groups ->
          groups
              .table()
              .group("g")
              .flatMap(group -> group.offset(new TopicPartition(TOPIC, partition)))
              .isPresent();
      case IdLogs logs -> logs.find(new PartitionId(TOPIC, partition)).isPresent();
      case DataGroupReceipts receipts ->
          receipts.check(receipt(partition), List.of()) == TransactionResult.DUPLICATE;
      case AppendFences fences -> fences.isFenced(fencedTopic(partition), 0);
      case PartitionCountFences fences -> fences.get(new PartitionId(TOPIC, partition)) == 3;
      case CompactionHistories histories ->
          histories.get(new PartitionId(TOPIC, partition)).compactedAtMs(0).orElse(0) == 7;
      case DataGroupAttempts attempts ->
          attempts.table().query(List.of(queueKey(partition)), AttemptQuery.LATEST).total() > 0;
      case DataGroupErasures erasures ->
          erasures.progress(new PartitionId(TOPIC, partition), TOPIC).nextOffset() == 1;
      case DataGroupLimits limits -> limits.get().byKind().containsKey(limitedKind(partition));
      case DataGroupQueues queues -> queues.table().keys().contains(queueKey(partition));
      case DataGroupTransactions transactions ->
          transactions.openTransactions().find(producerId(partition)).isPresent();
    };
  }

  @BeforeEach
  void createPartitions() throws IOException {
    replica.restart();
    apply(new DataCommand.CreatePartition(OFFSETS_TOPIC_ID, Names.CONSUMER_OFFSETS, 0, CONFIG));
    for (int partition = 0; partition < 2; partition++) {
      apply(new DataCommand.CreatePartition(TOPIC, "t", partition, CONFIG));
      RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
      batch.append(0, null, null, List.of());
      apply(new DataCommand.Append(TOPIC, partition, batch.build(), Optional.empty()));
    }
  }

  @Test
  void everyImplementationIsRegisteredUnderItsOwnTag() {
    List<StateComponent> components = replica.stateMachine.components();

    assertThat(components)
        .<Class<?>>extracting(StateComponent::getClass)
        .containsExactlyInAnyOrder(StateComponent.class.getPermittedSubclasses());
    assertThat(components).extracting(StateComponent::tag).containsExactlyInAnyOrder(Tag.values());
  }

  @Test
  void noLifecycleMethodHasADefault() {
    assertThat(StateComponent.class.getMethods()).noneMatch(method -> method.isDefault());
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "LIMITS",
        "PARTITION_COUNT_FENCES",
        "COMPACTION_HISTORIES",
        "APPEND_FENCES",
        "ERASURES",
        "ID_LOGS"
      },
      mode = EnumSource.Mode.EXCLUDE)
  void checkpointRestoresStateAndHeapUsage(Tag tag) throws IOException {
    assertThat(usage(component(replica, tag))).isZero();
    populate(tag, 0);
    long heapBytes = usage(component(replica, tag));
    byte[] checkpoint = replica.checkpoint();

    replica.restart();

    assertThat(partitionsWithState(replica, tag)).containsExactly(0);
    assertThat(usage(component(replica, tag))).isPositive().isEqualTo(heapBytes);
    assertThat(replica.checkpoint()).isEqualTo(checkpoint);
  }

  @ParameterizedTest
  @EnumSource
  void replayAfterACheckpointProducesTheSameBytes(Tag tag) throws IOException {
    populate(tag, 0);
    replica.checkpoint();
    populate(tag, 1);
    byte[] expected = section(tag);

    replica.restart();

    assertThat(section(tag)).isEqualTo(expected);
  }

  @ParameterizedTest
  @EnumSource
  void laterCommandsDoNotChangeASnapshot(Tag tag) throws IOException {
    populate(tag, 0);
    byte[] expected = section(tag);
    Supplier<byte[]> snapshot = component(replica, tag).capture();

    populate(tag, 1);

    assertThat(snapshot.get()).isEqualTo(expected).isNotEqualTo(section(tag));
  }

  @ParameterizedTest
  @EnumSource
  void splitLosesNoState(Tag tag) throws IOException {
    populate(tag, 0);
    populate(tag, 1);

    apply(
        new DataCommand.SplitGroup(
            6, new TreeMap<>(Map.of(CHILD, List.of(new PartitionId(TOPIC, 0))))));
    replica.checkpoint();
    RestartableReplica child = new RestartableReplica(List.of());
    child.group = CHILD;
    child.bootstrapFrom(replica, CHILD);
    child.restart();

    List<Integer> inChild =
        switch (scope(tag)) {
          case PARTITION -> List.of(0);
          case DATA_GROUP -> List.of();
          case INHERITED -> List.of(0, 1);
        };
    assertThat(partitionsWithState(child, tag)).isEqualTo(inChild);
    assertThat(partitionsWithState(replica, tag)).isEqualTo(remainingWithoutPartitionZero(tag));
  }

  @ParameterizedTest
  @EnumSource
  void droppingAPartitionDiscardsOnlyItsOwnState(Tag tag) throws IOException {
    assertReleasesPartitionZero(tag, new DataCommand.DropPartition(TOPIC, 0));

    assertThat(partitionsWithState(replica, tag)).isEqualTo(remainingWithoutPartitionZero(tag));
  }

  @ParameterizedTest
  @EnumSource
  void trimmingDiscardsOnlyTheStateOfDeletedRecords(Tag tag) throws IOException {
    assertReleasesPartitionZero(tag, new DataCommand.AdvanceLogStartOffset(TOPIC, 0, 1));

    // An attempt log has no state apart from that of its records.
    assertThat(partitionsWithState(replica, tag))
        .isEqualTo(tag == Tag.WEBHOOK_ATTEMPTS ? List.of(1) : List.of(0, 1));
  }

  @Test
  void fenceRejectsAppendsUntilItIsRemovedOrEnds() throws IOException {
    long endMs = 1000 + DataCommand.FenceAppends.DURATION_MS;
    apply(new DataCommand.FenceAppends(TOPIC, true));
    apply(new DataCommand.FenceAppends(TOPIC, false));
    assertThat(applyAt(appendTo(TOPIC), 1000)).isInstanceOf(CommandResult.Appended.class);

    apply(new DataCommand.FenceAppends(TOPIC, true));

    assertThat(applyAt(appendTo(TOPIC), endMs - 1)).isEqualTo(CommandResult.NO_SUCH_PARTITION);
    assertThat(applyAt(appendTo(TOPIC), endMs)).isInstanceOf(CommandResult.Appended.class);
  }

  @Test
  void coordinatorCommitsNoTransactionToAFencedTopicOfAnotherGroup() throws IOException {
    long endMs = 1000 + DataCommand.FenceAppends.DURATION_MS;
    var done = new CommandResult.TransactionOutcome(TransactionResult.DONE);

    apply(new DataCommand.FenceAppends(fencedTopic(0), true));

    assertThat(applyAt(commitTo(fencedTopic(1)), 1000)).isEqualTo(done);
    assertThat(applyAt(commitTo(fencedTopic(0)), endMs - 1))
        .isEqualTo(new CommandResult.TransactionOutcome(TransactionResult.BUSY));
    assertThat(applyAt(commitTo(fencedTopic(0)), endMs)).isEqualTo(done);
  }

  private static DataCommand commitTo(UUID topicId) {
    var part =
        new TransactionPart(
            Owner.ANONYMOUS, 2, 3, DataEntryCodec.encode(List.of(appendTo(topicId))));
    return DataCommand.OfTransaction.of(new CommitTransaction(Optional.empty(), List.of(part)));
  }

  private static DataCommand appendTo(UUID topicId) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
    batch.append(0, null, null, List.of());
    return new DataCommand.Append(topicId, 0, batch.build(), Optional.empty());
  }

  private CommandResult applyAt(DataCommand command, long timeMs) throws IOException {
    Entry entry =
        TestEntries.of(journal.size() + 1, 1, timeMs, DataEntryCodec.encode(List.of(command)));
    journal.add(entry);
    return replica.stateMachine.apply(entry).getFirst();
  }

  @Test
  void attemptsDoNotOutliveTheirWebhookOrEvent() throws IOException {
    populate(Tag.WEBHOOK_ATTEMPTS, 0);
    populate(Tag.WEBHOOK_ATTEMPTS, 1);

    apply(new DataCommand.OfQueue(queueKey(0), new QueueCommand.Close()));
    apply(new DataCommand.AdvanceLogStartOffset(TOPIC, 1, 1));
    apply(logAttempt(0).getLast());
    apply(logAttempt(1).getLast());

    assertThat(section(Tag.WEBHOOK_ATTEMPTS)).isEmpty();
  }

  private void assertReleasesPartitionZero(Tag tag, DataCommand command) throws IOException {
    StateComponent component = component(replica, tag);
    populate(tag, 1);
    long otherPartitionBytes = usage(component);
    populate(tag, 0);
    long totalBytes = usage(component);

    apply(command);

    assertThat(usage(component))
        .isEqualTo(scope(tag) == Scope.PARTITION ? otherPartitionBytes : totalBytes);
  }

  private static List<Integer> remainingWithoutPartitionZero(Tag tag) {
    return scope(tag) == Scope.PARTITION ? List.of(1) : List.of(0, 1);
  }

  private static List<DataCommand> commitOffset(int partition) {
    var record =
        new GroupRecord.OffsetSet(
            "g", new TopicPartition(TOPIC, partition), CommittedOffset.of("t", 0, 1, "", 0));
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
    batch.append(
        0, GroupRecordJson.key(record), GroupRecordJson.value(record).orElseThrow(), List.of());
    return List.of(new DataCommand.Append(OFFSETS_TOPIC_ID, 0, batch.build(), Optional.empty()));
  }

  private static List<DataCommand> leaseEvent(int partition) {
    var rules = new QueueCommand.QueueRules(1000, new RetryPolicy(3, 1000, 3_600_000), false, 0);
    return List.of(
        new DataCommand.OfQueue(queueKey(partition), Opens.of(0, false, 1)),
        new DataCommand.OfQueue(queueKey(partition), Takes.of(rules, 1, 1, List.of())));
  }

  private static List<DataCommand> logAttempt(int partition) {
    QueueKey key = queueKey(partition);
    var attempt = new LoggedAttempt(1, 0, 500, 3, 1, 4, "id", "failed");
    return List.of(
        new DataCommand.OfQueue(key, Opens.of(0, false, 1)),
        new DataCommand.LogAttempt(TOPIC, partition, key.sourceId(), attempt));
  }

  private static List<DataCommand> openTransaction(int partition) {
    var batch = KafkaBatches.transactional(producerId(partition), 0, 0, "a");
    var initProducer =
        new ApplyStep(
            "t" + partition,
            new InitProducer(Owner.ANONYMOUS, Optional.empty(), 60_000),
            OptionalLong.of(producerId(partition)));
    return List.of(
        DataCommand.OfTransaction.of(initProducer),
        new DataCommand.Append(
            TOPIC,
            partition,
            batch,
            Optional.of(new DedupToken.OfBatch(false, 1, Owner.ANONYMOUS))));
  }

  private static CommitReceipt receipt(int partition) {
    return new CommitReceipt(
        Owner.ANONYMOUS, CommitReceipt.ReceiptType.KEY, 1L + partition, 7, 1000);
  }

  private static QueueKey queueKey(int partition) {
    return new QueueKey(TOPIC, partition, 7);
  }

  private static StateKind limitedKind(int partition) {
    return StateKind.inScope(StateKind.Scope.DATA_GROUP).get(partition);
  }

  private static long usage(StateComponent component) {
    UsageReport report = new UsageReport();
    component.reportUsage(report);
    return report.summarize(StateKind.Scope.DATA_GROUP, StateLimits.UNLIMITED).stream()
        .mapToLong(StateUsage::used)
        .sum();
  }

  private static long producerId(int partition) {
    return 10L + partition;
  }

  private static List<Integer> partitionsWithState(RestartableReplica source, Tag tag) {
    return Stream.of(0, 1)
        .filter(partition -> hasState(component(source, tag), partition))
        .toList();
  }

  private static StateComponent component(RestartableReplica source, Tag tag) {
    return source.stateMachine.components().stream()
        .filter(component -> component.tag() == tag)
        .findAny()
        .orElseThrow();
  }

  private byte[] section(Tag tag) {
    return component(replica, tag).capture().get();
  }

  private void apply(DataCommand command) throws IOException {
    Entry entry =
        TestEntries.of(journal.size() + 1, 1, 1000, DataEntryCodec.encode(List.of(command)));
    journal.add(entry);
    replica.stateMachine.apply(entry);
  }
}
