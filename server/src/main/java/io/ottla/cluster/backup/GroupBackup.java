package io.ottla.cluster.backup;

import io.ottla.cluster.archive.BackupManifest;
import io.ottla.cluster.archive.ClusterArchive;
import io.ottla.cluster.archive.GroupCut;
import io.ottla.cluster.archive.SnapshotRef;
import io.ottla.cluster.archive.WalObject;
import io.ottla.cluster.backup.BackupRequest.LeaderReport;
import io.ottla.cluster.backup.BackupRequest.Position;
import io.ottla.cluster.backup.BackupRequest.UploadSnapshot;
import io.ottla.cluster.backup.BackupRequest.UploadedSnapshot;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The coordinator's state for one group: whether its WAL is unbroken, and its snapshot in progress.
 * Confined to the coordinator's thread.
 *
 * <p>Invariant: there is at most one uncommitted snapshot, and its base is the group's snapshot in
 * the newest manifest. So every object that it reuses is still referenced, and no closed segment
 * changes its object.
 */
final class GroupBackup {
  private static final long MIN_WAL_BYTES_PER_SNAPSHOT = 256L << 20;

  /** What a manifest counts as at least, because a restore reads each one since the snapshot. */
  private static final long MIN_WAL_BYTES_PER_MANIFEST = 64L << 10;

  private final int group;
  private final UploadBackoff backoff = new UploadBackoff();

  /** The cut that the WAL continues, or empty if the group must start again from a snapshot. */
  private Optional<GroupCut> previous;

  private Optional<RunningUpload> running = Optional.empty();
  private Optional<UploadedSnapshot> uploaded = Optional.empty();

  /** The leader's commit index when the latest upload was requested. */
  private long requestedAtIndex;

  private record RunningUpload(int node, UploadSnapshot request) {}

  GroupBackup(int group, Optional<GroupCut> previous) {
    this.group = group;
    this.previous = previous;
  }

  /** Records that the entries after the previous cut are no longer available. */
  void onGap() {
    previous = Optional.empty();
  }

  /** Discards all progress, so that the group starts again from a new snapshot. */
  void reset() {
    previous = Optional.empty();
    running = Optional.empty();
    uploaded = Optional.empty();
  }

  UploadBackoff backoff() {
    return backoff;
  }

  /** Describes why the latest snapshot failed, unless one has succeeded since. */
  Optional<String> snapshotError() {
    return backoff
        .failure()
        .map(failure -> "the snapshot of group " + group + " failed: " + failure.message());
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
    SnapshotRef snapshot = result.get().snapshot();
    Participants.requireVisible(archive, upload.node(), snapshot.object());
    backoff.onSuccess();
    // A deposed leader's snapshot may be older than the current one.
    uploaded =
        result.filter(
            _ -> previous.isEmpty() || snapshot.index() >= previous.get().snapshot().index());
  }

  /** Discards an uncommitted snapshot whose objects a garbage collection may delete. */
  void discardUploadBelow(long lowWaterMark) {
    uploaded = uploaded.filter(upload -> upload.oldestGeneration() >= lowWaterMark);
  }

  /** Returns the generation of the running upload, or {@link Long#MAX_VALUE} if there is none. */
  long runningGeneration() {
    return running
        .map(upload -> upload.request().destination().generation())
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

  /** Returns the index after which the next restore point needs the entries. */
  long walStartIndex() {
    return Math.max(previous.map(GroupCut::index).orElse(-1L), snapshot().index());
  }

  /** Returns the first entry that the replicas should keep. */
  long retainedIndex() {
    return previous.map(GroupCut::index).orElse(requestedAtIndex);
  }

  private SnapshotRef snapshot() {
    return uploaded
        .map(UploadedSnapshot::snapshot)
        .orElseGet(() -> previous.orElseThrow().snapshot());
  }

  /** Returns the group's part of the next manifest. */
  GroupCut cutAt(Position position, List<WalObject> wal) {
    long addedBytes =
        wal.stream()
            .flatMap(object -> object.ranges().stream())
            .filter(range -> range.group() == group)
            .mapToLong(WalObject.Range::sizeBytes)
            .sum();
    long walBytes = uploaded.isPresent() ? 0 : previous.orElseThrow().walBytes();
    if (position.index() > snapshot().index()) {
      walBytes += Math.max(addedBytes, MIN_WAL_BYTES_PER_MANIFEST);
    }
    return new GroupCut(
        group, position.term(), position.index(), position.checksum(), snapshot(), walBytes);
  }

  void onCommitted(BackupManifest manifest) {
    previous = Optional.of(manifest.groups().get(group));
    uploaded = Optional.empty();
  }
}
