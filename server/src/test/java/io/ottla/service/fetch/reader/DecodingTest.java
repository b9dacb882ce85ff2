package io.ottla.service.fetch.reader;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.KeyIndex;
import io.ottla.cluster.api.LaggingSchemas;
import io.ottla.cluster.api.TestSchemas;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.content.filter.EventContent;
import io.ottla.content.filter.Filter;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.content.filter.ReadFilter;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.DecodingMemory;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.state.datagroup.KafkaBatches;
import io.ottla.state.schema.SchemaChange;
import io.ottla.storage.record.DecodedValue;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how {@link RecordCollector} decodes values on a node whose metadata lags. */
@Isolated("uses the memory for decoding, which the process shares")
class DecodingTest {
  /** Fields that have no bytes, and 2 kB as JSON, which is too much for a batch to cache. */
  private static final String NULL_FIELDS = forLongNames("{'name':'%s','type':'null'},");

  private static final String NULL_MEMBERS = forLongNames("\"%s\":null,");

  private final LaggingSchemas schemas = new LaggingSchemas();

  @Test
  void readersShareDecodedValuesUntilTheRegistryChanges() throws Exception {
    register(1, "n");
    schemas.awaitCurrentSchemas();
    schemas.barrierCount = 0;
    DecodedBatch batch = batchOf(value(1, 5), value(2, 6), value(3, 7));

    RecordRun first = readAll(batch);
    assertThat(readAll(batch).batch()).isSameAs(first.batch());
    assertThat(schemas.barrierCount).isEqualTo(1);
    assertThat(first.records())
        .map(DecodingTest::describe)
        .containsExactly("{\"n\":5}", "failed", "failed");

    register(2, "m");
    schemas.awaitCurrentSchemas();
    assertThat(readAll(batch).records())
        .map(DecodingTest::describe)
        .containsExactly("{\"n\":5}", "{\"m\":6}", "failed");
  }

  @Test
  void onlyLargeResultsAndTreesHoldAReservationAndOnlyWhileTheyAreRead() throws Exception {
    var throttle = new FilterThrottle();
    var decoder = new ValueDecoder(schemas, throttle);
    var plain = new StoredRecord(0, 0, null, ByteBuffer.allocate(100_000), List.of());

    try {
      assertThat(isPoolUnusedBy(decoder, expandingKey(10))).isTrue();
      assertThat(isPoolUnusedBy(decoder, expandingKey(50))).isFalse();
      assertThat(isPoolUnusedBy(decoder, plain)).isTrue();
      assertThat(decoder.<Boolean>decodeForFilter(plain, false, true, _ -> isPoolUnused()))
          .isFalse();
    } finally {
      throttle.release();
    }
    assertThat(isPoolUnused()).isTrue();
  }

  @Test
  void smallValuesAreReadWhileALargeOneWaitsForMemory() throws Exception {
    register(1, "n");
    StoredRecord large = expandingKey(50);
    schemas.awaitCurrentSchemas();
    var read =
        new FutureTask<>(() -> new RecordCollector(schemas, limits(1, 1)).decodeAndAdd(large));

    try (var _ = DecodingMemory.reserve(Long.MAX_VALUE)) {
      Thread reader = Thread.ofPlatform().start(read);
      await().until(() -> reader.getState() == Thread.State.WAITING);

      assertThat(readAll(batchOf(value(1, 5))).records())
          .map(DecodingTest::describe)
          .containsExactly("{\"n\":5}");
      assertThat(read.isDone()).isFalse();
    }

    assertThat(read.get().decodedKey()).isInstanceOf(DecodedValue.AsJson.class);
  }

  @ParameterizedTest
  @CsvSource({"50, false", "63, true"})
  void expandingKeyIsReadEvenIfItExceedsTheResponseMemory(int items, boolean isTooLarge)
      throws Exception {
    var memory = new MemoryReservation(new MemoryPool(50_000));
    var collector = new RecordCollector(schemas, new ReadLimits(1, 1, Duration.ZERO, memory));

    StoredRecord record = collector.decodeAndAdd(expandingKey(items));

    assertThat(record).isNotNull();
    assertThat(record.decodedKey())
        .isInstanceOf(isTooLarge ? DecodedValue.Failed.class : DecodedValue.AsJson.class);
    assertThat(record.decodeError().isPresent()).isEqualTo(isTooLarge);
  }

