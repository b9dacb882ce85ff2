package io.ottla.state.datagroup;

import io.ottla.platform.time.ClockReading;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.DataCommand.EvictSequences;
import io.ottla.state.datagroup.DataCommand.ExpireIdleProducers;
import io.ottla.state.datagroup.DataCommand.ExpireProducers;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateUsage;
import io.ottla.state.limit.UsageCounter;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.producer.BatchSequence;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.ExpiredProducerIds;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.KafkaProducerStates;
import io.ottla.state.producer.SequenceCheckResult;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.storage.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Validates dedup tokens against the producer state of a data group's partitions, and maintains
 * that state. Results depend only on the applied entries, so they are identical on all replicas.
 *
 * <p>Confined to the group's apply thread, except that any thread may call {@link
 * #checkTransaction}, {@link #checkTransactionLimit}, {@link #reportUsage}, {@link #usage}, {@link
 * #ids}, {@link #lastUsedMs}, {@link #unregisteredLastUsedMs} and {@link #wouldEvict}.
 */
final class DataGroupProducers {
  private static final CommandResult SEQUENCE_UNKNOWN =
      new CommandResult.NotAppended(
          CommandResult.Reason.OVERLOADED,
          "the producer's sequence state was evicted: retry from the oldest unacknowledged batch");

  private final Collection<PartitionReplica> partitions;
  private final DataGroupLimits limits;
  private final UsageCounter httpUsage = new UsageCounter(StateKind.HTTP_PRODUCER_STATE);
  private final UsageCounter kafkaUsage = new UsageCounter(StateKind.KAFKA_PRODUCER_STATE);
  private ExpiredProducerIds expired = new ExpiredProducerIds();

  /**
   * The sequence numbers of the HTTP transactions that this group has committed as coordinator.
   * Changes to them and to the expired HTTP producers are guarded by {@code this}.
   */
  private volatile PartitionProducers transactionSequences;

  /**
   * Creates an instance without any producer state.
   *
   * @param partitions a live view of the group's partitions
   */
  DataGroupProducers(Collection<PartitionReplica> partitions, DataGroupLimits limits) {
    this.limits = limits;
    this.transactionSequences =
        new PartitionProducers(PartitionProducers.Snapshot.EMPTY, httpUsage);
    this.partitions = partitions;
  }

  /** Creates a partition's HTTP producer state, which counts against this group's limit. */
  PartitionProducers open(PartitionProducers.Snapshot snapshot) {
    return new PartitionProducers(snapshot, httpUsage);
  }

  /** Creates a partition's Kafka producer state, which counts against this group's limit. */
  KafkaProducerStates open(KafkaProducerStates.Snapshot snapshot) {
    return new KafkaProducerStates(snapshot, kafkaUsage);
  }

  void reportUsage(UsageReport report) {
    httpUsage.reportTo(report);
    kafkaUsage.reportTo(report);
  }

  StateUsage usage(StateKind kind) {
    UsageReport report = new UsageReport();
    reportUsage(report);
    return report.summarize(StateKind.Scope.DATA_GROUP, limits.get()).stream()
        .filter(usage -> usage.kind() == kind)
        .findAny()
        .orElseThrow();
  }

  /** Restores the expired producers from a checkpoint. */
  void restore(ExpiredProducerIds saved) {
    expired = saved;
  }

  /** Returns a copy of the expired producers. */
  ExpiredProducerIds expired() {
    return expired.copy();
  }

  long expiredHeapBytes() {
    return expired.http().heapBytes() + expired.kafka().heapBytes();
  }

  /**
   * Validates a batch against its dedup token.
   *
   * @param fence the partition's {@linkplain PartitionCountFences fence}
   * @param nowMs the append time of the entry
   * @return empty if the batch may be appended, otherwise the result to return instead
   */
  Optional<CommandResult> checkAppend(
      PartitionReplica replica,
      Optional<DedupToken> token,
      RecordBatch batch,
      int fence,
      long nowMs) {
    return switch (token.orElse(null)) {
      case null -> Optional.empty();
      case IdDedupToken idToken ->
          idToken.events().size() == batch.recordCount()
              ? Optional.empty()
              : Optional.of(CommandResult.INVALID_BATCH);
      case SequenceDedupToken sequenceToken ->
          expired.http().contains(sequenceToken.producer().producerId())
              ? Optional.of(CommandResult.PRODUCER_EXPIRED)
              : replica
                  .producers()
                  .checkAppend(sequenceToken, nowMs)
                  .or(() -> checkFence(sequenceToken, fence));
      case DedupToken.OfBatch batchToken ->
          BatchSequence.isPresentIn(batch)
              ? checkAppend(replica, BatchSequence.of(batch), batchToken)
              : Optional.of(CommandResult.INVALID_BATCH);
    };
  }

