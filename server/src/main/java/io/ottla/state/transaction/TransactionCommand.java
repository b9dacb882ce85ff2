package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.OpenTransactions.HeldOffsets;
import io.ottla.state.transaction.TransactionOutbox.OwedPart;
import io.ottla.state.transaction.TransactionOutbox.PartNumber;
import io.ottla.state.transaction.TransactionOutbox.PromisedPart;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * A change of what a data group knows of transactions. Its names are part of the format: see {@link
 * TransactionCodec}. Immutable.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
public sealed interface TransactionCommand {
  /**
   * Decides a transaction at its home, which applies its own parts and owes the others. If the
   * home's part accepts leases, they must all be held.
   *
   * @param claim the sequence by which a repetition is recognized
   */
  @JsonTypeName("Promise")
  record Promise(
      @JsonProperty("claim") Optional<SequenceDedupToken> claim,
      @JsonProperty("parts") List<PromisedPart> parts)
      implements TransactionCommand {
    public static final Promise NOTHING = new Promise(Optional.empty(), List.of());

    /** Returns one promise for both. At most one of them may have a claim. */
    public Promise and(Promise other) {
      return new Promise(
          claim.or(other::claim), Stream.concat(parts.stream(), other.parts.stream()).toList());
    }

    public int sizeBytes() {
      return parts.stream().mapToInt(PromisedPart::sizeBytes).sum();
    }
  }

  /** Applies what a home owes to this group, the oldest part first. */
  @JsonTypeName("KeepParts")
  record KeepParts(@JsonProperty("home") int home, @JsonProperty("parts") List<OwedPart> parts)
      implements TransactionCommand {}

  /** Strikes all that the home owes to a group, up to this number. */
  @JsonTypeName("PartsKept")
  record PartsKept(@JsonProperty("group") int group, @JsonProperty("upTo") PartNumber upTo)
      implements TransactionCommand {}

  /** Refuses all commits for this long, while a backup makes its cut. 0 ends the pause. */
  @JsonTypeName("PauseCommits")
  record PauseCommits(@JsonProperty("durationMs") long durationMs) implements TransactionCommand {}

  /**
   * A step of a transactional id at its home.
   *
   * @param spareId an unused producer id, after {@link TransactionResult#NEEDS_ID}
   */
  @JsonTypeName("TakeStep")
  record TakeStep(
      @JsonProperty("name") String name,
      @JsonProperty("step") TransactionStep step,
      @JsonProperty("spareId") OptionalLong spareId)
      implements TransactionCommand {}

  /** Holds commits of a consumer group back until the transaction of this number ends. */
  @JsonTypeName("HoldOffsets")
  record HoldOffsets(
      @JsonProperty("producer") ProducerKey producer,
      @JsonProperty("number") long number,
      @JsonProperty("offsets") HeldOffsets offsets)
      implements TransactionCommand {}

  /**
   * Ends the transaction of this number in a group that has joined it. It comes in a promise,
   * unless a recovery has lost that.
   */
  @JsonTypeName("EndTransaction")
  record EndTransaction(
      @JsonProperty("producerId") long producerId,
      @JsonProperty("number") long number,
      @JsonProperty("commits") boolean commits)
      implements TransactionCommand {}

  /** Forgets the transactional ids and fences that were last used before this entry time. */
  @JsonTypeName("ForgetIdle")
  record ForgetIdle(@JsonProperty("beforeMs") long beforeMs) implements TransactionCommand {}
}
