package io.ottla.service.admin.schema;

import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.admin.schema.SchemaPlanner.Plan;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.MetadataCodec;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.SchemaValidation;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.schema.Compatibility;
import io.ottla.state.schema.SchemaDefinition;
import io.ottla.state.schema.SchemaDefinition.Reference;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.state.schema.SubjectVersion;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Applies the planner's changes to a metadata state machine, also late and repeatedly. */
class SchemaPlannerTest {
  private static final UUID TOPIC_ID = new UUID(1, 1);

  private final MetadataStateMachine metadata = new MetadataStateMachine(_ -> {});

  @BeforeEach
  void initialize() throws IOException {
    var brokers = List.of(new ClusterIdentity.BrokerIdentity(1, "", 0, 0));
    var id = new UUID(0, 1);
    apply(
        new MetadataCommand.InitializeCluster(
            new ClusterIdentity(
                id,
                0,
                "c1",
                "c1",
                1,
                1,
                id,
                brokers,
                0,
                false,
                List.of(),
                Optional.empty(),
                Precedence.FIRST)));
    apply(new MetadataCommand.CreateTopic(TOPIC_ID, "t", 1, TopicConfig.defaults(1)));
  }

  @Test
  void formatsAndIdsMatchGoldenFile() throws IOException {
    Golden golden = Golden.named("schema-registry-metadata");
    var referrer =
        new SchemaDefinition(
            "AVRO", "[\"E\"]", List.of(new Reference("E", "a", 1)), Optional.of("{\"a\":1}"));

    golden.add("a version", MetadataCodec.encode(commit(register("a", "AB"))));
    golden.add("a reference", MetadataCodec.encode(commit(registerAs("operator", "b", referrer))));
    golden.add("a deletion", MetadataCodec.encode(commit(planner().deleteSubject("b", false))));
    golden.add("settings", MetadataCodec.encode(setLevel(Compatibility.FULL)));
    golden.add("the state in a checkpoint", metadata.capture().state());

    golden.verify();
  }

  /** An enum can read another one if it has all of its symbols. The history is AB, then BC. */
  @ParameterizedTest
  @CsvSource({
    "NONE, ABC BCD B C CB D",
    "BACKWARD, ABC BCD CB",
    "BACKWARD_TRANSITIVE, ABC",
    "FORWARD, B C CB",
    "FORWARD_TRANSITIVE, B",
    "FULL, CB",
    "FULL_TRANSITIVE, ''"
  })
  void levelSelectsDirectionsAndVersions(Compatibility level, String expected) throws IOException {
    commit(importAs("s", "AB", 1, 1));
    commit(importAs("s", "BC", 2, 2));
    setLevel(level);

    List<String> accepted =
        Stream.of("ABC", "BCD", "B", "C", "CB", "D")
            .filter(
                symbols -> ServiceResult.of(() -> register("s", symbols)).toOptional().isPresent())
            .toList();

    assertThat(String.join(" ", accepted)).isEqualTo(expected);
  }

  @Test
  void suggestedCommandQuotesTheSubject() throws IOException {
    commit(register("it's $a", "A"));

    assertThat(errorOf(() -> register("it's $a", "B")).detail())
        .contains("ottla schema compatibility 'it'\\''s $a' --set");
  }

  @Test
  void onlyRegistrationsInOneSubjectConflict() throws IOException {
    var first = commandOf(register("s", "A"));
    var rival = commandOf(register("s", "B"));
    var unrelated = commandOf(register("other", "B"));

    assertThat(succeeds(first)).isTrue();
    assertThat(succeeds(rival)).isFalse();
    assertThat(succeeds(unrelated)).isTrue();
    assertRejected(() -> register("s", "B"), ErrorCode.INCOMPATIBLE_SCHEMA);
  }

