package io.ottla.service.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.LaggingSchemas;
import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.LogConfig;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares random paginated searches with a reference model, while the logs are appended to,
 * trimmed and compacted.
 */
@Tag("merge")
class RandomSearchTest {
  private static final List<String> KEYS = List.of("", "a", "ab", "key", "\u00ff\u0000");
  private static final List<String> FRAGMENTS =
      List.of("be", "bee", "eb", "\u00fe", "", "beebe", " ");
  private static final List<String> HEADERS = List.of("h", "h:1", "h:1:2", "g");

  @TempDir Path directory;

  private Random random;
  private TestPartitionLogs logs;
  private long nowMs = 1_000_000;

  /** The expected events, by partition and offset. */
  private final List<TreeMap<Long, Event>> model = new ArrayList<>();

  /**
   * An event in the model. Each character of the key and value represents one byte (ISO-8859-1).
   */
  private record Event(long timestampMs, String key, String value, String header) {}

  /** Search criteria. A null component matches every event. */
  private record Criteria(String key, String text, String header, Long sinceMs, Long untilMs) {
    boolean matches(Event event) {
      return (key == null || key.equals(event.key))
          && (text == null || (event.value != null && event.value.contains(text)))
          && (header == null
              || (event.header != null
                  && (header.equals("h") || header.equals("h:" + event.header))))
          && (sinceMs == null || event.timestampMs >= sinceMs)
          && (untilMs == null || event.timestampMs <= untilMs);
    }

    EventFilter filter() {
      return new EventFilter(
          Optional.ofNullable(key).map(RandomSearchTest::bytes),
          Optional.ofNullable(text).map(RandomSearchTest::bytes),
          /* isLoose= */ false,
          Optional.ofNullable(header),
          sinceMs == null ? OptionalLong.empty() : OptionalLong.of(sinceMs),
          untilMs == null ? OptionalLong.empty() : OptionalLong.of(untilMs));
    }
  }