  private static Optional<CommandResult> checkFence(SequenceDedupToken token, int fence) {
    return token.partitioning().isFencedBy(fence)
        ? Optional.of(CommandResult.STALE_PARTITION_COUNT)
        : Optional.empty();
  }

  private Optional<CommandResult> checkAppend(
      PartitionReplica replica, BatchSequence sequence, DedupToken.OfBatch token) {
    boolean isOldest = token.isOldest();
    if (token.transactionNumber() != 0
        && !replica.kafkaProducers().contains(sequence.producerId())
        && !replica.log().transactions().isOpen(sequence.producerId())) {
      // The first batch of a transaction cannot be a duplicate, so the sequence may resume there.
      return isOldest || sequence.first() == 0 ? Optional.empty() : Optional.of(SEQUENCE_UNKNOWN);
    }
    return switch (replica.kafkaProducers().checkSequence(sequence, isOldest, expired.kafka())) {
      case SequenceCheckResult.InOrder() -> Optional.empty();
      case SequenceCheckResult.Duplicate(long baseOffset) ->
          Optional.of(new CommandResult.Duplicate(baseOffset));
      case SequenceCheckResult.OldDuplicate() -> Optional.of(CommandResult.APPENDED_BEFORE);
      case SequenceCheckResult.Gap() -> Optional.of(CommandResult.SEQUENCE_GAP);
      case SequenceCheckResult.Fenced() -> Optional.of(CommandResult.PRODUCER_FENCED);
      case SequenceCheckResult.Expired() -> Optional.of(CommandResult.PRODUCER_EXPIRED);
    };
  }

  /** Checks that there is space for the producer of a batch that passed {@link #checkAppend}. */
  Optional<LimitExceeded> checkLimit(
      PartitionReplica replica, DedupToken token, RecordBatch batch) {
    return switch (token) {
      case IdDedupToken _ -> Optional.empty();
      case SequenceDedupToken sequence -> replica.producers().checkLimit(sequence, limits.get());
      case DedupToken.OfBatch ofBatch ->
          replica.kafkaProducers().checkLimit(batch.producerId(), ofBatch.owner(), limits.get());
    };
  }

  /** Records the append of a batch that passed {@link #checkAppend}. */
  void recordAppend(
      PartitionReplica replica,
      Optional<DedupToken> token,
      RecordBatch batch,
      long baseOffset,
      ClockReading now) {
    long nowMs = now.guardedMs();
    switch (token.orElse(null)) {
      case null -> {}
      case IdDedupToken _ -> {} // recorded by EventIdTracker

      case SequenceDedupToken sequenceToken ->
          replica
              .producers()
              .recordAppend(
                  replica.config().usesLogAppendTime()
                      ? sequenceToken.withTimestamp(now.wallMs())
                      : sequenceToken,
                  baseOffset,
                  batch.recordCount(),
                  nowMs,
                  limits.get());
      case DedupToken.OfBatch ofBatch ->
          replica
              .kafkaProducers()
              .recordAppend(BatchSequence.of(batch), ofBatch.owner(), baseOffset, nowMs);
    }
  }

  /**
   * Makes sure that no batch with a record at the offsets {@code [first, end)}, which are lost, is
   * reported as a duplicate.
   */
  void forgetRecordsAt(PartitionReplica replica, long first, long end) {
    replica.producers().evictSequencesAt(first, end);
    expired.addKafka(replica.kafkaProducers().forgetRecordsAt(first, end));
  }