  @Test
  void idDependsNeitherOnLayoutNorOnOwnerNorOnOrder() throws IOException {
    var first = registerAs("produce:first", "first-value", withComment(enumOf("A")));
    var concurrent = registerAs("produce:second", "second-value", enumOf("A"));
    MetadataCommand late = commandOf(concurrent);
    commit(first);

    assertThat(idOf(registerAs("produce:third", "third-value", enumOf("A"))))
        .isEqualTo(idOf(first))
        .isEqualTo(idOf(concurrent));
    assertThat(succeeds(late)).isTrue();
  }

  @Test
  void collisionTakesTheNextIdAndAnImportedIdIsReused() throws IOException {
    int derived = idOf(register("s", "A"));

    commit(importAs("other", "B", derived, 1));

    assertThat(idOf(register("s", "A"))).isEqualTo(derived + 1);
    assertThat(idOf(register("s", "B"))).isEqualTo(derived);
  }

  @Test
  void producerCannotChangeWhatATopicAcceptsEvenInARace() throws IOException {
    commit(register("t-value", "A"));
    var wider = new Registration("t-value", enumOf("AB"), OptionalInt.empty(), OptionalInt.empty());
    var lateRegistration = commandOf(planner("produce:t").register(wider));
    var lateDeletion = commandOf(planner().deleteSubject("t-value", false));

    validate(SchemaValidation.FRAMED);

    assertThat(succeeds(lateRegistration)).isFalse();
    assertThat(succeeds(lateDeletion)).isFalse();
    assertRejected(() -> planner("produce:t").register(wider), ErrorCode.FORBIDDEN);
    assertRejected(() -> planner().deleteSubject("t-value", false), ErrorCode.SCHEMA_IN_USE);
    commit(planner("register:t-*").register(wider));
    commit(planner().deleteVersion("t-value", OptionalInt.empty(), false));
  }

  @Test
  void topicCannotBeginToValidateAfterItsSubjectBecameUnsuitable() throws IOException {
    commit(register("t-value", "A"));
    validate(SchemaValidation.PLAIN);
    commit(planner().deleteSubject("t-value", false));
    validate(SchemaValidation.FRAMED);
    TopicConfig config = TopicConfig.defaults(1).withSchemaValidation(SchemaValidation.FRAMED);

    assertThat(metadata.view().validationOfSubject("t-value")).isEqualTo(SchemaValidation.OFF);
    assertThat(apply(new MetadataCommand.CreateTopic(new UUID(2, 2), "u", 1, config)))
        .isEqualTo(new MetadataResult.SubjectUnsuitable("u-value"));
  }

  @Test
  void changeThatWasPlannedBeforeARollbackConflicts() throws IOException {
    commit(register("s", "A"));
    var command = (MetadataCommand.ChangeSchemas) commandOf(register("s", "AB"));

    assertThat(SchemaRegistry.EMPTY.apply(command.baseRevision(), command.change())).isEmpty();
  }

  @Test
  void idResolvesToAVersionWithLiveReferences() throws IOException {
    for (String team : List.of("old", "new")) {
      commit(register(team, "A"));
      var referrer =
          new SchemaDefinition(
              "AVRO", "[\"E\"]", List.of(new Reference("E", team, 1)), Optional.empty());
      commit(registerAs("operator", team + "-value", referrer));
    }
    commit(planner().deleteSubject("old-value", false));
    commit(planner().deleteSubject("old", false));

    SchemaRegistry registry = metadata.view().schemas();
    SubjectVersion live = registry.subject("new-value").latest().orElseThrow();
    assertThat(registry.versionsOf(live.schemaId())).hasSize(2);
    assertThat(SchemaQueries.schema(registry, live.schemaId())).isEqualTo(live.schema());
  }

