package io.ottla.cli.produce;

import io.ottla.cli.terminal.JsonObject;
import io.ottla.client.OttlaException;
import io.ottla.client.producer.RecordMetadata;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Aggregates the results of all sends. Thread-safe; the monitor guards all fields. */
final class DeliveryTracker {
  private final Map<Integer, Range> partitions = new TreeMap<>();
  private @Nullable String cluster;
  private long sent;
  private long committed;
  private long failed;
  private boolean inDoubt;
  private @Nullable OttlaException firstFailure;
  private long firstFailedLine;

  /**
   * The first and last offset (both inclusive) and the number of events committed to a partition.
   */
  private record Range(long first, long last, long count) {
    private Range with(long offset) {
      return new Range(Math.min(first, offset), Math.max(last, offset), count + 1);
    }

    private String json() {
      return new JsonObject()
          .put("first_offset", first)
          .put("last_offset", last)
          .put("count", count)
          .toString();
    }
  }

  /** Counts an event that is about to be sent. */
  synchronized void onSend() {
    sent++;
  }

  /** Counts the result of the event from an input line. */
  synchronized void onCompletion(
      long lineNumber, @Nullable RecordMetadata metadata, @Nullable OttlaException e) {
    if (metadata != null) {
      committed++;
      cluster = metadata.cluster();
      long offset = metadata.offset();
      partitions.merge(
          metadata.partition(), new Range(offset, offset, 1), (range, _) -> range.with(offset));
    }
    if (e != null) {
      failed++;
      inDoubt |= e.mayBeAppended();
      if (firstFailure == null || lineNumber < firstFailedLine) {
        firstFailure = e;
        firstFailedLine = lineNumber;
      }
    }
  }

  /** Returns the cluster of the committed events, or null if there are none. */
  synchronized @Nullable String cluster() {
    return cluster;
  }

  synchronized long sent() {
    return sent;
  }

  /** Returns the number of events that were committed or have failed. */
  synchronized long completed() {
    return committed + failed;
  }

  synchronized long committed() {
    return committed;
  }

  /** Returns the number of events that have failed. */
  synchronized long failed() {
    return failed;
  }

  /** Returns whether any failed event may have been appended anyway. */
  synchronized boolean isInDoubt() {
    return inDoubt;
  }

  /** Returns the input line of the {@link #firstFailure}, from 1. */
  synchronized long firstFailedLine() {
    return firstFailedLine;
  }

  /** Returns the failure of the lowest line, or null if no event has failed. */
  synchronized @Nullable OttlaException firstFailure() {
    return firstFailure;
  }

  /**
   * Returns the committed offset ranges by partition, in the JSON format of the server's upload
   * response.
   */
  synchronized String partitionsJson() {
    var json = new JsonObject();
    partitions.forEach((partition, range) -> json.putJson(partition.toString(), range.json()));
    return json.toString();
  }
}
