package io.ottla.service.admin.verification;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The result of comparing the replicas of a cluster. Immutable.
 *
 * @param cluster the name of the cluster
 * @param groups the data groups whose state was checked
 * @param partitions the partitions that were fully or partially checked
 * @param next the cursor from which to resume; empty if the check reached the end
 */
public record ClusterCheck(
    String cluster,
    List<GroupCheck> groups,
    List<PartitionCheck> partitions,
    Optional<CheckCursor> next) {
  public ClusterCheck {
    groups = List.copyOf(groups);
    partitions = List.copyOf(partitions);
  }

  /** Returns whether all compared replicas are identical and free of corruption. */
  public boolean equal() {
    return groups.stream().allMatch(group -> group.differing().isEmpty())
        && partitions.stream().allMatch(PartitionCheck::equal);
  }

  /** Returns whether every replica of every data group and partition was checked. */
  public boolean complete() {
    return next.isEmpty()
        && groups.stream().allMatch(group -> group.missing().isEmpty())
        && partitions.stream().allMatch(partition -> partition.missing().isEmpty());
  }

  /**
   * The result for the state of one data group.
   *
   * @param brokers the brokers whose replicas were compared
   * @param missing the brokers whose replicas are unavailable or lagging; all brokers if the group
   *     accepts no entries
   * @param differing the brokers whose state differs from the majority; all brokers if there is no
   *     majority
   */
  public record GroupCheck(
      int group, List<Integer> brokers, List<Integer> missing, List<Integer> differing) {}

  /**
   * The result for one partition.
   *
   * @param brokers the brokers whose replicas were compared
   * @param missing the brokers whose replicas could not be read completely, because the broker is
   *     stopped, lacks the replica or has failed
   * @param startOffset the first offset present on all compared replicas
   * @param endOffset the lowest end offset (exclusive) of those replicas when the comparison
   *     started
   * @param comparedOffsets the number of offsets in that range that belong to compared segments
   * @param bytes the number of bytes compared per replica
   * @param differing the brokers whose data differs from the majority; all brokers if there is no
   *     majority
   * @param damaged the corrupt ranges found during the comparison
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

    /** Returns whether all compared bytes are identical and free of corruption. */
    public boolean equal() {
      return differing.isEmpty() && damaged.isEmpty();
    }

    /** Adds the findings for the partition's id log, unless no replica has one. */
    PartitionCheck withIdLog(PartitionCheck ids) {
      if (ids.brokers.isEmpty()) {
        return this;
      }
      return new PartitionCheck(
          topic,
          partition,
          brokers,
          union(missing, ids.missing),
          startOffset,
          endOffset,
          comparedOffsets,
          bytes + ids.bytes,
          union(differing, ids.differing),
          Stream.concat(damaged.stream(), ids.damaged.stream().map(Damage::withoutOffsets))
              .toList());
    }

    private static List<Integer> union(List<Integer> brokers, List<Integer> others) {
      return Stream.concat(brokers.stream(), others.stream()).distinct().sorted().toList();
    }
  }

  /**
   * A corrupt byte range of a replica, which does not hold an intact batch.
   *
   * @param file the segment file, relative to the broker directory
   * @param nextOffset the end (exclusive) of the unreadable offsets
   */
  public record Damage(
      int broker,
      Path file,
      long positionBytes,
      long lengthBytes,
      long startOffset,
      long nextOffset) {
    /** The offsets of an id log are not those of events. */
    private Damage withoutOffsets() {
      return new Damage(broker, file, positionBytes, lengthBytes, 0, 0);
    }
  }
}
