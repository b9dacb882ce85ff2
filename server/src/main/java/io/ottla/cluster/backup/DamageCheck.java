package io.ottla.cluster.backup;

import io.ottla.cluster.backup.BackupRequest.FindOffloaded;
import io.ottla.cluster.backup.BackupRequest.OffloadedObject;
import io.ottla.cluster.backup.BackupRequest.OffloadedObjects;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.DamagedArchiveException;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.state.metadata.BackupDamage;
import io.ottla.state.metadata.BackupDamage.DamagedObject;
import io.ottla.state.metadata.BackupDamage.OffsetRange;
import io.ottla.state.metadata.BackupDamage.Reason;
import io.ottla.storage.bucket.BucketException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Determines the damage of a backup. It compares a listing of the bucket with the newest restore
 * point, and examines the objects that are suspected or known to be damaged. Single use; not
 * thread-safe.
 *
 * <p>Invariant: an object counts as damaged only if the bucket has answered, and the object is
 * still needed. A failed listing fails the check, and changes nothing. A failed download leaves
 * only its object undecided. A wrong bucket changes nothing.
 */
final class DamageCheck {
  /** Unavailable ranges come first, and the damage of earlier restore points last. */
  private static final Comparator<DamagedObject> BY_SEVERITY =
      Comparator.comparing((DamagedObject object) -> object.unavailable().isEmpty())
          .thenComparing(object -> !object.isCurrent())
          .thenComparing(DamagedObject::key);

  private final Participants participants;
  private final ClusterArchive archive;
  private final BackupDamage known;

  /** The keys to examine. Those that a listing cannot find again are first. */
  private final Set<String> candidates = new LinkedHashSet<>();

  /** The offloaded segments that are known to be corrupt, and not worth another download. */
  private final Set<String> unchanged = new HashSet<>();

  private final Map<String, BucketException> undecided = new HashMap<>();

  /** The candidates that the newest restore point needs. */
  private final Map<String, ObjectRef> needed = new HashMap<>();

  private final Map<String, DamagedObject> found = new LinkedHashMap<>();
  private int unlistedCount;
  private boolean hasReadRestorePoint;

  /**
   * Creates a check.
   *
   * @param rereadsUnavailable whether to download corrupt offloaded segments again, which an
   *     operator may have recovered
   */
  DamageCheck(
      Participants participants,
      ClusterArchive archive,
      List<String> suspects,
      boolean rereadsUnavailable) {
    this.participants = participants;
    this.archive = archive;
    this.known = participants.host().view().backupDamage();
    for (DamagedObject object : known.objects()) {
      if (object.isCurrent() && object.reason() == Reason.CORRUPT) {
        addCandidate(object.key());
        if (!rereadsUnavailable && !object.isRepairable()) {
          unchanged.add(object.key());
        }
      }
    }
    suspects.forEach(unchanged::remove);
    suspects.forEach(this::addCandidate);
    known.objects().stream()
        .filter(DamagedObject::isCurrent)
        .forEach(object -> addCandidate(object.key()));
  }

  private boolean addCandidate(String key) {
    return candidates.contains(key)
        || (candidates.size() < BackupDamage.MAX_OBJECTS && candidates.add(key));
  }

  /**
   * Runs the check.
   *
   * @param restorePoint the number of a restore point that the cluster has written, or 0 if the
   *     bucket may be the wrong one. Nothing is then examined
   * @param unreadableDocuments the restore points and snapshots that stop the garbage collection,
   *     or empty to keep those that are known
   */
  BackupDamage run(long restorePoint, Optional<List<String>> unreadableDocuments)
      throws IOException {
    Optional<RestorePoint> newest =
        restorePoint == 0 ? Optional.empty() : compareWithListing(restorePoint);
    Map<String, OffloadedObject> offloaded = findOffloaded();
    for (String key : candidates) {
      OffloadedObject segment = offloaded.get(key);
      ObjectRef object = needed.get(key);
      if (segment != null && restorePoint == 0) {
        known.find(key).ifPresent(earlier -> found.put(key, earlier));
      } else if (segment != null) {
        examine(segment.object(), Optional.of(segment.range()));
      } else if (object != null) {
        examine(object, Optional.empty());
      } else if (!hasReadRestorePoint) {
        known.find(key).ifPresent(earlier -> found.putIfAbsent(key, withoutRange(earlier)));
      }
    }
    if (restorePoint > 0) {
      repairFromObsoleteFiles();
    }
    if (newest.isPresent() && !found.isEmpty()) {
      requireUnexpired(newest.get());
    }
    for (String key : unreadableDocuments.orElseGet(this::knownDocuments)) {
      found.putIfAbsent(key, describeDocument(key, false));
    }
    return new BackupDamage(
        found.values().stream().sorted(BY_SEVERITY).limit(BackupDamage.MAX_OBJECTS).toList(),
        found.size() + unlistedCount,
        known.checkedAtMs(),
        known.scrubbedKey());
  }