  /** Returns the number of partitions that have sequence state for a Kafka producer. */
  int partitionCountOf(long producerId) {
    return (int)
        partitions.stream()
            .filter(replica -> replica.kafkaProducers().contains(producerId))
            .count();
  }

  /**
   * Discards a Kafka producer's sequence state in all partitions, without marking it as expired.
   */
  void removeKafkaProducer(long producerId) {
    partitions.forEach(replica -> replica.kafkaProducers().remove(producerId));
  }

  synchronized TransactionResult checkTransaction(
      SequenceDedupToken token, LongFunction<TransactionResult> checkRetry) {
    return expired.http().contains(token.producer().producerId())
        ? TransactionResult.SEQUENCE_TOO_OLD
        : transactionSequences.checkTransaction(token, checkRetry);
  }

  Optional<LimitExceeded> checkTransactionLimit(SequenceDedupToken token) {
    return transactionSequences.checkLimit(token, limits.get());
  }

  /** The commit number takes the place of the offset. */
  synchronized void recordTransaction(SequenceDedupToken token, long commitNumber, long nowMs) {
    transactionSequences.recordAppend(token, commitNumber, 1, nowMs, limits.get());
  }

  synchronized ByteBuffer saveTransactionSequences() {
    return ByteBuffer.wrap(
        PartitionProducers.Snapshot.CODEC.encode(transactionSequences.snapshot()));
  }

  void restoreTransactionSequences(ByteBuffer saved) throws IOException {
    if (saved.hasRemaining()) {
      transactionSequences =
          new PartitionProducers(PartitionProducers.Snapshot.CODEC.decode(saved), httpUsage);
    }
  }

  synchronized CommandResult expire(ExpireProducers command) {
    Set<Long> ids = Set.copyOf(command.producerIds());
    httpProducers().forEach(producers -> producers.remove(ids));
    expired.addHttp(command.producerIds());
    return CommandResult.DONE;
  }

  synchronized CommandResult evictSequences(EvictSequences command) {
    httpProducers()
        .forEach(
            producers -> producers.evictSequences(command.idleBeforeMs(), command.keepCount()));
    return CommandResult.DONE;
  }

  synchronized CommandResult expireIdle(ExpireIdleProducers command) {
    if (command.kind() == StateKind.HTTP_PRODUCER_STATE) {
      httpProducers()
          .forEach(
              producers -> producers.expireUnregistered(command.idleBeforeMs(), command.owner()));
      return CommandResult.DONE;
    }
    for (PartitionReplica replica : partitions) {
      expired.addKafka(
          replica
              .kafkaProducers()
              .expireIdle(
                  command.idleBeforeMs(), command.owner(), replica.log().transactions()::isOpen));
    }
    return CommandResult.DONE;
  }

  boolean wouldEvict(EvictSequences command) {
    return httpProducers()
        .anyMatch(producers -> producers.wouldEvict(command.idleBeforeMs(), command.keepCount()));
  }

  /** See {@link LeaderReplica#unregisteredProducersLastUsedMs}. */
  LongStream unregisteredLastUsedMs(StateKind kind, Optional<Owner> owner) {
    return kind == StateKind.HTTP_PRODUCER_STATE
        ? httpProducers().flatMapToLong(producers -> producers.unregisteredLastUsedMs(owner))
        : partitions.stream().flatMapToLong(replica -> replica.kafkaProducersLastUsedMs(owner));
  }

  /**
   * Returns the ids that the cluster has allocated to the tracked producers, possibly with
   * duplicates.
   */
  LongStream ids() {
    return Stream.concat(
            lastUsedMs().keySet().stream(),
            partitions.stream().flatMap(replica -> replica.kafkaProducers().ids()))
        .mapToLong(Long::longValue);
  }

  /** Returns the time at which each registered HTTP producer was last active, by producer id. */
  Map<Long, Long> lastUsedMs() {
    Map<Long, Long> latest = new HashMap<>();
    httpProducers().forEach(producers -> producers.collectLastUsedMs(latest));
    return latest;
  }

  /** Returns the HTTP producer state of the transaction coordinator and of each partition. */
  private Stream<PartitionProducers> httpProducers() {
    return Stream.concat(
        Stream.of(transactionSequences), partitions.stream().map(PartitionReplica::producers));
  }
}
