package io.ottla.cluster.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.TestTime;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CompactionHistory;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.OtherReplicas;
import io.ottla.state.datagroup.PartitionDirectories;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RawBatches;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests compaction passes over one replica against a model: the latest value of each key. */
class CompactionPassTest {
  private static final UUID TOPIC = new UUID(1, 1);
  private static final Path BROKER = Path.of("/data/broker-1");
  private static final int TOMBSTONE_RETENTION_MS = 1000;
  private static final long DAY_MS = 86_400_000;
  private static final int DEFERRAL_MS = 100;
  private static final int AMPLE_MEMORY_BYTES = 1 << 20;

  /** Twice the size of a segment. */
  private static final int MAX_DECODED_BYTES = 1200;

  /** Large enough to be compressed. */
  private static final String LARGE_VALUE = "x".repeat(5000);

  private DataGroupStateMachine stateMachine;
  private PartitionReplica replica;
  private long index;
  private long nowMs;
  private GuardedClock clock;
  private SimulatedDisk disk;
  private long minLagMs;
  private long maxLagMs = Long.MAX_VALUE;
  private double minDirtyRatio = 0.5;
  private int compactCommands;

  /** The latest value of each key that has not been deleted. */
  private final Map<String, String> expectedTable = new HashMap<>();

  /** The key of every appended record, by offset. */
  private final TreeMap<Long, String> keysByOffset = new TreeMap<>();

  @BeforeEach
  void createPartition() throws IOException {
    disk = new SimulatedDisk();
    open(Optional.empty());
    index = 0;
    nowMs = 0;
    clock = GuardedClock.start(new TestTime(() -> nowMs), Optional.empty());
    expectedTable.clear();
    keysByOffset.clear();
    apply(
        new DataCommand.CreatePartition(
            TOPIC, "t", 0, TestPartitionConfigs.of(600, Long.MAX_VALUE, -1, -1, true)));
    replica = stateMachine.partition(TOPIC, 0).orElseThrow();
  }

  @Test
  void retainsLatestRecordOfEachKeyAtItsOffset() throws IOException {
    for (int i = 0; i < 60; i++) {
      append("k" + i % 4, "v" + i);
    }
    roll();
    long end = activeBaseOffset();

    runPass(AMPLE_MEMORY_BYTES);

    assertThat(history().cleanOffset()).isEqualTo(end);
    assertThat(readBelow(end).keySet()).containsExactly(56L, 57L, 58L, 59L);
    assertThat(readTable()).isEqualTo(expectedTable);
  }

  @Test
  void oversizedBatchIsKeptWhileTheRestIsCompacted() throws IOException {
    append("k", "old");
    ByteBuffer oversized = RawBatches.of(Compression.ZSTD, 1, 33 << 20, 0);
    apply(new DataCommand.Append(TOPIC, 0, oversized, Optional.empty()));
    append("k", "older");
    append("k", "new");
    roll();
    var id = new PartitionId(TOPIC, 0);
    List<DataCommand> commands = new ArrayList<>();

    new CompactionPass(id, stateMachine, policy(), clock, AMPLE_MEMORY_BYTES, commands::add).run();
    for (DataCommand command : commands) {
      assertThat(apply(command)).isEqualTo(CommandResult.DONE);
    }

    List<Long> offsets = new ArrayList<>();
    CompactionPass.forEachRecord(
        stateMachine.reader(), id, 0, activeBaseOffset(), record -> offsets.add(record.offset()));
    assertThat(offsets).containsExactly(3L);
    var read = (PartitionRead.Batches) stateMachine.reader().read(TOPIC, 0, 1, 1);
    assertThat(read.bytes().remaining()).isEqualTo(oversized.limit());
  }

  @Test
  void segmentThatIsLargeWhenDecompressedLeavesNoEmptyBatches() throws IOException {
    for (int i = 0; i < 3; i++) {
      append("k", LARGE_VALUE);
    }
    append("k", "small");
    roll();

    runPass(AMPLE_MEMORY_BYTES);

    var read = (PartitionRead.Batches) stateMachine.reader().read(TOPIC, 0, 0, 1);
    assertThat(RecordBatch.wrap(read.bytes()).nextOffset()).isEqualTo(4);
    assertThat(readBelow(4)).containsOnlyKeys(3L);
  }

