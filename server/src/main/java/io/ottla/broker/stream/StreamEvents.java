package io.ottla.broker.stream;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.coordinate.CoordinatorRunner;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.fetch.FetchRequest;
import io.ottla.broker.fetch.PartitionTail;
import io.ottla.broker.poll.PollEvents.PollRequest;
import io.ottla.broker.poll.PollingConsumers;
import io.ottla.broker.read.BatchReader;
import io.ottla.broker.serve.TopicDirectory;

/**
 * Opens streams of events. A consumer's stream is a member of its group; a partition's stream has
 * no consumer. Thread-safe; the caller that opens a stream closes it.
 */
public final class StreamEvents {
  private final TopicDirectory directory;
  private final PollingConsumers consumers;
  private final GroupCoordinators coordinators;
  private final BatchReader batches;
  private final StreamPace pace;

  public StreamEvents(
      TopicDirectory directory, GroupCoordinators coordinators, BatchReader batches) {
    this(directory, coordinators, batches, new StreamPace());
  }

  private StreamEvents(
      TopicDirectory directory,
      GroupCoordinators coordinators,
      BatchReader batches,
      StreamPace pace) {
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
  public Answer<EventStream> open(PollRequest request) {
    return consumers.with(
        request,
        polling -> {
          CoordinatorRunner runner =
              coordinators.of(polling.found().cluster(), polling.found().consumer().group());
          return ConsumerStream.open(polling, runner, batches, request.limits(), pace)
              .then(Answer::ok);
        });
  }

  /** Opens a partition's stream. The limits apply to each part. */
  public Answer<EventStream> open(FetchRequest request) {
    return PartitionTail.open(directory, request, batches)
        .then(tail -> Answer.ok(new PartitionStream(tail, pace)));
  }
}
