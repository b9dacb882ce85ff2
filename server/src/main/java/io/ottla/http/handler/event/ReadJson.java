package io.ottla.http.handler.event;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ottla.http.codec.EventJson;
import io.ottla.http.json.JsonBuffer;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.poll.PollResult.NamedPartition;
import io.ottla.service.consumer.poll.PollResult.PartitionRecords;
import io.ottla.service.consumer.poll.PollResult.Skipped;
import io.ottla.service.consumer.poll.PollTopic.TopicEvents;
import io.ottla.service.fetch.FetchResult;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.ScanSummary;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Encodes fetch and poll results as JSON documents. */
final class ReadJson {
  private static final int RESPONSE_OVERHEAD_BYTES = 512;
  private static final int EVENT_OVERHEAD_BYTES = 176;
  static final int CURSOR_OVERHEAD_BYTES = 16;

  /** The part of an event's reserved memory that is certainly free if the page omits the event. */
  private static final int OMITTED_EVENT_BYTES = 256;

  private ReadJson() {}

  static JsonBuffer encodeFetch(FetchResult result, List<StoredRecord> records, boolean asText) {
    JsonBuffer out = new JsonBuffer(RESPONSE_OVERHEAD_BYTES + estimateSize(records));
    out.raw("{\"topic\":").string(result.topic().name());
    out.raw(",\"cluster\":").string(result.cluster());
    out.raw(",\"partition\":").number(result.partition());
    out.raw(",\"events\":[");
    writeEvents(out, result.topic(), result.partition(), records, false, asText);
    out.raw("],\"next_offset\":").number(result.nextOffset());
    out.raw(",\"end_offset\":").number(result.offsets().logEndOffset());
    out.raw(",\"last_stable_offset\":").number(result.offsets().lastStableOffset());
    out.raw(",\"topic_id\":").string(result.topic().id().toString());
    out.raw(",\"cursor\":").string(new String(result.cursor().encode(), StandardCharsets.US_ASCII));
    writeScan(out, result.scan());
    return out.raw(result.fromLeader() ? "}" : ",\"from_leader\":false}");
  }

  static JsonBuffer encodePoll(PollResult result, List<PartitionRecords> records, boolean asText) {
    JsonBuffer out = new JsonBuffer(estimatePageSize(records));
    out.raw("{\"consumer_id\":").number(result.consumerId());
    out.raw(",\"group\":").string(result.group());
    out.raw(",\"cluster\":").string(result.cluster());
    out.raw(",\"generation\":").number(result.generation());
    out.raw(",\"assignment\":");
    writePartitions(out, result.assignment());
    out.raw(",\"revoking\":");
    writePartitions(out, result.revoking());
    writeEventsAndCursor(out, records, result.cursor(), result.skipped(), asText);
    writeScan(out, result.scan());
    return out.raw('}');
  }

  static JsonBuffer encodeTopic(
      TopicEvents result, List<PartitionRecords> records, String cursor, boolean asText) {
    JsonBuffer out = new JsonBuffer(estimatePageSize(records));
    out.raw("{\"topic\":").string(result.topic());
    out.raw(",\"cluster\":").string(result.cluster());
    writeEventsAndCursor(out, records, cursor, result.skipped(), asText);
    writeScan(out, result.scan());
    return out.raw('}');
  }

  /**
   * Returns how many events of a page may have their cursor, and reserves memory for those. A
   * cursor grows with the number of partitions, so a page ends early if the cursors alone would
   * exceed {@code max_bytes}. If there is no memory for them, they use that of the last events.
   */
  static int reserveCursors(int available, int cursorBytes, ReadLimits limits) {
    int count = Math.min(available, Math.max(1, limits.maxBytes() / cursorBytes));
    if (count <= 1 || limits.memory().tryReserve((long) count * cursorBytes)) {
      return count;
    }
    long fitting = (long) available * OMITTED_EVENT_BYTES / (OMITTED_EVENT_BYTES + cursorBytes);
    return Math.clamp(fitting, 1, count);
  }

  /** Encodes a page in which each event has the cursor after it. */
  static JsonBuffer encodeTopicWithCursors(TopicEvents result, ReadLimits limits) {
    String pageCursor = result.cursor().encode();
    int cursorBytes = pageCursor.length() + CURSOR_OVERHEAD_BYTES;
    int available = result.records().stream().mapToInt(records -> records.records().size()).sum();
    int count = reserveCursors(available, cursorBytes, limits);

    JsonBuffer out = new JsonBuffer(estimatePageSize(result.records()) + count * cursorBytes);
    out.raw("{\"topic\":").string(result.topic());
    out.raw(",\"cluster\":").string(result.cluster());
    out.raw(",\"events\":[");
    byte[] lastCursor = writeEventsWithCursors(out, result, count, limits.asText());
    String cursor = count < available ? new String(lastCursor, US_ASCII) : pageCursor;
    writeCursorAndSkipped(out.raw(']'), cursor, result.skipped());
    writeScan(out, (count < available ? result.asIncomplete() : result).scan());
    return out.raw('}');
  }

