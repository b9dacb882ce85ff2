package io.ottla.state.datagroup;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.FileCheck;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.DataCommand.AdvanceLogStartOffset;
import io.ottla.state.datagroup.DataCommand.AlterPartition;
import io.ottla.state.datagroup.DataCommand.Append;
import io.ottla.state.datagroup.DataCommand.AppendAt;
import io.ottla.state.datagroup.DataCommand.CreatePartition;
import io.ottla.state.datagroup.DataCommand.DropPartition;
import io.ottla.state.datagroup.DataCommand.DropSplitCheckpoints;
import io.ottla.state.datagroup.DataCommand.EvictSequences;
import io.ottla.state.datagroup.DataCommand.ExpireProducers;
import io.ottla.state.datagroup.DataCommand.OfQueue;
import io.ottla.state.datagroup.DataCommand.OfTransaction;
import io.ottla.state.datagroup.DataCommand.RestoreIds;
import io.ottla.state.datagroup.DataCommand.RestorePartition;
import io.ottla.state.datagroup.DataCommand.SplitGroup;
import io.ottla.state.datagroup.PartitionDirectories.OwnedDirectory;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.StateUsage;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionSummary;
import io.ottla.state.partition.SegmentSource;
import io.ottla.state.producer.ExpiredProducerIds;
import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.queue.QueueTable;
import io.ottla.state.transaction.TransactionCommand.EndTransaction;
import io.ottla.state.webhook.AttemptTable;
import io.ottla.storage.ids.IdLog;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine of one data group on one broker. Holds the group's partition logs
 * and their producer, event id, queue and transaction state, as well as the consumer groups stored
 * in its partition of {@code __consumer_offsets}.
 *
 * <h2>On disk</h2>
 *
 * Each partition has a directory (see {@link PartitionDirectories}) with a {@link PartitionLog} and
 * a {@link PartitionMetadata} file. All other state is in memory and is persisted in a {@link
 * DataGroupCheckpoint}.
 *
 * <h2>Invariants</h2>
 *
 * Apart from directory names, the state after entry i depends only on entries 0..i. Readers see
 * only committed records, because an entry is applied only after a majority has stored it.
 *
 * <h2>Threads</h2>
 *
 * Only the group's apply thread calls {@link #restore}, {@link #apply}, {@link #capture} and {@link
 * #close}. The other public methods are thread-safe.
 *
 * <h2>Failure</h2>
 *
 * The first I/O error stops the replica and fails its broker, which may then be restarted. A
 * corrupt batch is repaired from another replica. If compaction encounters a corrupt batch of which
 * no replica has an intact copy, this replica must be rebuilt; see {@link SegmentCommands}.
 */
public final class DataGroupStateMachine implements ReplicatedState, LeaderReplica {
  /**
   * The number of low bits of a partition incarnation that hold the create command's position
   * within its entry. The high bits hold the entry index.
   */
  private static final int ORDINAL_BITS = 16;

  private final int group;
  private final Disk disk;
  private final PartitionDirectories directories;
  private final PartitionOpener opener;
  private final PartitionAppender appender;
  private final PartitionListener listener;
  private final OtherReplicas otherReplicas;
  private final LocalPartitionReader reader = new LocalPartitionReader(this, true);
  private final PartitionReader uncommittedReader = new LocalPartitionReader(this, false);
  private final DataGroupConsumers groups = new DataGroupConsumers(new GroupTable());
  private final PartitionTable partitions = new PartitionTable();

