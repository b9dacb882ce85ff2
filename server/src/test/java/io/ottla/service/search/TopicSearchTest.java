package io.ottla.service.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.KeyIndex;
import io.ottla.cluster.api.LaggingSchemas;
import io.ottla.cluster.api.TestSchemas;
import io.ottla.content.filter.ReadFilter;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.fetch.reader.FilteredScan;
import io.ottla.service.fetch.reader.FilteredScans;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.storage.log.LogConfig;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RawBatches;
import io.ottla.storage.record.RecordBatchBuilder;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests searching with corrupt batches, large events and an exhausted time budget. */
class TopicSearchTest {
  private static final LogConfig LARGE_SEGMENTS = new LogConfig(1 << 30, Long.MAX_VALUE, 4096);

  private static final EventFilter NO_MATCH = withText("x");

  @TempDir Path directory;

  private static void append(TestPartitionLogs logs, int partition, long timestampMs, byte[] value)
      throws IOException {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
    batch.append(timestampMs, null, ByteBuffer.wrap(value), List.of());
    logs.log(partition).append(batch.build(), 1, timestampMs);
  }

  private static List<Long> timestampsOf(TopicSearch search) {
    return search.events().stream().map(found -> found.event().timestampMs()).toList();
  }

  @Test
  void reportsCorruptOffsetsAndFindsRemainingEvents() throws IOException {
    try (TestPartitionLogs logs = new TestPartitionLogs(directory, 1, LARGE_SEGMENTS)) {
      for (int i = 0; i < 9; i++) {
        append(logs, 0, i, "value".getBytes(StandardCharsets.UTF_8));
      }
      Path file = directory.resolve("t-0/00000000000000000000.log");
      long batchBytes = logs.log(0).sizeBytes() / 9;
      try (RandomAccessFile segment = new RandomAccessFile(file.toFile(), "rw")) {
        segment.seek(4 * batchBytes + batchBytes - 3);
        segment.write(99);
      }

      TopicSearch search =
          searchOf(
              SearchPlan.create(
                  logs.sources(), EventFilter.NONE, unfiltered(), new LaggingSchemas()),
              100,
              Long.MAX_VALUE);
      search.run();

      assertThat(timestampsOf(search)).containsExactly(8L, 7L, 6L, 5L, 3L, 2L, 1L, 0L);
      assertThat(search.corruptRanges()).containsExactly(new CorruptOffsetRange(0, 4, 5));
      assertThat(search.remainingOffsets()).isZero();
    }
  }

  @Test
  void returnsLargeEventsInOrderWithBoundedMemory() throws IOException {
    try (TestPartitionLogs logs = new TestPartitionLogs(directory, 20, LARGE_SEGMENTS)) {
      byte[] largeValue = new byte[1_000_000];
      for (int i = 0; i < 40; i++) {
        append(logs, i % 20, i, largeValue);
      }
      List<Long> timestamps = new ArrayList<>();
      SearchPlan plan =
          SearchPlan.create(logs.sources(), EventFilter.NONE, unfiltered(), new LaggingSchemas());
      while (timestamps.size() < 40) {
        TopicSearch search = searchOf(plan, 100, Long.MAX_VALUE);
        search.run();
        timestamps.addAll(timestampsOf(search));

        assertThat(search.events()).hasSize(1);
        assertThat(plan.searches().stream().mapToLong(PartitionSearch::bufferedBytes).sum())
            .isLessThan(9_000_000);
        plan =
            SearchPlan.resume(
                logs.sources(),
                EventFilter.NONE,
                unfiltered(),
                new LaggingSchemas(),
                plan.offsets());
      }

      assertThat(timestamps.stream().map(time -> -time)).isSorted();
    }
  }

  @Test
  void makesProgressWhenTimeBudgetCannotCoverAllPartitions() throws IOException {
    try (TestPartitionLogs logs = new TestPartitionLogs(directory, 50, LARGE_SEGMENTS)) {
      for (int i = 0; i < 50; i++) {
        append(logs, i, i, new byte[1]);
      }
      List<Long> timestamps = new ArrayList<>();
      SearchPlan plan =
          SearchPlan.create(logs.sources(), EventFilter.NONE, unfiltered(), new LaggingSchemas());
      for (int i = 0; i < 50; i++) {
        TopicSearch search = searchOf(plan, 100, 0);
        search.run();
        timestamps.addAll(timestampsOf(search));
        plan =
            SearchPlan.resume(
                logs.sources(),
                EventFilter.NONE,
                unfiltered(),
                new LaggingSchemas(),
                plan.offsets());
      }

      assertThat(timestamps).hasSize(50).doesNotHaveDuplicates();
    }
  }

