package io.ottla.cli.produce;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.http.json.JsonBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Uploads lines in order, with one request at a time on a thread of its own. A request has the
 * lines that arrived during the previous one. It stops at the first failure. Thread-safe.
 */
final class Uploader {
  private static final int INITIAL_REQUEST_BYTES = 256 * 1024;
  private static final int MAX_REQUEST_BYTES = 16 << 20;

  /** Requests grow while they are quicker than this, so that a slow link does not time out. */
  private static final Duration TARGET_DURATION = Duration.ofSeconds(2);

  private final Function<Request, Fields> call;
  private final DeliveryTracker tracker;
  private final Thread thread = Thread.ofPlatform().daemon().name("uploader").unstarted(this::run);

  // Guarded by this.
  private JsonBuffer waiting = new JsonBuffer(0);
  private LongStream.Builder waitingLines = LongStream.builder();
  private int requestBytes = INITIAL_REQUEST_BYTES;
  private boolean isClosed;

  /** The body that was taken last. It changes places with the waiting lines, which saves a copy. */
  private JsonBuffer taken = new JsonBuffer(0);

  /** Shrinks if a gateway rejects a request as too large. Used only by the thread. */
  private int maxRequestBytes = MAX_REQUEST_BYTES;

  /** The body of a request, and for each of its lines the line of the input. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Batch(JsonBuffer body, long[] lines) {
    /** Returns the lines {@code [from, to)}. */
    Batch slice(int from, int to) {
      int[] ends =
          IntStream.rangeClosed(0, body.lengthBytes())
              .filter(i -> i == 0 || body.array()[i - 1] == '\n')
              .toArray();
      return new Batch(
          new JsonBuffer(0).raw(body.array(), ends[from], ends[to]),
          Arrays.copyOfRange(lines, from, to));
    }
  }

  /**
   * Creates an uploader.
   *
   * @param call completes a request with its destination and sequence, and sends it with retries
   */
  Uploader(Function<Request, Fields> call, DeliveryTracker tracker) {
    this.call = call;
    this.tracker = tracker;
  }

  void start() {
    thread.start();
  }

  /** Adds a line, and blocks while a full request is waiting. Returns false after a failure. */
  synchronized boolean add(long lineNumber, JsonBuffer json) throws InterruptedException {
    while (waiting.lengthBytes() >= requestBytes && !isClosed) {
      wait();
    }
    if (waiting.lengthBytes() == 0) {
      notifyAll();
    }
    tracker.onSend();
    waiting.raw(json.array(), 0, json.lengthBytes());
    waitingLines.add(lineNumber);
    return !isClosed;
  }

  /** Blocks until all lines are committed, or one has failed. */
  void finish() throws InterruptedException {
    close();
    thread.join();
  }

  private synchronized void close() {
    isClosed = true;
    notifyAll();
  }

  private void run() {
    try {
      Batch batch = take();
      while (batch.lines().length > 0 && send(batch)) {
        batch = take();
      }
    } catch (InterruptedException | RuntimeException | Error e) {
      tracker.onFailure(1, OttlaException.of("producer_failed", e.toString(), e));
    } finally {
      close();
    }
  }

  /** Waits for lines, and returns none once all have been taken after {@link #finish}. */
  private synchronized Batch take() throws InterruptedException {
    while (waiting.lengthBytes() == 0 && !isClosed) {
      wait();
    }
    var batch = new Batch(waiting, waitingLines.build().toArray());
    waiting = taken;
    taken = batch.body();
    waiting.truncateTo(0);
    waitingLines = LongStream.builder();
    notifyAll();
    return batch;
  }

  /** Returns whether all lines were committed. */
  private boolean send(Batch batch) {
    int sizeBytes = batch.body().lengthBytes();
    long startedNanos = System.nanoTime();
    try {
      tracker.onCommitted(
          call.apply(Request.post("events").upload(batch.body().array(), sizeBytes)));
      boolean wasQuick = System.nanoTime() - startedNanos < TARGET_DURATION.toNanos();
      resize(wasQuick ? Math.max(INITIAL_REQUEST_BYTES, 2 * sizeBytes) : sizeBytes / 2);
      return true;
    } catch (OttlaException e) {
      var problem = new Fields(e.attributes());
      boolean namesLine = problem.has("line");
      int count = batch.lines().length;
      if (e.status() == 413 && !e.mayBeAppended() && !namesLine && count > 1) {
        maxRequestBytes = sizeBytes / 2;
        return send(batch.slice(0, count / 2)) && send(batch.slice(count / 2, count));
      }
      if (problem.has("partitions")) {
        tracker.onCommitted(problem);
      }
      // The lines before a rejected one are committed. Later ones are not, unless its id is at
      // fault.
      boolean endsAtLine = namesLine && !e.code().equals("id_reused");
      tracker.onFailure(
          batch.lines()[namesLine ? problem.integer("line") - 1 : 0],
          endsAtLine ? e.withMayBeAppended(false) : e);
      return false;
    }
  }

  private synchronized void resize(int bytes) {
    requestBytes = Math.clamp(bytes, 1, maxRequestBytes);
  }
}
