package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.producer.IdWindow;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests deduplication by event id. Results are compared with a model that never evicts ids, and
 * with a replica that restarts repeatedly.
 */
class EventIdTrackerTest {
  private static final UUID TOPIC = new UUID(3, 4);
  private static final int PARTITIONS = 3;
  private static final int MAX_IDS = 200;
  private static final int LIMIT_BYTES = MAX_IDS * IdWindow.HEAP_BYTES_PER_ID + PARTITIONS * 1024;

  private final long seed = Seeds.current();
  private final List<Entry> journal = new ArrayList<>();
  private final RestartableReplica reference = new RestartableReplica(journal);
  private final RestartableReplica restarting = new RestartableReplica(journal);
  private long nowMs = 1_800_000_000_000L;

  private record OriginalAppend(long offset, long appendTimeMs) {}

  @BeforeEach
  void createPartitions() throws IOException {
    // A real broker also creates its directory durably.
    restarting.disk.createDirectoriesDurably(Path.of("/broker"));
    reference.restart();
    restarting.restart();
    apply(new DataCommand.SetLimits(StateLimits.UNLIMITED.with(StateKind.EVENT_IDS, LIMIT_BYTES)));
    for (int partition = 0; partition < PARTITIONS; partition++) {
      createPartition(partition);
    }
  }

  @Test
  void neverAppendsIdTwiceWithinReportedWindow() throws IOException {
    Random random = new Random(seed);
    Map<Long, OriginalAppend> model = new HashMap<>();
    int duplicates = 0;
    int evicted = 0;

    for (int step = 0; step < TestScale.of(4_000, 100_000); step++) {
      nowMs +=
          random.nextInt(500) == 0
              ? random.nextLong(2 * EventIdTracker.WINDOW_MS)
              : random.nextInt(3) * 30_000L;
      maybeRestartOrCheckpoint(random);
      int partition = random.nextInt(1 + random.nextInt(PARTITIONS));
      long[] ids =
          random
              .longs(1 + random.nextInt(4), 1, 400)
              .distinct()
              .map(id -> id * PARTITIONS + partition)
              .toArray();
      long windowMs = append(partition, Fingerprint.NO_ID).windowMs();

      CommandResult.IdsChecked result = append(partition, ids);

      assertThat(result.appended() == null)
          .as("seed %d", seed)
          .isNotEqualTo(result.duplicates().isEmpty());
      for (int i = 0; i < ids.length; i++) {
        OriginalAppend original = model.get(ids[i]);
        if (result.duplicates().containsKey(i)) {
          duplicates++;
          assertThat(result.duplicates().get(i))
              .as("seed %d", seed)
              .isEqualTo(
                  new IdWindow.IdEntry(
                      ids[i],
                      -ids[i],
                      500,
                      original.offset(),
                      original.appendTimeMs(),
                      IdWindow.JobLoss.NONE));
          assertThat(nowMs - original.appendTimeMs())
              .as("seed %d", seed)
              .isLessThanOrEqualTo(EventIdTracker.WINDOW_MS + EventIdTracker.GRACE_MS);
        } else if (original != null) {
          evicted++;
          assertThat(nowMs - original.appendTimeMs())
              .as("seed %d", seed)
              .isGreaterThanOrEqualTo(windowMs);
        }
        if (result.appended() != null) {
          model.put(ids[i], new OriginalAppend(result.appended().baseOffset() + i, nowMs));
        }
      }
      assertThat(usedBytes()).as("seed %d", seed).isLessThanOrEqualTo(LIMIT_BYTES);
    }

    assertThat(List.of(duplicates, evicted)).as("seed %d", seed).allMatch(count -> count > 100);
    assertThat(restarting.checkpoint()).as("seed %d", seed).isEqualTo(reference.checkpoint());
  }

  private void maybeRestartOrCheckpoint(Random random) throws IOException {
    switch (random.nextInt(200)) {
      case 0 -> restarting.restart();
      case 1 -> restarting.checkpoint();
      case 2 -> restarting.simulatePowerFailure(random);
      default -> {}
    }
  }

  @Test
  void retainsIdForOneDayAndThenReleasesMemory() throws IOException {
    append(0, 1);
    nowMs += Duration.ofHours(24).toMillis();
    assertThat(append(0, 1).duplicates()).containsOnlyKeys(0);
    assertThat(usedBytes()).isPositive();

    nowMs += EventIdTracker.GRACE_MS + 1;
    append(1, Fingerprint.NO_ID);

    assertThat(usedBytes()).isZero();
    assertThat(append(0, 1).appended()).isEqualTo(new CommandResult.Appended(1));
  }

