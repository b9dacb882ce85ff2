package io.ottla.service.consumer.stream;

import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.EventIds;
import io.ottla.service.consumer.poll.PollEvents.PollResult.NamedPartition;
import io.ottla.service.consumer.poll.PollEvents.PollResult.PartitionRecords;
import io.ottla.service.consumer.poll.PollEvents.PollResult.Skipped;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A stream of events, which is endless unless its request names an end. At most one {@link
 * StreamPart} is read but not taken, which bounds the cost of a reader that stalls. One owner at a
 * time; any thread may {@link #end} the stream.
 */
public interface EventStream extends AutoCloseable {
  /**
   * The next events.
   *
   * @param records empty if nothing came in time
   * @param ids the names of the places along the records
   * @param beyondEnd present if the stream was to begin beyond the partition's end
   */
  record StreamPart(
      List<PartitionRecords> records,
      EventIds ids,
      List<Skipped> skipped,
      Optional<BeyondEnd> beyondEnd) {
    /** Creates a part of a stream that did not begin beyond the partition's end. */
    public StreamPart(List<PartitionRecords> records, EventIds ids, List<Skipped> skipped) {
      this(records, ids, skipped, Optional.empty());
    }

    /** Returns whether the part has nothing to report. */
    public boolean isEmpty() {
      return records.isEmpty() && skipped.isEmpty() && beyondEnd.isEmpty();
    }
  }

  /**
   * The report that a stream begins at an offset where nothing has ever been. Events come when the
   * partition has grown up to that offset.
   *
   * @param endOffset the next offset that the partition will give
   */
  record BeyondEnd(NamedPartition partition, long offset, long endOffset) {}

  /** Returns the id of the consumer that reads; empty if there is no consumer. */
  OptionalLong consumerId();

  /**
   * Sets the reader of the stream, before the first call of {@link #next}. Without a reader, each
   * part counts as read when the next part is asked for.
   */
  void readBy(StreamReader reader);

  /**
   * Returns the next events as soon as there is one, at the latest after {@code maxWait}. A caller
   * of this method must have passed on the part before. Temporary failures, such as a change of
   * leaders, are waited out. A refusal ends the stream.
   */
  ServiceResult<StreamPart> next(Duration maxWait) throws InterruptedException;

  /** Returns whether the stream has an end, and has given all events before it. */
  default boolean isWhole() {
    return false;
  }

  /** Ends a wait for the next events, because nobody reads the stream any more. */
  void end();

  @Override
  void close();
}
