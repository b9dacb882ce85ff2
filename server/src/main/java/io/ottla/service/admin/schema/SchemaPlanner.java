package io.ottla.service.admin.schema;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.CompiledSchemas;
import io.ottla.content.schema.ParsedSchema;
import io.ottla.content.schema.SchemaFormat;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.SchemaValidation;
import io.ottla.state.schema.Compatibility;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.RegistryMode;
import io.ottla.state.schema.SchemaChange;
import io.ottla.state.schema.SchemaChange.AddVersion;
import io.ottla.state.schema.SchemaChange.DeleteVersions;
import io.ottla.state.schema.SchemaDefinition;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.state.schema.SubjectSettings;
import io.ottla.state.schema.SubjectVersion;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.UnaryOperator;

/**
 * Authorizes and validates changes against one view of the metadata. It changes nothing, but blocks
 * while schemas are parsed and compared. Immutable.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>Unless it is imported, a new version satisfies its subject's compatibility level.
 *   <li>No change leaves a validating topic without a schema that can validate its events.
 *   <li>A produce grant never changes what a topic accepts.
 *   <li>A request that changes nothing needs only permission to read.
 * </ul>
 */
public final class SchemaPlanner {
  private static final int MAX_VERSIONS_PER_SUBJECT = 1000;

  private final ClusterView view;
  private final SchemaRegistry registry;
  private final Permissions permissions;

  /**
   * A validated change, and its result for the client.
   *
   * @param change empty if the registry is already as requested
   */
  public record Plan<T>(Optional<SchemaChange> change, T result) {}

  /** The id and version number of a registered schema. */
  public record Registered(int id, int version) {}

  /** Creates a planner for the view of an initialized cluster. */
  public SchemaPlanner(ClusterView view, Permissions permissions) {
    this.view = view;
    this.registry = view.schemas();
    this.permissions = permissions;
  }

  /** Plans a registration. A new version must have an id exactly if the mode is {@code IMPORT}. */
  public Plan<Registered> register(Registration request) {
    return register(request, registry.mode(request.subject()) == RegistryMode.IMPORT);
  }

  /** Plans a registration, where the caller decides whether it is an import. */
  public Plan<Registered> register(Registration request, boolean isImport) {
    return registerUnlessAmong(
        registry.subject(request.subject()).liveVersions(), request, isImport);
  }

  /**
   * Like {@link #register}, but the schema must be the subject's latest version afterwards. If only
   * an earlier version has it, it is added again.
   */
  public Plan<Registered> registerAsLatest(Registration request, boolean isImport) {
    List<SubjectVersion> live = registry.subject(request.subject()).liveVersions();
    List<Integer> later =
        live.stream()
            .map(SubjectVersion::number)
            .filter(number -> number > request.version().orElse(Integer.MAX_VALUE))
            .toList();
    if (!later.isEmpty()) {
      throw notAllowed(
          "version %s of subject %s would not be in force, because the later versions %s exist"
                  .formatted(request.version().getAsInt(), request.subject(), later)
              + ": delete them, or remove the id and version to add this schema again");
    }
    return registerUnlessAmong(
        registry.subject(request.subject()).latest().stream().toList(), request, isImport);
  }

  private Plan<Registered> registerUnlessAmong(
      List<SubjectVersion> versions, Registration request, boolean isImport) {
    List<SubjectVersion> acceptable = versions.stream().filter(request::accepts).toList();
    Optional<SubjectVersion> identical =
        SchemaQueries.findIdentical(acceptable, request.definition());
    if (identical.isPresent()) {
      return alreadyRegistered(identical.get());
    }
    return Candidate.use(
        registry,
        request.definition(),
        candidate ->
            candidate
                .findIn(acceptable)
                .map(SchemaPlanner::alreadyRegistered)
                .orElseGet(() -> addVersion(request, candidate, isImport)));
  }

  private static Plan<Registered> alreadyRegistered(SubjectVersion version) {
    return unchanged(new Registered(version.schemaId(), version.number()));
  }

  private Plan<Registered> addVersion(Registration request, Candidate candidate, boolean isImport) {
    String subject = request.subject();
    List<SubjectVersion> versions = registry.subject(subject).versions();
    int nextNumber = versions.isEmpty() ? 1 : versions.getLast().number() + 1;
    int id = request.id().orElseGet(candidate::chooseId);
    var addition =
        new AddVersion(
            subject,
            request.version().orElse(nextNumber),
            candidate.withId(id),
            permissions.owner());
    checkName(subject);
    if (isImport) {
      requireOperator("import schemas");
    } else {
      authorizeRegistration(subject);
    }
    checkWritable(subject);
    if (isImport) {
      checkImport(request, addition);
    } else {
      checkNotImport(request, nextNumber);
    }
    checkVersionCount(subject, versions.size());
    candidate.checkTextSize();
    checkReferences(request.definition());
    checkUsableByTopic(subject, candidate.parsed(), ErrorCode.INVALID_SCHEMA);
    if (!isImport) {
      checkCompatibility(subject, candidate);
    }
    return new Plan<>(Optional.of(addition), new Registered(id, addition.number()));
  }

