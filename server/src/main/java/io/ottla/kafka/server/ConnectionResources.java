package io.ottla.kafka.server;

import io.ottla.kafka.wire.BudgetExceededException;
import io.ottla.kafka.wire.RequestBudget;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.ConnectionSlots;
import io.ottla.platform.memory.EvictableClient;
import io.ottla.platform.memory.FairShare;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What one connection holds of the resources that owners share: its slot among the connections, and
 * its share of the request pool. Both belong to the unauthenticated clients until it has a
 * principal with permissions. Thread-safe, but only one thread at a time may change the owner or
 * call {@link #reserveState}.
 */
final class ConnectionResources implements AutoCloseable {
  /** The memory for a connection's requests that is not reserved from the request pool. */
  private static final int ALLOWANCE_BYTES = 16 * 1024;

  /** Estimated heap size of what a connection remembers about one partition. */
  private static final int PARTITION_STATE_BYTES = 256;

  /** The number of partitions whose state is part of the footprint of every connection. */
  private static final int UNRESERVED_PARTITIONS = 16;

  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** Longer than the delay after a failed login, for which an evicted client keeps its slot. */
  private static final Duration ACCEPT_TIMEOUT = Duration.ofSeconds(10);

  private static final long RETRY_INTERVAL_NANOS = Duration.ofMillis(2).toNanos();

  private final MemoryPool allowance = new MemoryPool(ALLOWANCE_BYTES);
  private final KafkaServerContext context;
  private final EvictableClient client;
  private volatile Holdings holdings;
  private volatile ConnectionSlots.@Nullable Slot slot;

  /** The request memory that the connection holds for one owner. */
  private record Holdings(Claimant claimant, FairShare requests, MemoryReservation state) {}

  ConnectionResources(KafkaServerContext context, Claimant claimant, EvictableClient client) {
    this.context = context;
    this.client = client;
    this.holdings = holdingsOf(claimant);
  }

  private Holdings holdingsOf(Claimant claimant) {
    FairShare share = context.config().requestMemory().shareOf(claimant, client);
    return new Holdings(claimant, share, new MemoryReservation(share));
  }

  Claimant claimant() {
    return holdings.claimant();
  }

  /**
   * Takes a slot for a new connection, and returns whether there was one.
   *
   * @param mayWait whether to block until another unauthenticated connection has authenticated, or
   *     has been evicted
   * @param idleTime returns how long the connection has had no request
   * @param isClosed ends the wait
   */
  boolean tryOpen(boolean mayWait, Supplier<Duration> idleTime, BooleanSupplier isClosed) {
    ConnectionSlots slots = context.connectionQuotas().slots();
    EvictableClient evictable = EvictableClient.of(idleTime, client::evict);
    long deadlineNanos = System.nanoTime() + ACCEPT_TIMEOUT.toNanos();
    slot = slots.tryAcquire(claimant(), evictable);
    while (slot == null) {
      if (!mayWait || isClosed.getAsBoolean() || System.nanoTime() - deadlineNanos > 0) {
        return false;
      }
      LockSupport.parkNanos(RETRY_INTERVAL_NANOS);
      slot = slots.tryAcquire(claimant(), evictable);
    }
    return true;
  }

  /**
   * Charges the connection and its later requests to the given owner. No other request may be in
   * progress.
   *
   * @throws BudgetExceededException if that owner has too many connections
   */
  void assignTo(Claimant claimant) {
    if (claimant.equals(claimant())) {
      return;
    }
    ConnectionSlots.Slot current = slot;
    if (current != null && !current.tryAssignTo(claimant)) {
      throw new BudgetExceededException("too many connections of " + claimant.owner());
    }
    holdings.state().close();
    holdings = holdingsOf(claimant);
  }

  /** Returns an empty budget for the next request. */
  RequestBudget newBudget() {
    return new RequestBudget(allowance, holdings.requests(), System::nanoTime);
  }

  /**
   * Adjusts the reservation for what the connection remembers between requests. May block.
   *
   * @throws BudgetExceededException if the owner lacks the memory
   */
  void reserveState(int partitions) {
    long bytes = (long) Math.max(0, partitions - UNRESERVED_PARTITIONS) * PARTITION_STATE_BYTES;
    MemoryReservation state = holdings.state();
    long excessBytes = state.reservedBytes() - bytes;
    if (excessBytes > 0) {
      state.release(excessBytes);
    } else if (!state.ensureReserved(bytes, TIMEOUT)) {
      throw new BudgetExceededException(
          "not enough memory for the state of " + partitions + " partitions");
    }
  }

  private synchronized void releaseSlot() {
    ConnectionSlots.Slot current = slot;
    if (current != null) {
      slot = null;
      current.release();
    }
  }

  /** Releases the slot and the state. Requests release their own memory. Idempotent. */
  @Override
  public void close() {
    holdings.state().close();
    releaseSlot();
  }
}
