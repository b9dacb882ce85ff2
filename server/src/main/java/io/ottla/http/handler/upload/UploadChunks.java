package io.ottla.http.handler.upload;

import io.ottla.http.problem.Problem;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Hands an upload's events from the thread that reads them to the thread that commits them. While a
 * piece is committed, the next one gathers, up to a bound at which the reader waits. So pieces grow
 * with the load, and events that trickle in are committed at once. Thread-safe, for one reader and
 * one committer.
 */
final class UploadChunks {
  private static final int FULL_BYTES = 1024 * 1024;
  private static final int FULL_EVENTS = 16 * 1024;

  private final MemoryReservation memory;
  private final ReentrantLock lock = new ReentrantLock();

  /** Signalled when events have gathered, or the end has come. */
  private final Condition gathered = lock.newCondition();

  /** Signalled when a piece was taken or committed, or the committer has stopped. */
  private final Condition moved = lock.newCondition();

  // Guarded by the lock, like all fields below.
  private List<NumberedEvent> events = new ArrayList<>();
  private int eventsBytes;
  private long heldBytes;
  private boolean committing;
  private boolean ended;
  private boolean stopped;
  private @Nullable Problem problem;

  /**
   * The events that are committed together.
   *
   * @param heldBytes the memory that is no longer needed when the piece is committed
   */
  record Piece(List<NumberedEvent> events, long heldBytes) {}

  UploadChunks(MemoryReservation memory) {
    this.memory = memory;
  }

  /**
   * Adds events to the next piece. Waits while that piece has no room for them; an empty piece
   * always has room. Called by the reader.
   *
   * @param bytes the size of their lines
   * @param held the memory that was taken for them
   */
  void put(List<NumberedEvent> more, int bytes, long held) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (!stopped && !events.isEmpty() && !hasRoom(more.size(), bytes)) {
        moved.await();
      }
      events.addAll(more);
      eventsBytes += bytes;
      heldBytes += held;
      gathered.signal();
    } finally {
      lock.unlock();
    }
  }

  private boolean hasRoom(int moreEvents, int moreBytes) {
    return eventsBytes + moreBytes <= FULL_BYTES && events.size() + moreEvents <= FULL_EVENTS;
  }

  /** Gives memory back once everything that was put is committed. Called by the reader. */
  void release(long held) {
    lock.lock();
    try {
      if (isIdle()) {
        memory.release(held);
      } else {
        heldBytes += held;
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns whether everything that was put is committed, so that nobody needs its bytes any more.
   * A piece whose outcome is unknown never counts as committed: it may still be on its way. Called
   * by the reader.
   */
  boolean isIdle() {
    lock.lock();
    try {
      return events.isEmpty() && !committing;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits until everything that was put is committed, or the committer has stopped. Called by the
   * reader.
   */
  void awaitIdle() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (!stopped && !isIdle()) {
        moved.await();
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Declares that nothing more will be put. Called by the reader.
   *
   * @param why the problem for which the rest of the body is not read; null at the end of the body
   */
  void end(@Nullable Problem why) {
    lock.lock();
    try {
      problem = why;
      ended = true;
      gathered.signal();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the next piece; null if the end has come, or if there is no piece in time. Called by
   * the committer.
   */
  @Nullable Piece take(Duration longest) throws InterruptedException {
    long leftNanos = longest.toNanos();
    lock.lockInterruptibly();
    try {
      while (events.isEmpty()) {
        if (ended || leftNanos <= 0) {
          return null;
        }
        leftNanos = gathered.awaitNanos(leftNanos);
      }
      Piece piece = new Piece(events, heldBytes);
      events = new ArrayList<>(events.size());
      eventsBytes = 0;
      heldBytes = 0;
      committing = true;
      moved.signal();
      return piece;
    } finally {
      lock.unlock();
    }
  }

  /** Declares that the piece is committed. Called by the committer. */
  void committed(Piece piece) {
    memory.release(piece.heldBytes());
    lock.lock();
    try {
      committing = false;
      moved.signal();
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether all pieces were taken and no more will come. Called by the committer. */
  boolean areOver() {
    lock.lock();
    try {
      return ended && events.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /**
   * The problem for which the rest of the body is not read; null if the whole body was read. Known
   * once the reader has ended.
   */
  @Nullable Problem problem() {
    lock.lock();
    try {
      return problem;
    } finally {
      lock.unlock();
    }
  }

  /** Declares that nothing more will be taken. Called by the committer. */
  void stop() {
    lock.lock();
    try {
      stopped = true;
      moved.signal();
    } finally {
      lock.unlock();
    }
  }
}