  @Test
  void copyingSegmentsCountsAsProgressOfTheStateMachine() throws IOException {
    beginRewriteInSteps();
    long before = stateMachine.progressWithinEntry();

    apply(new DataCommand.ContinueErasure(TOPIC, 0));

    assertThat(stateMachine.progressWithinEntry()).isGreaterThan(before);
  }

  @Test
  void rewriteInStepsHasNoEffectOnceThePartitionIsNoLongerCompacted() throws IOException {
    DataCommand.EraseRecords rewrite = beginRewriteInSteps();

    apply(
        new DataCommand.AlterPartition(
            TOPIC, 0, TestPartitionConfigs.of(600, Long.MAX_VALUE, -1, -1, false)));

    assertThat(apply(rewrite)).isEqualTo(CommandResult.NOT_COMPACTED);
    assertThat(readBelow(4)).hasSize(4);
    assertThat(replica.hasErasureCopy()).isFalse();
  }

  /** Applies the first step of a rewrite of four large records, and returns its last command. */
  private DataCommand.EraseRecords beginRewriteInSteps() throws IOException {
    for (int i = 0; i < 4; i++) {
      append("k", LARGE_VALUE);
    }
    roll();
    List<DataCommand> commands = new ArrayList<>();
    new CompactionPass(replica.id(), stateMachine, policy(), clock, 1024, commands::add).run();
    var rewrite = (DataCommand.EraseRecords) commands.getFirst();
    apply(new DataCommand.PrepareErasure(TOPIC, 0, rewrite.erasure()));
    return rewrite;
  }

  @Test
  void noPassBecomesDueBeforeTheDeadline() throws IOException {
    int passesAtDeadline = 0;
    for (int seed = 0; seed < 20; seed++) {
      Random random = new Random(seed);
      createPartition();
      minLagMs = random.nextBoolean() ? 0 : random.nextInt(500);
      maxLagMs = random.nextBoolean() ? Long.MAX_VALUE : minLagMs + random.nextInt(1000);
      for (int round = 0; round < 8; round++) {
        append("k" + random.nextInt(3), random.nextBoolean() ? null : "v");
        roll();
        runPass(AMPLE_MEMORY_BYTES);
        long deadlineMs = policy().nextDeadlineMs(replica.segments(), history(), clock::ageMs);

        nowMs += random.nextInt(1500);

        if (isPassDue()) {
          assertThat(deadlineMs).as("seed %s", seed).isLessThanOrEqualTo(nowMs);
          passesAtDeadline++;
        }
      }
    }
    assertThat(passesAtDeadline).isPositive();
  }

  @Test
  void newLeaderContinuesAtTheCleanOffsetAndRepeatsNoPass() throws IOException {
    maxLagMs = 1;
    for (int i = 0; i < 30; i++) {
      append("k" + i, "v");
    }
    roll();
    nowMs += 2;
    int bytesForTwelveKeys = 16 * LatestOffsets.SLOT_BYTES;
    List<Long> cleanOffsets = new ArrayList<>();

    for (int pass = 0; pass < 3; pass++) {
      runPass(bytesForTwelveKeys);
      changeLeader();
      cleanOffsets.add(history().cleanOffset());
    }

    assertThat(cleanOffsets).containsExactly(12L, 24L, activeBaseOffset());
    assertThat(isPassDue()).isFalse();
  }

  @Test
  void newLeaderRunsOnePassWhenATombstoneExpires() throws IOException {
    append("k", null);
    roll();
    runPass(AMPLE_MEMORY_BYTES);
    changeLeader();
    assertThat(isPassDue()).isFalse();

    nowMs += TOMBSTONE_RETENTION_MS + DEFERRAL_MS + 1;
    runPass(AMPLE_MEMORY_BYTES);
    changeLeader();

    assertThat(readBelow(activeBaseOffset())).doesNotContainValue("k=null");
    assertThat(isPassDue()).isFalse();
  }

