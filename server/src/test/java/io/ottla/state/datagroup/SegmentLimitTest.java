package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.metadata.Names;
import io.ottla.state.partition.PartitionConfig;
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
      new PartitionConfig(1024, 86_400_000, -1, -1, false);
  private static final ByteBuffer BATCH = Logs.batch(500, "x".repeat(1000));
  private static final int MAX_SEGMENTS = 20;

  private final List<Entry> journal = new ArrayList<>();
  private final RestartableReplica replica = new RestartableReplica(journal);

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
  void nearTheLimitPublishingContinuesInLargerSegments() throws IOException {
    for (int offset = 0; offset < 5 * MAX_SEGMENTS; offset++) {
      assertThat(append(TOPIC)).isEqualTo(new CommandResult.Appended(offset));
    }

    assertThat(usedBytes()).isEqualTo(16L * Segment.HEAP_BYTES);
    assertThat(partition(TOPIC).segments()).hasSize(17);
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
    fillToTheLimit();

    assertThat(append(TOPIC))
        .isInstanceOfSatisfying(
            CommandResult.OverLimit.class,
            result -> assertThat(result.exceeded().kind()).isEqualTo(StateKind.SEGMENTS));
    assertThat(apply(new DataCommand.AppendAt(TOPIC, 0, MAX_SEGMENTS, BATCH, List.of())))
        .isInstanceOf(CommandResult.OverLimit.class);

    apply(new DataCommand.AdvanceLogStartOffset(TOPIC, 0, 1));
    assertThat(append(TOPIC)).isEqualTo(new CommandResult.Appended(MAX_SEGMENTS));
  }

  @Test
  void atTheLimitANewPartitionAcceptsEvents() throws IOException {
    fillToTheLimit();
    apply(new DataCommand.CreatePartition(OTHER_TOPIC, "other", 0, ONE_BATCH_PER_SEGMENT));

    for (int offset = 0; offset < 3; offset++) {
      assertThat(append(OTHER_TOPIC)).isEqualTo(new CommandResult.Appended(offset));
    }
    assertThat(partition(OTHER_TOPIC).segments()).hasSize(1);
  }

  @Test
  void atTheLimitTheOffsetsTopicStillRolls() throws IOException {
    fillToTheLimit();
    apply(
        new DataCommand.CreatePartition(
            OTHER_TOPIC, Names.CONSUMER_OFFSETS, 0, ONE_BATCH_PER_SEGMENT));
    var limit = new SegmentLimit(replica.stateMachine.partitions(), limitsOfReplica());

    for (int i = 0; i < 3; i++) {
      limit.append(partition(OTHER_TOPIC), BATCH, 1, journal.getLast());
    }
    partition(OTHER_TOPIC).log().rollIfNotEmpty();

    assertThat(partition(OTHER_TOPIC).segments()).hasSize(4);
    assertThat(limit.check(partition(OTHER_TOPIC), BATCH, journal.getLast())).isEmpty();
    assertThat(limit.check(partition(TOPIC), BATCH, journal.getLast())).isPresent();
  }

  private DataGroupLimits limitsOfReplica() {
    var limits = new DataGroupLimits();
    limits.set(replica.stateMachine.limits());
    return limits;
  }

  /** Rolls after each batch, as the offloader does on a small disk. */
  private void fillToTheLimit() throws IOException {
    for (int offset = 0; offset < MAX_SEGMENTS; offset++) {
      assertThat(append(TOPIC)).isEqualTo(new CommandResult.Appended(offset));
      apply(new DataCommand.RollSegment(TOPIC, 0, offset));
    }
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
    Entry entry = new Entry(journal.size() + 1, 1, 1_000, DataEntryCodec.encode(List.of(command)));
    journal.add(entry);
    return replica.stateMachine.apply(entry).getFirst();
  }
}
