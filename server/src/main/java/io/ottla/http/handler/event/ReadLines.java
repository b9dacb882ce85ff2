package io.ottla.http.handler.event;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ottla.http.json.JsonBuffer;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.poll.PollEvents.PollResult.NamedPartition;
import io.ottla.service.consumer.poll.PollEvents.PollResult.PartitionRecords;
import io.ottla.service.consumer.poll.PollEvents.PollResult.Skipped;
import io.ottla.service.fetch.FetchResult;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import java.util.List;

/**
 * Writes the events that were read, one JSON object per line. If cursors are wanted, a line {@code
 * {"cursor":…}} follows. If events were skipped, there is a line {@code {"skipped":[…]}}.
 */
final class ReadLines {
  private static final int BYTES_AROUND = 1024;

  private ReadLines() {}

  static JsonBuffer fetched(FetchResult result, boolean cursors, boolean text) {
    var partition = new NamedPartition(result.topic(), result.partition());
    JsonBuffer out = new JsonBuffer(BYTES_AROUND + sizeBytes(result.runs(), partition, text));
    writeEvents(out, new PartitionRecords(partition, result.runs()), text);
    if (cursors) {
      writeCursor(out, Long.toString(result.nextOffset()).getBytes(US_ASCII));
    }
    return out;
  }

  static JsonBuffer polled(PollResult result, boolean cursors, boolean text) {
    int size = BYTES_AROUND + result.cursor().length();
    for (PartitionRecords records : result.records()) {
      size += sizeBytes(records.runs(), records.partition(), text);
    }
    JsonBuffer out = new JsonBuffer(size);
    if (!result.skipped().isEmpty()) {
      writeSkipped(out, result.skipped());
    }
    result.records().forEach(records -> writeEvents(out, records, text));
    if (cursors) {
      writeCursor(out, result.cursor().getBytes(US_ASCII));
    }
    return out;
  }

  /**
   * Returns the size of the lines that batches share. Other lines are made only when they are
   * written, and are not counted.
   */
  private static int sizeBytes(List<RecordRun> runs, NamedPartition partition, boolean text) {
    int size = 0;
    for (RecordRun run : runs) {
      if (!text && !run.batch().isLarge()) {
        EventLines lines = EventLines.of(run, partition, false);
        size += lines.end(run.to() - 1) + 1 - lines.start(run.from());
      }
    }
    return size;
  }

  private static void writeEvents(JsonBuffer out, PartitionRecords records, boolean text) {
    for (RecordRun run : records.runs()) {
      EventLines lines = EventLines.of(run, records.partition(), text);
      out.raw(lines.bytes(), lines.start(run.from()), lines.end(run.to() - 1) + 1);
    }
  }

  static void writeSkipped(JsonBuffer out, List<Skipped> skipped) {
    ReadJson.writeSkipped(out.raw('{'), skipped);
    out.raw("}\n");
  }

  /**
   * Writes a line with a cursor.
   *
   * @param cursor ASCII that needs no escapes
   */
  static void writeCursor(JsonBuffer out, byte[] cursor) {
    out.raw("{\"cursor\":\"").raw(cursor, 0, cursor.length).raw("\"}\n");
  }
}
