package io.ottla.cluster.backup;

import io.ottla.cluster.archive.BackupManifest;
import io.ottla.cluster.archive.GroupCut;
import io.ottla.cluster.archive.ObjectRef;
import io.ottla.cluster.archive.WalObject;
import io.ottla.cluster.backup.BackupException.Failure;
import io.ottla.cluster.backup.BackupRequest.Continuity;
import io.ottla.cluster.backup.BackupRequest.Destination;
import io.ottla.cluster.backup.BackupRequest.EntryRange;
import io.ottla.cluster.backup.BackupRequest.Position;
import io.ottla.cluster.backup.BackupRequest.UploadSnapshot;
import io.ottla.cluster.backup.BackupRequest.UploadWal;
import io.ottla.cluster.backup.BackupRequest.UploadedWal;
import io.ottla.platform.concurrent.ParallelIo;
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
 * Produces the restore points of one {@link ManifestWriter}. A round calls {@link #prepare}, and
 * then {@link #commit} if a restore point is possible and wanted. Confined to one thread.
 */
final class BackupSession {
  private static final Logger LOG = LoggerFactory.getLogger(BackupSession.class);

  private final BackupHost host;
  private final Participants participants;
  private final ManifestWriter writer;
  private final Optional<String> url;
  private final ConsistentCuts cuts;

  // Group k is at index k in both.
  private final List<GroupBackup> groups = new ArrayList<>();
  private List<Participants.Leader> leaders = List.of();

  private final UploadBackoff walBackoff = new UploadBackoff();

  /** Whether a caller is waiting for the current round, which then ignores all backoffs. */
  private boolean isDemanded;

  /** The groups whose snapshots began for that caller. Older failures are not reported to it. */
  private final Set<Integer> demandedSnapshots = new HashSet<>();

  /**
   * Creates a session.
   *
   * @param url the store of a one-off backup, or empty for the nodes' bucket
   */
  BackupSession(Participants participants, ManifestWriter writer, Optional<String> url) {
    this.host = participants.host();
    this.participants = participants;
    this.writer = writer;
    this.url = url;
    this.cuts = new ConsistentCuts(participants);
    continuedCut().forEach(cut -> groups.add(new GroupBackup(cut.group(), Optional.of(cut))));
  }

  ManifestWriter writer() {
    return writer;
  }

  /** Returns the cut that the journals must continue. A restored cluster has new journals. */
  private List<GroupCut> continuedCut() {
    return writer
        .base()
        .filter(manifest -> manifest.kind() == BackupManifest.Kind.CONTINUOUS)
        .map(BackupManifest::groups)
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
    writer.settle().ifPresent(manifest -> groups.forEach(group -> group.onCommitted(manifest)));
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
    List<Position> previous =
        continuedCut().stream()
            .map(cut -> new Position(cut.group(), cut.term(), cut.index(), cut.checksum()))
            .toList();
    leaders = participants.findLeaders(groupCount(), previous);
    if (leaders.size() < groups.size()
        || leaders.stream()
            .anyMatch(leader -> leader.report().continuity() == Continuity.DIVERGES)) {
      writer.renounce();
      throw BackupException.retriable("the backup has entries that this cluster lacks");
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

  private Optional<Failure> delayingFailure(UploadBackoff backoff) {
    return isDemanded ? Optional.empty() : backoff.delayingFailure(host.clock().millis());
  }

  /** Starts or polls a group's snapshot, and returns its failure if there is one to report. */
  private Optional<Failure> advanceSnapshot(Participants.Leader leader, Duration maxAge)
      throws IOException {
    int number = leader.report().group();
    GroupBackup group = groups.get(number);
    if (group.hasUnbrokenWal() && leader.report().continuity() != Continuity.CONTINUES) {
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

  /** A group that a split has created since the newest manifest reuses its parent's objects. */
  private Optional<ObjectRef> baseSnapshot(int group) {
    return writer
        .base()
        .map(BackupManifest::groups)
        .map(cut -> cut.get(group < cut.size() ? group : 1 + (group - 1) % (cut.size() - 1)))
        .map(cut -> cut.snapshot().object());
  }

  private Destination destination() {
    return new Destination(
        url, writer.newestNumber(), writer.newest().map(BackupManifest::lowWaterMark).orElse(0L));
  }

  /** Returns whether each group has a snapshot from which its WAL can continue. */
  boolean isReady() {
    return groups.stream().allMatch(GroupBackup::isReady);
  }

  boolean isUploading() {
    return groups.stream().anyMatch(GroupBackup::isUploading);
  }

  long oldestRunningGeneration() {
    return groups.stream().mapToLong(GroupBackup::runningGeneration).min().orElse(Long.MAX_VALUE);
  }

  boolean hasNewEntries() {
    return leaders.stream()
        .map(Participants.Leader::report)
        .anyMatch(leader -> groups.get(leader.group()).hasNewEntries(leader));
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
   * Takes a cut, uploads the entries up to it, and creates its manifest. Requires {@link #isReady}.
   *
   * @param newLowWaterMark present if a garbage collection is to follow
   */
  BackupManifest commit(OptionalLong newLowWaterMark) throws IOException {
    Optional<Failure> delaying = delayingFailure(walBackoff);
    if (delaying.isPresent()) {
      throw delaying.get().toException();
    }
    writer.requireNewestIntact(); // Also keeps proposals from being delayed during an outage.
    long timeMs = host.clock().millis();
    List<Position> cut = cuts.take(leaders);
    if (!host.awaitCurrentView()) {
      throw BackupException.noLeader(0);
    }
    if (groupCount() != cut.size()) {
      throw BackupException.retriable("the cluster is being split");
    }
    List<WalObject> wal = uploadWal(cut);
    List<GroupCut> groupCuts =
        cut.stream().map(position -> groups.get(position.group()).cutAt(position, wal)).toList();
    participants.local().beforeManifest(writer.id());
    BackupManifest manifest = writer.append(timeMs, groupCuts, wal, newLowWaterMark);
    groups.forEach(group -> group.onCommitted(manifest));
    return manifest;
  }

  private List<WalObject> uploadWal(List<Position> cut) throws IOException {
    Map<Integer, List<EntryRange>> rangesByNode = new TreeMap<>();
    for (Position position : cut) {
      long afterIndex = groups.get(position.group()).walStartIndex();
      if (position.index() > afterIndex) {
        rangesByNode
            .computeIfAbsent(leaders.get(position.group()).node(), _ -> new ArrayList<>())
            .add(new EntryRange(position.group(), afterIndex, position.index()));
      }
    }
    List<UploadedWal> uploads;
    try {
      uploads =
          ParallelIo.map(
              List.copyOf(rangesByNode.entrySet()),
              rangesByNode.size(),
              node -> uploadWal(node.getKey(), node.getValue()));
    } catch (IOException e) {
      Failure failure = Failure.of(e);
      if (failure.cause() == BackupException.Cause.BUCKET) {
        walBackoff.onFailure(failure, host.clock().millis());
      }
      throw e;
    }
    walBackoff.onSuccess();
    List<Integer> incomplete =
        uploads.stream().flatMap(upload -> upload.incompleteGroups().stream()).toList();
    if (!incomplete.isEmpty()) {
      incomplete.forEach(group -> groups.get(group).reset());
      throw BackupException.retriable(
          "entries of group %s left the journal before they were uploaded"
              .formatted(incomplete.getFirst()));
    }
    return uploads.stream().flatMap(upload -> upload.objects().stream()).toList();
  }

  private UploadedWal uploadWal(int node, List<EntryRange> ranges) throws IOException {
    var request = new UploadWal(participants.cluster(), UUID.randomUUID(), destination(), ranges);
    Optional<UploadedWal> result = Optional.empty();
    while (result.isEmpty()) {
      result = participants.call(node, request).orThrow();
    }
    if (!result.get().objects().isEmpty()) {
      Participants.requireVisible(
          writer.archive(), node, result.get().objects().getLast().object());
    }
    return result.get();
  }
}
