package io.ottla.service.produce;

import io.ottla.cluster.append.Event;
import io.ottla.platform.result.ServiceError;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Appends the events of one body piece by piece. Each piece is committed before the next one is
 * sent, so that events of one partition keep their order. One owner at a time, but any thread may
 * call {@link #check}.
 */
public interface ProduceStream {
  /**
   * One event of the body.
   *
   * @param line the event's number in the body, from 0. Numbers grow, perhaps with gaps, and are
   *     the same when the body is sent again
   */
  record NumberedEvent(long line, Event event) {
    /** Returns how many of these events have an id. */
    public static long ids(List<NumberedEvent> events) {
      return events.stream().filter(numbered -> numbered.event.id() != null).count();
    }
  }

  /**
   * The committed events of the body, appended by this request or by an earlier attempt.
   *
   * @param count the number of committed events
   * @param partitions the extents by partition number; partitions without committed events are
   *     absent
   * @param repeated the number of committed events that were there before, as their ids have shown
   * @param idWindowMs the least age up to which partitions had all their ids; empty without ids
   */
  record Progress(
      long count,
      SortedMap<Integer, CommittedRange> partitions,
      long repeated,
      OptionalLong idWindowMs) {
    /** Creates the progress of events without ids. */
    public Progress(long count, SortedMap<Integer, CommittedRange> partitions) {
      this(count, partitions, 0, OptionalLong.empty());
    }
  }

  /**
   * The committed events of the body in one partition.
   *
   * @param first the offset of the first event
   * @param last the offset of the last event; other events may lie in between
   * @param count the number of the body's events in the partition
   */
  record CommittedRange(long first, long last, long count) {
    /** The range without events. */
    public static final CommittedRange NONE = new CommittedRange(-1, -1, 0);

    /** Returns this range with one more event, which may lie anywhere. */
    public CommittedRange plus(long offset) {
      return new CommittedRange(
          count == 0 ? offset : Math.min(first, offset), Math.max(last, offset), count + 1);
    }
  }

  /**
   * Returns the reason why the topic does not accept this event, or null if it does. Any thread may
   * call this method.
   */
  @Nullable ServiceError check(Event event);

  /**
   * Appends the next events and waits until they are committed.
   *
   * @param events at least one, each of which has passed {@link #check}; about 1 MiB, or one event
   * @return empty if all events are committed, or else a refusal, which ends the stream. Its {@code
   *     appended} says whether any of the uncommitted events may have been appended
   */
  Optional<ServiceError> append(List<NumberedEvent> events);

  /**
   * Checks the body after its last event. Returns a refusal if a partition already has later events
   * under the body's sequence.
   */
  Optional<ServiceError> finish();

  /** Returns the events that are committed so far. */
  Progress progress();
}
