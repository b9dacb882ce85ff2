package io.ottla.http.handler.event;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.Problem;
import io.ottla.http.wire.response.StreamOutput;
import io.ottla.service.consumer.poll.EventIds;
import io.ottla.service.consumer.poll.PollEvents.PollResult.PartitionRecords;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import java.util.Arrays;

/**
 * Writes server-sent events (WHATWG HTML, 9.2). The id of each event is the position at which
 * reading goes on behind it.
 *
 * <p>An id without data gives the stream's position although no event came. So even a client that
 * reconnects before its first event is known. Very long ids stand only at the last event of each
 * partition's share. A client that loses its connection before that event gets some events again.
 */
final class SseFormat implements StreamFormat {
  private static final int RETRY_MS = 1_000;
  private static final int LONG_ID_BYTES = 1_024;
  private static final int FULL_BYTES = 32 * 1024;

  private final boolean text;
  private byte[] lastId = new byte[0];
  private boolean begun;

  SseFormat(boolean text) {
    this.text = text;
  }

  @Override
  public void write(Chunk part, StreamOutput out) {
    JsonBuffer text = begin(512);
    byte[] start = part.ids().start();
    if (start.length > 0 && !Arrays.equals(start, lastId)) {
      writeId(text, start);
      text.raw('\n');
    }
    if (!part.skipped().isEmpty()) {
      text.raw("event: skipped\ndata: {");
      ReadJson.writeSkipped(text, part.skipped());
      text.raw("}\n\n");
    }
    if (part.beyondEnd().isPresent()) {
      text.raw("event: beyond_end\ndata: ");
      ReadJson.writeBeyondEnd(text, part.beyondEnd().get());
      text.raw("\n\n");
    }
    for (int i = 0; i < part.records().size(); i++) {
      writeRecords(part.records().get(i), i, part.ids(), text, out);
    }
    if (part.isEmpty() && text.lengthBytes() == 0) {
      text.raw(":\n\n");
    }
    out.write(text.array(), 0, text.lengthBytes());
  }

  /**
   * Returns a new buffer. Only the first one of a stream is not empty: it holds the time after
   * which to reconnect.
   */
  private JsonBuffer begin(int initialBytes) {
    JsonBuffer text = new JsonBuffer(initialBytes);
    if (!begun) {
      begun = true;
      text.raw("retry: ").number(RETRY_MS).raw('\n');
    }
    return text;
  }

  private void writeRecords(
      PartitionRecords records, int index, EventIds ids, JsonBuffer text, StreamOutput out) {
    for (RecordRun run : records.runs()) {
      EventLines lines = EventLines.of(run, records.partition(), this.text);
      for (int i = run.from(); i < run.to(); i++) {
        long nextOffset = run.batch().records().get(i).offset() + 1;
        if (lastId.length <= LONG_ID_BYTES || nextOffset == records.nextOffset()) {
          writeId(text, ids.after(index, nextOffset));
        }
        text.raw("data: ").raw(lines.bytes(), lines.start(i), lines.end(i)).raw("\n\n");
        if (text.lengthBytes() > FULL_BYTES) {
          out.write(text.array(), 0, text.lengthBytes());
          text.truncateTo(0);
        }
      }
    }
  }

  private void writeId(JsonBuffer text, byte[] id) {
    text.raw("id: ").raw(id, 0, id.length).raw('\n');
    lastId = id;
  }

  @Override
  public void write(Problem problem, StreamOutput out) {
    JsonBuffer document = problem.toJson();
    JsonBuffer text = begin(document.lengthBytes() + 64);
    text.raw("event: problem\ndata: ").raw(document.array(), 0, document.lengthBytes());
    text.raw("\n\n");
    out.write(text.array(), 0, text.lengthBytes());
  }
}