  @Test
  void descriptorMayNotExpandFarBeyondItsUsage() {
    var file =
        DescriptorProtos.FileDescriptorProto.newBuilder().setName("f").setPackage("p".repeat(200));
    var message = file.addMessageTypeBuilder().setName("M");
    for (int number = 1; number <= 50; number++) {
      message.addFieldBuilder().setName("f" + number).setNumber(number).setTypeName("M");
    }
    String descriptor = Base64.getEncoder().encodeToString(file.build().toByteArray());
    var definition = new SchemaDefinition("PROTOBUF", descriptor, List.of(), Optional.empty());

    assertThat(errorOf(() -> registerAs("operator", "s", definition)).detail())
        .contains("much larger than its descriptor");
  }

  @Test
  void latestVersionOfAPlainTopicRemainsAJsonSchema() throws IOException {
    setLevel(Compatibility.NONE);
    commit(register("t-value", "A"));
    commit(
        registerAs(
            "operator",
            "t-value",
            new SchemaDefinition("JSON", "{}", List.of(), Optional.empty())));
    validate(SchemaValidation.PLAIN);

    assertRejected(() -> register("t-value", "B"), ErrorCode.INVALID_SCHEMA);
    assertRejected(
        () -> planner().deleteVersion("t-value", OptionalInt.of(2), false),
        ErrorCode.SCHEMA_IN_USE);
    commit(register("t-key", "B"));
  }

  @Test
  void ownerAtItsLimitLeavesSpaceForOthers() throws IOException {
    apply(new MetadataCommand.SetLimits(StateLimits.UNLIMITED.with(StateKind.SCHEMAS, 40_000)));
    for (int i = 0; i < 30; i++) {
      apply(commandOf(register("s" + i, "A")));
    }

    assertThat(apply(commandOf(register("next", "A"))))
        .isInstanceOf(MetadataResult.OverLimit.class);
    commit(
        planner("produce:t")
            .register(
                new Registration(
                    "t-value", enumOf("A"), OptionalInt.empty(), OptionalInt.empty())));
    for (String subject : List.of("s0", "s1")) {
      commit(planner().deleteSubject(subject, false));
      commit(planner().deleteSubject(subject, true));
    }
    commit(register("next", "A"));
  }

  /** A late command may succeed only if its request is still valid, so the history is serial. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  @Tag("merge")
  void lateAndRepeatedCommandsKeepTheInvariants(int seed) throws IOException {
    record Pending(Supplier<Plan<?>> request, MetadataCommand command) {}

    Random random = new Random(seed);
    List<Pending> pending = new ArrayList<>();
    for (int step = 0; step < 600; step++) {
      var request = randomRequest(random);
      if (!isChange(request)) {
        continue;
      }
      pending.addFirst(new Pending(request, commandOf(request.get())));
      Pending next = pending.get(random.nextInt(Math.min(3, pending.size())));
      boolean isStillValid = isChange(next.request());

      if (succeeds(next.command())) {
        assertThat(isStillValid).as("%s", next.command()).isTrue();
        assertInvariants();
      }
    }
    assertThat(metadata.view().schemas().revision()).isGreaterThan(30);
  }

  private Supplier<Plan<?>> randomRequest(Random random) {
    String subject = "s" + random.nextInt(3);
    String symbols = List.of("A", "B", "AB", "ABC").get(random.nextInt(4));
    int number = 1 + random.nextInt(2);
    int id = random.nextInt(3);
    boolean flag = random.nextBoolean();
    var referrer =
        new SchemaDefinition(
            "AVRO", "[\"E\"]", List.of(new Reference("E", "s" + id, number)), Optional.empty());
    Compatibility level = flag ? Compatibility.NONE : Compatibility.BACKWARD;
    return switch (random.nextInt(7)) {
      case 0 -> () -> register(subject, symbols);
      case 1 -> () -> importAs(subject, symbols, id, number);
      case 2, 3 -> () -> registerAs("operator", subject, referrer);
      case 4 -> () -> planner().deleteVersion(subject, OptionalInt.of(number), flag);
      case 5 -> () -> planner().deleteSubject(subject, flag);
      default -> () -> planner().configure(subject, own -> own.with(level));
    };
  }

  private void assertInvariants() throws IOException {
    SchemaRegistry registry = metadata.view().schemas();
    SchemaRegistry restored = MetadataCodec.decodeView(metadata.capture().state()).schemas();
    assertThat(restored.snapshot()).isEqualTo(registry.snapshot());
    assertThat(restored.usageByHolder()).isEqualTo(registry.usageByHolder());
    for (SubjectVersion version : registry.versions().toList()) {
      assertThat(registry.versionsOf(version.schemaId()))
          .containsExactlyElementsOf(restored.versionsOf(version.schemaId()))
          .allMatch(other -> other.schema().fingerprint().equals(version.schema().fingerprint()));
      for (Reference reference : version.schema().definition().references()) {
        assertThat(registry.resolve(reference))
            .get()
            .matches(target -> version.deleted() || !target.deleted());
      }
    }
  }

  private SchemaPlanner planner() {
    return planner("operator");
  }

  private SchemaPlanner planner(String permissions) {
    return new SchemaPlanner(
        metadata.view(), Permissions.parse(permissions).assignedTo(Owner.of("token", permissions)));
  }

  private Plan<SchemaPlanner.Registered> register(String subject, String symbols) {
    return registerAs("operator", subject, enumOf(symbols));
  }

  private Plan<SchemaPlanner.Registered> registerAs(
      String permissions, String subject, SchemaDefinition definition) {
    return planner(permissions)
        .register(new Registration(subject, definition, OptionalInt.empty(), OptionalInt.empty()));
  }

  /** Avro's Java library accepts comments, but those of other languages do not. */
  private static SchemaDefinition withComment(SchemaDefinition avro) {
    return new SchemaDefinition("AVRO", "/* mine */" + avro.text(), List.of(), Optional.empty());
  }

