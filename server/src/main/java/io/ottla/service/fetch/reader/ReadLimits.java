package io.ottla.service.fetch.reader;

import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authentication.QuotaTracker;
import java.time.Duration;

/**
 * The size and time limits of one read.
 *
 * @param maxEvents the maximum number of events, from 1 to 100,000
 * @param maxBytes the maximum response size, up to 16 MiB; the first event may exceed it
 * @param maxWait the maximum time to wait for the first event
 * @param memory the reservation for the encoded response; under memory pressure, fewer events are
 *     returned
 * @param readerMemory the reservation for what the reader retains while it waits
 * @param quota is charged for the events that a filter skips
 * @param raw whether values are returned and measured as stored, without decoding them to JSON
 * @param asText whether values may be returned as escaped strings, which needs more memory
 */
public record ReadLimits(
    int maxEvents,
    int maxBytes,
    Duration maxWait,
    MemoryReservation memory,
    MemoryReservation readerMemory,
    QuotaTracker quota,
    boolean raw,
    boolean asText) {
  /** A reader of this size counts as part of its connection. */
  private static final long UNRESERVED_READER_BYTES = 6 * 1024;

  /** Creates limits for a read without a filter. */
  public ReadLimits(int maxEvents, int maxBytes, Duration maxWait, MemoryReservation memory) {
    this(
        maxEvents,
        maxBytes,
        maxWait,
        memory,
        MemoryReservation.unbounded(),
        QuotaTracker.UNLIMITED,
        false,
        false);
  }

  /**
   * Creates limits without memory accounting, for callers that hold only one response at a time.
   */
  public ReadLimits(int maxEvents, int maxBytes, Duration maxWait) {
    this(maxEvents, maxBytes, maxWait, MemoryReservation.unbounded());
  }

  /** Returns a copy with another maximum number of events. */
  public ReadLimits withMaxEvents(int count) {
    return new ReadLimits(count, maxBytes, maxWait, memory, readerMemory, quota, raw, asText);
  }

  /** Returns a copy for a read that does or does not return the stored bytes. */
  public ReadLimits withRaw(boolean isRaw) {
    return new ReadLimits(maxEvents, maxBytes, maxWait, memory, readerMemory, quota, isRaw, asText);
  }

  /**
   * Reserves memory for a reader's filter and positions until its request ends. Idempotent.
   *
   * @throws ServiceException {@code OVERLOADED} if there is not enough
   */
  public void reserveReaderMemory(long bytes) {
    if (!readerMemory.tryEnsureLongLived(bytes - UNRESERVED_READER_BYTES)) {
      throw ServiceError.of(
              ErrorCode.OVERLOADED,
              "the memory for the filters and positions of waiting readers is exhausted")
          .retrySoon()
          .exception();
    }
  }
}