  @Test
  void raisedMinimumLagPostponesExpiredTombstonesWithoutRepeatedPasses() throws IOException {
    fillAndRoll();
    nowMs += DAY_MS;
    append("k", null);
    roll();
    runPass(AMPLE_MEMORY_BYTES);
    minLagMs = DAY_MS;

    nowMs += TOMBSTONE_RETENTION_MS + DEFERRAL_MS + 1;
    assertThat(isPassDue()).isFalse();

    nowMs += DAY_MS;
    runPass(AMPLE_MEMORY_BYTES);
    assertThat(readBelow(activeBaseOffset())).doesNotContainValue("k=null");
  }

  @Test
  void lateCompletionOfAShorterPassKeepsTheCleanOffsetAndLaterTombstones() throws IOException {
    append("other", "x");
    append("k", null);
    roll();
    runPass(AMPLE_MEMORY_BYTES);
    CompactionHistory before = history();

    var shorter = new CompactionHistory.Pass(1, nowMs);
    apply(new DataCommand.CompleteCompaction(TOPIC, 0, shorter, Long.MAX_VALUE));

    assertThat(history()).isEqualTo(before);
    assertThat(before.oldestTombstonePass()).isPresent();
  }

  @Test
  void recreatedPartitionIsDirtyFromItsStart() throws IOException {
    fillAndRoll();
    runPass(AMPLE_MEMORY_BYTES);
    assertThat(history().cleanOffset()).isPositive();

    apply(new DataCommand.DropPartition(TOPIC, 0));
    apply(new DataCommand.CreatePartition(TOPIC, "t", 0, replica.config()));

    assertThat(history().cleanOffset()).isZero();
  }

  @Test
  void mergesSmallSegments() throws IOException {
    for (int i = 0; i < 60; i++) {
      append("k" + i % 4, "v" + i);
    }
    roll();
    runPass(AMPLE_MEMORY_BYTES);
    assertThat(replica.segments()).hasSizeGreaterThan(5);
    append("k0", "again");
    fillAndRoll();

    runPass(AMPLE_MEMORY_BYTES);

    SegmentSummary first = replica.segments().getFirst();
    assertThat(first.baseOffset()).isZero();
    assertThat(first.compactions()).isEqualTo(2);
    assertThat(replica.segments().get(1).baseOffset()).isGreaterThanOrEqualTo(56);
    assertThat(readTable()).isEqualTo(expectedTable);
  }

  @Test
  void doesNotRewriteCleanSegments() throws IOException {
    for (int i = 0; i < 60; i++) {
      append("k" + i, "v" + i);
    }
    roll();
    runPass(AMPLE_MEMORY_BYTES);
    List<SegmentSummary> closed = closedSegments();
    compactCommands = 0;

    runPass(AMPLE_MEMORY_BYTES);
    append("k0", "again");
    roll();
    runPass(AMPLE_MEMORY_BYTES);

    assertThat(compactCommands).as("dirty ratio is below the threshold").isZero();
    assertThat(replica.segments().subList(0, closed.size())).isEqualTo(closed);
    fillAndRoll();
    runPass(AMPLE_MEMORY_BYTES);
    assertThat(compactCommands).isPositive();
    assertThat(replica.segments().get(1))
        .as("segment without obsolete records")
        .isEqualTo(closed.get(1));
  }

  @Test
  void tombstoneRemovesOlderValueAndIsRetainedUntilItExpires() throws IOException {
    append("k", "old");
    append("other", "x");
    roll();
    append("k", null);
    roll();

    runPass(AMPLE_MEMORY_BYTES);
    assertThat(readBelow(activeBaseOffset()).values()).contains("k=null").doesNotContain("k=old");
    nowMs += TOMBSTONE_RETENTION_MS + 100;
    fillAndRoll();
    runPass(AMPLE_MEMORY_BYTES);

    assertThat(readBelow(activeBaseOffset()).values())
        .contains("other=x")
        .noneMatch(record -> record.startsWith("k="));
  }