  private Plan<SchemaPlanner.Registered> importAs(
      String subject, String symbols, int id, int version) {
    return planner()
        .register(
            new Registration(subject, enumOf(symbols), OptionalInt.of(id), OptionalInt.of(version)),
            true);
  }

  private MetadataCommand setLevel(Compatibility level) throws IOException {
    return commit(planner().configure(SchemaRegistry.DEFAULTS, own -> own.with(level)));
  }

  private void validate(SchemaValidation validation) throws IOException {
    apply(
        new MetadataCommand.AlterTopic(
            TOPIC_ID, TopicConfig.defaults(1).withSchemaValidation(validation), 1));
  }

  private static SchemaDefinition enumOf(String letters) {
    String symbols = letters.chars().mapToObj("\"%c\""::formatted).collect(Collectors.joining(","));
    return new SchemaDefinition(
        "AVRO",
        "{\"type\":\"enum\",\"name\":\"E\",\"symbols\":[" + symbols + "]}",
        List.of(),
        Optional.empty());
  }

  private static int idOf(Plan<SchemaPlanner.Registered> plan) {
    return plan.result().id();
  }

  private static boolean isChange(Supplier<Plan<?>> request) {
    return ServiceResult.of(request::get).toOptional().flatMap(Plan::change).isPresent();
  }

  private static void assertRejected(Executable request, ErrorCode code) {
    assertThat(errorOf(request).code()).isEqualTo(code);
  }

  private MetadataCommand commandOf(Plan<?> plan) {
    assertThat(plan.change()).as("%s", plan).isPresent();
    return MetadataCommand.ChangeSchemas.basedOn(metadata.view(), plan.change().orElseThrow());
  }

  private MetadataCommand commit(Plan<?> plan) throws IOException {
    MetadataCommand command = commandOf(plan);
    assertThat(succeeds(command)).isTrue();
    return command;
  }

  private boolean succeeds(MetadataCommand command) throws IOException {
    return apply(command).equals(new MetadataResult.SchemasChanged(true));
  }

  private MetadataResult apply(MetadataCommand command) throws IOException {
    return metadata.apply(
        TestEntries.of(
            metadata.view().appliedIndex() + 1, 1, 1_000, MetadataCodec.encode(command)));
  }
}
