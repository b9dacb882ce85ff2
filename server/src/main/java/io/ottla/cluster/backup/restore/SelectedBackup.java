package io.ottla.cluster.backup.restore;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.DamagedArchiveException;
import io.ottla.cluster.backup.archive.EventRange;
import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.Snapshot;
import io.ottla.cluster.backup.restore.SnapshotFiles.StoredSegment;
import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.datagroup.CheckpointedLog;
import io.ottla.state.metadata.BackupDamage.DamagedObject;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.storage.bucket.ObjectStore;
import io.ottla.storage.bucket.RetryingStore;
import io.ottla.storage.segment.SegmentSalvage;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * The restore point that a request has selected, by cluster and time. Immutable.
 *
 * @param newest the newest restore point of its archive at the time of the selection, without its
 *     WAL
 * @param objects all objects of the restore point, except the restore points
 */
public record SelectedBackup(RestoreChain chain, RestorePoint newest, List<ObjectRef> objects) {
  /** Exceeds the number of elections that can have happened since the newest restore point. */
  private static final long TERM_GAP = 1_000;

  /** Exceeds the number of ids that can have been allocated since the newest restore point. */
  private static final long ID_GAP = 1_000_000;

  /** The range of the random part of {@link #unrecordedCounters}: 1/128 of all ids. */
  private static final long RANDOM_ID_RANGE = 1 << 24;

  /** Keeps terms far below 2^31, the limit of leader epochs, even if a clock is wrong. */
  private static final Duration MAX_BACKUP_AGE = Duration.ofDays(3650);

  private static final int MAX_TAKE_OVER_ATTEMPTS = 50;

  /** A blocking operation on a backup. */
  @FunctionalInterface
  public interface Operation<T> {
    T run(SelectedBackup backup) throws IOException;
  }

  /**
   * Selects a restore point, and runs an operation on it, whose requests are retried. A damaged
   * restore point is never replaced by an earlier one; the error suggests one instead.
   *
   * @param cluster a name or {@code <name>-<id>}; may be empty if the store has only one cluster
   * @param at selects the newest restore point that is not later
   */
  public static <T> T use(
      ObjectStore store, Optional<String> cluster, Optional<Instant> at, Operation<T> operation) {
    try {
      ClusterArchive archive = findArchive(new RetryingStore(store, () -> false), cluster);
      RestorePoint newest = newestOf(archive);
      long number = at.isPresent() ? findAt(archive, newest, at.get()) : newest.number();
      try (RestoreChain chain = RestoreChain.load(archive, originalOf(archive, number, newest))) {
        return operation.run(new SelectedBackup(chain, newest, chain.objects()));
      } catch (DamagedArchiveException e) {
        throw new ServiceException(
            ErrorCode.DAMAGED_BACKUP,
            e.getMessage()
                + ": "
                + suggestEarlier(archive, newest, number, e.key())
                + (ObjectKeys.isSegment(e.key()) ? RestoreErrors.ACCEPT_LOSS_HINT : ""));
      }
    } catch (IOException e) {
      throw RestoreErrors.of(e).exception();
    }
  }

  /** Never chooses among clusters that have had the same name: any of them may be the right one. */
  private static ClusterArchive findArchive(ObjectStore store, Optional<String> cluster)
      throws IOException {
    List<ClusterArchive> matches = new ArrayList<>();
    for (ClusterArchive archive : ClusterArchive.list(store)) {
      String wanted = cluster.orElse(archive.name());
      if ((wanted.equals(archive.name()) || wanted.equals(archive.directory()))
          && archive.newestNumber() > 0) {
        matches.add(archive);
      }
    }
    if (matches.isEmpty()) {
      throw new ServiceException(
          ErrorCode.BACKUP_NOT_FOUND,
          store.location()
              + " has no backup"
              + cluster.map(name -> " of cluster " + ServiceError.abbreviate(name)).orElse(""));
    }
    if (matches.size() == 1) {
      return matches.getFirst();
    }
    List<String> descriptions = new ArrayList<>();
    for (ClusterArchive archive : matches) {
      RestorePoint newest = newestOf(archive);
      String end = newest.kind() == RestorePoint.Kind.DELETED ? "deleted at" : "until";
      descriptions.add("%s (%s %s)".formatted(archive.directory(), end, newest.time()));
    }
    throw ServiceError.of(
            ErrorCode.CLUSTER_REQUIRED,
            "there are several backups, so specify one: " + String.join(", ", descriptions))
        .inField("cluster")
        .exception();
  }

