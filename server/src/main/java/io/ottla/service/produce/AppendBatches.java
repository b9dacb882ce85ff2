package io.ottla.service.produce;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.api.TopicDirectory.TopicRef;
import io.ottla.cluster.append.Accumulator;
import io.ottla.cluster.append.AccumulatorLimits;
import io.ottla.cluster.append.PartitionAppend;
import io.ottla.cluster.append.PartitionAppend.Condition;
import io.ottla.cluster.append.PendingAppend;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.produce.ProduceEvents.ProduceCounts;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.CommandResult.NotAppended;
import io.ottla.state.partition.CommandResult.Reason;
import io.ottla.state.producer.BatchSequence;
import io.ottla.state.producer.DedupToken;
import io.ottla.storage.record.BatchValidationResult;
import io.ottla.storage.record.BatchValidator;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Appends record batches that a client has built. They are stored as they came. Thread-safe.
 *
 * <p>Calls of {@link #begin} by one thread reach each partition in their order, before any of them
 * is answered. Nothing is sent again here, since that would change the order.
 */
public final class AppendBatches {
  private static final Condition NO_CONDITION = new Condition.None();

  private final TopicDirectory directory;
  private final ProduceCounts counts;

  /**
   * Creates the use case for a caller who finds topics in this directory.
   *
   * @param counts the counts that all ways of publishing share
   */
  public AppendBatches(TopicDirectory directory, ProduceCounts counts) {
    this.directory = directory;
    this.counts = counts;
  }

  /**
   * A batch for one partition. Immutable.
   *
   * @param bytes the batch, of which {@link #check} said that it is sound; nobody changes it any
   *     more
   * @param sound what the check said
   * @param isOldest see {@link DedupToken.OfBatch}, also for {@code transaction}
   */
  public record Batch(
      Topic topic,
      int partition,
      ByteBuffer bytes,
      BatchValidationResult.Valid sound,
      boolean isOldest,
      long transaction) {
    /** Creates a batch of which nobody knows whether its producer waits for an earlier one. */
    public Batch(Topic topic, int partition, ByteBuffer bytes, BatchValidationResult.Valid sound) {
      this(topic, partition, bytes, sound, false, 0);
    }

    /** Returns this batch as the oldest one that its producer waits for. */
    public Batch asOldest() {
      return new Batch(topic, partition, bytes, sound, true, transaction);
    }

    public Batch inTransaction(long number) {
      return new Batch(topic, partition, bytes, sound, isOldest, number);
    }

    public RecordBatch header() {
      try {
        return RecordBatch.wrap(bytes);
      } catch (CorruptBatchException e) {
        throw new IllegalStateException("a batch was not checked", e);
      }
    }
  }

  /**
   * Returns the sequence of a batch if it may go on from a deleted topic of the same name. Its
   * producer is then older than the deletion, and unknown to the partition.
   */
  public Optional<BatchSequence> sequenceFromDeletedTopic(ServingCluster cluster, Batch batch) {
    RecordBatch header = batch.header();
    long producerId = header.producerId();
    boolean mayGoOn =
        BatchSequence.isPresentIn(header)
            && cluster.view().mayHaveWrittenToDeletedTopic(producerId, batch.topic().name())
            && groupOf(cluster, batch)
                .localLeader()
                .filter(
                    led -> led.hasKafkaProducer(batch.topic().id(), batch.partition(), producerId))
                .isEmpty();
    return mayGoOn ? Optional.of(BatchSequence.of(header)) : Optional.empty();
  }

  /** Returns a topic that the caller may write to, or the reason why there is none. */
  public ServiceResult<Topic> topic(ServingCluster cluster, String name) {
    return directory.topic(Optional.of(cluster.name()), name).then(AppendBatches::writable);
  }

  /**
   * Returns the topic with this id that the caller may write to, or the reason why there is none.
   */
  public ServiceResult<Topic> topic(ServingCluster cluster, UUID id) {
    boolean isCurrent = cluster.canResolve(view -> view.topic(id).isPresent());
    ServiceResult<Topic> unknown =
        isCurrent
            ? ServiceResult.rejected(ErrorCode.TOPIC_NOT_FOUND, "no topic has the id " + id)
            : ServiceResult.rejected(ErrorCode.NOT_READY, "the cluster is not ready");
    return cluster
        .view()
        .topic(id)
        .map(known -> topic(cluster, known.name()))
        .orElse(unknown)
        // Another topic may have taken the name meanwhile.
        .then(found -> found.id().equals(id) ? ServiceResult.ok(found) : unknown);
  }

  private static ServiceResult<Topic> writable(TopicRef found) {
    Optional<ServiceError> refusal = EventRules.refusal(found.topic());
    return refusal.isPresent()
        ? ServiceResult.rejected(refusal.get())
        : ServiceResult.ok(found.topic());
  }

  /**
   * Checks the bytes of a batch by the rules of its topic. May correct the batch's largest time, so
   * nobody else may use the bytes yet.
   *
   * @param bytes what the client sent; null if it sent none
   * @param zstdAllowed whether the client's version of the protocol knows zstd
   */
  public BatchValidationResult check(Topic topic, @Nullable ByteBuffer bytes, boolean zstdAllowed) {
    TopicConfig config = topic.config();
    return BatchValidator.validate(
        bytes,
        new BatchValidator.Rules(
            config.compacted(),
            config.maxRecordBytes(),
            AccumulatorLimits.MAX_APPEND_BYTES,
            zstdAllowed));
  }

  /**
   * Begins to append checked batches, each for another partition. Blocks only while too much waits
   * to be appended.
   *
   * @param deadlineNanos the {@link System#nanoTime} until which the caller waits
   * @throws InterruptedException if the thread is interrupted while it waits for room; some of the
   *     batches may still be appended
   */
  public PendingBatches begin(ServingCluster cluster, List<Batch> batches, long deadlineNanos)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    List<QueuedBatches.One> all = new ArrayList<>(batches.size());
    Map<Accumulator, List<PendingAppend>> byGroup = new LinkedHashMap<>();
    for (Batch batch : batches) {
      Accumulator accumulator = groupOf(cluster, batch).accumulator();
      long producerId = batch.header().producerId();
      NotAppended refused = refusal(groupOf(cluster, batch), batch, producerId);
      PendingAppend pending = accumulator.prepare(share(batch, producerId >= 0, deadlineNanos));
      if (refused == null && !pending.isDone()) {
        byGroup.computeIfAbsent(accumulator, _ -> new ArrayList<>()).add(pending);
      }
      all.add(new QueuedBatches.One(batch, pending, refused));
    }
    for (Map.Entry<Accumulator, List<PendingAppend>> shares : byGroup.entrySet()) {
      shares.getKey().enqueueBlocking(shares.getValue(), deadlineNanos);
    }
    return new QueuedBatches(cluster, all, counts, startNanos);
  }

  private static DataGroup groupOf(ServingCluster cluster, Batch batch) {
    return cluster.dataGroup(batch.topic().groupOfPartition().get(batch.partition()));
  }

  private static PartitionAppend share(Batch batch, boolean hasClaim, long deadlineNanos) {
    return new PartitionAppend(
        batch.topic().id(),
        batch.partition(),
        new PartitionAppend.PrebuiltBatch(batch.bytes()),
        hasClaim
            ? new Condition.Deduplicated(
                new DedupToken.OfBatch(batch.isOldest(), batch.transaction()))
            : NO_CONDITION,
        deadlineNanos);
  }

  /** Returns the reason why the batch cannot be queued now, or null if it can. */
  private static @Nullable NotAppended refusal(DataGroup group, Batch batch, long producerId) {
    Optional<String> shortage = group.diskFullReason();
    if (shortage.isPresent()) {
      return new NotAppended(Reason.DISK_FULL, shortage.get());
    }
    boolean hasRoom =
        producerId < 0
            || group
                .localLeader()
                .map(
                    led ->
                        led.hasCapacityForKafka(batch.topic().id(), batch.partition(), producerId))
                .orElse(true);
    return hasRoom
        ? null
        : new NotAppended(Reason.OVERLOADED, "there is no memory for one more producer");
  }

  /** Batches that are queued or refused. Used by one thread at a time. */
  private record QueuedBatches(
      ServingCluster cluster, List<One> all, ProduceCounts counts, long startNanos)
      implements PendingBatches {

    /**
     * One of the batches.
     *
     * @param refused the reason why the batch was not queued; null if it was
     */
    private record One(Batch batch, PendingAppend pending, @Nullable NotAppended refused) {}

    @Override
    public List<CommandResult> await() {
      List<CommandResult> outcomes = new ArrayList<>(all.size());
      for (One one : all) {
        CommandResult outcome =
            one.refused() == null ? orDiskFull(one.batch(), one.pending().await()) : one.refused();
        if (outcome instanceof CommandResult.Appended) {
          BatchValidationResult.Valid sound = one.batch().sound();
          counts.traffic().add(one.batch().topic().id(), sound.recordCount(), sound.eventBytes());
        }
        outcomes.add(outcome);
      }
      counts.nanos().addSince(startNanos);
      return outcomes;
    }

    /** A leader may be missing because the disks are full. */
    private CommandResult orDiskFull(Batch batch, CommandResult outcome) {
      return outcome instanceof NotAppended(Reason reason, var _) && reason == Reason.NO_LEADER
          ? groupOf(cluster, batch)
              .diskFullReason()
              .<CommandResult>map(shortage -> new NotAppended(Reason.DISK_FULL, shortage))
              .orElse(outcome)
          : outcome;
    }
  }
}
