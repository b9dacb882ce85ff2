package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import java.util.List;

/** The events of one read or poll. Immutable. */
@Experimental
public sealed interface Page permits PartitionPage, TopicPage, GroupPage {
  /** {@return the events, in order within each partition} */
  List<ConsumerRecord> records();

  /** {@return the number of events that were skipped because the filter could not evaluate them} */
  long filterErrors();

  /**
   * {@return whether a read by filter, key or time range ended early, so that more events may match
   * even if this page is empty}
   */
  boolean scanLimitReached();
}
