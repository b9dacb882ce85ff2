package io.ottla.cluster.backup;

import io.ottla.cluster.backup.archive.ArchiveMemory;
import io.ottla.cluster.backup.archive.BackupLease;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.DamagedArchiveException;
import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.WalObject;
import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.storage.bucket.BucketException;
import io.ottla.storage.bucket.ObjectInfo;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass that deletes the objects of expired restore points, and checks that those of the newest
 * one exist. Single use; not thread-safe.
 *
 * <p>Invariant: an object is deleted only if its generation is below a committed low-water mark,
 * and no restore point from that mark on needs it. A later restore point references only objects of
 * those restore points, or of a generation at or above the mark. A deletion is therefore safe
 * however late it arrives, even from a writer that has been fenced.
 *
 * <p>Another cluster may still read segments that no such restore point needs, so those that its
 * {@link BackupLease} protects are kept too.
 */
final class GarbageCollection {
  private static final Logger LOG = LoggerFactory.getLogger(GarbageCollection.class);
  private static final int RESTORE_POINTS_PER_BATCH = 128;

  private final ClusterArchive archive;
  private final RestorePoint newest;
  private final UUID holderId;
  private final BooleanSupplier isCancelled;

  /** The keys below the low-water mark that are still needed. */
  private final Set<String> needed = ConcurrentHashMap.newKeySet();

  /** The snapshots of the preceding restore point, most of which the next one repeats. */
  private Set<String> visitedSnapshots = Set.of();

  private final ArchiveMemory memory;
  private final SortedSet<String> damaged = new TreeSet<>();

  /**
   * Creates a pass.
   *
   * @param newest a committed restore point, whose low-water mark applies
   * @param holderId the {@link BackupLease#holder} of the cluster that wrote it
   */
  GarbageCollection(
      ClusterArchive archive, RestorePoint newest, UUID holderId, BooleanSupplier isCancelled) {
    this.holderId = holderId;
    this.archive = archive;
    this.newest = newest;
    this.memory = new ArchiveMemory(archive);
    this.isCancelled = isCancelled;
  }

  /**
   * Runs the pass. It deletes nothing if a restore point or snapshot that has not expired is
   * damaged or unavailable, because it is then unknown what that one needs.
   *
   * @return the keys of the objects that were found to be missing or corrupt
   */
  SortedSet<String> run() throws IOException {
    try (memory) {
      return collect();
    }
  }

  private SortedSet<String> collect() throws IOException {
    Set<ObjectInfo> unseen = new HashSet<>();
    try {
      addNewestObjects(unseen);
      markRetained();
    } catch (DamagedArchiveException e) {
      damaged.add(e.key());
    }
    if (archive.newest().orElse(newest).lowWaterMark() > newest.lowWaterMark()) {
      // Some of the restore points may have been collected, and their keys reused by fenced
      // writers.
      throw BackupException.retriable("a later garbage collection has begun");
    }
    boolean mayDelete = damaged.isEmpty();
    List<BackupLease> others = findOtherHolders();
    archive.forEachPage(page -> {
      requireNotCancelled();
      page.forEach(unseen::remove);
      if (mayDelete) {
        List<String> keys =
            page.stream()
                .map(ObjectInfo::key)
                .filter(key -> isBelowMark(key) && !needed.contains(key))
                .filter(key -> others.stream().noneMatch(lease -> lease.protects(key)))
                .toList();
        ParallelIo.forEach(keys, ClusterArchive.PARALLEL_REQUESTS, this::deleteUnlessFence);
      }
    });
    unseen.forEach(object -> damaged.add(object.key()));
    return damaged;
  }

  private List<BackupLease> findOtherHolders() throws IOException {
    List<BackupLease> others =
        BackupLease.list(archive).stream().filter(lease -> !lease.isOfWriter(holderId)).toList();
    if (!others.isEmpty()) {
      LOG.warn(
          "keeping the segments of other lease holders, including deleted events, until"
              + " they are retired with 'ottla backup retire': cluster={} holders={}",
          archive.name(),
          others.stream().map(BackupLease::holder).distinct().toList());
    }
    return others;
  }