  private final DataGroupLimits limits = new DataGroupLimits();
  private final SegmentLimit segmentLimit =
      new SegmentLimit(partitions.values(), limits, this::compactionHistory);
  private final SegmentCommands segmentCommands = new SegmentCommands(this, segmentLimit);
  private final DataGroupProducers producers;
  private final DataGroupTransactions transactions;
  private final EventIdTracker heapIds = new EventIdTracker(limits, partitions);
  private final IdLogs idLogs;
  private final DataGroupIds eventIds;
  private final DataGroupQueues queues =
      new DataGroupQueues(new QueueTable(limits::get, partitions::size));
  private final CompactionHistories compactions = new CompactionHistories();
  private final DataGroupErasures erasures = new DataGroupErasures();
  private final PartitionCountFences fences = new PartitionCountFences();
  private final AppendFences appendFences = new AppendFences();
  private final DataGroupAttempts attempts =
      new DataGroupAttempts(new AttemptTable(() -> limits.get().of(StateKind.WEBHOOK_ATTEMPTS)));
  private final StateDigests stateDigests = new StateDigests();
  private final List<StateComponent> components;

  private final DataGroupSplits splits;
  private volatile long lastContentIndex = -1;

  /**
   * Directories of dropped partitions. Deletion is deferred while a checkpoint may still reference
   * them.
   */
  private final Queue<String> directoriesToDelete = new ConcurrentLinkedQueue<>();

  /**
   * Creates an empty state machine. {@link #restore} must be called before use.
   *
   * @param group the data group number
   * @param directories the broker's partition directories, shared by all of its data groups
   * @param otherReplicas provides the replicas from which corrupt batches are repaired
   */
  public DataGroupStateMachine(
      int group,
      Disk disk,
      PartitionDirectories directories,
      OpenFileCache openFiles,
      PartitionListener listener,
      OtherReplicas otherReplicas) {
    this.otherReplicas = otherReplicas;
    this.group = group;
    this.disk = disk;
    this.directories = directories;
    this.listener = listener;
    this.producers = new DataGroupProducers(partitions.values(), limits);
    this.opener =
        new PartitionOpener(this, group, disk, directories, openFiles, producers, otherReplicas);
    this.idLogs = new IdLogs(group, disk, opener, partitions.changes());
    this.eventIds = new DataGroupIds(heapIds, idLogs, partitions);
    this.splits = new DataGroupSplits(this, partitions, producers);
    this.transactions = new DataGroupTransactions(group, this, producers, appendFences, idLogs);
    this.components =
        List.of(
            limits,
            groups,
            queues,
            transactions,
            transactions.receipts(),
            fences,
            compactions,
            attempts,
            appendFences,
            erasures,
            idLogs);
    this.appender =
        new PartitionAppender(this, producers, eventIds, segmentLimit, appendFences, listener);
  }

  @Override
  public Collection<PartitionReplica> partitions() {
    return partitions.values();
  }

  @Override
  public Optional<PartitionReplica> partition(UUID topicId, int partition) {
    return Optional.ofNullable(find(topicId, partition));
  }

  /** Returns the partitions, and the hidden ones of the {@link IdLogs}. */
  public List<PartitionReplica> logs() {
    return Stream.concat(partitions.values().stream(), idLogs.replicas().stream()).toList();
  }

  /** Returns one of the {@link #logs}. */
  public Optional<PartitionReplica> log(PartitionId id) {
    return Optional.ofNullable(partitions.get(id))
        .or(() -> idLogs.find(IdLogs.complement(id)).map(IdLogs.OpenLog::replica));
  }

  @Override
  public Map<PartitionId, PartitionConfig> configs() {
    return partitions.configs();
  }

  @Override
  public Map<PartitionId, PartitionConfig> configs(UUID topicId) {
    return partitions.configs(topicId);
  }

  @Override
  public PartitionReader reader() {
    return reader;
  }

  @Override
  public PartitionReader uncommittedReader() {
    return uncommittedReader;
  }

  /** Returns the segments of this replica, for comparison and repair. */
  public SegmentSource segmentSource() {
    return reader;
  }

  @Override
  public Map<Long, Long> producersLastUsedMs() {
    return producers.lastUsedMs();
  }

  @Override
  public LongStream producerIds() {
    return LongStream.concat(
        producers.ids(),
        transactions.table().all().stream().mapToLong(id -> id.producer().producerId()));
  }

