package io.ottla.service.admin.verification;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The result of a comparison of replicas. Immutable.
 *
 * @param cluster the name of the cluster
 * @param partitions the partitions that were checked, wholly or in part
 * @param next the position at which to continue; empty if everything was compared
 */
public record ClusterCheck(
    String cluster, List<PartitionCheck> partitions, Optional<CheckCursor> next) {
  public ClusterCheck {
    partitions = List.copyOf(partitions);
  }

  /** Returns whether all compared replicas are equal and undamaged. */
  public boolean equal() {
    return partitions.stream().allMatch(PartitionCheck::equal);
  }

  /** Returns whether every replica of every partition was checked. */
  public boolean complete() {
    return next.isEmpty() && partitions.stream().allMatch(each -> each.missing().isEmpty());
  }

  /**
   * The result for the replicas of one partition.
   *
   * @param brokers the brokers whose replicas were compared
   * @param missing the brokers whose replicas could not be read, or only in part: the broker does
   *     not run, does not have the replica, or failed
   * @param startOffset the first offset that all compared replicas have
   * @param endOffset the end, exclusive, of the offsets that all of them had when the comparison
   *     began
   * @param comparedOffsets the number of these offsets that lie in compared segments
   * @param bytes the number of compared bytes of one replica
   * @param differing the brokers whose bytes differ from those of the majority; all brokers if
   *     there is no majority
   * @param damaged the damage found during the comparison
   */
  public record PartitionCheck(
      String topic,
      int partition,
      List<Integer> brokers,
      List<Integer> missing,
      long startOffset,
      long endOffset,
      long comparedOffsets,
      long bytes,
      List<Integer> differing,
      List<Damage> damaged) {
    public PartitionCheck {
      brokers = List.copyOf(brokers);
      missing = List.copyOf(missing);
      differing = List.copyOf(differing);
      damaged = List.copyOf(damaged);
    }

    /** Returns whether all compared bytes are equal and undamaged. */
    public boolean equal() {
      return differing.isEmpty() && damaged.isEmpty();
    }
  }

  /**
   * A range of a replica's bytes that is not a whole batch.
   *
   * @param file the file, relative to the broker's directory
   * @param nextOffset the offset after the last one that cannot be read
   */
  public record Damage(
      int broker,
      Path file,
      long positionBytes,
      long lengthBytes,
      long startOffset,
      long nextOffset) {}
}