  @Test
  void tombstoneRetentionCountsFromRemovalOfOlderValueAndEndsWithoutNewRecords()
      throws IOException {
    append("k", "old");
    roll();
    append("k", null);
    roll();
    nowMs += TOMBSTONE_RETENTION_MS + 100;
    append("later", "x");

    runPass(AMPLE_MEMORY_BYTES);

    nowMs += TOMBSTONE_RETENTION_MS;
    runPass(AMPLE_MEMORY_BYTES);
    assertThat(readBelow(activeBaseOffset()).values()).contains("k=null").doesNotContain("k=old");

    nowMs += DEFERRAL_MS + 1;
    runPass(AMPLE_MEMORY_BYTES);

    assertThat(readTable()).isEqualTo(expectedTable).doesNotContainKey("k");
    assertThat(readBelow(activeBaseOffset()).values()).containsExactly("roll=x");
  }

  @Test
  void tombstonesExpireDespiteRepeatedMergesWithNewerSegments() throws IOException {
    append("k", "old");
    append("k", null);
    roll();
    for (int i = 0; i < 60; i++) {
      nowMs += TOMBSTONE_RETENTION_MS / 20;
      append("busy", "v" + i);
      roll();
      runPass(AMPLE_MEMORY_BYTES);
    }

    assertThat(readBelow(activeBaseOffset()).values()).doesNotContain("k=null");
    assertThat(replica.segments()).hasSizeLessThan(10);
  }

  @Test
  void leaderChangeDoesNotShortenTombstoneRetention() throws IOException {
    append("k", "old");
    roll();
    append("k", null);
    roll();
    nowMs += 7 * TOMBSTONE_RETENTION_MS;
    runPass(AMPLE_MEMORY_BYTES);

    changeLeader();
    nowMs += TOMBSTONE_RETENTION_MS;
    runPass(AMPLE_MEMORY_BYTES);
    assertThat(readBelow(activeBaseOffset())).containsValue("k=null");

    nowMs += DEFERRAL_MS + 1;
    runPass(AMPLE_MEMORY_BYTES);
    assertThat(readBelow(activeBaseOffset())).doesNotContainValue("k=null");
  }

  @Test
  void leaderChangeKeepsTombstoneThatWasCompactedAfterItsMaximumLag() throws IOException {
    maxLagMs = DAY_MS;

    assertTombstoneSurvivesLeaderChangeIfCompactedAt(7 * DAY_MS);
  }

  @Test
  void leaderChangeKeepsTombstoneWithALongMinimumLag() throws IOException {
    minLagMs = 90 * DAY_MS;

    assertTombstoneSurvivesLeaderChangeIfCompactedAt(minLagMs);
  }

  private void assertTombstoneSurvivesLeaderChangeIfCompactedAt(long timeMs) throws IOException {
    append("k", "old");
    append("k", null);
    roll();
    nowMs = timeMs;
    runPass(AMPLE_MEMORY_BYTES);

    changeLeader();
    nowMs += TOMBSTONE_RETENTION_MS;
    runPass(AMPLE_MEMORY_BYTES);

    assertThat(readBelow(2).values()).containsExactly("k=null");
  }

  @Test
  void leaderChangeKeepsTombstoneThatWasFirstCompactedAfterAYear() throws IOException {
    assertTombstoneSurvivesLeaderChangeIfCompactedAt(365 * DAY_MS);
  }

  @Test
  void tombstoneExpiresOnTimeDespiteFrequentLeaderChanges() throws IOException {
    append("k", "old");
    append("k", null);
    roll();

    for (nowMs = 0; nowMs <= TOMBSTONE_RETENTION_MS; nowMs += 100) {
      changeLeader();
      runPass(AMPLE_MEMORY_BYTES);
      assertThat(readBelow(2).values()).containsExactly("k=null");
    }
    nowMs = TOMBSTONE_RETENTION_MS + DEFERRAL_MS + 1;
    changeLeader();
    runPass(AMPLE_MEMORY_BYTES);

    assertThat(readBelow(2)).isEmpty();
  }

  @Test
  void frequentPassesDelayExpiryByAtMostAnEighthOfTheRetention() throws IOException {
    long seed = Seeds.current();
    Random random = new Random(seed);
    TreeMap<Long, Long> offsetsByTime = new TreeMap<>();
    minDirtyRatio = 0;
    for (int i = 0; i < 150; i++) {
      nowMs += 1 + random.nextInt(40);
      append("k" + i, "old");
      offsetsByTime.put(nowMs, replica.endOffset());
      append("k" + i, null);
      roll();
      runPass(AMPLE_MEMORY_BYTES);

      var overdue = offsetsByTime.headMap(nowMs - TOMBSTONE_RETENTION_MS * 9 / 8, false);
      assertThat(readBelow(activeBaseOffset()).keySet())
          .as("seed %s", seed)
          .containsAll(offsetsByTime.tailMap(nowMs - TOMBSTONE_RETENTION_MS).values())
          .noneMatch(overdue::containsValue);
      assertThat(recordedPasses()).isBetween(1, 16);
    }
  }

