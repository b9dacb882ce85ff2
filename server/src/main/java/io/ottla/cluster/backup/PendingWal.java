package io.ottla.cluster.backup;

import io.ottla.cluster.backup.BackupException.Failure;
import io.ottla.cluster.backup.BackupRequest.Destination;
import io.ottla.cluster.backup.BackupRequest.EntryRange;
import io.ottla.cluster.backup.BackupRequest.Position;
import io.ottla.cluster.backup.BackupRequest.UploadWal;
import io.ottla.cluster.backup.BackupRequest.UploadedWal;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.WalObject;
import io.ottla.platform.concurrent.ParallelIo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The WAL objects that have been uploaded since the newest restore point. They are kept across
 * failures and while snapshots are uploaded, so that the journals need not retain their entries.
 * Confined to the coordinator's thread.
 */
final class PendingWal {
  /** Keeps the restore point that lists the objects at a few MiB. */
  private static final int MAX_RANGES = 40_000;

  private final Participants participants;
  private final ClusterArchive archive;
  private final List<GroupBackup> groups;
  private final Runnable onProgress;
  private final UploadBackoff backoff = new UploadBackoff();

  /** In journal order for each group. */
  private final List<WalObject> objects = new ArrayList<>();

  private record NodeRanges(int node, List<EntryRange> ranges) {}

  /**
   * Creates an empty instance.
   *
   * @param groups the session's list, with group k at index k
   * @param onProgress called during a long upload, when the journals may purge more entries
   */
  PendingWal(
      Participants participants,
      ClusterArchive archive,
      List<GroupBackup> groups,
      Runnable onProgress) {
    this.participants = participants;
    this.archive = archive;
    this.groups = groups;
    this.onProgress = onProgress;
  }

  UploadBackoff backoff() {
    return backoff;
  }

  /** Returns the objects that the next restore point needs, and forgets those that it does not. */
  List<WalObject> objects() {
    objects.removeIf(object ->
        object.ranges().stream().noneMatch(range -> groups.get(range.group()).needs(range)));
    return List.copyOf(objects);
  }

  /** Returns whether further objects should wait until a restore point can follow them. */
  boolean isFull() {
    return objects().stream().mapToInt(object -> object.ranges().size()).sum() >= MAX_RANGES;
  }

  /** Returns the lowest generation of the objects, or {@link Long#MAX_VALUE} if there is none. */
  long oldestGeneration() {
    return objects().stream()
        .mapToLong(object -> ObjectKeys.generation(object.object().key()).orElseThrow())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  void onCommitted() {
    objects.clear();
  }

  /**
   * Uploads the entries of each group up to a committed index. A failure keeps what has arrived.
   *
   * @param lastIndexes inclusive, with that of group k at index k
   * @throws BackupException also if entries have left a journal. That group then needs a snapshot
   */
  void uploadUpTo(List<Long> lastIndexes, List<Participants.Leader> leaders, Destination to)
      throws IOException {
    List<NodeRanges> remaining = remaining(lastIndexes, leaders);
    while (!remaining.isEmpty()) {
      List<UploadedWal> uploads =
          ParallelIo.map(remaining, remaining.size(), request -> upload(request, to));
      uploads.forEach(upload -> add(upload, lastIndexes));
      requireComplete(uploads);
      remaining = remaining(lastIndexes, leaders);
      if (!remaining.isEmpty()) {
        onProgress.run();
      }
    }
    backoff.onSuccess();
  }

  private List<NodeRanges> remaining(List<Long> lastIndexes, List<Participants.Leader> leaders) {
    Map<Integer, List<EntryRange>> rangesByNode = new TreeMap<>();
    for (int group = 0; group < lastIndexes.size(); group++) {
      long afterIndex = groups.get(group).walStartIndex();
      if (lastIndexes.get(group) > afterIndex) {
        rangesByNode
            .computeIfAbsent(leaders.get(group).node(), _ -> new ArrayList<>())
            .add(new EntryRange(group, afterIndex, lastIndexes.get(group)));
      }
    }
    return rangesByNode.entrySet().stream()
        .map(node -> new NodeRanges(node.getKey(), node.getValue()))
        .toList();
  }

  /** Returns a failure instead of throwing it, which would lose the uploads of the other nodes. */
  private UploadedWal upload(NodeRanges part, Destination to) {
    var request = new UploadWal(participants.cluster(), UUID.randomUUID(), to, part.ranges());
    try {
      Optional<UploadedWal> result = Optional.empty();
      while (result.isEmpty()) {
        result = participants.call(part.node(), request).orThrow();
      }
      if (!result.get().objects().isEmpty()) {
        Participants.requireVisible(
            archive, part.node(), result.get().objects().getLast().object());
      }
      return result.get();
    } catch (IOException e) {
      return new UploadedWal(List.of(), List.of(), List.of(), Optional.of(Failure.of(e)));
    }
  }

  private void add(UploadedWal upload, List<Long> lastIndexes) {
    objects.addAll(upload.objects());
    for (Position end : upload.ends()) {
      groups.get(end.group()).onWalUploaded(end);
    }
    for (int group : upload.incompleteGroups()) {
      groups.get(group).onGapUpTo(lastIndexes.get(group));
    }
  }

  private void requireComplete(List<UploadedWal> uploads) throws BackupException {
    Optional<Failure> failure =
        uploads.stream().flatMap(upload -> upload.failure().stream()).findFirst();
    if (failure.isPresent()) {
      if (failure.get().cause() == BackupException.Cause.BUCKET) {
        backoff.onFailure(failure.get(), participants.host().clock().millis());
      }
      throw failure.get().toException();
    }
    for (UploadedWal upload : uploads) {
      if (!upload.incompleteGroups().isEmpty()) {
        throw BackupException.retriable(
            "entries of group %s left the journal before they were uploaded"
                .formatted(upload.incompleteGroups().getFirst()));
      }
    }
  }
}
