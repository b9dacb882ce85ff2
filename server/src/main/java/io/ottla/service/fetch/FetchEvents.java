package io.ottla.service.fetch;

import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.fetch.reader.BatchReader;
import java.time.Duration;

/**
 * Reads a partition without a consumer. A read keeps no state and can be repeated any number of
 * times. Thread-safe.
 */
public final class FetchEvents {
  private final TopicDirectory directory;
  private final BatchReader batches;

  public FetchEvents(TopicDirectory directory, BatchReader batches) {
    this.directory = directory;
    this.batches = batches;
  }

  /** Returns the counts of all events that were read for clients, also by polls and streams. */
  public TopicTraffic traffic() {
    return batches.traffic();
  }

  /** Reads records. With a {@code maxWait}, the answer comes as soon as there is one event. */
  public ServiceResult<FetchResult> fetch(FetchRequest request) {
    return PartitionTail.open(directory, request, batches)
        .then(tail -> readOnce(tail, request.limits().maxWait()));
  }

  private static ServiceResult<FetchResult> readOnce(PartitionTail opened, Duration maxWait) {
    try (PartitionTail tail = opened) {
      return tail.next(maxWait);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ServiceResult.rejected(ErrorCode.NOT_READY, "the server is stopping");
    }
  }
}