  /**
   * Returns the newest restore point. If it is corrupt, the newest intact one stands in for it
   * under its number, so that earlier restore points remain usable.
   */
  private static RestorePoint newestOf(ClusterArchive archive) throws IOException {
    long newestNumber = archive.newestNumber();
    try {
      return archive.restorePoint(newestNumber).withoutWal();
    } catch (DamagedArchiveException e) {
      RestorePoint intact = archive.lastIntact(newestNumber - 1).orElseThrow(() -> e);
      return new RestorePoint(
          newestNumber,
          intact.number(),
          intact.kind(),
          intact.writer(),
          false,
          intact.timeMs() + 1,
          intact.clockSkewMs(),
          intact.lowWaterMark(),
          intact.collectedAtMs(),
          intact.counters(),
          intact.groups(),
          List.of(),
          intact.level(),
          intact.requiresAuthentication());
    }
  }

  private static long findAt(ClusterArchive archive, RestorePoint newest, Instant at)
      throws IOException {
    if (at.isAfter(newest.time())) {
      return newest.number();
    }
    // If the wall clock was set back, this may find an earlier one.
    Optional<RestorePoint> found = archive.findLast(newest, point -> !point.time().isAfter(at));
    if (found.isEmpty()) {
      throw ServiceError.of(
              ErrorCode.BACKUP_NOT_FOUND,
              "cluster %s has no restore point at or before %s: the oldest is from %s"
                  .formatted(archive.name(), at, archive.oldest(newest).time()))
          .inField("at")
          .exception();
    }
    return found.get().number();
  }

  /**
   * Skips restore points that only repeat a cut, because their time overstates what it contains.
   */
  private static RestorePoint originalOf(ClusterArchive archive, long number, RestorePoint newest)
      throws IOException {
    RestorePoint restorePoint = archive.restorePoint(number);
    while ((restorePoint.kind() == RestorePoint.Kind.TAKE_OVER
            || restorePoint.kind() == RestorePoint.Kind.DELETED)
        && restorePoint.parent() >= newest.lowWaterMark()) {
      restorePoint = archive.restorePoint(restorePoint.parent());
    }
    return restorePoint;
  }

  /** Names the last restore point from before a damaged object whose own objects all exist. */
  private static String suggestEarlier(
      ClusterArchive archive, RestorePoint newest, long damagedNumber, String damagedKey)
      throws IOException {
    long number = damagedNumber;
    String key = damagedKey;
    while (true) {
      number = lastNumberBefore(archive, number, key);
      if (number == 0 || number < newest.lowWaterMark()) {
        return "no earlier restore point is complete";
      }
      try (RestoreChain chain = RestoreChain.load(archive, archive.restorePoint(number))) {
        List<ObjectRef> objects = chain.objects();
        int firstMissing =
            ParallelIo.map(
                    objects,
                    ClusterArchive.PARALLEL_REQUESTS,
                    object -> !object.key().equals(damagedKey) && archive.contains(object))
                .indexOf(false);
        if (firstMissing < 0) {
          return "the last complete restore point before it is selected by the field at, or by --at"
              + " "
              + chain.restorePoint().time();
        }
        key = objects.get(firstMissing).key();
      } catch (DamagedArchiveException e) {
        key = e.key();
      }
    }
  }

  /** Returns the last restore point below a number that may not need a damaged object, or 0. */
  private static long lastNumberBefore(ClusterArchive archive, long number, String damagedKey)
      throws IOException {
    return archive.lastNumberUpTo(
        Math.min(number - 1, ObjectKeys.generation(damagedKey).orElse(number)));
  }

  public RestorePointSummary summary() {
    return new RestorePointSummary(
        chain.archive().name(),
        chain.restorePoint().number(),
        chain.restorePoint().time(),
        objects.size(),
        objects.stream().mapToLong(ObjectRef::sizeBytes).sum(),
        List.of(),
        0);
  }

  /** Reads the metadata at the restore point, without downloading any segment. */
  public ClusterView readMetadata() throws IOException {
    return readMetadata(chain);
  }

  /** Replays the metadata of a restore point. */
  public static ClusterView readMetadata(RestoreChain chain) throws IOException {
    var metadata = new MetadataReplay(chain);
    metadata.loadSnapshot();
    chain.replay(Set.of(METADATA_GROUP), (_, entry) -> metadata.apply(entry));
    return metadata.stateMachine().view();
  }

