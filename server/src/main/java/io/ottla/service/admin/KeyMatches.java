package io.ottla.service.admin;

import io.ottla.cluster.api.Candidates;
import io.ottla.cluster.api.KeyIndex;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Count;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.index.IndexQuery;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.RecordScanner;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Counts the committed events of some keys, for one request and for a limited time. Not
 * thread-safe.
 */
final class KeyMatches {
  private static final Duration TIME_LIMIT = Duration.ofSeconds(5);
  private static final int READ_BYTES = 256 * 1024;

  private final Cluster cluster;
  private final Topic topic;
  private final Set<ByteBuffer> keys;
  private final long deadlineNanos = System.nanoTime() + TIME_LIMIT.toNanos();
  private long count;

  private KeyMatches(Cluster cluster, Topic topic, List<byte[]> keys) {
    this.cluster = cluster;
    this.topic = topic;
    this.keys = keys.stream().map(ByteBuffer::wrap).collect(Collectors.toSet());
  }

  /**
   * Returns the erasure of the events. Blocks, and fails with a retriable error if they cannot be
   * read.
   */
  static List<Consequence> find(Cluster cluster, Topic topic, List<byte[]> keys) {
    var matches = new KeyMatches(cluster, topic, keys);
    boolean isComplete = true;
    for (int partition = 0; partition < topic.partitions(); partition++) {
      try {
        isComplete &= matches.countIn(partition);
      } catch (IOException e) {
        throw new ServiceException(
            ErrorCode.NO_LEADER,
            "partition %d of topic %s cannot be read".formatted(partition, topic.name()));
      }
    }
    return List.of(
        matches.count == 0 && isComplete
            ? Consequence.of(
                Kind.NOTHING_MATCHES, "No event of " + topic.name() + " has one of these keys.")
            : Consequence.of(
                Kind.EVENTS_DELETED,
                new Count(matches.count, "event", isComplete),
                List.of(topic.name()),
                "This would erase %s of %s."));
  }

  /** Returns whether the whole partition was examined. */
  private boolean countIn(int partition) throws IOException {
    PartitionReader reader =
        cluster.dataGroup(topic, partition).leaderReader().orElseThrow(IOException::new);
    LogOffsets offsets = reader.offsets(topic.id(), partition).orElseThrow(IOException::new);
    boolean isIndexed = keys.size() <= IndexQuery.MAX_VALUES;
    var candidates =
        new Candidates(
            isIndexed ? cluster.keyIndex() : KeyIndex.NONE,
            new PartitionId(topic.id(), partition),
            new IndexQuery(IndexQuery.Field.KEY, isIndexed ? keys : Set.of(), false));
    long offset = offsets.logStartOffset();
    while (offset < offsets.lastStableOffset() && System.nanoTime() - deadlineNanos < 0) {
      Candidates.Range range = candidates.first(reader, offset, offsets.lastStableOffset());
      offset =
          range.isEmpty() ? range.toOffset() : countFrom(reader, partition, range.fromOffset());
    }
    return offset >= offsets.logEndOffset();
  }

  /** Examines the batches of one read, and returns the offset after them. */
  private long countFrom(PartitionReader reader, int partition, long offset) throws IOException {
    if (!(reader.read(topic.id(), partition, offset, READ_BYTES)
            instanceof PartitionRead.Batches(ByteBuffer bytes, _))
        || !bytes.hasRemaining()) {
      throw new IOException("the leader does not have offset " + offset);
    }
    long nextOffset = offset;
    for (RecordBatch batch : RecordBatches.iterate(bytes)) {
      RecordScanner records = batch.isControl() ? null : batch.tryScanner();
      while (records != null && records.next()) {
        if (records.offset() >= offset && keys.contains(records.record().key())) {
          count++;
        }
      }
      nextOffset = batch.nextOffset();
    }
    return nextOffset;
  }
}
