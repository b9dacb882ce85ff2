package io.ottla.client.admin;

import io.ottla.client.Experimental;
import org.jspecify.annotations.Nullable;

/** Selects jobs of a queue, by id or by position. Immutable. */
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

  Settings fields() {
    return fields;
  }
}