  private void authorizeRegistration(String subject) {
    boolean isProducer =
        Names.topicOfSubject(subject).filter(topic -> allows(Action.PRODUCE, topic)).isPresent();
    if (allows(Action.REGISTER, subject)
        || (isProducer && view.validationOfSubject(subject) == SchemaValidation.OFF)) {
      return;
    }
    String hint = isProducer ? "; produce does not include it while the topic validates" : "";
    throw new ServiceException(
        ErrorCode.FORBIDDEN, "missing permission: register subject " + subject + hint);
  }

  private boolean allows(Action action, String name) {
    return new AuthorizationContext(permissions, action)
        .allowsTopic(view.identity().orElseThrow().name(), name);
  }

  private void requireOperator(String purpose) {
    if (!permissions.allows(Action.OPERATE)) {
      throw new ServiceException(ErrorCode.FORBIDDEN, "only an operator may " + purpose);
    }
  }

  private void checkName(String subject) {
    if (subject.startsWith(":.")) {
      throw ServiceException.invalid("subject", "schema contexts are not supported");
    }
    if (!Names.isSubjectName(subject)) {
      throw ServiceException.invalid(
          "subject", "a subject must have 1 to 255 printable characters, and not be . or ..");
    }
    if (registry.subject(subject).versions().isEmpty()) {
      Names.requireAddressable("subject", subject);
    }
  }

  private void checkWritable(String subject) {
    if (registry.mode(subject) == RegistryMode.READONLY) {
      throw notAllowed("the mode is READONLY");
    }
  }

  private void checkImport(Registration request, AddVersion addition) {
    RegisteredSchema schema = addition.schema();
    if (request.id().isEmpty()) {
      throw notAllowed("the mode is IMPORT, so a new version needs an id");
    }
    if (schema.id() == 0) {
      throw notAllowed("id 0 is not supported, because values with it are never decoded");
    }
    if (!registry.schema(schema.id()).orElse(schema).fingerprint().equals(schema.fingerprint())) {
      throw notAllowed("id " + schema.id() + " belongs to another schema");
    }
    Optional<SubjectVersion> existing =
        registry.subject(addition.subject()).version(addition.number());
    if (existing.isPresent() && existing.get().schemaId() != schema.id()) {
      throw notAllowed("version " + addition.number() + " has the id " + existing.get().schemaId());
    }
  }

  private static void checkNotImport(Registration request, int nextNumber) {
    if (request.id().isPresent()) {
      throw notAllowed("an id can be chosen only in the mode IMPORT");
    }
    if (request.version().orElse(nextNumber) != nextNumber) {
      throw notAllowed(
          "the next version is " + nextNumber + ", and only an import can choose another");
    }
  }

  private static void checkVersionCount(String subject, int count) {
    if (count >= MAX_VERSIONS_PER_SUBJECT) {
      throw new ServiceException(
          ErrorCode.TOO_MANY_SCHEMAS,
          "subject %s has the maximum of %s versions; permanently delete unused ones"
              .formatted(subject, count));
    }
  }

  private void checkReferences(SchemaDefinition definition) {
    for (SchemaDefinition.Reference reference : definition.references()) {
      if (registry.resolve(reference).orElseThrow().deleted()) {
        throw new ServiceException(
            ErrorCode.INVALID_SCHEMA,
            "Invalid schema: it refers to version %s of subject %s, which is deleted"
                .formatted(reference.version(), reference.subject()));
      }
    }
  }

  private SchemaValidation validationBy(String subject) {
    SchemaValidation validation = view.validationOfSubject(subject);
    return validation == SchemaValidation.PLAIN && isKeySubject(subject)
        ? SchemaValidation.OFF
        : validation;
  }

  private boolean isKeySubject(String subject) {
    return view.topicOfSubject(subject)
        .filter(topic -> !topic.valueSubject().equals(subject))
        .isPresent();
  }

  private void checkUsableByTopic(String subject, ParsedSchema schema, ErrorCode code) {
    SchemaValidation validation = validationBy(subject);
    if (validation == SchemaValidation.OFF) {
      return;
    }
    Optional<String> obstacle =
        validation == SchemaValidation.PLAIN && schema.format() != SchemaFormat.JSON
            ? Optional.of("plain validation requires a JSON Schema")
            : schema.validationObstacle();
    if (obstacle.isPresent()) {
      throw new ServiceException(
          code,
          "after this change, the topic of subject %s could not validate its events: %s"
              .formatted(subject, obstacle.get()));
    }
  }

  private void checkCompatibility(String subject, Candidate candidate) {
    Compatibility level = registry.compatibility(subject);
    List<String> reasons =
        candidate.incompatibilities(registry.subject(subject).liveVersions(), level);
    if (!reasons.isEmpty()) {
      throw new ServiceException(
          ErrorCode.INCOMPATIBLE_SCHEMA,
          "Schema being registered is incompatible with an earlier schema of subject %s (%s): %s"
              .formatted(subject, level, String.join("; ", reasons)));
    }
  }

