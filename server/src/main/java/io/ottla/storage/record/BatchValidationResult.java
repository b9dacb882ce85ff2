package io.ottla.storage.record;

import java.util.List;

/** The result of {@link BatchValidator} for the bytes that a client sent as a record batch. */
public sealed interface BatchValidationResult {
  /**
   * The bytes are one batch that every reader can decode.
   *
   * @param recordCount the number of records, at least 1
   * @param eventBytes the total size of all keys, values and headers, uncompressed
   */
  record Sound(int recordCount, long eventBytes) implements BatchValidationResult {}

  /**
   * The batch may not be stored.
   *
   * @param recordIndexes the positions of bad records in their batch, in order: the first one, or
   *     the first thousand without a key. Empty if the fault is not one of a record
   * @param detail what is wrong, for people
   */
  record Refused(Fault fault, List<Integer> recordIndexes, String detail)
      implements BatchValidationResult {}

  /** The kinds of faults. Clients react to each in another way. */
  enum Fault {
    /** The bytes are not exactly one batch of version 2 with well-formed records. */
    MALFORMED,
    /** The checksum does not fit. The bytes may have changed on their way, so a retry may help. */
    WRONG_CHECKSUM,
    /** The batch, one of its records, or its uncompressed records are too large. */
    TOO_LARGE,
    /** The rules do not allow the codec, or it is unknown or cannot be loaded. */
    COMPRESSION_REFUSED,
    /** The batch has the time of its appending, or a record has an impossible time. */
    WRONG_TIME,
    /** A record has no key, and the rules require one. */
    KEY_MISSING
  }
}
