package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.security.authorization.Owner;
import io.ottla.state.producer.IdHash;
import java.util.Optional;

/**
 * The record of a committed HTTP transaction, by which its coordinator recognizes a retry.
 * Immutable.
 *
 * @param owner the principal that committed the transaction; only it can match the receipt
 * @param idHash 64 bits of the SHA-256 hash of the identifier
 * @param checksum the checksum of the transaction's input and events
 * @param minWindowMs the time for which the receipt is never evicted; 0 if it may be at any time
 * @param lookup present for a key that belongs in the id log. Requires feature level 2
 */
public record CommitReceipt(
    @JsonProperty("owner") Owner owner,
    @JsonProperty("type") ReceiptType type,
    @JsonProperty("id_hash") long idHash,
    @JsonProperty("checksum") long checksum,
    @JsonProperty("min_window_ms") long minWindowMs,
    @JsonProperty("lookup") @JsonInclude(Include.NON_ABSENT) Optional<KeyLookup> lookup) {

  /** An upper bound on the size of a receipt as JSON. */
  static final int MAX_ENCODED_BYTES = 2 * Owner.MAX_CHARS + 320;

  /** Creates a receipt that is kept on the heap. */
  public CommitReceipt(
      Owner owner, ReceiptType type, long idHash, long checksum, long minWindowMs) {
    this(owner, type, idHash, checksum, minWindowMs, Optional.empty());
  }

  /**
   * What the coordinator's leader found of a key in its id log, which replicas never read.
   *
   * @param hash with {@code hashExtension}, the {@link IdHash} of the owner and the key
   * @param checkedCount the number of records that the log had
   * @param commitNumber that of the newest transaction with the key, or 0 if there was none
   * @param checksum the checksum of that transaction
   */
  public record KeyLookup(
      @JsonProperty("hash") long hash,
      @JsonProperty("hash_extension") int hashExtension,
      @JsonProperty("checked_count") long checkedCount,
      @JsonProperty("commit_number") long commitNumber,
      @JsonProperty("checksum") long checksum) {
    /** Returns a copy with another transaction, if that is newer. */
    public KeyLookup orNewer(long otherNumber, long otherChecksum) {
      return otherNumber > commitNumber
          ? new KeyLookup(hash, hashExtension, checkedCount, otherNumber, otherChecksum)
          : this;
    }
  }

  /** What identifies the transaction. */
  public enum ReceiptType {
    /** An idempotency key. A transaction with a known key does not commit. */
    @JsonProperty("key")
    KEY,

    /**
     * The cursor or leases together with the events. Such a receipt never prevents a commit. It
     * shows whether input that can no longer be committed was committed by the same transaction.
     */
    @JsonProperty("input")
    INPUT
  }
}
