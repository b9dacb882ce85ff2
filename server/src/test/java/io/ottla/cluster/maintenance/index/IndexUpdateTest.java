package io.ottla.cluster.maintenance.index;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.service.search.TestPartitionLogs;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.index.IndexDirectory;
import io.ottla.storage.index.IndexFile.LogVersion;
import io.ottla.storage.index.IndexLookup;
import io.ottla.storage.index.IndexQuery;
import io.ottla.storage.index.IndexQuery.Field;
import io.ottla.storage.log.LogConfig;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each batch has a hundred records and is a segment. Its first record has the key "a". */
class IndexUpdateTest {
  private static final IndexId ID =
      new IndexId(new PartitionId(TestPartitionLogs.TOPIC, 0), Field.KEY);
  private static final IndexQuery QUERY =
      IndexQuery.of(Field.KEY, ByteBuffer.wrap("a".getBytes(UTF_8)));
  private static final long DEFERRAL_MS = 1000;

  @TempDir private Path temp;
  @AutoClose private TestPartitionLogs logs;
  private IndexDirectory directory;
  private String history = "first";
  private long nowMs;
  private long erasureCount;

  @BeforeEach
  void create() throws IOException {
    logs = newLogs("log");
    directory = new IndexDirectory(new SystemDisk(), temp.resolve("index"));
  }

  @Test
  void indexCoversWhatWasRequestedAndEverythingAfterIt() throws IOException {
    append(3, 1);
    update(IndexUpdate.NOT_REQUESTED);
    assertThat(ranges()).isEmpty();

    update(150);
    append(3, 1);
    update(IndexUpdate.NOT_REQUESTED);
    assertThat(ranges()).containsExactly("150-600");

    update(0);
    assertThat(find(0, 600).offsets()).containsExactly(0L, 100L, 200L, 300L, 400L, 500L);
  }

  @Test
  void updateThatRunsOutOfTimeKeepsItsProgress() throws IOException {
    append(3, 1);
    IndexUpdate update = newUpdate(0);

    update.fillGaps(() -> true, IndexUpdate.FileChange::apply);

    assertThat(update.remainingFrom()).isEqualTo(OptionalLong.of(100));
    assertThat(ranges()).containsExactly("0-100");
  }

  @Test
  void fileIsNotUsedOnceItsOffsetsHaveBeenReused() throws IOException {
    append(2, 1);
    update(0);
    logs.close();
    logs = newLogs("recovered");
    append(1, 1);
    assertThat(find(0, 100).isIndexed()).as("in a shorter log").isFalse();
    append(2, 2);
    assertThat(find(0, 200).isIndexed()).as("with another epoch").isFalse();

    update(IndexUpdate.NOT_REQUESTED);
    assertThat(find(0, 300).offsets()).containsExactly(0L, 100L, 200L);

    history = "second";
    assertThat(find(0, 300).isIndexed()).as("in another history").isFalse();
  }

  @Test
  void indexFollowsRetention() throws IOException {
    append(9, 1);
    update(0);
    append(2, 1);
    update(IndexUpdate.NOT_REQUESTED);

    logs.log(0).advanceLogStartOffset(300);
    update(IndexUpdate.NOT_REQUESTED);
    assertThat(ranges()).containsExactly("0-900", "900-1100");

    logs.log(0).advanceLogStartOffset(800);
    update(IndexUpdate.NOT_REQUESTED);
    assertThat(ranges()).containsExactly("800-1100");

    logs.log(0).advanceLogStartOffset(1100);
    update(IndexUpdate.NOT_REQUESTED);
    assertThat(ranges()).isEmpty();
  }

  @Test
  void fileOutlivesAnErasureOnlyForTheDeferralAndIsNotMergedMeanwhile() throws IOException {
    append(1, 1);
    update(0);
    erasureCount++;
    append(1, 1);

    nowMs = DEFERRAL_MS - 1;
    update(IndexUpdate.NOT_REQUESTED);
    assertThat(ranges()).containsExactly("0-100", "100-200");

    nowMs = DEFERRAL_MS;
    newUpdate(IndexUpdate.NOT_REQUESTED);
    assertThat(ranges()).containsExactly("100-200");
  }

  @Test
  void corruptBatchRemainsAGap() throws IOException {
    append(3, 1);
    Path segment = logs.log(0).directory().resolve("00000000000000000100.log");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[bytes.length - 1] ^= 1;
    Files.write(segment, bytes);

    update(0);

    assertThat(ranges()).containsExactly("0-100", "200-300");
    assertThat(find(100, 300)).isEqualTo(IndexLookup.unindexed(100, 200));
  }

  private TestPartitionLogs newLogs(String name) throws IOException {
    return new TestPartitionLogs(
        temp.resolve(name), 1, new LogConfig(1 << 30, Long.MAX_VALUE, 4096));
  }

  private void append(int batches, int leaderEpoch) throws IOException {
    for (int batch = 0; batch < batches; batch++) {
      var builder = new RecordBatchBuilder(Compression.NONE);
      for (int i = 0; i < 100; i++) {
        builder.append(
            0, ByteBuffer.wrap((i == 0 ? "a" : "k" + i).getBytes(UTF_8)), null, List.of());
      }
      logs.log(0).append(builder.build(), leaderEpoch, 0);
      logs.log(0).rollIfNotEmpty();
    }
  }

  private IndexUpdate newUpdate(long requestedOffset) throws IOException {
    IndexedLog log = IndexedLog.of(ID, logs, history);
    LogVersion now = log.version(nowMs);
    var version =
        new LogVersion(now.logId(), now.endOffset(), now.leaderEpoch(), erasureCount, nowMs);
    var update = new IndexUpdate(log, directory, version, requestedOffset);
    update.deleteObsolete(DEFERRAL_MS);
    return update;
  }

  private void update(long requestedOffset) throws IOException {
    newUpdate(requestedOffset).fillGaps(() -> false, IndexUpdate.FileChange::apply);
  }

  private IndexLookup find(long fromOffset, long toOffset) {
    return directory.find(
        QUERY, fromOffset, toOffset, false, IndexedLog.of(ID, logs, history)::descendsFrom);
  }

  private List<String> ranges() throws IOException {
    return directory.retainIf(_ -> true).stream()
        .map(file -> file.baseOffset() + "-" + file.nextOffset())
        .toList();
  }
}
