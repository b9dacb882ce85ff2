package io.ottla.state.datagroup;

import io.ottla.platform.time.ClockReading;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.segment.SegmentSummary;
import java.util.Arrays;
import java.util.List;

/**
 * The values that a topic's retention limits must exceed to keep its scheduled and released events
 * until they are due. Both refer to segments, because retention deletes entire segments. Immutable.
 *
 * @param ageMs the longest time from a segment's last append to the due time of an event in it, or
 *     -1 if no event is scheduled
 * @param newerBytes the largest total size of the segments that follow a scheduled event, or -1 if
 *     no event is scheduled
 */
public record RequiredRetention(long ageMs, long newerBytes) {
  /** The requirement of a topic without scheduled events. */
  public static final RequiredRetention NONE = new RequiredRetention(-1, -1);

  /** Computes the requirement of a partition's events that are due after {@code now}. */
  public static RequiredRetention of(LeaderReplica leader, PartitionId id, ClockReading now) {
    List<SegmentSummary> segments = leader.reader().segments(id.topicId(), id.partition());
    long[] baseOffsets = segments.stream().mapToLong(SegmentSummary::baseOffset).toArray();
    long[] latestDueMs = new long[segments.size()];
    leader
        .queues()
        .schedules()
        .forEachScheduled(
            id.topicId(),
            id.partition(),
            (offset, dueMs) -> {
              int found = Arrays.binarySearch(baseOffsets, offset);
              int segment = found >= 0 ? found : -found - 2;
              if (segment >= 0) {
                latestDueMs[segment] = Math.max(latestDueMs[segment], dueMs);
              }
            });
    RequiredRetention required = NONE;
    long newerBytes = 0;
    for (int i = segments.size() - 1; i >= 0; i--) {
      SegmentSummary segment = segments.get(i);
      if (latestDueMs[i] > now.wallMs() && segment.sizeBytes() > 0) {
        long ageMs = latestDueMs[i] - now.toWallMs(segment.lastAppendTimeMs());
        required = required.max(new RequiredRetention(ageMs, newerBytes));
      }
      newerBytes += segment.sizeBytes();
    }
    return required;
  }

  /** Returns the smallest requirement that covers both this one and the other. */
  public RequiredRetention max(RequiredRetention other) {
    return new RequiredRetention(
        Math.max(ageMs, other.ageMs), Math.max(newerBytes, other.newerBytes));
  }
}