  private void addNewestObjects(Set<ObjectInfo> objects) throws IOException {
    String source = ObjectKeys.restorePoint(newest.number());
    try (RestoreChain chain = RestoreChain.load(archive, newest)) {
      for (ObjectRef object : chain.objects()) {
        memory.retain(source, ArchiveMemory.heapBytesOf(object.key()));
        objects.add(new ObjectInfo(object.key(), object.sizeBytes()));
      }
    }
  }

  private void markRetained() throws IOException {
    for (long first = newest.lowWaterMark();
        first <= newest.number();
        first += RESTORE_POINTS_PER_BATCH) {
      requireNotCancelled();
      List<Long> numbers =
          LongStream.rangeClosed(first, newest.number())
              .limit(RESTORE_POINTS_PER_BATCH)
              .boxed()
              .toList();
      for (RestorePoint restorePoint :
          ParallelIo.map(numbers, ClusterArchive.PARALLEL_REQUESTS, this::markOwnWal)) {
        markInheritedWal(restorePoint);
        markSnapshots(restorePoint);
      }
    }
  }

  /**
   * Runs on several threads. Returns the restore point without its WAL, so that a batch is small.
   */
  private RestorePoint markOwnWal(long number) throws IOException {
    RestorePoint restorePoint = archive.restorePoint(number);
    keepWal(ObjectKeys.restorePoint(number), restorePoint.wal());
    return restorePoint.withoutWal();
  }

  private void markInheritedWal(RestorePoint restorePoint) throws IOException {
    // Apart from its own WAL, a restore point needs none that its parent does not need.
    if (restorePoint.parent() < newest.lowWaterMark()) {
      String source = ObjectKeys.restorePoint(restorePoint.number());
      try (RestoreChain chain =
          RestoreChain.load(archive, archive.restorePoint(restorePoint.number()))) {
        keepWal(source, chain.wal());
        for (long number : chain.ancestors()) {
          keep(source, ObjectKeys.restorePoint(number));
        }
      }
    }
  }

  private void markSnapshots(RestorePoint restorePoint) throws IOException {
    Set<String> snapshots = new HashSet<>();
    for (GroupCut group : restorePoint.groups()) {
      String key = group.snapshot().object().key();
      if (snapshots.add(key) && !visitedSnapshots.contains(key)) {
        keep(key, key);
        for (ObjectRef object : archive.snapshot(group).objects()) {
          keep(key, object.key());
        }
      }
    }
    visitedSnapshots = snapshots;
  }

  private void keepWal(String sourceKey, List<WalObject> wal) throws IOException {
    for (WalObject object : wal) {
      keep(sourceKey, object.object().key());
    }
  }

  private void keep(String sourceKey, String key) throws IOException {
    if (isBelowMark(key) && needed.add(key)) {
      memory.retain(sourceKey, ArchiveMemory.heapBytesOf(key));
    }
  }

  private boolean isBelowMark(String key) {
    return ObjectKeys.generation(key).orElse(Long.MAX_VALUE) < newest.lowWaterMark();
  }

  private void deleteUnlessFence(String key) throws IOException {
    OptionalLong number = ObjectKeys.restorePointNumber(key);
    if (number.isEmpty() || !mayBeFence(number.getAsLong())) {
      archive.delete(key);
    }
  }

  /** Returns true for a writer's first restore point, and for any that cannot be read. */
  private boolean mayBeFence(long number) throws IOException {
    try {
      return archive.restorePoint(number).isFirstOfWriter();
    } catch (DamagedArchiveException | BucketException e) {
      LOG.debug("keeping an expired restore point: cluster={}", archive.name(), e);
      return true;
    }
  }

  private void requireNotCancelled() throws BackupException {
    if (isCancelled.getAsBoolean()) {
      throw BackupException.retriable("the coordinator has stopped");
    }
  }
}
