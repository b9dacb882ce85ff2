package io.ottla.client.admin;

import io.ottla.client.Experimental;
import java.util.Base64;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Selects jobs of a queue: by id, by position, or by conditions that are added to {@link #all}.
 * Immutable.
 */
@Experimental
public final class JobSelector {
  private final Settings fields;

  private JobSelector(Settings fields) {
    this.fields = fields;
  }

  /**
   * {@return a selector for all pending and dead jobs with an id}
   *
   * @param id the id that the event was published with
   */
  public static JobSelector id(String id) {
    return id(id, null, null);
  }

  /**
   * {@return a selector for the pending and dead jobs with an id in a topic or partition}
   *
   * @param id the id that the event was published with
   * @param topic the topic to search; null for all
   * @param partition the partition to search; null for all
   */
  public static JobSelector id(String id, @Nullable String topic, @Nullable Integer partition) {
    return new JobSelector(
        Settings.NONE.with("id", id).with("topic", topic).with("partition", partition));
  }

  /**
   * {@return a selector for the job at a position}
   *
   * @param topic the topic name
   * @param partition the partition number
   * @param offset the event's offset
   */
  public static JobSelector at(String topic, int partition, long offset) {
    return new JobSelector(
        Settings.NONE.with("topic", topic).with("partition", partition).with("offset", offset));
  }

  /** {@return a selector for all unfinished jobs and dead letters} */
  public static JobSelector all() {
    return new JobSelector(Settings.NONE.with("all", true));
  }

  /**
   * {@return a selector for those of these jobs that are in a state}
   *
   * @param state {@code ready}, {@code scheduled}, {@code in_flight}, {@code retrying}, {@code
   *     blocked}, {@code unscanned} or {@code dead}
   */
  public JobSelector withState(String state) {
    return with("state", state);
  }

  /**
   * {@return a selector for those of these jobs whose events have a key}
   *
   * @param key the stored bytes of the key
   */
  public JobSelector withKey(byte[] key) {
    return with("key_base64", Base64.getEncoder().encodeToString(key));
  }

  /**
   * {@return a selector for those of these jobs whose events match a filter}
   *
   * @param filter an expression as described in {@code docs/events/filters.md}
   */
  public JobSelector withFilter(String filter) {
    return with("filter", filter);
  }

  /**
   * {@return a selector for those of these jobs whose last error contains a text}
   *
   * @param text case-sensitive, and not empty
   */
  public JobSelector withError(String text) {
    return with("error", text);
  }

  /**
   * {@return a selector for those of these jobs that are in a topic or partition} It needs an id or
   * another condition too.
   *
   * @param topic null for all topics
   * @param partition null for all partitions
   */
  public JobSelector within(@Nullable String topic, @Nullable Integer partition) {
    return new JobSelector(fields.with("topic", topic).with("partition", partition));
  }

  private JobSelector with(String condition, String value) {
    return new JobSelector(
        fields.with("all", null).with(condition, Objects.requireNonNull(value, condition)));
  }

  Settings fields() {
    return fields;
  }
}
