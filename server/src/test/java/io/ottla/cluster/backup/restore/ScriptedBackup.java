package io.ottla.cluster.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.Snapshot;
import io.ottla.cluster.backup.archive.SnapshotRef;
import io.ottla.cluster.backup.archive.WalObject;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.OtherReplicas;
import io.ottla.state.datagroup.PartitionDirectories;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.MetadataCodec;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionOutbox.OutboxEntry;
import io.ottla.state.transaction.TransactionOutbox.PartSequence;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.storage.bucket.Content;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;

/** A backup of data groups with one partition each, written entry by entry without Raft. */
final class ScriptedBackup {
  static final int GROUPS = 3;
  static final String TOPIC = "t";
  private static final UUID TOPIC_ID = new UUID(1, 1);

  final MemoryStore store = new MemoryStore();
  final ClusterArchive archive;
  private final List<ReplicatedState> groups = new ArrayList<>();
  private final List<SnapshotRef> snapshots = new ArrayList<>();
  private final long[] indexes;
  private final long[] archivedIndexes;
  private final int groupCount;
  private final ByteArrayOutputStream wal = new ByteArrayOutputStream();
  private long restorePoints;

  ScriptedBackup() throws IOException {
    this(GROUPS);
  }

  /** Creates the backup of a cluster, which has cells if it has more than three groups. */
  ScriptedBackup(int groupCount) throws IOException {
    this.groupCount = groupCount;
    this.indexes = new long[groupCount + 1];
    this.archivedIndexes = new long[groupCount + 1];
    var brokers =
        IntStream.rangeClosed(1, groupCount)
            .mapToObj(id -> new ClusterIdentity.BrokerIdentity(id, "host", 1, 0))
            .toList();
    var identity =
        new ClusterIdentity(
            UUID.randomUUID(),
            0,
            "c",
            "c",
            1,
            -1,
            new UUID(2, 2),
            brokers,
            0,
            groupCount > GROUPS,
            List.of(),
            Optional.empty(),
            Precedence.FIRST);
    archive = ClusterArchive.of(store, identity);
    addGroup(new MetadataStateMachine(_ -> {}));
    TopicConfig config = TopicConfig.defaults(-1);
    apply(0, MetadataCodec.encode(new MetadataCommand.InitializeCluster(identity)));
    apply(
        0,
        MetadataCodec.encode(
            new MetadataCommand.CreateTopic(
                TOPIC_ID, TOPIC, groupCount, config, 1, Precedence.FIRST)));
    Disk disk = new SimulatedDisk();
    PartitionDirectories directories = PartitionDirectories.open(disk, Path.of("/broker"));
    for (int group = 1; group <= groupCount; group++) {
      addGroup(
          new DataGroupStateMachine(
              group,
              disk,
              directories,
              new OpenFileCache(10),
              PartitionListener.NONE,
              OtherReplicas.NONE));
      var create =
          new DataCommand.CreatePartition(TOPIC_ID, TOPIC, group - 1, PartitionConfig.of(config));
      apply(group, DataEntryCodec.encode(List.of(create)));
    }
  }

  private void addGroup(ReplicatedState state) throws IOException {
    int group = groups.size();
    groups.add(state);
    state.restore(Optional.empty());
    var checkpoint =
        new Checkpoint(
            new UUID(0, group), 1, 0, List.of(), ByteBuffer.wrap(state.capture().state()));
    ObjectRef stored =
        archive.upload(ObjectKeys.newCheckpoint(group, 0, 0), Content.of(checkpoint.toBytes()));
    var snapshot = new Snapshot(checkpoint.group(), stored, List.of(), List.of());
    snapshots.add(
        new SnapshotRef(
            archive.upload(ObjectKeys.newSnapshot(group, 0, 0), Content.of(snapshot.toBytes())),
            0,
            0,
            0));
  }

  private void apply(int group, ByteBuffer payload) throws IOException {
    Entry entry = TestEntries.of(++indexes[group], 1, 1, payload);
    wal.write(WalObject.encode(group, entry));
    groups.get(group).apply(entry);
  }

  private void apply(int group, TransactionCommand command) throws IOException {
    apply(group, DataEntryCodec.encode(List.of(DataCommand.OfTransaction.of(command))));
  }