  /** Writes the first {@code count} events, and returns the cursor after them. */
  private static byte[] writeEventsWithCursors(
      JsonBuffer out, TopicEvents result, int count, boolean asText) {
    byte[] cursor = result.ids().start();
    int written = 0;
    for (int i = 0; i < result.records().size(); i++) {
      PartitionRecords records = result.records().get(i);
      var source = new EventJson.Source(records.topic(), records.partition());
      for (StoredRecord event : records.records()) {
        if (written == count) {
          return cursor;
        }
        EventJson.writeEvent(written++ == 0 ? out : out.raw(','), source, event, asText);
        cursor = result.ids().after(i, event.offset() + 1);
        out.truncateTo(out.lengthBytes() - 1); // reopens the event's object
        out.raw(",\"cursor\":\"").raw(cursor, 0, cursor.length).raw("\"}");
      }
    }
    return cursor;
  }

  private static int estimatePageSize(List<PartitionRecords> partitions) {
    int size = RESPONSE_OVERHEAD_BYTES;
    for (PartitionRecords records : partitions) {
      size += estimateSize(records.records());
    }
    return size;
  }

  private static void writeEventsAndCursor(
      JsonBuffer out,
      List<PartitionRecords> partitions,
      String cursor,
      List<Skipped> skipped,
      boolean asText) {
    out.raw(",\"events\":[");
    boolean needsComma = false;
    for (PartitionRecords records : partitions) {
      needsComma =
          writeEvents(
              out, records.topic(), records.partition(), records.records(), needsComma, asText);
    }
    writeCursorAndSkipped(out.raw(']'), cursor, skipped);
  }

  private static void writeCursorAndSkipped(JsonBuffer out, String cursor, List<Skipped> skipped) {
    out.raw(",\"cursor\":").string(cursor);
    if (!skipped.isEmpty()) {
      writeSkipped(out.raw(','), skipped);
    }
  }

  private static void writeScan(JsonBuffer out, ScanSummary scan) {
    if (scan.errors() > 0) {
      out.raw(",\"filter_errors\":").number(scan.errors());
    }
    if (scan.limitReached()) {
      out.raw(",\"scan_limit_reached\":true");
    }
  }

  private static boolean writeEvents(
      JsonBuffer out,
      Topic topic,
      int partition,
      List<StoredRecord> records,
      boolean leadingComma,
      boolean asText) {
    boolean needsComma = leadingComma;
    var source = new EventJson.Source(topic, partition);
    for (StoredRecord event : records) {
      if (needsComma) {
        out.raw(',');
      }
      EventJson.writeEvent(out, source, event, asText);
      needsComma = true;
    }
    return needsComma;
  }

  private static void writePartitions(JsonBuffer out, List<NamedPartition> partitions) {
    out.raw('[');
    for (int i = 0; i < partitions.size(); i++) {
      out.raw(i > 0 ? ",{" : "{");
      writePartitionFields(out, partitions.get(i));
      out.raw('}');
    }
    out.raw(']');
  }

  /** Writes the {@code "skipped"} field. */
  static void writeSkipped(JsonBuffer out, List<Skipped> skipped) {
    out.raw("\"skipped\":[");
    for (int i = 0; i < skipped.size(); i++) {
      out.raw(i > 0 ? ",{" : "{");
      writePartitionFields(out, skipped.get(i).partition());
      out.raw(",\"from\":").number(skipped.get(i).fromOffset());
      out.raw(",\"to\":").number(skipped.get(i).toOffset()).raw('}');
    }
    out.raw(']');
  }

  private static void writePartitionFields(JsonBuffer out, NamedPartition partition) {
    out.raw("\"topic\":").string(partition.topic());
    out.raw(",\"partition\":").number(partition.partition());
  }

  private static int estimateSize(List<StoredRecord> records) {
    int size = 0;
    for (StoredRecord event : records) {
      ByteBuffer value = event.readableValue();
      int valueBytes = value == null ? 0 : value.remaining();
      int keyBytes = event.key() == null ? 0 : event.key().remaining();
      size += EVENT_OVERHEAD_BYTES + valueBytes + keyBytes;
    }
    return size;
  }
}
