package io.ottla.service.fetch.reader;

import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the limits of a response as records are added, and reserves memory for their JSON
 * encoding. The first record is exempt from the size limit, but still needs memory. Not
 * thread-safe.
 */
public final class RecordCollector {
  /** Approximate per-record overhead that counts toward the response size limit. */
  private static final int RECORD_OVERHEAD_BYTES = 64;

  /** JSON size of a record excluding its key, value and headers, but including the topic name. */
  private static final int JSON_OVERHEAD_BYTES = 512;

  /** Size of an escaped control character in a JSON string. */
  private static final int MAX_ESCAPE_BYTES = 6;

  private static final long MAX_RESERVATION_STEP_BYTES = 256 * 1024;
  private static final Duration MEMORY_TIMEOUT = Duration.ofSeconds(5);

  /** The size of a filtered read, which is unrelated to that of the response. */
  private static final int SCAN_READ_BYTES = 256 * 1024;

  private final MemoryReservation memory;

  /** Null if every record is collected. */
  private @Nullable FilteredScan scan;

  private int remainingEvents;
  private long collectedEvents;
  private long collectedBytes;
  private long remainingBytes;

  /** Memory that has been reserved but not yet assigned to a record. */
  private long unusedReservedBytes;

  private long reservationStepBytes = JSON_OVERHEAD_BYTES;
  private boolean empty = true;
  private boolean memoryExhausted;
  private long endOffset = Long.MAX_VALUE;
  private boolean reachedEnd;

  /**
   * Creates an empty collector.
   *
   * @param memory the reservation for the encoded response; the response writer releases it
   */
  public RecordCollector(int maxEvents, int maxBytes, MemoryReservation memory) {
    this.remainingEvents = maxEvents;
    this.remainingBytes = maxBytes;
    this.memory = memory;
  }

  /** Creates an empty collector for the records that match the scan's filter. */
  public RecordCollector(ReadLimits limits, FilteredScan scan) {
    this(limits.maxEvents(), limits.maxBytes(), limits.memory());
    this.scan = scan.selectsAll() ? null : scan;
  }

  @Nullable FilteredScan scan() {
    return scan;
  }

  /** Excludes all records at or after this offset. Valid only for single-partition responses. */
  public void stopBefore(long offset) {
    endOffset = offset;
  }

  /** Returns whether no more records can be added. */
  public boolean isFull() {
    return memoryExhausted
        || reachedEnd
        || (scan != null && scan.isLimitReached())
        || (!empty && (remainingEvents <= 0 || remainingBytes <= 0));
  }

  /**
   * Returns whether memory could not be reserved even for the first record. Reset by {@link
   * #clearMemoryExhausted}.
   */
  public boolean isMemoryExhausted() {
    return memoryExhausted;
  }

  /** Allows another attempt to reserve memory, since some may have been released. */
  public void clearMemoryExhausted() {
    memoryExhausted = false;
  }

  /** Returns whether no record has been collected. */
  public boolean isEmpty() {
    return empty;
  }

  long collectedEvents() {
    return collectedEvents;
  }

  /** Returns the total size of the collected keys, values and headers. */
  public long collectedBytes() {
    return collectedBytes;
  }

  /** Returns the number of bytes to request in the next read, at least 1. */
  int readSizeBytes() {
    return scan == null ? (int) Math.max(1, remainingBytes) : SCAN_READ_BYTES;
  }

  /**
   * Collects as many of the batch's records as fit, starting at index {@code from}.
   *
   * @param runs receives the collected records
   * @return the index of the first record that was neither collected nor skipped by the filter
   */
  int collect(DecodedBatch batch, int from, List<RecordRun> runs) {
    if (scan != null) {
      return collectMatches(scan, batch.records(), from, runs);
    }
    int to = from;
    while (to < batch.records().size() && tryAdd(batch.records().get(to))) {
      to++;
    }
    if (to > from) {
      runs.add(new RecordRun(batch, from, to));
    }
    return to;
  }

