package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Fields;

/**
 * Offsets that were deleted before they were read, for example by retention. Immutable.
 *
 * @param partition the partition
 * @param fromOffset the offset that was due next
 * @param toOffset the offset at which reading continues. It need not be higher than {@code
 *     fromOffset} after a rewind or recovery, or if the topic was recreated
 */
@Experimental
public record SkippedRange(TopicPartition partition, long fromOffset, long toOffset) {
  static SkippedRange of(Fields fields) {
    return new SkippedRange(fields.partition(), fields.number("from"), fields.number("to"));
  }

  /** {@return a warning that describes the loss} */
  public String message() {
    return fromOffset < toOffset
        ? "offsets %s to %s of %s were deleted before they were read"
            .formatted(fromOffset, toOffset - 1, partition)
        : "offset %s of %s was lost; continuing at offset %s"
            .formatted(fromOffset, partition, toOffset);
  }
}
