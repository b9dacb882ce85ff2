package io.ottla.cluster.archive;

import io.ottla.platform.concurrent.ParallelIo;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * A manifest, with the unbroken WAL that leads from each group's snapshot to its cut. The WAL is
 * found by following parents, never by a listing, which would include the uploads of fenced
 * writers. Thread-safe.
 *
 * @param wal in journal order for each group
 * @param ancestors the numbers of the earlier manifests that were needed to find it
 * @param memory covers these lists and the results of {@link #objects}, until {@link #close}
 */
public record RestorePoint(
    ClusterArchive archive,
    BackupManifest manifest,
    List<WalObject> wal,
    List<Long> ancestors,
    ArchiveMemory memory)
    implements AutoCloseable {
  private static final int ANCESTOR_HEAP_BYTES = 32;
  private static final long READ_AHEAD_BYTES = 16 << 20;

  /**
   * Reads the ancestors of a manifest, as far back as its snapshots. Reads no other object.
   *
   * @throws DamagedArchiveException if one of them is missing or corrupt, or the WAL has a gap
   */
  public static RestorePoint load(ClusterArchive archive, BackupManifest manifest)
      throws IOException {
    var memory = new ArchiveMemory(archive);
    try {
      return load(archive, manifest, memory);
    } catch (IOException | RuntimeException e) {
      memory.close();
      throw e;
    }
  }

  private static RestorePoint load(
      ClusterArchive archive, BackupManifest manifest, ArchiveMemory memory) throws IOException {
    // For each group whose WAL is incomplete, the index of the last entry not yet found.
    Map<Integer, Long> missing = new HashMap<>();
    for (GroupCut group : manifest.groups()) {
      if (group.index() > group.snapshot().index()) {
        missing.put(group.group(), group.index());
      }
    }
    List<WalObject> wal = new ArrayList<>();
    List<Long> ancestors = new ArrayList<>();
    Map<Long, BackupManifest> readAhead = new HashMap<>();
    BackupManifest current = manifest;
    while (true) {
      long heapBytes = ANCESTOR_HEAP_BYTES;
      for (WalObject object : current.wal().reversed()) {
        if (prepend(object, manifest, missing)) {
          wal.add(object);
          heapBytes += object.heapBytes();
        }
      }
      memory.retain(
          ObjectKeys.manifest(current.number()),
          ancestors.isEmpty() ? manifest.walHeapBytes() : heapBytes);
      if (missing.isEmpty()) {
        return new RestorePoint(
            archive, manifest, List.copyOf(wal.reversed()), List.copyOf(ancestors), memory);
      }
      long parent = current.parent();
      if (parent == 0) {
        throw gap(manifest, missing.keySet().iterator().next());
      }
      ancestors.add(parent);
      if (!readAhead.containsKey(parent)) {
        readAhead =
            readEndingAt(
                archive, parent, Math.min(ancestors.size(), ClusterArchive.PARALLEL_REQUESTS));
      }
      BackupManifest next = readAhead.get(parent);
      current = next == null ? archive.manifest(parent) : next;
    }
  }

  /** Omits the manifests that are too large to keep without a reservation. */
  private static Map<Long, BackupManifest> readEndingAt(
      ClusterArchive archive, long last, int count) throws IOException {
    List<Long> numbers =
        LongStream.rangeClosed(Math.max(1, last - count + 1), last).boxed().toList();
    return ParallelIo.map(
            numbers,
            count,
            number ->
                archive
                    .intactManifest(number)
                    .filter(read -> read.walHeapBytes() <= ArchiveMemory.SMALL_DOCUMENT_BYTES))
        .stream()
        .flatMap(Optional::stream)
        .collect(Collectors.toMap(BackupManifest::number, Function.identity()));
  }

  /** Removes an object's entries from those that are missing, and returns whether it had any. */
  private static boolean prepend(
      WalObject object, BackupManifest manifest, Map<Integer, Long> missing)
      throws DamagedArchiveException {
    boolean isNeeded = false;
    for (WalObject.Range range : object.ranges()) {
      Long lastMissing = missing.remove(range.group());
      if (lastMissing == null) {
        continue;
      }
      if (range.lastIndex() != lastMissing) {
        throw gap(manifest, range.group());
      }
      isNeeded = true;
      if (range.afterIndex() > manifest.groups().get(range.group()).snapshot().index()) {
        missing.put(range.group(), range.afterIndex());
      }
    }
    return isNeeded;
  }

  private static DamagedArchiveException gap(BackupManifest manifest, int group) {
    return new DamagedArchiveException(
        ObjectKeys.manifest(manifest.number()), "has a gap in the WAL of group " + group);
  }

  /**
   * Passes the entries between the snapshot and the cut of some groups to a consumer, on the
   * calling thread. An object is verified before any of its entries is passed.
   */
  public void replay(Set<Integer> groups, WalObject.EntryConsumer consumer) throws IOException {
    Deque<WalObject> remaining = new ArrayDeque<>(wal);
    remaining.removeIf(
        object ->
            object.ranges().stream()
                .noneMatch(range -> isReplayed(groups, range.group(), range.lastIndex())));
    while (!remaining.isEmpty()) {
      List<WalObject> batch = new ArrayList<>();
      long batchBytes = 0;
      while (!remaining.isEmpty() && batchBytes < READ_AHEAD_BYTES) {
        batch.add(remaining.remove());
        ObjectRef object = batch.getLast().object();
        if (object.sizeBytes() > WalObject.MAX_BYTES) {
          throw new DamagedArchiveException(object.key(), "is too large for a WAL object");
        }
        batchBytes += object.sizeBytes();
      }
      List<byte[]> contents =
          ParallelIo.map(
              batch, ClusterArchive.PARALLEL_REQUESTS, object -> archive.read(object.object()));
      for (int i = 0; i < batch.size(); i++) {
        batch
            .get(i)
            .decode(
                contents.get(i),
                (group, entry) -> {
                  if (isReplayed(groups, group, entry.index())) {
                    consumer.accept(group, entry);
                  }
                });
      }
    }
  }

  /** Returns whether {@link #replay} passes this entry. */
  public boolean isReplayed(Set<Integer> groups, int group, long index) {
    return groups.contains(group) && index > manifest.groups().get(group).snapshot().index();
  }

  /**
   * Reads the snapshots, and returns all objects of this restore point except the manifests, always
   * in the same order.
   */
  public List<ObjectRef> objects() throws IOException {
    Set<ObjectRef> objects = new LinkedHashSet<>();
    for (GroupCut group : manifest.groups()) {
      objects.add(group.snapshot().object());
      for (ObjectRef object : archive.snapshot(group).objects()) {
        if (objects.add(object)) {
          memory.retain(group.snapshot().object().key(), object.heapBytes());
        }
      }
    }
    wal.forEach(object -> objects.add(object.object()));
    return List.copyOf(objects);
  }

  /**
   * Returns a manifest without a parent for a copy of {@link #objects} in another archive.
   *
   * @param newest the newest manifest of that archive, which must not be later than this point
   * @param used the counters of the source, which may have risen since this point
   */
  public BackupManifest standaloneManifest(
      Optional<BackupManifest> newest, BackupManifest.Counters used) {
    // A first copy keeps its number, so that the generations of its objects are in the past.
    long number = newest.map(last -> last.number() + 1).orElse(manifest.number());
    return new BackupManifest(
        number,
        0,
        BackupManifest.Kind.STANDALONE,
        UUID.randomUUID(),
        true,
        manifest.timeMs(),
        manifest.clockSkewMs(),
        newest.map(BackupManifest::lowWaterMark).orElse(number),
        manifest.collectedAtMs(),
        newest.orElse(manifest).counters().max(used),
        manifest.groups(),
        wal);
  }

  @Override
  public void close() {
    memory.close();
  }
}
