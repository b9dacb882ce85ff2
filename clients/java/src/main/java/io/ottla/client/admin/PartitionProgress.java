package io.ottla.client.admin;

import io.ottla.client.wire.Fields;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a consumer group in a partition. Immutable.
 *
 * @param topic the topic's name
 * @param partition the partition's number
 * @param owner the consumer that owns the partition; null if there is none, or where the server
 *     does not tell
 * @param position the next offset that will be given; null if there is none yet
 * @param committed the next offset to read after a restart; null if nothing was committed
 * @param endOffset the offset that the next record will get; null if it is not known
 * @param lag the distance from the commit to the end; null if it is not known
 */
public record PartitionProgress(
    String topic,
    int partition,
    @Nullable Long owner,
    @Nullable Long position,
    @Nullable Long committed,
    @Nullable Long endOffset,
    @Nullable Long lag) {

  static PartitionProgress of(Fields fields) {
    return new PartitionProgress(
        fields.text("topic"),
        fields.integer("partition"),
        fields.optionalNumber("owner"),
        fields.optionalNumber("position"),
        fields.optionalNumber("committed"),
        fields.optionalNumber("end_offset"),
        fields.optionalNumber("lag"));
  }
}