  /**
   * Reads the metadata at the newest restore point. Returns empty if that is damaged, because an
   * earlier restore point is the way out of such damage, and must not depend on it.
   */
  public Optional<ClusterView> readNewestMetadata() throws IOException {
    try {
      return Optional.of(useOther(newest.number(), SelectedBackup::readMetadata));
    } catch (DamagedArchiveException e) {
      return Optional.empty();
    }
  }

  /**
   * Reads the metadata that knows the most erasures: the newest that is not merely an earlier one
   * that a restore has made the newest again. Always fails if that is unavailable.
   *
   * @param skipsDamage whether the newest intact metadata may stand in for damaged metadata, whose
   *     erasures are then missed. Otherwise that damage fails with {@code DAMAGED_BACKUP}
   */
  public ClusterView readLatestErasures(boolean skipsDamage) throws IOException {
    ClusterArchive archive = chain.archive();
    long number = newest.number();
    while (number > chain.restorePoint().number()) {
      try {
        RestorePoint point = archive.restorePoint(number);
        if (point.kind() != RestorePoint.Kind.TAKE_OVER) {
          try (RestoreChain other = RestoreChain.load(archive, point)) {
            return readMetadata(other);
          }
        }
        number--;
      } catch (DamagedArchiveException e) {
        if (!skipsDamage) {
          throw unknownErasures(e);
        }
        number = lastNumberBefore(archive, number, e.key());
      }
    }
    return readMetadata();
  }

  private ServiceException unknownErasures(DamagedArchiveException damage) {
    return new ServiceException(
        ErrorCode.DAMAGED_BACKUP,
        ("%s, so the erasures by key since %s are unknown, and erased keys could return: recover"
                + " the object, or add \"force\" and request those erasures again")
            .formatted(damage.getMessage(), chain.restorePoint().time()));
  }

  /** Runs an operation on any restore point of this backup. */
  <T> T useOther(long number, Operation<T> operation) throws IOException {
    if (number == chain.restorePoint().number()) {
      return operation.run(this);
    }
    ClusterArchive archive = chain.archive();
    try (RestoreChain other = RestoreChain.load(archive, originalOf(archive, number, newest))) {
      return operation.run(new SelectedBackup(other, newest, other.objects()));
    }
  }

  /** Returns the cluster's identity from the result of {@link #readMetadata()}. */
  public ClusterIdentity identityIn(ClusterView metadata) {
    return metadata
        .identity()
        .filter(identity -> identity.dataGroupCount() == chain.restorePoint().groups().size() - 1)
        .orElseThrow(() ->
            new ServiceException(
                ErrorCode.DAMAGED_BACKUP, "the metadata in the backup does not match its groups"));
  }

  /** Returns a term and id counters above all that the original cluster can have used. */
  public RestorePoint.Counters raisedCounters() {
    RestorePoint.Counters used = newest.counters();
    return new RestorePoint.Counters(
        used.term() + TERM_GAP,
        Math.min(used.consumers() + ID_GAP, Integer.MAX_VALUE),
        Math.min(used.producers() + ID_GAP, Integer.MAX_VALUE));
  }

  /**
   * Like {@link #raisedCounters}, for a restore that does not take the backup over. The original
   * cluster may have continued, and other such restores leave no trace. The term therefore also
   * rises by one per second since the newest restore point, and the ids start at a random position.
   */
  public RestorePoint.Counters unrecordedCounters(long nowMs, RandomGenerator random) {
    RestorePoint.Counters raised = raisedCounters();
    long ageSeconds = Math.clamp((nowMs - newest.timeMs()) / 1000, 0, MAX_BACKUP_AGE.toSeconds());
    long skippedIds = random.nextLong(RANDOM_ID_RANGE);
    return new RestorePoint.Counters(
        raised.term() + ageSeconds,
        Math.min(raised.consumers() + skippedIds, Integer.MAX_VALUE),
        Math.min(raised.producers() + skippedIds, Integer.MAX_VALUE));
  }

  /**
   * Lists the archive, and throws if one of the {@link #objects} is missing or truncated. Also
   * verifies those that the cluster knew to be damaged.
   */
  public void requireAllObjects() throws IOException {
    List<String> absent = chain.archive().findAbsent(objects);
    if (!absent.isEmpty()) {
      throw new DamagedArchiveException(absent.getFirst(), "is missing or truncated");
    }
    Set<String> known = knownDamage();
    for (ObjectRef object : objects) {
      if (known.contains(object.key())) {
        chain.archive().verify(object);
      }
    }
  }

