package io.ottla.kafka.server;

import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.BudgetExceededException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The queue of a connection's pipelined requests that still need a response. A writer thread waits
 * for each response in turn and writes it, so responses are sent in request order. The thread is
 * started lazily, because many connections never queue a request.
 *
 * <p>Thread-safe, but only the connection's reader thread may add requests or call the await
 * methods.
 */
final class PendingResponses {
  private static final Logger LOG = LoggerFactory.getLogger(PendingResponses.class);
  private static final int MAX_REQUESTS = 16;
  private static final long MAX_BYTES = 8 << 20;

  private volatile Runnable onWriterExit = () -> {};

  /** Guards all fields below. */
  private final ReentrantLock lock = new ReentrantLock();

  private final Condition changed = lock.newCondition();
  private final Queue<InFlightRequest> queue = new ArrayDeque<>();
  private long queuedBytes;
  private boolean writerStarted;
  private boolean closed;

  /** A request whose response has not been written yet. */
  interface InFlightRequest extends AutoCloseable {
    /** Returns the memory held by the request. */
    int sizeBytes();

    /** Blocks until the response is available. */
    Response await() throws InterruptedException;

    /**
     * Ends an optional wait, such as a fetch's long poll. May run concurrently with the other
     * methods.
     */
    void endWait();

    /** Writes the response to the client. */
    void write(Response response) throws IOException;

    /** Closes the connection, because the client could not interpret any later response. */
    void fail(Throwable cause);

    /** Releases the request, whether or not a response was written. */
    @Override
    void close();
  }

  /** Blocks until the queue has capacity for a request of the given size. */
  void awaitCapacity(int sizeBytes) throws InterruptedException {
    lock.lock();
    try {
      while (!queue.isEmpty()
          && (queue.size() >= MAX_REQUESTS || queuedBytes + sizeBytes > MAX_BYTES)) {
        changed.await();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Blocks until all queued requests have completed. */
  void awaitEmpty() throws InterruptedException {
    lock.lock();
    try {
      while (!queue.isEmpty()) {
        changed.await();
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Makes the oldest request complete as soon as possible. A waiting fetch is always the oldest.
   */
  void endWait() {
    InFlightRequest oldest = oldest();
    if (oldest != null) {
      oldest.endWait();
    }
  }

  /**
   * Returns whether all requests have completed, in which case the reader thread may write
   * directly.
   */
  boolean isEmpty() {
    lock.lock();
    try {
      return queue.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /** Enqueues a request. The queue takes ownership and closes it. */
  void add(InFlightRequest request) {
    lock.lock();
    try {
      queue.add(request);
      queuedBytes += request.sizeBytes();
      changed.signalAll();
      if (!writerStarted) {
        writerStarted = true;
        Thread.ofVirtual().name("kafka-responses").start(this::runWriter);
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Lets the writer thread exit once the queue has drained. No requests may be added afterwards.
   *
   * @param afterLastRequest runs once no request is in progress: on the calling thread if there is
   *     none now, and otherwise on the writer thread
   */
  void close(Runnable afterLastRequest) {
    lock.lock();
    try {
      closed = true;
      changed.signalAll();
      if (!queue.isEmpty()) {
        onWriterExit = afterLastRequest;
        return;
      }
    } finally {
      lock.unlock();
    }
    afterLastRequest.run();
  }

  private void runWriter() {
    try {
      boolean failed = false;
      while (awaitRequest()) {
        failed |= !respondToOldest(failed);
      }
      onWriterExit.run();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Has its own stack frame, so that an idle writer does not retain its last request. */
  private boolean respondToOldest(boolean failed) {
    InFlightRequest oldest = Objects.requireNonNull(oldest());
    boolean hasResponded = respond(oldest, failed);
    remove(oldest);
    return hasResponded;
  }

  /** Returns false once the queue is closed and empty. */
  private boolean awaitRequest() throws InterruptedException {
    lock.lock();
    try {
      while (queue.isEmpty() && !closed) {
        changed.await();
      }
      return !queue.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  private @Nullable InFlightRequest oldest() {
    lock.lock();
    try {
      return queue.peek();
    } finally {
      lock.unlock();
    }
  }

  private void remove(InFlightRequest request) {
    lock.lock();
    try {
      queue.remove();
      queuedBytes -= request.sizeBytes();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits for a response and writes it. After a failure, later responses are discarded, but must
   * still be awaited because their memory is in use until they complete.
   *
   * @param failed whether an earlier request has failed
   * @return false if this request failed, so that no further responses may be written
   */
  private static boolean respond(InFlightRequest request, boolean failed) {
    try (request) {
      Response response = request.await();
      if (!failed) {
        request.write(response);
      } else if (response instanceof Response.Ready unwritten) {
        unwritten.onComplete().run(); // release its buffers
      }
      return true;
    } catch (IOException | InterruptedException | BudgetExceededException e) {
      request.fail(e);
    } catch (RuntimeException | Error e) { // or the reader would wait for this thread forever
      LOG.error("failed to respond to request", e);
      request.fail(e);
    }
    return false;
  }
}
