package io.ottla.state.partition;

import io.ottla.state.partition.DataCommand.ExpireProducers;
import io.ottla.state.partition.DataCommand.ForgetKafkaProducers;
import io.ottla.state.partition.DataCommand.ShortenProducers;
import io.ottla.state.producer.BatchSequence;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.ForgottenProducers;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.ProducerMemory;
import io.ottla.state.producer.SequenceCheckResult;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.storage.record.RecordBatch;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules by which a store appends a batch with a claim, from what its partitions remember of
 * producers. The answers depend only on the entries so far, so all replicas give the same ones.
 *
 * <p>Only the group's apply thread uses an instance, except for {@link #judgePromise}, {@link
 * #hasPromised}, {@link #ids}, {@link #lastUsedMs} and {@link #wouldForget}, which any thread may
 * call.
 */
final class StoreProducers {
  private final Collection<PartitionReplica> partitions;
  private final ProducerMemory.StoreMemory memory;
  private ForgottenProducers forgotten = new ForgottenProducers();

  /**
   * The sequences of the transactions that the group has decided. The monitor guards changes of
   * them and of the forgotten HTTP producers.
   */
  private volatile PartitionProducers promised;

  /**
   * Creates the rules of a store.
   *
   * @param partitions a live view of the store's partitions
   */
  StoreProducers(Collection<PartitionReplica> partitions, ProducerMemory.StoreMemory memory) {
    this.memory = memory;
    this.promised = new PartitionProducers(memory);
    this.partitions = partitions;
  }

  /** Takes over the forgotten producers of a checkpoint. */
  void restore(ForgottenProducers saved) {
    forgotten = saved;
  }

  /** Returns a copy of the forgotten producers as they are now. */
  ForgottenProducers forgotten() {
    return forgotten.copy();
  }

  /**
   * Returns the reason why a batch must not be appended, or null if it must be.
   *
   * @param nowMs the time of the batch's entry
   */
  @Nullable CommandResult refusal(
      PartitionReplica replica, Optional<DedupToken> claim, RecordBatch batch, long nowMs) {
    return switch (claim.orElse(null)) {
      case null -> null;
      case IdDedupToken ids ->
          ids.events().size() == batch.recordCount() ? null : CommandResult.INVALID_BATCH;
      case SequenceDedupToken ofRequest ->
          forgotten.http().contains(ofRequest.producer().producerId())
              ? CommandResult.PRODUCER_EXPIRED
              : replica.producers().refusal(ofRequest, nowMs);
      case DedupToken.OfBatch(boolean isOldest, _) ->
          BatchSequence.isIn(batch)
              ? refusal(replica, BatchSequence.of(batch), isOldest)
              : CommandResult.INVALID_BATCH;
    };
  }

  private @Nullable CommandResult refusal(
      PartitionReplica replica, BatchSequence sequence, boolean isOldest) {
    return switch (replica.kafkaProducers().judge(sequence, isOldest, forgotten.kafka())) {
      case SequenceCheckResult.Next() -> null;
      case SequenceCheckResult.Repeated(long baseOffset) -> new CommandResult.Repeated(baseOffset);
      case SequenceCheckResult.AppendedBefore() -> CommandResult.APPENDED_BEFORE;
      case SequenceCheckResult.Gap() -> CommandResult.SEQUENCE_GAP;
      case SequenceCheckResult.Fenced() -> CommandResult.PRODUCER_FENCED;
      case SequenceCheckResult.Forgotten() -> CommandResult.PRODUCER_EXPIRED;
    };
  }

  /** Records that a batch was appended, which had no {@link #refusal}. */
  void appended(
      PartitionReplica replica,
      Optional<DedupToken> claim,
      RecordBatch batch,
      long baseOffset,
      long nowMs) {
    switch (claim.orElse(null)) {
      case null -> {}
      case IdDedupToken _ -> {} // StoreIds remembers them

      case SequenceDedupToken ofRequest ->
          replica
              .producers()
              .appended(
                  replica.config().stamped() ? ofRequest.at(nowMs) : ofRequest,
                  baseOffset,
                  batch.recordCount(),
                  nowMs);
      case DedupToken.OfBatch _ ->
          replica.kafkaProducers().appended(BatchSequence.of(batch), baseOffset, nowMs);
    }
  }

  synchronized TransactionResult judgePromise(SequenceDedupToken claim) {
    return forgotten.http().contains(claim.producer().producerId())
        ? TransactionResult.SEQUENCE_TOO_OLD
        : promised.judgeWhole(claim);
  }

  boolean hasPromised(ProducerKey producer) {
    return promised.knows(producer);
  }

  synchronized void promised(SequenceDedupToken claim, long nowMs) {
    promised.appended(claim, 0, 1, nowMs);
  }

  synchronized ByteBuffer savePromised() {
    var bytes = new ByteArrayOutputStream();
    try {
      promised.snapshot().writeTo(new DataOutputStream(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return ByteBuffer.wrap(bytes.toByteArray());
  }

  void restorePromised(ByteBuffer saved) throws IOException {
    if (saved.hasRemaining()) {
      byte[] bytes = new byte[saved.remaining()];
      saved.get(bytes);
      promised =
          new PartitionProducers(
              PartitionProducers.Snapshot.readFrom(
                  new DataInputStream(new ByteArrayInputStream(bytes))),
              memory);
    }
  }

  synchronized CommandResult expire(ExpireProducers expire) {
    promised.forget(expire.producerIds());
    for (PartitionReplica replica : partitions) {
      replica.producers().forget(expire.producerIds());
    }
    expire.producerIds().forEach(forgotten.http()::add);
    return CommandResult.DONE;
  }

  synchronized CommandResult shorten(ShortenProducers shorten) {
    promised.shorten(shorten.usedBeforeMs(), shorten.keep());
    for (PartitionReplica replica : partitions) {
      replica.producers().shorten(shorten.usedBeforeMs(), shorten.keep());
    }
    return CommandResult.DONE;
  }

  CommandResult forget(ForgetKafkaProducers forget) {
    for (PartitionReplica replica : partitions) {
      forgotten.addKafka(replica.kafkaProducers().forgetIdle(forget.idleBeforeMs()));
    }
    return CommandResult.DONE;
  }

  boolean wouldForget(ShortenProducers shorten) {
    return promised.wouldForget(shorten.usedBeforeMs(), shorten.keep())
        || partitions.stream()
            .anyMatch(
                replica -> replica.producers().wouldForget(shorten.usedBeforeMs(), shorten.keep()));
  }

  boolean wouldForget(ForgetKafkaProducers forget) {
    return partitions.stream()
        .anyMatch(replica -> replica.kafkaProducers().hasIdle(forget.idleBeforeMs()));
  }

  /** Returns the ids of all remembered producers. */
  LongStream ids() {
    return Stream.concat(
            lastUsedMs().keySet().stream(),
            partitions.stream().flatMap(replica -> replica.kafkaProducers().ids()))
        .mapToLong(Long::longValue);
  }

  /** Returns the time at which each remembered HTTP producer last sent something, by its id. */
  Map<Long, Long> lastUsedMs() {
    Map<Long, Long> latest = new HashMap<>();
    promised.lastUsedMs(latest);
    for (PartitionReplica replica : partitions) {
      replica.producers().lastUsedMs(latest);
    }
    return latest;
  }
}