  @Test
  void readerWithoutResponseMemoryDoesNotWaitForAConversion() throws Exception {
    StoredRecord large = expandingKey(50);
    var pool = new MemoryPool(200_000);
    var memory = new MemoryReservation(pool);
    var collector = new RecordCollector(schemas, new ReadLimits(1, 1, Duration.ZERO, memory));
    var read = new FutureTask<>(() -> collector.decodeAndAdd(large));
    assertThat(pool.tryReserve(150_000)).isTrue();

    try (var _ = DecodingMemory.reserve(Long.MAX_VALUE)) {
      Thread.ofPlatform().start(read);
      await().until(read::isDone);
    }
    assertThat(read.get()).isNull();
    pool.release(150_000);

    assertThat(collector.awaitMemory()).isTrue();
    assertThat(collector.decodeAndAdd(large)).isNotNull();
  }

  @Test
  void memoryOfAnotherOwnerNeedNotLeaveRoomForTheLargestPossibleResult() throws Exception {
    register(1, "n");
    ByteBuffer value = UTF_8.encode(value(1, 5) + "x".repeat(20_000));
    var pool = new MemoryPool(2_000_000);
    assertThat(pool.shareOf(new Claimant("other", 100)).tryReserve(1_800_000)).isTrue();
    var memory = new MemoryReservation(pool.shareOf(new Claimant("reader", 50)));
    var collector = new RecordCollector(schemas, new ReadLimits(1, 1, Duration.ZERO, memory));

    assertThat(collector.decodeAndAdd(new StoredRecord(0, 0, null, value, List.of()))).isNotNull();
  }

  private static boolean isPoolUnusedBy(ValueDecoder decoder, StoredRecord record)
      throws IOException {
    return decoder.decode(record, false, _ -> true, _ -> Optional.of(isPoolUnused())).orElseThrow();
  }

  private static boolean isPoolUnused() {
    try (var all = DecodingMemory.tryReserve(Long.MAX_VALUE)) {
      return all != null;
    }
  }

  /**
   * Returns a record whose key may have 115 kB as JSON, and has 2 kB for each of up to 63 items.
   */
  private StoredRecord expandingKey(int items) {
    if (schemas.committed.schema(9).isEmpty()) {
      String item = recordOf(NULL_FIELDS + "{'name':'n','type':'null'}");
      String padding = "{'name':'padding','type':{'type':'fixed','name':'P','size':770}}";
      String array = "{'name':'items','type':{'type':'array','items':" + item + "}}";
      schemas.committed =
          TestSchemas.with(
              schemas.committed,
              9,
              "{'type':'record','name':'K','fields':[" + array + "," + padding + "]}");
    }
    ByteBuffer key = UTF_8.encode(value(9, items) + "\0".repeat(771));
    return new StoredRecord(0, 0, key, null, List.of());
  }

  @Test
  void rawReadNeedsNoMetadata() throws Exception {
    schemas.isPartitioned = true;
    var collector = new RecordCollector(schemas, limits(10, 1000).withRaw(true));

    assertThat(collector.collect(batchOf(value(1, 5)), 0, new ArrayList<>())).isEqualTo(1);
  }

  @Test
  void filterOnTheKeyDoesNotDecodeWhatItSkips() throws Exception {
    schemas.isPartitioned = true;
    ReadFilter filter = ReadFilter.of(Optional.of(Filter.compile("key == 'other'")));
    FilteredScan scan =
        new FilteredScans(FilteredScans.DEFAULT_TIME_LIMIT)
            .start(filter, KeyIndex.NONE, _ -> "t", Permissions.ALL, QuotaTracker.UNLIMITED);
    var collector = new RecordCollector(schemas, limits(10, 1000), scan);

    scan.resume(UUID.randomUUID());
    int position = collector.collect(batchOf(value(1, 5)), 0, new ArrayList<>());
    scan.pause();

    assertThat(position).isEqualTo(1);
  }

  @Test
  void clusterWithoutSchemasReportsNoDecodeErrors() throws Exception {
    assertThat(readAll(batchOf(value(1, 5))).records().getFirst().decoded()).isNull();
  }

  @Test
  void valueOfTheLastDeletedSchemaHasADecodeError() throws Exception {
    register(1, "n");
    var deletion = new SchemaChange.DeleteVersions("t-value", List.of(1), true);
    schemas.committed = schemas.committed.apply(1, deletion).orElseThrow();

    assertThat(readAll(batchOf(value(1, 5))).records())
        .map(DecodingTest::describe)
        .containsExactly("failed");
  }

  @ParameterizedTest
  @CsvSource({
    "value != 'secret', ERROR",
    "!value.startsWith('secret'), ERROR",
    "!has(value.secret), ERROR",
    "value != 'secret' || topic == 't', MATCH"
  })
  void undecodableValueGrantsNoAccess(String text, Filter.Verdict expected) throws Exception {
    register(1, "n");
    StoredRecord record = readAll(batchOf(value(2, 6) + "secret")).records().getFirst();
    var grant =
        new ReadFilter(
            Optional.of(List.of(Filter.compileForGrant(text))), Optional.empty(), Optional.empty());

    assertThat(grant.evaluateGranted(new EventContent("t", record))).isEqualTo(expected);
  }

