package io.ottla.service.fetch.reader;

import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides how many of the next records still fit into an answer, and takes the memory for their
 * text. The first record always fits if there is memory for it. One owner at a time.
 */
public final class RecordCollector {
  /** The approximate size of a record's own fields in an answer. */
  private static final int RECORD_OVERHEAD_BYTES = 64;

  /** The size of a record's text apart from the record's own bytes. It includes the topic name. */
  private static final int TEXT_OVERHEAD_BYTES = 512;

  /** The number of bytes that a control character of a string takes when it is escaped. */
  private static final int LONGEST_ESCAPE_BYTES = 6;

  private static final long LARGEST_STEP_BYTES = 256 * 1024;
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private final MemoryReservation memory;
  private int eventsLeft;
  private long takenEvents;
  private long takenBytes;
  private long bytesLeft;

  /** The memory that was taken and is not needed by a record yet. */
  private long roomBytes;

  private long stepBytes = TEXT_OVERHEAD_BYTES;
  private boolean empty = true;
  private boolean starved;
  private long untilOffset = Long.MAX_VALUE;
  private boolean reachedUntil;

  /**
   * Creates an empty collector. The first record fits whatever its size.
   *
   * @param memory the memory for the answer's text; the writer of the answer gives it back
   */
  public RecordCollector(int maxEvents, int maxBytes, MemoryReservation memory) {
    this.eventsLeft = maxEvents;
    this.bytesLeft = maxBytes;
    this.memory = memory;
  }

  /** Refuses all records from this offset on. Use it only for answers about one partition. */
  public void stopBefore(long offset) {
    untilOffset = offset;
  }

  /** Returns whether nothing more fits. */
  public boolean isFull() {
    return starved || reachedUntil || (!empty && (eventsLeft <= 0 || bytesLeft <= 0));
  }

  /**
   * Returns whether there was no memory for even one record. {@link #tryAgain} resets this state.
   */
  public boolean isStarved() {
    return starved;
  }

  /** Allows another attempt, because there may be memory by now. */
  public void tryAgain() {
    starved = false;
  }

  /** Returns whether no record was taken yet. */
  public boolean isEmpty() {
    return empty;
  }

  /** Returns the number of records that were taken. */
  long takenEvents() {
    return takenEvents;
  }

  /** Returns the size of all keys, values and headers that were taken. */
  public long takenBytes() {
    return takenBytes;
  }

  /** Returns the number of bytes that are worth reading, at least 1. */
  int wantedBytes() {
    return (int) Math.max(1, bytesLeft);
  }

  /**
   * Takes as many of the batch's records as fit, beginning at the index {@code from}.
   *
   * @return the index after the last record that was taken
   */
  int take(DecodedBatch batch, int from) {
    int to = from;
    while (to < batch.records().size() && fits(batch.records().get(to))) {
      to++;
    }
    return to;
  }

  /** Takes the record if it fits, and returns whether it did. */
  public boolean fits(StoredRecord record) {
    if (record.offset() >= untilOffset) {
      reachedUntil = true;
      return false;
    }
    long contentBytes = sizeBytes(record);
    long sizeBytes = RECORD_OVERHEAD_BYTES + contentBytes;
    if (!empty && (eventsLeft < 1 || bytesLeft < sizeBytes)) {
      eventsLeft = Math.min(eventsLeft, 0);
      bytesLeft = 0;
      return false;
    }
    if (!takeMemory(textBytes(record))) {
      starved = empty;
      bytesLeft = empty ? bytesLeft : 0;
      return false;
    }
    empty = false;
    eventsLeft--;
    bytesLeft -= sizeBytes;
    takenEvents++;
    takenBytes += contentBytes;
    return true;
  }

  /**
   * Takes the missing memory, in growing steps. Waits for memory only for the first record. Returns
   * whether there is enough.
   */
  private boolean takeMemory(long bytes) {
    if (roomBytes < bytes) {
      long missingBytes = bytes - roomBytes;
      stepBytes = Math.min(2 * stepBytes, LARGEST_STEP_BYTES);
      if (stepBytes > missingBytes && memory.tryReserve(stepBytes)) {
        roomBytes += stepBytes;
      } else if (empty ? memory.reserve(missingBytes, PATIENCE) : memory.tryReserve(missingBytes)) {
        roomBytes += missingBytes;
      } else {
        return false;
      }
    }
    roomBytes -= bytes;
    return true;
  }

  /** Returns the maximum size of the record as JSON. */
  private static long textBytes(StoredRecord record) {
    long strings = sizeBytes(record.key()) + headersBytes(record);
    long value = sizeBytes(record.value());
    return TEXT_OVERHEAD_BYTES + LONGEST_ESCAPE_BYTES * strings + value + value / 2;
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

  /** Returns the refusal for a read that found an event but no memory to answer with it. */
  public static ServiceError noMemory() {
    return ServiceError.of(
            ErrorCode.OVERLOADED,
            "too much is held for clients that do not take their answers; ask again")
        .retrySoon();
  }
}