  @Test
  void passThatCouldNotBeRecordedIsRepeated() throws IOException {
    append("k", "old");
    append("k", null);
    roll();
    runPass(AMPLE_MEMORY_BYTES, 1);
    assertThat(recordedPasses()).isZero();

    nowMs += DAY_MS;
    runPass(AMPLE_MEMORY_BYTES);

    assertThat(recordedPasses()).isOne();
    assertThat(readBelow(2).values()).containsExactly("k=null");
  }

  @Test
  void minimumLagKeepsRecentRecords() throws IOException {
    minLagMs = 500;
    append("k", "old");
    append("k", "new");
    roll();

    nowMs = 499;
    runPass(AMPLE_MEMORY_BYTES);
    assertThat(readBelow(2)).containsValue("k=old");

    nowMs = 500;
    runPass(AMPLE_MEMORY_BYTES);
    assertThat(readBelow(2).values()).containsExactly("k=new");
  }

  @Test
  void maximumLagOverridesDirtyRatio() throws IOException {
    maxLagMs = 500;
    supersedeFirstOfManyCleanRecords();

    nowMs = 499;
    runPass(AMPLE_MEMORY_BYTES);
    assertThat(readBelow(1)).isNotEmpty();

    nowMs = 500;
    runPass(AMPLE_MEMORY_BYTES);
    assertThat(readBelow(1)).isEmpty();
  }

  @Test
  void lowDirtyRatioCompactsSooner() throws IOException {
    minDirtyRatio = 0.01;
    supersedeFirstOfManyCleanRecords();

    runPass(AMPLE_MEMORY_BYTES);

    assertThat(readBelow(1)).isEmpty();
  }

  private void supersedeFirstOfManyCleanRecords() throws IOException {
    for (int i = 0; i < 30; i++) {
      append("k" + i, "old");
    }
    roll();
    runPass(AMPLE_MEMORY_BYTES);
    append("k0", "new");
    roll();
  }

  @Test
  void segmentIsRolledInTimeForBothLags() {
    maxLagMs = 1000;
    minLagMs = 300;
    assertThat(policy().rollAgeMs()).isEqualTo(700);

    minLagMs = maxLagMs;
    assertThat(policy().rollAgeMs()).isEqualTo(DEFERRAL_MS);
  }

  @Test
  void mergingDoesNotPostponeRetention() throws IOException {
    long retentionMs = 8 * TOMBSTONE_RETENTION_MS;
    minDirtyRatio = 0;
    apply(
        new DataCommand.AlterPartition(
            TOPIC, 0, TestPartitionConfigs.of(1 << 20, 1, retentionMs, -1, true, true)));

    for (int i = 0; i < 20; i++) {
      nowMs += TOMBSTONE_RETENTION_MS;
      append("k" + i, "v");
      runPass(AMPLE_MEMORY_BYTES);
    }

    assertThat(closedSegments())
        .isNotEmpty()
        .allMatch(
            segment -> segment.lastAppendTimeMs() - segment.firstAppendTimeMs() <= retentionMs / 4);
  }

  @Test
  void rewritesSegmentWhoseOnlyObsoleteRecordsAreAborted() throws IOException {
    // This is how the reader returns an aborted batch.
    ByteBuffer withoutRecords = new RecordBatchBuilder(Compression.NONE).buildSparse(1);
    apply(new DataCommand.AppendAt(TOPIC, 0, 0, withoutRecords, List.of()));
    roll();

    runPass(AMPLE_MEMORY_BYTES);
    changeLeader();
    runPass(AMPLE_MEMORY_BYTES);

    assertThat(compactCommands).isEqualTo(1);
  }

