package io.ottla.http.handler.event;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.Problem;
import io.ottla.http.wire.response.StreamOutput;
import io.ottla.service.consumer.poll.EventIds;
import io.ottla.service.consumer.poll.PollResult.PartitionRecords;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import java.util.Arrays;

/**
 * Writes a stream as server-sent events (WHATWG HTML, 9.2). Each event's id is the position from
 * which to resume after it.
 *
 * <p>An id without data reports the position when there is no event, so that a client can resume
 * even if it reconnects before its first event. Very long ids are written only with each
 * partition's last event in a {@link Chunk}. A client that disconnects before that event receives
 * some events again.
 */
final class SseFormat implements StreamFormat {
  private static final int RETRY_MS = 1_000;
  private static final int LONG_ID_BYTES = 1_024;
  private static final int WRITE_THRESHOLD_BYTES = 32 * 1024;

  private final boolean asText;
  private byte[] lastId = new byte[0];
  private boolean started;

  SseFormat(boolean asText) {
    this.asText = asText;
  }

  @Override
  public void write(Chunk chunk, StreamOutput out) {
    JsonBuffer buffer = newBuffer(512);
    byte[] startId = chunk.ids().start();
    if (startId.length > 0 && !Arrays.equals(startId, lastId)) {
      writeId(buffer, startId);
      buffer.raw('\n');
    }
    if (!chunk.skipped().isEmpty()) {
      buffer.raw("event: skipped\ndata: {");
      ReadJson.writeSkipped(buffer, chunk.skipped());
      buffer.raw("}\n\n");
    }
    if (chunk.filterErrors() > 0) {
      buffer.raw("event: filter_errors\ndata: {\"filter_errors\":");
      buffer.number(chunk.filterErrors()).raw("}\n\n");
    }
    for (int i = 0; i < chunk.records().size(); i++) {
      writeRecords(chunk.records().get(i), i, chunk.ids(), buffer, out);
    }
    if (chunk.isEmpty() && buffer.lengthBytes() == 0) {
      buffer.raw(":\n\n");
    }
    out.write(buffer.array(), 0, buffer.lengthBytes());
  }

  /** Returns a new buffer. The first buffer of a stream starts with the reconnection delay. */
  private JsonBuffer newBuffer(int initialBytes) {
    JsonBuffer buffer = new JsonBuffer(initialBytes);
    if (!started) {
      started = true;
      buffer.raw("retry: ").number(RETRY_MS).raw('\n');
    }
    return buffer;
  }

  private void writeRecords(
      PartitionRecords records, int index, EventIds ids, JsonBuffer buffer, StreamOutput out) {
    for (RecordRun run : records.runs()) {
      EventLines lines = EventLines.of(run, records, this.asText);
      for (int i = run.from(); i < run.to(); i++) {
        long nextOffset = run.batch().records().get(i).offset() + 1;
        if (lastId.length <= LONG_ID_BYTES || nextOffset == records.nextOffset()) {
          writeId(buffer, ids.after(index, nextOffset));
        }
        buffer.raw("data: ").raw(lines.bytes(), lines.start(i), lines.end(i)).raw("\n\n");
        if (buffer.lengthBytes() > WRITE_THRESHOLD_BYTES) {
          out.write(buffer.array(), 0, buffer.lengthBytes());
          buffer.truncateTo(0);
        }
      }
    }
  }

  private void writeId(JsonBuffer buffer, byte[] id) {
    buffer.raw("id: ").raw(id, 0, id.length).raw('\n');
    lastId = id;
  }

  @Override
  public void write(Problem problem, StreamOutput out) {
    JsonBuffer document = problem.toJson();
    JsonBuffer buffer = newBuffer(document.lengthBytes() + 64);
    buffer.raw("event: problem\ndata: ").raw(document.array(), 0, document.lengthBytes());
    buffer.raw("\n\n");
    out.write(buffer.array(), 0, buffer.lengthBytes());
  }
}
