package io.ottla.service.admin.backup;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand.ChangeSchemas;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.RegistryMode;
import io.ottla.state.schema.SchemaChange;
import io.ottla.state.schema.SchemaDefinition;
import io.ottla.state.schema.SchemaDefinition.Reference;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.state.schema.Subject;
import io.ottla.state.schema.SubjectSettings;
import io.ottla.state.schema.SubjectVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Plans the changes that add schemas of a backup to the registry of a cluster. Like an import, it
 * keeps ids and does not check compatibility. Performs no I/O. Not thread-safe.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>Each added id resolves to the same schema as in the backup.
 *   <li>A subject is left unchanged if it belongs to an existing topic, or has another schema under
 *       one of the backup's version numbers. A schema that is needed from it gets a subject of its
 *       own.
 *   <li>After any prefix of the changes has been applied, a new plan completes the merge.
 * </ul>
 */
final class SchemaMerge {
  private static final String FALLBACK_SUBJECT_PREFIX = "restored-schema-";

  private final SchemaRegistry source;
  private final List<ChangeSchemas> commands = new ArrayList<>();
  private ClusterView target;

  SchemaMerge(SchemaRegistry source, ClusterView target) {
    this.source = source;
    this.target = target;
  }

  /** Returns the planned commands. Each is valid only at exactly its base revision. */
  List<ChangeSchemas> commands() {
    return List.copyOf(commands);
  }

  /** Returns the cluster's metadata as it would be after the commands. */
  ClusterView result() {
    return target;
  }

  /** Adds all subjects, and gives an empty registry the default settings too. */
  void addAll() {
    if (target.schemas().isEmpty()) {
      copySettings(SchemaRegistry.DEFAULTS, SchemaRegistry.DEFAULTS);
    }
    for (String subject : source.subjectNames()) {
      addSubject(subject, subject);
    }
  }

  /** Adds the versions and settings of a subject, unless {@code newName} must stay unchanged. */
  void addSubject(String name, String newName) {
    if (canMerge(name, newName)) {
      copySettings(name, newName);
      for (SubjectVersion version : source.subject(name).versions()) {
        copyVersion(version, newName);
      }
    }
  }

  /** Makes an id of the backup's registry resolve. */
  void addSchema(int id) {
    SubjectVersion oldest = source.versionsOf(id).iterator().next();
    requireNoOtherSchema(oldest);
    if (target.schemas().schema(id).isEmpty()) {
      var _ = findOrCopy(oldest);
    }
  }

  private boolean canMerge(String name, String newName) {
    Subject existing = target.schemas().subject(newName);
    return target.topicOfSubject(newName).isEmpty()
        && source.subject(name).versions().stream().allMatch(version -> fits(version, existing));
  }

  private static boolean fits(SubjectVersion version, Subject subject) {
    return subject.version(version.number()).orElse(version).schemaId() == version.schemaId();
  }

  /** Returns a version of the target with the same schema, if possible in the same place. */
  private SubjectVersion findOrCopy(SubjectVersion version) {
    requireNoOtherSchema(version);
    String subject = version.subject();
    if (!canMerge(subject, subject)) {
      Optional<SubjectVersion> existing =
          target.schemas().versionsOf(version.schemaId()).stream()
              .filter(other -> version.deleted() || !other.deleted())
              .findFirst();
      if (existing.isPresent()) {
        return existing.get();
      }
      subject = FALLBACK_SUBJECT_PREFIX + version.schemaId();
    }
    copyVersion(version, subject);
    return target.schemas().subject(subject).version(version.number()).orElseThrow();
  }

  private void copyVersion(SubjectVersion version, String subject) {
    requireNoOtherSchema(version);
    Optional<SubjectVersion> existing = target.schemas().subject(subject).version(version.number());
    boolean isAdded = existing.isEmpty() || (existing.get().deleted() && !version.deleted());
    RegisteredSchema schema = isAdded ? withTargetReferences(version.schema()) : version.schema();
    // Checked after the references, because one of them may have taken the number.
    if (!fits(version, target.schemas().subject(subject))) {
      throw notAllowed(
          "version %s of subject %s has another schema".formatted(version.number(), subject));
    }
    if (isAdded) {
      apply(new SchemaChange.AddVersion(subject, version.number(), schema, version.owner()));
    }
    if (version.deleted() && existing.filter(SubjectVersion::deleted).isEmpty()) {
      var deletion = new SchemaChange.DeleteVersions(subject, List.of(version.number()), false);
      if (target.schemas().findBlockingReferrer(deletion).isEmpty()) {
        apply(deletion);
      }
    }
  }

  /** Adds the referenced schemas. Where they are does not affect the fingerprint. */
  private RegisteredSchema withTargetReferences(RegisteredSchema schema) {
    SchemaDefinition definition = schema.definition();
    List<Reference> references = new ArrayList<>();
    for (Reference reference : definition.references()) {
      SubjectVersion copy = findOrCopy(source.resolve(reference).orElseThrow());
      references.add(new Reference(reference.name(), copy.subject(), copy.number()));
    }
    return new RegisteredSchema(
        schema.id(),
        schema.fingerprint(),
        new SchemaDefinition(
            definition.type(), definition.text(), references, definition.metadata()));
  }

  /** Omits the mode, because {@code READONLY} would prevent the rest of the merge. */
  private void copySettings(String name, String newName) {
    SubjectSettings existing = target.schemas().ownSettings(newName);
    SubjectSettings merged = existing.orElse(source.ownSettings(name).withMode(Optional.empty()));
    if (!merged.equals(existing)) {
      apply(new SchemaChange.ReplaceSettings(newName, merged));
    }
  }

  private void requireNoOtherSchema(SubjectVersion version) {
    for (SubjectVersion other : target.schemas().versionsOf(version.schemaId())) {
      if (!other.schema().fingerprint().equals(version.schema().fingerprint())) {
        throw notAllowed(
            "id %s of subject %s belongs to another schema in subject %s; restore into another cluster"
                .formatted(version.schemaId(), version.subject(), other.subject()));
      }
    }
  }

  private void apply(SchemaChange change) {
    if (target.schemas().mode(change.subject()) == RegistryMode.READONLY) {
      throw notAllowed("the mode is READONLY");
    }
    ChangeSchemas command = ChangeSchemas.basedOn(target, change);
    MetadataStateMachine.Transition transition = MetadataStateMachine.simulate(target, command);
    if (transition.result() instanceof MetadataResult.OverLimit(var exceeded)) {
      throw exceeded.toError().exception();
    }
    if (!transition.result().equals(new MetadataResult.SchemasChanged(true))) {
      throw new IllegalStateException(
          "invalid change of subject " + change.subject() + ": " + transition.result());
    }
    commands.add(command);
    target = transition.view();
  }

  private static ServiceException notAllowed(String reason) {
    return new ServiceException(
        ErrorCode.SCHEMA_CHANGE_NOT_ALLOWED, "cannot restore the schemas: " + reason);
  }
}
