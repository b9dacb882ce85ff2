package io.ottla.replication.journal;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.IoScheduler;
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
 * One broker's durable notes of what its replicas have acked. A replica that holds less than its
 * note says has lost something, even if its files look whole. Thread-safe. A thread of its own
 * writes and is never interrupted, so a long checkpoint holds up no vote.
 *
 * <p>A note may be behind the truth by the time between two writes, but never ahead of it: it names
 * only forced entries.
 */
public final class AckWatermarks implements AutoCloseable {
  private static final int PERIODS_PER_FORCE = 10;

  private final int brokerId;
  private final AckWatermarkFile file;
  private final boolean whole;
  private final IoScheduler thread;

  /** The task that {@link #soon} runs. It does nothing before {@link #every}. */
  private volatile Runnable forced = () -> {};

  /** The time of the last forced write, initially long ago. Used by the writing thread only. */
  private long forcedNanos = System.nanoTime() - TimeUnit.DAYS.toNanos(1);

  /** True if some notes may not be forced yet. Used by the writing thread only. */
  private boolean unforced;

  /** Makes new notes from the old ones. */
  @FunctionalInterface
  public interface NoteChange {
    Map<UUID, AckWatermark> apply(Map<UUID, AckWatermark> old) throws IOException;
  }

  /** The current notes. The map is replaced, never changed, and only by the writing thread. */
  private volatile Map<UUID, AckWatermark> notes;

  private AckWatermarks(
      int brokerId,
      AckWatermarkFile file,
      Optional<Map<UUID, AckWatermark>> notes,
      IoScheduler thread) {
    this.brokerId = brokerId;
    this.file = file;
    this.whole = notes.isPresent();
    this.notes = Map.copyOf(notes.orElse(Map.of()));
    this.unforced = whole; // its writer may have been killed before forcing it
    this.thread = thread;
  }

  /**
   * Reads a broker's notes; a missing file is no error.
   *
   * @param broker the broker's directory, which exists
   */
  public static AckWatermarks open(Disk disk, Path broker, int brokerId) throws IOException {
    AckWatermarkFile.Opened opened = AckWatermarkFile.open(disk, broker);
    return new AckWatermarks(
        brokerId, opened.file(), opened.notes(), new IoScheduler("ottla-acked-" + brokerId));
  }

  /**
   * Returns a broker's note of a group without changing any file; empty if nothing is noted.
   *
   * @param broker the broker's directory, which may be missing
   */
  public static Optional<AckWatermark> look(Disk disk, Path broker, UUID group) throws IOException {
    return AckWatermarkFile.look(disk, broker).map(notes -> notes.get(group));
  }

  /** Returns whether a whole file was found: false for a missing or damaged file. */
  public boolean foundWhole() {
    return whole;
  }

  /** The notes of all groups, by the group's id. */
  public Map<UUID, AckWatermark> all() {
    return notes;
  }

  /** Returns the note of a group; empty if there never was one. */
  public Optional<AckWatermark> of(UUID group) {
    return Optional.ofNullable(notes.get(group));
  }

  /**
   * Changes the note of a group, which is durable when this returns. Writes nothing if nothing
   * changes.
   */
  public void change(UUID group, UnaryOperator<AckWatermark> change) throws IOException {
    thread.call(
        () -> {
          Map<UUID, AckWatermark> changed = new HashMap<>(notes);
          changed.put(group, change.apply(changed.getOrDefault(group, AckWatermark.NOTHING)));
          write(changed);
          return null;
        });
  }

  /**
   * Notes that the group's replica has been rebuilt and its journal is empty. The replica has then
   * acked exactly what the checkpoint holds. The note is durable when this returns. Called before
   * the copy's marker is removed.
   */
  public void rebuilt(UUID group, TermIndex checkpoint) throws IOException {
    change(group, note -> note.rebuiltAt(brokerId, checkpoint));
  }

  /**
   * Writes changed notes periodically. A written note survives the end of the process at once, and
   * a power cut after at most ten periods.
   *
   * @param newest makes the new notes
   * @param onFailed called at the first failure, which ends the periodic writes
   */
  public void every(
      Duration period, IdleTracker activity, NoteChange newest, Consumer<Throwable> onFailed) {
    long forceNanos = period.toNanos() * PERIODS_PER_FORCE;
    forced = () -> thread.scheduleOnce(Duration.ZERO, () -> write(newest.apply(notes)), onFailed);
    thread.schedulePeriodic(
        period,
        activity,
        () -> {
          if (System.nanoTime() - forcedNanos >= forceNanos) {
            write(newest.apply(notes));
          } else {
            writeUnforced(newest.apply(notes));
          }
          if (unforced) {
            activity.markActive(); // no sleep before the force
          }
        },
        onFailed);
  }

  /** Writes and forces changed notes soon, without waiting for the next period. Returns at once. */
  public void soon() {
    forced.run();
  }

  /** Writes changed notes now. They are durable when this returns. */
  public void now(NoteChange newest) throws IOException {
    thread.call(
        () -> {
          write(newest.apply(notes));
          return null;
        });
  }

  private void write(Map<UUID, AckWatermark> changed) throws IOException {
    if (unforced || !changed.equals(notes)) {
      file.write(changed);
      notes = Map.copyOf(changed);
      unforced = false;
    }
    forcedNanos = System.nanoTime();
  }

  private void writeUnforced(Map<UUID, AckWatermark> changed) throws IOException {
    if (!changed.equals(notes)) {
      file.writeUnforced(changed);
      notes = Map.copyOf(changed);
      unforced = true;
    }
  }

  /** Waits until all submitted writes are done. Nothing is written afterwards. */
  @Override
  public void close() throws IOException {
    thread.close();
    file.close();
  }
}
