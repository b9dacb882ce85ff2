package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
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
@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
public sealed interface TransactionCommand {
  /**
   * Decides a transaction at its home, which applies its own parts and owes the others. If the
   * home's part accepts leases, they must all be held.
   *
   * @param claim the sequence by which a repetition is recognized
   */
  record Promise(Optional<SequenceDedupToken> claim, List<PromisedPart> parts)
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
  record KeepParts(int home, List<OwedPart> parts) implements TransactionCommand {}

  /** Strikes all that the home owes to a group, up to this number. */
  record PartsKept(int group, PartNumber upTo) implements TransactionCommand {}

  /** Refuses all commits for this long, while a backup makes its cut. 0 ends the pause. */
  record PauseCommits(long durationMs) implements TransactionCommand {}

  /**
   * A step of a transactional id at its home.
   *
   * @param spareId an unused producer id, after {@link TransactionResult#NEEDS_ID}
   */
  record TakeStep(String name, TransactionStep step, OptionalLong spareId)
      implements TransactionCommand {}

  /** Holds commits of a consumer group back until the transaction of this number ends. */
  record HoldOffsets(ProducerKey producer, long number, HeldOffsets offsets)
      implements TransactionCommand {}

  /**
   * Ends the transaction of this number in a group that has joined it. It comes in a promise,
   * unless a recovery has lost that.
   */
  record EndTransaction(long producerId, long number, boolean commits)
      implements TransactionCommand {}

  /** Forgets the transactional ids and fences that were last used before this entry time. */
  record ForgetIdle(long beforeMs) implements TransactionCommand {}
}
