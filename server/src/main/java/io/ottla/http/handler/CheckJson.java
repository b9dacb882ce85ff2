package io.ottla.http.handler;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.service.admin.verification.CheckCursor;
import io.ottla.service.admin.verification.ClusterCheck;
import io.ottla.service.admin.verification.ClusterCheck.Damage;
import io.ottla.service.admin.verification.ClusterCheck.PartitionCheck;
import java.util.List;
import java.util.Optional;

/** The result of a comparison of replicas. */
record CheckJson(
    String cluster,
    boolean equal,
    boolean complete,
    @JsonInclude(Include.NON_ABSENT) Optional<String> cursor,
    List<PartitionCheckJson> partitions) {

  /** The result for the replicas of one partition. */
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
      List<Damaged> damaged) {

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
          check.damaged().stream().map(Damaged::of).toList());
    }
  }

  /** A range of a replica's bytes that is not a whole batch. */
  private record Damaged(
      int broker,
      String file,
      long positionBytes,
      long lengthBytes,
      long startOffset,
      long nextOffset) {

    static Damaged of(Damage damage) {
      return new Damaged(
          damage.broker(),
          damage.file().toString().replace('\\', '/'),
          damage.positionBytes(),
          damage.lengthBytes(),
          damage.startOffset(),
          damage.nextOffset());
    }
  }

  static CheckJson of(ClusterCheck check) {
    return new CheckJson(
        check.cluster(),
        check.equal(),
        check.complete(),
        check.next().map(CheckCursor::toString),
        check.partitions().stream().map(PartitionCheckJson::of).toList());
  }
}
