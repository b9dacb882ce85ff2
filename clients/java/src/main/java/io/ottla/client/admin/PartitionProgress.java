package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group's offsets and lag in one partition. Immutable.
 *
 * @param topic the topic name
 * @param partition the partition number
 * @param consumerId the id of the assigned consumer; null if there is none or the response omits it
 * @param position the next offset to be delivered; null if not yet initialized
 * @param committed the committed offset, where consuming resumes after a restart; null if none
 * @param endOffset the offset that the next record will get; null if unknown
 * @param lastStableOffset the exclusive end of the readable records, which is below {@code
 *     endOffset} while a Kafka transaction is open; null if unknown
 * @param lag the distance from the committed offset to the last stable offset; null if unknown
 * @param failure the event at which the group is blocked; null if none was reported, or the
 *     response omits it
 */
@Experimental
public record PartitionProgress(
    String topic,
    int partition,
    @Nullable Long consumerId,
    @Nullable Long position,
    @Nullable Long committed,
    @Nullable Long endOffset,
    @Nullable Long lastStableOffset,
    @Nullable Long lag,
    @Nullable Failure failure) {

  /**
   * An uncommitted event on which a consumer has failed. Immutable.
   *
   * @param offset the event's offset
   * @param error that of the latest report; null without permission to consume the event
   * @param count the number of reports
   * @param firstAt the time of the first report
   * @param lastAt the time of the latest report
   */
  public record Failure(
      long offset, @Nullable String error, long count, Instant firstAt, Instant lastAt) {
    static Failure of(Fields fields) {
      return new Failure(
          fields.number("offset"),
          fields.optionalText("error"),
          fields.number("count"),
          fields.instant("first_at"),
          fields.instant("last_at"));
    }
  }

  static PartitionProgress of(Fields fields) {
    return new PartitionProgress(
        fields.text("topic"),
        fields.integer("partition"),
        fields.optionalNumber("consumer_id"),
        fields.optionalNumber("position"),
        fields.optionalNumber("committed"),
        fields.optionalNumber("end_offset"),
        fields.optionalNumber("last_stable_offset"),
        fields.optionalNumber("lag"),
        fields.has("failure") ? Failure.of(fields.object("failure")) : null);
  }
}