  @Test
  void randomHistoriesPreserveLatestValues() throws IOException {
    long seed = Seeds.current();
    for (int history = 0; history < TestScale.of(12, 30); history++) {
      createPartition();
      try {
        runRandomHistory(new Random(seed + history));
      } catch (IOException | RuntimeException | AssertionError e) {
        throw new AssertionError("seed %d".formatted(seed + history), e);
      }
    }
  }

  private void runRandomHistory(Random random) throws IOException {
    int keyCount = 1 + random.nextInt(30);
    minLagMs = random.nextBoolean() ? 0 : random.nextInt(500);
    maxLagMs = random.nextBoolean() ? Long.MAX_VALUE : minLagMs + 1 + random.nextInt(500);
    minDirtyRatio = random.nextDouble();
    for (int step = 0; step < 150; step++) {
      nowMs += random.nextInt(40);
      switch (random.nextInt(20)) {
        case 0, 1 -> {
          int failAtCommand = random.nextBoolean() ? Integer.MAX_VALUE : random.nextInt(3);
          runPass(
              random.nextBoolean() ? AMPLE_MEMORY_BYTES : 10 * LatestOffsets.SLOT_BYTES,
              failAtCommand);
          assertCompacted();
        }
        case 2 -> changeLeader();
        case 3 -> roll();
        case 4, 5, 6 -> append("k" + random.nextInt(keyCount), LARGE_VALUE + step);
        default ->
            append(
                "k" + random.nextInt(keyCount),
                random.nextInt(4) == 0 ? null : "v" + random.nextInt(1000));
      }
    }
    nowMs += TOMBSTONE_RETENTION_MS + 1;
    fillAndRoll();
    long before;
    do {
      before = history().cleanOffset();
      runPass(10 * LatestOffsets.SLOT_BYTES);
    } while (history().cleanOffset() != before);
    assertCompacted();
  }

  /**
   * Asserts that each record below the clean offset is the only and latest one for its key in that
   * range.
   */
  private void assertCompacted() throws IOException {
    Map<Long, String> records = readBelow(history().cleanOffset());
    Set<String> seenKeys = new HashSet<>();
    for (String record : records.values()) {
      assertThat(seenKeys.add(record.substring(0, record.indexOf('=')))).as(record).isTrue();
    }
    Map<String, Long> latestOffsets = new HashMap<>();
    keysByOffset
        .headMap(history().cleanOffset())
        .forEach((offset, key) -> latestOffsets.put(key, offset));
    for (long offset : records.keySet()) {
      assertThat(latestOffsets).containsEntry(keysByOffset.get(offset), offset);
    }
  }

  private void runPass(int memoryBytes) throws IOException {
    runPass(memoryBytes, Integer.MAX_VALUE);
  }

  /**
   * Runs a compaction pass, and asserts after each applied command that the table is unchanged.
   *
   * @param failAtCommand zero-based index of the first command that is not applied
   */
  private void runPass(int memoryBytes, int failAtCommand) throws IOException {
    int[] count = {0};
    CompactionPass pass =
        new CompactionPass(
            new PartitionId(TOPIC, 0),
            stateMachine,
            policy(),
            clock,
            memoryBytes,
            command -> count[0]++ < failAtCommand && compact(command));
    pass.run();
  }

  private int recordedPasses() {
    return history().passes().size();
  }

  /** Leaves only the replicated state, as a new leader or a restarted replica has it. */
  private void changeLeader() throws IOException {
    var capture = stateMachine.capture();
    capture.force();
    byte[] checkpoint = capture.state();
    stateMachine.close();
    open(Optional.of(checkpoint));
    replica = stateMachine.partition(TOPIC, 0).orElseThrow();
  }

  private void open(Optional<byte[]> checkpoint) throws IOException {
    stateMachine =
        new DataGroupStateMachine(
            1,
            disk,
            PartitionDirectories.open(disk, BROKER),
            new OpenFileCache(5),
            PartitionListener.NONE,
            OtherReplicas.NONE);
    stateMachine.restore(checkpoint);
  }

  private CompactionHistory history() {
    return stateMachine.compactionHistory(new PartitionId(TOPIC, 0));
  }

  private boolean isPassDue() {
    var id = new PartitionId(TOPIC, 0);
    return new CompactionPass(id, stateMachine, policy(), clock, 1024, _ -> false).isDue();
  }

