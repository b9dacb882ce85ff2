package io.ottla.cluster.backup.archive;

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
 * A restore point, with the unbroken WAL that leads from each group's snapshot to its cut. The WAL
 * is found by following parents, never by a listing, which would include the uploads of fenced
 * writers. Thread-safe.
 *
 * @param wal in journal order for each group
 * @param ancestors the numbers of the earlier restore points that were needed to find it
 * @param memory covers these lists and the results of {@link #objects}, until {@link #close}
 */
public record RestoreChain(
    ClusterArchive archive,
    RestorePoint restorePoint,
    List<WalObject> wal,
    List<Long> ancestors,
    ArchiveMemory memory)
    implements AutoCloseable {
  private static final int ANCESTOR_HEAP_BYTES = 32;
  private static final long READ_AHEAD_BYTES =
      Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 32);

  /**
   * Reads the ancestors of a restore point, as far back as its snapshots. Reads no other object.
   *
   * @throws DamagedArchiveException if one of them is missing or corrupt, or the WAL has a gap
   */
  public static RestoreChain load(ClusterArchive archive, RestorePoint restorePoint)
      throws IOException {
    var memory = new ArchiveMemory(archive);
    try {
      return load(archive, restorePoint, memory);
    } catch (IOException | RuntimeException e) {
      memory.close();
      throw e;
    }
  }

  private static RestoreChain load(
      ClusterArchive archive, RestorePoint restorePoint, ArchiveMemory memory) throws IOException {
    // For each group whose WAL is incomplete, the index of the last entry not yet found.
    Map<Integer, Long> missing = new HashMap<>();
    for (GroupCut group : restorePoint.groups()) {
      if (group.index() > group.snapshot().index()) {
        missing.put(group.group(), group.index());
      }
    }
    List<WalObject> wal = new ArrayList<>();
    List<Long> ancestors = new ArrayList<>();
    Map<Long, RestorePoint> readAhead = new HashMap<>();
    RestorePoint current = restorePoint;
    while (true) {
      long heapBytes = ANCESTOR_HEAP_BYTES;
      for (WalObject object : current.wal().reversed()) {
        if (prepend(object, restorePoint, missing)) {
          wal.add(object);
          heapBytes += object.heapBytes();
        }
      }
      memory.retain(
          ObjectKeys.restorePoint(current.number()),
          ancestors.isEmpty() ? restorePoint.walHeapBytes() : heapBytes);
      if (missing.isEmpty()) {
        return new RestoreChain(
            archive, restorePoint, List.copyOf(wal.reversed()), List.copyOf(ancestors), memory);
      }
      long parent = current.parent();
      if (parent == 0) {
        throw gap(restorePoint, missing.keySet().iterator().next());
      }
      ancestors.add(parent);
      if (!readAhead.containsKey(parent)) {
        readAhead =
            readEndingAt(
                archive, parent, Math.min(ancestors.size(), ClusterArchive.PARALLEL_REQUESTS));
      }
      RestorePoint next = readAhead.get(parent);
      current = next == null ? archive.restorePoint(parent) : next;
    }
  }

  /** Omits the restore points that are too large to keep without a reservation. */
  private static Map<Long, RestorePoint> readEndingAt(ClusterArchive archive, long last, int count)
      throws IOException {
    List<Long> numbers =
        LongStream.rangeClosed(Math.max(1, last - count + 1), last).boxed().toList();
    return ParallelIo.map(
            numbers,
            count,
            number ->
                archive
                    .intactRestorePoint(number)
                    .filter(read -> read.walHeapBytes() <= ArchiveMemory.SMALL_DOCUMENT_BYTES))
        .stream()
        .flatMap(Optional::stream)
        .collect(Collectors.toMap(RestorePoint::number, Function.identity()));
  }

  /** Removes an object's entries from those that are missing, and returns whether it had any. */
  private static boolean prepend(
      WalObject object, RestorePoint restorePoint, Map<Integer, Long> missing)
      throws DamagedArchiveException {
    boolean isNeeded = false;
    for (WalObject.Range range : object.ranges()) {
      Long lastMissing = missing.remove(range.group());
      if (lastMissing == null) {
        continue;
      }
      if (range.lastIndex() != lastMissing) {
        throw gap(restorePoint, range.group());
      }
      isNeeded = true;
      if (range.afterIndex() > restorePoint.groups().get(range.group()).snapshot().index()) {
        missing.put(range.group(), range.afterIndex());
      }
    }
    return isNeeded;
  }

  private static DamagedArchiveException gap(RestorePoint restorePoint, int group) {
    return new DamagedArchiveException(
        ObjectKeys.restorePoint(restorePoint.number()), "has a gap in the WAL of group " + group);
  }

  /**
   * Passes the entries between the snapshot and the cut of some groups to a consumer, on the
   * calling thread. An object is verified before any of its entries is passed.
   */
  public void replay(Set<Integer> groups, WalObject.EntryConsumer consumer) throws IOException {
    Deque<WalObject> remaining = new ArrayDeque<>(wal);
    remaining.removeIf(object ->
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
    return groups.contains(group) && index > restorePoint.groups().get(group).snapshot().index();
  }

  /**
   * Reads the snapshots, and returns all objects of this restore point except the restore points,
   * always in the same order.
   */
  public List<ObjectRef> objects() throws IOException {
    Set<ObjectRef> objects = new LinkedHashSet<>();
    for (GroupCut group : restorePoint.groups()) {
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
   * Returns a restore point without a parent for a copy of {@link #objects} in another archive.
   *
   * @param newest the newest restore point of that archive, which must not be later than this point
   * @param used the counters of the source, which may have risen since this point
   */
  public RestorePoint standaloneRestorePoint(
      Optional<RestorePoint> newest, RestorePoint.Counters used) {
    // A first copy keeps its number, so that the generations of its objects are in the past.
    long number = newest.map(last -> last.number() + 1).orElse(restorePoint.number());
    return new RestorePoint(
        number,
        0,
        RestorePoint.Kind.STANDALONE,
        UUID.randomUUID(),
        true,
        restorePoint.timeMs(),
        restorePoint.clockSkewMs(),
        newest.map(RestorePoint::lowWaterMark).orElse(number),
        restorePoint.collectedAtMs(),
        newest.orElse(restorePoint).counters().max(used),
        restorePoint.groups(),
        wal,
        restorePoint.level(),
        restorePoint.requiresAuthentication());
  }

  @Override
  public void close() {
    memory.close();
  }
}