  static IntStream seeds() {
    return IntStream.range(0, TestScale.of(8, 20));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void searchResultsMatchModel(int seed) throws IOException {
    random = new Random(seed);
    int partitions = 1 + random.nextInt(4);
    boolean allowOutOfOrder = random.nextBoolean();
    LogConfig config = new LogConfig(500 + random.nextInt(5_000), Long.MAX_VALUE, 100);
    logs = new TestPartitionLogs(directory, partitions, config);
    for (int i = 0; i < partitions; i++) {
      model.add(new TreeMap<>());
    }
    try (TestPartitionLogs opened = logs) {
      for (int i = 0; i < 40; i++) {
        append(allowOutOfOrder);
      }
      for (int i = 0; i < 15; i++) {
        searchAndVerify(allowOutOfOrder);
        append(allowOutOfOrder);
      }
      assertThat(opened.sources()).hasSize(partitions);
    }
  }

  private void append(boolean allowOutOfOrder) throws IOException {
    int partition = random.nextInt(model.size());
    PartitionLog log = logs.log(partition);
    Compression[] codecs = {Compression.NONE, Compression.LZ4, Compression.GZIP};
    RecordBatchBuilder builder = new RecordBatchBuilder(codecs[random.nextInt(codecs.length)]);
    int count = 1 + random.nextInt(random.nextInt(5) == 0 ? 100 : 10);
    for (int i = 0; i < count; i++) {
      nowMs += random.nextInt(3);
      boolean outOfOrder = allowOutOfOrder && random.nextInt(20) == 0;
      Event event =
          new Event(
              outOfOrder ? nowMs - random.nextInt(5_000) : nowMs,
              pick(KEYS, 3),
              random.nextInt(10) == 0 ? null : pick(FRAGMENTS, 0) + pick(FRAGMENTS, 0),
              random.nextInt(3) == 0 ? pick(List.of("1", "1:2", "3"), 0) : null);
      model.get(partition).put(log.endOffset() + i, event);
      builder.append(
          event.timestampMs,
          event.key == null ? null : bytes(event.key),
          event.value == null ? null : bytes(event.value),
          event.header == null
              ? List.of()
              : List.of(new Header("h", event.header.getBytes(StandardCharsets.UTF_8))));
    }
    log.append(builder.build(), 1, nowMs);
  }

  /**
   * Pages through a random search, optionally changing the logs between requests, and compares the
   * results with the model.
   */
  private void searchAndVerify(boolean allowOutOfOrder) throws IOException {
    Criteria criteria =
        new Criteria(
            pick(KEYS, 2),
            pick(FRAGMENTS, 2),
            pick(HEADERS, 6),
            random.nextInt(4) == 0 ? nowMs - random.nextInt(5_000) : null,
            random.nextInt(4) == 0 ? nowMs - random.nextInt(5_000) : null);
    Set<String> initialMatches = expectedMatches(criteria);
    long maxNanos = random.nextInt(3) == 0 ? 0 : Long.MAX_VALUE;
    boolean mutateLogs = random.nextInt(3) == 0;
    int maxEvents = 1 + random.nextInt(random.nextBoolean() ? 5 : 500);
    List<FoundEvent> found = new ArrayList<>();
    SearchPlan plan =
        SearchPlan.create(
            logs.sources(), criteria.filter(), TopicSearchTest.unfiltered(), new LaggingSchemas());
    List<Long> offsets = List.of();
    boolean hasMore = true;
    while (hasMore) {
      TopicSearch search = TopicSearchTest.searchOf(plan, maxEvents, maxNanos);
      search.run();
      assertThat(search.events()).hasSizeLessThanOrEqualTo(maxEvents);
      assertThat(plan.offsets()).as("progress").isNotEqualTo(offsets);
      offsets = plan.offsets();
      found.addAll(search.events());
      hasMore = search.remainingOffsets() > 0;
      SearchCursor cursor = new SearchCursor(TestPartitionLogs.TOPIC, 7, plan.offsets());
      assertThat(SearchCursor.decode(cursor.encode())).contains(cursor);
      if (mutateLogs) {
        maybeTrimAndCompact();
      }
      plan =
          SearchPlan.resume(
              logs.sources(),
              criteria.filter(),
              TopicSearchTest.unfiltered(),
              new LaggingSchemas(),
              cursor.offsets());
    }

    List<String> eventIds =
        found.stream().map(match -> match.partition() + "-" + match.event().offset()).toList();
    Set<String> survivingMatches = expectedMatches(criteria);
    survivingMatches.retainAll(initialMatches);
    assertThat(eventIds).as("%s", criteria).doesNotHaveDuplicates().containsAll(survivingMatches);
    assertThat(initialMatches).as("%s", criteria).containsAll(eventIds);
    if (!allowOutOfOrder && maxNanos > 0) {
      assertThat(found.stream().map(match -> -match.event().timestampMs())).isSorted();
    }
  }

  private Set<String> expectedMatches(Criteria criteria) {
    Set<String> eventIds = new HashSet<>();
    for (int i = 0; i < model.size(); i++) {
      for (Map.Entry<Long, Event> entry : model.get(i).entrySet()) {
        if (criteria.matches(entry.getValue())) {
          eventIds.add(i + "-" + entry.getKey());
        }
      }
    }
    return eventIds;
  }

  private void maybeTrimAndCompact() throws IOException {
    int partition = random.nextInt(model.size());
    PartitionLog log = logs.log(partition);
    TreeMap<Long, Event> events = model.get(partition);
    if (random.nextInt(4) == 0) {
      long start = log.startOffset() + random.nextInt(20);
      if (start <= log.endOffset()) {
        log.advanceLogStartOffset(start);
        events.headMap(log.startOffset()).clear();
      }
    }
    List<SegmentSummary> segments = log.segments();
    if (segments.size() > 2 && random.nextInt(4) == 0) {
      long from = segments.get(0).baseOffset();
      long to = segments.get(2).baseOffset();
      RetainedOffsets.Builder retained = new RetainedOffsets.Builder(from);
      for (long offset = from; offset < to; offset++) {
        if (random.nextInt(10) > 0 || !events.containsKey(offset)) {
          retained.retain(offset);
        } else if (retained.remove(offset)) {
          events.remove(offset);
        }
      }
      assertThat(log.compact(new Compaction(from, to, Compression.LZ4, retained.build()))).isTrue();
    }
  }

  /**
   * Returns a random element of {@code texts}, or null.
   *
   * @param nullOdds how many times more likely null is than an element; 0 for never null
   */
  private String pick(List<String> texts, int nullOdds) {
    int index = random.nextInt(texts.size() * (1 + nullOdds));
    return index < texts.size() ? texts.get(index) : nullOdds == 0 ? texts.get(0) : null;
  }

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.ISO_8859_1));
  }
}
