package io.ottla.replication.journal;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.IoScheduler;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * A broker's durable record of how far its replicas have acked entries. A replica that ends before
 * its watermark has lost data, even if its files appear intact.
 *
 * <p>Invariant: a watermark refers only to fsynced entries. It may lag the journal by one write
 * interval but is never ahead of it.
 *
 * <p>Thread-safe. Writes run on a dedicated thread that is never interrupted, so a slow checkpoint
 * cannot delay a vote.
 *
 * <ul>
 *   <li>The file is written every 100 ms while its content changes, on clean shutdown, after a
 *       rebuild, and immediately after a vote.
 *   <li>At startup, all brokers in the process publish their watermarks before any of them
 *       validates its replicas.
 *   <li>A rebuild leaves a checkpoint without a journal. Such a checkpoint is trusted only if the
 *       watermark has exactly its position.
 *   <li>A missing watermark does not mark a replica as lost. Votes by or for that replica count
 *       only while all members are present. It gets a watermark once it has been contacted by a
 *       ready leader and has applied the committed entries.
 * </ul>
 *
 * <p>Every tenth write is fsynced, as is every write that records a vote. The other writes use a
 * separate slot in the file. No publish or vote waits for a write, and an idle broker writes
 * nothing.
 */
public final class AckWatermarks implements AutoCloseable {
  private static final int PERIODS_PER_SYNC = 10;

  private final int brokerId;
  private final AckWatermarkFile file;
  private final IoScheduler scheduler;

  /** Run by {@link #flushAsync}. A no-op until {@link #startPeriodicWrites} is called. */
  private volatile Runnable flushTrigger = () -> {};

  /** Time of the last fsync, initially far in the past. Confined to the writer thread. */
  private long lastSyncNanos = System.nanoTime() - TimeUnit.DAYS.toNanos(1);

  /**
   * Whether the file may contain writes that have not been fsynced. Confined to the writer thread.
   */
  private boolean needsSync;

  /** Computes new watermarks from the current ones. */
  @FunctionalInterface
  public interface Updater {
    Map<UUID, AckWatermark> apply(Map<UUID, AckWatermark> current) throws IOException;
  }

  /** The current watermarks. The map is immutable, and only the writer thread replaces it. */
  private volatile Map<UUID, AckWatermark> watermarks;

  private AckWatermarks(
      int brokerId,
      AckWatermarkFile file,
      Optional<Map<UUID, AckWatermark>> watermarks,
      IoScheduler scheduler) {
    this.brokerId = brokerId;
    this.file = file;
    this.watermarks = Map.copyOf(watermarks.orElse(Map.of()));
    // The previous process may have been killed before the fsync.
    this.needsSync = watermarks.isPresent();
    this.scheduler = scheduler;
  }

  /**
   * Loads a broker's watermarks. If the file is missing or corrupt, starts with none; a corrupt
   * file is quarantined.
   *
   * @param brokerDirectory the broker directory, which must exist
   */
  public static AckWatermarks open(Disk disk, Path brokerDirectory, int brokerId)
      throws IOException {
    AckWatermarkFile.OpenResult opened = AckWatermarkFile.open(disk, brokerDirectory);
    return new AckWatermarks(
        brokerId,
        opened.file(),
        opened.watermarks(),
        new IoScheduler("ottla-ack-watermarks-" + brokerId));
  }

  /**
   * Reads a group's watermark without modifying any file. Returns empty if none is recorded.
   *
   * @param brokerDirectory the broker directory, which need not exist
   */
  public static Optional<AckWatermark> read(Disk disk, Path brokerDirectory, UUID group)
      throws IOException {
    return AckWatermarkFile.read(disk, brokerDirectory).map(watermarks -> watermarks.get(group));
  }

  /** Returns an immutable snapshot of all watermarks, by group id. */
  public Map<UUID, AckWatermark> all() {
    return watermarks;
  }

  /** Returns a group's watermark, or empty if none has been recorded. */
  public Optional<AckWatermark> forGroup(UUID group) {
    return Optional.ofNullable(watermarks.get(group));
  }

  /**
   * Updates a group's watermark and blocks until it is durable. Skips the write if the watermarks
   * are unchanged and already durable.
   */
  public void update(UUID group, UnaryOperator<AckWatermark> updater) throws IOException {
    scheduler.call(() -> {
      Map<UUID, AckWatermark> updated = new HashMap<>(watermarks);
      updated.put(group, updater.apply(updated.getOrDefault(group, AckWatermark.EMPTY)));
      write(updated);
      return null;
    });
  }

  /**
   * Durably resets a group's watermark to the checkpoint from which its replica was rebuilt. The
   * journal is empty at that point, so the replica has acked exactly what the checkpoint covers.
   * Must be called before the rebuild's {@code ready} marker is deleted.
   */
  public void recordRebuild(UUID group, TermIndex checkpoint) throws IOException {
    update(group, watermark -> watermark.rebuiltAt(brokerId, checkpoint));
  }

  /**
   * Starts writing changed watermarks periodically. A write survives a process crash immediately,
   * and is fsynced within ten periods.
   *
   * @param updater computes the watermarks to write
   * @param onFailure called on the first failure, which stops the periodic writes
   */
  public void startPeriodicWrites(
      Duration period, IdleTracker idleTracker, Updater updater, Consumer<Throwable> onFailure) {
    long syncIntervalNanos = period.toNanos() * PERIODS_PER_SYNC;
    flushTrigger =
        () ->
            scheduler.scheduleOnce(
                Duration.ZERO, () -> write(updater.apply(watermarks)), onFailure);
    scheduler.schedulePeriodic(
        period,
        idleTracker,
        () -> {
          if (System.nanoTime() - lastSyncNanos >= syncIntervalNanos) {
            write(updater.apply(watermarks));
          } else {
            writeWithoutSync(updater.apply(watermarks));
          }
          return RecurringTask.repeatIf(needsSync);
        },
        onFailure);
  }

  /** Schedules a write and fsync of changed watermarks ahead of the next period. Does not block. */
  public void flushAsync() {
    flushTrigger.run();
  }

  /** Updates the watermarks and blocks until they are durable. */
  public void flush(Updater updater) throws IOException {
    scheduler.call(() -> {
      write(updater.apply(watermarks));
      return null;
    });
  }

  private void write(Map<UUID, AckWatermark> updated) throws IOException {
    if (needsSync || !updated.equals(watermarks)) {
      file.write(updated);
      watermarks = Map.copyOf(updated);
      needsSync = false;
    }
    lastSyncNanos = System.nanoTime();
  }

  private void writeWithoutSync(Map<UUID, AckWatermark> updated) throws IOException {
    if (!updated.equals(watermarks)) {
      file.writeWithoutSync(updated);
      watermarks = Map.copyOf(updated);
      needsSync = true;
    }
  }

  /** Waits for all submitted writes to finish and closes the file. */
  @Override
  public void close() throws IOException {
    scheduler.close();
    file.close();
  }
}
