package io.ottla.service.produce;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.cluster.serving.append.Accumulator;
import io.ottla.cluster.serving.append.AccumulatorLimits;
import io.ottla.cluster.serving.append.PartitionAppend;
import io.ottla.cluster.serving.append.PartitionAppend.Condition;
import io.ottla.cluster.serving.append.PendingAppend;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.NotAppended;
import io.ottla.state.datagroup.CommandResult.Reason;
import io.ottla.state.metadata.OwnedProducerIds;
import io.ottla.state.metadata.SchemaValidation;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.producer.BatchSequence;
import io.ottla.state.producer.DedupToken;
import io.ottla.storage.record.BatchValidationResult;
import io.ottla.storage.record.BatchValidator;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.Delay;
import io.ottla.storage.record.DueTime;
import io.ottla.storage.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Appends record batches built by a client. They are re-encoded only if a validating topic has to
 * add Protobuf's message indexes. Thread-safe.
 *
 * <p>Batches that one thread passes to {@link #begin} reach each partition in call order, even
 * while earlier ones are still in flight. This class never retries, since that could reorder
 * batches.
 */
public final class AppendBatches {
  private static final Condition NO_CONDITION = new Condition.None();

  private final TopicResolver resolver;
  private final ProduceMetrics metrics;

  /**
   * Creates the service for one principal, whose permissions are enforced by the resolver.
   *
   * @param metrics the metrics shared by all produce paths
   */
  public AppendBatches(TopicResolver resolver, ProduceMetrics metrics) {
    this.resolver = resolver;
    this.metrics = metrics;
  }

  /**
   * A validated batch for one partition. Immutable.
   *
   * @param bytes the batch, which has passed {@link #validate} and must no longer be modified
   * @param validation the validation result
   * @param isOldestInFlight whether the producer has no earlier batch in flight for this partition;
   *     see {@link DedupToken.OfBatch}
   * @param transaction the number of the batch's transaction, or 0 for none
   */
  public record Batch(
      Topic topic,
      int partition,
      ByteBuffer bytes,
      BatchValidationResult.Valid validation,
      boolean isOldestInFlight,
      long transaction) {
    /** Creates a non-transactional batch whose producer may have earlier batches in flight. */
    public Batch(
        Topic topic, int partition, ByteBuffer bytes, BatchValidationResult.Valid validation) {
      this(topic, partition, bytes, validation, false, 0);
    }

    /** Returns a copy that is marked as the producer's oldest in-flight batch. */
    public Batch asOldestInFlight() {
      return new Batch(topic, partition, bytes, validation, true, transaction);
    }

    /** Returns a copy that belongs to the given transaction. */
    public Batch inTransaction(long transactionNumber) {
      return new Batch(topic, partition, bytes, validation, isOldestInFlight, transactionNumber);
    }

    /** Returns a view of the bytes for reading the batch header. */
    public RecordBatch header() {
      return wrap(bytes);
    }
  }

  private static RecordBatch wrap(ByteBuffer bytes) {
    try {
      return RecordBatch.wrap(bytes);
    } catch (CorruptBatchException e) {
      throw new IllegalStateException("the batch was not validated", e);
    }
  }

  /**
   * Returns the batch's sequence if it may continue one for which the partition has no state. This
   * is the case if the producer predates the deletion of a topic with the same name, or is
   * transactional, because such state is evicted between transactions.
   */
  public Optional<BatchSequence> sequenceToResume(ServingCluster cluster, Batch batch) {
    RecordBatch header = batch.header();
    long producerId = header.producerId();
    boolean mayContinue =
        BatchSequence.isPresentIn(header)
            && (header.isTransactional()
                || cluster.view().mayHaveWrittenToDeletedTopic(producerId, batch.topic().name()))
            && dataGroupOf(cluster, batch)
                .localLeader()
                .filter(leader ->
                    leader.hasKafkaProducer(batch.topic().id(), batch.partition(), producerId))
                .isEmpty();
    return mayContinue ? Optional.of(BatchSequence.of(header)) : Optional.empty();
  }

  /**
   * Looks up a topic by name. Fails if it does not exist, is internal, or the principal may not
   * write to it.
   */
  public Topic writableTopic(ServingCluster cluster, String name) {
    Topic topic = resolver.topic(Optional.of(cluster.name()), name).topic();
    EventRules.validateTopic(topic);
    return topic;
  }

  /**
   * Looks up a topic by id. Fails if it does not exist, is internal, or the principal may not write
   * to it.
   */
  public Topic writableTopic(ServingCluster cluster, UUID id) {
    boolean isViewCurrent = cluster.canResolve(view -> view.topic(id).isPresent());
    Optional<Topic> topic =
        cluster.view().topic(id).map(found -> writableTopic(cluster, found.name()));
    if (topic.isPresent() && topic.get().id().equals(id)) {
      return topic.get();
    }
    throw isViewCurrent
        ? new ServiceException(ErrorCode.TOPIC_NOT_FOUND, "topic with id " + id + " does not exist")
        : cluster.staleViewError().exception();
  }

  /**
   * Returns whether the principal may send non-transactional batches with this producer id, which
   * is negative if the producer is not idempotent.
   */
  public boolean allowsProducerId(long producerId) {
    Permissions permissions = resolver.authorization().permissions();
    return producerId < 0
        || permissions.allows(Action.OPERATE)
        || OwnedProducerIds.belongsTo(producerId, permissions.owner());
  }

  /**
   * Validates a batch against the topic's configuration. May correct the batch's max timestamp in
   * place, so the caller needs exclusive access to the buffer.
   *
   * @param bytes the records sent by the client, or null if it sent none
   * @param zstdAllowed whether the client's protocol version supports zstd
   * @param budget shared by all batches of the request
   */
  public BatchValidationResult validate(
      ServingCluster cluster,
      Topic topic,
      @Nullable ByteBuffer bytes,
      boolean zstdAllowed,
      SchemaBudget budget) {
    TopicConfig config = topic.config();
    var rules =
        new BatchValidator.Rules(
            config.compacted(),
            config.maxDecompressedBytes(),
            Math.min(config.maxBatchBytes(), AccumulatorLimits.MAX_APPEND_BYTES),
            zstdAllowed,
            config.acceptedTimestamps(cluster.clock().wallClock()));
    BatchValidationResult result = BatchValidator.validate(bytes, rules);
    if (result instanceof BatchValidationResult.Valid valid && !valid.delays().isEmpty()) {
      Delay latest = Collections.max(valid.delays(), Comparator.comparingLong(Delay::dueMs));
      try {
        EventRules.validateDelay(latest.dueMs() - cluster.clock().wallMs(), DueTime.HEADER);
      } catch (ServiceException e) {
        return new BatchValidationResult.Invalid(
            BatchValidationResult.Reason.INVALID_DUE_TIME,
            List.of(latest.first()),
            e.error().detail());
      }
    }
    return result instanceof BatchValidationResult.Valid valid
            && bytes != null
            && config.schemaValidation() != SchemaValidation.OFF
        ? validateValues(new TopicRef(cluster, topic), wrap(bytes), valid, rules, budget)
        : result;
  }

  private BatchValidationResult validateValues(
      TopicRef topicRef,
      RecordBatch batch,
      BatchValidationResult.Valid valid,
      BatchValidator.Rules rules,
      SchemaBudget budget) {
    var validator =
        new ValueValidator(
            topicRef, resolver.authorization().owner(), metrics.rejections(), budget);
    try {
      return validator.validate(batch).map(bytes -> validateRewritten(bytes, rules)).orElse(valid);
    } catch (ServiceException e) {
      return toInvalid(e.error());
    }
  }

  /** A batch that has grown may exceed a limit. */
  private static BatchValidationResult validateRewritten(
      ByteBuffer bytes, BatchValidator.Rules rules) {
    BatchValidationResult result = BatchValidator.validate(bytes, rules);
    return result instanceof BatchValidationResult.Valid valid
        ? new BatchValidationResult.Rewritten(bytes, valid)
        : result;
  }

  private static BatchValidationResult toInvalid(ServiceError error) {
    List<Integer> indexes = new ArrayList<>();
    for (ErrorDetail attribute : error.attributes()) {
      if (attribute instanceof ErrorDetail.Index(int index) && !error.code().retriable()) {
        indexes.add(index);
      }
    }
    return new BatchValidationResult.Invalid(
        error.code().retriable()
            ? BatchValidationResult.Reason.SCHEMAS_UNAVAILABLE
            : BatchValidationResult.Reason.SCHEMA_VIOLATION,
        indexes,
        ServiceError.abbreviate(error.detail()));
  }

  /**
   * Starts appending validated batches, at most one per partition. Blocks only while an accumulator
   * is full.
   *
   * @param deadlineNanos the request deadline, on the {@link System#nanoTime} scale
   * @throws InterruptedException if interrupted while waiting for capacity; some of the batches may
   *     still be appended
   */
  public PendingBatches begin(ServingCluster cluster, List<Batch> batches, long deadlineNanos)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    List<QueuedBatches.QueuedBatch> entries = new ArrayList<>(batches.size());
    Map<Accumulator, List<PendingAppend>> byGroup = new LinkedHashMap<>();
    for (Batch batch : batches) {
      Accumulator accumulator = dataGroupOf(cluster, batch).accumulator();
      long producerId = batch.header().producerId();
      Optional<NotAppended> rejection = checkDiskSpace(dataGroupOf(cluster, batch));
      PendingAppend pending = accumulator.prepare(toAppend(batch, producerId >= 0, deadlineNanos));
      if (rejection.isEmpty() && !pending.isDone()) {
        byGroup.computeIfAbsent(accumulator, _ -> new ArrayList<>()).add(pending);
      }
      entries.add(new QueuedBatches.QueuedBatch(batch, pending, rejection));
    }
    for (Map.Entry<Accumulator, List<PendingAppend>> entry : byGroup.entrySet()) {
      entry.getKey().enqueueBlocking(entry.getValue(), deadlineNanos);
    }
    return new QueuedBatches(cluster, entries, metrics, startNanos);
  }

  private static DataGroup dataGroupOf(ServingCluster cluster, Batch batch) {
    return cluster.dataGroup(batch.topic().groupOfPartition().get(batch.partition()));
  }

  private PartitionAppend toAppend(Batch batch, boolean hasDedupToken, long deadlineNanos) {
    return new PartitionAppend(
        batch.topic().id(),
        batch.partition(),
        new PartitionAppend.PrebuiltBatch(batch.bytes(), batch.validation().delays()),
        hasDedupToken
            ? new Condition.Deduplicated(
                new DedupToken.OfBatch(
                    batch.isOldestInFlight(),
                    batch.transaction(),
                    resolver.authorization().owner()))
            : NO_CONDITION,
        deadlineNanos);
  }

  /** Returns the rejection if the group has no disk space, or empty if a batch can be queued. */
  private static Optional<NotAppended> checkDiskSpace(DataGroup group) {
    return group.diskFullReason().map(reason -> new NotAppended(Reason.DISK_FULL, reason));
  }

  /** The batches of one request, each either queued or rejected. Not thread-safe. */
  private record QueuedBatches(
      ServingCluster cluster, List<QueuedBatch> entries, ProduceMetrics metrics, long startNanos)
      implements PendingBatches {

    /**
     * A batch and its pending append.
     *
     * @param rejection the reason why the batch was rejected, or empty if it was queued
     */
    private record QueuedBatch(
        Batch batch, PendingAppend pending, Optional<NotAppended> rejection) {}

    @Override
    public List<CommandResult> await() {
      List<CommandResult> outcomes = new ArrayList<>(entries.size());
      for (QueuedBatch entry : entries) {
        CommandResult outcome =
            entry.rejection().isEmpty()
                ? orDiskFull(entry.batch(), entry.pending().await())
                : entry.rejection().get();
        if (outcome instanceof CommandResult.Appended) {
          BatchValidationResult.Valid validation = entry.batch().validation();
          metrics
              .traffic()
              .add(entry.batch().topic().id(), validation.recordCount(), validation.eventBytes());
        }
        outcomes.add(outcome);
      }
      metrics.latencyNanos().addSince(startNanos);
      return outcomes;
    }

    /**
     * Reports {@code DISK_FULL} instead of {@code NO_LEADER} if the disks are full, since that may
     * be why there is no leader.
     */
    private CommandResult orDiskFull(Batch batch, CommandResult outcome) {
      return outcome instanceof NotAppended(Reason reason, var _) && reason == Reason.NO_LEADER
          ? dataGroupOf(cluster, batch)
              .diskFullReason()
              .<CommandResult>map(
                  diskFullReason -> new NotAppended(Reason.DISK_FULL, diskFullReason))
              .orElse(outcome)
          : outcome;
    }
  }
}
