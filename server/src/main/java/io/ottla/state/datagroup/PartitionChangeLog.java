package io.ottla.state.datagroup;

import io.ottla.state.partition.PartitionId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Orders a replica's partitions by their last modification, so that readers can find the changed
 * ones without visiting the others. It is not replicated, and has at most one entry per partition.
 * Thread-safe; the monitor guards all fields.
 *
 * <p>Invariant: a partition is reported from before a journal entry modifies it, until a poll that
 * starts after the entry has been applied. A reader that inspects partitions after each poll thus
 * misses nothing that another thread saw before the poll.
 */
public final class PartitionChangeLog {
  /** The version of each partition's last modification, in ascending order. */
  private final SequencedMap<PartitionId, Long> versions = new LinkedHashMap<>();

  /** The number of entries that have been applied. The one being applied has the next version. */
  private long appliedVersion;

  private long lastRemovalVersion;
  private long definitionChanges;

  /** Must be called before a partition is created or modified. */
  synchronized void beforeChange(PartitionId id) {
    versions.putLast(id, appliedVersion + 1);
  }

  /** Must be called before a partition is removed. */
  synchronized void beforeRemoval(PartitionId id) {
    versions.remove(id);
    lastRemovalVersion = appliedVersion + 1;
  }

  synchronized void afterEntry() {
    appliedVersion++;
  }

  synchronized void afterDefinitionChange() {
    definitionChanges++;
  }

  /**
   * Returns a counter that increases after a partition is created, altered or removed, and after a
   * queue is opened or closed.
   */
  public synchronized long definitionChanges() {
    return definitionChanges;
  }

  private synchronized Optional<List<PartitionId>> advance(Cursor cursor) {
    long sinceVersion = equals(cursor.log) ? cursor.version : -1;
    cursor.log = this;
    cursor.version = appliedVersion;
    if (sinceVersion < lastRemovalVersion) {
      return Optional.empty();
    }
    List<PartitionId> changed = new ArrayList<>();
    for (Map.Entry<PartitionId, Long> entry : versions.reversed().entrySet()) {
      if (entry.getValue() <= sinceVersion) {
        break;
      }
      changed.add(entry.getKey());
    }
    return Optional.of(changed);
  }

  /** The position of one reader. Not thread-safe. */
  public static final class Cursor {
    private @Nullable PartitionChangeLog log;
    private long version;

    /**
     * Returns the partitions that have changed since the last poll, which may include one that is
     * still being created.
     *
     * @return empty if the reader must inspect all partitions, because one was removed, or the last
     *     poll was not of this log
     */
    public Optional<List<PartitionId>> poll(PartitionChangeLog current) {
      return current.advance(this);
    }
  }
}
