package io.ottla.state.partition;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;

/** The result of looking up a time in a partition. Immutable. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
public sealed interface OffsetLookup {
  /**
   * The first record at or after that time.
   *
   * @param timestampMs the record's own time
   * @param leaderEpoch the epoch of the leader that appended it
   */
  @JsonTypeName("found")
  record Found(long offset, long timestampMs, int leaderEpoch) implements OffsetLookup {}

  /**
   * The partition has no record at or after that time. {@code endOffset} is the offset of the next
   * record.
   */
  @JsonTypeName("not_found")
  record NoneYet(long endOffset) implements OffsetLookup {}

  /** The partition is not here: it is not created yet, or it was deleted. */
  @JsonTypeName("no_such_partition")
  record NoSuchPartition() implements OffsetLookup {}
}
