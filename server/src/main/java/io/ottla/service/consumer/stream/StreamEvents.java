package io.ottla.service.consumer.stream;

import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.PollRequest;
import io.ottla.service.consumer.poll.PollResolver;
import io.ottla.service.consumer.poll.TopicTailer;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.fetch.FetchRequest;
import io.ottla.service.fetch.PartitionTailer;
import io.ottla.service.fetch.ReadResolver;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.state.group.cursor.Cursor;
import java.util.Map;
import java.util.Optional;

/**
 * Opens event streams. A consumer stream is a member of a consumer group, whereas partition and
 * topic streams read without a consumer. The caller must close each stream that it opens.
 * Thread-safe.
 */
public final class StreamEvents {
  private final ReadResolver readResolver;
  private final PollResolver pollResolver;
  private final GroupCoordinators coordinators;
  private final BatchReader batchReader;
  private final StreamLinger linger;

  public StreamEvents(
      TopicResolver resolver, GroupCoordinators coordinators, BatchReader batchReader) {
    this(
        resolver,
        new ReadResolver(resolver, Map.of()),
        coordinators,
        batchReader,
        new StreamLinger());
  }

  private StreamEvents(
      TopicResolver resolver,
      ReadResolver readResolver,
      GroupCoordinators coordinators,
      BatchReader batchReader,
      StreamLinger linger) {
    this.readResolver = readResolver;
    this.pollResolver = new PollResolver(resolver, coordinators);
    this.coordinators = coordinators;
    this.batchReader = batchReader;
    this.linger = linger;
  }

  /**
   * Returns a view of this service that resolves and authorizes topics through other resolvers. All
   * other state is shared.
   */
  public StreamEvents withResolver(TopicResolver newResolver, ReadResolver newReadResolver) {
    return new StreamEvents(newResolver, newReadResolver, coordinators, batchReader, linger);
  }

  /**
   * Opens a consumer stream. The request's limits apply to each chunk. If only the cursor names the
   * consumer, and that no longer exists, the stream continues with a new one.
   */
  public EventStream open(PollRequest request) {
    Optional<Cursor> cursor = request.cursor().flatMap(Cursor::decode);
    try {
      return open(request, cursor);
    } catch (ServiceException e) {
      boolean mayCreateConsumer =
          cursor.isPresent() && request.consumerId().isEmpty() && request.topic().isPresent();
      if (!mayCreateConsumer || e.code() != ErrorCode.CONSUMER_NOT_FOUND) {
        throw e;
      }
      return open(request.withoutCursor(), cursor);
    }
  }

  private EventStream open(PollRequest request, Optional<Cursor> clientCursor) {
    return pollResolver.withConsumer(
        request,
        resolved -> {
          CoordinatorRuntime runtime =
              coordinators.runtimeFor(
                  resolved.consumerRef().cluster(), resolved.consumerRef().consumer().group());
          ConsumerStream stream =
              ConsumerStream.open(resolved, runtime, batchReader, request.limits(), linger);
          clientCursor.ifPresent(stream::reportLostPositions);
          return stream;
        });
  }

  /** Opens a partition stream. The request's limits apply to each chunk. */
  public EventStream open(FetchRequest request) {
    PartitionTailer tailer = PartitionTailer.openForStream(readResolver, request, batchReader);
    return new PartitionStream(tailer, request, linger);
  }

  /** Opens a topic stream, which takes ownership of the tailer. */
  public EventStream open(TopicTailer tailer) {
    return new TopicStream(tailer, linger);
  }
}
