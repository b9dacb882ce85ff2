package io.ottla.cluster.backup;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.backup.BackupRequest.UploadSnapshot;
import io.ottla.cluster.backup.BackupRequest.UploadedSnapshot;
import io.ottla.cluster.backup.archive.ArchiveMemory;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.DamagedArchiveException;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.Snapshot;
import io.ottla.cluster.backup.archive.Snapshot.StoredFile;
import io.ottla.cluster.backup.archive.Snapshot.StoredPartition;
import io.ottla.cluster.backup.archive.SnapshotRef;
import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.LeaderJournal;
import io.ottla.replication.api.LeaderJournal.PinnedCheckpoint;
import io.ottla.state.datagroup.CheckpointedLog;
import io.ottla.state.datagroup.PartitionMetadata;
import io.ottla.state.metadata.BackupDamage;
import io.ottla.storage.bucket.Content;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads the snapshots of the groups that this node leads. They run one at a time, because each
 * holds a checkpoint in memory. Thread-safe.
 *
 * <p>A file keeps the object that it has in the base snapshot. Failing that, it keeps the one from
 * an attempt that was never committed, so repeated attempts become shorter.
 */
final class SnapshotUploader {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotUploader.class);
  private static final int PARALLEL_FILES = 4;
  private static final int MAX_OFFLOADED_SAMPLES = 16;
  private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(5);

  private final BackupHost host;
  private final WalPriority walPriority;
  private final Semaphore turn = new Semaphore(1, true);
  private final ProgressTracker progress = new ProgressTracker();

  /** By group, the files that recent attempts have uploaded. */
  private final Map<Integer, Map<LocalFile.Id, StoredFile>> recentUploads =
      new ConcurrentHashMap<>();

  SnapshotUploader(BackupHost host, WalPriority walPriority) {
    this.host = host;
    this.walPriority = walPriority;
  }

  SnapshotProgress progress() {
    return progress.current();
  }

  UploadedSnapshot upload(ClusterArchive archive, UploadSnapshot request) throws IOException {
    int group = request.group();
    progress.onQueued();
    turn.acquireUninterruptibly();
    try (var memory = new ArchiveMemory(archive)) {
      if (request.checksBase() && !host.awaitCurrentView()) {
        throw BackupException.noLeader(METADATA_GROUP); // The known damage may be stale.
      }
      var attempt =
          new Attempt(
              archive.withRetries(() -> host.localLeader(group).isEmpty()),
              walPriority,
              request,
              host.view().backupDamage(),
              readBase(archive, request, memory),
              recentUploads.computeIfAbsent(group, _ -> new ConcurrentHashMap<>()));
      LeaderJournal leader =
          host.localLeader(group).orElseThrow(() -> BackupException.noLeader(group));
      awaitApplied(leader);
      long timeMs = host.clock().millis();
      try (PinnedCheckpoint pinned = leader.pinCheckpoint()) {
        return attempt.run(pinned, timeMs, progress);
      }
    } finally {
      progress.onEnded();
      turn.release();
    }
  }

  /** The WAL may begin at the commit index, and an earlier checkpoint would then be discarded. */
  private static void awaitApplied(LeaderJournal leader) throws InterruptedIOException {
    try {
      var _ = leader.confirm(leader.commitIndex(), APPLY_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the server is stopping");
    }
  }

  private static Map<LocalFile.Id, StoredFile> readBase(
      ClusterArchive archive, UploadSnapshot request, ArchiveMemory memory) throws IOException {
    Map<LocalFile.Id, StoredFile> files = new HashMap<>();
    if (request.base().isPresent()) {
      try {
        for (StoredPartition partition : archive.snapshot(request.base().get()).partitions()) {
          for (StoredFile file : partition.files()) {
            memory.retain(request.base().get().key(), file.heapBytes());
            files.put(LocalFile.Id.of(partition, file), file);
          }
        }
      } catch (DamagedArchiveException e) {
        LOG.warn(
            "uploading all files again: cluster={} group={} reason={}",
            archive.name(),
            request.group(),
            e.getMessage());
      }
    }
    return files;
  }

  private record Attempt(
      ClusterArchive archive,
      WalPriority walPriority,
      UploadSnapshot request,
      BackupDamage damage,
      Map<LocalFile.Id, StoredFile> base,
      Map<LocalFile.Id, StoredFile> recent) {
    UploadedSnapshot run(PinnedCheckpoint pinned, long timeMs, ProgressTracker progress)
        throws IOException {
      Checkpoint checkpoint = pinned.checkpoint();
      int group = request.group();
      long generation = request.destination().generation();
      List<CheckpointedLog> logs =
          checkpoint.files().isEmpty() ? List.of() : CheckpointedLog.listOf(group, checkpoint);
      List<ObjectRef> offloaded = offloadedObjects(logs);
      List<LocalFile> files =
          logs.stream().flatMap(log -> LocalFile.listOf(pinned, log).stream()).toList();
      recent.keySet().retainAll(files.stream().map(LocalFile::id).collect(Collectors.toSet()));
      List<StoredFile> stored = storeAll(files, progress);

      Map<Path, List<StoredFile>> byDirectory = new HashMap<>();
      long oldestGeneration = generation;
      long mutableBytes = checkpoint.state().remaining();
      for (int i = 0; i < files.size(); i++) {
        LocalFile file = files.get(i);
        byDirectory
            .computeIfAbsent(file.log().directory(), _ -> new ArrayList<>())
            .add(stored.get(i));
        if (!stored.get(i).equals(base.get(file.id()))) {
          oldestGeneration = Math.min(oldestGeneration, generationOf(stored.get(i)));
          mutableBytes += file.isActiveSegment() ? file.id().sizeBytes() : 0;
        }
      }
      var snapshot =
          new Snapshot(
              checkpoint.group(),
              archive.upload(
                  ObjectKeys.newCheckpoint(group, checkpoint.index(), generation),
                  walPriority.pace(Content.of(checkpoint.toBytes()))),
              logs.stream()
                  .map(log -> describe(log, byDirectory.getOrDefault(log.directory(), List.of())))
                  .toList(),
              offloaded);
      ObjectRef object =
          archive.uploadSnapshot(
              ObjectKeys.newSnapshot(group, checkpoint.index(), generation),
              Content.of(snapshot.toBytes()));
      return new UploadedSnapshot(
          new SnapshotRef(object, checkpoint.index(), timeMs, mutableBytes), oldestGeneration);
    }

    /** Fails if a new backup is begun in a store other than the one with the offloaded segments. */
    private List<ObjectRef> offloadedObjects(List<CheckpointedLog> logs) throws IOException {
      List<ObjectRef> objects =
          logs.stream()
              .flatMap(log -> log.log().remoteSegments().values().stream())
              .map(remote -> new ObjectRef(remote.key(), remote.sizeBytes(), remote.sha256()))
              .distinct()
              .toList();
      if (request.destination().generation() == 0 && !objects.isEmpty()) {
        List<ObjectRef> samples = objects.stream().limit(MAX_OFFLOADED_SAMPLES).toList();
        if (!ParallelIo.map(samples, PARALLEL_FILES, archive::contains).contains(true)) {
          throw new BackupException(
              BackupException.Cause.BUCKET,
              ("bucket %s does not have the offloaded segments: copy %s from the previous bucket,"
                      + " or give them up with: ottla backup now --take-over --accept-loss")
                  .formatted(archive.store().location(), archive.directory()));
        }
      }
      return objects;
    }

    private List<StoredFile> storeAll(List<LocalFile> files, ProgressTracker progress)
        throws IOException {
      progress.onStarted(files.stream().mapToLong(file -> file.id().sizeBytes()).sum());
      return ParallelIo.map(
          files,
          PARALLEL_FILES,
          file -> {
            StoredFile stored = store(file);
            progress.onStored(stored.sizeBytes());
            return stored;
          });
    }

    private StoredFile store(LocalFile file) throws IOException {
      Optional<StoredFile> existing = findExisting(file);
      if (existing.isPresent() && !existing.get().isCorrupt()) {
        return existing.get();
      }
      Optional<Content> verified = file.verifiedContent();
      if (existing.isPresent() && verified.isEmpty()) {
        return existing.get();
      }
      LocalFile.Id id = file.id();
      String key =
          ObjectKeys.newFile(
              id.topicId(), id.partition(), id.name(), request.destination().generation());
      ObjectRef object =
          archive.upload(key, walPriority.pace(verified.orElseGet(file::rawContent)));
      file.requireSamePartition();
      if (verified.isEmpty()) {
        LOG.warn(
            "backed up a corrupt file that no replica could repair: cluster={} file={}",
            archive.name(),
            file.path());
      }
      var stored =
          new StoredFile(id.name(), id.sizeBytes(), id.version(), verified.isEmpty(), object);
      recent.put(id, stored);
      return stored;
    }

    /** Returns whether a file's object is usable, after uploading it again if it is damaged. */
    private boolean checkOrRepair(LocalFile file, ObjectRef object) throws IOException {
      // No scrubber reads a one-off backup.
      boolean isOneOff = request.destination().url().isPresent();
      if (isOneOff
          ? archive.isIntact(object)
          : damage.find(object.key()).isEmpty() && archive.contains(object)) {
        return true;
      }
      Optional<Content> content = file.verifiedContent();
      return content.isPresent() && archive.repair(object, walPriority.pace(content.get()));
    }

    private Optional<StoredFile> findExisting(LocalFile file) throws IOException {
      LocalFile.Id id = file.id();
      StoredFile committed = base.get(id);
      if (committed != null && (!request.checksBase() || checkOrRepair(file, committed.object()))) {
        recent.remove(id);
        return Optional.of(committed);
      }
      StoredFile uploaded = recent.get(id);
      return uploaded != null
              && generationOf(uploaded) >= request.destination().lowWaterMark()
              && archive.contains(uploaded.object())
          ? Optional.of(uploaded)
          : Optional.empty();
    }
  }

  private static long generationOf(StoredFile file) {
    return ObjectKeys.generation(file.object().key()).orElseThrow();
  }

  private static StoredPartition describe(CheckpointedLog log, List<StoredFile> files) {
    PartitionMetadata metadata = log.metadata();
    return new StoredPartition(
        metadata.topicId(),
        metadata.partition(),
        log.directory().toString(),
        new String(metadata.toBytes(), StandardCharsets.UTF_8),
        files);
  }

  /** Counts the uploads, and the bytes of the running one. Thread-safe. */
  private static final class ProgressTracker {
    private int remaining;
    private long doneBytes;
    private long totalBytes;

    synchronized void onQueued() {
      remaining++;
    }

    synchronized void onStarted(long sizeBytes) {
      totalBytes = sizeBytes;
    }

    synchronized void onStored(long sizeBytes) {
      doneBytes += sizeBytes;
    }

    synchronized void onEnded() {
      remaining--;
      doneBytes = 0;
      totalBytes = 0;
    }

    synchronized SnapshotProgress current() {
      return new SnapshotProgress(remaining, doneBytes, totalBytes);
    }
  }
}
