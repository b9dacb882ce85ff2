package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.metadata.Names;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.storage.log.Logs;
import io.ottla.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SegmentLimitTest {
  private static final UUID TOPIC = new UUID(3, 4);
  private static final UUID OTHER_TOPIC = new UUID(5, 6);
  private static final PartitionConfig ONE_BATCH_PER_SEGMENT =
      TestPartitionConfigs.of(1024, Long.MAX_VALUE, -1, -1, false);
  private static final PartitionConfig COMPACTED =
      TestPartitionConfigs.of(
          1024, 1000, 4000, -1, /* compacted= */ true, /* retentionEnabled= */ false);
  private static final ByteBuffer BATCH = Logs.batch(500, "x".repeat(1000));
  private static final int MAX_SEGMENTS = 36;

  private final List<Entry> journal = new ArrayList<>();
  private final RestartableReplica replica = new RestartableReplica(journal);
  private long nowMs = 1_000;

  @BeforeEach
  void createPartition() throws IOException {
    replica.disk.createDirectoriesDurably(Path.of("/broker"));
    replica.restart();
    apply(new DataCommand.CreatePartition(TOPIC, "t", 0, ONE_BATCH_PER_SEGMENT));
    apply(
        new DataCommand.SetLimits(
            StateLimits.UNLIMITED.with(StateKind.SEGMENTS, MAX_SEGMENTS * Segment.HEAP_BYTES)));
  }

  @Test
  void topicNearItsShareContinuesInLargerSegments() throws IOException {
    for (int offset = 0; offset < 3 * MAX_SEGMENTS; offset++) {
      assertThat(append(TOPIC)).isEqualTo(new CommandResult.Appended(offset));
    }

    assertThat(usedBytes()).isEqualTo(MAX_SEGMENTS * 7L / 9 * Segment.HEAP_BYTES);
  }

  @Test
  void rollsForCompactionDoNotUseUpTheShare() throws IOException {
    apply(new DataCommand.AlterPartition(TOPIC, 0, COMPACTED));
    for (int offset = 0; offset < 3 * MAX_SEGMENTS; offset++) {
      assertThat(append(TOPIC)).isEqualTo(new CommandResult.Appended(offset));
      apply(
          new DataCommand.RollSegment(TOPIC, 0, partition(TOPIC).log().activeSegmentBaseOffset()));
    }

    assertThat(usedBytes()).isEqualTo(MAX_SEGMENTS * 7L / 9 * Segment.HEAP_BYTES);
  }

  @Test
  void topicNearItsShareRollsForCompactionOnceItsClosedSegmentsAreClean() throws IOException {
    apply(new DataCommand.AlterPartition(TOPIC, 0, COMPACTED));
    for (int i = 0; i < 2 * MAX_SEGMENTS; i++) {
      append(TOPIC);
    }
    long baseOffset = partition(TOPIC).log().activeSegmentBaseOffset();
    var pass = new CompactionHistory.Pass(baseOffset, nowMs);
    apply(new DataCommand.CompleteCompaction(TOPIC, 0, pass, Long.MAX_VALUE));

    apply(new DataCommand.RollSegment(TOPIC, 0, baseOffset));

    assertThat(partition(TOPIC).log().activeSegmentBaseOffset()).isEqualTo(2L * MAX_SEGMENTS);
  }

  @Test
  void retentionTimeOfATopicWithoutRetentionDoesNotUseUpTheShare() throws IOException {
    apply(new DataCommand.AlterPartition(TOPIC, 0, COMPACTED));

    for (int offset = 0; offset < 3 * MAX_SEGMENTS; offset++) {
      nowMs += 1000;
      assertThat(append(TOPIC)).isEqualTo(new CommandResult.Appended(offset));
    }
  }

  @Test
  void atTheLimitAnEmptySegmentIsFilledButNotRolled() throws IOException {
    long endOffset = fillTheShare();
    partition(TOPIC).log().rollIfNotEmpty();

    assertThat(append(TOPIC)).isEqualTo(new CommandResult.Appended(endOffset));
    apply(new DataCommand.RollSegment(TOPIC, 0, endOffset));

    assertThat(partition(TOPIC).log().activeSegmentBaseOffset()).isEqualTo(endOffset);
  }

  @Test
  void topicNearItsShareStillRollsAsItsRetentionNeeds() throws IOException {
    apply(
        new DataCommand.AlterPartition(
            TOPIC, 0, TestPartitionConfigs.of(1024, 1000, 4000, -1, false)));
    for (int i = 0; i < 2 * MAX_SEGMENTS; i++) {
      append(TOPIC);
    }

    nowMs += 1000;
    append(TOPIC);

    assertThat(partition(TOPIC).log().activeSegmentBaseOffset()).isEqualTo(2L * MAX_SEGMENTS);
  }

  @Test
  void replayAfterACheckpointRollsAtTheSameOffsets() throws IOException {
    for (int offset = 0; offset < 2 * MAX_SEGMENTS; offset++) {
      append(TOPIC);
      if (offset == 10) {
        apply(new DataCommand.AdvanceLogStartOffset(TOPIC, 0, 5));
        replica.checkpoint();
      }
    }
    var segments = partition(TOPIC).segments();

    replica.restart();

    assertThat(partition(TOPIC).segments()).isEqualTo(segments);
  }

  @Test
  void atTheLimitANewSegmentIsRejectedUntilEventsAreDeleted() throws IOException {
    long endOffset = fillTheShare();

    assertThat(append(TOPIC))
        .isInstanceOfSatisfying(
            CommandResult.OverLimit.class,
            result -> assertThat(result.exceeded().kind()).isEqualTo(StateKind.SEGMENTS));
    assertThat(apply(new DataCommand.AppendAt(TOPIC, 0, endOffset, BATCH, List.of())))
        .isInstanceOf(CommandResult.OverLimit.class);

    apply(new DataCommand.AdvanceLogStartOffset(TOPIC, 0, 1));
    assertThat(append(TOPIC)).isEqualTo(new CommandResult.Appended(endOffset));
  }

  @Test
  void anotherTopicStillPublishesAndRollsItsFirstSegments() throws IOException {
    fillTheShare();
    apply(new DataCommand.CreatePartition(OTHER_TOPIC, "other", 0, ONE_BATCH_PER_SEGMENT));

    for (int offset = 0; offset < MAX_SEGMENTS; offset++) {
      assertThat(append(OTHER_TOPIC)).isEqualTo(new CommandResult.Appended(offset));
    }
    assertThat(partition(OTHER_TOPIC).segments()).hasSize(SegmentLimit.UNCOUNTED_SEGMENTS + 1);
  }

  @Test
  void atTheLimitTheOffsetsTopicStillRolls() throws IOException {
    fillTheShare();
    apply(
        new DataCommand.CreatePartition(
            OTHER_TOPIC, Names.CONSUMER_OFFSETS, 0, ONE_BATCH_PER_SEGMENT));
    var limit =
        new SegmentLimit(
            replica.stateMachine.partitions(),
            limitsOfReplica(),
            replica.stateMachine::compactionHistory);

    for (int i = 0; i < 10; i++) {
      limit.append(partition(OTHER_TOPIC), BATCH, 1, journal.getLast());
    }
    partition(OTHER_TOPIC).log().rollIfNotEmpty();

    assertThat(partition(OTHER_TOPIC).segments()).hasSize(11);
    assertThat(limit.check(partition(OTHER_TOPIC), BATCH, journal.getLast())).isEmpty();
    assertThat(limit.check(partition(TOPIC), BATCH, journal.getLast())).isPresent();
  }

  private DataGroupLimits limitsOfReplica() {
    var limits = new DataGroupLimits();
    limits.set(replica.stateMachine.limits());
    return limits;
  }

  /**
   * Begins a segment with each batch, as retention requires, and lets the last one expire too.
   * Returns the end offset.
   */
  private long fillTheShare() throws IOException {
    apply(
        new DataCommand.AlterPartition(
            TOPIC, 0, TestPartitionConfigs.of(1024, 1000, 4000, -1, false)));
    int segments = SegmentLimit.UNCOUNTED_SEGMENTS + MAX_SEGMENTS * 8 / 9 + 1;
    for (int offset = 0; offset < segments; offset++) {
      assertThat(append(TOPIC)).isEqualTo(new CommandResult.Appended(offset));
      nowMs += 1000;
    }
    return segments;
  }

  private long usedBytes() {
    return replica.stateMachine.usage().stream()
        .filter(usage -> usage.kind() == StateKind.SEGMENTS)
        .findAny()
        .orElseThrow()
        .used();
  }

  private PartitionReplica partition(UUID topic) {
    return replica.stateMachine.find(topic, 0);
  }

  private CommandResult append(UUID topic) throws IOException {
    return apply(new DataCommand.Append(topic, 0, BATCH, Optional.empty(), List.of()));
  }

  private CommandResult apply(DataCommand command) throws IOException {
    Entry entry =
        TestEntries.of(journal.size() + 1, 1, nowMs, DataEntryCodec.encode(List.of(command)));
    journal.add(entry);
    return replica.stateMachine.apply(entry).getFirst();
  }
}
