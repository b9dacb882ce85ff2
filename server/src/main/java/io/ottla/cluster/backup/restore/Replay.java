package io.ottla.cluster.backup.restore;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.DamagedArchiveException;
import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.Snapshot;
import io.ottla.cluster.backup.archive.SnapshotDownload;
import io.ottla.cluster.backup.archive.WalObject;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.Entry;
import io.ottla.state.datagroup.CheckpointedLog;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.OfflineDataGroup;
import io.ottla.state.datagroup.OtherReplicas;
import io.ottla.state.datagroup.PartitionDirectories;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupRecordJson;
import io.ottla.state.metadata.BackupDamage.OffsetRange;
import io.ottla.state.metadata.MetadataCodec;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.metadata.Names;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.queue.GiveUp;
import io.ottla.state.queue.QueueTable;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionStep;
import io.ottla.state.transaction.TransactionTable;
import io.ottla.state.transaction.TransactionalId;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.RemoteLogStore;
import java.io.EOFException;
import java.io.IOException;
import java.io.StreamCorruptedException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;

/**
 * The state machines of some groups at a restore point, outside Raft. Not thread-safe.
 *
 * <p>Invariant: the state of a group depends only on the restore point, the term and the closing
 * entries, so all nodes that replay it obtain the same replica. A <i>closing entry</i> is applied
 * after the cut. It is never in a journal.
 */
final class Replay implements AutoCloseable {
  private static final int MAX_OPEN_FILES = 256;

  /** How much WAL is applied between two checks of the memory. */
  private static final long MEMORY_CHECK_INTERVAL_BYTES = 1 << 20;

  private final RestoreChain chain;
  private final ScratchDirectory scratch;
  private final long term;
  private final ReplayMemory memory;
  private final MetadataReplay metadata;
  private final SortedMap<Integer, DataGroupStateMachine> dataGroups = new TreeMap<>();

  /** By data group, the events that its snapshot lacks because of damage. */
  private final SortedMap<Integer, List<OffsetRange>> lost = new TreeMap<>();

  private final long[] lastIndexes;
  private long uncheckedWalBytes;

  /**
   * Creates a replay without groups.
   *
   * @param scratch an unused directory, which {@link #close} deletes
   * @param term the term of the closing entries
   */
  Replay(RestoreChain chain, ScratchDirectory scratch, long term, ReplayMemory memory) {
    this.chain = chain;
    this.metadata = new MetadataReplay(chain);
    this.scratch = scratch;
    this.term = term;
    this.memory = memory;
    this.lastIndexes = chain.restorePoint().groups().stream().mapToLong(GroupCut::index).toArray();
  }

  /** Brings these groups to the cut, with the events in each group's scope. Called once. */
  void load(Set<Integer> groups, IntFunction<RestoreScope> scopes, RestoreProgress progress)
      throws IOException {
    ClusterArchive archive = chain.archive();
    long snapshotBytes = 0;
    for (int group : groups) {
      snapshotBytes +=
          new SnapshotFiles(archive, readSnapshot(group), scopes.apply(group)).sizeBytes();
    }
    long walBytes =
        chain.wal().stream()
            .flatMap(object -> object.ranges().stream())
            .filter(range -> chain.isReplayed(groups, range.group(), range.lastIndex()))
            .mapToLong(WalObject.Range::sizeBytes)
            .sum();
    scratch.requireSpaceForDownloads(snapshotBytes + walBytes);

    var downloaded = new ProgressCounter(progress, "downloading snapshots", snapshotBytes);
    var openFiles = new OpenFileCache(MAX_OPEN_FILES, RemoteLogStore.uncached(archive::open));
    for (int group : new TreeSet<>(groups)) {
      try {
        if (group == METADATA_GROUP) {
          metadata.loadSnapshot();
        } else {
          memory.enforce(() -> loadDataGroup(group, scopes.apply(group), openFiles, downloaded));
        }
      } catch (IllegalArgumentException e) {
        throw invalidState(group, e);
      }
      requireMemory();
    }
    downloaded.finish();

    var replayed = new ProgressCounter(progress, "replaying the WAL", walBytes);
    chain.replay(
        groups,
        (group, entry) -> {
          replayed.add(entry.payload().remaining());
          applyWalEntry(group, entry);
        });
    requireMemory();
    replayed.finish();
  }

