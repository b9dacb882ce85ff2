package io.ottla.http.handler.event;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.http.json.JsonBuffer;
import io.ottla.service.consumer.poll.EventIds;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.poll.PollResult.PartitionRecords;
import io.ottla.service.consumer.poll.PollTopic.TopicEvents;
import io.ottla.service.fetch.FetchResult;
import io.ottla.service.fetch.reader.EventUids;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.storage.record.DecodedValue;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes fetch and poll results as binary pages. Keys and values have lengths, so that neither
 * side has to scan them. Not thread-safe.
 *
 * <pre>{@code
 * page    int32 count | run * count | summary
 * run     bytes topic | int32 partition | int32 count | event * count
 * event   int64 offset | int64 timestamp | bytes uid | bytes cursor
 *         | int32 key_schema_id | bytes key | int32 schema_id | bytes value
 *         | bytes decode_error | int32 count | (bytes name | bytes value) * count
 * bytes   int32 length | that many bytes
 * }</pre>
 *
 * <p>Integers are big-endian. A length or schema id of -1 stands for null. The summary is the JSON
 * response with an empty list of events. An event takes less than the memory that {@link
 * RecordCollector} reserves for its JSON.
 */
final class ReadBinary {
  static final String MEDIA_TYPE = "application/vnd.ottla.page";

  private static final int ABSENT = -1;
  private static final int RUN_OVERHEAD_BYTES = 12;
  private static final int EVENT_OVERHEAD_BYTES = 100;

  private final JsonBuffer out;
  private final ByteBuffer number = ByteBuffer.allocate(Long.BYTES);

  /** The cursor of the last event, or null if the events have none. */
  private byte @Nullable [] cursor;

  private ReadBinary(List<PartitionRecords> runs, int otherBytes) {
    long sizeBytes = (long) Integer.BYTES + otherBytes;
    for (PartitionRecords run : runs) {
      sizeBytes += RUN_OVERHEAD_BYTES + run.topic().name().length();
      for (StoredRecord event : run.records()) {
        sizeBytes += EVENT_OVERHEAD_BYTES + RecordCollector.heapBytes(event);
      }
    }
    out = new JsonBuffer(Math.toIntExact(sizeBytes));
  }

  static JsonBuffer encodeFetch(FetchResult result) {
    var run = new PartitionRecords(result.topic(), result.partition(), result.runs());
    return encode(List.of(run), ReadJson.encodeFetch(result, List.of(), false));
  }

  static JsonBuffer encodePoll(PollResult result) {
    return encode(result.records(), ReadJson.encodePoll(result, List.of(), false));
  }

  static JsonBuffer encodeTopic(TopicEvents result) {
    return encode(result.records(), summaryOf(result, result.cursor().encode()));
  }

  /** May end the page early; see {@link ReadJson#reserveCursors}. */
  static JsonBuffer encodeTopicWithCursors(TopicEvents result, ReadLimits limits) {
    int cursorBytes = result.cursor().encode().length() + ReadJson.CURSOR_OVERHEAD_BYTES;
    int available = result.records().stream().mapToInt(run -> run.records().size()).sum();
    int count = ReadJson.reserveCursors(available, cursorBytes, limits);

    JsonBuffer summary = summaryOf(result, result.cursor().encode());
    var page = new ReadBinary(result.records(), summary.lengthBytes() + count * cursorBytes);
    page.writeRuns(result.records(), count, result.ids());
    if (count < available && page.cursor != null) {
      summary = summaryOf(result.asIncomplete(), new String(page.cursor, US_ASCII));
    }
    return page.out.raw(summary.array(), 0, summary.lengthBytes());
  }

  private static JsonBuffer summaryOf(TopicEvents result, String cursor) {
    return ReadJson.encodeTopic(result, List.of(), cursor, false);
  }

  private static JsonBuffer encode(List<PartitionRecords> runs, JsonBuffer summary) {
    var page = new ReadBinary(runs, summary.lengthBytes());
    page.writeRuns(runs, Integer.MAX_VALUE, null);
    return page.out.raw(summary.array(), 0, summary.lengthBytes());
  }

  private void writeRuns(List<PartitionRecords> runs, int maxEvents, @Nullable EventIds cursors) {
    writeInt(runs.size());
    int remaining = maxEvents;
    for (int i = 0; i < runs.size(); i++) {
      PartitionRecords run = runs.get(i);
      List<StoredRecord> events = run.records();
      int count = Math.min(events.size(), remaining);
      remaining -= count;
      writeBytes(run.topic().name().getBytes(UTF_8));
      writeInt(run.partition());
      writeInt(count);
      var uids = new EventUids(run.topic(), run.partition());
      for (StoredRecord event : events.subList(0, count)) {
        cursor = cursors == null ? null : cursors.after(i, event.offset() + 1);
        writeEvent(event, uids.encode(event));
      }
    }
  }

  private void writeEvent(StoredRecord event, ByteBuffer uid) {
    out.raw(number.putLong(0, event.offset()).array(), 0, Long.BYTES);
    out.raw(number.putLong(0, event.timestampMs()).array(), 0, Long.BYTES);
    writeInt(uid.remaining());
    out.raw(uid);
    writeBytes(cursor);
    writeContent(event.decodedKey(), event.readableKey());
    writeContent(event.decoded(), event.readableValue());
    writeBytes(event.decodeError().map(reason -> reason.getBytes(UTF_8)).orElse(null));
    writeInt(event.headers().size());
    for (Header header : event.headers()) {
      writeBytes(header.name().getBytes(UTF_8));
      writeBytes(header.value());
    }
  }

  private void writeContent(@Nullable DecodedValue decoded, @Nullable ByteBuffer content) {
    writeInt(decoded instanceof DecodedValue.AsJson json ? json.schemaId() : ABSENT);
    writeInt(content == null ? ABSENT : content.remaining());
    if (content != null) {
      out.raw(content);
    }
  }

  private void writeBytes(byte @Nullable [] bytes) {
    writeInt(bytes == null ? ABSENT : bytes.length);
    if (bytes != null) {
      out.raw(bytes, 0, bytes.length);
    }
  }

  private void writeInt(int value) {
    out.raw(number.putInt(0, value).array(), 0, Integer.BYTES);
  }
}
