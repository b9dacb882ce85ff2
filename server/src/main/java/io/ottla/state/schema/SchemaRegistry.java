package io.ottla.state.schema;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.state.schema.SchemaChange.AddVersion;
import io.ottla.state.schema.SchemaChange.DeleteVersions;
import io.ottla.state.schema.SchemaChange.ReplaceSettings;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * The subjects, schemas and settings of a cluster at one revision. Immutable.
 *
 * <p>Changes use optimistic concurrency control. The caller validates a change against a revision,
 * and {@link #apply} rejects it if a later change could have invalidated it. Additions to different
 * subjects do not conflict, so producers that start together do not delay one another.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A version is added only to the versions and settings that it was validated against.
 *   <li>All versions with one schema id have the same fingerprint.
 *   <li>Every reference resolves, so a soft-deleted schema can still decode its events.
 * </ul>
 */
public final class SchemaRegistry {
  /** The registry of a new cluster. */
  public static final SchemaRegistry EMPTY =
      new SchemaRegistry(0, 0, VersionIndex.EMPTY, TreePMap.empty());

  /** The name of the settings that all subjects inherit. It is not a valid subject name. */
  public static final String DEFAULTS = "";

  /** The maximum footprint of a subject's settings on three replicas. */
  private static final long SETTINGS_BYTES = 2048;

  /** The holder of all settings in usage reports. No owner has this id. */
  private static final String SETTINGS_HOLDER = "settings";

  private final long revision;

  /** The revision of the last deletion or change of settings. Older changes conflict with it. */
  private final long minBaseRevision;

  private final VersionIndex index;
  private final TreePMap<String, SubjectSettings> settings;

  /** The representation in a checkpoint. Both collections are sorted by subject. */
  public record Snapshot(
      @JsonProperty("revision") long revision,
      @JsonProperty("min_base_revision") long minBaseRevision,
      @JsonProperty("versions") List<SubjectVersion> versions,
      @JsonProperty("settings") Map<String, SubjectSettings> settings) {}

  private SchemaRegistry(
      long revision,
      long minBaseRevision,
      VersionIndex index,
      TreePMap<String, SubjectSettings> settings) {
    this.revision = revision;
    this.minBaseRevision = minBaseRevision;
    this.index = index;
    this.settings = settings;
  }

  /** Restores the output of {@link #snapshot}. */
  public static SchemaRegistry of(Snapshot snapshot) {
    VersionIndex index = VersionIndex.EMPTY;
    for (SubjectVersion version : snapshot.versions()) {
      index = index.with(version);
    }
    return new SchemaRegistry(
        snapshot.revision(), snapshot.minBaseRevision(), index, TreePMap.from(snapshot.settings()));
  }

  /** Returns the state for a checkpoint, or empty if the registry has never been changed. */
  public Optional<Snapshot> snapshot() {
    return revision == 0
        ? Optional.empty()
        : Optional.of(new Snapshot(revision, minBaseRevision, versions().toList(), settings));
  }

  /** Returns the number of changes so far. */
  public long revision() {
    return revision;
  }

  /** Returns whether there is no schema, not even a soft-deleted one. */
  public boolean isEmpty() {
    return index.byId().isEmpty();
  }

  /** Returns the schema with this id, as its oldest version has it. */
  public Optional<RegisteredSchema> schema(int id) {
    return Optional.ofNullable(index.byId().get(id))
        .map(versions -> versions.firstEntry().getValue().schema());
  }

  /** Returns a subject, which has no versions if the name is unknown. */
  public Subject subject(String name) {
    return index.subject(name);
  }

  /** Returns the sorted names of the subjects that have a version, which may be soft-deleted. */
  public Set<String> subjectNames() {
    return index.bySubject().keySet();
  }

  /** Returns all versions by subject and number, including soft-deleted ones. */
  public Stream<SubjectVersion> versions() {
    return index.bySubject().values().stream().flatMap(subject -> subject.versions().stream());
  }

  /** Returns the versions with this schema id, oldest first, including soft-deleted ones. */
  public Collection<SubjectVersion> versionsOf(int id) {
    return index.versionsOf(id).values();
  }

  /** Returns the target of a reference, which may be soft-deleted. */
  public Optional<SubjectVersion> resolve(SchemaDefinition.Reference reference) {
    return subject(reference.subject()).version(reference.version());
  }

  /** Returns the versions that refer directly to any of the given ones. Takes linear time. */
  public Stream<SubjectVersion> referrersOf(String subject, Set<Integer> numbers) {
    Predicate<SchemaDefinition.Reference> matches =
        reference -> reference.subject().equals(subject) && numbers.contains(reference.version());
    return versions()
        .filter(version -> version.schema().definition().references().stream().anyMatch(matches));
  }

  /** Returns a version whose reference prevents the deletion, if there is one. */
  public Optional<SubjectVersion> findBlockingReferrer(DeleteVersions deletion) {
    Set<Integer> numbers = Set.copyOf(deletion.numbers());
    return referrersOf(deletion.subject(), numbers)
        .filter(other -> deletion.permanent() || !other.deleted())
        .filter(other ->
            !other.subject().equals(deletion.subject()) || !numbers.contains(other.number()))
        .findFirst();
  }

  /** Returns the settings that a subject, or {@link #DEFAULTS}, does not inherit. */
  public SubjectSettings ownSettings(String subject) {
    return settings.getOrDefault(subject, SubjectSettings.INHERITED);
  }

  /** Returns the settings in force. The compatibility level and the mode are always present. */
  public SubjectSettings effectiveSettings(String subject) {
    return ownSettings(subject).orElse(ownSettings(DEFAULTS)).orElse(SubjectSettings.BUILT_IN);
  }

  /** Returns the compatibility level in force. */
  public Compatibility compatibility(String subject) {
    return effectiveSettings(subject).compatibility().orElseThrow();
  }

  /** Returns the mode in force. */
  public RegistryMode mode(String subject) {
    return effectiveSettings(subject).mode().orElseThrow();
  }

  /** Returns the usage in bytes. The defaults are free, so they can be set in a full registry. */
  public Map<String, Long> usageByHolder() {
    long settingsBytes = settings.minus(DEFAULTS).size() * SETTINGS_BYTES;
    return settingsBytes == 0
        ? index.bytesByOwner()
        : index.bytesByOwner().plus(SETTINGS_HOLDER, settingsBytes);
  }

  /**
   * Applies a change. Repeating it always conflicts.
   *
   * @param baseRevision the revision against which the change was validated
   * @return the next revision, or empty after a conflict
   */
  public Optional<SchemaRegistry> apply(long baseRevision, SchemaChange change) {
    // A recovery can roll the registry back behind the revision that a caller has seen.
    if (baseRevision < minBaseRevision
        || baseRevision > revision
        || subject(change.subject()).versions().stream()
            .anyMatch(version -> version.revision() > baseRevision)) {
      return Optional.empty();
    }
    return switch (change) {
      case AddVersion addition -> add(addition);
      case DeleteVersions deletion -> delete(deletion);
      case ReplaceSettings(String subject, SubjectSettings replacement) ->
          Optional.of(withSettings(index, subject, replacement));
    };
  }

  private Optional<SchemaRegistry> add(AddVersion addition) {
    RegisteredSchema schema = addition.schema();
    if (!schema(schema.id()).orElse(schema).fingerprint().equals(schema.fingerprint())) {
      return Optional.empty();
    }
    var version =
        new SubjectVersion(
            addition.subject(), addition.number(), schema, addition.owner(), revision + 1, false);
    VersionIndex others =
        subject(addition.subject()).version(addition.number()).map(index::without).orElse(index);
    return Optional.of(
        new SchemaRegistry(revision + 1, minBaseRevision, others.with(version), settings));
  }

  private Optional<SchemaRegistry> delete(DeleteVersions deletion) {
    if (findBlockingReferrer(deletion).isPresent()) {
      return Optional.empty();
    }
    String name = deletion.subject();
    VersionIndex updated = index;
    for (SubjectVersion version : subject(name).versions()) {
      if (deletion.numbers().contains(version.number())) {
        updated = updated.without(version);
        if (!deletion.permanent()) {
          updated = updated.with(version.softDeleted());
        }
      }
    }
    SubjectSettings remaining =
        updated.subject(name).isEmpty() ? SubjectSettings.INHERITED : ownSettings(name);
    return Optional.of(withSettings(updated, name, remaining));
  }

  private SchemaRegistry withSettings(VersionIndex newIndex, String subject, SubjectSettings own) {
    return new SchemaRegistry(
        revision + 1,
        revision + 1,
        newIndex,
        own.equals(SubjectSettings.INHERITED)
            ? settings.minus(subject)
            : settings.plus(subject, own));
  }
}