  private int collectMatches(
      FilteredScan filter, List<StoredRecord> records, int from, List<RecordRun> runs) {
    List<StoredRecord> matches = new ArrayList<>();
    int to = from;
    for (; to < records.size() && !isFull(); to++) {
      StoredRecord record = records.get(to);
      if (record.offset() >= endOffset) {
        reachedEnd = true;
        break;
      }
      if (filter.matches(record)) {
        if (empty) {
          filter.beforeBlocking();
        }
        if (!tryAdd(record)) {
          break;
        }
        matches.add(record);
      }
    }
    if (!matches.isEmpty()) {
      runs.add(new RecordRun(DecodedBatch.copyOf(matches), 0, matches.size()));
    }
    return to;
  }

  /**
   * Counts a record toward the response if it fits, and returns whether it did. For the first
   * record, may block for up to five seconds waiting for memory.
   */
  public boolean tryAdd(StoredRecord record) {
    if (record.offset() >= endOffset) {
      reachedEnd = true;
      return false;
    }
    long contentBytes = sizeBytes(record);
    long sizeBytes = RECORD_OVERHEAD_BYTES + contentBytes;
    if (!empty && (remainingEvents < 1 || remainingBytes < sizeBytes)) {
      remainingEvents = Math.min(remainingEvents, 0);
      remainingBytes = 0;
      return false;
    }
    if (!reserveMemory(maxJsonBytes(record))) {
      memoryExhausted = empty;
      remainingBytes = empty ? remainingBytes : 0;
      return false;
    }
    empty = false;
    remainingEvents--;
    remainingBytes -= sizeBytes;
    collectedEvents++;
    collectedBytes += contentBytes;
    return true;
  }

  /**
   * Reserves memory for a record, growing the reservation in exponentially larger steps. Blocks
   * only for the first record. Returns whether it succeeded.
   */
  private boolean reserveMemory(long bytes) {
    if (unusedReservedBytes < bytes) {
      long missingBytes = bytes - unusedReservedBytes;
      reservationStepBytes = Math.min(2 * reservationStepBytes, MAX_RESERVATION_STEP_BYTES);
      if (reservationStepBytes > missingBytes && memory.tryReserve(reservationStepBytes)) {
        unusedReservedBytes += reservationStepBytes;
      } else if (empty
          ? memory.reserve(missingBytes, MEMORY_TIMEOUT)
          : memory.tryReserve(missingBytes)) {
        unusedReservedBytes += missingBytes;
      } else {
        return false;
      }
    }
    unusedReservedBytes -= bytes;
    return true;
  }

  /** Returns the maximum size of the record as JSON. */
  private static long maxJsonBytes(StoredRecord record) {
    long stringBytes = sizeBytes(record.key()) + headersBytes(record);
    long valueBytes = sizeBytes(record.value());
    return JSON_OVERHEAD_BYTES + MAX_ESCAPE_BYTES * stringBytes + valueBytes + valueBytes / 2;
  }

  /** Returns the total size of the record's key, value and headers. */
  public static long sizeBytes(StoredRecord record) {
    return sizeBytes(record.key()) + sizeBytes(record.value()) + headersBytes(record);
  }

  private static long headersBytes(StoredRecord record) {
    long bytes = 0;
    for (Header header : record.headers()) {
      bytes += header.name().length() + (header.value() == null ? 0 : header.value().length);
    }
    return bytes;
  }

  private static long sizeBytes(@Nullable ByteBuffer bytes) {
    return bytes == null ? 0 : bytes.remaining();
  }

  /**
   * Returns the retriable error for a read that found an event but could not reserve memory for the
   * response.
   */
  public static ServiceError memoryExhaustedError() {
    return ServiceError.of(
            ErrorCode.OVERLOADED, "response memory is exhausted by slow clients; retry the request")
        .retrySoon();
  }
}
