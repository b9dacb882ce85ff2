package io.ottla.http.handler.upload;

import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A bounded buffer that passes an upload's events from the reader thread to the committer thread.
 *
 * <p>While one chunk is being committed, the next one accumulates, and the reader blocks when it is
 * full. Chunks therefore grow with the load, while events that arrive slowly are committed
 * immediately. Thread-safe for one reader and one committer.
 */
final class UploadChunks {
  private static final int MAX_CHUNK_BYTES = 1024 * 1024;
  private static final int MAX_CHUNK_EVENTS = 16 * 1024;

  private final MemoryReservation memory;
  private final ReentrantLock lock = new ReentrantLock();

  /** Signalled when events are added or the input ends. */
  private final Condition eventsAvailable = lock.newCondition();

  /** Signalled when a chunk is taken or committed, or the committer stops. */
  private final Condition committerProgress = lock.newCondition();

  // All fields below are guarded by lock.
  private List<NumberedEvent> events = new ArrayList<>();
  private int sizeBytes;
  private long reservedBytes;
  private boolean committing;
  private boolean inputEnded;
  private boolean stopped;
  private Optional<ServiceError> error = Optional.empty();

  /**
   * Events that are committed together.
   *
   * @param reservedBytes the memory to release once the chunk is committed
   */
  record Chunk(List<NumberedEvent> events, long reservedBytes) {}

  UploadChunks(MemoryReservation memory) {
    this.memory = memory;
  }

  /**
   * Adds events to the next chunk, blocking while they do not fit. An empty chunk accepts any size.
   * Called by the reader.
   *
   * @param lineBytes the total size of the events' lines
   * @param memoryBytes the memory reserved for the events
   */
  void put(List<NumberedEvent> newEvents, int lineBytes, long memoryBytes)
      throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (!stopped && !events.isEmpty() && !hasCapacity(newEvents.size(), lineBytes)) {
        committerProgress.await();
      }
      events.addAll(newEvents);
      sizeBytes += lineBytes;
      reservedBytes += memoryBytes;
      eventsAvailable.signal();
    } finally {
      lock.unlock();
    }
  }

  private boolean hasCapacity(int additionalEvents, int additionalBytes) {
    return sizeBytes + additionalBytes <= MAX_CHUNK_BYTES
        && events.size() + additionalEvents <= MAX_CHUNK_EVENTS;
  }

  /**
   * Releases memory once all events added so far are committed. Does not block. Called by the
   * reader.
   */
  void releaseAfterCommit(long memoryBytes) {
    lock.lock();
    try {
      if (isIdle()) {
        memory.release(memoryBytes);
      } else {
        reservedBytes += memoryBytes;
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns whether all events added so far are committed, so that their buffer can be reused. A
   * chunk with an unknown outcome never counts as committed, because it may still be in flight.
   * Called by the reader.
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
   * Blocks until all events added so far are committed or the committer stops. Called by the
   * reader.
   */
  void awaitIdle() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (!stopped && !isIdle()) {
        committerProgress.await();
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Signals that no more events will be added. Called by the reader.
   *
   * @param failure the error that stopped the reader, or null at the end of the body
   */
  void endInput(Optional<ServiceError> failure) {
    lock.lock();
    try {
      error = failure;
      inputEnded = true;
      eventsAvailable.signal();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits for the next chunk. Called by the committer.
   *
   * @return the chunk, or null at the end of the input or on timeout
   */
  @Nullable Chunk take(Duration timeout) throws InterruptedException {
    long remainingNanos = timeout.toNanos();
    lock.lockInterruptibly();
    try {
      while (events.isEmpty()) {
        if (inputEnded || remainingNanos <= 0) {
          return null;
        }
        remainingNanos = eventsAvailable.awaitNanos(remainingNanos);
      }
      Chunk chunk = new Chunk(events, reservedBytes);
      events = new ArrayList<>(events.size());
      sizeBytes = 0;
      reservedBytes = 0;
      committing = true;
      committerProgress.signal();
      return chunk;
    } finally {
      lock.unlock();
    }
  }

  /** Marks the chunk as committed and releases its memory. Called by the committer. */
  void markCommitted(Chunk chunk) {
    memory.release(chunk.reservedBytes());
    lock.lock();
    try {
      committing = false;
      committerProgress.signal();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns whether the input has ended and all chunks have been taken. Called by the committer.
   */
  boolean isDrained() {
    lock.lock();
    try {
      return inputEnded && events.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the error that stopped the reader, or empty if it read the entire body. Valid only
   * after {@link #endInput}.
   */
  Optional<ServiceError> error() {
    lock.lock();
    try {
      return error;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Signals that no more chunks will be taken, and unblocks the reader. Called by the committer.
   */
  void stop() {
    lock.lock();
    try {
      stopped = true;
      committerProgress.signal();
    } finally {
      lock.unlock();
    }
  }
}