  @Test
  @Tag("soak")
  void readEndsEarlyIfItsSchemasDoNotFitIntoTheCache() throws Exception {
    String[] values = new String[40];
    for (int id = 1; id <= values.length; id++) {
      schemas.committed =
          TestSchemas.with(schemas.committed, id, "'int'" + " ".repeat(250_000 + id));
      values[id - 1] = value(id, 5);
    }

    assertThat(readAll(batchOf(values)).records()).map(DecodingTest::describe).containsExactly("5");
  }

  @Test
  @Tag("soak")
  void parseLimitCoversAllPartitionsOfAResponse() throws Exception {
    var collector = new RecordCollector(schemas, limits(100, 1 << 20));

    for (int id = 1; id <= 40; id++) {
      schemas.committed =
          TestSchemas.with(schemas.committed, id, "'long'" + " ".repeat(250_000 + id));
      collector.collect(batchOf(value(id, 5)), 0, new ArrayList<>());
      collector.endRead();
    }

    assertThat(collector.collectedEvents()).isBetween(30L, 34L);
  }

  @Test
  void everyValueIsReadOnceAndDecodedDespiteLimitsAndFailedBarriers() throws Exception {
    for (int seed = 1; seed <= 60; seed++) {
      Random random = new Random(seed);
      boolean isCached = seed % 2 == 0;
      register(seed, isCached ? "" : NULL_FIELDS, "n");
      String jsonPrefix = "{" + (isCached ? "" : NULL_MEMBERS) + "\"n\":";
      List<String> stored = new ArrayList<>();
      List<String> expected = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        int kind = random.nextInt(4);
        stored.add(kind == 0 ? "plain" : value(kind == 1 ? 127 : seed, i));
        expected.add(kind == 0 ? "plain" : kind == 1 ? "failed" : jsonPrefix + i + "}");
      }

      assertThat(readInPages(batchOf(stored.toArray(String[]::new)), random))
          .as("seed %s", seed)
          .isEqualTo(expected);
    }
  }

  private List<String> readInPages(DecodedBatch batch, Random random) {
    List<String> values = new ArrayList<>();
    int position = 0;
    while (position < batch.records().size()) {
      schemas.isPartitioned = random.nextBoolean();
      int maxBytes = 1 + random.nextInt(6000);
      var collector = new RecordCollector(schemas, limits(1 + random.nextInt(8), maxBytes));
      List<RecordRun> runs = new ArrayList<>();
      position = collector.collect(batch, position, runs);
      collector.endRead();

      List<String> page = RecordRun.records(runs).stream().map(DecodingTest::describe).toList();
      assertThat(collector.error().isPresent()).isEqualTo(page.isEmpty());
      if (page.size() > 1) {
        assertThat(String.join("", page)).hasSizeLessThanOrEqualTo(maxBytes);
      }
      values.addAll(page);
    }
    return values;
  }

  private void register(int id, String field) {
    register(id, "", field);
  }

  private void register(int id, String precedingFields, String field) {
    String avro = recordOf(precedingFields + "{'name':'" + field + "','type':'int'}");
    schemas.committed = TestSchemas.with(schemas.committed, id, avro);
  }

  private static String recordOf(String fields) {
    return "{'type':'record','name':'R','fields':[" + fields + "]}";
  }

  private static String forLongNames(String format) {
    return IntStream.range(0, 8)
        .mapToObj(i -> format.replace("%s", "n".repeat(240) + i))
        .collect(Collectors.joining());
  }

  private RecordRun readAll(DecodedBatch batch) {
    List<RecordRun> runs = new ArrayList<>();
    new RecordCollector(schemas, limits(100, 1 << 20)).collect(batch, 0, runs);
    return runs.getFirst();
  }

  private static ReadLimits limits(int maxEvents, int maxBytes) {
    return new ReadLimits(maxEvents, maxBytes, Duration.ZERO);
  }

  /** Returns a framed Avro int below 64, for an id below 128. */
  private static String value(int schemaId, int number) {
    return "\0\0\0\0" + (char) schemaId + (char) (2 * number);
  }

  private static DecodedBatch batchOf(String... values) throws IOException {
    return DecodedBatch.of(RecordBatch.wrap(KafkaBatches.batch(1, 0, 0, values)), 0, 0);
  }

  private static String describe(StoredRecord record) {
    return record.decoded() instanceof DecodedValue.Failed
        ? "failed"
        : UTF_8.decode(record.readableValue().duplicate()).toString();
  }
}
