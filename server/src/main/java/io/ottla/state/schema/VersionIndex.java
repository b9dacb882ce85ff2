package io.ottla.state.schema;

import io.ottla.security.authorization.Owner;
import org.pcollections.TreePMap;

/**
 * The versions of a registry, indexed. No map has an empty or zero value. Immutable.
 *
 * @param byId the versions that have each schema id, by the revision that added them
 */
record VersionIndex(
    TreePMap<String, Subject> bySubject,
    TreePMap<Integer, TreePMap<Long, SubjectVersion>> byId,
    TreePMap<String, Long> bytesByOwner) {
  static final VersionIndex EMPTY =
      new VersionIndex(TreePMap.empty(), TreePMap.empty(), TreePMap.empty());

  Subject subject(String name) {
    return bySubject.getOrDefault(name, Subject.EMPTY);
  }

  TreePMap<Long, SubjectVersion> versionsOf(int id) {
    return byId.getOrDefault(id, TreePMap.empty());
  }

  VersionIndex with(SubjectVersion version) {
    int id = version.schemaId();
    return new VersionIndex(
        bySubject.plus(version.subject(), subject(version.subject()).with(version)),
        byId.plus(id, versionsOf(id).plus(version.revision(), version)),
        addUsage(version.owner(), version.sizeBytes()));
  }

  VersionIndex without(SubjectVersion version) {
    String name = version.subject();
    int id = version.schemaId();
    Subject subject = subject(name).without(version);
    TreePMap<Long, SubjectVersion> others = versionsOf(id).minus(version.revision());
    return new VersionIndex(
        subject.isEmpty() ? bySubject.minus(name) : bySubject.plus(name, subject),
        others.isEmpty() ? byId.minus(id) : byId.plus(id, others),
        addUsage(version.owner(), -version.sizeBytes()));
  }

  private TreePMap<String, Long> addUsage(Owner owner, long bytes) {
    long heldBytes = bytesByOwner.getOrDefault(owner.id(), 0L) + bytes;
    return heldBytes == 0
        ? bytesByOwner.minus(owner.id())
        : bytesByOwner.plus(owner.id(), heldBytes);
  }
}
