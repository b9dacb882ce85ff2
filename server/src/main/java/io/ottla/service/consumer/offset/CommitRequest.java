package io.ottla.service.consumer.offset;

import io.ottla.platform.result.Consent;
import io.ottla.state.group.model.StartFrom;
import java.util.List;
import java.util.Optional;

/** A request to commit or reset offsets ({@code POST /offset}). */
public sealed interface CommitRequest {
  /** A commit on behalf of one consumer. */
  sealed interface ByConsumer extends CommitRequest {
    long consumerId();
  }

  /** Commits the consumer's current position, which covers all events delivered so far. */
  record Position(long consumerId) implements ByConsumer {}

  /** Commits all events up to and including the response that returned this cursor. */
  record UpToCursor(long consumerId, String cursor) implements ByConsumer {}

  /**
   * Commits exactly these offsets. Unlike a commit by position or cursor, this one may lower a
   * committed offset.
   */
  record Offsets(long consumerId, List<PartitionOffset> offsets) implements ByConsumer {}

  /**
   * Commits a part of the response that returned the cursor. Like the cursor itself, it never
   * lowers a committed offset, and fails if a partition was reassigned or its topic recreated.
   *
   * @param offsets at most the cursor's offset in each partition, and without metadata
   */
  record PartOfResponse(long consumerId, String cursor, List<PartitionOffset> offsets)
      implements CommitRequest {}

  /**
   * Resets the offsets of a group without active members. Exactly one of {@code to} and {@code
   * offsets} is given.
   */
  record Reset(
      Optional<String> cluster,
      String group,
      String topic,
      Optional<StartFrom> to,
      List<PartitionOffset> offsets,
      Consent consent)
      implements CommitRequest {}

  /**
   * An offset to commit.
   *
   * @param topic may be empty if the request or the subscription implies a single topic
   * @param offset the next offset to read
   * @param metadata client-defined text, at most {@link #MAX_METADATA_BYTES} bytes in UTF-8
   */
  record PartitionOffset(
      Optional<String> topic, int partition, long offset, Optional<String> metadata) {
    public static final int MAX_METADATA_BYTES = 4 * 1024;
  }
}
