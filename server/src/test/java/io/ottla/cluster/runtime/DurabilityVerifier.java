package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.DurabilityHistory.Event;
import io.ottla.cluster.runtime.DurabilityHistory.Guarantees;
import io.ottla.cluster.runtime.DurabilityHistory.Vote;
import io.ottla.cluster.runtime.PowerFailureWorkload.Layout;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.StartupSimulator;
import io.ottla.replication.StartupSimulator.RecoveredReplica;
import io.ottla.replication.api.Entry;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.OtherReplicas;
import io.ottla.state.datagroup.PartitionDirectories;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Verifies the disk state of three brokers after a power failure, without running a cluster. It
 * runs startup recovery on each replica, and requires every replica that could be elected to
 * contain all acknowledged events. Not thread-safe.
 */
final class DurabilityVerifier {
  private final Path clusterDirectory;
  private final Layout layout;

  DurabilityVerifier(Path root, Layout layout) {
    this.clusterDirectory = root.resolve(PowerFailureWorkload.CLUSTER);
    this.layout = layout;
  }

  /** Asserts that all guarantees hold. Modifies the disk in the same way as a startup. */
  void verify(Disk disk, Guarantees guarantees, String context) throws IOException {
    List<RecoveredReplica> replicas =
        new StartupSimulator(disk, layout.clusterId(), layout.groups(), this::brokerDirectory)
            .start(List.of(1, 2, 3));
    for (RecoveredReplica replica : replicas) {
      verifyReplica(replica, guarantees, context);
    }
    for (var group : layout.groups()) {
      List<RecoveredReplica> intact = new ArrayList<>(replicas);
      intact.removeIf(r -> r.spec().number() != group.number() || r.loss().isPresent());
      assertThat(intact.size()).as("%s: intact replicas of %s", context, group).isGreaterThan(1);
      // A replica can be elected if its log is at least as up to date as that of one other replica.
      intact.sort(
          Comparator.comparingLong(RecoveredReplica::endTerm)
              .thenComparingLong(RecoveredReplica::endIndex)
              .reversed());
      assertLogMatching(intact, context);
      if (group.number() > 0) {
        for (int i = 0; i < intact.size(); i++) {
          verifyState(disk, intact.get(i), i < intact.size() - 1, guarantees, context);
        }
      }
    }
  }

  private Path brokerDirectory(int id) {
    return clusterDirectory.resolve("broker-" + id);
  }

  private Path journalDirectory(RecoveredReplica replica) {
    return brokerDirectory(replica.brokerId())
        .resolve("raft")
        .resolve(replica.spec().id().toString())
        .resolve("current");
  }

  private void verifyReplica(RecoveredReplica replica, Guarantees guarantees, String context) {
    Path journal = journalDirectory(replica);
    String description =
        "%s: broker %d group %d".formatted(context, replica.brokerId(), replica.spec().number());
    if (guarantees.deletedJournals().contains(journal)) {
      return;
    }
    assertThat(replica.loss()).as(description).isEmpty();
    assertThat(replica.endIndex())
        .as("%s: last index covers all fsynced entries", description)
        .isGreaterThanOrEqualTo(guarantees.syncedIndexes().getOrDefault(journal, -1L));
    Vote vote =
        guarantees
            .votes()
            .get(
                DurabilityHistory.voterKey(
                    replica.spec().id().toString(), layout.clusterId() + "-" + replica.brokerId()));
    if (vote != null) {
      assertThat(replica.term())
          .as("%s: term after vote %s", description, vote)
          .isGreaterThanOrEqualTo(vote.term());
      if (replica.term() == vote.term()) {
        assertThat(replica.votedFor())
            .as("%s: persisted vote", description)
            .isEqualTo(vote.candidate());
      }
    }
  }

  /** Asserts that entries with the same index and term are identical on all replicas. */
  private static void assertLogMatching(List<RecoveredReplica> replicas, String context) {
    Map<String, ByteBuffer> payloads = new HashMap<>();
    for (RecoveredReplica replica : replicas) {
      for (Entry entry : replica.entries()) {
        ByteBuffer previous =
            payloads.putIfAbsent(entry.term() + "/" + entry.index(), entry.payload());
        assertThat(previous == null || previous.equals(entry.payload()))
            .as("%s: entry %s of group %d differs", context, entry, replica.spec().number())
            .isTrue();
      }
    }
  }

