package io.ottla.state.partition;

import io.ottla.state.producer.KafkaProducerStates;
import io.ottla.storage.log.LogCapture;
import io.ottla.storage.log.LogRepair;
import io.ottla.storage.log.LogTransactions.TransactionRange;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;

/**
 * One partition of a replica of a data group. Only the apply thread changes it; any thread may read
 * it.
 */
public final class PartitionReplica {
  private final PartitionMetadata metadata;
  private final PartitionLog log;
  private final PartitionProducers producers;
  private final KafkaProducerStates kafkaProducers;
  private volatile PartitionConfig config;
  private volatile String directoryName;
  private volatile boolean dropped;

  /**
   * The directory's last name, available once the partition is dropped and its directory is moved.
   */
  private final CompletableFuture<String> movedAside = new CompletableFuture<>();

  /**
   * True once the directory's own entry and files are durable. The checkpoint thread sets this
   * field.
   */
  private volatile boolean directoryDurable;

  /** The offset below which compaction had removed records when the configuration was last set. */
  private volatile long compactedBelow;

  PartitionReplica(
      PartitionMetadata metadata,
      PartitionLog log,
      PartitionProducers producers,
      KafkaProducerStates kafkaProducers,
      PartitionConfig config,
      String directoryName,
      boolean directoryDurable) {
    this.metadata = metadata;
    this.log = log;
    this.producers = producers;
    this.kafkaProducers = kafkaProducers;
    this.config = config;
    this.compactedBelow = compactedBelow(log);
    this.directoryName = directoryName;
    this.directoryDurable = directoryDurable;
  }

  /** Returns the id of the topic. */
  public UUID topicId() {
    return metadata.topicId();
  }

  /** Returns the name of the topic. */
  public String topicName() {
    return metadata.topicName();
  }

  /** Returns the partition's number within the topic, from 0. */
  public int partition() {
    return metadata.partition();
  }

  /** Returns the partition's configuration. */
  public PartitionConfig config() {
    return config;
  }

  /** Returns the partition's first offset. */
  public long startOffset() {
    return log.startOffset();
  }

  /** Returns the offset that the partition's next record gets. */
  public long endOffset() {
    return log.endOffset();
  }

  /**
   * Returns the offset below which compaction has removed records, or may do so; 0 if there is
   * none.
   */
  long compactableBelow() {
    return config.compacted() ? log.activeSegmentBaseOffset() : compactedBelow;
  }

  /** Returns the offset behind the last compacted segment, which is never the active one. */
  private static long compactedBelow(PartitionLog log) {
    List<SegmentSummary> segments = log.segments();
    for (int i = segments.size() - 1; i > 0; i--) {
      if (segments.get(i - 1).compactions() > 0) {
        return segments.get(i).baseOffset();
      }
    }
    return 0;
  }

  /** Returns the total size of the partition's segments, in bytes. */
  public long sizeBytes() {
    return log.sizeBytes();
  }

  /**
   * Returns the partition's segments in the order of their offsets. The last one is the active one.
   */
  public List<SegmentSummary> segments() {
    return log.segments();
  }

  /** Returns the repair of the partition's log, which finds and repairs damage. */
  public LogRepair repair() {
    return log.repair();
  }

  /** Returns the offset of the first open transaction, or else the end. */
  public long stableOffset() {
    return log.lastStableOffset();
  }

  /**
   * Reads batches, also behind the stable end, as if these transactions were aborted and all other
   * open ones committed.
   */
  public Optional<ByteBuffer> readWithout(
      List<TransactionRange> undecided, long offset, int maxBytes) throws IOException {
    Predicate<RecordBatch> isLeftOut =
        log.transactions()
            .abortedBatchPredicate()
            .or(batch -> undecided.stream().anyMatch(range -> range.contains(batch)));
    return log.read(offset, maxBytes) instanceof ReadResult.Batches(ByteBuffer bytes, _)
        ? Optional.of(BatchPatch.stripRecords(bytes, isLeftOut))
        : Optional.empty();
  }

  PartitionMetadata metadata() {
    return metadata;
  }

  PartitionLog log() {
    return log;
  }

  /** Returns what the partition remembers of HTTP producers. */
  PartitionProducers producers() {
    return producers;
  }

  /** Returns the last write of each Kafka producer that the partition remembers. */
  public List<KafkaProducerStates.LastWrite> lastWrites() {
    return kafkaProducers.lastWrites();
  }

  /** Returns what the partition remembers of Kafka producers. */
  KafkaProducerStates kafkaProducers() {
    return kafkaProducers;
  }

  String directoryName() {
    return directoryName;
  }

  boolean isDropped() {
    return dropped;
  }

  boolean isDirectoryDurable() {
    return directoryDurable;
  }

  void directoryIsDurable() {
    directoryDurable = true;
  }

  void configure(PartitionConfig next) {
    compactedBelow = compactedBelow(log);
    config = next;
    log.updateConfig(next.logConfig());
  }

  /**
   * Removes files that only older checkpoints name. Does nothing if the partition is dropped, since
   * another partition may have its directory's name by then.
   *
   * <p>A drop of this partition waits meanwhile, so this lock must be held across I/O.
   */
  synchronized void removeDoomed(LogCapture capture) throws IOException {
    if (!dropped) {
      capture.deleteObsoleteFiles();
    }
  }

  /**
   * Marks the partition as about to be dropped. If a read fails from now on, the partition is gone.
   */
  synchronized void markDropped() {
    dropped = true;
  }

  /** Records the directory's last name, after the partition was dropped. */
  void movedAside(String newDirectoryName) {
    directoryName = newDirectoryName;
    movedAside.complete(newDirectoryName);
  }

  /** Records that the directory could not be moved, which makes the broker fail. */
  void stuck(IOException failure) {
    movedAside.completeExceptionally(failure);
  }

  /**
   * Returns the last name of a dropped partition's directory. Waits until the directory is moved.
   */
  String awaitMovedAside() throws IOException {
    try {
      return movedAside.join();
    } catch (CompletionException e) {
      throw new IOException("a dropped partition's directory could not be moved", e.getCause());
    }
  }
}
