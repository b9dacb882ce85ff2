package io.ottla.service.fetch.reader;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.LaggingSchemas;
import io.ottla.cluster.api.TestSchemas;
import io.ottla.content.filter.EventContent;
import io.ottla.content.filter.Filter;
import io.ottla.content.filter.ReadFilter;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.state.datagroup.KafkaBatches;
import io.ottla.state.schema.SchemaChange;
import io.ottla.storage.record.DecodedValue;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how {@link RecordCollector} decodes values on a node whose metadata lags. */
class DecodingTest {
  /** Makes the JSON so much larger than the stored value that a batch does not cache it. */
  private static final String LONG_NAME = "n".repeat(2000);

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
  void rawReadNeedsNoMetadata() throws Exception {
    schemas.isPartitioned = true;
    var collector = new RecordCollector(schemas, limits(10, 1000).withRaw(true));

    assertThat(collector.collect(batchOf(value(1, 5)), 0, new ArrayList<>())).isEqualTo(1);
  }

  @Test
  void filterOnTheKeyDoesNotDecodeWhatItSkips() throws Exception {
    schemas.isPartitioned = true;
    ReadFilter filter = ReadFilter.of(Filter.compile("key == 'other'").toOptional());
    FilteredScan scan =
        new FilteredScans(FilteredScans.DEFAULT_TIME_LIMIT)
            .start(filter, _ -> "t", Permissions.ALL, QuotaTracker.UNLIMITED);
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
        new ReadFilter(Filter.compileForGrant(text).toOptional().map(List::of), Optional.empty());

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
      String field = random.nextBoolean() ? "n" : LONG_NAME;
      register(seed, field);
      List<String> stored = new ArrayList<>();
      List<String> expected = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        int kind = random.nextInt(4);
        stored.add(kind == 0 ? "plain" : value(kind == 1 ? 127 : seed, i));
        expected.add(kind == 0 ? "plain" : kind == 1 ? "failed" : "{\"" + field + "\":" + i + "}");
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
    String avro =
        "{'type':'record','name':'R','fields':[{'name':'%s','type':'int'}]}".formatted(field);
    schemas.committed = TestSchemas.with(schemas.committed, id, avro);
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
