package io.ottla.service.admin.verification;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.service.admin.verification.ClusterCheck.PartitionCheck;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.SegmentSource;
import io.ottla.storage.segment.BatchPosition;
import io.ottla.storage.segment.SegmentDigest;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests the comparison of replicas when some of them fail with read errors. */
class PartitionComparisonTest {
  private static final Topic TOPIC =
      new Topic(UUID.randomUUID(), "t", List.of(1), TopicConfig.defaults(1), 0);
  private static final SegmentSummary SEGMENT = new SegmentSummary(0, 0, 300, 0, 0, 0);

  private interface DigestFunction {
    SegmentDigest apply(SegmentSummary segment) throws IOException;
  }

  private static Optional<SegmentSource> source(DigestFunction digestFunction) {
    return Optional.of(
        new SegmentSource() {
          @Override
          public Optional<ByteBuffer> batchAt(UUID topicId, int partition, BatchPosition position) {
            throw new AssertionError("a comparison must not fetch batches");
          }

          @Override
          public Optional<String> stateDigest(long checkId) {
            throw new AssertionError("a partition comparison must not fetch state digests");
          }

          @Override
          public Optional<Layout> layout(UUID topicId, int partition) {
            return Optional.of(new Layout("topics/t-0", 0, 30, List.of(SEGMENT)));
          }

          @Override
          public Optional<SegmentDigest> digest(UUID topicId, int partition, SegmentSummary upTo)
              throws IOException {
            return Optional.of(digestFunction.apply(upTo));
          }
        });
  }

  private static Optional<SegmentSource> intactSource() {
    return source(segment -> new SegmentDigest("a", segment.sizeBytes(), List.of()));
  }

  private static Optional<SegmentSource> failingSource() {
    return source(_ -> {
      throw new IOException("Input/output error");
    });
  }

  private static PartitionCheck compare(Map<Integer, Optional<SegmentSource>> sources) {
    PartitionComparison comparison =
        new PartitionComparison(TOPIC.name(), new PartitionId(TOPIC.id(), 0), sources);
    assertThat(comparison.run(0, () -> false)).isEmpty();
    return comparison.result();
  }

  @Test
  void unreadableReplicaIsReportedMissingAndOthersAreCompared() {
    PartitionCheck check =
        compare(Map.of(1, intactSource(), 2, failingSource(), 3, intactSource()));

    assertThat(check.missing()).containsExactly(2);
    assertThat(check.comparedOffsets()).isEqualTo(30);
    assertThat(check.differing()).isEmpty();
  }

  @Test
  void nothingIsComparedIfNoReplicaIsReadable() {
    PartitionCheck check =
        compare(Map.of(1, failingSource(), 2, failingSource(), 3, Optional.empty()));

    assertThat(check.missing()).containsExactly(1, 2, 3);
    assertThat(check.comparedOffsets()).isZero();
    assertThat(check.bytes()).isZero();
  }
}
