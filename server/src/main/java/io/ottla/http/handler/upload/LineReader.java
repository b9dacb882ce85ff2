package io.ottla.http.handler.upload;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.codec.LineParser;
import io.ottla.http.problem.HttpErrors;
import io.ottla.http.wire.body.ByteSource;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.platform.json.Ascii;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Splits an upload's body into lines, parses them into events and passes the events to the
 * committer. Stops at the end of the body or at the first invalid line that it may not skip. Lines
 * end with LF or CRLF; the last terminator is optional. Blank lines are skipped but count toward
 * line numbers. Runs once, on a dedicated thread.
 *
 * <p>Events are slices of the read buffer, so a buffer is reused only after all its events are
 * committed. Otherwise the reader continues in a new buffer.
 *
 * <p>Buffers grow while the reader is ahead of the committer. Every buffer after the initial one is
 * reserved from the request memory pool. If the pool is exhausted, the reader keeps its buffer and
 * waits for each chunk to commit.
 */
final class LineReader implements Runnable {
  /** The maximum line length. A record is at most 3 MiB, and base64 adds a third. */
  static final int MAX_LINE_BYTES = 8 * 1024 * 1024;

  private static final int MIB = 1024 * 1024;
  private static final int INITIAL_BUFFER_BYTES = 16 * 1024;
  private static final int TARGET_BUFFER_BYTES = 256 * 1024;
  private static final int MAX_EVENTS_PER_FLUSH = 1024;
  private static final int MAX_BYTES_PER_FLUSH = 256 * 1024;

  /** The approximate memory per event in addition to its line. */
  private static final int EVENT_OVERHEAD_BYTES = 128;

  private static final Duration MEMORY_TIMEOUT = Duration.ofSeconds(3);

  /**
   * The delay between attempts to reserve memory. Each retry also checks whether the upload was
   * abandoned.
   */
  private static final Duration MEMORY_RETRY_INTERVAL = Duration.ofMillis(20);

  private final StreamingRequestBody body;

  /** Null if the body is NDJSON already. */
  private final @Nullable ConvertedBody converted;

  private final LineParser parser;
  private final SkippedLines skipped;
  private final UploadChunks chunks;
  private final MemoryReservation memory;
  private final int maxLineBytes;

  private byte[] buffer = new byte[INITIAL_BUFFER_BYTES];

  /** The memory reserved for the current buffer. */
  private long reservedBufferBytes;

  /** The start of the first unparsed line. Events may still reference the bytes before it. */
  private int lineStart;

  /** The position at which the search for the line terminator resumes. */
  private int scanPosition;

  /** The end of the received bytes (exclusive). */
  private int limit;

  /** The zero-based number of the first unparsed line. */
  private long lineIndex;

  /** Whether the current line is too long and skipped, so that its bytes are dropped. */
  private boolean isDroppingLine;

  private List<NumberedEvent> parsedEvents = new ArrayList<>();
  private int parsedBytes;

  /**
   * Creates a reader for {@code body}.
   *
   * @param conversion present if the body is not NDJSON
   */
  LineReader(
      StreamingRequestBody body,
      Optional<Function<ByteSource, ConvertedBody>> conversion,
      LineParser parser,
      SkippedLines skipped,
      UploadChunks chunks,
      MemoryReservation memory) {
    this.body = body;
    this.converted = conversion.map(convert -> convert.apply(this::readBody)).orElse(null);
    this.parser = parser;
    this.skipped = skipped;
    this.chunks = chunks;
    this.memory = memory;
    this.maxLineBytes = maxLineBytes(memory);
  }

  /** A line must fit twice while its buffer grows. Otherwise, its client would retry it forever. */
  private static int maxLineBytes(MemoryReservation memory) {
    int bytes = MAX_LINE_BYTES;
    while (bytes > MIB && memory.wouldExceedCapacity(2L * bytes + TARGET_BUFFER_BYTES)) {
      bytes -= MIB;
    }
    return bytes;
  }

  @Override
  public void run() {
    Optional<ServiceError> error = Optional.of(HttpErrors.INTERNAL);
    try {
      error = readAll();
      flushEvents();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      chunks.endInput(error);
    }
  }

  /** Reads the body. Returns the error that stopped the reader, or empty if there was none. */
  private Optional<ServiceError> readAll() throws InterruptedException {
    try {
      ByteSource source = converted == null ? this::readBody : converted;
      int bytesRead = 0;
      while (bytesRead >= 0 && !body.isAbandoned()) {
        bytesRead = source.read(buffer, limit, buffer.length - limit);
        limit += Math.max(0, bytesRead);
        parseLines();
        if (limit == buffer.length) {
          flushEvents();
          compactOrGrowBuffer();
        }
      }
      if (lineStart < limit) {
        parseLine(limit);
      }
      return Optional.empty();
    } catch (ServiceException e) {
      return Optional.of(e.error());
    }
  }

