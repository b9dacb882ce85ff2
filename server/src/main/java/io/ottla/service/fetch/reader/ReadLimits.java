package io.ottla.service.fetch.reader;

import io.ottla.platform.memory.MemoryReservation;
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
 * @param quota is charged for the events that a filter skips
 */
public record ReadLimits(
    int maxEvents, int maxBytes, Duration maxWait, MemoryReservation memory, QuotaTracker quota) {
  /** Creates limits for a read without a filter. */
  public ReadLimits(int maxEvents, int maxBytes, Duration maxWait, MemoryReservation memory) {
    this(maxEvents, maxBytes, maxWait, memory, QuotaTracker.UNLIMITED);
  }

  /**
   * Creates limits without memory accounting, for callers that hold only one response at a time.
   */
  public ReadLimits(int maxEvents, int maxBytes, Duration maxWait) {
    this(maxEvents, maxBytes, maxWait, MemoryReservation.unbounded());
  }
}