  /** Replays the replica's entire journal, as if it had become leader and committed every entry. */
  private void verifyState(
      Disk disk, RecoveredReplica replica, boolean electable, Guarantees guarantees, String context)
      throws IOException {
    String description =
        "%s: broker %d group %d".formatted(context, replica.brokerId(), replica.spec().number());
    var stateMachine =
        new DataGroupStateMachine(
            replica.spec().number(),
            disk,
            PartitionDirectories.open(disk, brokerDirectory(replica.brokerId())),
            new OpenFileCache(50),
            PartitionListener.NONE,
            OtherReplicas.NONE);
    try {
      stateMachine.restore(replica.checkpoint());
      for (Entry entry : replica.entries()) {
        stateMachine.apply(entry);
      }
      if (electable) {
        assertContains(
            stateMachine.reader(), replica.spec().number(), guarantees.events(), description);
      }
    } catch (IOException | RuntimeException e) {
      throw new AssertionError(description, e);
    } finally {
      stateMachine.close();
    }
  }

  private void assertContains(
      PartitionReader reader, int group, List<Event> acked, String description) throws IOException {
    for (Topic topic : layout.topics()) {
      for (int partition = 0; partition < topic.partitions(); partition++) {
        if (topic.groupOfPartition().get(partition) == group) {
          int number = partition;
          List<Event> expected = new ArrayList<>(acked);
          expected.removeIf(e -> !e.topic().equals(topic.name()) || e.partition() != number);
          assertContains(reader, topic, partition, expected, description);
        }
      }
    }
  }

  /**
   * Asserts that each expected event is at its offset, unless retention or compaction may have
   * deleted it.
   */
  static void assertContains(
      PartitionReader reader, Topic topic, int partition, List<Event> expected, String description)
      throws IOException {
    Map<Long, StoredRecord> records = readAll(reader, topic, partition, expected.isEmpty());
    long startOffset =
        reader.offsets(topic.id(), partition).map(LogOffsets::logStartOffset).orElse(0L);
    Map<String, Long> latestOffsets = new HashMap<>();
    records.forEach((offset, record) -> latestOffsets.put(text(record.key()), offset));
    for (Event event : expected) {
      StoredRecord record = records.get(event.offset());
      boolean mayBeDeleted =
          switch (topic.name()) {
            case PowerFailureWorkload.RETENTION_TOPIC -> event.offset() < startOffset;
            case PowerFailureWorkload.COMPACTED_TOPIC ->
                latestOffsets.getOrDefault(event.key(), -1L) > event.offset();
            default -> false;
          };
      if (record != null) {
        assertThat(text(record.value())).as("%s: %s", description, event).isEqualTo(event.value());
      } else if (!mayBeDeleted) {
        throw new AssertionError(
            description + " is missing " + event + ", found offsets " + records.keySet());
      }
    }
  }

  private static Map<Long, StoredRecord> readAll(
      PartitionReader reader, Topic topic, int partition, boolean mayBeMissing) throws IOException {
    Map<Long, StoredRecord> records = new TreeMap<>();
    Optional<LogOffsets> range = reader.offsets(topic.id(), partition);
    if (range.isEmpty() && mayBeMissing) {
      return records;
    }
    long offset = range.map(LogOffsets::logStartOffset).orElse(0L);
    while (true) {
      if (!(reader.read(topic.id(), partition, offset, 1 << 20)
          instanceof PartitionRead.Batches batches)) {
        throw new IOException("cannot read " + topic.name() + "-" + partition + "@" + offset);
      }
      if (!batches.bytes().hasRemaining()) {
        return records;
      }
      for (RecordBatch batch : RecordBatches.iterate(batches.bytes())) {
        for (StoredRecord record : TestRecords.of(batch)) {
          records.put(record.offset(), record);
        }
        offset = batch.nextOffset();
      }
    }
  }

  private static String text(ByteBuffer bytes) {
    return bytes == null ? null : StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
  }
}
