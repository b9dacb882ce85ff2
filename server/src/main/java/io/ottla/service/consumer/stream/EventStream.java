package io.ottla.service.consumer.stream;

import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.EventIds;
import io.ottla.service.consumer.poll.PollResult.PartitionRecords;
import io.ottla.service.consumer.poll.PollResult.Skipped;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;

/**
 * A stream of events, which is unbounded unless the request specifies an end. At most one {@link
 * Chunk} is buffered, which limits the memory used by a stalled client. Not thread-safe, except
 * that any thread may call {@link #cancel}.
 */
public interface EventStream extends AutoCloseable {
  /**
   * The events returned by one read from the stream.
   *
   * @param records empty if no event arrived before the timeout
   * @param ids the ids from which a client can resume, before and after each record
   * @param skipped offset ranges that were deleted before they were read
   * @param filterErrors the number of events that are left out because the filter failed on them
   */
  record Chunk(
      List<PartitionRecords> records, EventIds ids, List<Skipped> skipped, long filterErrors) {
    /** Returns a chunk that has only a position. */
    public static Chunk empty(EventIds ids) {
      return new Chunk(List.of(), ids, List.of(), 0);
    }

    /** Returns whether the chunk has neither records nor notices. */
    public boolean isEmpty() {
      return records.isEmpty() && skipped.isEmpty() && filterErrors == 0;
    }
  }

  /** Returns the name of the cluster that serves the stream. */
  String cluster();

  /** Returns the id of the stream's consumer, or empty for a partition stream. */
  OptionalLong consumerId();

  /**
   * Attaches the source of the client's read progress. Call this before the first {@link #next}.
   * Without a reader, a chunk counts as read as soon as the next one is requested.
   */
  void attachReader(StreamReader reader);

  /**
   * Returns the next chunk, blocking until an event is available or {@code maxWait} expires. The
   * caller must already have sent the previous chunk to the client. Transient failures such as
   * leader changes are retried internally.
   *
   * @throws ServiceException the error that terminates the stream
   */
  Chunk next(Duration maxWait) throws InterruptedException;

  /** Returns whether the stream is bounded and has delivered all its events. */
  default boolean isComplete() {
    return false;
  }

  /** Stops {@link #next} from waiting for events. Called when the client is no longer reading. */
  void cancel();

  @Override
  void close();
}