  /** Passes the parsed events on first, because the read may wait for the client. */
  private int readBody(byte[] target, int from, int length) {
    try {
      flushEvents();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw HttpErrors.STOPPING.exception();
    }
    return body.read(target, from, length);
  }

  private void parseLines() throws InterruptedException {
    for (int lineEnd = findLineEnd(); lineEnd >= 0; lineEnd = findLineEnd()) {
      if (!isDroppingLine) {
        parseLine(lineEnd);
      }
      isDroppingLine = false;
      lineStart = lineEnd + 1;
      scanPosition = lineStart;
      lineIndex++;
    }
    if (!isDroppingLine && limit - lineStart > maxLineBytes) {
      skipOrThrow(lineTooLong());
      isDroppingLine = true;
    }
    if (isDroppingLine) {
      lineStart = limit;
    }
  }

  private int findLineEnd() {
    scanPosition = Ascii.indexOf(buffer, scanPosition, limit, (byte) '\n');
    return scanPosition < limit ? scanPosition : -1;
  }

  /** Parses the current line, which ends at {@code lineEnd} (exclusive). */
  private void parseLine(int lineEnd) throws InterruptedException {
    int from = LineParser.trimStart(buffer, lineStart, lineEnd);
    int to = LineParser.trimEnd(buffer, from, lineEnd);
    if (from == to) {
      return;
    }
    Event event = parseOrSkip(from, to);
    if (event == null) {
      return;
    }
    int sizeBytes = to - from;
    boolean isFull =
        parsedEvents.size() == MAX_EVENTS_PER_FLUSH
            || parsedBytes + sizeBytes > MAX_BYTES_PER_FLUSH;
    if (isFull) {
      flushEvents();
    }
    parsedEvents.add(new NumberedEvent(lineIndex, event, sourceLineIndex()));
    parsedBytes += sizeBytes;
  }

  private @Nullable Event parseOrSkip(int from, int to) {
    try {
      if (to - from > maxLineBytes) {
        throw lineTooLong();
      }
      return parser.parse(buffer, from, to);
    } catch (ServiceException e) {
      skipOrThrow(e);
      return null;
    }
  }

  private void skipOrThrow(ServiceException e) {
    if (!skipped.trySkip(sourceLineIndex(), e.error())) {
      throw e.error().with(new ErrorDetail.Line(sourceLineIndex() + 1)).exception();
    }
  }

  private long sourceLineIndex() {
    return converted == null ? lineIndex : converted.line() - 1;
  }

  private ServiceException lineTooLong() {
    return new ServiceException(
        ErrorCode.RECORD_TOO_LARGE,
        "The line exceeds the limit of " + maxLineBytes / MIB + " MiB.");
  }

  private void flushEvents() throws InterruptedException {
    if (parsedEvents.isEmpty()) {
      return;
    }
    long reservedBytes =
        (long) EVENT_OVERHEAD_BYTES * parsedEvents.size()
            + NumberedEvent.countWithIds(parsedEvents) * Event.ID_HEAP_BYTES;
    if (!memory.tryReserve(reservedBytes)) {
      chunks.awaitIdle();
      reservedBytes = 0;
    }
    chunks.put(parsedEvents, parsedBytes, reservedBytes);
    parsedEvents = new ArrayList<>();
    parsedBytes = 0;
  }

  /** Compacts or replaces a full buffer, preserving the incomplete last line. */
  private void compactOrGrowBuffer() throws InterruptedException {
    int tailBytes = limit - lineStart;
    boolean longLine = tailBytes > buffer.length / 2;
    if (!longLine && buffer.length <= TARGET_BUFFER_BYTES && chunks.isIdle()) {
      moveTail(buffer);
      return;
    }
    int newCapacity =
        Math.max(
            Math.min(2 * buffer.length, TARGET_BUFFER_BYTES),
            tailBytes > TARGET_BUFFER_BYTES / 2 ? Math.min(2 * tailBytes, maxLineBytes + 2) : 0);
    if (!memory.tryReserve(newCapacity)) {
      chunks.awaitIdle();
      if (!chunks.isIdle()) {
        return; // The upload has ended, but its last chunk may still reference the buffer.
      }
      if (tailBytes < buffer.length) {
        moveTail(buffer);
        return;
      }
      awaitMemory(newCapacity);
    }
    long previousBytes = reservedBufferBytes;
    moveTail(new byte[newCapacity]);
    reservedBufferBytes = newCapacity;
    chunks.releaseAfterCommit(previousBytes);
  }

  private void moveTail(byte[] target) {
    System.arraycopy(buffer, lineStart, target, 0, limit - lineStart);
    buffer = target;
    limit -= lineStart;
    scanPosition -= lineStart;
    lineStart = 0;
  }

  private void awaitMemory(int bytes) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + MEMORY_TIMEOUT.toNanos();
    while (!memory.tryReserve(bytes)) {
      if (body.isAbandoned() || System.nanoTime() - deadlineNanos > 0) {
        throw HttpErrors.OVERLOADED.exception();
      }
      Thread.sleep(MEMORY_RETRY_INTERVAL);
    }
  }
}
