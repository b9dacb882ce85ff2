package io.ottla.http.handler.event;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ottla.http.json.JsonBuffer;
import io.ottla.service.consumer.poll.PollResult.PartitionRecords;
import io.ottla.service.consumer.poll.PollResult.Skipped;
import io.ottla.service.fetch.FetchResult;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import java.util.List;

/**
 * Encodes fetch and poll results as newline-delimited JSON. The events are preceded by a {@code
 * {"skipped":[…]}} line if any were skipped, and followed by a {@code {"cursor":…}} line if cursors
 * were requested.
 */
final class ReadLines {
  private static final int RESPONSE_OVERHEAD_BYTES = 1024;

  private ReadLines() {}

  static JsonBuffer encodeFetch(FetchResult result, boolean includeCursors, boolean asText) {
    var records = new PartitionRecords(result.topic(), result.partition(), result.runs());
    JsonBuffer out = new JsonBuffer(RESPONSE_OVERHEAD_BYTES + cachedSizeBytes(records, asText));
    writeEvents(out, records, asText);
    if (includeCursors) {
      writeCursor(out, result.cursor().encode());
    }
    return out;
  }

  static JsonBuffer encodePoll(
      List<PartitionRecords> partitions,
      List<Skipped> skipped,
      String cursor,
      boolean includeCursors,
      boolean asText) {
    int size = RESPONSE_OVERHEAD_BYTES + cursor.length();
    for (PartitionRecords records : partitions) {
      size += cachedSizeBytes(records, asText);
    }
    JsonBuffer out = new JsonBuffer(size);
    if (!skipped.isEmpty()) {
      writeSkipped(out, skipped);
    }
    partitions.forEach(records -> writeEvents(out, records, asText));
    if (includeCursors) {
      writeCursor(out, cursor.getBytes(US_ASCII));
    }
    return out;
  }

  /**
   * Returns the size of the lines that are cached on their batches. Other lines are encoded only
   * when written, and are not counted.
   */
  private static int cachedSizeBytes(PartitionRecords records, boolean asText) {
    int size = 0;
    for (RecordRun run : records.runs()) {
      if (!asText && !run.batch().isLarge()) {
        EventLines lines = EventLines.of(run, records, false);
        size += lines.end(run.to() - 1) + 1 - lines.start(run.from());
      }
    }
    return size;
  }

  private static void writeEvents(JsonBuffer out, PartitionRecords records, boolean asText) {
    for (RecordRun run : records.runs()) {
      EventLines lines = EventLines.of(run, records, asText);
      out.raw(lines.bytes(), lines.start(run.from()), lines.end(run.to() - 1) + 1);
    }
  }

  static void writeSkipped(JsonBuffer out, List<Skipped> skipped) {
    ReadJson.writeSkipped(out.raw('{'), skipped);
    out.raw("}\n");
  }

  /**
   * Writes a cursor line.
   *
   * @param cursor ASCII text that needs no JSON escaping
   */
  static void writeCursor(JsonBuffer out, byte[] cursor) {
    out.raw("{\"cursor\":\"").raw(cursor, 0, cursor.length).raw("\"}\n");
  }
}
