package io.ottla.cluster.backup;

import io.ottla.cluster.archive.BackupLeases;
import io.ottla.cluster.archive.ClusterArchive;
import io.ottla.cluster.archive.DamagedArchiveException;
import io.ottla.cluster.archive.GroupCut;
import io.ottla.cluster.archive.ObjectKeys;
import io.ottla.cluster.archive.RestorePoint;
import io.ottla.cluster.archive.SnapshotRef;
import io.ottla.cluster.archive.WalObject;
import io.ottla.replication.api.LeaderJournal;
import io.ottla.state.metadata.BackupWriters;
import io.ottla.state.metadata.ClusterView;
import io.ottla.storage.bucket.Bucket;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * The right to append restore points to a backup under one writer id. It ends when another writer
 * has taken a number. Confined to the coordinator's thread.
 *
 * <h2>Fencing</h2>
 *
 * A writer id is committed to the metadata before it is used, and a cluster continues only a backup
 * whose newest writer it knows. A restore or a clone uses an id that this cluster has never seen.
 * If the newest restore point is corrupt, the leases say who has written it.
 */
final class RestorePointWriter {
  /** Bounds the metadata if many writers in a row fail before their first restore point. */
  private static final int MAX_KNOWN_WRITERS = 32;

  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(2);

  /** A smaller difference between the wall clock and the guarded clock is ignored. */
  private static final long MIN_CLOCK_SKEW_MS = 1_000;

  private final BackupHost host;
  private final ClusterArchive archive;
  private final UUID id = UUID.randomUUID();

  /** The term of the metadata leader, or empty for a one-off backup, which is not registered. */
  private final OptionalLong term;

  private long newestNumber;

  /** The newest intact restore point. It has its WAL only if this writer wrote it. */
  private Optional<RestorePoint> newest;

  /**
   * Whether an operator has taken over, so that {@link #newest} is not of this cluster's history.
   */
  private boolean isForeign;

  /** Whether {@link #newest} precedes a corrupt restore point, and its own writer is unknown. */
  private boolean hasUnknownBase;

  /** A restore point that may or may not have been created. It is repeated before any other. */
  private Optional<RestorePoint> inDoubt = Optional.empty();

  private boolean hasEnded;

  private RestorePointWriter(
      BackupHost host,
      ClusterArchive archive,
      OptionalLong term,
      long newestNumber,
      Optional<RestorePoint> newest) {
    this.host = host;
    this.archive = archive;
    this.term = term;
    this.newestNumber = newestNumber;
    this.newest = newest;
  }

  private static RestorePointWriter read(BackupHost host, ClusterArchive archive, OptionalLong term)
      throws IOException {
    long newestNumber = archive.newestNumber();
    return new RestorePointWriter(
        host,
        archive,
        term,
        newestNumber,
        archive.lastIntact(newestNumber).map(RestorePoint::withoutWal));
  }

  /** Returns a writer for a one-off backup, which must not interfere with a continuous one. */
  static RestorePointWriter openOneOff(BackupHost host, Bucket bucket) throws IOException {
    bucket.probe();
    RestorePointWriter writer =
        read(host, ClusterArchive.of(bucket, host.identity()), OptionalLong.empty());
    if (writer.newest.filter(RestorePoint::isLive).isPresent()) {
      throw new BackupException(
          BackupException.Cause.FENCED,
          bucket.location() + " has a continuous backup of this cluster: choose another location");
    }
    return writer;
  }

  /**
   * Registers a new writer of the continuous backup.
   *
   * @param takesOver whether to proceed even if the cluster is fenced
   */
  static RestorePointWriter open(BackupHost host, Bucket bucket, long term, boolean takesOver)
      throws IOException {
    if (!host.awaitCurrentView()) {
      throw BackupException.noLeader(0); // Stale metadata would fence the cluster.
    }
    BackupWriters known = host.view().backupWriters();
    if (known.knownRestorePoint() == 0 || takesOver) {
      bucket.probe(); // Otherwise a missing directory is unmounted, and must not be created.
    }
    RestorePointWriter writer =
        read(host, ClusterArchive.of(bucket, host.identity()), OptionalLong.of(term));
    new HolderIdentity(host, term).establish(); // A fenced cluster has a lease too.
    Optional<String> objection = writer.findObjection(known);
    if (objection.isPresent() && !takesOver) {
      requireLeadership(host, term); // A deposed coordinator does not know its successor either.
      throw writer.fenced(objection.get());
    }
    writer.isForeign = objection.isPresent();
    writer.hasUnknownBase = writer.hasUnknownWriter(known);
    writer.register(known);
    return writer;
  }

