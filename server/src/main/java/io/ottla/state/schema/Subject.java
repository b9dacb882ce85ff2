package io.ottla.state.schema;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.pcollections.TreePMap;

/** A named sequence of schema versions. A version is live unless it is soft-deleted. Immutable. */
public final class Subject {
  static final Subject EMPTY = new Subject(TreePMap.empty());

  private final TreePMap<Integer, SubjectVersion> versions;

  private Subject(TreePMap<Integer, SubjectVersion> versions) {
    this.versions = versions;
  }

  /** Returns all versions in ascending order, including soft-deleted ones. */
  public List<SubjectVersion> versions() {
    return List.copyOf(versions.values());
  }

  /** Returns the live versions in ascending order. */
  public List<SubjectVersion> liveVersions() {
    return versions.values().stream().filter(version -> !version.deleted()).toList();
  }

  /** Returns the version with this number, even if it is soft-deleted. */
  public Optional<SubjectVersion> version(int number) {
    return Optional.ofNullable(versions.get(number));
  }

  /** Returns the highest live version. */
  public Optional<SubjectVersion> latest() {
    return findLatest(_ -> true);
  }

  /** Returns the highest live version that has this schema. */
  public Optional<SubjectVersion> liveVersionOf(int schemaId) {
    return findLatest(version -> version.schemaId() == schemaId);
  }

  private Optional<SubjectVersion> findLatest(Predicate<SubjectVersion> condition) {
    for (SubjectVersion version : versions.descendingMap().values()) {
      if (!version.deleted() && condition.test(version)) {
        return Optional.of(version);
      }
    }
    return Optional.empty();
  }

  boolean isEmpty() {
    return versions.isEmpty();
  }

  Subject with(SubjectVersion version) {
    return new Subject(versions.plus(version.number(), version));
  }

  Subject without(SubjectVersion version) {
    return new Subject(versions.minus(version.number()));
  }
}