  /** Plans the deletion of all versions. The result has their numbers. */
  public Plan<List<Integer>> deleteSubject(String subject, boolean permanent) {
    List<SubjectVersion> versions = SchemaQueries.versions(registry, subject, true);
    return delete(subject, versions, permanent);
  }

  /** Plans the deletion of one version, or of the latest live one if the number is empty. */
  public Plan<List<Integer>> deleteVersion(String subject, OptionalInt number, boolean permanent) {
    SubjectVersion version = SchemaQueries.version(registry, subject, number, number.isPresent());
    return delete(subject, List.of(version), permanent);
  }

  private Plan<List<Integer>> delete(
      String subject, List<SubjectVersion> versions, boolean permanent) {
    List<Integer> numbers =
        versions.stream()
            .filter(version -> version.deleted() == permanent)
            .map(SubjectVersion::number)
            .toList();
    if (permanent && numbers.size() < versions.size()) {
      throw new ServiceException(
          ErrorCode.SCHEMA_NOT_SOFT_DELETED, "a permanent deletion must follow a soft one");
    }
    if (numbers.isEmpty()) {
      throw new ServiceException(
          ErrorCode.SCHEMA_SOFT_DELETED,
          "already soft-deleted; set permanent=true to free the space");
    }
    var deletion = new DeleteVersions(subject, numbers, permanent);
    requireOperator("delete schemas");
    checkWritable(subject);
    checkUnreferenced(deletion);
    checkRemainingVersions(deletion);
    return new Plan<>(Optional.of(deletion), numbers);
  }

  private void checkUnreferenced(DeleteVersions deletion) {
    SubjectVersion referrer = registry.findBlockingReferrer(deletion).orElse(null);
    if (referrer != null) {
      throw new ServiceException(
          ErrorCode.SCHEMA_IN_USE,
          "version %s of subject %s refers to this schema; delete it %s"
              .formatted(
                  referrer.number(),
                  referrer.subject(),
                  deletion.permanent() ? "permanently first" : "first"));
    }
  }

  private void checkRemainingVersions(DeleteVersions deletion) {
    String subject = deletion.subject();
    if (deletion.permanent() || validationBy(subject) == SchemaValidation.OFF) {
      return;
    }
    List<SubjectVersion> remaining =
        registry.subject(subject).liveVersions().stream()
            .filter(version -> !deletion.numbers().contains(version.number()))
            .toList();
    if (remaining.isEmpty()) {
      throw new ServiceException(
          ErrorCode.SCHEMA_IN_USE,
          "a topic validates its events with subject "
              + subject
              + "; set its schema_validation to off first");
    }
    ParsedSchema latest = CompiledSchemas.get(registry, remaining.getLast().schema());
    checkUsableByTopic(subject, latest, ErrorCode.SCHEMA_IN_USE);
  }

  /**
   * Plans a change of a subject's own settings, or of {@link SchemaRegistry#DEFAULTS}. The result
   * has the settings that were in force before.
   */
  public Plan<SubjectSettings> configure(String subject, UnaryOperator<SubjectSettings> update) {
    SubjectSettings own = registry.ownSettings(subject);
    SubjectSettings effective = registry.effectiveSettings(subject);
    SubjectSettings updated = update.apply(own);
    // Some serializers set the default level when they first register a subject.
    boolean isConfirmation =
        !permissions.allows(Action.OPERATE) && update.apply(effective).equals(effective);
    if (updated.equals(own) || isConfirmation) {
      return unchanged(effective);
    }
    requireOperator("change the settings of the schema registry");
    if (!subject.equals(SchemaRegistry.DEFAULTS)) {
      checkName(subject);
    }
    if (updated.mode().equals(own.mode())) {
      checkWritable(subject);
    }
    return new Plan<>(Optional.of(new SchemaChange.ReplaceSettings(subject, updated)), effective);
  }

  /**
   * Like {@link #configure}, for the mode.
   *
   * @param force whether an import may begin although there are live versions
   */
  public Plan<SubjectSettings> setMode(String subject, RegistryMode mode, boolean force) {
    boolean hasVersions =
        subject.equals(SchemaRegistry.DEFAULTS)
            ? !registry.versions().allMatch(SubjectVersion::deleted)
            : registry.subject(subject).latest().isPresent();
    if (mode == RegistryMode.IMPORT && registry.mode(subject) != mode && hasVersions && !force) {
      throw notAllowed("schemas exist already; set force=true to import in addition to them");
    }
    return configure(subject, settings -> settings.withMode(Optional.of(mode)));
  }

  private static <T> Plan<T> unchanged(T result) {
    return new Plan<>(Optional.empty(), result);
  }

  private static ServiceException notAllowed(String detail) {
    return new ServiceException(ErrorCode.SCHEMA_CHANGE_NOT_ALLOWED, detail);
  }
}
