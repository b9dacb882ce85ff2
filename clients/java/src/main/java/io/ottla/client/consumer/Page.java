package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import java.util.List;

/** The events of one read or poll. Immutable. */
@Experimental
public sealed interface Page permits PartitionPage, TopicPage, GroupPage {
  /** {@return the events, in order within each partition} */
  List<JsonEvent> events();

  /** {@return the number of events that were skipped because the filter could not evaluate them} */
  long filterErrors();

  /**
   * {@return whether a read by filter, key or time range ended early, so that more events may match
   * even if this page is empty}
   */
  boolean scanLimitReached();

  /** {@return the events as records} */
  default List<ConsumerRecord> records() {
    return events().stream().map(JsonEvent::record).toList();
  }
}
