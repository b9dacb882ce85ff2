package io.ottla.storage.log;

import static io.ottla.storage.log.TransactionalLogs.appendTransaction;
import static io.ottla.storage.log.TransactionalLogs.readCommitted;
import static io.ottla.storage.log.TransactionalLogs.valueAt;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.storage.record.Compression;
import io.ottla.storage.segment.BucketUnavailableException;
import io.ottla.storage.segment.LogFile;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.RemoteLogStore;
import io.ottla.storage.segment.RemoteSegment;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentObjects;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the invariants of {@link LogTiering}, and reads of offloaded segments. */
class LogTieringTest {
  private static final LogConfig CONFIG = new LogConfig(900, Long.MAX_VALUE, 90);
  private static final Path LEADER = Path.of("/leader/t-0");
  private static final Path FOLLOWER = Path.of("/follower/t-0");

  private final Disk disk = new SimulatedDisk();
  private final Map<String, byte[]> objects = new HashMap<>();
  private final Map<Long, String> committed = new TreeMap<>();
  private final RemoteLogStore store = RemoteLogStore.uncached(this::download);
  private int requests;
  private int damagedResponses;
  private int missingBytes;

  private InputStream download(String key, long position, long length) {
    requests++;
    byte[] bytes = Arrays.copyOfRange(objects.get(key), (int) position, (int) (position + length));
    if (damagedResponses-- > 0) {
      Arrays.fill(bytes, (byte) 1);
    }
    return new ByteArrayInputStream(bytes, 0, bytes.length - missingBytes);
  }

  @Test
  void offloadingAndRecallingPreserveRecordsAndKeepReplicasIdentical() {
    long seed = Seeds.current();
    for (int history = 0; history < TestScale.of(12, 30); history++) {
      try {
        runRandomHistory(new Random(seed + history));
      } catch (IOException | RuntimeException | AssertionError e) {
        throw new AssertionError("seed " + (seed + history), e);
      }
    }
  }

  /**
   * The follower has no bucket, and restarts at random. The leader keeps all obsolete files, so a
   * reused name fails.
   */
  private void runRandomHistory(Random random) throws IOException {
    committed.clear();
    PartitionLog leader = create(CONFIG);
    PartitionLog follower = PartitionLog.create(disk, FOLLOWER, CONFIG, new OpenFileCache(3));
    List<Step> steps = new ArrayList<>();
    for (int i = 0; i < 120; i++) {
      // A command may be applied again much later.
      Step step =
          i > 0 && random.nextInt(8) == 0
              ? steps.get(random.nextInt(i))
              : randomStep(leader, random);
      steps.add(step);
      step.apply(leader);
      step.apply(follower);
      follower = random.nextInt(5) == 0 ? restart(follower) : follower;

      committed.keySet().removeIf(offset -> offset < leader.startOffset());
      assertThat(readCommitted(leader)).isEqualTo(committed);
      assertThat(follower.capture().checkpoint()).isEqualTo(leader.capture().checkpoint());
      assertSizesAndRanges(leader);
    }

    while (leader.tiering().extent().sizeBytes() > 0) {
      var recall = leader.tiering().nextRecall(0, Long.MAX_VALUE, 300).orElseThrow();
      assertThat(leader.tiering().recall(recall)).isTrue();
      assertThat(follower.tiering().recall(recall)).isTrue();
    }
    for (PartitionLog log : List.of(leader, follower)) {
      Logs.erasePrefix(log, log.startOffset());
      Logs.deleteObsoleteFiles(log.capture());
      assertThat(readCommitted(log)).isEqualTo(committed);
      String content = segmentContent(log.directory());
      for (long deleted = 0; deleted < log.startOffset(); deleted++) {
        assertThat(content).doesNotContain(valueAt(deleted));
      }
      // Discards an unfinished copy, which a restart may have removed from the follower.
      log.eraser().start(SegmentErasure.NONE);
      log.close();
    }
    assertThat(segmentContent(FOLLOWER)).isEqualTo(segmentContent(LEADER));
  }

  private static void assertSizesAndRanges(PartitionLog log) {
    long totalBytes = log.segments().stream().mapToLong(SegmentSummary::sizeBytes).sum();
    long localBytes =
        log.capture().checkpoint().localSegments().stream()
            .mapToLong(SegmentSummary::sizeBytes)
            .sum();
    assertThat(log.sizeBytes()).isEqualTo(totalBytes);
    assertThat(log.tiering().extent().sizeBytes()).isEqualTo(totalBytes - localBytes);
    assertThat(log.segments(-1, Long.MAX_VALUE)).isEqualTo(log.segments());
    assertThat(log.segments(log.startOffset(), log.startOffset()))
        .containsExactly(log.segments().getFirst());
  }

