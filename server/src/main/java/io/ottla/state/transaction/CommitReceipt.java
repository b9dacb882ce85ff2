package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.security.authorization.Owner;

/**
 * The record of a committed HTTP transaction, by which its coordinator recognizes a retry.
 * Immutable.
 *
 * @param owner the principal that committed the transaction; only it can match the receipt
 * @param idHash 64 bits of the SHA-256 hash of the identifier
 * @param checksum the checksum of the transaction's input and events
 * @param minWindowMs the time for which the receipt is never evicted; 0 if it may be at any time
 */
public record CommitReceipt(
    @JsonProperty("owner") Owner owner,
    @JsonProperty("type") ReceiptType type,
    @JsonProperty("id_hash") long idHash,
    @JsonProperty("checksum") long checksum,
    @JsonProperty("min_window_ms") long minWindowMs) {

  /** An upper bound on the size of a receipt as JSON. */
  static final int MAX_ENCODED_BYTES = 2 * Owner.MAX_CHARS + 128;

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
