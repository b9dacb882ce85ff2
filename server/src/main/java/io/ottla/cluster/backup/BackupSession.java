package io.ottla.cluster.backup;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.backup.BackupException.Failure;
import io.ottla.cluster.backup.BackupRequest.Continuity;
import io.ottla.cluster.backup.BackupRequest.Destination;
import io.ottla.cluster.backup.BackupRequest.Position;
import io.ottla.cluster.backup.BackupRequest.UploadSnapshot;
import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.SpaceReserve;
import io.ottla.cluster.backup.archive.WalObject;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Produces the restore points of one {@link RestorePointWriter}. A round calls {@link #prepare},
 * and then {@link #commit} if a restore point is possible and wanted, or {@link #uploadWalAhead}
 * while it is not possible. Confined to one thread.
 */
final class BackupSession {
  private static final Logger LOG = LoggerFactory.getLogger(BackupSession.class);
  private static final Duration UPLOAD_AHEAD_INTERVAL = Duration.ofSeconds(5);

  private final BackupHost host;
  private final Participants participants;
  private final RestorePointWriter writer;
  private final Optional<String> url;
  private final ConsistentCuts cuts;

  // Group k is at index k in both.
  private final List<GroupBackup> groups = new ArrayList<>();
  private List<Participants.Leader> leaders = List.of();

  private final PendingWal wal;
  private final SpaceReserve reserve;

  /** Whether the last restore point that this session has tried to create has no new cut. */
  private boolean hasOnlyRaisedMark;

  /**
   * When {@link #uploadWalAhead} is due, or empty if it has not been called since a restore point.
   */
  private OptionalLong uploadAheadAtMs = OptionalLong.empty();

  /** Whether a caller is waiting for the current round, which then ignores all backoffs. */
  private boolean isDemanded;

  /** The groups whose snapshots began for that caller. Older failures are not reported to it. */
  private final Set<Integer> demandedSnapshots = new HashSet<>();

  /**
   * Creates a session.
   *
   * @param url the store of a one-off backup, or empty for the nodes' bucket
   * @param onProgress called within a long round, when the {@link #retainedIndexes} have risen
   */
  BackupSession(
      Participants participants,
      RestorePointWriter writer,
      Optional<String> url,
      Runnable onProgress) {
    this.wal = new PendingWal(participants, writer.archive(), groups, onProgress);
    this.host = participants.host();
    this.participants = participants;
    this.writer = writer;
    this.url = url;
    this.reserve = new SpaceReserve(writer.archive());
    this.cuts = new ConsistentCuts(participants);
    continuedCut().forEach(cut -> groups.add(new GroupBackup(cut.group(), Optional.of(cut))));
    if (writer.isNewestCorrupt()) {
      restartFromSnapshots(); // Segments may be offloaded to objects that only that restore point
      // lists.
    }
  }

  RestorePointWriter writer() {
    return writer;
  }

  /** Returns the cut that the journals must continue. A restored cluster has new journals. */
  private List<GroupCut> continuedCut() {
    return writer
        .base()
        .filter(restorePoint -> restorePoint.kind() == RestorePoint.Kind.CONTINUOUS)
        .map(RestorePoint::groups)
        .orElse(List.of());
  }

  private int groupCount() throws BackupException {
    return 1
        + host.view()
            .identity()
            .orElseThrow(() -> BackupException.retriable("the cluster is not ready"))
            .dataGroupCount();
  }

  /** Resolves a commit whose outcome is unknown. */
  void settle() throws IOException {
    writer.settle().filter(_ -> !hasOnlyRaisedMark).ifPresent(this::onCommitted);
  }

  private void onCommitted(RestorePoint restorePoint) {
    groups.forEach(group -> group.onCommitted(restorePoint));
    wal.onCommitted();
    uploadAheadAtMs = OptionalLong.empty();
  }

  /**
   * Finds the leaders, and starts or collects their snapshots. Makes no request to the store if
   * nothing has changed.
   *
   * @param maxSnapshotAge the age at which the snapshot of a group that has changed is replaced
   * @param isDemanded whether a caller is waiting for a restore point
   */
  void prepare(Duration maxSnapshotAge, boolean isDemanded) throws IOException {
    this.isDemanded = isDemanded;
    settle();
    findLeaders();
    if (url.isEmpty()) {
      reserve.ensure(leaders.size()); // Before all uploads, which would use up its space.
    }
    while (groups.size() < leaders.size()) {
      groups.add(new GroupBackup(groups.size(), Optional.empty()));
    }
    List<Failure> failures = new ArrayList<>();
    for (Participants.Leader leader : leaders) {
      Optional<Failure> failure = advanceSnapshot(leader, maxSnapshotAge);
      if (!groups.get(leader.report().group()).hasUnbrokenWal()) {
        failure.ifPresent(failures::add);
      }
    }
    if (!failures.isEmpty()) {
      demandedSnapshots.clear();
      throw failures.getFirst().toException();
    }
  }

  /** Ends the writer if the journals contradict what has been uploaded. */
  private void findLeaders() throws IOException {
    Map<Integer, Position> lastUploaded = new TreeMap<>();
    for (GroupCut cut : continuedCut()) {
      lastUploaded.put(
          cut.group(), new Position(cut.group(), cut.term(), cut.index(), cut.checksum()));
    }
    groups.forEach(
        group -> group.pendingEnd().ifPresent(end -> lastUploaded.put(end.group(), end)));
    leaders = participants.findLeaders(groupCount(), List.copyOf(lastUploaded.values()));
    if (leaders.size() < groups.size()
        || leaders.stream()
            .anyMatch(leader -> leader.report().continuity() == Continuity.DIVERGES)) {
      writer.renounce();
      throw BackupException.retriable("the backup has entries that this cluster lacks");
    }
  }

  private Optional<Failure> delayingFailure(UploadBackoff backoff) {
    return isDemanded ? Optional.empty() : backoff.delayingFailure(host.clock().millis());
  }

  /** Starts or polls a group's snapshot, and returns its failure if there is one to report. */
  private Optional<Failure> advanceSnapshot(Participants.Leader leader, Duration maxAge)
      throws IOException {
    int number = leader.report().group();
    GroupBackup group = groups.get(number);
    if ((group.hasUnbrokenWal() || group.pendingEnd().isPresent())
        && leader.report().continuity() != Continuity.CONTINUES) {
      LOG.info(
          "journal no longer has the entries since the last restore point, taking a snapshot:"
              + " cluster={} group={}",
          writer.archive().name(),
          number);
      group.onGap();
    }
    if (group.needsSnapshot(leader, host.clock().millis(), maxAge)) {
      Optional<Failure> delaying = delayingFailure(group.backoff());
      if (delaying.isPresent()) {
        return delaying;
      }
      writer.requireNewestIntact();
      if (isDemanded) {
        demandedSnapshots.add(number);
      } else {
        demandedSnapshots.remove(number);
      }
      group.beginSnapshot(
          leader,
          new UploadSnapshot(
              participants.cluster(),
              UUID.randomUUID(),
              destination(),
              number,
              baseSnapshot(number),
              !group.hasUnbrokenWal()));
    }
    try {
      group.pollSnapshot(participants, writer.archive());
    } catch (IOException e) {
      Failure failure = Failure.of(e);
      group.backoff().onFailure(failure, host.clock().millis());
      return Optional.of(failure).filter(_ -> !isDemanded || demandedSnapshots.contains(number));
    }
    group.discardUploadBelow(destination().lowWaterMark());
    return Optional.empty();
  }

  /**
   * A group that a split has created since the newest restore point reuses its parent's objects.
   */
  private Optional<ObjectRef> baseSnapshot(int group) {
    return writer
        .base()
        .map(RestorePoint::groups)
        .map(cut -> cut.get(group < cut.size() ? group : 1 + (group - 1) % (cut.size() - 1)))
        .map(cut -> cut.snapshot().object());
  }

  private Destination destination() {
    return new Destination(
        url, writer.newestNumber(), writer.newest().map(RestorePoint::lowWaterMark).orElse(0L));
  }

  /** Returns whether each group has a snapshot from which its WAL can continue. */
  boolean isReady() {
    return groups.stream().allMatch(GroupBackup::isReady);
  }

  boolean isUploading() {
    return groups.stream().anyMatch(GroupBackup::isUploading);
  }

  /** Returns the lowest generation of the uploads that no restore point references yet. */
  long oldestUncommittedGeneration() {
    return groups.stream()
        .mapToLong(GroupBackup::uncommittedGeneration)
        .reduce(wal.oldestGeneration(), Math::min);
  }

  boolean hasNewEntries() {
    return leaders.stream()
        .map(Participants.Leader::report)
        .anyMatch(leader -> groups.get(leader.group()).hasNewEntries(leader));
  }

  /** Returns whether a node has asked for a snapshot in order to offload segments. */
  boolean isOffloadWanted() {
    return leaders.stream().anyMatch(Participants.Leader::isSnapshotWanted);
  }

  boolean hasNewSnapshot() {
    return groups.stream().anyMatch(GroupBackup::hasNewSnapshot);
  }

  Optional<String> snapshotError() {
    return groups.stream().flatMap(group -> group.snapshotError().stream()).findFirst();
  }

  List<Long> retainedIndexes() {
    return groups.stream().map(GroupBackup::retainedIndex).toList();
  }

  /** Makes the next restore point independent of objects that may be missing. */
  void restartFromSnapshots() {
    groups.forEach(GroupBackup::reset);
  }

  /**
   * Takes a cut, uploads the entries up to it, and creates its restore point. Requires {@link
   * #isReady}.
   *
   * @param newLowWaterMark present if a garbage collection is to follow
   */
  RestorePoint commit(OptionalLong newLowWaterMark) throws IOException {
    requireBucket(); // Also keeps proposals from being delayed during an outage.
    long timeMs = host.clock().millis();
    List<Position> cut = cuts.take(leaders);
    if (!host.awaitCurrentView()) {
      throw BackupException.noLeader(METADATA_GROUP);
    }
    if (groupCount() != cut.size()) {
      throw BackupException.retriable("the cluster is being split");
    }
    wal.uploadUpTo(cut.stream().map(Position::index).toList(), leaders, destination());
    if (cut.stream().anyMatch(end -> groups.get(end.group()).walStartIndex() > end.index())) {
      throw BackupException.retriable("the cut ends before what has been uploaded");
    }
    List<WalObject> objects = wal.objects();
    List<GroupCut> groupCuts =
        cut.stream().map(end -> groups.get(end.group()).cutAt(end, objects)).toList();
    participants.local().beforeRestorePoint(writer.id());
    hasOnlyRaisedMark = false;
    RestorePoint restorePoint = writer.append(timeMs, groupCuts, objects, newLowWaterMark);
    onCommitted(restorePoint);
    return restorePoint;
  }

  /**
   * Uploads the committed entries of all groups, at most every few seconds, while the next restore
   * point waits for snapshots. Those may then take longer than the journals last.
   */
  void uploadWalAhead() throws IOException {
    long nowMs = host.clock().millis();
    boolean isDue = nowMs >= uploadAheadAtMs.orElse(Long.MAX_VALUE);
    if (isDue || uploadAheadAtMs.isEmpty()) {
      uploadAheadAtMs = OptionalLong.of(nowMs + UPLOAD_AHEAD_INTERVAL.toMillis());
    }
    if (isDue && !wal.isFull()) {
      requireBucket();
      wal.uploadUpTo(
          leaders.stream().map(leader -> leader.report().commitIndex()).toList(),
          leaders,
          destination());
    }
  }

  /**
   * Raises the low-water mark without an upload, in the space of the reserve. Requires a {@link
   * RestorePointWriter#base}.
   */
  void raiseMark(long newLowWaterMark) throws IOException {
    findLeaders();
    writer.requireNewestIntact();
    reserve.release();
    settle();
    participants.local().beforeRestorePoint(writer.id());
    hasOnlyRaisedMark = true;
    writer.raiseMark(newLowWaterMark);
  }

  /** Returns whether {@link #raiseMark} has been called since the last {@link #commit}. */
  boolean hasOnlyRaisedMark() {
    return hasOnlyRaisedMark;
  }

  private void requireBucket() throws IOException {
    Optional<Failure> delaying = delayingFailure(wal.backoff());
    if (delaying.isPresent()) {
      throw delaying.get().toException();
    }
    writer.requireNewestIntact();
  }
}