  private Optional<String> findObjection(BackupWriters known) throws IOException {
    if (newestNumber < known.knownRestorePoint()) {
      return Optional.of(
          "it lacks restore points that this cluster wrote, so it may be the wrong bucket, an"
              + " outdated copy or an unmounted directory");
    }
    if (isNewestCorrupt()) {
      return hasWrittenNewest(known)
          ? Optional.empty()
          : Optional.of(
              "its newest restore point, %s, is corrupt, and may be that of another server"
                  .formatted(ObjectKeys.restorePoint(newestNumber)));
    }
    if (newest
        .filter(restorePoint -> restorePoint.kind() == RestorePoint.Kind.STANDALONE)
        .isPresent()) {
      return Optional.of(
          "it has one-off backups or copies, which would then expire. To keep them, set bucket to"
              + " another location");
    }
    return hasUnknownWriter(known)
        ? Optional.of(
            "it has changes that this cluster lacks, as after a restore elsewhere, a recovery, or a"
                + " start from a copied data directory")
        : Optional.empty();
  }

  private boolean hasUnknownWriter(BackupWriters known) {
    return newest.filter(restorePoint -> !known.ids().contains(restorePoint.writer())).isPresent();
  }

  /**
   * Decides without reading the restore point. No writer leaves a gap, so a key after one is stray.
   */
  private boolean hasWrittenNewest(BackupWriters known) throws IOException {
    List<UUID> writers = new BackupLeases(archive).lastWriters();
    return !writers.isEmpty()
        && known.ids().containsAll(writers)
        && archive.lastNumberUpTo(newestNumber - 1) == newestNumber - 1;
  }

