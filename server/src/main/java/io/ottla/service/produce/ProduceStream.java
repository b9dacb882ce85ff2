package io.ottla.service.produce;

import io.ottla.cluster.serving.append.Event;
import io.ottla.content.schema.FieldType;
import io.ottla.platform.result.ServiceError;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/**
 * Appends the events of one request body in chunks. Each chunk is committed before the next is
 * sent, which preserves the order within each partition. Not thread-safe, except that one other
 * thread may call {@link #validate} and {@link #recordSkipped}.
 */
public interface ProduceStream {
  /**
   * An event and its position in the body.
   *
   * @param line the zero-based line number. Numbers increase, may have gaps, and must be the same
   *     in a retry
   * @param sourceLine the zero-based line that errors name. It differs if the body was converted to
   *     lines
   */
  record NumberedEvent(long line, Event event, long sourceLine) {
    public NumberedEvent(long line, Event event) {
      this(line, event, line);
    }

    /** Returns how many of these events have an id. */
    public static long countWithIds(List<NumberedEvent> events) {
      return events.stream().filter(numbered -> numbered.event.id() != null).count();
    }
  }

  /**
   * The events of the body that are committed, whether by this request or by an earlier attempt.
   *
   * @param count the number of committed events
   * @param partitions the committed range by partition; partitions without committed events are
   *     omitted
   * @param repeated the number of events that their ids identified as duplicates
   * @param idWindowMs the smallest effective id deduplication window of the affected partitions;
   *     empty if no event has an id
   */
  record Progress(
      long count,
      SortedMap<Integer, CommittedRange> partitions,
      long repeated,
      OptionalLong idWindowMs) {}

  /**
   * The committed events of the body in one partition.
   *
   * @param first the offset of the first event
   * @param last the offset of the last event (inclusive); events of other requests may be
   *     interleaved
   * @param count the number of the body's events in the partition
   */
  record CommittedRange(long first, long last, long count) {
    /** The empty range. */
    public static final CommittedRange EMPTY = new CommittedRange(-1, -1, 0);

    /** Returns this range with one more event, whose offset may be before, inside or after it. */
    public CommittedRange including(long offset) {
      return new CommittedRange(
          count == 0 ? offset : Math.min(first, offset), Math.max(last, offset), count + 1);
    }
  }

  /** Returns the name of the cluster that stores the events. */
  String cluster();

  /**
   * Returns the types of the fields of the topic's latest value schema, or none if the topic does
   * not validate values. Blocks while the schema is parsed.
   */
  Map<String, FieldType> fieldTypes();

  /** Returns the event if it satisfies the topic's configuration, apart from its schemas. */
  Event validate(Event event);

  /**
   * Checks and encodes the values of events that have passed {@link #validate}, according to the
   * topic's current setting. Blocks while their schemas are parsed, which each call may do again.
   *
   * @param maxSkipped the number of invalid events that are skipped before one is rejected
   */
  ValidPrefix<NumberedEvent> applySchemas(
      List<NumberedEvent> events, EncodingBudget budget, int maxSkipped);

  /** Counts an invalid event that the caller has skipped, for the metrics and the log. */
  void recordSkipped(ServiceError error);

  /**
   * Appends the next chunk and blocks until it is committed.
   *
   * @param events one or more events from {@link #applySchemas}; up to about 1 MiB in total, or a
   *     single larger event
   * @return empty on success, or an error that terminates the stream. Its {@code may_be_appended}
   *     field indicates whether any unacknowledged event may have been appended. If it names the
   *     line of a reused id, the earlier events are committed, and later ones in other partitions
   *     may be
   */
  Optional<ServiceError> append(List<NumberedEvent> events);

  /**
   * Completes the upload after its last chunk. Returns an error if an earlier upload with the same
   * sequence wrote more events to a partition than this body contains.
   */
  Optional<ServiceError> finish();

  /** Returns the progress of the upload so far. */
  Progress progress();
}
