package io.ottla.service.consumer.stream;

import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.PollEvents.PollRequest;
import io.ottla.service.consumer.poll.PollingConsumers;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.fetch.FetchRequest;
import io.ottla.service.fetch.PartitionTail;
import io.ottla.service.fetch.reader.BatchReader;

/**
 * Opens streams of events. A consumer's stream is a member of its group; a partition's stream has
 * no consumer. Thread-safe; the caller that opens a stream closes it.
 */
public final class StreamEvents {
  private final TopicDirectory directory;
  private final PollingConsumers consumers;
  private final GroupCoordinators coordinators;
  private final BatchReader batches;
  private final StreamLinger pace;

  public StreamEvents(
      TopicDirectory directory, GroupCoordinators coordinators, BatchReader batches) {
    this(directory, coordinators, batches, new StreamLinger());
  }

  private StreamEvents(
      TopicDirectory directory,
      GroupCoordinators coordinators,
      BatchReader batches,
      StreamLinger pace) {
    this.directory = directory;
    this.consumers = new PollingConsumers(directory, coordinators);
    this.coordinators = coordinators;
    this.batches = batches;
    this.pace = pace;
  }

  /**
   * Returns the same use case for a caller who finds topics in this directory. Both share all
   * state.
   */
  public StreamEvents with(TopicDirectory other) {
    return new StreamEvents(other, coordinators, batches, pace);
  }

  /** Opens a consumer's stream. The limits apply to each part. */
  public ServiceResult<EventStream> open(PollRequest request) {
    return consumers.with(
        request,
        polling -> {
          CoordinatorRuntime runner =
              coordinators.of(polling.found().cluster(), polling.found().consumer().group());
          return ConsumerStream.open(polling, runner, batches, request.limits(), pace)
              .then(ServiceResult::ok);
        });
  }

  /** Opens a partition's stream. The limits apply to each part. */
  public ServiceResult<EventStream> open(FetchRequest request) {
    return PartitionTail.open(directory, request, batches)
        .then(tail -> ServiceResult.ok(new PartitionStream(tail, pace)));
  }
}
