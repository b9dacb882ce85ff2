package io.ottla.state.producer;

import com.github.benmanes.caffeine.cache.Interner;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The heap budget for the producer, event id, transaction and queue state of all replicas in this
 * process. Tracks usage against a limit, and interns objects that replicas have in common.
 * Thread-safe.
 *
 * <h2>Accounting</h2>
 *
 * Each replica is charged as if nothing were interned. Actual usage can be lower, because local
 * replicas of a group use a single instance of each closed sequence block.
 *
 * <h2>Enforcement</h2>
 *
 * While {@link #isFull} is true, leaders reject appends from producers that are new to a partition,
 * before proposing them. While {@link #isUnderPressure} is true, leaders propose {@code
 * EvictSequences} commands to free memory. Applying an entry never depends on this budget, so
 * replicas remain deterministic.
 */
public final class ProducerMemory {
  /**
   * The maximum number of event ids per replica, regardless of heap size, because every checkpoint
   * writes all of them.
   */
  private static final int MAX_IDS = 2_000_000;

  private final LongSupplier limitBytes;
  private final List<Account> accounts = new CopyOnWriteArrayList<>();
  private final Interner<SequenceBlock> blocks = Interner.newWeakInterner();
  private final Interner<ProducerKey> producers = Interner.newWeakInterner();

  /** Creates a budget whose limit may change over time. */
  public ProducerMemory(LongSupplier limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** Creates a budget without a limit. */
  public static ProducerMemory unlimited() {
    return new ProducerMemory(() -> Long.MAX_VALUE);
  }

  /** Returns the total number of bytes charged to all replicas. */
  public long usedBytes() {
    long total = 0;
    for (Account account : accounts) {
      total += account.usedBytes.get() + account.queueBytes;
    }
    return total;
  }

  /**
   * Returns whether usage exceeds 75% of the limit, in which case partitions accept no new
   * producers.
   */
  public boolean isFull() {
    return isFullWith(limitBytes.getAsLong());
  }

  /** Returns whether the budget would be {@link #isFull full} under the given limit. */
  public boolean isFullWith(long assumedLimitBytes) {
    return usedBytes() > assumedLimitBytes / 4 * 3;
  }

  /**
   * Returns whether usage exceeds 50% of the limit, in which case old producer state should be
   * evicted.
   */
  public boolean isUnderPressure() {
    return usedBytes() > limitBytes.getAsLong() / 2;
  }

  /**
   * Returns the maximum number of event ids per replica. Ids may use a third of the budget, divided
   * evenly among the replicas.
   */
  public int maxIds() {
    long bytesPerReplica = limitBytes.getAsLong() / 3 / Math.max(1, accounts.size());
    return Math.clamp(bytesPerReplica / IdWindow.HEAP_BYTES_PER_ID, 1, MAX_IDS);
  }

  /**
   * Returns the fraction of the queue quota that would be in use after adding the given number of
   * bytes. The quota is a third of the budget, and the result may exceed 1.
   */
  public double queueUtilization(long additionalBytes) {
    long bytes = additionalBytes;
    for (Account account : accounts) {
      bytes += account.queueBytes;
    }
    return 3.0 * bytes / limitBytes.getAsLong();
  }

  /** Opens an account for one replica. Its usage counts against the budget until it is closed. */
  public Account openAccount() {
    Account account = new Account();
    accounts.add(account);
    return account;
  }

  /**
   * The memory usage of one replica. Updated by the replica's apply thread; any thread may read it.
   */
  public final class Account implements AutoCloseable {
    private final AtomicLong usedBytes = new AtomicLong();

    private volatile long queueBytes;

    private Account() {}

    /** Sets the current size of the replica's queue state. */
    public void setQueueBytes(long bytes) {
      queueBytes = bytes;
    }

    /** Adjusts the usage of all state other than queues. A negative value releases memory. */
    public void add(long deltaBytes) {
      if (deltaBytes != 0) {
        usedBytes.addAndGet(deltaBytes);
      }
    }

    public boolean isFull() {
      return ProducerMemory.this.isFull();
    }

    /** Returns the canonical instance of the block, shared by all replicas. */
    public SequenceBlock intern(SequenceBlock block) {
      return blocks.intern(block);
    }

    /** Returns the canonical instance of the key, shared by all partitions. */
    public ProducerKey intern(ProducerKey producer) {
      return producers.intern(producer);
    }

    @Override
    public void close() {
      accounts.remove(this);
    }
  }
}
