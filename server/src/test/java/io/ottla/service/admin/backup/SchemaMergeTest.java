package io.ottla.service.admin.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.RegistryMode;
import io.ottla.state.schema.SchemaChange;
import io.ottla.state.schema.SchemaDefinition;
import io.ottla.state.schema.SchemaDefinition.Reference;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.state.schema.SubjectSettings;
import io.ottla.state.schema.SubjectVersion;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Merges registries without a server. */
class SchemaMergeTest {
  private static final List<String> SUBJECTS = List.of("live-value", "t-value", "common", "other");

  @Test
  void randomMergesKeepIdsAndReferencesAndCanBeResumed() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      SchemaRegistry source = randomCluster(random).schemas();
      ClusterView target =
          apply(
              randomCluster(random),
              new MetadataCommand.CreateTopic(
                  new UUID(3, 3), "live", 1, TopicConfig.defaults(-1), 1, Precedence.FIRST));
      var commands = mergeAll(source, target).commands();
      ClusterView interrupted = target;
      for (var command : commands.subList(0, random.nextInt(commands.size() + 1))) {
        interrupted = apply(interrupted, command);
      }

      SchemaRegistry merged = mergeAll(source, interrupted).result().schemas();

      for (SubjectVersion version : source.versions().toList()) {
        assertThat(merged.schema(version.schemaId())).as("seed=%s", seed).isPresent();
      }
      for (SubjectVersion version : merged.versions().toList()) {
        for (Reference reference : version.schema().definition().references()) {
          assertThat(merged.resolve(reference).map(SubjectVersion::schemaId))
              .as("seed=%s", seed)
              .hasValue(version.schemaId() / 10);
        }
      }
      for (SubjectVersion version : target.schemas().versions().toList()) {
        assertThat(
                merged
                    .subject(version.subject())
                    .version(version.number())
                    .map(SubjectVersion::schemaId))
            .as("seed=%s", seed)
            .hasValue(version.schemaId());
      }
      assertThat(merged.subject("live-value").versions())
          .as("seed=%s", seed)
          .isEqualTo(target.schemas().subject("live-value").versions());
      assertThat(contents(mergeAll(source, emptyCluster()).result().schemas()))
          .as("seed=%s", seed)
          .isEqualTo(contents(source));
    }
  }

  @Test
  void deletedSubjectGetsItsVersionsBack() {
    ClusterView backup = add(emptyCluster(), "t-value", 1, "a", List.of());
    ClusterView deleted =
        change(backup, new SchemaChange.DeleteVersions("t-value", List.of(1), false));

    assertThat(contents(mergeAll(backup.schemas(), deleted).result().schemas()))
        .isEqualTo(contents(backup.schemas()));
  }

  @Test
  void reusedIdReadOnlyModeAndFullRegistryAreRejected() {
    SchemaRegistry source = add(emptyCluster(), "t-value", 1, "a", List.of()).schemas();
    var readOnly =
        new SchemaChange.ReplaceSettings(
            SchemaRegistry.DEFAULTS,
            SubjectSettings.INHERITED.withMode(Optional.of(RegistryMode.READONLY)));
    var noSpace = new MetadataCommand.SetLimits(StateLimits.UNLIMITED.with(StateKind.SCHEMAS, 1));

    assertThatThrownBy(() -> mergeAll(source, add(emptyCluster(), "other", 1, "b", List.of())))
        .hasMessageContaining("id 1 of subject t-value belongs to another schema in subject other");
    assertThatThrownBy(() -> mergeAll(source, change(emptyCluster(), readOnly)))
        .hasMessageContaining("READONLY");
    assertThatThrownBy(() -> mergeAll(source, apply(emptyCluster(), noSpace)))
        .hasMessageContaining(StateKind.SCHEMAS.remedy());
  }

  private static SchemaMerge mergeAll(SchemaRegistry source, ClusterView target) {
    SchemaMerge merge = new SchemaMerge(source, target);
    merge.addAll();
    for (SubjectVersion version : source.versions().toList()) {
      merge.addSchema(version.schemaId());
    }
    return merge;
  }

  private static List<?> contents(SchemaRegistry registry) {
    return registry
        .versions()
        .map(version ->
            List.of(version.subject(), version.number(), version.schema(), version.deleted()))
        .toList();
  }

  /** Ids derive from content: without its last digit, an id is that of the referenced schema. */
  private static ClusterView randomCluster(Random random) {
    ClusterView view = emptyCluster();
    for (int steps = random.nextInt(9); steps > 0; steps--) {
      String subject = SUBJECTS.get(random.nextInt(SUBJECTS.size()));
      Optional<SubjectVersion> used =
          view.schemas().subject(SUBJECTS.get(random.nextInt(SUBJECTS.size()))).latest();
      int id = 10 * used.map(SubjectVersion::schemaId).orElse(0) + random.nextInt(1, 3);
      view =
          add(
              view,
              subject,
              id,
              "f" + id,
              used.map(version -> new Reference("r", version.subject(), version.number())).stream()
                  .toList());
      view =
          change(
              view, new SchemaChange.DeleteVersions(subject, List.of(random.nextInt(1, 5)), false));
    }
    return view;
  }

  private static ClusterView add(
      ClusterView view, String subject, int id, String fingerprint, List<Reference> references) {
    var schema =
        new RegisteredSchema(
            id, fingerprint, new SchemaDefinition("JSON", "{}", references, Optional.empty()));
    int number = view.schemas().subject(subject).versions().size() + 1;
    return change(view, new SchemaChange.AddVersion(subject, number, schema, Owner.ANONYMOUS));
  }

  private static ClusterView emptyCluster() {
    var brokers = List.of(new ClusterIdentity.BrokerIdentity(1, "host", 1, 0));
    var identity =
        new ClusterIdentity(
            new UUID(1, 1),
            0,
            "c",
            "c",
            1,
            -1,
            new UUID(2, 2),
            brokers,
            0,
            false,
            List.of(),
            Optional.empty(),
            Precedence.FIRST);
    return apply(ClusterView.empty(), new MetadataCommand.InitializeCluster(identity));
  }

  private static ClusterView change(ClusterView view, SchemaChange change) {
    return apply(view, MetadataCommand.ChangeSchemas.basedOn(view, change));
  }

  private static ClusterView apply(ClusterView view, MetadataCommand command) {
    return MetadataStateMachine.simulate(view, command).view();
  }
}
