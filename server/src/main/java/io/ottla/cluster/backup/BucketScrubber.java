package io.ottla.cluster.backup;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestoreChain;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Reads the objects of the newest restore point in the order of their keys, and compares their
 * hashes. That includes all offloaded segments. Confined to the {@link DamageMonitor}'s thread.
 *
 * <p>A scrub can take days, so it proceeds in <i>slices</i> of about an hour. Each slice is chosen
 * from the restore point that is the newest at that time. The position is replicated about once per
 * minute. The read rate grows with the restore point, so that a scrub ends in time.
 */
final class BucketScrubber {
  private static final long MIN_BYTES_PER_SECOND = 8 << 20;
  private static final Duration MAX_SCRUB_DURATION = Duration.ofDays(5);

  /** What an object counts as at least, which allows 32 requests per second at the lowest rate. */
  private static final long MIN_OBJECT_BYTES = 256 << 10;

  private static final long SLICE_SECONDS = 3600;
  private static final int SLICE_OBJECTS = 8192;

  private final ClusterArchive archive;
  private final long reportIntervalMs;

  /** The unread objects of the current slice. */
  private final Deque<ObjectRef> remaining = new ArrayDeque<>();

  /** The last key of the current slice, or the empty string if it ends the scrub. */
  private String endKey = "";

  private long bytesPerSecond = MIN_BYTES_PER_SECOND;
  private long unreportedMs;

  /**
   * The outcome of reading one object.
   *
   * @param pause the time from this read to the next, which bounds the traffic
   * @param scrubbedKey the key up to which all objects have been read, if it is time to record
   *     that; the empty string if the scrub is complete
   */
  record Step(String key, boolean isIntact, Duration pause, Optional<String> scrubbedKey) {}

  /** Creates a scrubber that reports its position whenever its pauses add up to the interval. */
  BucketScrubber(ClusterArchive archive, Duration reportInterval) {
    this.reportIntervalMs = reportInterval.toMillis();
    this.archive = archive;
  }

  /** Discards the current slice. */
  void reset() {
    remaining.clear();
  }

  /**
   * Reads the next object. After a failure, the next call continues with the other objects of the
   * slice, and then repeats this one.
   *
   * @param scrubbedKey the recorded position; the empty string to begin a scrub
   */
  Step readNext(String scrubbedKey) throws IOException {
    if (remaining.isEmpty()) {
      chooseSlice(scrubbedKey);
    }
    ObjectRef object = remaining.poll();
    if (object == null) {
      return new Step("", true, Duration.ZERO, Optional.of(""));
    }
    try {
      boolean isIntact = archive.isIntact(object);
      long pauseMs = 1000 * costBytes(object) / bytesPerSecond;
      unreportedMs += pauseMs;
      return new Step(object.key(), isIntact, Duration.ofMillis(pauseMs), positionAfter(object));
    } catch (IOException e) {
      remaining.add(object);
      throw e;
    }
  }

  /** Returns the position to report, if one is due. It never passes an object that has failed. */
  private Optional<String> positionAfter(ObjectRef object) {
    if (remaining.isEmpty()) {
      return Optional.of(endKey);
    }
    if (unreportedMs < reportIntervalMs) {
      return Optional.empty();
    }
    unreportedMs = 0;
    return Optional.of(object.key())
        .filter(key -> remaining.stream().allMatch(unread -> unread.key().compareTo(key) > 0));
  }

  /** Returns the rate that reads objects of this total cost in time. */
  static long bytesPerSecond(long totalBytes) {
    return Math.max(MIN_BYTES_PER_SECOND, Math.ceilDiv(totalBytes, MAX_SCRUB_DURATION.toSeconds()));
  }

  private void chooseSlice(String afterKey) throws IOException {
    try (RestoreChain chain =
        RestoreChain.load(archive, archive.restorePoint(archive.newestNumber()))) {
      List<ObjectRef> objects = chain.objects();
      bytesPerSecond = bytesPerSecond(objects.stream().mapToLong(BucketScrubber::costBytes).sum());
      List<ObjectRef> unread =
          objects.stream()
              .filter(object -> object.key().compareTo(afterKey) > 0)
              .sorted(Comparator.comparing(ObjectRef::key))
              .toList();
      long sliceBytes = 0;
      for (ObjectRef object : unread) {
        if (remaining.size() < SLICE_OBJECTS && sliceBytes < SLICE_SECONDS * bytesPerSecond) {
          remaining.add(object);
          sliceBytes += costBytes(object);
        }
      }
      endKey = remaining.size() < unread.size() ? remaining.getLast().key() : "";
    }
  }

  private static long costBytes(ObjectRef object) {
    return Math.max(object.sizeBytes(), MIN_OBJECT_BYTES);
  }
}