  @Override
  public boolean hasKafkaProducer(UUID topicId, int partition, long producerId) {
    PartitionReplica replica = find(topicId, partition);
    return replica != null && replica.kafkaProducers().contains(producerId);
  }

  @Override
  public LongStream unregisteredProducersLastUsedMs(StateKind kind, Optional<Owner> owner) {
    return producers.unregisteredLastUsedMs(kind, owner);
  }

  @Override
  public boolean wouldEvict(EvictSequences evict) {
    return producers.wouldEvict(evict);
  }

  @Override
  public DataGroupIds eventIds() {
    return eventIds;
  }

  @Override
  public CommandResult.IdsChecked findEventIds(
      PartitionId partition, List<Fingerprint> events, long nowMs) throws IOException {
    return new CommandResult.IdsChecked(
        null,
        jobIds().findDuplicates(partition, events, nowMs).originals(),
        eventIds.windowMs(partition, nowMs));
  }

  @Override
  public Map<Integer, CommandResult> checkIds(List<DataCommand> commands, long nowMs) {
    return new IdCheck(jobIds(), commands, nowMs).run();
  }

  JobIds jobIds() {
    return new JobIds(eventIds, queues.table());
  }

  @Override
  public CompactionHistory compactionHistory(PartitionId partition) {
    return compactions.get(partition);
  }

  @Override
  public DataGroupErasures erasures() {
    return erasures;
  }

  @Override
  public int partitionCountFence(PartitionId partition) {
    return fences.get(partition);
  }

  @Override
  public QueueTable queues() {
    return queues.table();
  }

  @Override
  public AttemptTable webhookAttempts() {
    return attempts.table();
  }

  @Override
  public PartitionSummary summary(PartitionReplica replica) {
    return replica.summary(
        erasures.erasureCount(replica.id()), idLogs.sizeBytes(replica.id()), directories);
  }

  @Override
  public PartitionChangeLog changes() {
    return partitions.changes();
  }

  @Override
  public SplitCheckpoints splitCheckpoints() {
    return splits.checkpoints();
  }

  @Override
  public DataGroupTransactions transactions() {
    return transactions;
  }

  @Override
  public GroupTable groups() {
    return groups.table();
  }

  @Override
  public StateLimits limits() {
    return limits.get();
  }

  @Override
  public List<StateUsage> usage() {
    UsageReport report = new UsageReport();
    producers.reportUsage(report);
    heapIds.reportUsage(report);
    segmentLimit.reportUsage(report);
    components.forEach(component -> component.reportUsage(report));
    return report.summarize(StateKind.Scope.DATA_GROUP, limits());
  }

  @Override
  public StateUsage producerUsage(StateKind kind) {
    return producers.usage(kind);
  }

  /** Estimates the heap for the state that {@link #usage} omits. Apply thread only. */
  public long overheadBytes() {
    return partitionsOnDisk().stream().mapToLong(PartitionReplica::heapBytes).sum()
        + directoriesToDelete.stream()
            .mapToLong(name -> HeapLimit.MAP_ENTRY_BYTES + name.length())
            .sum()
        + producers.expiredHeapBytes()
        + queues().overheadBytes()
        + fences.heapBytes()
        + appendFences.heapBytes()
        + compactions.heapBytes()
        + erasures.heapBytes()
        + splits.checkpoints().heapBytes();
  }

  List<StateComponent> components() {
    return components;
  }

  <T> Map<StateComponent.Tag, T> mapComponents(Function<StateComponent, T> operation) {
    Map<StateComponent.Tag, T> results = new EnumMap<>(StateComponent.Tag.class);
    components.forEach(component -> results.put(component.tag(), operation.apply(component)));
    return results;
  }

  @Nullable PartitionReplica find(UUID topicId, int partition) {
    return partitions.get(new PartitionId(topicId, partition));
  }

