package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;

/**
 * The known damage of a cluster's backup, and how far its bucket has been scrubbed. It is
 * replicated, so that all nodes report the same, also after a restart. Immutable.
 *
 * @param objects at most {@link #MAX_OBJECTS} of the damaged objects
 * @param count the number of damaged objects, including those that are not listed
 * @param checkedAtMs when the last complete scrub ended, in epoch milliseconds, or 0
 * @param scrubbedKey the running scrub has read all objects up to this key; empty between scrubs
 */
public record BackupDamage(
    @JsonProperty("objects") List<DamagedObject> objects,
    @JsonProperty("count") int count,
    @JsonProperty("checked_at_ms") long checkedAtMs,
    @JsonProperty("scrubbed_key") String scrubbedKey) {
  public static final int MAX_OBJECTS = 1_000;

  /** The state of a backup that has never been examined. */
  public static final BackupDamage NONE = new BackupDamage(List.of(), 0, 0, "");

  public BackupDamage {
    objects = List.copyOf(objects);
  }

  /** What is wrong with an object. */
  public enum Reason {
    @JsonProperty("missing")
    MISSING,
    /** It does not have the expected size. */
    @JsonProperty("truncated")
    TRUNCATED,
    @JsonProperty("corrupt")
    CORRUPT,
    /** No damage. Only the metadata of version 1.0 has it, until the next check of the backup. */
    @JsonProperty("unreadable")
    UNREADABLE;

    /** Returns the name in the HTTP API. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The offsets {@code [firstOffset, nextOffset)} of a partition. */
  public record OffsetRange(
      @JsonProperty("topic_id") UUID topicId,
      @JsonProperty("partition") int partition,
      @JsonProperty("first_offset") long firstOffset,
      @JsonProperty("next_offset") long nextOffset) {}

  /**
   * An object in the bucket.
   *
   * @param key relative to the cluster's directory
   * @param isCurrent whether the newest restore point or a partition needs it. Otherwise it is the
   *     restore point or snapshot of an earlier restore point
   * @param unavailable the events of which it is the only copy; empty if the cluster has its
   *     content
   */
  public record DamagedObject(
      @JsonProperty("key") String key,
      @JsonProperty("reason") Reason reason,
      @JsonProperty("current") boolean isCurrent,
      @JsonProperty("unavailable") Optional<OffsetRange> unavailable) {
    /** Returns whether new snapshots end the damage. */
    public boolean isRepairable() {
      return isCurrent && unavailable.isEmpty();
    }
  }

  /** Returns when the last complete scrub ended, if there was one. */
  public Optional<Instant> checkedAt() {
    return checkedAtMs == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(checkedAtMs));
  }

  /** Returns the listed object with this key, if there is one. */
  public Optional<DamagedObject> find(String key) {
    return objects.stream().filter(object -> object.key.equals(key)).findFirst();
  }

  /** Returns the offsets of a partition whose only copy is damaged, in ascending order. */
  public List<OffsetRange> unavailableRanges(UUID topicId, int partition) {
    return objects.stream()
        .flatMap(object -> object.unavailable.stream())
        .filter(range -> range.topicId.equals(topicId) && range.partition == partition)
        .sorted(Comparator.comparingLong(OffsetRange::firstOffset))
        .toList();
  }

  /**
   * Returns whether an offset is in one of the {@link #unavailableRanges}, and waiting will not
   * help. That excludes {@link Reason#UNREADABLE}.
   */
  public boolean isUnavailable(UUID topicId, int partition, long offset) {
    return objects.stream()
        .filter(object -> object.reason != Reason.UNREADABLE)
        .flatMap(object -> object.unavailable.stream())
        .filter(range -> range.topicId.equals(topicId) && range.partition == partition)
        .anyMatch(range -> range.firstOffset <= offset && offset < range.nextOffset);
  }

  /** Returns whether the newest restore point is complete, as far as is known. */
  public boolean isRestorable() {
    return objects.stream().noneMatch(DamagedObject::isCurrent);
  }

  /** Names the first damaged object and its consequence, or returns empty if there is none. */
  public Optional<String> describe() {
    if (objects.isEmpty()) {
      return Optional.empty();
    }
    DamagedObject first = objects.getFirst();
    String others = count == 1 ? "" : " (%s objects are damaged)".formatted(count);
    String consequence;
    if (objects.stream().anyMatch(object -> object.unavailable.isPresent())) {
      consequence =
          "offloaded events are unavailable; recover their objects from earlier versions, or give"
              + " them up with: ottla backup now --accept-loss";
    } else if (first.isCurrent) {
      consequence = "the newest restore point is unusable until its data has been uploaded again";
    } else {
      consequence =
          "earlier restore points are lost, and no garbage is collected until they expire";
    }
    return Optional.of(
        "backup object %s is %s%s: %s"
            .formatted(first.key, first.reason.text(), others, consequence));
  }
}