  /** Returns the store's errors for the objects that it did not supply, by their keys. */
  Map<String, BucketException> undecided() {
    return undecided;
  }

  /** Returns whether the check could tell which of the suspects the newest restore point needs. */
  boolean hasReadRestorePoint() {
    return hasReadRestorePoint;
  }

  /**
   * Returns the newest restore point, unless it or one of its ancestors or snapshots is damaged.
   */
  private Optional<RestorePoint> compareWithListing(long restorePoint) throws IOException {
    long number = Math.max(restorePoint, archive.newestNumber());
    try (RestoreChain chain = RestoreChain.load(archive, archive.restorePoint(number))) {
      List<ObjectRef> objects = chain.objects();
      for (String key : archive.findAbsent(objects)) {
        unlistedCount += addCandidate(key) ? 0 : 1;
      }
      objects.stream()
          .filter(object -> candidates.contains(object.key()))
          .forEach(object -> needed.put(object.key(), object));
      hasReadRestorePoint = true;
      return Optional.of(chain.restorePoint().withoutWal());
    } catch (DamagedArchiveException e) {
      found.put(e.key(), describeDocument(e.key(), true));
      return Optional.empty();
    }
  }

  /** Asks the leaders which of the candidates hold offloaded segments. */
  private Map<String, OffloadedObject> findOffloaded() throws IOException {
    Map<String, OffloadedObject> offloaded = new HashMap<>();
    if (candidates.isEmpty()) {
      return offloaded;
    }
    var request = new FindOffloaded(participants.cluster(), List.copyOf(candidates));
    List<OffloadedObjects> responses =
        new ArrayList<>(participants.host().peers().queryAll(request).values());
    responses.add(participants.call(Participants.LOCAL, request));
    Set<Integer> groups = new HashSet<>();
    for (OffloadedObjects response : responses) {
      groups.addAll(response.groups());
      response.objects().forEach(segment -> offloaded.put(segment.object().key(), segment));
    }
    for (int group = 1; group <= participants.host().identity().dataGroupCount(); group++) {
      if (!groups.contains(group)) {
        throw BackupException.noLeader(group);
      }
    }
    return offloaded;
  }

  private void examine(ObjectRef object, Optional<OffsetRange> range) throws IOException {
    findDamage(object)
        .ifPresent(reason ->
            found.put(object.key(), new DamagedObject(object.key(), reason, true, range)));
  }

  private Optional<Reason> findDamage(ObjectRef object) throws IOException {
    Optional<Long> sizeBytes = archive.sizeBytesOf(object.key());
    if (sizeBytes.isEmpty()) {
      return Optional.of(Reason.MISSING);
    }
    if (sizeBytes.get() != object.sizeBytes()) {
      return Optional.of(Reason.TRUNCATED);
    }
    if (unchanged.contains(object.key())) {
      return Optional.of(Reason.CORRUPT);
    }
    try {
      return archive.isIntact(object) ? Optional.empty() : Optional.of(Reason.CORRUPT);
    } catch (BucketException e) {
      undecided.put(object.key(), e);
      return known.find(object.key()).map(DamagedObject::reason).filter(Reason.CORRUPT::equals);
    }
  }

  /** The files of a segment stay on the disks for a short time after it has been offloaded. */
  private void repairFromObsoleteFiles() throws IOException {
    List<String> keys =
        found.values().stream()
            .filter(object -> object.unavailable().isPresent())
            .map(DamagedObject::key)
            .toList();
    if (!keys.isEmpty()) {
      participants.repairOffloaded(keys).forEach(found::remove);
    }
  }

  private DamagedObject describeDocument(String key, boolean isCurrent) throws IOException {
    Reason reason = archive.sizeBytesOf(key).isEmpty() ? Reason.MISSING : Reason.CORRUPT;
    return new DamagedObject(key, reason, isCurrent, Optional.empty());
  }

  private static DamagedObject withoutRange(DamagedObject object) {
    return new DamagedObject(object.key(), object.reason(), true, Optional.empty());
  }

  private List<String> knownDocuments() {
    return known.objects().stream()
        .filter(object -> !object.isCurrent())
        .map(DamagedObject::key)
        .toList();
  }

  /** The objects of a restore point that has expired during the check are rightly missing. */
  private void requireUnexpired(RestorePoint checked) throws IOException {
    if (archive
            .intactRestorePoint(archive.newestNumber())
            .map(RestorePoint::lowWaterMark)
            .orElse(0L)
        > checked.number()) {
      throw BackupException.retriable(
          ObjectKeys.restorePoint(checked.number()) + " has expired during its check");
    }
  }
}
