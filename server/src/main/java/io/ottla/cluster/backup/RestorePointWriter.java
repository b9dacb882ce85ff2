package io.ottla.cluster.backup;

import static com.google.common.base.Preconditions.checkState;
import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.DamagedArchiveException;
import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.archive.Heartbeat;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.SnapshotRef;
import io.ottla.cluster.backup.archive.WalObject;
import io.ottla.replication.api.LeaderJournal;
import io.ottla.state.metadata.BackupWriters;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.RestoreRecord;
import io.ottla.storage.bucket.Bucket;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * The right to append restore points to a backup under one writer id. Confined to the coordinator's
 * thread.
 *
 * <h2>Fencing</h2>
 *
 * A writer id is committed to the metadata before it is used, and a cluster continues only a backup
 * whose newest writer it knows. A restore or a clone uses an id that this cluster has never seen.
 * If the newest restore point is corrupt, the {@link Heartbeat} says who has written it.
 *
 * <h2>Transitions</h2>
 *
 * <pre>
 * open       -> Continuing  if the cluster wrote the newest intact restore point, or there is none
 *            -> Rebasing    if it wrote only the corrupt one that follows
 *            -> TakingOver  if it is fenced and an operator overrides that, or by its own failed rewind
 * Continuing, Rebasing, TakingOver
 *            -> InDoubt     before a restore point is created
 * InDoubt    -> Continuing  once that exists
 * any state  -> Ended       if the bucket or the journals contradict the newest restore point
 * </pre>
 */
final class RestorePointWriter {
  /** Bounds the metadata if many writers in a row fail before their first restore point. */
  private static final int MAX_KNOWN_WRITERS = 32;

  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(2);

  static final Duration HEARTBEAT_INTERVAL = Duration.ofMinutes(1);

  private sealed interface State {}

  /** The next restore point continues the history of {@link #newest}, and reuses its objects. */
  private record Continuing() implements State {}

  /** The next restore point has no parent, because {@link #newest} is of an unknown writer. */
  private record Rebasing() implements State {}

  /** Like {@link Rebasing}, but the other writer may still add restore points. */
  private record TakingOver() implements State {}

  /** A restore point may or may not have been created. It is repeated before any other. */
  private record InDoubt(RestorePoint next, State before) implements State {}

  /** Nothing more is written. Only a new writer can tell whether the cluster is fenced. */
  private record Ended() implements State {}

  private final BackupHost host;
  private final ClusterArchive archive;
  private final UUID id = UUID.randomUUID();

  /** The term of the metadata leader, or empty for a one-off backup, which is not registered. */
  private final OptionalLong term;

  private State state = new Continuing();
  private long newestNumber;

  /** The newest intact restore point. It has its WAL only if this writer wrote it. */
  private Optional<RestorePoint> newest;

  private long heartbeatDueAtMs;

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

  private void transitionTo(State next) {
    long intactNumber = newest.map(RestorePoint::number).orElse(0L);
    boolean isLegal =
        switch (next) {
          case Continuing _ -> state instanceof InDoubt && own().isPresent() && !isNewestCorrupt();
          case Rebasing _ -> state instanceof Continuing && own().isEmpty() && isNewestCorrupt();
          case TakingOver _ -> state instanceof Continuing && own().isEmpty();
          case InDoubt(RestorePoint point, _) ->
              !(state instanceof InDoubt || state instanceof Ended)
                  && point.writer().equals(id)
                  && point.number() == newestNumber + 1
                  && point.parent() == (state instanceof Continuing ? intactNumber : 0);
          case Ended _ -> true;
        };
    checkState(isLegal && intactNumber <= newestNumber, "from %s to %s", state, next);
    state = next;
  }

  /** Returns the state apart from a restore point that is in doubt. */
  private State settledState() {
    return state instanceof InDoubt(_, State before) ? before : state;
  }

