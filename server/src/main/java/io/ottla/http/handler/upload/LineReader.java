package io.ottla.http.handler.upload;

import io.ottla.cluster.append.Event;
import io.ottla.http.codec.LineParser;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads an upload's body to its end, or to the first invalid line. Cuts the body into lines, makes
 * events of them and hands the events over. Lines end with LF or CRLF, and the last line may end
 * with the body. Blank lines are skipped, but counted. Run once, on a thread of its own.
 *
 * <p>Events are slices of the buffer that their bytes were read into. So a buffer is written again
 * only when none of its events waits to be committed; else the reader goes on in a new buffer.
 *
 * <p>Buffers grow while the reader is ahead of the committer. A buffer that is larger than the
 * first one is taken from the memory for bodies. If there is no memory left, the reader keeps its
 * buffer and waits for each piece.
 */
final class LineReader implements Runnable {
  /** The largest line. A record has at most 3 MiB, which base64 makes a third larger. */
  static final int MAX_LINE_BYTES = 8 * 1024 * 1024;

  private static final int FIRST_BUFFER_BYTES = 16 * 1024;
  private static final int USUAL_BUFFER_BYTES = 256 * 1024;
  private static final int MOST_EVENTS_AT_ONCE = 1024;
  private static final int MOST_BYTES_AT_ONCE = 256 * 1024;

  /** The approximate memory that an event takes beside the bytes of its line. */
  private static final int EVENT_BYTES = 128;

  private static final Duration PATIENCE = Duration.ofSeconds(3);

  /** The pause between attempts to take memory. Between them, the client may also have gone. */
  private static final Duration PAUSE = Duration.ofMillis(20);

  private final StreamingRequestBody body;
  private final LineParser parser;
  private final Function<Event, @Nullable ServiceError> check;
  private final UploadChunks pieces;
  private final MemoryReservation memory;

  private byte[] buffer = new byte[FIRST_BUFFER_BYTES];

  /** The memory that was taken for the buffer. */
  private long heldBytes;

  /**
   * The position of the first line that is not read yet. The bytes before it may belong to events.
   */
  private int lineFrom;

  /** The position up to which that line has no end. */
  private int searchedTo;

  /** The position behind the last byte that has arrived. */
  private int end;

  /** The number of the first line that is not read yet, from 0. */
  private long line;

  private List<NumberedEvent> parsed = new ArrayList<>();
  private int parsedBytes;

  /**
   * Creates a reader of {@code body}.
   *
   * @param check returns the reason for which the topic refuses an event; null if it takes the
   *     event
   */
  LineReader(
      StreamingRequestBody body,
      LineParser parser,
      Function<Event, @Nullable ServiceError> check,
      UploadChunks pieces,
      MemoryReservation memory) {
    this.body = body;
    this.parser = parser;
    this.check = check;
    this.pieces = pieces;
    this.memory = memory;
  }

  @Override
  public void run() {
    Problem problem =
        new Problem(500, "internal_error", false, "The server failed; its log says why.", Map.of());
    try {
      problem = readAll();
      handOver();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      pieces.end(problem);
    }
  }

  /**
   * Reads to the end of the body. Returns null, or the problem that stopped the reader before the
   * end.
   */
  private @Nullable Problem readAll() throws InterruptedException {
    try {
      int read = 0;
      while (read >= 0 && !body.isAbandoned()) {
        read = body.read(buffer, end, buffer.length - end);
        end += Math.max(0, read);
        parseLines();
        handOver();
        if (end == buffer.length) {
          makeRoom();
        }
      }
      if (lineFrom < end) {
        parse(end);
      }
      return null;
    } catch (ProblemException e) {
      return e.problem();
    } catch (InvalidJsonException e) {
      return Problem.of(e.refusal()).with("line", line + 1);
    }
  }