  private static void requireLeadership(BackupHost host, long term) throws IOException {
    Optional<LeaderJournal> leader = host.localLeader(0).filter(journal -> journal.term() == term);
    try {
      if (leader.isEmpty() || !leader.get().confirm(0, CONFIRMATION_TIMEOUT)) {
        throw BackupException.noLeader(0);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the server is stopping", e);
    }
  }

  /** Keeps the writers since that of the newest restore point, whose requests may still arrive. */
  private void register(BackupWriters known) throws IOException {
    int first = newest.map(restorePoint -> known.ids().indexOf(restorePoint.writer())).orElse(0);
    List<UUID> ids = new ArrayList<>(known.ids().subList(Math.max(0, first), known.ids().size()));
    if (ids.size() >= MAX_KNOWN_WRITERS) {
      ids.remove(1);
    }
    ids.add(id);
    // A take-over has no effect on later writers until it has a restore point.
    setWriters(ids, isForeign ? known.knownRestorePoint() : newestNumber);
  }

  private void setWriters(List<UUID> ids, long knownRestorePoint) throws IOException {
    BackupWriters writers = host.view().backupWriters().with(ids, knownRestorePoint);
    if (!host.setWriters(term.orElseThrow(), writers)) {
      throw BackupException.noLeader(0);
    }
  }

  private BackupException fenced(String reason) {
    return new BackupException(
        BackupException.Cause.FENCED,
        "cluster %s does not continue the backup in %s, because %s."
                .formatted(archive.name(), archive.store().location(), reason)
            + " If this cluster is to be backed up there, run: ottla backup now --take-over");
  }

  /**
   * Ends this writer and forgets all writers, because a journal contradicts the newest restore
   * point. The cluster thus remains fenced after that part of the journal has been purged.
   */
  void renounce() throws IOException {
    hasEnded = true;
    if (term.isPresent()) {
      setWriters(List.of(), newestNumber);
    }
  }

  UUID id() {
    return id;
  }

  boolean hasEnded() {
    return hasEnded;
  }

  ClusterArchive archive() {
    return archive;
  }

  long newestNumber() {
    return newestNumber;
  }

  /** Returns whether a corrupt restore point follows {@link #newest}. */
  boolean isNewestCorrupt() {
    return newest.map(RestorePoint::number).orElse(0L) != newestNumber;
  }

  /** Returns the newest intact restore point, whoever wrote it. */
  Optional<RestorePoint> newest() {
    return newest;
  }

  /** Returns the newest restore point if it is an earlier state of this cluster. */
  Optional<RestorePoint> base() {
    return isForeign || hasUnknownBase ? Optional.empty() : newest;
  }

  /** Returns the newest restore point if this writer wrote it. */
  Optional<RestorePoint> own() {
    return newest.filter(restorePoint -> restorePoint.writer().equals(id));
  }

  /**
   * Ends this writer if its newest restore point is gone, as after a directory has been unmounted.
   */
  void requireNewestIntact() throws IOException {
    if (base().isPresent() && archive.intactRestorePoint(base().get().number()).isEmpty()) {
      hasEnded = true;
      throw BackupException.retriable("the newest restore point is missing or corrupt");
    }
  }

  /** Ends this writer if a restore point has appeared or disappeared, except during a take-over. */
  void requireNoOtherWriter() throws IOException {
    if (!isForeign && archive.newestNumber() != newestNumber) {
      hasEnded = true;
      throw BackupException.retriable("another writer has changed the newest restore point");
    }
  }

  /**
   * Creates the next restore point. After a failure, {@link #settle} must succeed before the next
   * call.
   *
   * @param timeMs when the cut began, by the guarded clock
   * @param newLowWaterMark present if a garbage collection is to follow
   */
  RestorePoint append(
      long timeMs, List<GroupCut> groups, List<WalObject> wal, OptionalLong newLowWaterMark)
      throws IOException {
    if (isForeign) {
      skipForeignRestorePoints();
    }
    ClusterView view = host.view();
    var counters =
        new RestorePoint.Counters(
            groups.stream().mapToLong(GroupCut::term).max().orElseThrow(),
            view.consumersRegistered(),
            view.producersRegistered());
    long guardedMs = Math.max(timeMs, newest.map(last -> last.guardedTimeMs() + 1).orElse(timeMs));
    long wallMs = timeMs + host.clock().wallClockSkew().toMillis();
    long skewMs = Math.abs(wallMs - guardedMs) < MIN_CLOCK_SKEW_MS ? 0 : wallMs - guardedMs;
    var restorePoint =
        new RestorePoint(
            newestNumber + 1,
            base().map(RestorePoint::number).orElse(0L),
            term.isPresent() ? RestorePoint.Kind.CONTINUOUS : RestorePoint.Kind.STANDALONE,
            id,
            own().isEmpty(),
            guardedMs + skewMs,
            skewMs,
            newLowWaterMark.orElse(newest.map(RestorePoint::lowWaterMark).orElse(newestNumber + 1)),
            newLowWaterMark.isPresent()
                ? timeMs
                : newest.map(RestorePoint::collectedAtMs).orElse(timeMs),
            newest.map(last -> last.counters().max(counters)).orElse(counters),
            groups,
            wal);
    inDoubt = Optional.of(restorePoint);
    settle();
    return restorePoint;
  }

  /** Like {@link #append}, but repeats the cut of the {@link #base}, which must be present. */
  void raiseMark(long newLowWaterMark) throws IOException {
    inDoubt =
        Optional.of(base().orElseThrow().raisingMark(id, newLowWaterMark, host.clock().millis()));
    settle();
  }

  /**
   * Continues after the restore points that the other writer has added during a take-over's
   * uploads, unless it has begun a garbage collection that may delete those uploads.
   */
  private void skipForeignRestorePoints() throws IOException {
    Optional<RestorePoint> latest = archive.intactRestorePoint(archive.newestNumber());
    if (latest.isPresent()
        && latest.map(RestorePoint::lowWaterMark).equals(newest.map(RestorePoint::lowWaterMark))) {
      newest = latest.map(RestorePoint::withoutWal);
      newestNumber = latest.get().number();
    }
  }

  /**
   * Completes an append whose outcome is unknown, and returns its restore point if there was one.
   */
  Optional<RestorePoint> settle() throws IOException {
    RestorePoint restorePoint = inDoubt.orElse(null);
    if (restorePoint == null) {
      return Optional.empty();
    }
    if (!commit(restorePoint)) {
      hasEnded = true;
      throw BackupException.retriable(
          "another writer has created restore point " + restorePoint.number());
    }
    if (term.isPresent() && hasNewDataSnapshot(restorePoint)) {
      // Segments may now be offloaded to objects that an earlier copy of the bucket lacks.
      setWriters(List.of(id), restorePoint.number());
    }
    newestNumber = restorePoint.number();
    newest = inDoubt;
    isForeign = false;
    hasUnknownBase = false;
    inDoubt = Optional.empty();
    return newest;
  }

  private boolean hasNewDataSnapshot(RestorePoint restorePoint) {
    return base().isEmpty() || !dataSnapshots(base().get()).equals(dataSnapshots(restorePoint));
  }

  private static List<SnapshotRef> dataSnapshots(RestorePoint restorePoint) {
    return restorePoint.groups().stream().skip(1).map(GroupCut::snapshot).toList();
  }

  private boolean commit(RestorePoint restorePoint) throws IOException {
    try {
      return restorePoint.isFirstOfWriter()
          ? archive.commitFirst(restorePoint)
          : archive.commit(restorePoint);
    } catch (DamagedArchiveException e) {
      return false;
    }
  }
}
