package io.ottla.kafka.wire;

import io.ottla.platform.memory.FairShare;
import io.ottla.platform.memory.MemoryPool;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The memory and time that one request may use, from its first byte until its response has been
 * written. Used by one thread at a time.
 *
 * <p>Invariant: the frame, the parsed request and the serialized response are each reserved before
 * they are allocated. {@link RequestInput} charges each element of the request enough for one
 * element of the response. A handler that returns more than that must call {@link
 * #reserveElements}.
 *
 * <p>Methods that reserve may block, and throw {@link BudgetExceededException}.
 */
public final class RequestBudget implements AutoCloseable {
  /**
   * Estimated heap size of an element of a request, together with the objects that its handler and
   * its response need for it.
   */
  private static final int REQUEST_ELEMENT_BYTES = 512;

  /** Estimated heap size of an element of a response, such as a partition with its replicas. */
  private static final int RESPONSE_ELEMENT_BYTES = 256;

  /** Small charges are combined, because the shared pool has a lock. */
  private static final int MIN_SHARED_BYTES = 16 * 1024;

  private static final Duration ADMISSION_TIMEOUT = Duration.ofSeconds(10);

  /** Shorter, because the request keeps its memory from others while it waits for more. */
  private static final Duration GROWTH_TIMEOUT = Duration.ofSeconds(3);

  private static final long TIME_SLICE_NANOS = Duration.ofMillis(2).toNanos();
  private static final Duration TIME_LIMIT = Duration.ofSeconds(60);

  private final MemoryPool allowance;
  private final FairShare share;
  private final LongSupplier nanoTime;
  private long allowanceBytes;
  private long sharedBytes;
  private long usedBytes;
  private long leasedBytes;
  private long reservedResponseBytes;
  private long requestElements;
  private boolean hasStarted;
  private long startNanos;
  private long sliceStartNanos;

  /**
   * Creates an empty budget.
   *
   * @param allowance the connection's own memory, which is used first, so that small requests
   *     proceed while the shared pool is exhausted
   * @param share the connection's share of the request pool
   * @param nanoTime the clock for {@link #step}
   */
  public RequestBudget(MemoryPool allowance, FairShare share, LongSupplier nanoTime) {
    this.allowance = allowance;
    this.share = share;
    this.nanoTime = nanoTime;
  }

  /** Reserves the memory for bytes that are about to be received. */
  void admit(int bytes) {
    if (!admit(bytes, ADMISSION_TIMEOUT)) {
      throw lacksMemory(bytes);
    }
  }

  /** Like {@link #admit}, but returns false instead of blocking. */
  boolean tryAdmit(int bytes) {
    return admit(bytes, Duration.ZERO);
  }

  private boolean admit(int bytes, Duration timeout) {
    if (allowance.tryReserve(bytes)) {
      allowanceBytes += bytes;
    } else if (share.admit(bytes, timeout)) {
      sharedBytes += bytes;
    } else {
      return false;
    }
    usedBytes += bytes;
    return true;
  }

  /** Returns the most that this request could reserve if there were no others. */
  public long limitBytes() {
    return share.limitBytes();
  }

  /** Reserves memory for what the caller is about to allocate. */
  public void reserve(long bytes) {
    if (!reserve(bytes, GROWTH_TIMEOUT)) {
      throw lacksMemory(bytes);
    }
  }

  /** Reserves memory without blocking. Returns false and reserves nothing if too little is free. */
  public boolean tryReserve(long bytes) {
    return reserve(bytes, Duration.ZERO);
  }

  /** Reserves memory for elements of the response that have no counterpart in the request. */
  public void reserveElements(long count) {
    reserve(count * RESPONSE_ELEMENT_BYTES);
  }

  /**
   * Reserves memory for objects and for their part of the serialized response, for a handler that
   * can report a lack of it to the client. Returns false and reserves nothing if too little is
   * free.
   */
  public boolean reserveWithResponse(long heapBytes, long responseBytes) {
    boolean isReserved = reserve(heapBytes + responseBytes, GROWTH_TIMEOUT);
    reservedResponseBytes += isReserved ? responseBytes : 0;
    return isReserved;
  }

  private boolean reserve(long bytes, Duration timeout) {
    long missingBytes = usedBytes + bytes - allowanceBytes - sharedBytes;
    if (missingBytes > 0) {
      long stepBytes = Math.max(missingBytes, MIN_SHARED_BYTES);
      if (allowance.tryReserve(missingBytes)) {
        allowanceBytes += missingBytes;
      } else if (sharedBytes + stepBytes <= share.limitBytes()
          && share.reserve(stepBytes, timeout)) {
        sharedBytes += stepBytes;
      } else {
        return false;
      }
    }
    usedBytes += bytes;
    return true;
  }

  private BudgetExceededException lacksMemory(long bytes) {
    return new BudgetExceededException(
        "not enough memory for a request that needs "
            + (usedBytes + bytes)
            + " bytes; all requests of its owner share "
            + limitBytes()
            + ", which --memory raises");
  }

  /** Reserves memory for elements of the request. */
  void reserveRequestElements(int count) {
    requestElements += count;
    reserve((long) count * REQUEST_ELEMENT_BYTES);
  }

  /** Returns the number of elements in all arrays of the request that have been parsed. */
  long requestElements() {
    return requestElements;
  }

  /** Declares records of the response whose memory is reserved in another pool until it is sent. */
  public void addLeasedBytes(long bytes) {
    leasedBytes += bytes;
  }

  /** Reserves the memory for a serialized response, except for its leased records. */
  void reserveResponse(int copiedBytes, int totalBytes) {
    if (copiedBytes < 0 || totalBytes < 0) {
      throw new BudgetExceededException("the response exceeds 2 GiB");
    }
    long bytes = Math.max(copiedBytes, totalBytes - leasedBytes);
    reserve(Math.max(0, bytes - reservedResponseBytes));
  }

  /**
   * Must be called in each iteration of a loop that reads a log, calls Raft or examines all objects
   * of a kind. Lets other requests run, because virtual threads are not preempted.
   *
   * @throws BudgetExceededException a minute after the first call
   */
  @SuppressWarnings("ThreadPriorityCheck")
  public void step() {
    long nowNanos = nanoTime.getAsLong();
    if (!hasStarted) {
      hasStarted = true;
      startNanos = nowNanos;
      sliceStartNanos = nowNanos;
    } else if (nowNanos - startNanos > TIME_LIMIT.toNanos()) {
      throw new BudgetExceededException(
          "the request took more than " + TIME_LIMIT.toSeconds() + " seconds");
    } else if (nowNanos - sliceStartNanos > TIME_SLICE_NANOS) {
      Thread.yield();
      sliceStartNanos = nanoTime.getAsLong();
    }
  }

  /** Releases all memory that has been reserved so far. Idempotent. */
  @Override
  public void close() {
    allowance.release(allowanceBytes);
    if (sharedBytes > 0) {
      share.release(sharedBytes);
    }
    allowanceBytes = 0;
    sharedBytes = 0;
    usedBytes = 0;
    reservedResponseBytes = 0;
  }
}
