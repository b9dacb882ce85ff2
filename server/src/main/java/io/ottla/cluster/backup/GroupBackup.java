package io.ottla.cluster.backup;

import io.ottla.cluster.backup.BackupRequest.LeaderReport;
import io.ottla.cluster.backup.BackupRequest.Position;
import io.ottla.cluster.backup.BackupRequest.UploadSnapshot;
import io.ottla.cluster.backup.BackupRequest.UploadedSnapshot;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.SnapshotRef;
import io.ottla.cluster.backup.archive.WalObject;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The coordinator's state for one group: whether its WAL is unbroken, and its snapshot in progress.
 * Confined to the coordinator's thread.
 *
 * <p>Invariant: there is at most one uncommitted snapshot, and its base is the group's snapshot in
 * the newest restore point. So every object that it reuses is still referenced, and no closed
 * segment changes its object.
 *
 * <p>Invariant: the group's ranges in the {@link PendingWal} have no gap and no overlap above the
 * index of any snapshot that is accepted. Those that were given up end at or below it.
 */
final class GroupBackup {
  private static final long MIN_WAL_BYTES_PER_SNAPSHOT = 256L << 20;

  /**
   * What a restore point counts as at least, because a restore reads each one since the snapshot.
   */
  private static final long MIN_WAL_BYTES_PER_RESTORE_POINT = 64L << 10;

  private final int group;
  private final UploadBackoff backoff = new UploadBackoff();

  /** The cut that the WAL continues, or empty if the group must start again from a snapshot. */
  private Optional<GroupCut> previous;

  private Optional<RunningUpload> running = Optional.empty();
  private Optional<UploadedSnapshot> uploaded = Optional.empty();

  /** The leader's commit index when the latest upload was requested. */
  private long requestedAtIndex;

  /**
   * The last entry in the {@link PendingWal}, if the next restore point can use the group's ranges.
   */
  private Optional<Position> pendingEnd = Optional.empty();

  /** The WAL cannot continue a snapshot with a lower index. */
  private long minSnapshotIndex;

  /** Whether a gap has made uploads useless since the last restore point. */
  private boolean hasLostUploads;

  private record RunningUpload(int node, UploadSnapshot request) {}

  GroupBackup(int group, Optional<GroupCut> previous) {
    this.group = group;
    this.previous = previous;
  }

  /** Records that the entries after those that have been uploaded are no longer available. */
  void onGap() {
    onGapUpTo(0);
  }

  /** Like {@link #onGap}, and rules out snapshots with an index below this one. */
  void onGapUpTo(long index) {
    boolean hadSnapshot = uploaded.isPresent();
    hasLostUploads |= pendingEnd.isPresent();
    previous = Optional.empty();
    minSnapshotIndex =
        Math.max(Math.max(minSnapshotIndex, index), pendingEnd.map(Position::index).orElse(0L));
    pendingEnd = Optional.empty();
    uploaded = uploaded.filter(upload -> upload.snapshot().index() >= minSnapshotIndex);
    hasLostUploads |= hadSnapshot && uploaded.isEmpty();
  }

  /** Discards all progress, so that the group starts again from a new snapshot. */
  void reset() {
    onGap();
    running = Optional.empty();
    uploaded = Optional.empty();
    hasLostUploads = false;
  }

  /** Records that the entries from {@link #walStartIndex} up to this one have been uploaded. */
  void onWalUploaded(Position end) {
    if (previous.isEmpty() && pendingEnd.isEmpty()) {
      minSnapshotIndex = walStartIndex();
    }
    pendingEnd = Optional.of(end);
  }

  Optional<Position> pendingEnd() {
    return pendingEnd;
  }

  /** Returns whether the next restore point may need entries of a pending range. */
  boolean needs(WalObject.Range range) {
    return range.lastIndex() > Math.max(minSnapshotIndex, uploadedSnapshotIndex());
  }

  private long uploadedSnapshotIndex() {
    return uploaded.map(upload -> upload.snapshot().index()).orElse(-1L);
  }

  UploadBackoff backoff() {
    return backoff;
  }

  /** Describes why the latest snapshot failed or was in vain, unless that has been made up for. */
  Optional<String> snapshotError() {
    Optional<String> failed =
        backoff
            .failure()
            .map(failure -> "the snapshot of group " + group + " failed: " + failure.message());
    if (failed.isPresent() || !hasLostUploads) {
      return failed;
    }
    return Optional.of(
        "the bucket is too slow or unreliable for the writes to group "
            + group
            + ": its entries left the journal before they were uploaded");
  }

  boolean hasUnbrokenWal() {
    return previous.isPresent();
  }

