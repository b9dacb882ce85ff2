package io.ottla.kafka.server;

import io.ottla.kafka.request.Response;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The requests of a connection that are not answered yet while the next ones are read. A thread of
 * its own waits for the oldest answer, writes it, and goes on to the next. It begins with the first
 * request, since many connections never have one. So answers leave in the order of the requests.
 *
 * <p>Thread-safe, but only one thread, the reader of the connection, adds requests and waits here.
 */
final class PendingResponses {
  private static final Logger LOG = LoggerFactory.getLogger(PendingResponses.class);
  private static final int MOST_REQUESTS = 16;
  private static final long MOST_BYTES = 8 << 20;

  /** Guards all fields below. */
  private final ReentrantLock lock = new ReentrantLock();

  private final Condition changed = lock.newCondition();
  private final Queue<OwedAnswer> waiting = new ArrayDeque<>();
  private long waitingBytes;
  private boolean hasWriter;
  private boolean ended;

  /** A request without its answer. */
  interface OwedAnswer extends AutoCloseable {
    /** The memory that the request holds. */
    int sizeBytes();

    /** Waits for the answer. */
    Response await() throws InterruptedException;

    /** Ends a wait that the answer can do without. Called beside the other methods. */
    void endWait();

    /** Writes the answer. */
    void write(Response reply) throws IOException;

    /** Ends the connection, as no further answer can be understood. */
    void fail(Throwable reason);

    /** Notes that the request is over, whether it was answered or not. */
    @Override
    void close();
  }

  /** Waits until one more request of this size may be begun. */
  void awaitRoom(int sizeBytes) throws InterruptedException {
    lock.lock();
    try {
      while (!waiting.isEmpty()
          && (waiting.size() >= MOST_REQUESTS || waitingBytes + sizeBytes > MOST_BYTES)) {
        changed.await();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Waits until all requests are answered. */
  void awaitNone() throws InterruptedException {
    lock.lock();
    try {
      while (!waiting.isEmpty()) {
        changed.await();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Lets the oldest request answer as soon as it can. A fetch that waits is always the oldest. */
  void endWait() {
    OwedAnswer oldest;
    lock.lock();
    try {
      oldest = waiting.peek();
    } finally {
      lock.unlock();
    }
    if (oldest != null) {
      oldest.endWait();
    }
  }

  /** Returns whether all requests are answered. Then the reader may write by itself. */
  boolean isEmpty() {
    lock.lock();
    try {
      return waiting.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /** Adds a request, which its owner here closes. */
  void add(OwedAnswer request) {
    lock.lock();
    try {
      waiting.add(request);
      waitingBytes += request.sizeBytes();
      changed.signalAll();
      if (!hasWriter) {
        hasWriter = true;
        Thread.ofVirtual().name("kafka-answers").start(this::write);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Lets the thread end once all requests are answered. No more are added. */
  void end() {
    lock.lock();
    try {
      ended = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  private void write() {
    try {
      boolean fails = false;
      OwedAnswer oldest = oldest();
      while (oldest != null) {
        fails |= !answer(oldest, fails);
        remove(oldest);
        oldest = oldest();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private @Nullable OwedAnswer oldest() throws InterruptedException {
    lock.lock();
    try {
      while (waiting.isEmpty() && !ended) {
        changed.await();
      }
      return waiting.peek();
    } finally {
      lock.unlock();
    }
  }

  private void remove(OwedAnswer request) {
    lock.lock();
    try {
      waiting.remove();
      waitingBytes -= request.sizeBytes();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Answers a request. After a failure, the answers to later requests are only waited for, since
   * their memory is still in use.
   *
   * @return whether the client can be answered further
   */
  private static boolean answer(OwedAnswer request, boolean fails) {
    try (request) {
      Response reply = request.await();
      if (!fails) {
        request.write(reply);
      } else if (reply instanceof Response.Ready unwritten) {
        unwritten.written().run(); // nothing will be written
      }
      return true;
    } catch (IOException | InterruptedException e) {
      request.fail(e);
    } catch (RuntimeException | Error e) { // the reader would wait for this thread for ever
      LOG.error("a request was not answered", e);
      request.fail(e);
    }
    return false;
  }
}
