package io.ottla.state.partition;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;

/** The result of looking up an offset by timestamp. Immutable. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
public sealed interface OffsetLookup {
  /**
   * The first record at or after the requested timestamp.
   *
   * @param timestampMs the record's timestamp
   * @param leaderEpoch the leader epoch in which the record was appended
   */
  @JsonTypeName("found")
  record Found(long offset, long timestampMs, int leaderEpoch) implements OffsetLookup {}

  /**
   * The partition has no record at or after the requested timestamp.
   *
   * @param logEndOffset the log end offset
   */
  @JsonTypeName("not_found")
  record NotFound(long logEndOffset) implements OffsetLookup {}

  /** The partition has not been created on this replica yet, or has been deleted. */
  @JsonTypeName("no_such_partition")
  record NoSuchPartition() implements OffsetLookup {}
}
