package io.ottla.broker.store;

import io.ottla.broker.sequence.BatchSequence;
import io.ottla.broker.sequence.Claim;
import io.ottla.broker.sequence.ForgottenProducers;
import io.ottla.broker.sequence.IdClaim;
import io.ottla.broker.sequence.ProducerClaim;
import io.ottla.broker.sequence.ProducerClaim.ProducerKey;
import io.ottla.broker.sequence.ProducerMemory;
import io.ottla.broker.sequence.SequenceVerdict;
import io.ottla.broker.store.DataCommand.ExpireProducers;
import io.ottla.broker.store.DataCommand.ForgetKafkaProducers;
import io.ottla.broker.store.DataCommand.ShortenProducers;
import io.ottla.broker.transaction.TransactionVerdict;
import io.ottla.log.batch.RecordBatch;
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
  @Nullable Outcome refusal(
      PartitionReplica replica, Optional<Claim> claim, RecordBatch batch, long nowMs) {
    return switch (claim.orElse(null)) {
      case null -> null;
      case IdClaim ids -> ids.events().size() == batch.recordCount() ? null : Outcome.INVALID_BATCH;
      case ProducerClaim ofRequest ->
          forgotten.http().contains(ofRequest.producer().producerId())
              ? Outcome.PRODUCER_EXPIRED
              : replica.producers().refusal(ofRequest, nowMs);
      case Claim.OfBatch(boolean isOldest, _) ->
          BatchSequence.isIn(batch)
              ? refusal(replica, BatchSequence.of(batch), isOldest)
              : Outcome.INVALID_BATCH;
    };
  }

  private @Nullable Outcome refusal(
      PartitionReplica replica, BatchSequence sequence, boolean isOldest) {
    return switch (replica.kafkaProducers().judge(sequence, isOldest, forgotten.kafka())) {
      case SequenceVerdict.Next() -> null;
      case SequenceVerdict.Repeated(long baseOffset) -> new Outcome.Repeated(baseOffset);
      case SequenceVerdict.AppendedBefore() -> Outcome.APPENDED_BEFORE;
      case SequenceVerdict.Gap() -> Outcome.SEQUENCE_GAP;
      case SequenceVerdict.Fenced() -> Outcome.PRODUCER_FENCED;
      case SequenceVerdict.Forgotten() -> Outcome.PRODUCER_EXPIRED;
    };
  }

  /** Records that a batch was appended, which had no {@link #refusal}. */
  void appended(
      PartitionReplica replica,
      Optional<Claim> claim,
      RecordBatch batch,
      long baseOffset,
      long nowMs) {
    switch (claim.orElse(null)) {
      case null -> {}
      case IdClaim _ -> {} // StoreIds remembers them

      case ProducerClaim ofRequest ->
          replica
              .producers()
              .appended(
                  replica.config().stamped() ? ofRequest.at(nowMs) : ofRequest,
                  baseOffset,
                  batch.recordCount(),
                  nowMs);
      case Claim.OfBatch _ ->
          replica.kafkaProducers().appended(BatchSequence.of(batch), baseOffset, nowMs);
    }
  }

  synchronized TransactionVerdict judgePromise(ProducerClaim claim) {
    return forgotten.http().contains(claim.producer().producerId())
        ? TransactionVerdict.SEQUENCE_TOO_OLD
        : promised.judgeWhole(claim);
  }

  boolean hasPromised(ProducerKey producer) {
    return promised.knows(producer);
  }

  synchronized void promised(ProducerClaim claim, long nowMs) {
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

  synchronized Outcome expire(ExpireProducers expire) {
    promised.forget(expire.producerIds());
    for (PartitionReplica replica : partitions) {
      replica.producers().forget(expire.producerIds());
    }
    expire.producerIds().forEach(forgotten.http()::add);
    return Outcome.DONE;
  }

  synchronized Outcome shorten(ShortenProducers shorten) {
    promised.shorten(shorten.usedBeforeMs(), shorten.keep());
    for (PartitionReplica replica : partitions) {
      replica.producers().shorten(shorten.usedBeforeMs(), shorten.keep());
    }
    return Outcome.DONE;
  }

  Outcome forget(ForgetKafkaProducers forget) {
    for (PartitionReplica replica : partitions) {
      forgotten.addKafka(replica.kafkaProducers().forgetIdle(forget.idleBeforeMs()));
    }
    return Outcome.DONE;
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
