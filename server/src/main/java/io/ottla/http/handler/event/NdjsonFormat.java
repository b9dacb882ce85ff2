package io.ottla.http.handler.event;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.Problem;
import io.ottla.http.wire.response.StreamOutput;
import io.ottla.service.consumer.poll.PollResult.PartitionRecords;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;

/**
 * Writes a stream as newline-delimited JSON, one event per line. If the stream fails, the last line
 * is {@code {"error":<problem>}}. An idle stream sends empty lines as keepalives, because proxies
 * close idle connections.
 */
final class NdjsonFormat implements StreamFormat {
  private static final byte[] KEEPALIVE = {'\n'};

  private final boolean includeCursors;
  private final boolean asText;
  private boolean started;

  NdjsonFormat(boolean includeCursors, boolean asText) {
    this.includeCursors = includeCursors;
    this.asText = asText;
  }

  @Override
  public void write(Chunk chunk, StreamOutput out) {
    boolean hasCursor = includeCursors && chunk.ids().start().length > 0;
    if (chunk.isEmpty() && started && !hasCursor) {
      out.write(KEEPALIVE, 0, KEEPALIVE.length);
    }
    started = true;
    if (!chunk.skipped().isEmpty()) {
      JsonBuffer line = new JsonBuffer(256);
      ReadLines.writeSkipped(line, chunk.skipped());
      out.write(line.array(), 0, line.lengthBytes());
    }
    if (chunk.filterErrors() > 0) {
      JsonBuffer line = new JsonBuffer(64);
      line.raw("{\"filter_errors\":").number(chunk.filterErrors()).raw("}\n");
      out.write(line.array(), 0, line.lengthBytes());
    }
    byte[] cursor = chunk.ids().start();
    for (int i = 0; i < chunk.records().size(); i++) {
      PartitionRecords records = chunk.records().get(i);
      for (RecordRun run : records.runs()) {
        EventLines lines = EventLines.of(run, records, asText);
        out.write(lines.bytes(), lines.start(run.from()), lines.end(run.to() - 1) + 1);
      }
      if (includeCursors) {
        cursor = chunk.ids().after(i, records.nextOffset());
      }
    }
    if (includeCursors && cursor.length > 0) {
      JsonBuffer line = new JsonBuffer(cursor.length + 16);
      ReadLines.writeCursor(line, cursor);
      out.write(line.array(), 0, line.lengthBytes());
    }
  }

  @Override
  public void write(Problem problem, StreamOutput out) {
    JsonBuffer document = problem.toJson();
    JsonBuffer line = new JsonBuffer(document.lengthBytes() + 16);
    line.raw("{\"error\":").raw(document.array(), 0, document.lengthBytes()).raw("}\n");
    out.write(line.array(), 0, line.lengthBytes());
  }
}