  /** Adds an entry to the WAL of the first data group, without applying it. */
  void forge(DataCommand command) throws IOException {
    wal.write(
        WalObject.encode(
            1, TestEntries.of(++indexes[1], 1, 1, DataEntryCodec.encode(List.of(command)))));
  }

  /** Adds an entry to the WAL of the metadata group, without applying it. */
  void forge(MetadataCommand command) throws IOException {
    wal.write(
        WalObject.encode(0, TestEntries.of(++indexes[0], 1, 1, MetadataCodec.encode(command))));
  }

  /** Like {@link #forge(MetadataCommand)}, but adds the entry twice with the same index. */
  void forgeTwice(MetadataCommand command) throws IOException {
    forge(command);
    indexes[0]--;
    forge(command);
  }

  /** Replaces a group's snapshot in later restore points, and returns the key of its checkpoint. */
  String forgeCheckpoint(int group, byte[] bytes) throws IOException {
    ObjectRef stored = archive.upload(ObjectKeys.newCheckpoint(group, 0, 0), Content.of(bytes));
    var snapshot = new Snapshot(new UUID(0, group), stored, List.of(), List.of());
    ObjectRef object =
        archive.upload(ObjectKeys.newSnapshot(group, 0, 0), Content.of(snapshot.toBytes()));
    snapshots.set(group, new SnapshotRef(object, 0, 0, 0));
    return stored.key();
  }

  void commit(int coordinator) throws IOException {
    commit(coordinator, "key");
  }

  /** Commits one event to each partition. All but one remain in the coordinator's outbox. */
  void commit(int coordinator, String key) throws IOException {
    List<TransactionPart> parts = new ArrayList<>();
    for (int group = 1; group <= groupCount; group++) {
      RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
      batch.append(1, StandardCharsets.UTF_8.encode(key), null, List.of());
      var append = new DataCommand.Append(TOPIC_ID, group - 1, batch.build(), Optional.empty());
      parts.add(
          new TransactionPart(
              Owner.ANONYMOUS, group, groupCount, DataEntryCodec.encode(List.of(append))));
    }
    apply(coordinator, new TransactionCommand.CommitTransaction(Optional.empty(), parts));
  }

  /** Delivers the oldest pending part, if there is one. */
  void deliver(int coordinator, int participant, boolean isAcknowledged) throws IOException {
    var stateMachine = (DataGroupStateMachine) groups.get(coordinator);
    for (OutboxEntry part :
        stateMachine.transactions().outbox().pendingFor(participant, PartSequence.NONE, 1)) {
      apply(participant, new TransactionCommand.ApplyParts(coordinator, List.of(part)));
      if (isAcknowledged) {
        apply(coordinator, new TransactionCommand.AcknowledgeParts(participant, part.sequence()));
      }
    }
  }

  /** Writes the next restore point, whose time is its number in seconds. */
  RestorePoint cut() throws IOException {
    List<WalObject.Range> ranges = new ArrayList<>();
    List<GroupCut> cuts = new ArrayList<>();
    for (int group = 0; group <= groupCount; group++) {
      if (indexes[group] > archivedIndexes[group]) {
        ranges.add(new WalObject.Range(group, archivedIndexes[group], indexes[group], 0));
      }
      archivedIndexes[group] = indexes[group];
      cuts.add(new GroupCut(group, 1, indexes[group], 0, snapshots.get(group), 0));
    }
    ObjectRef object =
        archive.upload(ObjectKeys.newWal(restorePoints), Content.of(wal.toByteArray()));
    wal.reset();
    long number = ++restorePoints;
    var restorePoint =
        new RestorePoint(
            number,
            number - 1,
            RestorePoint.Kind.CONTINUOUS,
            archive.id(),
            number == 1,
            number * 1000,
            0,
            1,
            0,
            new RestorePoint.Counters(1, 0, 0),
            cuts,
            List.of(new WalObject(object, ranges)),
            FeatureLevel.V1_0,
            /* requiresAuthentication= */ false);
    assertThat(archive.commit(restorePoint)).isTrue();
    return restorePoint;
  }
}
