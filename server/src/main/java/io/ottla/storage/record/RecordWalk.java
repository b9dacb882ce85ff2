package io.ottla.storage.record;

import io.ottla.storage.record.BatchValidationResult.Fault;
import io.ottla.storage.record.BatchValidationResult.Refused;
import io.ottla.storage.record.BatchValidationResult.Sound;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks the decompressed records of one new batch, whose offsets have no gaps. Makes no objects of
 * records. Has one owner and is used once.
 */
final class RecordWalk extends RecordBytes {
  /** The time of a record without one, as in Kafka. */
  private static final long NO_TIMESTAMP = -1;

  /** The most records without a key that are named. Clients may send the others again. */
  private static final int MOST_NAMED = 1_000;

  private final List<Integer> keyless = new ArrayList<>();
  private final long baseTimestampMs;
  private final BatchValidator.Rules rules;
  private long maxTimestampMs = NO_TIMESTAMP;
  private long eventBytes;

  /**
   * @param plain the decompressed records, which nobody may change
   */
  RecordWalk(ByteBuffer plain, long baseTimestampMs, BatchValidator.Rules rules) {
    super(plain);
    this.baseTimestampMs = baseTimestampMs;
    this.rules = rules;
  }

  /** Checks that there are exactly {@code count} records, which fill the bytes. */
  BatchValidationResult check(int count) {
    int index = 0;
    try {
      requireRoomFor(count);
      for (; index < count; index++) {
        Refused refused = record(index);
        if (refused != null) {
          return refused;
        }
      }
    } catch (CorruptBatchException e) {
      return new Refused(Fault.MALFORMED, List.of(index), e.getMessage());
    }
    if (at != end) {
      String detail = end - at + " bytes behind the last record";
      return new Refused(Fault.MALFORMED, List.of(), detail);
    }
    return keyless.isEmpty()
        ? new Sound(count, eventBytes)
        : new Refused(Fault.KEY_MISSING, List.copyOf(keyless), "the record has no key");
  }

  /** The largest time of the records; -1 if none has a time. */
  long maxTimestampMs() {
    return maxTimestampMs;
  }

  private @Nullable Refused record(int index) throws CorruptBatchException {
    int length = varint();
    if (length < 0 || length > end - at) {
      throw new CorruptBatchException("the record has length " + length);
    }
    int recordEnd = at + length;
    nextByte();
    long timestampMs = baseTimestampMs + varlong();
    int offsetDelta = varint();
    if (offsetDelta != index) {
      throw new CorruptBatchException("the record has offset delta " + offsetDelta);
    }
    int keyBytes = skipField();
    long recordBytes = Math.max(keyBytes, 0) + (long) Math.max(skipField(), 0) + skipHeaders();
    if (at != recordEnd) {
      throw new CorruptBatchException("the record does not fill its length");
    }
    if (timestampMs < NO_TIMESTAMP) {
      return new Refused(Fault.WRONG_TIME, List.of(index), "the record has time " + timestampMs);
    }
    if (keyBytes < 0 && rules.keysRequired() && keyless.size() < MOST_NAMED) {
      keyless.add(index);
    }
    if (recordBytes > rules.maxRecordBytes()) {
      return new Refused(
          Fault.TOO_LARGE,
          List.of(index),
          "the record has %d bytes, at most %d are taken"
              .formatted(recordBytes, rules.maxRecordBytes()));
    }
    maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
    eventBytes += recordBytes;
    return null;
  }

  /** Goes behind a key or a value. Returns its size; a negative one stands for null. */
  private int skipField() throws CorruptBatchException {
    int length = varint();
    if (length > end - at) {
      throw new CorruptBatchException("a field of %d bytes is too long".formatted(length));
    }
    at += Math.max(length, 0);
    return length;
  }

  /** Goes behind the headers. Returns the size of their names and values. */
  private long skipHeaders() throws CorruptBatchException {
    int count = varint();
    if (count < 0 || count > end - at) {
      throw new CorruptBatchException(count + " headers");
    }
    long headerBytes = 0;
    for (int i = 0; i < count; i++) {
      int nameBytes = skipField();
      if (nameBytes < 0) {
        throw new CorruptBatchException("a header without a name");
      }
      headerBytes += nameBytes + Math.max(skipField(), 0);
    }
    return headerBytes;
  }
}