  private interface Step {
    void apply(PartitionLog log) throws IOException;
  }

  private Step randomStep(PartitionLog leader, Random random) throws IOException {
    int choice = random.nextInt(18);
    List<SegmentSummary> offloadable = leader.tiering().offloadableSegments();
    if (choice < 3 && !offloadable.isEmpty()) {
      SegmentSummary segment = offloadable.get(random.nextInt(offloadable.size()));
      RemoteSegment object = upload(leader, segment);
      return log -> log.tiering().offload(segment.baseOffset(), segment.compactions(), object);
    }
    if (choice < 5 && leader.tiering().extent().sizeBytes() > 0) {
      var recall =
          leader.tiering().nextRecall(0, Long.MAX_VALUE, random.nextInt(500)).orElseThrow();
      return log -> log.tiering().recall(recall);
    }
    long startOffset = leader.startOffset();
    int count = 1 + random.nextInt(4);
    boolean commits = random.nextInt(4) > 0;
    int newEpochs = random.nextInt(10) == 0 ? 1 : 0;
    SegmentErasure erasure = Logs.randomErasure(leader, random);
    return switch (choice) {
      case 5 ->
          log -> log.advanceLogStartOffset(Math.min(log.endOffset(), startOffset + 3L * count));
      case 6 ->
          log -> {
            log.eraser().start(erasure);
            log.eraser().advance(100);
          };
      case 7 -> log -> Logs.erasePrefix(log, startOffset);
      case 8, 9 -> log -> Logs.erase(log, erasure, committed);
      default ->
          log ->
              appendTransaction(
                  log, count, Math.max(0, log.latestEpoch()) + newEpochs, commits, committed);
    };
  }

  @Test
  void lateRecallOrOffloadDoesNotUndoAnErasure() throws IOException {
    try (PartitionLog log = offloadedLog()) {
      RemoteSegment original = log.tiering().offloadedSegments().getFirst().object();
      var recall = log.tiering().nextRecall(0, 1, 1 << 20).orElseThrow();
      log.tiering().recall(recall);
      assertThat(log.tiering().offload(0, 0, original)).as("same size, other count").isFalse();
      Logs.erase(log, Logs.randomErasure(log, new Random(Seeds.current())), committed);
      SegmentSummary rewritten = log.segments().getFirst();

      assertThat(log.tiering().offload(0, rewritten.compactions(), upload(log, rewritten)))
          .isTrue();
      assertThat(log.tiering().recall(recall)).isFalse();

      assertThat(readCommitted(log)).isEqualTo(committed).hasSizeLessThan(400);
    }
  }

  @Test
  void filesOfOffloadedSegmentsAreDeletedAndNotCopied() throws IOException {
    try (PartitionLog log = offloadedLog()) {
      assertThat(segmentContent(LEADER)).isEmpty();
      assertThat(log.capture().files()).extracting(LogFile::lengthBytes).containsExactly(0L);
      assertThat(log.capture().checkpoint().hasAllFilesIn(disk, LEADER)).isTrue();
      assertThat(log.tiering().extent())
          .isEqualTo(new RemoteExtent(log.sizeBytes(), log.endOffset()));
    }
  }

  @Test
  void lookupsUseTheIndexesOfAShortenedSegment() throws IOException {
    try (PartitionLog log = offloadedLog()) {
      log.tiering().recall(log.tiering().nextRecall(0, 1, 5000).orElseThrow());

      for (long offset = 0; offset < log.endOffset(); offset += 7) {
        assertThat(Logs.offsetForTimestamp(log, 1000 + offset)).hasValue(offset);
      }
      assertThat(readCommitted(log)).isEqualTo(committed);
    }
  }

  @Test
  void scrubbingComparisonAndEstimatesMakeNoRequest() throws IOException {
    try (PartitionLog log = offloadedLog()) {
      assertThat(log.repair().scrub(Optional.empty(), Long.MAX_VALUE).bytesRead()).isZero();
      assertThat(log.repair().digest(log.segments().getFirst()).orElseThrow().describesObject())
          .isTrue();
      assertThat(log.timestamps().firstTimestampMs(100).orElseThrow()).isBetween(1098L, 1102L);
      assertThat(log.timestamps().histogram(List.of(0L, 1200L, 2000L), 50))
          .isNotEmpty()
          .allSatisfy(count -> assertThat(count).isBetween(198L, 202L));
      assertThat(log.reader().sizeBytesFrom(0)).isEqualTo(log.sizeBytes());

      assertThat(requests).isZero();
    }
  }