  @Test
  void timeBudgetEndsASearchWithinALargeBatch() throws IOException {
    try (TestPartitionLogs logs = new TestPartitionLogs(directory, 1, LARGE_SEGMENTS)) {
      logs.log(0).append(RawBatches.of(Compression.ZSTD, 100_000, 0, 0), 1, 0);
      List<Long> offsets = List.of(100_000L);
      int requests = 0;
      long searchedOffsets = 0;

      for (; offsets.getFirst() > 0; requests++) {
        SearchPlan plan =
            SearchPlan.resume(
                logs.sources(), NO_MATCH, unfiltered(), new LaggingSchemas(), offsets);
        TopicSearch search = searchOf(plan, 100, 0);
        search.run();
        searchedOffsets += search.searchedOffsets();
        offsets = plan.offsets();
      }

      assertThat(requests).isGreaterThan(1);
      assertThat(searchedOffsets).isEqualTo(100_000);
    }
  }

  @Test
  void reportsAnOversizedBatchAsCorrupt() throws IOException {
    try (TestPartitionLogs logs = new TestPartitionLogs(directory, 1, LARGE_SEGMENTS)) {
      logs.log(0).append(RawBatches.oversized(), 1, 0);
      SearchPlan plan =
          SearchPlan.create(logs.sources(), NO_MATCH, unfiltered(), new LaggingSchemas());
      TopicSearch search = searchOf(plan, 100, Long.MAX_VALUE);

      search.run();

      assertThat(search.corruptRanges()).containsExactly(new CorruptOffsetRange(0, 0, 1_000));
    }
  }

  @Test
  void findsEachDecodedMatchOnceInBatchesThatAreDecodedInParts() throws IOException {
    var schemas = new LaggingSchemas();
    schemas.committed = TestSchemas.with(schemas.committed, 1, "'int'");
    EventFilter filter = withText("21");
    try (TestPartitionLogs logs = new TestPartitionLogs(directory, 1, LARGE_SEGMENTS)) {
      RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
      List<Long> expected = new ArrayList<>();
      Random random = new Random(1);
      for (long i = 0; i < 10_000; i++) {
        int number = random.nextInt(64);
        String value =
            random.nextInt(10) == 0 ? Integer.toString(number) : "\0\0\0\0\1" + (char) (2 * number);
        batch.append(i, null, StandardCharsets.UTF_8.encode(value), List.of());
        if (number == 21) {
          expected.addFirst(i);
        }
      }
      logs.log(0).append(batch.build(), 1, 0);

      List<Long> found = new ArrayList<>();
      SearchPlan plan = SearchPlan.create(logs.sources(), filter, unfiltered(), schemas);
      while (!plan.searches().getFirst().isDone()) {
        TopicSearch search = searchOf(plan, 100, Long.MAX_VALUE);
        search.run();
        found.addAll(timestampsOf(search));
        plan = SearchPlan.resume(logs.sources(), filter, unfiltered(), schemas, plan.offsets());
      }

      assertThat(found).isEqualTo(expected);
    }
  }

  private static EventFilter withText(String text) {
    return new EventFilter(
        Optional.empty(),
        Optional.of(StandardCharsets.UTF_8.encode(text)),
        /* isLoose= */ false,
        Optional.empty(),
        OptionalLong.empty(),
        OptionalLong.empty());
  }

  /** Returns a search whose result is not decoded. */
  static TopicSearch searchOf(SearchPlan plan, int maxEvents, long timeBudgetNanos) {
    var limits = new ReadLimits(maxEvents, TopicSearch.MAX_RESULT_BYTES, Duration.ZERO);
    var collector = new RecordCollector(new LaggingSchemas(), limits.withRaw(true));
    return new TopicSearch(plan.searches(), maxEvents, timeBudgetNanos, collector);
  }

  static FilteredScan unfiltered() {
    return new FilteredScans(FilteredScans.DEFAULT_TIME_LIMIT)
        .start(ReadFilter.NONE, KeyIndex.NONE, _ -> "t", Permissions.ALL, QuotaTracker.UNLIMITED);
  }
}