  /** Like {@link #find}, for a caller that is about to modify the log or the configuration. */
  private @Nullable PartitionReplica findForUpdate(UUID topicId, int partition) {
    PartitionReplica replica = find(topicId, partition);
    if (replica != null) {
      changes().beforeChange(replica.metadata().id());
    }
    return replica;
  }

  PartitionListener listener() {
    return listener;
  }

  StateDigests stateDigests() {
    return stateDigests;
  }

  PartitionAppender appender() {
    return appender;
  }

  PartitionDirectories directories() {
    return directories;
  }

  @Override
  public void restore(Optional<byte[]> checkpoint) throws IOException {
    DataGroupCheckpoint saved =
        checkpoint.isPresent()
            ? DataGroupCheckpoint.read(group, checkpoint.get())
            : new DataGroupCheckpoint(
                group, List.of(), new ExpiredProducerIds(), SplitCheckpoints.NONE, Map.of());
    List<OwnedDirectory> unmatched = directories.rescan(group);
    Set<PartitionId> transferredIds = Set.copyOf(saved.splitCheckpoints().partitions());
    List<PartitionReplica> transferred = new ArrayList<>();
    for (DataGroupCheckpoint.PartitionCheckpoint partitionCheckpoint : saved.partitions()) {
      PartitionReplica replica = opener.restore(partitionCheckpoint, unmatched);
      PartitionId id = partitionCheckpoint.metadata().id();
      if (transferredIds.contains(id)) {
        transferred.add(replica);
      } else if (replica.metadata().isIdLog()) {
        idLogs.addRestored(replica);
      } else {
        partitions.put(id, replica);
      }
      partitionCheckpoint.ids().forEach(chunk -> heapIds.restore(id, chunk, Long.MAX_VALUE));
      unmatched.removeIf(directory -> directory.name().equals(replica.directoryName()));
    }
    splits.restore(saved.splitCheckpoints(), transferred);
    for (OwnedDirectory leftover : unmatched) {
      if (!isInUse(leftover.name())) {
        directories.remove(leftover.name());
      }
    }
    producers.restore(saved.expired());
    saved.restore(components);
    changes().afterEntry();
  }

  private boolean isInUse(String directoryName) {
    return partitionsOnDisk().stream().anyMatch(each -> each.directoryName().equals(directoryName));
  }

  @Override
  public List<CommandResult> apply(Entry entry) throws IOException {
    List<DataCommand> commands = DataEntryCodec.decode(entry.payload());
    List<CommandResult> results = new ArrayList<>(commands.size());
    if (!isPadding(entry.payload())) {
      lastContentIndex = entry.index();
    }
    heapIds.advanceTo(entry.appendTimeMs());
    idLogs.beginEntry(entry);
    queues.table().advanceTo(entry.time());
    for (DataCommand command : commands) {
      results.add(apply(command, entry, results.size()));
    }
    idLogs.endEntry();
    changes().afterEntry();
    queues.table().scans().takeChanged().forEach(listener::onQueueChange);
    return Collections.unmodifiableList(results);
  }