  private BackupException end(String reason) {
    transitionTo(new Ended());
    return BackupException.retriable(reason);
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
   * Registers a new writer of the continuous backup. Needs a current view.
   *
   * @param takesOver whether to proceed even if the cluster is fenced
   */
  static RestorePointWriter open(BackupHost host, Bucket bucket, long term, boolean takesOver)
      throws IOException {
    BackupWriters known = host.view().backupWriters();
    if (known.knownRestorePoint() == 0 || takesOver) {
      bucket.probe(); // Otherwise a missing directory is unmounted, and must not be created.
    }
    RestorePointWriter writer =
        read(host, ClusterArchive.of(bucket, host.identity()), OptionalLong.of(term));
    Optional<String> objection = writer.findObjection(known);
    Optional<RestoreRecord> rewind =
        writer.newest.map(RestorePoint::writer).flatMap(host::findRewind);
    if (rewind.filter(record -> record.isCommitted() || !record.hasEnded()).isPresent()) {
      throw BackupException.retriable("a rewind is replacing this cluster");
    }
    if (objection.isPresent() && !takesOver && rewind.isEmpty()) {
      requireLeadership(host, term); // A deposed coordinator does not know its successor either.
      throw writer.fenced(objection.get());
    }
    if (objection.isPresent()) {
      writer.transitionTo(new TakingOver());
    } else if (writer.hasUnknownWriter(known)) {
      writer.transitionTo(new Rebasing());
    }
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
    List<UUID> writers = Heartbeat.list(archive).stream().map(Heartbeat::writer).toList();
    return !writers.isEmpty()
        && known.ids().containsAll(writers)
        && archive.lastNumberUpTo(newestNumber - 1) == newestNumber - 1;
  }

  private static void requireLeadership(BackupHost host, long term) throws IOException {
    Optional<LeaderJournal> leader =
        host.localLeader(METADATA_GROUP).filter(journal -> journal.term() == term);
    try {
      if (leader.isEmpty() || !leader.get().confirm(0, CONFIRMATION_TIMEOUT)) {
        throw BackupException.noLeader(METADATA_GROUP);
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
      ids.remove(1); // The oldest writer without a restore point. The first one has the newest.
    }
    ids.add(id);
    // A take-over has no effect on later writers until it has a restore point.
    setWriters(ids, state instanceof TakingOver ? known.knownRestorePoint() : newestNumber);
  }

  private void setWriters(List<UUID> ids, long knownRestorePoint) throws IOException {
    BackupWriters writers = host.view().backupWriters().with(ids, knownRestorePoint);
    if (!host.setWriters(term.orElseThrow(), writers)) {
      throw BackupException.noLeader(METADATA_GROUP);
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
    transitionTo(new Ended());
    if (term.isPresent()) {
      setWriters(List.of(), newestNumber);
    }
  }

  UUID id() {
    return id;
  }

  boolean hasEnded() {
    return state instanceof Ended;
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
    return settledState() instanceof Continuing ? newest : Optional.empty();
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
      throw end("the newest restore point is missing or corrupt");
    }
  }

  /** Ends this writer if a restore point has appeared or disappeared, except during a take-over. */
  void requireNoOtherWriter() throws IOException {
    if (!(settledState() instanceof TakingOver) && archive.newestNumber() != newestNumber) {
      throw end("another writer has changed the newest restore point");
    }
  }

  /** Writes a heartbeat if the last one is older than {@link #HEARTBEAT_INTERVAL}. */
  void writeHeartbeatIfDue(long validityMs) throws IOException {
    if (host.clock().millis() >= heartbeatDueAtMs) {
      writeHeartbeat(validityMs);
    }
  }

  /** Shows that this writer runs, or ends it if the backup is no longer its own. */
  void writeHeartbeat(long validityMs) throws IOException {
    requireNoOtherWriter();
    new Heartbeat(id, host.clock().wallMs() + validityMs).write(archive);
    heartbeatDueAtMs = host.clock().millis() + HEARTBEAT_INTERVAL.toMillis();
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
    if (state instanceof TakingOver) {
      skipForeignRestorePoints();
    }
    ClusterView view = host.view();
    var counters =
        new RestorePoint.Counters(
            groups.stream().mapToLong(GroupCut::term).max().orElseThrow(),
            view.consumersRegistered(),
            view.producersRegistered());
    long guardedMs = Math.max(timeMs, newest.map(last -> last.guardedTimeMs() + 1).orElse(timeMs));
    long wallMs = host.clock().now().toWallMs(guardedMs);
    int level = Math.max(FeatureLevel.V1_0, host.featureLevel());
    var restorePoint =
        new RestorePoint(
            newestNumber + 1,
            base().map(RestorePoint::number).orElse(0L),
            term.isPresent() ? RestorePoint.Kind.CONTINUOUS : RestorePoint.Kind.STANDALONE,
            id,
            own().isEmpty(),
            wallMs,
            wallMs - guardedMs,
            newLowWaterMark.orElse(newest.map(RestorePoint::lowWaterMark).orElse(newestNumber + 1)),
            newLowWaterMark.isPresent()
                ? timeMs
                : newest.map(RestorePoint::collectedAtMs).orElse(timeMs),
            newest.map(last -> last.counters().max(counters)).orElse(counters),
            groups,
            wal,
            level,
            level >= FeatureLevel.V2_0 && host.requiresAuthentication());
    transitionTo(new InDoubt(restorePoint, state));
    settle();
    return restorePoint;
  }

  /** Like {@link #append}, but repeats the cut of the {@link #base}, which must be present. */
  void raiseMark(long newLowWaterMark) throws IOException {
    RestorePoint next =
        base().orElseThrow().raisingMark(id, newLowWaterMark, host.clock().millis());
    transitionTo(new InDoubt(next, state));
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
    if (!(state instanceof InDoubt(RestorePoint restorePoint, _))) {
      return Optional.empty();
    }
    if (!commit(restorePoint)) {
      throw end("another writer has created restore point " + restorePoint.number());
    }
    if (term.isPresent() && hasNewDataSnapshot(restorePoint)) {
      // Segments may now be offloaded to objects that an earlier copy of the bucket lacks.
      setWriters(List.of(id), restorePoint.number());
    }
    newestNumber = restorePoint.number();
    newest = Optional.of(restorePoint);
    transitionTo(new Continuing());
    return newest;
  }

  private boolean hasNewDataSnapshot(RestorePoint restorePoint) {
    return base().isEmpty() || !dataSnapshots(base().get()).equals(dataSnapshots(restorePoint));
  }

  private static List<SnapshotRef> dataSnapshots(RestorePoint restorePoint) {
    return restorePoint.dataGroups().stream().map(GroupCut::snapshot).toList();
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
