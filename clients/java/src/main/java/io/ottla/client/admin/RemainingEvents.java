package io.ottla.client.admin;

import io.ottla.client.wire.Fields;
import java.util.List;

/**
 * What a topic still has after its oldest events were deleted. Immutable.
 *
 * @param topic the topic's name
 * @param partitions the partitions whose events were deleted, by number
 * @param json the server's own document
 */
public record RemainingEvents(String topic, List<Partition> partitions, String json) {
  /**
   * The events of a partition, {@code [startOffset, endOffset)}. Immutable.
   *
   * @param partition the partition's number
   * @param startOffset the offset of the first event that is left
   * @param endOffset the offset that the next event will get
   */
  public record Partition(int partition, long startOffset, long endOffset) {
    private static Partition of(Fields fields) {
      return new Partition(
          fields.integer("partition"), fields.number("start_offset"), fields.number("end_offset"));
    }
  }

  static RemainingEvents of(Fields fields) {
    return new RemainingEvents(
        fields.text("topic"), fields.objects("partitions", Partition::of), fields.json());
  }
}
