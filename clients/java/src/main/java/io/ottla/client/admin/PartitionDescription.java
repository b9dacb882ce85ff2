package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A description of a partition. Immutable.
 *
 * @param partition the partition number
 * @param leader the leader's broker id; null if there is no leader
 * @param replicas the broker ids of the replicas, preferred leader first
 * @param startOffset the log start offset
 * @param endOffset the offset that the next record will get
 * @param lastStableOffset the exclusive end of the readable records, which is below {@code
 *     endOffset} while a Kafka transaction is open
 * @param replicaDetails the state of each replica; empty if the response omits it
 * @param unavailable the offloaded events whose object is known to be missing or corrupt
 */
@Experimental
public record PartitionDescription(
    int partition,
    @Nullable Integer leader,
    List<Integer> replicas,
    long startOffset,
    long endOffset,
    long lastStableOffset,
    List<Replica> replicaDetails,
    List<Range> unavailable) {

  /**
   * Consecutive offsets. Immutable.
   *
   * @param firstOffset the first offset
   * @param lastOffset the last offset, inclusive
   */
  public record Range(long firstOffset, long lastOffset) {}

  /**
   * One broker's replica of a partition. Immutable.
   *
   * @param broker the broker id
   * @param directory the directory of the replica's files, relative to the server's data directory
   * @param startOffset the offset of the replica's first record
   * @param endOffset the offset that the replica's next record will get
   * @param sizeBytes the size of the replica's segments
   * @param remoteBytes the part of {@code sizeBytes} that has been offloaded to the bucket
   * @param idBytes the disk space of its event ids, which is not part of {@code sizeBytes}
   */
  public record Replica(
      int broker,
      String directory,
      long startOffset,
      long endOffset,
      long sizeBytes,
      long remoteBytes,
      long idBytes) {

    private static Replica of(Fields fields) {
      return new Replica(
          fields.integer("broker"),
          fields.text("directory"),
          fields.number("start_offset"),
          fields.number("end_offset"),
          fields.number("size_bytes"),
          fields.number("remote_bytes"),
          Objects.requireNonNullElse(fields.optionalNumber("id_bytes"), 0L));
    }
  }

  static PartitionDescription of(Fields fields) {

    return new PartitionDescription(
        fields.integer("partition"),
        fields.optionalInteger("leader"),
        fields.integers("replicas"),
        fields.number("start_offset"),
        fields.number("end_offset"),
        fields.number("last_stable_offset"),
        fields.objects("replica_details", Replica::of),
        fields.objects(
            "unavailable",
            range -> new Range(range.number("first_offset"), range.number("last_offset"))));
  }
}
