package io.ottla.service.fetch;

import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.fetch.reader.BatchReader;

/**
 * Fetches events from a partition without a consumer. Fetches are stateless and safe to repeat.
 * Thread-safe.
 */
public final class FetchEvents {
  private final ReadResolver resolver;
  private final BatchReader batchReader;

  public FetchEvents(ReadResolver resolver, BatchReader batchReader) {
    this.resolver = resolver;
    this.batchReader = batchReader;
  }

  /** Returns the counters of all events read by clients, including polls and streams. */
  public TopicTraffic traffic() {
    return batchReader.traffic();
  }

  /**
   * Fetches records, blocking until at least one is available or the request's {@code maxWait}
   * expires.
   */
  public FetchResult fetch(FetchRequest request) {
    try (PartitionTailer tailer = PartitionTailer.open(resolver, request, batchReader)) {
      return tailer.poll();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ServiceException(ErrorCode.NOT_READY, "the server is stopping");
    }
  }
}
