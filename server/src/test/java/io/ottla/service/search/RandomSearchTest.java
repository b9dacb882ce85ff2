package io.ottla.service.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.LogConfig;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.SegmentSummary;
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
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Random searches of random logs find what a simple model finds, in any number of requests, while
 * the logs are appended to, trimmed and compacted.
 */
class RandomSearchTest {
  private static final List<String> KEYS = List.of("", "a", "ab", "key", "\u00ff\u0000");
  private static final List<String> WORDS = List.of("be", "bee", "eb", "\u00fe", "", "beebe", " ");
  private static final List<String> HEADERS = List.of("h", "h:1", "h:1:2", "g");

  @TempDir Path directory;

  private Random random;
  private SearchedLogs logs;
  private long nowMs = 1_000_000;

  /** The events by partition and offset. */
  private final List<TreeMap<Long, Event>> model = new ArrayList<>();

  /** An event; each character of a key or value is a byte. */
  private record Event(long timestampMs, String key, String value, String header) {}

  /** Conditions, null where there is none. */
  private record Wanted(String key, String text, String header, Long sinceMs, Long untilMs) {
    boolean isMetBy(Event event) {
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
          Optional.ofNullable(header),
          Optional.empty(),
          sinceMs == null ? OptionalLong.empty() : OptionalLong.of(sinceMs),
          untilMs == null ? OptionalLong.empty() : OptionalLong.of(untilMs));
    }
  }

  static IntStream seeds() {
    return IntStream.range(0, 20);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void findsWhatAModelFinds(int seed) throws IOException {
    random = new Random(seed);
    int partitions = 1 + random.nextInt(4);
    boolean mayBeLate = random.nextBoolean();
    LogConfig config = new LogConfig(500 + random.nextInt(5_000), Long.MAX_VALUE, 100);
    logs = new SearchedLogs(directory, partitions, config);
    for (int i = 0; i < partitions; i++) {
      model.add(new TreeMap<>());
    }
    try (SearchedLogs opened = logs) {
      for (int i = 0; i < 40; i++) {
        append(mayBeLate);
      }
      for (int i = 0; i < 15; i++) {
        search(mayBeLate);
        append(mayBeLate);
      }
      assertThat(opened.sources()).hasSize(partitions);
    }
  }

  private void append(boolean mayBeLate) throws IOException {
    int partition = random.nextInt(model.size());
    PartitionLog log = logs.log(partition);
    Compression[] codecs = {Compression.NONE, Compression.LZ4, Compression.GZIP};
    RecordBatchBuilder builder = new RecordBatchBuilder(codecs[random.nextInt(codecs.length)]);
    int count = 1 + random.nextInt(random.nextInt(5) == 0 ? 100 : 10);
    for (int i = 0; i < count; i++) {
      nowMs += random.nextInt(3);
      boolean isLate = mayBeLate && random.nextInt(20) == 0;
      Event event =
          new Event(
              isLate ? nowMs - random.nextInt(5_000) : nowMs,
              oneOf(KEYS, 3),
              random.nextInt(10) == 0 ? null : oneOf(WORDS, 0) + oneOf(WORDS, 0),
              random.nextInt(3) == 0 ? oneOf(List.of("1", "1:2", "3"), 0) : null);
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

  /** Searches to the end, while the logs change between the requests. */
  private void search(boolean mayBeLate) throws IOException {
    Wanted wanted =
        new Wanted(
            oneOf(KEYS, 2),
            oneOf(WORDS, 2),
            oneOf(HEADERS, 6),
            random.nextInt(4) == 0 ? nowMs - random.nextInt(5_000) : null,
            random.nextInt(4) == 0 ? nowMs - random.nextInt(5_000) : null);
    Set<String> before = matching(wanted);
    long mostNanos = random.nextInt(3) == 0 ? 0 : Long.MAX_VALUE;
    boolean changes = random.nextInt(3) == 0;
    int maxEvents = 1 + random.nextInt(random.nextBoolean() ? 5 : 500);
    List<FoundEvent> found = new ArrayList<>();
    SearchPlan plan = SearchPlan.begin(logs.sources(), wanted.filter());
    List<Long> offsets = List.of();
    boolean hasMore = true;
    while (hasMore) {
      TopicSearch search = new TopicSearch(plan.searches(), maxEvents, mostNanos);
      search.run();
      assertThat(search.events()).hasSizeLessThanOrEqualTo(maxEvents);
      assertThat(plan.offsets()).as("progress").isNotEqualTo(offsets);
      offsets = plan.offsets();
      found.addAll(search.events());
      hasMore = search.remaining() > 0;
      SearchCursor cursor = new SearchCursor(SearchedLogs.TOPIC, 7, plan.offsets());
      assertThat(SearchCursor.decode(cursor.encode())).contains(cursor);
      if (changes) {
        change();
      }
      plan = SearchPlan.resume(logs.sources(), wanted.filter(), cursor.offsets());
    }

    List<String> names =
        found.stream().map(each -> each.partition() + "-" + each.event().offset()).toList();
    Set<String> both = matching(wanted);
    both.retainAll(before);
    assertThat(names).as("%s", wanted).doesNotHaveDuplicates().containsAll(both);
    assertThat(before).as("%s", wanted).containsAll(names);
    if (!mayBeLate && mostNanos > 0) {
      assertThat(found.stream().map(each -> -each.event().timestampMs())).isSorted();
    }
  }

  private Set<String> matching(Wanted wanted) {
    Set<String> names = new HashSet<>();
    for (int i = 0; i < model.size(); i++) {
      for (Map.Entry<Long, Event> each : model.get(i).entrySet()) {
        if (wanted.isMetBy(each.getValue())) {
          names.add(i + "-" + each.getKey());
        }
      }
    }
    return names;
  }

  private void change() throws IOException {
    int partition = random.nextInt(model.size());
    PartitionLog log = logs.log(partition);
    TreeMap<Long, Event> events = model.get(partition);
    if (random.nextInt(4) == 0) {
      long start = log.startOffset() + random.nextInt(20);
      if (start <= log.endOffset()) {
        log.trimFront(start);
        events.headMap(log.startOffset()).clear();
      }
    }
    List<SegmentSummary> segments = log.segments();
    if (segments.size() > 2 && random.nextInt(4) == 0) {
      long from = segments.get(0).baseOffset();
      long to = segments.get(2).baseOffset();
      RetainedOffsets.Builder kept = new RetainedOffsets.Builder(from);
      for (long offset = from; offset < to; offset++) {
        if (random.nextInt(10) > 0 || !events.containsKey(offset)) {
          kept.retain(offset);
        } else if (kept.remove(offset)) {
          events.remove(offset);
        }
      }
      assertThat(log.compact(new Compaction(from, to, Compression.LZ4, kept.build()))).isTrue();
    }
  }

  /** One of the texts, or null once in {@code outOf} times more often than each of them. */
  private String oneOf(List<String> texts, int outOf) {
    int index = random.nextInt(texts.size() * (1 + outOf));
    return index < texts.size() ? texts.get(index) : outOf == 0 ? texts.get(0) : null;
  }

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.ISO_8859_1));
  }
}