  /**
   * Applies a single command.
   *
   * @param ordinal the zero-based position of the command within the entry
   */
  CommandResult apply(DataCommand command, Entry entry, int ordinal) throws IOException {
    return switch (command) {
      case Append append -> appender.append(append, entry);
      case DataCommand.FenceAppends fence -> appendFences.apply(fence, entry);
      case CreatePartition create -> create(create, 0, entry.index() << ORDINAL_BITS | ordinal);
      case RestorePartition restore ->
          create(
              restore.toCreatePartition(),
              restore.firstOffset(),
              entry.index() << ORDINAL_BITS | ordinal);
      case AppendAt append -> appender.appendAt(append, entry);
      case RestoreIds restore -> appender.restoreIds(restore, entry);
      case DataCommand.RestoreIdRecords restore -> eventIds.apply(restore);
      case DataCommand.ExpireIds _ -> eventIds.expire();
      case OfQueue queue -> queues.apply(queue, this);
      case OfTransaction transaction -> transactions.apply(transaction, entry);
      case DataCommand.FencePartitionCount fence -> fences.apply(fence, partitions);
      case AlterPartition alter -> alter(alter);
      case DropPartition drop ->
          drop(partitions.remove(new PartitionId(drop.topicId(), drop.partition())));
      case AdvanceLogStartOffset trim -> trim(trim);
      case DataCommand.ExpireRecords expire ->
          queues.holds(expire, this) ? CommandResult.HELD : trim(expire.trim());
      case DataCommand.OfSegments change ->
          segmentCommands.apply(change, findForUpdate(change.topicId(), change.partition()));
      case DataCommand.ForgetErasures forget -> erasures.apply(forget);
      case DataCommand.CompleteCompaction complete -> compactions.apply(complete, partitions);
      case DataCommand.LogAttempt log -> attempts.apply(log, this);
      case DataCommand.Padding _ -> CommandResult.DONE;
      case ExpireProducers expire -> producers.expire(expire);
      case EvictSequences evict -> producers.evictSequences(evict);
      case DataCommand.ExpireIdleProducers expire -> producers.expireIdle(expire);
      case DataCommand.SetLimits set -> setLimits(set.limits(), entry);
      case DataCommand.DigestState digest -> digestState(digest.checkId());
      case SplitGroup split -> splits.apply(split, entry);
      case DropSplitCheckpoints drop -> splits.apply(drop);
    };
  }

  /** Applies a command of a committed transaction. */
  CommandResult applyCommitted(DataCommand command, Entry entry) throws IOException {
    return command instanceof Append append
        ? appender.appendCommitted(append, entry)
        : apply(command, entry, 0);
  }

  /**
   * Commits or aborts a transaction in one partition, and notifies readers because the last stable
   * offset may have advanced.
   */
  void endTransaction(UUID topicId, int partition, EndTransaction end) throws IOException {
    PartitionReplica replica = findForUpdate(topicId, partition);
    if (replica != null) {
      replica.log().endTransaction(end.producerId(), end.commit());
      queues.table().schedules().endTransaction(topicId, partition, end.producerId(), end.commit());
      listener.onAppend(topicId, partition, replica.endOffset());
    }
  }

  private CommandResult create(CreatePartition create, long firstOffset, long incarnation)
      throws IOException {
    PartitionId id = new PartitionId(create.topicId(), create.partition());
    if (!partitions.contains(id)) {
      partitions.put(id, opener.create(create, firstOffset, incarnation));
      listener.onAppend(create.topicId(), create.partition(), firstOffset);
    }
    return CommandResult.DONE;
  }

  private CommandResult digestState(long checkId) {
    // Outside a cluster, as during a restore, no check can ask for the result.
    if (!otherReplicas.equals(OtherReplicas.NONE)) {
      stateDigests.add(checkId, capture()::state);
    }
    return CommandResult.DONE;
  }

  private CommandResult setLimits(StateLimits newLimits, Entry entry) {
    limits.set(newLimits);
    heapIds.enforceLimit();
    attempts.table().enforceLimit();
    queues.table().onLimitsChanged();
    transactions.enforceLimits(entry.appendTimeMs());
    return CommandResult.DONE;
  }

  private CommandResult alter(AlterPartition alter) {
    PartitionReplica replica = findForUpdate(alter.topicId(), alter.partition());
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    replica.updateConfig(alter.config());
    heapIds.onConfigChange();
    idLogs.onConfigChange(replica);
    changes().afterDefinitionChange();
    return CommandResult.DONE;
  }

