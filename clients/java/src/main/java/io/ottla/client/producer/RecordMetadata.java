package io.ottla.client.producer;

import io.ottla.client.Experimental;
import io.ottla.client.Stable;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The metadata of an appended record. Immutable. */
@Stable
public final class RecordMetadata {
  private final String cluster;
  private final String topic;
  private final int partition;
  private final long offset;
  private final long timestamp;
  private final boolean repeated;

  /**
   * Creates the metadata, for example in a test of a {@link Callback}.
   *
   * @param cluster the cluster name
   * @param topic the topic name
   * @param partition the partition number
   * @param offset the record's offset in the partition
   * @param timestamp epoch milliseconds
   * @param repeated whether the record was a duplicate
   */
  @Experimental
  public RecordMetadata(
      String cluster, String topic, int partition, long offset, long timestamp, boolean repeated) {
    this.cluster = Objects.requireNonNull(cluster, "cluster");
    this.topic = Objects.requireNonNull(topic, "topic");
    this.partition = partition;
    this.offset = offset;
    this.timestamp = timestamp;
    this.repeated = repeated;
  }

  /** {@return the name of the cluster that stores the record} */
  public String cluster() {
    return cluster;
  }

  /** {@return the topic name} */
  public String topic() {
    return topic;
  }

  /** {@return the partition number} */
  public int partition() {
    return partition;
  }

  /** {@return the record's offset in the partition} */
  public long offset() {
    return offset;
  }

  /**
   * {@return the producer's timestamp, in epoch milliseconds} A topic with {@code log_append_time}
   * stores the server's instead.
   */
  public long timestamp() {
    return timestamp;
  }

  /**
   * {@return whether the record was a duplicate of one with the same id, possibly from a retry of
   * this send} If so, the offset is that of the original.
   */
  public boolean repeated() {
    return repeated;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof RecordMetadata that
        && cluster.equals(that.cluster)
        && topic.equals(that.topic)
        && partition == that.partition
        && offset == that.offset
        && timestamp == that.timestamp
        && repeated == that.repeated;
  }

  @Override
  public int hashCode() {
    return Objects.hash(cluster, topic, partition, offset, timestamp, repeated);
  }

  @Override
  public String toString() {
    return "RecordMetadata[cluster=%s, topic=%s, partition=%s, offset=%s, timestamp=%s, repeated=%s]"
        .formatted(cluster, topic, partition, offset, timestamp, repeated);
  }
}
