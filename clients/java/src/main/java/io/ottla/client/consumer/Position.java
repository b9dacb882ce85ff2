package io.ottla.client.consumer;

import io.ottla.client.TopicPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A place in the sequence of a member's pages: after the first records of one page. Immutable. */
final class Position {
  /** The place before the first page, from which a poll starts at the committed offsets. */
  static final Position START = new Position(null, null, List.of(), 0);

  private final @Nullable String previousCursor;
  private final @Nullable String cursor;
  private final List<ConsumerRecord> records;
  private final int count;

  private Position(
      @Nullable String previousCursor,
      @Nullable String cursor,
      List<ConsumerRecord> records,
      int count) {
    this.previousCursor = previousCursor;
    this.cursor = cursor;
    this.records = records;
    this.count = count;
  }

  /** Returns the beginning of the page that follows this one. */
  Position beginningOf(GroupPage next) {
    return new Position(cursor, next.cursor(), next.records(), 0);
  }

  /** Returns the next records of the page. */
  List<ConsumerRecord> peek(int maxRecords) {
    return records.subList(count, Math.min(count + maxRecords, records.size()));
  }

  Position plus(int recordCount) {
    return new Position(previousCursor, cursor, records, count + recordCount);
  }

  /** Returns the number of records in the page before this place. */
  int count() {
    return count;
  }

  boolean isAtEndOfPage() {
    return count == records.size();
  }

  /** Returns the cursor at which the page begins, or null if it began at the committed offsets. */
  @Nullable String previousCursor() {
    return previousCursor;
  }

  /** Returns the cursor at which the page ends, or null before the first page. */
  @Nullable String cursor() {
    return cursor;
  }

  /** Returns the next offset of each partition that has records in the page before this place. */
  Map<TopicPartition, Long> offsets() {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    ConsumerRecord later = null;
    for (ConsumerRecord record : records.subList(0, count).reversed()) {
      if (later == null
          || later.partition() != record.partition()
          || !later.topic().equals(record.topic())) {
        offsets.putIfAbsent(record.topicPartition(), record.offset() + 1);
      }
      later = record;
    }
    return offsets;
  }
}