  CommandResult drop(@Nullable PartitionReplica replica) throws IOException {
    if (replica != null) {
      replica.markDropped();
      replica.producers().release();
      replica.kafkaProducers().release();
      heapIds.drop(replica.metadata().id());
      drop(idLogs.remove(replica.id()).orElse(null));
      components.forEach(component -> component.dropPartition(replica.metadata().id()));
      replica.closeAndMarkDeleted(directories);
      directoriesToDelete.add(replica.directoryName());
      if (!replica.metadata().isIdLog()) {
        listener.onDrop(replica.topicId(), replica.partition());
      }
    }
    return CommandResult.DONE;
  }

  /**
   * Advances the log start offset, but never past the last stable offset. That would delete part of
   * an open transaction, and acknowledged records that were never readable.
   */
  private CommandResult trim(AdvanceLogStartOffset trim) throws IOException {
    PartitionReplica replica = findForUpdate(trim.topicId(), trim.partition());
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    PartitionLog log = replica.log();
    if (trim.newStartOffset() > log.startOffset()) {
      long startOffset = Math.min(trim.newStartOffset(), log.lastStableOffset());
      jobIds().beforeTrim(replica.metadata().id(), log.startOffset(), startOffset);
      log.advanceLogStartOffset(startOffset);
      queues.table().trimAborted(trim.topicId(), trim.partition(), trim.aborted());
      components.forEach(component -> component.trim(replica.metadata().id(), log.startOffset()));
      // A deleted event may have blocked an ordered queue.
      listener.onAppend(trim.topicId(), trim.partition(), replica.endOffset());
    }
    return CommandResult.DONE;
  }

  @Override
  public long progressWithinEntry() {
    return partitions().stream().mapToLong(each -> each.log().eraser().copiedBytes()).sum();
  }

  @Override
  public boolean isPadding(ByteBuffer payload) {
    return DataEntryCodec.isPadding(payload);
  }

  /** Keeps an empty command, because the time of each entry expires event ids and leases. */
  @Override
  public ByteBuffer withoutPadding(ByteBuffer payload) {
    return isPadding(payload)
        ? DataEntryCodec.encode(List.of(new DataCommand.Padding(0)))
        : payload;
  }

  @Override
  public long obsoleteBytes() {
    return directoriesToDelete.isEmpty()
        ? logs().stream().mapToLong(PartitionReplica::obsoleteBytes).sum()
        : Long.MAX_VALUE;
  }

  @Override
  public long lastContentIndex() {
    return lastContentIndex;
  }

  @Override
  public Capture capture() {
    var captures = partitionsOnDisk().stream().map(this::capturePartition).toList();
    var tables =
        new DataGroupCapture.CapturedTables(
            splits.checkpoints(), mapComponents(StateComponent::capture));
    return new DataGroupCapture(
        group, disk, directories, captures, tables, producers.expired(), directoriesToDelete);
  }

  DataGroupCapture.PartitionCapture capturePartition(PartitionReplica replica) {
    return new DataGroupCapture.PartitionCapture(
        replica,
        replica.config(),
        replica.log().capture(),
        replica.producers().snapshot(),
        replica.kafkaProducers().snapshot(),
        heapIds.snapshot(replica.metadata().id()));
  }

  private List<PartitionReplica> partitionsOnDisk() {
    return Stream.concat(logs().stream(), splits.transferred().stream()).toList();
  }

  @Override
  public FileCheck fileCheck(byte[] checkpoint) throws IOException {
    List<DataGroupCheckpoint.PartitionCheckpoint> checkpoints =
        DataGroupCheckpoint.read(group, checkpoint).partitions();
    return new CopiedFileVerifier(this, disk, checkpoints, otherReplicas, group);
  }

  @Override
  public List<Path> ownedDirectories() throws IOException {
    List<Path> paths = new ArrayList<>();
    for (OwnedDirectory directory : directories.ownedBy(group)) {
      paths.add(directories.relativePath(directory.name()));
    }
    return paths;
  }

  @Override
  public void close() throws IOException {
    for (IdLog log : idLogs.all()) {
      log.close();
    }
    for (PartitionReplica replica : partitionsOnDisk()) {
      replica.log().close();
    }
  }
}
