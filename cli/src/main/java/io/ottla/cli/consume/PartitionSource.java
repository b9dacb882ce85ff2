package io.ottla.cli.consume;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Retrier;
import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.OttlaReader;
import io.ottla.client.consumer.PartitionPage;
import io.ottla.client.consumer.ReadRequest;
import io.ottla.client.consumer.SkippedRange;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over the events of one partition, read without a consumer group. Buffers one fetch
 * response, and may fetch the next one ahead. Not thread-safe, except for {@link #lag}.
 */
final class PartitionSource {
  /** Maximum number of consecutive empty responses tolerated before the end offset is reached. */
  static final int MAX_EMPTY_RESPONSES = 30;

  private static final Duration STALLED_WAIT = Duration.ofSeconds(1);

  private final OttlaReader reader;
  private final ReadAhead readAhead;
  private final int partition;
  private final Retrier retrier;
  private final Printer printer;

  /** Start timestamp in epoch milliseconds; null once the start offset is known. */
  private @Nullable Long startTimestampMs;

  private volatile long nextOffset;

  /** The cursor of {@code nextOffset}; null until a fetch from there has returned one. */
  private @Nullable String cursor;

  private boolean hasFetched;

  /** Whether the user has named the start offset, and so expects the events from there on. */
  private boolean isStartExplicit;

  private boolean blockedByTransaction;
  private final Deque<ConsumerRecord> events = new ArrayDeque<>();
  private @Nullable ConsumerRecord current;

  /** The page that starts at {@code cursor}, or null if it has not been requested. */
  private @Nullable Future<PartitionPage> pageAhead;

  private PartitionSource(
      OttlaReader reader,
      ReadAhead readAhead,
      Retrier retrier,
      Printer printer,
      int partition,
      @Nullable Long startTimestampMs,
      long nextOffset) {
    this.reader = reader;
    this.readAhead = readAhead;
    this.retrier = retrier;
    this.printer = printer;
    this.partition = partition;
    this.startTimestampMs = startTimestampMs;
    this.nextOffset = nextOffset;
  }

  /** Returns a source that starts at the given offset. */
  static PartitionSource atOffset(
      OttlaReader reader,
      ReadAhead readAhead,
      Retrier retrier,
      Printer printer,
      int partition,
      long offset,
      boolean isExplicit) {
    var source = new PartitionSource(reader, readAhead, retrier, printer, partition, null, offset);
    source.isStartExplicit = isExplicit;
    return source;
  }

  /**
   * Returns a source that starts at the given timestamp, in epoch milliseconds. The first fetch
   * resolves it to an offset.
   */
  static PartitionSource atTime(
      OttlaReader reader,
      ReadAhead readAhead,
      Retrier retrier,
      Printer printer,
      int partition,
      long timestampMs) {
    return new PartitionSource(reader, readAhead, retrier, printer, partition, timestampMs, -1);
  }

  /** Returns the number of offsets below the last stable offset that have not been fetched. */
  long lag(long lastStableOffset) {
    return Math.max(0, lastStableOffset - nextOffset);
  }

  /** Returns the event selected by the last successful {@link #advance}. */
  ConsumerRecord current() {
    return Objects.requireNonNull(current, "call advance() first");
  }

  /**
   * Moves to the next event, fetching if necessary.
   *
   * @param endOffset exclusive upper bound
   * @return false if no event remains below {@code endOffset}
   */
  boolean advance(ReadRequest request, long endOffset) throws InterruptedException {
    int emptyResponses = 0;
    while (true) {
      if (!events.isEmpty()) {
        if (events.element().offset() >= endOffset) {
          return false;
        }
        current = events.remove();
        return true;
      }
      if (nextOffset >= endOffset) {
        return false;
      }
      if (blockedByTransaction) {
        printer.reportOpenTransaction(partition);
      }
      long fetchOffset = nextOffset;
      boolean mustWait = blockedByTransaction || emptyResponses > 0;
      events.addAll(fetch(mustWait ? request.withMaxWait(STALLED_WAIT) : request));
      fetchAhead(request, endOffset);
      boolean isStalled = nextOffset == fetchOffset && !blockedByTransaction;
      emptyResponses = isStalled ? emptyResponses + 1 : 0;
      if (emptyResponses > MAX_EMPTY_RESPONSES) {
        throw CommandFailure.failed(
            "partition "
                + partition
                + " has events up to offset "
                + endOffset
                + " but fetches return none");
      }
    }
  }

  private void fetchAhead(ReadRequest request, long endOffset) {
    String from = cursor;
    if (from != null
        && !events.isEmpty()
        && nextOffset < endOffset
        && !blockedByTransaction
        && printer.needsMoreThan(events.size())) {
      pageAhead = readAhead.start(() -> reader.readAfter(request, partition, from));
    }
  }

  /** Fetches and returns the next events without buffering them for {@link #advance}. */
  List<ConsumerRecord> fetch(ReadRequest request) throws InterruptedException {
    PartitionPage ahead = readAhead.await(pageAhead);
    pageAhead = null;
    PartitionPage page = ahead == null ? retrier.call(() -> read(request)) : ahead;
    printer.reportFilterErrors(page);
    nextOffset = page.nextOffset();
    cursor = page.cursor();
    blockedByTransaction = page.blockedByTransaction();
    startTimestampMs = null;
    hasFetched = true;
    return page.records();
  }

  /**
   * Like {@link #fetch}, but also continues if a rewind has truncated the partition. New events
   * then reuse the offsets, so it resumes where the partition was truncated.
   */
  List<ConsumerRecord> follow(ReadRequest request, long initialEndOffset)
      throws InterruptedException {
    try {
      // Only a cursor detects a rewind, so a fetch without one must not wait.
      return fetch(cursor == null ? request.withMaxWait(Duration.ZERO) : request);
    } catch (OttlaException e) {
      boolean hasExisted = hasFetched || nextOffset <= initialEndOffset;
      if (!hasExisted
          || !e.code().equals("offset_beyond_end")
          || !(e.attributes().get("end_offset") instanceof Long endOffset)) {
        throw e;
      }
      printer.reportTruncation(partition, endOffset);
      nextOffset = endOffset;
      cursor = null;
      return List.of();
    }
  }

  /**
   * Returns the buffered events that {@link #advance} left unconsumed because they are at or past
   * the end offset.
   */
  List<ConsumerRecord> remaining() {
    return List.copyOf(events);
  }

  private PartitionPage read(ReadRequest request) {
    try {
      if (cursor != null) {
        return reader.readAfter(request, partition, cursor);
      }
      return startTimestampMs == null
          ? reader.read(request, partition, nextOffset)
          : reader.read(
              request.withMaxWait(Duration.ZERO), partition, Long.toString(startTimestampMs));
    } catch (OttlaException e) {
      if (e.attributes().get("start_offset") instanceof Long startOffset
          && startOffset > nextOffset) {
        if (hasFetched || isStartExplicit) {
          var id = new TopicPartition(request.topic(), partition);
          printer.warn(new SkippedRange(id, nextOffset, startOffset).message());
        }
        nextOffset = startOffset;
        startTimestampMs = null;
        cursor = null;
        return reader.read(request, partition, startOffset);
      }
      throw e;
    }
  }
}
