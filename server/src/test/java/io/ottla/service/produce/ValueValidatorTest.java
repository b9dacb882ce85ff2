package io.ottla.service.produce;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.CompiledSchemas;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TestSchemas;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.cluster.append.Event;
import io.ottla.content.schema.ParsedSchema;
import io.ottla.content.schema.QuickValidation;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Owner;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.SchemaValidation;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.KafkaBatches;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import java.lang.ref.WeakReference;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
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
                localView = isPartitioned ? localView : leader.view();
                yield !isPartitioned;
              }
              default -> method.invoke(leader, arguments);
            };
    var node =
        (ServingCluster)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ServingCluster.class}, lagging);
    validator =
        new ValueValidator(
            new TopicRef(node, localView.topic(topicId).orElseThrow()),
            Owner.ANONYMOUS,
            rejections);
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

    Event encoded = validator.prepare(event("\"a\"")).toOptional().orElseThrow();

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
  void openUploadFollowsAChangedSetting() {
    assertThat(validator.prepare(event("1")).toOptional().orElseThrow().encodedHeapBytes())
        .isPositive();

    leader.applyCommand(new MetadataCommand.AlterTopic(topicId, TopicConfig.defaults(1), 1));
    localView = leader.view();

    assertThat(validator.prepare(event("1")).toOptional()).contains(event("1"));
  }

  @Test
  @Tag("slow")
  void openUploadDoesNotRetainAnEvictedSchema() {
    register(2, "{'type':'enum','name':'Evicted','symbols':['A']}");
    assertThat(validator.prepare(event("\"A\"")).toOptional()).isPresent();

    WeakReference<ParsedSchema> parsed = TestSchemas.evict(localView.schemas(), 2);

    await()
        .until(
            () -> {
              System.gc();
              return parsed.refersTo(null);
            });
    assertThat(validator.prepare(event("\"A\"")).toOptional()).isPresent();
  }

  @Test
  void valueWithAnExpensivePatternIsValidatedAgainWithAPermit() {
    leader.applyCommand(
        MetadataCommand.ChangeSchemas.basedOn(
            leader.view(),
            TestSchemas.addVersion(2, "JSON", "{'anyOf':[{'pattern':'^a{900}$'}]}")));
    String valid = '"' + "a".repeat(900) + '"';
    var registry = leader.view().schemas();
    ParsedSchema schema =
        CompiledSchemas.get(registry, registry.schema(2).orElseThrow()).toOptional().orElseThrow();

    assertThatThrownBy(() -> QuickValidation.attempt(() -> schema.fromJson(UTF_8.encode(valid))))
        .isInstanceOf(QuickValidation.AbandonedException.class);
    assertThat(validator.prepare(event(valid)).toOptional()).isPresent();
    assertThat(errorOf(validator.prepare(event(valid.replace('a', 'b')))).code())
        .isEqualTo(ErrorCode.SCHEMA_VIOLATION);
  }

  @Test
  void encodedValuesNeedRequestMemory() {
    Event large = event("{}").withEncodedValue(ByteBuffer.allocate(1 << 20));
    var scarce = new EncodingBudget(new MemoryReservation(new MemoryPool(3 << 19)));
    var ample = new EncodingBudget(MemoryReservation.unbounded());

    assertThat(scarce.reserve(large).toOptional()).isPresent();
    assertThat(errorOf(scarce.reserve(large)).code()).isEqualTo(ErrorCode.OVERLOADED);
    for (int i = 0; i < 31; i++) {
      assertThat(ample.reserve(large).toOptional()).isPresent();
    }
    assertThat(errorOf(ample.reserve(large)).code()).isEqualTo(ErrorCode.BATCH_TOO_LARGE);
  }

  private void register(int id, String avro) {
    leader.applyCommand(
        MetadataCommand.ChangeSchemas.basedOn(leader.view(), TestSchemas.addVersion(id, avro)));
  }

  private ServiceResult<?> validate(String... values) throws CorruptBatchException {
    return validator.validate(RecordBatch.wrap(KafkaBatches.batch(1, 0, 0, values)));
  }

  private static Event event(String json) {
    return new Event(null, null, UTF_8.encode(json), List.of(), Event.NO_TIMESTAMP);
  }

  private static ServiceError errorOf(ServiceResult<?> result) {
    return ((ServiceResult.Rejected<?>) result).error();
  }
}
