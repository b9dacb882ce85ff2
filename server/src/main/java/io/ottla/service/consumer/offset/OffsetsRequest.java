package io.ottla.service.consumer.offset;

import java.util.Optional;

/** A request to describe offsets ({@code GET /offset}). */
public sealed interface OffsetsRequest {
  /** Requests the progress of a consumer. */
  record OfConsumer(long consumerId) implements OffsetsRequest {}

  /**
   * Requests the progress of a group in one topic, or in all its topics if {@code topic} is empty.
   */
  record OfGroup(Optional<String> cluster, String group, Optional<String> topic)
      implements OffsetsRequest {}
}