  private void applyWalEntry(int group, Entry entry) throws IOException {
    try {
      if (group == METADATA_GROUP) {
        metadata.apply(entry);
      } else {
        applyToDataGroup(group, entry);
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } catch (ServiceException e) {
      throw e; // The memory limit, which is no sign of damage.
    } catch (RuntimeException e) {
      // A state machine trusts its leader, so a forged entry can break any of its invariants.
      throw invalidState(group, e);
    }
  }

  private void applyToDataGroup(int group, Entry entry) throws IOException {
    uncheckedWalBytes += entry.payload().remaining();
    memory.enforce(() -> dataGroup(group).apply(entry));
    if (uncheckedWalBytes >= MEMORY_CHECK_INTERVAL_BYTES) {
      uncheckedWalBytes = 0;
      requireMemory();
    }
  }

  private static ServiceException invalidState(int group, RuntimeException cause) {
    return new ServiceException(
        ErrorCode.DAMAGED_BACKUP,
        "the backup of group %s is invalid: %s".formatted(group, cause.getMessage()));
  }

  private void requireMemory() {
    memory.measure(dataGroups.values());
  }

  /** Snapshots are read again when needed, so that only one is in memory. */
  private Snapshot readSnapshot(int group) throws IOException {
    return chain.archive().snapshot(chain.restorePoint().groups().get(group));
  }

  private void loadDataGroup(
      int group, RestoreScope scope, OpenFileCache openFiles, ProgressCounter downloaded)
      throws IOException {
    Snapshot snapshot = readSnapshot(group);
    String key = snapshot.checkpoint().key();
    // The checkpoint, and the strings and arrays that are copied from it.
    HeapLimit.charge(2 * snapshot.checkpoint().sizeBytes());
    // Snapshots come from different brokers and times, so their directory names can collide.
    Path directory = scratch.path().resolve("group-" + group);
    Disk disk = scratch.disk();
    byte[] state = download(group, snapshot, scope, directory, downloaded);
    dataGroups.put(
        group,
        new DataGroupStateMachine(
            group,
            disk,
            PartitionDirectories.open(disk, directory),
            openFiles,
            PartitionListener.NONE,
            OtherReplicas.NONE));
    try {
      dataGroup(group).restore(Optional.of(state));
    } catch (CorruptEntryException | StreamCorruptedException | EOFException e) {
      throw new DamagedArchiveException(key, "has invalid state: " + e, e);
    }
  }

  /** Returns only the state, so that the checkpoint's copy is freed before it is decoded. */
  private byte[] download(
      int group, Snapshot snapshot, RestoreScope scope, Path directory, ProgressCounter downloaded)
      throws IOException {
    var files = new SnapshotFiles(chain.archive(), snapshot, scope);
    Checkpoint checkpoint = files.withoutReplacedFiles(chain.archive().checkpoint(snapshot));
    SnapshotDownload.writeFiles(
        chain.archive(),
        scratch.downloader(),
        snapshot,
        checkpoint,
        scratch.disk(),
        directory,
        downloaded::add);
    if (scope.equals(RestoreScope.ALL) || checkpoint.files().isEmpty()) {
      return checkpoint.stateBytes();
    }
    byte[] state =
        CheckpointedLog.replaceAll(
            group, checkpoint, log -> files.writeReplacements(log, scratch.disk(), directory));
    lost.put(group, files.lost());
    return state;
  }

  /**
   * Has the queues give up the jobs whose events are damaged. This follows the WAL, which may have
   * finished some of them.
   *
   * @param timeMs the time of the restore, in epoch milliseconds
   * @return the number of lost jobs, by the source id of each queue that has any
   */
  Map<Long, Long> giveUpLostJobs(long timeMs) throws IOException {
    Map<Long, Long> counts = new TreeMap<>();
    for (var entry : lost.entrySet()) {
      int group = entry.getKey();
      QueueTable queues = dataGroup(group).queues();
      queues.lossesBySource().forEach((id, sum) -> counts.merge(id, -sum.expired(), Long::sum));
      for (OffsetRange range : entry.getValue()) {
        var command =
            new DataCommand.OfQueue(
                new QueueTable.QueueKey(range.topicId(), range.partition(), 0),
                new GiveUp(range.firstOffset(), range.nextOffset(), timeMs));
        applyToDataGroup(group, closingEntry(group, DataEntryCodec.encode(List.of(command))));
      }
      queues.lossesBySource().forEach((id, sum) -> counts.merge(id, sum.expired(), Long::sum));
    }
    counts.values().removeIf(count -> count == 0);
    return counts;
  }

  /**
   * Aborts the open Kafka transactions, and deletes all transactional ids. Any producer may have
   * written after the cut, and could otherwise commit what is left of its transaction. A higher
   * epoch would not stop it, because it may have obtained that epoch after the cut.
   */
  void fenceTransactionalIds() throws IOException {
    for (int group : dataGroups.keySet()) {
      fenceTransactionalIds(group);
    }
  }

  private void fenceTransactionalIds(int group) throws IOException {
    TransactionTable table = dataGroup(group).transactions().table();
    for (TransactionalId id : table.all()) {
      if (id.hasOpenTransaction()) {
        var abort = new TransactionStep.ForceAbort(id.transactionNumber(), false);
        apply(group, new TransactionCommand.ApplyStep(id.name(), abort, OptionalLong.empty()));
      }
    }
    if (!table.all().isEmpty()) {
      apply(group, new TransactionCommand.DeleteIds("", true, Long.MAX_VALUE));
    }
  }

  /** Applies the records of {@link ConsumerFencing} to all consumer groups. */
  void fenceConsumers() throws IOException {
    for (int group : dataGroups.keySet()) {
      for (PartitionReplica partition : dataGroup(group).partitions()) {
        if (partition.topicName().equals(Names.CONSUMER_OFFSETS)) {
          fenceConsumers(group, partition);
        }
      }
    }
  }

  private void fenceConsumers(int group, PartitionReplica offsets) throws IOException {
    List<Group> consumerGroups =
        dataGroup(group).groups().groups().stream()
            .sorted(Comparator.comparing(Group::name))
            .toList();
    for (Group consumerGroup : consumerGroups) {
      List<GroupRecord> records = new ArrayList<>(ConsumerFencing.recordsFor(consumerGroup, term));
      records.addAll(ConsumerFencing.missingCommits(consumerGroup, guardedTimeMs()));
      for (GroupRecord record : records) {
        var batch = new RecordBatchBuilder(Compression.NONE);
        batch.append(
            chain.restorePoint().timeMs(),
            GroupRecordJson.key(record),
            GroupRecordJson.value(record).orElse(null),
            List.of());
        var append =
            new DataCommand.Append(
                offsets.topicId(), offsets.partition(), batch.build(), Optional.empty());
        List<CommandResult> results =
            dataGroup(group).apply(closingEntry(group, DataEntryCodec.encode(List.of(append))));
        if (!(results.getFirst() instanceof CommandResult.Appended)) {
          throw new IllegalStateException(
              "failed to fence group " + consumerGroup.name() + ": " + results);
        }
      }
    }
  }

  /** Applies a closing entry to a data group. */
  void apply(int group, TransactionCommand command) throws IOException {
    applyToDataGroup(
        group,
        closingEntry(group, DataEntryCodec.encode(List.of(DataCommand.OfTransaction.of(command)))));
  }

  /** Applies a closing entry with one command to a data group. */
  CommandResult apply(int group, DataCommand command) throws IOException {
    return dataGroup(group)
        .apply(closingEntry(group, DataEntryCodec.encode(List.of(command))))
        .getFirst();
  }

  /** Deletes the files of replaced segments, which no checkpoint needs here. */
  void deleteObsoleteFiles(int group) throws IOException {
    dataGroup(group).capture().obsoleteFiles().release();
  }

  /** Applies a closing entry to the metadata group. */
  MetadataResult apply(MetadataCommand command) throws IOException {
    return metadata().apply(closingEntry(METADATA_GROUP, MetadataCodec.encode(command)));
  }

  private Entry closingEntry(int group, ByteBuffer payload) {
    RestorePoint point = chain.restorePoint();
    return new Entry(++lastIndexes[group], term, point.guardedTimeMs(), point.timeMs(), payload);
  }

  /** Returns the guarded time of the restore point. */
  long guardedTimeMs() {
    return chain.restorePoint().guardedTimeMs();
  }

  long lastIndex(int group) {
    return lastIndexes[group];
  }

  MetadataStateMachine metadata() {
    return metadata.stateMachine();
  }

  DataGroupStateMachine dataGroup(int group) {
    return Objects.requireNonNull(dataGroups.get(group));
  }

  /** Returns the numbers of the open data groups, in ascending order. */
  List<Integer> dataGroupNumbers() {
    return List.copyOf(dataGroups.keySet());
  }

  /** Closes a data group. Its files exist until this replay is closed. */
  OfflineDataGroup closeDataGroup(int group) throws IOException {
    return OfflineDataGroup.close(
        scratch.disk(), group, Objects.requireNonNull(dataGroups.remove(group)));
  }

  @Override
  public void close() throws IOException {
    try {
      for (DataGroupStateMachine stateMachine : dataGroups.values()) {
        stateMachine.close();
      }
    } finally {
      scratch.disk().deleteTree(scratch.path());
    }
  }
}
