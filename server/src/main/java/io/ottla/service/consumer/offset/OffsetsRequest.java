package io.ottla.service.consumer.offset;

import java.util.Optional;

/** A request of {@code GET /offset}. */
public sealed interface OffsetsRequest {
  /** Asks for the progress of a consumer. */
  record OfConsumer(long consumerId) implements OffsetsRequest {}

  /** Asks for the progress of a group, in all of its topics if none is named. */
  record OfGroup(Optional<String> cluster, String group, Optional<String> topic)
      implements OffsetsRequest {}
}
