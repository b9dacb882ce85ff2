package io.ottla.cluster.backup;

import io.ottla.cluster.archive.ClusterArchive;
import io.ottla.cluster.archive.ObjectRef;
import io.ottla.cluster.archive.RestorePoint;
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
 * from the restore point that is the newest at that time, and its last key is then replicated.
 */
final class BucketScrubber {
  private static final long BYTES_PER_SECOND = 8 << 20;

  /** What an object counts as at least, which allows 32 requests per second. */
  private static final long MIN_OBJECT_BYTES = 256 << 10;

  private static final long SLICE_BYTES = 3600 * BYTES_PER_SECOND;
  private static final int SLICE_OBJECTS = 8192;

  private final ClusterArchive archive;

  /** The unread objects of the current slice. */
  private final Deque<ObjectRef> remaining = new ArrayDeque<>();

  /** The last key of the current slice, or the empty string if it ends the scrub. */
  private String endKey = "";

  /**
   * The outcome of reading one object.
   *
   * @param pause the time from this read to the next, which bounds the traffic
   * @param scrubbedKey present after the last object of a slice; the empty string if that has
   *     completed the scrub
   */
  record Step(String key, boolean isIntact, Duration pause, Optional<String> scrubbedKey) {}

  BucketScrubber(ClusterArchive archive) {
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
   * @param scrubbedKey where the previous slice has ended; the empty string to begin a scrub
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
      return new Step(
          object.key(),
          archive.isIntact(object),
          Duration.ofMillis(1000 * costBytes(object) / BYTES_PER_SECOND),
          remaining.isEmpty() ? Optional.of(endKey) : Optional.empty());
    } catch (IOException e) {
      remaining.add(object);
      throw e;
    }
  }

  private void chooseSlice(String afterKey) throws IOException {
    try (RestorePoint point =
        RestorePoint.load(archive, archive.manifest(archive.newestNumber()))) {
      List<ObjectRef> unread =
          point.objects().stream()
              .filter(object -> object.key().compareTo(afterKey) > 0)
              .sorted(Comparator.comparing(ObjectRef::key))
              .toList();
      long sliceBytes = 0;
      for (ObjectRef object : unread) {
        if (remaining.size() < SLICE_OBJECTS && sliceBytes < SLICE_BYTES) {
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
