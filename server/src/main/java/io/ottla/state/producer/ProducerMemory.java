package io.ottla.state.producer;

import com.github.benmanes.caffeine.cache.Interner;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The heap memory for what the partitions of all replicas in this process remember of producers,
 * ids and queues. It knows its limit and the amount in use, and holds the objects that replicas
 * share. Thread-safe.
 *
 * <h2>What is counted</h2>
 *
 * Each replica counts the memory that it would take if it shared nothing. All replicas of a group
 * share one instance of each full block, so the real amount is lower.
 *
 * <h2>What the bound does</h2>
 *
 * While {@link #isFull} holds, no producer may begin with another partition. The leader refuses
 * this before anything is appended. While {@link #isTight} holds, the leaders shorten what is
 * remembered, by an entry ({@code ShortenProducers}). The application of an entry never depends on
 * this memory, but only on the entries.
 */
public final class ProducerMemory {
  /** The most ids of one store with any heap, since each checkpoint writes them all. */
  private static final int MOST_IDS = 2_000_000;

  private final LongSupplier limitBytes;
  private final List<StoreMemory> shares = new CopyOnWriteArrayList<>();
  private final Interner<SequenceBlock> blocks = Interner.newWeakInterner();
  private final Interner<ProducerKey> producers = Interner.newWeakInterner();

  /** Creates a memory whose limit may change. */
  public ProducerMemory(LongSupplier limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** Creates an unlimited memory for a single store. */
  public static ProducerMemory unlimited() {
    return new ProducerMemory(() -> Long.MAX_VALUE);
  }

  /** Returns the number of bytes that all replicas together take now. */
  public long heldBytes() {
    long held = 0;
    for (StoreMemory share : shares) {
      held += share.heldBytes.get() + share.queueBytes;
    }
    return held;
  }

  /**
   * Returns whether more than three quarters are taken, so that no producer may begin with another
   * partition.
   */
  public boolean isFull() {
    return isFullWith(limitBytes.getAsLong());
  }

  /** Returns whether the memory would be {@link #isFull full} with this limit. */
  public boolean isFullWith(long otherLimitBytes) {
    return heldBytes() > otherLimitBytes / 4 * 3;
  }

  /** Returns whether more than half is taken, so that what is remembered should be shortened. */
  public boolean isTight() {
    return heldBytes() > limitBytes.getAsLong() / 2;
  }

  /**
   * Returns the number of ids that one store may remember. All stores together may take a third of
   * this memory for ids.
   */
  public int mostIds() {
    long storeBytes = limitBytes.getAsLong() / 3 / Math.max(1, shares.size());
    return Math.clamp(storeBytes / IdWindow.HEAP_BYTES_PER_ID, 1, MOST_IDS);
  }

  /** Returns the part of their memory that all queues would use. They have a third of the whole. */
  public double usedByQueues(long moreBytes) {
    long bytes = moreBytes;
    for (StoreMemory share : shares) {
      bytes += share.queueBytes;
    }
    return 3.0 * bytes / limitBytes.getAsLong();
  }

  /** Opens the share of one store, which counts until it is closed. */
  public StoreMemory open() {
    StoreMemory share = new StoreMemory();
    shares.add(share);
    return share;
  }

  /**
   * The memory that one store takes. The store's apply thread changes the amount; any thread may
   * read it.
   */
  public final class StoreMemory implements AutoCloseable {
    private final AtomicLong heldBytes = new AtomicLong();

    private volatile long queueBytes;

    private StoreMemory() {}

    public void holdForQueues(long bytes) {
      queueBytes = bytes;
    }

    public void add(long bytes) {
      if (bytes != 0) {
        heldBytes.addAndGet(bytes);
      }
    }

    public boolean isFull() {
      return ProducerMemory.this.isFull();
    }

    /** Returns the equal block that all replicas share. */
    public SequenceBlock shared(SequenceBlock block) {
      return blocks.intern(block);
    }

    /** Returns the equal key that all partitions share. */
    public ProducerKey shared(ProducerKey producer) {
      return producers.intern(producer);
    }

    @Override
    public void close() {
      shares.remove(this);
    }
  }
}