  /** Restore points share their segments, so damage that was found later concerns this one too. */
  private Set<String> knownDamage() throws IOException {
    List<DamagedObject> known = new ArrayList<>(readMetadata().backupDamage().objects());
    if (newest.number() != chain.restorePoint().number()) {
      readNewestMetadata().ifPresent(view -> known.addAll(view.backupDamage().objects()));
    }
    return known.stream().map(DamagedObject::key).collect(Collectors.toSet());
  }

  /**
   * Throws unless a deployment at the given feature level may store this restore point's formats.
   */
  public void requireLevel(int featureLevel) {
    int needed = chain.restorePoint().level();
    if (featureLevel < needed) {
      throw new ServiceException(
          ErrorCode.INVALID_FEATURE_LEVEL,
          "the backup needs feature level %s: run ottla feature upgrade first".formatted(needed));
    }
  }

  /** Throws if a restore point has appeared since this backup was selected. */
  public void requireUnchanged() throws IOException {
    if (chain.archive().newestNumber() != newest.number()) {
      throw stillWritten();
    }
  }

  private ServiceException stillWritten() {
    return new ServiceException(
        ErrorCode.BACKUP_RUNNING,
        ("another server still writes the backup of cluster %s: stop it, fence it with"
                + " \"take_over\", or leave it alone with \"drill\"")
            .formatted(chain.archive().name()));
  }

  /**
   * Fences the archive's writer, and makes this restore point the newest.
   *
   * @param overridesWriter whether to proceed if restore points have appeared since the selection
   */
  public void takeOver(UUID writer, long nowMs, boolean overridesWriter) throws IOException {
    if (!overridesWriter) {
      requireUnchanged();
    }
    for (int attempt = 0; attempt < MAX_TAKE_OVER_ATTEMPTS; attempt++) {
      RestorePoint last = overridesWriter ? newestOf(chain.archive()) : newest;
      if (last.lowWaterMark() > chain.restorePoint().number()
          || last.counters().term() >= raisedCounters().term()) {
        throw new ServiceException(
            ErrorCode.BACKUP_RUNNING,
            "during the restore, its restore point expired or another restore took over: repeat"
                + " it");
      }
      if (chain
          .archive()
          .commitFirst(chain.restorePoint().takeOver(last, writer, nowMs, raisedCounters()))) {
        return;
      }
      if (!overridesWriter) {
        throw stillWritten();
      }
    }
    throw new ServiceException(
        ErrorCode.BACKUP_RUNNING,
        "another server writes restore points too quickly to be fenced: stop that server, and"
            + " repeat the restore");
  }

  /**
   * Downloads the segments in a scope, and returns a scope that does without their damaged batches.
   */
  public RestoreScope findDamage(RestoreScope scope, RestoreProgress progress) throws IOException {
    ClusterArchive archive = chain.archive();
    var examined = new ProgressCounter(progress, "looking for damage", summary().sizeBytes());
    Set<String> keys = new HashSet<>();
    List<EventRange> ranges = new ArrayList<>();
    for (GroupCut group : chain.restorePoint().dataGroups()) {
      Snapshot snapshot = archive.snapshot(group);
      var files = new SnapshotFiles(archive, snapshot, scope);
      for (CheckpointedLog log :
          CheckpointedLog.listOf(group.group(), archive.checkpoint(snapshot))) {
        for (StoredSegment segment :
            scope.includes(log.metadata().topicId())
                ? files.segmentsOf(log)
                : List.<StoredSegment>of()) {
          ObjectRef object = segment.object();
          Optional<SegmentSalvage.DamagedObject> damaged = archive.findDamaged(object);
          if (damaged.isPresent()) {
            keys.add(object.key());
            ranges.addAll(findLost(log, segment.salvage(damaged.get())));
          }
          examined.add(object.sizeBytes());
        }
      }
    }
    return new RestoreScope(scope.topics(), keys, EventRange.merge(ranges));
  }

  private static List<EventRange> findLost(CheckpointedLog log, SegmentSalvage salvage)
      throws IOException {
    long startOffset = log.log().startOffset();
    return salvage.findParts().stream()
        .filter(part -> part.isLost() && part.nextOffset() > startOffset)
        .filter(_ -> !log.metadata().isIdLog())
        .map(part ->
            new EventRange(
                log.metadata().topicName(),
                log.metadata().partition(),
                Math.max(part.firstOffset(), startOffset),
                part.nextOffset() - 1))
        .toList();
  }
}
