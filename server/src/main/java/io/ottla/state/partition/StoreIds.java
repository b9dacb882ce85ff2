package io.ottla.state.partition;

import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.IdWindow.Remembered;
import io.ottla.state.producer.ProducerMemory;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The ids of events that the partitions of one store remember, so that no event is appended twice.
 * See decision 46.
 *
 * <h2>Always true</h2>
 *
 * A partition has each id that was appended to it within {@link #windowMs}. The ids depend only on
 * the entries so far, which bring the time and the bound. No window is empty.
 *
 * <h2>Threads</h2>
 *
 * Only the apply thread changes an instance. A backup takes a {@link #snapshot} on its own thread,
 * so the monitor guards all changes of windows.
 */
final class StoreIds {
  static final long WINDOW_MS = Duration.ofHours(24).toMillis();

  /** The time for which expired ids may stay, so that many are forgotten at once. */
  static final long GRACE_MS = Duration.ofMinutes(1).toMillis();

  /** The heap memory of a window beside its ids: its objects, and chunks that are partly used. */
  private static final int WINDOW_BYTES = 1024;

  private final Map<PartitionId, IdWindow> windows = new HashMap<>();
  private final ProducerMemory.StoreMemory memory;
  private long count;
  private long heldBytes;

  /** The earliest append time among the first ids of the windows. */
  private long oldestMs = Long.MAX_VALUE;

  StoreIds(ProducerMemory.StoreMemory memory) {
    this.memory = memory;
  }

  /** Forgets the ids that are too old at the time of an entry. */
  void expire(long nowMs) {
    if (oldestMs < nowMs - WINDOW_MS - GRACE_MS) {
      shorten(window -> window.forgetBefore(nowMs - WINDOW_MS));
    }
  }

  /** Returns the events that have ids of the claim already, by their index in the claim. */
  Map<Integer, Remembered> known(PartitionId partition, IdDedupToken claim) {
    IdWindow window = windows.get(partition);
    Map<Integer, Remembered> known = new HashMap<>();
    for (int i = 0; window != null && i < claim.events().size(); i++) {
      Remembered first = window.find(claim.events().get(i).idHash());
      if (first != null) {
        known.put(i, first);
      }
    }
    return known;
  }

  /** Remembers the ids of a batch, of which none was {@link #known}. */
  synchronized void appended(
      PartitionId partition, IdDedupToken claim, CommandResult.Appended batch, long nowMs) {
    long offset = batch.baseOffset();
    for (Fingerprint event : claim.events()) {
      add(
          partition,
          new Remembered(
              event.idHash(),
              event.checksum(),
              batch.timeOf(event.timestampMs()),
              offset++,
              nowMs));
    }
    keepAtMost(claim.mostIds());
  }

  /**
   * Takes over ids of a checkpoint or a backup. Ids that were taken over before change nothing.
   *
   * @param latestMs replaces later append times, which come from the clock of another machine
   */
  synchronized void restore(
      PartitionId partition, IdWindow.Snapshot saved, int mostIds, long latestMs) {
    for (Remembered id : saved.ids()) {
      add(
          partition,
          new Remembered(
              id.idHash(),
              id.checksum(),
              id.timestampMs(),
              id.offset(),
              Math.min(id.appendTimeMs(), latestMs)));
    }
    if (windows.containsKey(partition)) {
      windows.get(partition).forgotUpTo(Math.min(saved.forgottenMs(), latestMs));
    }
    keepAtMost(mostIds);
  }

  private void add(PartitionId partition, Remembered id) {
    if (id.idHash() != Fingerprint.NO_ID) {
      IdWindow window = windows.computeIfAbsent(partition, _ -> new IdWindow());
      int before = window.size();
      window.add(id);
      count += window.size() - before;
      if (before == 0) {
        oldestMs = Math.min(oldestMs, id.appendTimeMs());
      }
    }
  }

  /**
   * Makes an eighth of the room free if there are too many ids. Only the largest windows lose ids,
   * so a busy topic does not shorten a quiet one (max-min fairness).
   */
  private void keepAtMost(int mostIds) {
    if (count > mostIds) {
      int level = fairLevel(mostIds - mostIds / 8);
      shorten(window -> window.keepLast(level));
    }
    account();
  }

  /** Returns the size to which windows must be cut so that all fit into the room; at least 1. */
  private int fairLevel(int room) {
    int[] sizes = windows.values().stream().mapToInt(IdWindow::size).sorted().toArray();
    int left = room;
    for (int i = 0; i < sizes.length; i++) {
      int level = left / (sizes.length - i);
      if (sizes[i] > level) {
        return Math.max(1, level);
      }
      left -= sizes[i];
    }
    return Integer.MAX_VALUE;
  }

  synchronized void drop(PartitionId partition) {
    if (windows.remove(partition) != null) {
      recount();
    }
  }

  private synchronized void shorten(Consumer<IdWindow> cut) {
    windows.values().forEach(cut);
    windows.values().removeIf(window -> window.size() == 0);
    recount();
  }

  private void recount() {
    count = 0;
    oldestMs = Long.MAX_VALUE;
    for (IdWindow window : windows.values()) {
      count += window.size();
      oldestMs = Math.min(oldestMs, window.get(0).appendTimeMs());
    }
    account();
  }

  private void account() {
    long bytes = count * IdWindow.HEAP_BYTES_PER_ID + (long) windows.size() * WINDOW_BYTES;
    memory.add(bytes - heldBytes);
    heldBytes = bytes;
  }

  /** Returns the age, exclusive, up to which the partition has all its ids now. */
  long windowMs(PartitionId partition, long nowMs) {
    IdWindow window = windows.get(partition);
    return window == null ? WINDOW_MS : Math.clamp(nowMs - window.forgottenMs(), 0, WINDOW_MS);
  }

  /** Returns the ids that a partition has below an offset now, in pieces. */
  synchronized List<IdWindow.Snapshot> snapshot(PartitionId partition, long endOffset) {
    IdWindow window = windows.get(partition);
    return window == null ? List.of() : window.snapshot().piecesBelow(endOffset);
  }
}
