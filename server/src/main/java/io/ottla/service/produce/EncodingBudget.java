package io.ottla.service.produce;

import io.ottla.cluster.append.Event;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;

/**
 * Accounts for the values that the server encodes for one request. A schema's defaults can make
 * them much larger than the body. Not thread-safe.
 */
public final class EncodingBudget {
  /** Enough for the largest body with the most events, unless its values grow. */
  private static final long MAX_BYTES = 32L << 20;

  private final MemoryReservation memory;
  private long totalBytes;

  /** Creates a budget that adds to the request's reservation. */
  public EncodingBudget(MemoryReservation memory) {
    this.memory = memory;
  }

  /** Reserves memory for the event's encoded value, if any, and returns the event. Never blocks. */
  public ServiceResult<Event> reserve(Event event) {
    int bytes = event.encodedHeapBytes();
    totalBytes += bytes;
    if (totalBytes > MAX_BYTES) {
      return ServiceResult.rejected(
          ServiceError.of(
                  ErrorCode.BATCH_TOO_LARGE,
                  "the encoded values need more than 32 MiB: send fewer events per request")
              .notAppended());
    }
    return bytes == 0 || memory.tryReserve(bytes)
        ? ServiceResult.ok(event)
        : ServiceResult.rejected(
            ServiceError.of(
                    ErrorCode.OVERLOADED,
                    "the memory for encoded values is exhausted: retry, or send fewer events")
                .retrySoon()
                .notAppended());
  }
}