  @Test
  void shortAndDamagedResponsesAreNotCorruption() throws IOException {
    try (PartitionLog log = offloadedLog()) {
      assertThat(readCommitted(log)).isEqualTo(committed);

      missingBytes = 1;
      assertThatThrownBy(() -> log.read(0, 100)).isInstanceOf(BucketUnavailableException.class);
      missingBytes = 0;
      damagedResponses = Integer.MAX_VALUE;
      assertThatThrownBy(() -> log.read(0, 100))
          .isInstanceOf(BucketUnavailableException.class)
          .hasMessageContaining("object-0");

      assertThat(log.repair().needsRepair()).isFalse();
    }
  }

  @Test
  void oneDamagedResponseIsDownloadedAgain() throws IOException {
    try (PartitionLog log = offloadedLog()) {
      damagedResponses = 1;

      assertThat(readCommitted(log)).isEqualTo(committed);
    }
  }

  @Test
  void compactionLeavesOffloadedSegmentsUnchanged() throws IOException {
    try (PartitionLog log = offloadedLog()) {
      assertThat(
              log.compact(
                  new Compaction(0, log.endOffset(), Compression.NONE, RetainedOffsets.ALL)))
          .isFalse();
      assertThat(requests).isZero();
    }
  }

  @Test
  void activePartlyUploadedAndUnstableSegmentsStayLocal() throws IOException {
    try (PartitionLog log = create(CONFIG)) {
      appendTransaction(log, 1, 0, true, committed);
      RemoteSegment prefix = upload(log, log.segments().getFirst());
      assertThat(log.tiering().offload(0, 0, prefix)).isFalse();

      log.transactions().begin(9, log.endOffset());
      appendTransaction(log, 1, 0, true, committed);
      log.rollIfNotEmpty();
      RemoteSegment whole = upload(log, log.segments().getFirst());
      assertThat(log.tiering().offload(0, 0, whole)).isFalse();

      log.endTransaction(9, true);
      assertThat(log.tiering().offload(0, 0, prefix)).isFalse();
      assertThat(log.tiering().offload(0, 0, whole)).isTrue();
    }
  }

  private PartitionLog create(LogConfig config) throws IOException {
    return PartitionLog.create(disk, LEADER, config, new OpenFileCache(3, store));
  }

  /**
   * Returns a log with one offloaded segment of 400 records, whose times are 1000 plus their
   * offsets.
   */
  private PartitionLog offloadedLog() throws IOException {
    PartitionLog log = create(new LogConfig(1 << 20, Long.MAX_VALUE, 4096));
    for (long offset = 0; offset < 400; offset++) {
      log.append(Logs.batch(1000 + offset, valueAt(offset)), 0, 1000 + offset);
      committed.put(offset, valueAt(offset));
    }
    log.rollIfNotEmpty();
    assertThat(log.tiering().offload(0, 0, upload(log, log.segments().getFirst()))).isTrue();
    Logs.deleteObsoleteFiles(log.capture());
    return log;
  }

  private RemoteSegment upload(PartitionLog log, SegmentSummary segment) throws IOException {
    Path path = log.directory().resolve(SegmentNames.fileName(segment, SegmentNames.LOG_SUFFIX));
    var bytes = new ByteArrayOutputStream();
    bytes.write(disk.readAll(path));
    try (DiskFile file = disk.open(path, Disk.OpenMode.READ)) {
      bytes.write(SegmentObjects.trailer(file, path, segment, log.endOffset()));
    }
    String key = "object-" + objects.size();
    objects.put(key, bytes.toByteArray());
    return new RemoteSegment(key, bytes.size(), "hash", segment.sizeBytes());
  }

  private PartitionLog restart(PartitionLog log) throws IOException {
    LogCapture capture = log.capture();
    capture.flush();
    log.close();
    byte[] bytes = LogCheckpointTest.CODEC.encode(capture.checkpoint());
    var checkpoint = LogCheckpointTest.CODEC.decode(ByteBuffer.wrap(bytes));
    return PartitionLog.restore(disk, log.directory(), CONFIG, new OpenFileCache(3), checkpoint);
  }

  private String segmentContent(Path directory) throws IOException {
    StringBuilder content = new StringBuilder();
    for (Path file : disk.list(directory)) {
      if (file.toString().endsWith(SegmentNames.LOG_SUFFIX)) {
        content.append(new String(disk.readAll(file), ISO_8859_1));
      }
    }
    return content.toString();
  }
}
