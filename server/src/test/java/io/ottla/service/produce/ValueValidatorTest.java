package io.ottla.service.produce;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.CompiledSchemas;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TestSchemas;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.cluster.serving.append.Event;
import io.ottla.content.schema.ParsedSchema;
import io.ottla.content.schema.QuickValidation;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.KafkaBatches;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.SchemaValidation;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.schema.SchemaChange;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import java.lang.ref.WeakReference;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests validation on a node that learns of metadata changes only through a read barrier. */
class ValueValidatorTest {
  private static final TopicConfig FRAMED =
      TopicConfig.defaults(1).withSchemaValidation(SchemaValidation.FRAMED);

  private final ScriptedCluster leader = new ScriptedCluster();
  private final SchemaRejections rejections = new SchemaRejections();
  private ClusterView localView;
  private boolean isPartitioned;
  private UUID topicId;
  private TopicRef topic;
  private int barrierCount;
  private ValueValidator validator;

  @BeforeEach
  void createTopic() {
    register(1, "'int'");
    topicId = leader.createTopic("t", 1, FRAMED);
    localView = leader.view();
    InvocationHandler lagging =
        (_, method, arguments) ->
            switch (method.getName()) {
              case "view" -> localView;
              case "awaitCurrentView" -> {
                barrierCount++;
                localView = isPartitioned ? localView : leader.view();
                yield !isPartitioned;
              }
              default -> method.invoke(leader, arguments);
            };
    var node =
        (ServingCluster)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ServingCluster.class}, lagging);
    topic = new TopicRef(node, localView.topic(topicId).orElseThrow());
    beginRequest(new SchemaBudget());
  }

  @AfterEach
  void close() throws Exception {
    leader.close();
  }

  @Test
  void unknownIdIsRetriableUntilTheMetadataIsConfirmed() throws Exception {
    register(2, "'long'");
    isPartitioned = true;

    assertThat(validate("\0\0\0\0\1\2").toOptional()).isPresent();
    assertThat(errorOf(validate("\0\0\0\0\2\2")).code().retriable()).isTrue();
    isPartitioned = false;
    assertThat(validate("\0\0\0\0\2\2").toOptional()).isPresent();
    assertThat(rejections.onThisNode(topicId).count()).isZero();
  }

  @Test
  void jsonIsNotRejectedByAnOutdatedVersion() {
    register(2, "['int','string']");

    Event encoded = prepare(event("\"a\"")).toOptional().orElseThrow();

    assertThat(encoded.value()).isEqualTo(UTF_8.encode("\0\0\0\0\2\2\2a"));
  }

  @Test
  void batchIsRejectedAtItsFirstInvalidValue() throws Exception {
    for (String invalid : List.of("1", "", "\0\0\0\0\0\2", "\0\0\0\0\7\2", "\0\0\0\0\1")) {
      ServiceError error = errorOf(validate("\0\0\0\0\1\2", invalid, invalid));

      assertThat(error.code()).isEqualTo(ErrorCode.SCHEMA_VIOLATION);
      assertThat(error.attributes()).contains(new ErrorDetail.Index(1));
    }
    assertThat(rejections.onThisNode(topicId).count()).isEqualTo(5);
  }

  @Test
  void batchIsRejectedAtItsFirstInvalidKey() throws Exception {
    var version = (SchemaChange.AddVersion) TestSchemas.addVersion(2, "'boolean'");
    var keyVersion = new SchemaChange.AddVersion("t-key", 1, version.schema(), version.owner());
    leader.applyCommand(MetadataCommand.ChangeSchemas.basedOn(leader.view(), keyVersion));
    localView = leader.view();

    for (String invalid : List.of("text", "\0\0\0\0\2\7", "\0\0\0\0\1\2")) {
      var batch = new RecordBatchBuilder(Compression.NONE);
      batch.append(0, null, null, List.of());
      batch.append(0, UTF_8.encode("\0\0\0\0\2\1"), UTF_8.encode("\0\0\0\0\1\2"), List.of());
      batch.append(0, UTF_8.encode(invalid), null, List.of());
      batch.append(0, null, UTF_8.encode("text"), List.of());

      ServiceError error =
          errorOf(ServiceResult.of(() -> validator.validate(RecordBatch.wrap(batch.build()))));

      assertThat(error.detail()).contains("key");
      assertThat(error.attributes()).contains(new ErrorDetail.Index(2));
    }
  }

  @Test
  void requestFollowsAChangedSetting() {
    assertThat(prepare(event("1")).toOptional().orElseThrow().encodedHeapBytes()).isPositive();

    leader.applyCommand(new MetadataCommand.AlterTopic(topicId, TopicConfig.defaults(1), 1));
    localView = leader.view();

    assertThat(prepare(event("1")).toOptional()).contains(event("1"));
  }

  @Test
  @Tag("soak")
  void requestDoesNotRetainAnEvictedSchema() {
    register(2, "{'type':'enum','name':'Evicted','symbols':['A']}");
    assertThat(prepare(event("\"A\"")).toOptional()).isPresent();

    WeakReference<ParsedSchema> parsed = TestSchemas.evict(localView.schemas(), 2);

    await()
        .until(() -> {
          System.gc();
          return parsed.refersTo(null);
        });
    assertThat(prepare(event("\"A\"")).toOptional()).isPresent();
  }

  @Test
  void valueWithAnExpensivePatternIsValidatedAgainWithAPermit() {
    leader.applyCommand(
        MetadataCommand.ChangeSchemas.basedOn(
            leader.view(),
            TestSchemas.addVersion(2, "JSON", "{'anyOf':[{'pattern':'^a{900}$'}]}")));
    String valid = '"' + "a".repeat(900) + '"';
    var registry = leader.view().schemas();
    ParsedSchema schema = CompiledSchemas.get(registry, registry.schema(2).orElseThrow());

    assertThatThrownBy(() -> QuickValidation.attempt(() -> schema.fromJson(UTF_8.encode(valid))))
        .isInstanceOf(QuickValidation.AbandonedException.class);
    assertThat(prepare(event(valid)).toOptional()).isPresent();
    assertThat(errorOf(prepare(event(valid.replace('a', 'b')))).code())
        .isEqualTo(ErrorCode.SCHEMA_VIOLATION);
  }

  @Test
  void encodedValuesNeedRequestMemory() {
    Event large = event("{}").withEncodedValue(ByteBuffer.allocate(1 << 20));
    var pool = new MemoryPool(3 << 19);
    var scarce = new EncodingBudget(new MemoryReservation(pool));
    var concurrent = new EncodingBudget(new MemoryReservation(pool));
    var ample = new EncodingBudget(MemoryReservation.unbounded());

    scarce.reserveBeyond(0, large);
    assertThat(errorOf(ServiceResult.of(() -> concurrent.reserveBeyond(0, large))).code())
        .isEqualTo(ErrorCode.OVERLOADED);
    for (int i = 0; i < 31; i++) {
      ample.reserveBeyond(0, large);
    }
    assertThat(errorOf(ServiceResult.of(() -> ample.reserveBeyond(0, large))).code())
        .isEqualTo(ErrorCode.BATCH_TOO_LARGE);
  }

  @Test
  void requestThatAloneExceedsThePoolIsNotRetriable() {
    Event event = event("{}").withEncodedValue(ByteBuffer.allocate(2000));
    var pool = new MemoryPool(10_000);
    var memory = new MemoryReservation(pool);
    assertThat(pool.tryReserve(5000)).isTrue();
    memory.setBodyBytes(5000);
    assertThat(memory.tryReserve(4000)).isTrue();

    assertThat(
            errorOf(ServiceResult.of(() -> new EncodingBudget(memory).reserveBeyond(0, event)))
                .code())
        .isEqualTo(ErrorCode.BATCH_TOO_LARGE);
  }

  @Test
  void eventsKeepTheirOrderAndOnlyTheFirstViolationCounts() {
    registerEnums("Ordered");
    for (int seed = 0; seed < 200; seed++) {
      var random = new Random(seed);
      // Schemas 10 and 11 do not exist.
      int[] ids = random.ints(random.nextInt(20), 2, 12).toArray();
      List<Event> events =
          IntStream.of(ids)
              .mapToObj(
                  id -> event("\"A\"").withEncoding(Event.Encoding.of(Event.NO_SCHEMA, id, false)))
              .toList();
      List<ByteBuffer> expected =
          IntStream.of(ids)
              .takeWhile(id -> id < 10)
              .mapToObj(id -> UTF_8.encode(enumValue(id)))
              .toList();
      int violations = expected.size() < ids.length ? 1 : 0;
      long earlierRejections = rejections.onThisNode(topicId).count();
      barrierCount = 0;

      ValidPrefix<Event> valid = prepareAll(events);

      assertThat(valid.events()).as("seed %s", seed).map(Event::value).isEqualTo(expected);
      assertThat(valid.error().stream()).hasSize(violations);
      assertThat(barrierCount).isEqualTo(violations);
      assertThat(rejections.onThisNode(topicId).count()).isEqualTo(earlierRejections + violations);
    }
  }

  @Test
  @Tag("merge")
  void violationIsFoundBeyondTheRecordsThatAreSortedAtOnce() throws Exception {
    String[] values = new String[270_000];
    Arrays.fill(values, "\0\0\0\0\1\2");
    values[265_000] = "\0\0\0\0\7\2";
    values[266_000] = "\0\0\0\0\1";

    assertThat(errorOf(validate(values)).attributes()).contains(new ErrorDetail.Index(265_000));
  }

  @Test
  void distinctSchemasAreLimitedPerBatch() throws Exception {
    registerEnums("Distinct");
    beginRequest(new SchemaBudget(1, Long.MAX_VALUE));

    assertThat(errorOf(validate(enumValue(2), enumValue(3))).code())
        .isEqualTo(ErrorCode.BATCH_TOO_LARGE);
    assertThat(validate(enumValue(3), enumValue(3)).toOptional()).isPresent();
  }

  @Test
  @Tag("merge")
  void schemaCountsAgainInEachSortedPartOfABatch() throws Exception {
    String[] values = new String[270_000];
    Arrays.fill(values, "\0\0\0\0\1\2");
    beginRequest(new SchemaBudget(1, Long.MAX_VALUE));

    assertThat(errorOf(validate(values)).code()).isEqualTo(ErrorCode.BATCH_TOO_LARGE);
  }

  @Test
  void schemaCountsOnceForEachOfItsIds() throws Exception {
    register(2, "'int'");
    localView = leader.view();
    beginRequest(new SchemaBudget(1, Long.MAX_VALUE));

    assertThat(errorOf(validate("\0\0\0\0\1\2", "\0\0\0\0\2\2")).code())
        .isEqualTo(ErrorCode.BATCH_TOO_LARGE);
  }

  @Test
  void batchAfterTooManyParsesSucceedsInTheNextRequest() throws Exception {
    registerEnums("Deferred");
    beginRequest(new SchemaBudget(Long.MAX_VALUE, 1));

    assertThat(validate(enumValue(2)).toOptional()).isPresent();
    assertThat(errorOf(validate(enumValue(3))).code().retriable()).isTrue();
    beginRequest(new SchemaBudget(Long.MAX_VALUE, 1));
    assertThat(validate(enumValue(3)).toOptional()).isPresent();
    assertThat(rejections.onThisNode(topicId).count()).isZero();
  }

  /** Registers the schemas 2 to 9. */
  private void registerEnums(String name) {
    for (int id = 2; id < 10; id++) {
      register(id, "{'type':'enum','name':'%s%s','symbols':['A']}".formatted(name, id));
    }
    localView = leader.view();
  }

  private static String enumValue(int schemaId) {
    return "\0\0\0\0" + (char) schemaId + "\0";
  }

  private void beginRequest(SchemaBudget budget) {
    validator = new ValueValidator(topic, Owner.ANONYMOUS, rejections, budget);
  }

  private ServiceResult<Event> prepare(Event event) {
    return ServiceResult.of(() -> prepareAll(List.of(event)).requireAll().getFirst());
  }

  private ValidPrefix<Event> prepareAll(List<Event> events) {
    return ValueValidator.prepare(
        events, _ -> validator, new EncodingBudget(MemoryReservation.unbounded()));
  }

  private void register(int id, String avro) {
    leader.applyCommand(
        MetadataCommand.ChangeSchemas.basedOn(leader.view(), TestSchemas.addVersion(id, avro)));
  }

  private ServiceResult<?> validate(String... values) throws CorruptBatchException {
    return ServiceResult.of(
        () -> validator.validate(RecordBatch.wrap(KafkaBatches.batch(1, 0, 0, values))));
  }

  private static Event event(String json) {
    return new Event(null, null, UTF_8.encode(json), List.of(), Event.NO_TIMESTAMP);
  }

  private static ServiceError errorOf(ServiceResult<?> result) {
    return ((ServiceResult.Rejected<?>) result).error();
  }
}
