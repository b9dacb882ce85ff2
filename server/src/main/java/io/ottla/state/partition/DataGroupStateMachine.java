package io.ottla.state.partition;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.FileCheck;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.metadata.Names;
import io.ottla.state.partition.DataCommand.AlterPartition;
import io.ottla.state.partition.DataCommand.Append;
import io.ottla.state.partition.DataCommand.AppendAt;
import io.ottla.state.partition.DataCommand.Compact;
import io.ottla.state.partition.DataCommand.CreatePartition;
import io.ottla.state.partition.DataCommand.DropPartition;
import io.ottla.state.partition.DataCommand.DropSeeds;
import io.ottla.state.partition.DataCommand.ExpireProducers;
import io.ottla.state.partition.DataCommand.ForgetKafkaProducers;
import io.ottla.state.partition.DataCommand.OfQueue;
import io.ottla.state.partition.DataCommand.OfTransaction;
import io.ottla.state.partition.DataCommand.RestoreIds;
import io.ottla.state.partition.DataCommand.RestorePartition;
import io.ottla.state.partition.DataCommand.ShortenProducers;
import io.ottla.state.partition.DataCommand.SplitGroup;
import io.ottla.state.partition.DataCommand.TrimFront;
import io.ottla.state.partition.PartitionDirectories.Owned;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.ForgottenProducers;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.ProducerMemory;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueTable;
import io.ottla.state.queue.QueueTable.Delay;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.transaction.TransactionCommand.EndTransaction;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replica of one data group on one broker. It has the files of its partitions, and what these
 * remember of producers, ids, queues and transactions. It also has the consumer groups that its
 * partition of {@code __consumer_offsets} records.
 *
 * <h2>On disk</h2>
 *
 * Each partition has one directory ({@link PartitionDirectories}) with a {@link PartitionLog} and a
 * {@link PartitionMetadata}. Everything else is in memory, and is saved with a {@link
 * StoreCheckpoint}.
 *
 * <h2>Always true</h2>
 *
 * The state after entry i depends only on the entries 0..i, except for the directories' names.
 * Readers see only committed records, since nothing is applied before a majority has it.
 *
 * <h2>Threads</h2>
 *
 * Only the group's apply thread calls {@link #restore}, {@link #apply}, {@link #capture} and {@link
 * #close}. Any thread may call everything else.
 *
 * <h2>Failure</h2>
 *
 * The first I/O error ends the replica. Its broker has then failed, and may be restored. A damaged
 * batch is copied from another replica. If a compaction meets a damaged batch that no other replica
 * has whole, this replica is lost: see {@link #compact}.
 */
public final class DataGroupStateMachine implements ReplicatedState, LeaderReplica {
  /**
   * The number of bits for a command's place in its entry. A creation's number consists of its
   * entry's index and this place.
   */
  private static final int ORDINAL_BITS = 16;

  private final int group;
  private final Disk disk;
  private final PartitionDirectories directories;
  private final PartitionOpener opener;
  private final PartitionListener listener;
  private final ProducerMemory.StoreMemory memory;
  private final OtherReplicas others;
  private final LocalPartitionReader reader = new LocalPartitionReader(this, true);
  private final PartitionReader uncommittedReader = new LocalPartitionReader(this, false);
  private final StoreGroups groups = new StoreGroups(new GroupTable());
  private final Map<PartitionId, PartitionReplica> partitions = new ConcurrentHashMap<>();

  private final StoreProducers producers;
  private final StoreTransactions transactions;
  private final StoreIds ids;
  private final StoreQueues queues = new StoreQueues(new QueueTable());
  private final List<StateComponent> components;

  /** The partitions of the seeds. Nobody reads or changes them here. Used by the apply thread. */
  private final Map<PartitionId, PartitionReplica> handedOver = new HashMap<>();

  private volatile SplitCheckpoints seeds = SplitCheckpoints.NONE;

  /** The directories of dropped partitions that a checkpoint may still name. */
  private final Queue<String> doomed = new ConcurrentLinkedQueue<>();

  /**
   * Creates a replica that holds nothing yet. {@link #restore} must be called first.
   *
   * @param group the data group's number
   * @param directories the directories of the broker, shared with the broker's other stores
   * @param memory the memory for producers, shared with all stores of the process
   * @param others finds the other replicas, which may have copies of damaged batches
   */
  public DataGroupStateMachine(
      int group,
      Disk disk,
      PartitionDirectories directories,
      OpenFileCache openFiles,
      PartitionListener listener,
      ProducerMemory memory,
      OtherReplicas others) {
    this.others = others;
    this.group = group;
    this.disk = disk;
    this.directories = directories;
    this.listener = listener;
    this.memory = memory.open();
    this.ids = new StoreIds(this.memory);
    this.producers = new StoreProducers(partitions.values(), this.memory);
    this.transactions = new StoreTransactions(group, this, producers, this.memory);
    this.components = List.of(groups, queues, transactions);
    this.opener =
        new PartitionOpener(this, group, disk, directories, openFiles, this.memory, others);
  }

  /** Creates a replica with its own unlimited memory for producers, and without other replicas. */
  public DataGroupStateMachine(
      int group,
      Disk disk,
      PartitionDirectories directories,
      OpenFileCache openFiles,
      PartitionListener listener) {
    this(
        group,
        disk,
        directories,
        openFiles,
        listener,
        ProducerMemory.unlimited(),
        OtherReplicas.NONE);
  }

  @Override
  public Collection<PartitionReplica> partitions() {
    return Collections.unmodifiableCollection(partitions.values());
  }

  @Override
  public Optional<PartitionReplica> partition(UUID topicId, int partition) {
    return Optional.ofNullable(find(topicId, partition));
  }

  @Override
  public Map<PartitionId, PartitionConfig> configs() {
    Map<PartitionId, PartitionConfig> configs = new HashMap<>();
    partitions.forEach((id, replica) -> configs.put(id, replica.config()));
    return configs;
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
  public boolean hasRoomFor(UUID topicId, int partition, ProducerKey producer) {
    if (!memory.isFull()) {
      return true;
    }
    PartitionReplica replica = find(topicId, partition);
    return replica == null || replica.producers().knows(producer);
  }

  @Override
  public boolean hasRoomForKafka(UUID topicId, int partition, long producerId) {
    if (!memory.isFull()) {
      return true;
    }
    PartitionReplica replica = find(topicId, partition);
    return replica == null || replica.kafkaProducers().knows(producerId);
  }

  @Override
  public boolean knowsKafka(UUID topicId, int partition, long producerId) {
    PartitionReplica replica = find(topicId, partition);
    return replica != null && replica.kafkaProducers().knows(producerId);
  }

  @Override
  public boolean wouldForget(ForgetKafkaProducers forget) {
    return producers.wouldForget(forget);
  }

  @Override
  public boolean wouldForget(ShortenProducers shorten) {
    return producers.wouldForget(shorten);
  }

  @Override
  public List<IdWindow.Snapshot> idsBelow(PartitionId partition, long endOffset) {
    return ids.snapshot(partition, endOffset);
  }

  @Override
  public QueueTable queues() {
    return queues.table();
  }

  @Override
  public List<PartitionSummary> summaries() {
    return partitions.values().stream()
        .map(
            one ->
                new PartitionSummary(
                    one.metadata().id(),
                    one.startOffset(),
                    one.endOffset(),
                    one.compactableBelow(),
                    one.sizeBytes(),
                    directories.relativePath(one.directoryName()).toString(),
                    one.log().epochs(),
                    one.stableOffset()))
        .toList();
  }

  @Override
  public SplitCheckpoints seeds() {
    return seeds;
  }

  @Override
  public StoreTransactions transactions() {
    return transactions;
  }

  @Override
  public GroupTable groups() {
    return groups.table();
  }

  List<StateComponent> components() {
    return components;
  }

  private <T> Map<StateComponent.Tag, T> mapComponents(Function<StateComponent, T> operation) {
    Map<StateComponent.Tag, T> results = new EnumMap<>(StateComponent.Tag.class);
    components.forEach(component -> results.put(component.tag(), operation.apply(component)));
    return results;
  }

  @Nullable PartitionReplica find(UUID topicId, int partition) {
    return partitions.get(new PartitionId(topicId, partition));
  }

  PartitionDirectories directories() {
    return directories;
  }

  @Override
  public void restore(Optional<byte[]> checkpoint) throws IOException {
    StoreCheckpoint saved =
        checkpoint.isPresent()
            ? StoreCheckpoint.read(group, checkpoint.get())
            : new StoreCheckpoint(
                group, List.of(), new ForgottenProducers(), SplitCheckpoints.NONE, Map.of());
    List<Owned> found = directories.rescan(group);
    Set<PartitionId> ofSeeds = Set.copyOf(saved.seeds().partitions());
    for (StoreCheckpoint.PartitionCheckpoint part : saved.parts()) {
      PartitionReplica replica = opener.restore(part, found);
      (ofSeeds.contains(part.metadata().id()) ? handedOver : partitions)
          .put(part.metadata().id(), replica);
      part.ids()
          .forEach(
              piece -> ids.restore(part.metadata().id(), piece, Integer.MAX_VALUE, Long.MAX_VALUE));
      found.removeIf(owned -> owned.name().equals(replica.directoryName()));
    }
    for (Owned leftover : found) {
      if (!isInUse(leftover.name())) {
        directories.remove(leftover.name());
      }
    }
    producers.restore(saved.forgotten());
    seeds = saved.seeds();
    for (StateComponent component : components) {
      component.restore(saved.componentSection(component.tag()));
    }
    memory.holdForQueues(queues.heapBytes());
  }

  private boolean isInUse(String directoryName) {
    for (PartitionReplica replica : withFiles()) {
      if (replica.directoryName().equals(directoryName)) {
        return true;
      }
    }
    return false;
  }

  @Override
  public List<CommandResult> apply(Entry entry) throws IOException {
    List<DataCommand> commands = DataEntryCodec.decode(entry.payload());
    List<CommandResult> results = new ArrayList<>(commands.size());
    ids.expire(entry.appendTimeMs());
    queues.table().advanceTo(entry.appendTimeMs());
    for (DataCommand command : commands) {
      results.add(apply(command, entry, results.size()));
    }
    memory.holdForQueues(queues.heapBytes());
    return Collections.unmodifiableList(results);
  }

  /** Applies a command, which has this place in its entry. */
  CommandResult apply(DataCommand command, Entry entry, int place) throws IOException {
    return switch (command) {
      case Append append -> append(append, entry);
      case CreatePartition create -> create(create, 0, entry.index() << ORDINAL_BITS | place);
      case RestorePartition restore ->
          create(restore.creation(), restore.firstOffset(), entry.index() << ORDINAL_BITS | place);
      case AppendAt append -> appendAt(append, entry);
      case RestoreIds restore -> restoreIds(restore, entry);
      case OfQueue queue -> changeQueue(queue);
      case OfTransaction change -> transactions.apply(change, entry);
      case AlterPartition alter -> alter(alter);
      case DropPartition drop ->
          drop(partitions.remove(new PartitionId(drop.topicId(), drop.partition())));
      case TrimFront trim -> trim(trim);
      case Compact compact -> compact(compact);
      case ExpireProducers expire -> producers.expire(expire);
      case ShortenProducers shorten -> producers.shorten(shorten);
      case ForgetKafkaProducers forget -> producers.forget(forget);
      case SplitGroup split -> split(split, entry);
      case DropSeeds drop -> drop.size() == seeds.size() ? dropSeeds() : CommandResult.DONE;
    };
  }

  void endTransaction(UUID topicId, int partition, EndTransaction end) {
    PartitionReplica replica = find(topicId, partition);
    if (replica != null) {
      replica.log().transactions().end(end.producerId(), end.commits(), replica.endOffset());
      listener.appended(topicId, partition, replica.endOffset());
    }
  }

  private CommandResult changeQueue(OfQueue command) throws IOException {
    PartitionReplica replica = find(command.topicId(), command.partition());
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    QueueKey key = new QueueKey(command.topicId(), command.partition(), command.source());
    QueueCommand change = QueueCommand.read(command.change());
    var result = queues.table().apply(key, change, replica.startOffset(), replica.stableOffset());
    if (change instanceof QueueCommand.Open) {
      listener.appended(key.topicId(), key.partition(), replica.endOffset());
    }
    listener.queueChanged(key.topicId(), key.partition());
    return result.<CommandResult>map(CommandResult.Worked::new).orElse(CommandResult.DONE);
  }

  private CommandResult append(Append append, Entry entry) throws IOException {
    PartitionReplica replica = find(append.topicId(), append.partition());
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    RecordBatch batch;
    try {
      batch = RecordBatch.wrap(append.batch());
    } catch (CorruptBatchException e) {
      return CommandResult.INVALID_BATCH;
    }
    CommandResult refusal = producers.refusal(replica, append.claim(), batch, entry.appendTimeMs());
    if (refusal == null
        && append.claim().orElse(null) instanceof DedupToken.OfBatch(_, long number)
        && number != 0) {
      refusal = transactions.admit(replica, batch, number);
    }
    if (refusal != null) {
      return refusal;
    }
    if (!(append.claim().orElse(null) instanceof IdDedupToken claim)) {
      return write(replica, append, batch, entry);
    }
    PartitionId partition = replica.metadata().id();
    Map<Integer, IdWindow.Remembered> known = ids.known(partition, claim);
    CommandResult.Appended appended = null;
    if (known.isEmpty()) {
      appended = write(replica, append, batch, entry);
      ids.appended(partition, claim, appended, entry.appendTimeMs());
    }
    return new CommandResult.ByIds(appended, known, ids.windowMs(partition, entry.appendTimeMs()));
  }

  private CommandResult.Appended write(
      PartitionReplica replica, Append append, RecordBatch batch, Entry entry) throws IOException {
    boolean isStamped = replica.config().stamped();
    ByteBuffer bytes =
        isStamped
            ? BatchPatch.withLogAppendTime(append.batch(), entry.appendTimeMs())
            : append.batch();
    long baseOffset = replica.log().append(bytes, (int) entry.term(), entry.appendTimeMs());
    producers.appended(replica, append.claim(), batch, baseOffset, entry.appendTimeMs());
    for (Delay delay : append.delays()) {
      queues.table().delay(append.topicId(), append.partition(), baseOffset, delay);
    }
    if (replica.topicName().equals(Names.CONSUMER_OFFSETS)) {
      applyToGroups(batch);
    }
    listener.appended(append.topicId(), append.partition(), replica.endOffset());
    return new CommandResult.Appended(
        baseOffset, isStamped ? entry.appendTimeMs() : RecordBatch.NO_LOG_APPEND_TIME);
  }

  private void applyToGroups(RecordBatch batch) throws IOException {
    List<GroupTable.KeyValue> records = new ArrayList<>(batch.recordCount());
    for (StoredRecord record : batch.records()) {
      records.add(new GroupTable.KeyValue(record.key(), record.value()));
    }
    groups.table().apply(records);
  }

  private CommandResult create(CreatePartition create, long firstOffset, long incarnation)
      throws IOException {
    PartitionId id = new PartitionId(create.topicId(), create.partition());
    if (!partitions.containsKey(id)) {
      partitions.put(id, opener.create(create, firstOffset, incarnation));
      listener.appended(create.topicId(), create.partition(), firstOffset);
    }
    return CommandResult.DONE;
  }

  /**
   * Appends a batch that the partition must have at its own offset. Only one restore writes to the
   * partition, so a partition that reaches further has this batch already.
   */
  private CommandResult appendAt(AppendAt append, Entry entry) throws IOException {
    PartitionReplica replica = find(append.topicId(), append.partition());
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    try {
      var _ = RecordBatch.wrap(append.batch());
    } catch (CorruptBatchException e) {
      return CommandResult.INVALID_BATCH;
    }
    if (replica.endOffset() < append.baseOffset()) {
      return CommandResult.offsetsMissing(replica.endOffset());
    }
    if (replica.endOffset() == append.baseOffset()) {
      replica.log().append(append.batch(), (int) entry.term(), entry.appendTimeMs());
      listener.appended(append.topicId(), append.partition(), replica.endOffset());
    }
    return new CommandResult.Appended(append.baseOffset());
  }

  private CommandResult restoreIds(RestoreIds restore, Entry entry) {
    PartitionReplica replica = find(restore.topicId(), restore.partition());
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    ids.restore(replica.metadata().id(), restore.ids(), restore.mostIds(), entry.appendTimeMs());
    return CommandResult.DONE;
  }

  private CommandResult alter(AlterPartition alter) {
    PartitionReplica replica = find(alter.topicId(), alter.partition());
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    replica.configure(alter.config());
    return CommandResult.DONE;
  }

  private CommandResult split(SplitGroup split, Entry entry) throws IOException {
    if (split.size() > seeds.size()) {
      dropSeeds(); // a split begins only after the last one is over
      SortedMap<Integer, byte[]> states = new TreeMap<>();
      for (var child : split.children().entrySet()) {
        states.put(
            child.getKey(), handOver(child.getKey(), split.size(), Set.copyOf(child.getValue())));
      }
      seeds = new SplitCheckpoints(split.size(), entry.term(), entry.index(), states);
    }
    return CommandResult.DONE;
  }

  /** Takes partitions out of service, and returns the state with which their new group begins. */
  private byte[] handOver(int child, int size, Set<PartitionId> leaving) throws IOException {
    List<StoreCheckpoint.PartitionCheckpoint> parts = new ArrayList<>();
    for (PartitionId id : leaving) {
      PartitionReplica replica = partitions.remove(id);
      if (replica != null) {
        handedOver.put(id, replica);
        replica.log().rollIfNotEmpty();
        parts.add(captureOf(replica).checkpoint());
        ids.drop(id);
        listener.dropped(id.topicId(), id.partition());
      }
    }
    var sections = mapComponents(component -> component.split(child, size, leaving));
    return new StoreCheckpoint(child, parts, producers.forgotten(), SplitCheckpoints.NONE, sections)
        .toBytes();
  }

  private CommandResult dropSeeds() throws IOException {
    seeds = seeds.dropped();
    for (PartitionReplica replica : handedOver.values()) {
      drop(replica);
    }
    handedOver.clear();
    return CommandResult.DONE;
  }

  private CommandResult drop(@Nullable PartitionReplica replica) throws IOException {
    if (replica != null) {
      replica.markDropped();
      replica.producers().release();
      replica.kafkaProducers().release();
      ids.drop(replica.metadata().id());
      components.forEach(component -> component.dropPartition(replica.metadata().id()));
      try {
        replica.log().close();
        replica.movedAside(directories.moveAside(replica.directoryName(), replica.metadata()));
      } catch (IOException e) {
        replica.stuck(e);
        throw e;
      } catch (RuntimeException | Error e) {
        replica.stuck(new IOException(e)); // or a checkpoint would wait for ever
        throw e;
      }
      doomed.add(replica.directoryName());
      listener.dropped(replica.topicId(), replica.partition());
    }
    return CommandResult.DONE;
  }

  private CommandResult trim(TrimFront trim) throws IOException {
    PartitionReplica replica = find(trim.topicId(), trim.partition());
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    PartitionLog log = replica.log();
    if (trim.newStartOffset() > log.startOffset()) {
      log.trimFront(Math.min(trim.newStartOffset(), log.endOffset()));
      components.forEach(component -> component.trim(replica.metadata().id(), log.startOffset()));
    }
    return CommandResult.DONE;
  }

  /**
   * Rewrites segments without superseded records. A damaged batch that cannot be repaired must
   * neither be left out nor kept, since the other replicas go on with the whole batch. The logs
   * would differ from then on. The replica is therefore lost, and is rebuilt from another replica's
   * checkpoint that includes this compaction. The leader read all of these batches before it
   * decided, so there is a replica to rebuild from.
   */
  private CommandResult compact(Compact compact) throws IOException {
    PartitionReplica replica = find(compact.topicId(), compact.partition());
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    try {
      return replica.config().compacted() && replica.log().compact(compact.compaction())
          ? CommandResult.DONE
          : CommandResult.NOT_COMPACTED;
    } catch (CorruptBatchException e) {
      throw PartitionOpener.lost(replica.metadata(), e.getMessage());
    }
  }

  @Override
  public Capture capture() {
    var parts = withFiles().stream().map(this::captureOf).toList();
    var tables = new StoreCapture.CapturedTables(seeds, mapComponents(StateComponent::capture));
    return new StoreCapture(group, disk, directories, parts, tables, producers.forgotten(), doomed);
  }

  private StoreCapture.PartitionCapture captureOf(PartitionReplica replica) {
    return new StoreCapture.PartitionCapture(
        replica,
        replica.config(),
        replica.log().capture(),
        replica.producers().snapshot(),
        replica.kafkaProducers().snapshot(),
        ids.snapshot(replica.metadata().id(), Long.MAX_VALUE));
  }

  private List<PartitionReplica> withFiles() {
    return Stream.concat(partitions.values().stream(), handedOver.values().stream()).toList();
  }

  @Override
  public FileCheck fileCheck(byte[] checkpoint) throws IOException {
    List<StoreCheckpoint.PartitionCheckpoint> parts =
        StoreCheckpoint.read(group, checkpoint).parts();
    return new CopiedFiles(this, disk, parts, others, directories.owned(group));
  }

  @Override
  public List<Path> ownedDirectories() throws IOException {
    List<Path> owned = new ArrayList<>();
    for (Owned directory : directories.owned(group)) {
      owned.add(directories.relativePath(directory.name()));
    }
    return owned;
  }

  @Override
  public void close() throws IOException {
    memory.close();
    for (PartitionReplica replica : withFiles()) {
      replica.log().close();
    }
  }
}
