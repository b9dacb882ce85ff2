package io.ottla.cluster.backup.restore;

import io.ottla.cluster.backup.archive.EventRange;
import java.time.Instant;
import java.util.List;

/**
 * Describes the restore point that an operation has used. Immutable.
 *
 * @param restorePoint the number of its restore point
 * @param time everything that was acknowledged before this time is included
 * @param objects the number of objects that it consists of
 * @param sizeBytes their total size
 * @param lost the events that a restore has left out, because their objects are damaged
 * @param repeatedErasures the number of erasures by key that a restore has repeated or continued
 */
public record RestorePointSummary(
    String cluster,
    long restorePoint,
    Instant time,
    long objects,
    long sizeBytes,
    List<EventRange> lost,
    int repeatedErasures) {
  /** Returns a copy for a restore that has done without these events. */
  public RestorePointSummary withLost(List<EventRange> ranges) {
    return new RestorePointSummary(
        cluster, restorePoint, time, objects, sizeBytes, ranges, repeatedErasures);
  }

  /** Returns a copy for a restore that repeats this many erasures. */
  public RestorePointSummary withRepeatedErasures(int count) {
    return new RestorePointSummary(cluster, restorePoint, time, objects, sizeBytes, lost, count);
  }
}
