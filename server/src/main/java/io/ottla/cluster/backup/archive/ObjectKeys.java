package io.ottla.cluster.backup.archive;

import io.ottla.storage.segment.SegmentNames;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Formats and parses the keys within a cluster's directory. Thread-safe.
 *
 * <pre>{@code
 * restore-point/<999999999999 - number>.json          inverted, so that the newest is listed first
 * wal/<generation>-<random>
 * snapshot/<group>/<index>.json-<generation>-<random>
 * snapshot/<group>/<index>.checkpoint-<generation>-<random>
 * segment/<topic id>/<partition>/<file name>-<generation>-<random>
 * heartbeat/...                                       see Heartbeat
 * lease/...                                           see BackupLease
 * reserve                                             see SpaceReserve
 * }</pre>
 *
 * <p>The <em>generation</em> of an object is the number of the newest restore point when its upload
 * began, and that of a restore point is its own number. Garbage collection ignores the generations
 * at or above the low-water mark, which protects uploads that no restore point references yet.
 */
public final class ObjectKeys {
  static final String RESTORE_POINTS = "restore-point/";
  static final String SEGMENTS = "segment/";
  static final String HEARTBEATS = "heartbeat/";
  static final String LEASES = "lease/";

  /** A regular expression with one group, which matches a UUID. */
  static final String ID = "([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})";

  static final long MAX_RESTORE_POINT = 999_999_999_999L;
  private static final Pattern RESTORE_POINT = Pattern.compile("restore-point/(\\d{12})\\.json");
  private static final Pattern UPLOAD =
      Pattern.compile("(?:wal/|(?:snapshot|segment)/.+-)(\\d{1,12})-[0-9a-f]{32}");

  private ObjectKeys() {}

  /** Returns the key of the restore point with this number. */
  public static String restorePoint(long number) {
    return String.format(Locale.ROOT, "%s%012d.json", RESTORE_POINTS, MAX_RESTORE_POINT - number);
  }

  /** Returns an unused key for a WAL object. */
  public static String newWal(long generation) {
    return "wal/" + uniqueSuffix(generation);
  }

  /** Returns an unused key for a group's snapshot at a journal index. */
  public static String newSnapshot(int group, long index, long generation) {
    return "snapshot/" + group + "/" + index + ".json-" + uniqueSuffix(generation);
  }

  /** Returns an unused key for the checkpoint of such a snapshot. */
  public static String newCheckpoint(int group, long index, long generation) {
    return "snapshot/" + group + "/" + index + ".checkpoint-" + uniqueSuffix(generation);
  }

  /** Returns an unused key for a file of a partition. It names no group, so it outlasts splits. */
  public static String newFile(UUID topicId, int partition, String name, long generation) {
    return SEGMENTS + topicId + "/" + partition + "/" + name + "-" + uniqueSuffix(generation);
  }

  private static String uniqueSuffix(long generation) {
    return generation + "-" + UUID.randomUUID().toString().replace("-", "");
  }

  /** Returns the number of a restore point, or empty for any other key. */
  public static OptionalLong restorePointNumber(String key) {
    Matcher matcher = RESTORE_POINT.matcher(key);
    return matcher.matches()
        ? OptionalLong.of(MAX_RESTORE_POINT - Long.parseLong(matcher.group(1)))
        : OptionalLong.empty();
  }

  /**
   * Returns whether a key is that of a restore point or a snapshot, which refer to other objects.
   */
  public static boolean isDocument(String key) {
    return key.startsWith(RESTORE_POINTS)
        || (key.startsWith("snapshot/") && key.contains(".json-"));
  }

  /** Returns whether a key is that of a segment. */
  public static boolean isSegment(String key) {
    return key.startsWith("segment/") && key.contains(SegmentNames.LOG_SUFFIX + "-");
  }

  /** Returns the generation of an object, or empty if this class did not create the key. */
  public static OptionalLong generation(String key) {
    Matcher matcher = UPLOAD.matcher(key);
    return matcher.matches()
        ? OptionalLong.of(Long.parseLong(matcher.group(1)))
        : restorePointNumber(key);
  }
}