  private CompactionPolicy policy() {
    return new CompactionPolicy(
        replica.config(),
        replica.config().segmentBytes(),
        Compression.NONE,
        minLagMs,
        maxLagMs,
        minDirtyRatio,
        TOMBSTONE_RETENTION_MS,
        DEFERRAL_MS);
  }

  private boolean compact(DataCommand command) {
    try {
      if (command instanceof DataCommand.Compact(_, _, var compaction)) {
        compactCommands++;
        assertThat(
                readBelow(compaction.nextOffset()).entrySet().stream()
                    .filter(record -> record.getKey() >= compaction.firstBaseOffset())
                    .mapToInt(record -> record.getValue().length())
                    .sum())
            .as("the bytes that one entry decodes")
            .isLessThanOrEqualTo(MAX_DECODED_BYTES);
      }
      assertThat(apply(command)).isEqualTo(CommandResult.DONE);
      assertThat(readTable()).isEqualTo(expectedTable);
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void append(String key, String value) throws IOException {
    boolean isLarge = value != null && value.startsWith(LARGE_VALUE);
    var builder = new RecordBatchBuilder(isLarge ? Compression.LZ4 : Compression.NONE);
    builder.append(nowMs, bytes(key), value == null ? null : bytes(value), List.of());
    keysByOffset.put(replica.endOffset(), key);
    if (value == null) {
      expectedTable.remove(key);
    } else {
      expectedTable.put(key, value);
    }
    apply(new DataCommand.Append(TOPIC, 0, builder.build(), Optional.empty()));
  }

  /** Rolls the active segment by appending one record. */
  private void roll() throws IOException {
    long segmentBytes = replica.config().segmentBytes();
    setSegmentBytes(1);
    append("roll", "x");
    setSegmentBytes(segmentBytes);
  }

  /** Appends enough dirty records to make the partition eligible for compaction, then rolls. */
  private void fillAndRoll() throws IOException {
    long bytes = replica.sizeBytes();
    for (int i = 0; replica.sizeBytes() < 3 * bytes + 200; i++) {
      append("fill", "v" + i);
    }
    roll();
  }

  private void setSegmentBytes(long segmentBytes) throws IOException {
    apply(
        new DataCommand.AlterPartition(
            TOPIC, 0, TestPartitionConfigs.of(segmentBytes, Long.MAX_VALUE, -1, -1, true)));
  }

  private CommandResult apply(DataCommand command) throws IOException {
    Entry entry = TestEntries.of(++index, 1, nowMs, DataEntryCodec.encode(List.of(command)));
    return stateMachine.apply(entry).getFirst();
  }

  private List<SegmentSummary> closedSegments() {
    List<SegmentSummary> segments = replica.segments();
    return segments.subList(0, segments.size() - 1);
  }

  private long activeBaseOffset() {
    return replica.segments().getLast().baseOffset();
  }

  /** Reads the entire partition and returns the latest value of each key that is not deleted. */
  private Map<String, String> readTable() throws IOException {
    Map<String, String> result = new HashMap<>();
    for (String record : readBelow(replica.endOffset()).values()) {
      int separator = record.indexOf('=');
      if (record.endsWith("=null")) {
        result.remove(record.substring(0, separator));
      } else {
        result.put(record.substring(0, separator), record.substring(separator + 1));
      }
    }
    return result;
  }

  private Map<Long, String> readBelow(long nextOffset) throws IOException {
    Map<Long, String> records = new TreeMap<>();
    long offset = 0;
    while (offset < nextOffset) {
      PartitionRead.Batches read =
          (PartitionRead.Batches) stateMachine.reader().read(TOPIC, 0, offset, 1000);
      for (RecordBatch batch : RecordBatches.iterate(read.bytes())) {
        for (StoredRecord record : TestRecords.of(batch)) {
          if (record.offset() < nextOffset) {
            records.put(record.offset(), text(record.key()) + "=" + text(record.value()));
          }
        }
        offset = batch.nextOffset();
      }
    }
    return records;
  }

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  private static String text(ByteBuffer bytes) {
    return bytes == null ? "null" : StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
  }
}
