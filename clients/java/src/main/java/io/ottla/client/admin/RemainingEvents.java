package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.util.List;

/**
 * The offset ranges that remain after deleting a topic's oldest events. Immutable.
 *
 * @param topic the topic name
 * @param partitions the affected partitions, sorted by number
 * @param json the JSON returned by the server
 */
@Experimental
public record RemainingEvents(String topic, List<Partition> partitions, String json) {
  /**
   * The remaining range of a partition, {@code [startOffset, endOffset)}. Immutable.
   *
   * @param partition the partition number
   * @param startOffset the new log start offset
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
