package io.ottla.service.fetch.reader;

import io.ottla.platform.memory.MemoryReservation;
import java.time.Duration;

/**
 * The limits for the size of one answer and for the wait.
 *
 * @param maxEvents the maximum number of events, 1 to 100,000
 * @param maxBytes the maximum size, up to 16 MiB; an answer may always have one event, whatever its
 *     size
 * @param maxWait the longest wait; the answer comes as soon as there is one event
 * @param memory the memory for the answer's text; while memory is short, the answer has fewer
 *     events
 */
public record ReadLimits(int maxEvents, int maxBytes, Duration maxWait, MemoryReservation memory) {
  /** Creates limits without a bound for memory, for callers that hold one answer at a time. */
  public ReadLimits(int maxEvents, int maxBytes, Duration maxWait) {
    this(maxEvents, maxBytes, maxWait, MemoryReservation.unbounded());
  }
}
