package io.ottla.state.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.producer.IdWindow;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.testkit.Effort;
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
 * The ids of a store, against a model that forgets nothing, and against a replica that keeps
 * restarting.
 */
class StoreIdsTest {
  private static final UUID TOPIC = new UUID(3, 4);
  private static final int PARTITIONS = 3;
  private static final int MOST_IDS = 200;

  private final long seed = Long.getLong("ottla.seed", System.nanoTime());
  private final List<Entry> journal = new ArrayList<>();
  private final ReplayedStore steady = new ReplayedStore(journal);
  private final ReplayedStore restarting = new ReplayedStore(journal);
  private long nowMs = 1_800_000_000_000L;

  private record First(long offset, long appendTimeMs) {}

  @BeforeEach
  void createPartitions() throws IOException {
    restarting.disk.createDirectoriesDurably(Path.of("/broker")); // as a real broker does
    steady.restart();
    restarting.restart();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      create(partition);
    }
  }

  @Test
  void noIdIsAppendedTwiceWithinTheWindowThatWasAnswered() throws IOException {

    Random random = new Random(seed);
    Map<Long, First> model = new HashMap<>();
    int repeated = 0;
    int forgotten = 0;

    for (int step = 0; step < Effort.of(4_000, 100_000); step++) {
      nowMs +=
          random.nextInt(500) == 0
              ? random.nextLong(2 * StoreIds.WINDOW_MS)
              : random.nextInt(3) * 30_000L;
      switch (random.nextInt(200)) {
        case 0 -> restarting.restart();
        case 1 -> restarting.checkpoint();
        case 2 -> restarting.cutPower(random);
        default -> {}
      }
      int partition = random.nextInt(1 + random.nextInt(PARTITIONS));
      long[] ids =
          random
              .longs(1 + random.nextInt(4), 1, 400)
              .distinct()
              .map(id -> id * PARTITIONS + partition)
              .toArray();
      long windowMs = append(partition, Fingerprint.NO_ID).windowMs();

      CommandResult.ByIds outcome = append(partition, ids);

      assertThat(outcome.appended() == null)
          .as("seed %d", seed)
          .isNotEqualTo(outcome.known().isEmpty());
      for (int i = 0; i < ids.length; i++) {
        First first = model.get(ids[i]);
        if (outcome.known().containsKey(i)) {
          repeated++;
          assertThat(outcome.known().get(i))
              .as("seed %d", seed)
              .isEqualTo(
                  new IdWindow.Remembered(
                      ids[i], -ids[i], 500, first.offset(), first.appendTimeMs()));
          assertThat(nowMs - first.appendTimeMs())
              .as("seed %d", seed)
              .isLessThanOrEqualTo(StoreIds.WINDOW_MS + StoreIds.GRACE_MS);
        } else if (first != null) {
          forgotten++;
          assertThat(nowMs - first.appendTimeMs())
              .as("seed %d", seed)
              .isGreaterThanOrEqualTo(windowMs);
        }
        if (outcome.appended() != null) {
          model.put(ids[i], new First(outcome.appended().baseOffset() + i, nowMs));
        }
      }
      assertThat(count(0) + count(1) + count(2)).as("seed %d", seed).isLessThanOrEqualTo(MOST_IDS);
    }

    assertThat(List.of(repeated, forgotten)).as("seed %d", seed).allMatch(count -> count > 100);
    assertThat(restarting.checkpoint()).as("seed %d", seed).isEqualTo(steady.checkpoint());
  }

  @Test
  void anIdStaysForADayAndThenCostsNothing() throws IOException {
    append(0, 1);
    nowMs += Duration.ofHours(24).toMillis();
    assertThat(append(0, 1).known()).containsOnlyKeys(0);
    assertThat(steady.memory.heldBytes()).isPositive();

    nowMs += StoreIds.GRACE_MS + 1;
    append(1, Fingerprint.NO_ID);

    assertThat(steady.memory.heldBytes()).isZero();
    assertThat(append(0, 1).appended()).isEqualTo(new CommandResult.Appended(1));
  }

  @Test
  void aClockThatGoesBackForgetsNoId() throws IOException {
    append(0, 1);
    nowMs -= 3 * StoreIds.WINDOW_MS;
    append(0, 2);
    assertThat(append(0, 1, 2).known()).containsOnlyKeys(0, 1);

    nowMs += 3 * StoreIds.WINDOW_MS;
    assertThat(append(0, 1, 2).known()).containsOnlyKeys(0, 1);
  }

  @Test
  void aBusyPartitionShortensOnlyItsOwnWindow() throws IOException {
    append(0, 1, 2, 3);

    for (int id = 1; id <= 5 * MOST_IDS; id++) {
      nowMs++;
      append(1, id);
    }

    assertThat(append(0, 1, 2, 3).known()).hasSize(3);
    assertThat(append(0, 1).windowMs()).isEqualTo(StoreIds.WINDOW_MS);
    assertThat(append(1, 5L * MOST_IDS).windowMs())
        .isEqualTo(count(1))
        .isGreaterThan(MOST_IDS * 3 / 4);
  }

  @Test
  void aDroppedPartitionLeavesNoIds() throws IOException {
    append(0, 1);

    apply(new DataCommand.DropPartition(TOPIC, 0));
    create(0);

    assertThat(steady.memory.heldBytes()).isZero();
    assertThat(append(0, 1).known()).isEmpty();
  }

  @Test
  void aSnapshotKeepsItsIdsAndMayBeRestoredTwice() throws IOException {
    append(0, 1, 2, 3);
    IdWindow.Snapshot saved = steady.store.idsBelow(new PartitionId(TOPIC, 0), 2).getFirst();
    append(0, LongStream.range(10, 1_000).toArray());

    apply(new DataCommand.RestoreIds(TOPIC, 1, MOST_IDS, saved));
    apply(new DataCommand.RestoreIds(TOPIC, 1, MOST_IDS, saved));

    assertThat(count(1)).isEqualTo(2);
    assertThat(append(1, 1, 2, 3).known()).containsOnlyKeys(0, 1);
  }

  private int count(int partition) {
    return steady.store.idsBelow(new PartitionId(TOPIC, partition), Long.MAX_VALUE).stream()
        .mapToInt(piece -> piece.ids().size())
        .sum();
  }

  private void create(int partition) throws IOException {
    apply(
        new DataCommand.CreatePartition(
            TOPIC, "t", partition, new PartitionConfig(1 << 16, Long.MAX_VALUE, -1, -1, false)));
  }

  private CommandResult.ByIds append(int partition, long... ids) throws IOException {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
    List<Fingerprint> events = new ArrayList<>();
    for (long id : ids) {
      batch.append(500, null, null, List.of());
      events.add(new Fingerprint(id, -id, 500));
    }
    return (CommandResult.ByIds)
        apply(
            new DataCommand.Append(
                TOPIC, partition, batch.build(), Optional.of(new IdDedupToken(MOST_IDS, events))));
  }

  private CommandResult apply(DataCommand command) throws IOException {
    Entry entry = new Entry(journal.size() + 1, 1, nowMs, DataEntryCodec.encode(List.of(command)));
    journal.add(entry);
    List<CommandResult> outcomes = steady.store.apply(entry);
    assertThat(restarting.store.apply(entry)).as("seed %d", seed).isEqualTo(outcomes);
    return outcomes.getFirst();
  }
}
