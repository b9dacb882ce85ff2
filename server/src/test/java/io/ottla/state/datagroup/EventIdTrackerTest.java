package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.replication.api.TestEntries;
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
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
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
  private static final long MIN_WINDOW_MS = 10_000;
  private static final int LIMIT_BYTES = MAX_IDS * IdWindow.HEAP_BYTES_PER_ID;

  private final long seed = Seeds.current();
  private final List<Entry> journal = new ArrayList<>();
  private final RestartableReplica reference = new RestartableReplica(journal);
  private final RestartableReplica restarting = new RestartableReplica(journal);
  private long nowMs = 1_800_000_000_000L;
  private long nextId = 1_000_000;

  private record OriginalAppend(long offset, long appendTimeMs) {}

  @BeforeEach
  void createPartitions() throws IOException {
    // A real broker also creates its directory durably.
    restarting.disk.createDirectoriesDurably(Path.of("/broker"));
    reference.restart();
    restarting.restart();
    setLimit(LIMIT_BYTES);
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
  void oldIdIsRecognizedInItsLogBeforeThePartitionHasTheLongerWindow() throws IOException {
    append(0, 7);
    nowMs += 100 * MIN_WINDOW_MS;

    apply(new DataCommand.ExpireIds());

    List<Fingerprint> retry = List.of(new Fingerprint(7, 0, nowMs, 42));
    assertThat(reference.stateMachine.eventIds().logs().isEmpty()).isFalse();
    assertThat(
            reference
                .stateMachine
                .findEventIds(new PartitionId(TOPIC, 0), retry, nowMs)
                .duplicates())
        .containsOnlyKeys(0);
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
      nowMs += 1000;
      append(1, id);
    }

    assertThat(append(0, 1, 2, 3).duplicates()).hasSize(3);
    assertThat(append(0, 1).windowMs()).isEqualTo(EventIdTracker.WINDOW_MS);
    assertThat(append(1, 5L * MAX_IDS).windowMs())
        .isEqualTo(1000L * idCount(1))
        .isGreaterThan(1000L * MAX_IDS * 3 / 4);
  }

  @Test
  void topicWithManyPartitionsGetsNoLargerShare() throws IOException {
    setLimit(100_000);
    PartitionId narrow = new PartitionId(new UUID(5, 6), 0);
    createPartition(narrow, MIN_WINDOW_MS);
    for (int partition = PARTITIONS; partition < 20; partition++) {
      createPartition(partition);
    }

    for (int batch = 0; batch < 500; batch++) {
      nowMs += 1000;
      tryAppend(batch < 50 ? narrow : new PartitionId(TOPIC, batch % 20), newIds(10));
    }

    DataGroupIds tracker = reference.stateMachine.eventIds();
    assertThat(tracker.windowMs(narrow, nowMs)).isEqualTo(EventIdTracker.WINDOW_MS);
    assertThat(tracker.shortestWindowMs(TOPIC, nowMs)).isLessThan(450_000);
  }

  private long[] newIds(int count) {
    nextId += count;
    return LongStream.range(nextId - count, nextId).toArray();
  }

  @Test
  void neverEvictsAnIdWithinTheMinimumWindow() throws IOException {
    Random random = new Random(seed);
    List<PartitionId> partitions = new ArrayList<>();
    Map<PartitionId, Long> minWindows = new HashMap<>();
    Map<PartitionId, Map<Long, Long>> protectedSince = new HashMap<>();
    for (int i = 0; i < 4; i++) {
      PartitionId partition = new PartitionId(new UUID(7, 10 + i / 2), i % 2);
      createPartition(partition, MIN_WINDOW_MS);
      partitions.add(partition);
      minWindows.put(partition, MIN_WINDOW_MS);
      protectedSince.put(partition, new HashMap<>());
    }
    int rejections = 0;
    int appends = 0;

    for (int step = 0; step < TestScale.of(2_000, 50_000); step++) {
      nowMs += random.nextInt(100) == 0 ? random.nextInt(-5_000, 20_000) : random.nextInt(200);
      maybeRestartOrCheckpoint(random);
      PartitionId target = partitions.get(random.nextInt(1 + random.nextInt(partitions.size())));
      switch (random.nextInt(100)) {
        case 0 -> setLimit(random.nextInt(LIMIT_BYTES / 2, 2 * LIMIT_BYTES));
        case 1 -> {
          minWindows.put(target, random.nextLong(1_000, 3 * MIN_WINDOW_MS));
          apply(
              new DataCommand.AlterPartition(
                  target.topicId(), target.partition(), config(minWindows.get(target))));
        }
        default -> {
          long[] ids = newIds(1 + random.nextInt(8));
          if (tryAppend(target, ids) instanceof CommandResult.OverLimit) {
            rejections++;
          } else {
            appends++;
            LongStream.of(ids).forEach(id -> protectedSince.get(target).put(id, nowMs));
          }
        }
      }
      for (PartitionId partition : partitions) {
        Map<Long, Long> expected = protectedSince.get(partition);
        expected.values().removeIf(sinceMs -> nowMs - sinceMs > minWindows.get(partition));
        assertRetained(partition, expected.keySet());
      }
    }

    assertThat(List.of(rejections, appends)).as("seed %d", seed).allMatch(count -> count > 100);
    assertThat(restarting.checkpoint()).as("seed %d", seed).isEqualTo(reference.checkpoint());
  }

  private void assertRetained(PartitionId partition, Collection<Long> ids) {
    List<Fingerprint> events = ids.stream().map(id -> new Fingerprint(id, -id, 500)).toList();
    assertThat(reference.stateMachine.eventIds().heap().findDuplicates(partition, events))
        .as("seed %d", seed)
        .hasSameSizeAs(events);
  }

  @Test
  void fullTopicAcceptsRetriesAndEventsWithoutIdsAndLaterNewIds() throws IOException {
    append(0, 1);
    int count = fill(new PartitionId(TOPIC, 0));

    assertThat(append(0, 1).duplicates()).containsOnlyKeys(0);
    assertThat(append(0, Fingerprint.NO_ID).appended()).isNotNull();

    nowMs += MIN_WINDOW_MS + 1000;

    assertThat(fill(new PartitionId(TOPIC, 0))).isEqualTo(count + 1);
    assertThat(usedBytes()).isLessThanOrEqualTo(LIMIT_BYTES);
  }

  @Test
  void rateThatFitsTheShareIsNeverRejectedAndKeepsSevenEighthsOfTheIds() throws IOException {
    int capacity = 2_000;
    setLimit((capacity + 1L) * IdWindow.HEAP_BYTES_PER_ID);
    int idsPerSecond = (int) (capacity * 8 / 9 / (MIN_WINDOW_MS / 1000 + 1));

    for (int second = 1; second <= 100; second++) {
      nowMs += 1000;
      assertThat(append(0, newIds(idsPerSecond)).appended()).isNotNull();
      assertThat(idCount(0))
          .isGreaterThanOrEqualTo(Math.min(second * idsPerSecond, capacity * 7 / 8));
    }
  }

  @Test
  void manyFullTopicsLeaveSpaceForAnother() throws IOException {
    setLimit(100_000);
    List<PartitionId> greedy =
        IntStream.range(10, 16).mapToObj(n -> new PartitionId(new UUID(7, n), 0)).toList();
    for (PartitionId partition : greedy) {
      createPartition(partition, EventIdTracker.WINDOW_MS);
      tryAppend(partition, newIds(1));
    }

    for (PartitionId partition : greedy) {
      fill(partition);
    }

    assertThat(append(0, newIds(10)).appended()).isNotNull();
  }

  @Test
  void partitionsWhoseIdsAreOldLeaveSpaceForNewIds() throws IOException {
    for (int partition = PARTITIONS; partition < MAX_IDS / 4; partition++) {
      createPartition(partition);
      append(partition, newIds(1));
      nowMs += MIN_WINDOW_MS + 1000;
    }

    assertThat(append(0, newIds(MAX_IDS / 2)).appended()).isNotNull();
  }

  @Test
  void idsAboveALoweredLimitAreEvictedOnlyAfterTheMinimumWindow() throws IOException {
    append(0, newIds(100));

    setLimit(3_000);
    assertThat(idCount(0)).isEqualTo(100);

    nowMs += MIN_WINDOW_MS + 1000;
    append(1, Fingerprint.NO_ID);
    assertThat(usedBytes()).isLessThanOrEqualTo(3_000);
  }

  @Test
  void restoredIdsStayWithinTheShareOfTheirTopic() throws IOException {
    PartitionId copy = new PartitionId(new UUID(5, 6), 0);
    createPartition(copy, MIN_WINDOW_MS);
    append(0, 1, 2, 3);
    List<IdWindow.IdEntry> ids =
        LongStream.rangeClosed(1, 5 * MAX_IDS)
            .mapToObj(id -> new IdWindow.IdEntry(id, -id, 500, id, nowMs, IdWindow.JobLoss.NONE))
            .toList();

    apply(new DataCommand.RestoreIds(copy.topicId(), 0, new IdWindow.Snapshot(0, ids)));

    assertThat(usedBytes()).isLessThanOrEqualTo(LIMIT_BYTES);
    assertRetained(copy, List.of(5L * MAX_IDS, 4L * MAX_IDS + 50));
    assertThat(append(0, 1, 2, 3).duplicates()).hasSize(3);
    assertThat(append(0, 4).appended()).isNotNull();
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
            .eventIds()
            .onHeap(new PartitionId(TOPIC, 0))
            .getFirst()
            .chunksBelow(2)
            .getFirst();
    for (int first = 10; first < 1_000; first += 100) {
      nowMs += 2 * MIN_WINDOW_MS;
      append(0, LongStream.range(first, first + 100).toArray());
    }

    apply(new DataCommand.RestoreIds(TOPIC, 1, snapshot));
    apply(new DataCommand.RestoreIds(TOPIC, 1, snapshot));

    assertThat(idCount(1)).isEqualTo(2);
    assertThat(append(1, 1, 2, 3).duplicates()).containsOnlyKeys(0, 1);
  }

  private int idCount(int partition) {
    return reference.stateMachine.eventIds().onHeap(new PartitionId(TOPIC, partition)).stream()
        .mapToInt(chunk -> chunk.ids().size())
        .sum();
  }

  private void createPartition(int partition) throws IOException {
    createPartition(new PartitionId(TOPIC, partition), MIN_WINDOW_MS);
  }

  private void createPartition(PartitionId id, long minWindowMs) throws IOException {
    String name = "t" + id.topicId().getLeastSignificantBits();
    apply(new DataCommand.CreatePartition(id.topicId(), name, id.partition(), config(minWindowMs)));
  }

  private static PartitionConfig config(long minWindowMs) {
    return new PartitionConfig(1 << 16, Long.MAX_VALUE, -1, -1, false, true, false, minWindowMs);
  }

  private void setLimit(long bytes) throws IOException {
    apply(new DataCommand.SetLimits(StateLimits.UNLIMITED.with(StateKind.EVENT_IDS, bytes)));
  }

  /** Appends new ids one by one until one is rejected, and returns how many were stored. */
  private int fill(PartitionId partition) throws IOException {
    int count = 0;
    while (!(tryAppend(partition, nextId++) instanceof CommandResult.OverLimit)) {
      assertThat(++count).isLessThan(10 * MAX_IDS);
    }
    return count;
  }

  private CommandResult.IdsChecked append(int partition, long... ids) throws IOException {
    return (CommandResult.IdsChecked) tryAppend(new PartitionId(TOPIC, partition), ids);
  }

  private CommandResult tryAppend(PartitionId partition, long... ids) throws IOException {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
    List<Fingerprint> fingerprints = new ArrayList<>();
    for (long id : ids) {
      batch.append(500, null, null, List.of());
      fingerprints.add(new Fingerprint(id, -id, 500));
    }
    return apply(
        new DataCommand.Append(
            partition.topicId(),
            partition.partition(),
            batch.build(),
            Optional.of(new IdDedupToken(fingerprints, PARTITIONS))));
  }

  private CommandResult apply(DataCommand command) throws IOException {
    Entry entry =
        TestEntries.of(journal.size() + 1, 1, nowMs, DataEntryCodec.encode(List.of(command)));
    journal.add(entry);
    List<CommandResult> results = reference.stateMachine.apply(entry);
    assertThat(restarting.stateMachine.apply(entry)).as("seed %d", seed).isEqualTo(results);
    return results.getFirst();
  }

  private long usedBytes() {
    return StateUsages.of(reference.stateMachine, StateKind.EVENT_IDS).used();
  }
}
