package io.ottla.service.produce;

import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;

/**
 * Accounts for the values that the server encodes for one request. A schema's defaults can make
 * them much larger than the body. Not thread-safe.
 */
public final class EncodingBudget {
  /** Enough for the largest body with the most events, unless its values grow. */
  private static final long MAX_BYTES = 32L << 20;

  private final MemoryReservation memory;
  private final long maxBytes;
  private long totalBytes;
  private boolean isExhausted;

  /** Creates a budget that adds to the request's reservation. */
  public EncodingBudget(MemoryReservation memory) {
    this(memory, MAX_BYTES);
  }

  /** Creates a budget with another limit than that of a whole request. */
  public EncodingBudget(MemoryReservation memory, long maxBytes) {
    this.memory = memory;
    this.maxBytes = maxBytes;
  }

  /** Returns whether no event had an encoded value. */
  public boolean isUnused() {
    return totalBytes == 0;
  }

  /** Returns whether an event was rejected for lack of memory. */
  public boolean isExhausted() {
    return isExhausted;
  }

  /**
   * Reserves memory for the event's encoded key and value, beyond what is already reserved, and
   * returns the event. Never blocks.
   */
  public Event reserveBeyond(int reservedBytes, Event event) {
    int bytes = event.encodedHeapBytes() - reservedBytes;
    totalBytes += bytes;
    if (totalBytes <= maxBytes && (bytes == 0 || memory.tryReserve(bytes))) {
      return event;
    }
    isExhausted = true;
    if (totalBytes > maxBytes) {
      throw ServiceError.of(
              ErrorCode.BATCH_TOO_LARGE,
              "the encoded values need more than %s MiB: send fewer events per request"
                  .formatted(maxBytes >> 20))
          .notAppended()
          .exception();
    }
    if (memory.wouldExceedCapacity(bytes)) {
      throw ServiceError.of(
              ErrorCode.BATCH_TOO_LARGE,
              "the encoded values exceed the server's memory for requests: send fewer events")
          .notAppended()
          .exception();
    }
    throw ServiceError.of(
            ErrorCode.OVERLOADED,
            "the memory for encoded values is exhausted: retry, or send fewer events")
        .retrySoon()
        .notAppended()
        .exception();
  }
}
