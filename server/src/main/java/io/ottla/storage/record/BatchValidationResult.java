package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.util.List;

/** The result of validating a client's record batch with {@link BatchValidator}. */
public sealed interface BatchValidationResult {
  /**
   * The input is a single batch that every reader can decode.
   *
   * @param recordCount the number of records, at least 1
   * @param eventBytes the total uncompressed size of all keys, values and headers
   * @param delays the records that have a due time, in record order
   */
  record Valid(int recordCount, long eventBytes, List<Delay> delays)
      implements BatchValidationResult {}

  /** The input is acceptable, but {@code bytes}, a new valid batch, must be stored in its place. */
  record Rewritten(ByteBuffer bytes, Valid validation) implements BatchValidationResult {}

  /**
   * The batch must be rejected.
   *
   * @param recordIndexes the ascending indexes of invalid records: either the first invalid record,
   *     or up to 1,000 records without a key. Empty if the error is not specific to a record
   * @param message a human-readable description of the error
   */
  record Invalid(Reason reason, List<Integer> recordIndexes, String message)
      implements BatchValidationResult {}

  /** The reason for a rejection, which determines the error that the client receives. */
  enum Reason {
    /** The input is not exactly one v2 batch of well-formed records. */
    MALFORMED,
    /**
     * The checksum does not match. The batch may have been corrupted in transit, so a retry may
     * succeed.
     */
    CHECKSUM_MISMATCH,
    /** The batch, its uncompressed content or a single record exceeds a size limit. */
    TOO_LARGE,
    /** The codec is unknown, is not allowed, or cannot be loaded. */
    UNSUPPORTED_COMPRESSION,
    /** The client set the log append time flag, or a record has an invalid timestamp. */
    INVALID_TIMESTAMP,
    /** A record's due time is malformed or too far in the future. */
    INVALID_DUE_TIME,
    /** A record has no key, but keys are required. */
    KEY_MISSING,

    /** A record's value does not match the topic's schema. */
    SCHEMA_VIOLATION,

    /** The topic's schemas cannot be confirmed or parsed at present, so a retry may succeed. */
    SCHEMAS_UNAVAILABLE
  }
}