  private void parseLines() throws InvalidJsonException, ProblemException, InterruptedException {
    while (true) {
      int lineEnd = lineEnd();
      if (lineEnd < 0) {
        if (end - lineFrom > MAX_LINE_BYTES) {
          throw tooLong();
        }
        return;
      }
      parse(lineEnd);
      lineFrom = lineEnd + 1;
      searchedTo = lineFrom;
      line++;
    }
  }

  private int lineEnd() {
    byte[] bytes = buffer;
    int to = end;
    for (int i = searchedTo; i < to; i++) {
      if (bytes[i] == '\n') {
        return i;
      }
    }
    searchedTo = to;
    return -1;
  }

  /** Reads the line up to its end. */
  private void parse(int lineEnd)
      throws InvalidJsonException, ProblemException, InterruptedException {
    int from = LineParser.begin(buffer, lineFrom, lineEnd, line == 0);
    int to = LineParser.end(buffer, from, lineEnd);
    if (from == to) {
      return;
    }
    if (to - from > MAX_LINE_BYTES) {
      throw tooLong();
    }
    Event event = parser.parse(buffer, from, to);
    if (event == null) {
      return;
    }
    ServiceError refusal = check.apply(event);
    if (refusal != null) {
      throw new InvalidJsonException(refusal);
    }
    boolean enough =
        parsed.size() == MOST_EVENTS_AT_ONCE || parsedBytes + to - from > MOST_BYTES_AT_ONCE;
    if (enough) {
      handOver();
    }
    parsed.add(new NumberedEvent(line, event));
    parsedBytes += to - from;
  }

  private ProblemException tooLong() {
    return new ProblemException(
        Problem.of(
                413,
                "record_too_large",
                "A line may have at most " + MAX_LINE_BYTES / (1024 * 1024) + " MiB.")
            .with("line", line + 1));
  }

  private void handOver() throws InterruptedException {
    if (parsed.isEmpty()) {
      return;
    }
    long held =
        (long) EVENT_BYTES * parsed.size()
            + NumberedEvent.countWithIds(parsed) * Event.ID_HEAP_BYTES;
    if (!memory.tryReserve(held)) {
      pieces.awaitIdle();
      held = 0;
    }
    pieces.put(parsed, parsedBytes, held);
    parsed = new ArrayList<>();
    parsedBytes = 0;
  }

  /** Makes room in a full buffer, and keeps the beginning of the line that is not complete yet. */
  private void makeRoom() throws ProblemException, InterruptedException {
    int tailBytes = end - lineFrom;
    boolean longLine = tailBytes > buffer.length / 2;
    if (!longLine && buffer.length <= USUAL_BUFFER_BYTES && pieces.isIdle()) {
      moveTail(buffer);
      return;
    }
    int wanted =
        Math.max(
            Math.min(2 * buffer.length, USUAL_BUFFER_BYTES),
            tailBytes > USUAL_BUFFER_BYTES / 2 ? Math.min(2 * tailBytes, MAX_LINE_BYTES + 2) : 0);
    if (!memory.tryReserve(wanted)) {
      pieces.awaitIdle();
      if (!pieces.isIdle()) {
        return; // the upload is over, but its last piece may still need the buffer
      }
      if (tailBytes < buffer.length) {
        moveTail(buffer);
        return;
      }
      awaitMemory(wanted);
    }
    long before = heldBytes;
    moveTail(new byte[wanted]);
    heldBytes = wanted;
    pieces.release(before);
  }

  private void moveTail(byte[] into) {
    System.arraycopy(buffer, lineFrom, into, 0, end - lineFrom);
    buffer = into;
    end -= lineFrom;
    searchedTo -= lineFrom;
    lineFrom = 0;
  }

  private void awaitMemory(int bytes) throws ProblemException, InterruptedException {
    long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
    while (!memory.tryReserve(bytes)) {
      if (body.isAbandoned() || System.nanoTime() - deadlineNanos > 0) {
        throw ProblemException.overloaded();
      }
      Thread.sleep(PAUSE);
    }
  }
}