  /** Returns whether a snapshot should be started. */
  boolean needsSnapshot(Participants.Leader leader, long nowMs, Duration maxAge) {
    if (running.isPresent() || uploaded.isPresent()) {
      return false;
    }
    if (previous.isEmpty()) {
      return true;
    }
    SnapshotRef snapshot = previous.get().snapshot();
    return leader.report().commitIndex() > snapshot.index()
        && (leader.isSnapshotWanted()
            || nowMs - snapshot.timeMs() >= maxAge.toMillis()
            || previous.get().walBytes()
                >= Math.max(MIN_WAL_BYTES_PER_SNAPSHOT, snapshot.mutableBytes()));
  }

  /** Prepares an upload, which the next {@link #pollSnapshot} starts. */
  void beginSnapshot(Participants.Leader leader, UploadSnapshot request) {
    running = Optional.of(new RunningUpload(leader.node(), request));
    requestedAtIndex = leader.report().commitIndex();
  }

  /** Asks for the outcome of the running upload, if there is one. A failure ends it. */
  void pollSnapshot(Participants participants, ClusterArchive archive) throws IOException {
    RunningUpload upload = running.orElse(null);
    if (upload == null) {
      return;
    }
    running = Optional.empty();
    Optional<UploadedSnapshot> result =
        participants.call(upload.node(), upload.request()).orThrow();
    if (result.isEmpty()) {
      running = Optional.of(upload);
      return;
    }
    Participants.requireVisible(archive, upload.node(), result.get().snapshot().object());
    onSnapshotUploaded(result.get());
  }

  /** Accepts a snapshot, unless a gap has opened behind it during its upload. */
  void onSnapshotUploaded(UploadedSnapshot upload) {
    long index = upload.snapshot().index();
    backoff.onSuccess();
    // A deposed leader's snapshot may be older than the current one.
    long minIndex =
        Math.max(minSnapshotIndex, previous.map(cut -> cut.snapshot().index()).orElse(0L));
    uploaded = Optional.of(upload).filter(_ -> index >= minIndex);
    hasLostUploads |= index < minSnapshotIndex;
  }

  /** Discards an uncommitted snapshot whose objects a garbage collection may delete. */
  void discardUploadBelow(long lowWaterMark) {
    if (uploaded.filter(upload -> upload.oldestGeneration() < lowWaterMark).isPresent()) {
      uploaded = Optional.empty();
      if (pendingEnd.isPresent()) {
        reset(); // The pending WAL may omit the entries in that snapshot.
      }
    }
  }

  /** Returns the generation of the uncommitted snapshot, or {@link Long#MAX_VALUE}. */
  long uncommittedGeneration() {
    return running
        .map(upload -> upload.request().destination().generation())
        .or(() -> uploaded.map(UploadedSnapshot::oldestGeneration))
        .orElse(Long.MAX_VALUE);
  }

  boolean isUploading() {
    return running.isPresent();
  }

  /** Returns whether the group can be part of a restore point. */
  boolean isReady() {
    return previous.isPresent() || uploaded.isPresent();
  }

  boolean hasNewSnapshot() {
    return uploaded.isPresent();
  }

  boolean hasNewEntries(LeaderReport leader) {
    return previous.isEmpty() || leader.commitIndex() > previous.get().index();
  }

  /** Returns the index after which the entries have yet to be uploaded. */
  long walStartIndex() {
    long index = Math.max(lastUploadedEntry(), uploadedSnapshotIndex());
    return index >= 0 ? index : Math.max(requestedAtIndex, minSnapshotIndex);
  }

  private long lastUploadedEntry() {
    return pendingEnd.map(Position::index).or(() -> previous.map(GroupCut::index)).orElse(-1L);
  }

  /** Returns the first entry that the replicas should keep. */
  long retainedIndex() {
    return lastUploadedEntry() >= 0 ? lastUploadedEntry() : walStartIndex();
  }

  private SnapshotRef snapshot() {
    return uploaded
        .map(UploadedSnapshot::snapshot)
        .orElseGet(() -> previous.orElseThrow().snapshot());
  }

  /** Returns the group's part of the next restore point. */
  GroupCut cutAt(Position position, List<WalObject> wal) {
    long addedBytes =
        wal.stream()
            .flatMap(object -> object.ranges().stream())
            .filter(range -> range.group() == group && needs(range))
            .mapToLong(WalObject.Range::sizeBytes)
            .sum();
    long walBytes = uploaded.isPresent() ? 0 : previous.orElseThrow().walBytes();
    if (position.index() > snapshot().index()) {
      walBytes += Math.max(addedBytes, MIN_WAL_BYTES_PER_RESTORE_POINT);
    }
    return new GroupCut(
        group, position.term(), position.index(), position.checksum(), snapshot(), walBytes);
  }

  void onCommitted(RestorePoint restorePoint) {
    previous = Optional.of(restorePoint.groups().get(group));
    uploaded = Optional.empty();
    pendingEnd = Optional.empty();
    minSnapshotIndex = 0;
    hasLostUploads = false;
  }
}
