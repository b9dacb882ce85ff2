package io.ottla.http.handler;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.service.admin.verification.CheckCursor;
import io.ottla.service.admin.verification.ClusterCheck;
import io.ottla.service.admin.verification.ClusterCheck.Damage;
import io.ottla.service.admin.verification.ClusterCheck.GroupCheck;
import io.ottla.service.admin.verification.ClusterCheck.PartitionCheck;
import java.util.List;
import java.util.Optional;

/** JSON response of a replica consistency check. */
record CheckJson(
    String cluster,
    boolean equal,
    boolean complete,
    Optional<String> nextCursor,
    @JsonInclude(Include.NON_EMPTY) List<GroupCheckJson> groups,
    List<PartitionCheckJson> partitions) {

  /** The check result for the state of one data group. */
  private record GroupCheckJson(
      int raftGroup, List<Integer> brokers, List<Integer> missing, List<Integer> differing) {

    static GroupCheckJson of(GroupCheck check) {
      return new GroupCheckJson(check.group(), check.brokers(), check.missing(), check.differing());
    }
  }

  /** The check result for one partition. */
  private record PartitionCheckJson(
      String topic,
      int partition,
      List<Integer> brokers,
      List<Integer> missing,
      long startOffset,
      long endOffset,
      long comparedOffsets,
      long comparedBytes,
      boolean equal,
      List<Integer> differing,
      List<DamagedRangeJson> damaged) {

    static PartitionCheckJson of(PartitionCheck check) {
      return new PartitionCheckJson(
          check.topic(),
          check.partition(),
          check.brokers(),
          check.missing(),
          check.startOffset(),
          check.endOffset(),
          check.comparedOffsets(),
          check.bytes(),
          check.equal(),
          check.differing(),
          check.damaged().stream().map(DamagedRangeJson::of).toList());
    }
  }

  /** A byte range in a replica's file that does not contain an intact batch. */
  private record DamagedRangeJson(
      int broker,
      String file,
      long positionBytes,
      long lengthBytes,
      long firstOffset,
      long lastOffset) {

    static DamagedRangeJson of(Damage damage) {
      return new DamagedRangeJson(
          damage.broker(),
          damage.file().toString().replace('\\', '/'),
          damage.positionBytes(),
          damage.lengthBytes(),
          damage.startOffset(),
          damage.nextOffset() - 1);
    }
  }

  static CheckJson of(ClusterCheck check) {
    return new CheckJson(
        check.cluster(),
        check.equal(),
        check.complete(),
        check.next().map(CheckCursor::toString),
        check.groups().stream().map(GroupCheckJson::of).toList(),
        check.partitions().stream().map(PartitionCheckJson::of).toList());
  }
}