  @Test
  void backwardClockJumpDoesNotEvictIds() throws IOException {
    append(0, 1);
    nowMs -= 3 * EventIdTracker.WINDOW_MS;
    append(0, 2);
    assertThat(append(0, 1, 2).duplicates()).containsOnlyKeys(0, 1);

    nowMs += 3 * EventIdTracker.WINDOW_MS;
    assertThat(append(0, 1, 2).duplicates()).containsOnlyKeys(0, 1);
  }

  @Test
  void busyPartitionShortensOnlyItsOwnWindow() throws IOException {
    append(0, 1, 2, 3);

    for (int id = 1; id <= 5 * MAX_IDS; id++) {
      nowMs++;
      append(1, id);
    }

    assertThat(append(0, 1, 2, 3).duplicates()).hasSize(3);
    assertThat(append(0, 1).windowMs()).isEqualTo(EventIdTracker.WINDOW_MS);
    assertThat(append(1, 5L * MAX_IDS).windowMs())
        .isEqualTo(idCount(1))
        .isGreaterThan(MAX_IDS * 3 / 4);
  }

  @Test
  void topicWithManyPartitionsGetsNoLargerShare() {
    DataGroupLimits limits = new DataGroupLimits();
    limits.set(StateLimits.UNLIMITED.with(StateKind.EVENT_IDS, 100_000));
    EventIdTracker tracker = new EventIdTracker(limits);
    PartitionId narrow = new PartitionId(new UUID(5, 6), 0);

    for (int id = 1; id <= 5_000; id++) {
      tracker.recordAppend(
          id <= 500 ? narrow : new PartitionId(TOPIC, id % 20),
          new IdDedupToken(List.of(new Fingerprint(id, id, 500)), PARTITIONS),
          new CommandResult.Appended(id),
          nowMs++);
    }

    assertThat(tracker.windowMs(narrow, nowMs)).isEqualTo(EventIdTracker.WINDOW_MS);
  }

  @Test
  void droppingPartitionRemovesItsIds() throws IOException {
    append(0, 1);

    apply(new DataCommand.DropPartition(TOPIC, 0));
    createPartition(0);

    assertThat(usedBytes()).isZero();
    assertThat(append(0, 1).duplicates()).isEmpty();
  }

  @Test
  void snapshotIsImmutableAndRestoreIsIdempotent() throws IOException {
    append(0, 1, 2, 3);
    IdWindow.Snapshot snapshot =
        reference
            .stateMachine
            .eventIds(new PartitionId(TOPIC, 0))
            .getFirst()
            .chunksBelow(2)
            .getFirst();
    append(0, LongStream.range(10, 1_000).toArray());

    apply(new DataCommand.RestoreIds(TOPIC, 1, snapshot));
    apply(new DataCommand.RestoreIds(TOPIC, 1, snapshot));

    assertThat(idCount(1)).isEqualTo(2);
    assertThat(append(1, 1, 2, 3).duplicates()).containsOnlyKeys(0, 1);
  }

  private int idCount(int partition) {
    return reference.stateMachine.eventIds(new PartitionId(TOPIC, partition)).stream()
        .mapToInt(chunk -> chunk.ids().size())
        .sum();
  }

  private void createPartition(int partition) throws IOException {
    apply(
        new DataCommand.CreatePartition(
            TOPIC, "t", partition, new PartitionConfig(1 << 16, Long.MAX_VALUE, -1, -1, false)));
  }

  private CommandResult.IdsChecked append(int partition, long... ids) throws IOException {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
    List<Fingerprint> fingerprints = new ArrayList<>();
    for (long id : ids) {
      batch.append(500, null, null, List.of());
      fingerprints.add(new Fingerprint(id, -id, 500));
    }
    return (CommandResult.IdsChecked)
        apply(
            new DataCommand.Append(
                TOPIC,
                partition,
                batch.build(),
                Optional.of(new IdDedupToken(fingerprints, PARTITIONS))));
  }

  private CommandResult apply(DataCommand command) throws IOException {
    Entry entry = new Entry(journal.size() + 1, 1, nowMs, DataEntryCodec.encode(List.of(command)));
    journal.add(entry);
    List<CommandResult> results = reference.stateMachine.apply(entry);
    assertThat(restarting.stateMachine.apply(entry)).as("seed %d", seed).isEqualTo(results);
    return results.getFirst();
  }

  private long usedBytes() {
    return reference.stateMachine.usage(StateKind.EVENT_IDS).used();
  }
}
