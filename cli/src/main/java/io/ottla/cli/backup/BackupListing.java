package io.ottla.cli.backup;

import io.ottla.client.wire.Fields;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The backups in a bucket. Immutable.
 *
 * @param bucket the URL or directory
 * @param clusters the backup of each cluster
 * @param error why the bucket could not be read, in which case the list is incomplete; otherwise
 *     null
 * @param deletedTopics the topics that were deleted after the oldest restore point of their cluster
 *     and have not been restored completely, newest first
 * @param json the JSON returned by the server
 */
record BackupListing(
    String bucket,
    List<Entry> clusters,
    @Nullable String error,
    List<DeletedTopic> deletedTopics,
    String json) {
  /**
   * A deleted topic.
   *
   * @param cluster the cluster name
   * @param name the topic name
   * @param id distinguishes the topics that have had this name
   * @param deletedAt the time of the deletion
   */
  record DeletedTopic(String cluster, String name, String id, Instant deletedAt) {
    static DeletedTopic of(Fields fields) {
      return new DeletedTopic(
          fields.text("cluster"),
          fields.text("name"),
          fields.text("topic_id"),
          fields.instant("deleted_at"));
    }
  }

  /**
   * The backup of one cluster.
   *
   * @param name the cluster name
   * @param id the cluster id, which distinguishes backups with the same name
   * @param state a state that {@code GET /backup} defines, such as {@code active} or {@code fenced}
   * @param oldestRestorePoint the earliest time that can be restored; null if none is known
   * @param newestRestorePoint the time of the latest restore point; null if none is known
   * @param lagMs the age of the oldest change that no restore point has; null unless this
   *     deployment writes the backup
   * @param error the current problem; null if there is none
   * @param damage up to 1,000 objects that are known to be damaged; null if this deployment does
   *     not write the backup, and so has not looked
   * @param checkedAt when the last complete scrub ended; null if none is known
   * @param erasureWarning why it keeps deleted events beyond their deadline; null if it does not
   */
  record Entry(
      String name,
      String id,
      String state,
      @Nullable Instant oldestRestorePoint,
      @Nullable Instant newestRestorePoint,
      @Nullable Long lagMs,
      @Nullable String error,
      @Nullable List<Damage> damage,
      @Nullable Instant checkedAt,
      @Nullable String erasureWarning) {
    static Entry of(Fields fields) {
      return new Entry(
          fields.text("name"),
          fields.text("id"),
          fields.text("state"),
          fields.optionalInstant("oldest_restore_point"),
          fields.optionalInstant("newest_restore_point"),
          fields.optionalNumber("lag_ms"),
          fields.optionalText("error"),
          fields.has("damage") ? fields.objects("damage", Damage::of) : null,
          fields.optionalInstant("checked_at"),
          fields.optionalText("erasure_warning"));
    }
  }

  /**
   * A damaged object.
   *
   * @param object its key within the directory of the cluster
   * @param reason {@code missing}, {@code truncated} or {@code corrupt}
   * @param unavailable the events of which it is the only copy; null if there are none
   */
  record Damage(String object, String reason, @Nullable EventRange unavailable) {
    static Damage of(Fields fields) {
      return new Damage(
          fields.text("object"),
          fields.text("reason"),
          fields.optionalText("topic") == null ? null : EventRange.of(fields));
    }
  }

  static BackupListing of(Fields fields) {
    return new BackupListing(
        fields.text("bucket"),
        fields.objects("clusters", Entry::of),
        fields.optionalText("error"),
        fields.objects("deleted_topics", DeletedTopic::of),
        fields.json());
  }
}
