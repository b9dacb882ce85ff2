package io.ottla.storage.record;

import io.ottla.storage.record.BatchValidationResult.Invalid;
import io.ottla.storage.record.BatchValidationResult.Reason;
import io.ottla.storage.record.BatchValidationResult.Valid;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates the uncompressed records of a newly produced batch, whose offsets must be consecutive.
 * Allocates only for records with a due time. Single use; not thread-safe.
 */
final class RecordValidator extends RecordFieldReader {
  /** Marks a record without a timestamp, as in Kafka. */
  private static final long NO_TIMESTAMP = -1;

  /** The maximum number of keyless records to report. Limits the size of the error response. */
  private static final int MAX_REPORTED_RECORDS = 1_000;

  private final List<Integer> keylessIndexes = new ArrayList<>();
  private final List<Delay> delays = new ArrayList<>();
  private final long baseTimestampMs;
  private final BatchValidator.Rules rules;
  private long maxTimestampMs = NO_TIMESTAMP;
  private long eventBytes;

  /** The due time of the current record; see {@link DueTime#of}. */
  private long dueMs;

  /** Creates a validator for the uncompressed records, which must not be modified afterwards. */
  RecordValidator(ByteBuffer uncompressed, long baseTimestampMs, BatchValidator.Rules rules) {
    setInput(uncompressed);
    this.baseTimestampMs = baseTimestampMs;
    this.rules = rules;
  }

  /** Checks that the input consists of exactly {@code count} valid records. */
  BatchValidationResult validate(int count) {
    int index = 0;
    try {
      checkRecordCount(count);
      for (; index < count; index++) {
        Invalid error = validateRecord(index);
        if (error != null) {
          return error;
        }
      }
    } catch (CorruptBatchException.TooLarge e) {
      return new Invalid(Reason.TOO_LARGE, List.of(), e.getMessage());
    } catch (CorruptBatchException e) {
      return new Invalid(Reason.MALFORMED, List.of(index), e.getMessage());
    }
    if (position != end) {
      String message = end - position + " unexpected bytes after the last record";
      return new Invalid(Reason.MALFORMED, List.of(), message);
    }
    return keylessIndexes.isEmpty()
        ? new Valid(count, eventBytes, List.copyOf(delays))
        : new Invalid(Reason.KEY_MISSING, List.copyOf(keylessIndexes), "the record has no key");
  }

  /** Returns the largest timestamp of the validated records, or -1 if none has a timestamp. */
  long maxTimestampMs() {
    return maxTimestampMs;
  }

  private @Nullable Invalid validateRecord(int index) throws CorruptBatchException {
    int length = readVarint();
    if (length < 0 || length > end - position) {
      throw new CorruptBatchException("invalid record length " + length);
    }
    int recordEnd = position + length;
    readByte(); // attributes
    long timestampMs = baseTimestampMs + readVarlong();
    int offsetDelta = readVarint();
    if (offsetDelta != index) {
      throw new CorruptBatchException("invalid record offset delta " + offsetDelta);
    }
    int keyBytes = skipField();
    long recordBytes = Math.max(keyBytes, 0) + (long) Math.max(skipField(), 0) + skipHeaders();
    if (position != recordEnd) {
      throw new CorruptBatchException("the record does not match its declared length");
    }
    if (timestampMs != NO_TIMESTAMP && !rules.timestamps().contains(timestampMs)) {
      return new Invalid(
          Reason.INVALID_TIMESTAMP,
          List.of(index),
          rules.timestamps().describeViolation(timestampMs));
    }
    if (keyBytes < 0 && rules.keysRequired() && keylessIndexes.size() < MAX_REPORTED_RECORDS) {
      keylessIndexes.add(index);
    }
    if (recordBytes > rules.maxRecordBytes()) {
      return new Invalid(
          Reason.TOO_LARGE,
          List.of(index),
          "the record has %d bytes, which exceeds the limit of %d"
              .formatted(recordBytes, rules.maxRecordBytes()));
    }
    maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
    eventBytes += recordBytes;
    return dueMs == DueTime.NONE ? null : addDelay(index);
  }

  private @Nullable Invalid addDelay(int index) {
    if (dueMs == DueTime.MALFORMED) {
      return new Invalid(Reason.INVALID_DUE_TIME, List.of(index), DueTime.FORMAT_RULE);
    }
    Delay.addTo(delays, index, dueMs);
    return delays.size() <= BatchValidator.MAX_DELAYS
        ? null
        : new Invalid(
            Reason.TOO_LARGE,
            List.of(),
            "the batch has more than %d due times".formatted(BatchValidator.MAX_DELAYS));
  }

  /**
   * Skips the headers, sets {@link #dueMs}, and returns the total size of their names and values.
   */
  private long skipHeaders() throws CorruptBatchException {
    int count = checkHeaderCount();
    long headerBytes = 0;
    long totalNameBytes = 0;
    dueMs = DueTime.NONE;
    for (int i = 0; i < count; i++) {
      int nameBytes = skipHeaderName();
      boolean isDueTime = DueTime.isHeaderName(bytes, position - nameBytes, position);
      int valueBytes = Math.max(skipField(), 0);
      if (isDueTime) {
        dueMs = DueTime.parse(bytes, position - valueBytes, position);
      }
      headerBytes += nameBytes + valueBytes;
      totalNameBytes += nameBytes;
    }
    if (totalNameBytes > DecodedSize.MAX_HEADER_NAME_BYTES) {
      throw new CorruptBatchException.TooLarge(
          "the names of a record's headers have %d bytes, which exceeds the limit of %d"
              .formatted(totalNameBytes, DecodedSize.MAX_HEADER_NAME_BYTES));
    }
    return headerBytes;
  }
}
