package io.ottla.cluster.backup.archive;

import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.replication.api.Checkpoint;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.storage.bucket.BucketException;
import io.ottla.storage.bucket.Content;
import io.ottla.storage.bucket.NoSuchObjectException;
import io.ottla.storage.bucket.ObjectInfo;
import io.ottla.storage.bucket.ObjectStore;
import io.ottla.storage.bucket.RetryingStore;
import io.ottla.storage.segment.SegmentSalvage;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The objects of one cluster, in the directory {@code <name>-<backup id>} of a store. All keys are
 * relative to that directory; see {@link ObjectKeys}. Thread-safe.
 *
 * <h2>Failure</h2>
 *
 * A {@link DamagedArchiveException} needs a definite answer of the store: an object is missing, or
 * has the wrong size or checksum. Any other {@code IOException}, such as throttling, a denial or a
 * broken transfer, says nothing about the object, however often it recurs.
 *
 * @param name the name of the cluster
 * @param id its {@link ClusterIdentity#backupId}
 */
public record ClusterArchive(ObjectStore store, String name, UUID id) {
  /** The number of concurrent requests for small objects. */
  public static final int PARALLEL_REQUESTS = 16;

  private static final int PAGE_KEYS = 1_000;

  /** Renewals leave that many objects within two months, if the store refuses to delete them. */
  private static final int MAX_RENEWED_KEYS = 100_000;

  /** The limit for a checkpoint, which briefly takes twice its size. */
  private static final int MAX_READ_BYTES =
      (int) Math.min(Runtime.getRuntime().maxMemory() / 3, 1 << 30);

  /** Several times as many files as the largest readable snapshot can list. */
  private static final long MAX_CHECKPOINT_FILES = Runtime.getRuntime().maxMemory() / 1024;

  private static final Pattern DIRECTORY = Pattern.compile("(.{1,255})-" + ObjectKeys.ID);

  /** Returns the archive of a cluster, without a request. */
  public static ClusterArchive of(ObjectStore store, ClusterIdentity identity) {
    return new ClusterArchive(store, identity.name(), identity.backupId());
  }

  /** Returns the archives in a store, sorted by directory. Some may have no restore point yet. */
  public static List<ClusterArchive> list(ObjectStore store) throws IOException {
    return store.listDirectories("").stream()
        .map(DIRECTORY::matcher)
        .filter(Matcher::matches)
        .map(match -> new ClusterArchive(store, match.group(1), UUID.fromString(match.group(2))))
        .toList();
  }

  /** Returns this archive for a long operation that begins now; see {@link RetryingStore}. */
  public ClusterArchive withRetries(BooleanSupplier isCancelled) {
    return new ClusterArchive(new RetryingStore(store, isCancelled), name, id);
  }

  /** Returns the name of the cluster's directory, without a slash. */
  public String directory() {
    return directoryOf(name, id);
  }

  /** Returns the {@link #directory} of the archive with this name and id. */
  public static String directoryOf(String name, UUID id) {
    return name + "-" + id;
  }

  private String absolute(String key) {
    return directory() + "/" + key;
  }

  private String relative(ObjectInfo object) {
    return object.key().substring(directory().length() + 1);
  }

  /** Returns the number of the newest restore point, or 0 if there is none. */
  public long newestNumber() throws IOException {
    return lastNumberUpTo(ObjectKeys.MAX_RESTORE_POINT);
  }

  /**
   * Returns the highest number of a restore point that is at most {@code last}, or 0 if there is
   * none. A search must not try each number instead, because one stray key can leave a gap of
   * billions.
   */
  public long lastNumberUpTo(long last) throws IOException {
    if (last < 1) {
      return 0;
    }
    String startAfter =
        last < ObjectKeys.MAX_RESTORE_POINT ? absolute(ObjectKeys.restorePoint(last + 1)) : "";
    while (true) {
      List<ObjectInfo> page = store.list(absolute(ObjectKeys.RESTORE_POINTS), startAfter, 1);
      if (page.isEmpty()) {
        return 0;
      }
      OptionalLong number = ObjectKeys.restorePointNumber(relative(page.getFirst()));
      if (number.isPresent()) {
        return number.getAsLong();
      }
      startAfter = page.getFirst().key();
    }
  }

  /** Returns the newest restore point, if there is one. */
  public Optional<RestorePoint> newest() throws IOException {
    long number = newestNumber();
    return number == 0 ? Optional.empty() : Optional.of(restorePoint(number));
  }

  /**
   * Reads the restore point with this number. A caller that keeps it must either reserve {@link
   * ArchiveMemory}, or use {@link RestorePoint#withoutWal}.
   */
  public RestorePoint restorePoint(long number) throws IOException {
    String key = ObjectKeys.restorePoint(number);
    RestorePoint restorePoint = readRestorePoint(key);
    if (restorePoint.number() != number || restorePoint.parent() >= number) {
      throw new DamagedArchiveException(key, "has an invalid number or parent");
    }
    return restorePoint;
  }

  /** Reads the restore point with this number, or returns empty if it is missing or corrupt. */
  public Optional<RestorePoint> intactRestorePoint(long number) throws IOException {
    try {
      return Optional.of(restorePoint(number));
    } catch (DamagedArchiveException e) {
      return Optional.empty();
    }
  }

  /** Returns the oldest intact restore point that has not expired. */
  public RestorePoint oldest(RestorePoint newest) throws IOException {
    return firstIntact(newest.lowWaterMark(), newest.number() - 1).orElse(newest);
  }

  /**
   * Returns the last intact, unexpired restore point that satisfies a condition, by binary search.
   * The condition must hold for all earlier ones too. The result may lack its WAL.
   */
  public Optional<RestorePoint> findLast(
      RestorePoint newest, ParallelIo.IoFunction<RestorePoint, Boolean> condition)
      throws IOException {
    if (condition.apply(newest)) {
      return Optional.of(newest);
    }
    Optional<RestorePoint> found = Optional.empty();
    long low = newest.lowWaterMark();
    long high = newest.number() - 1;
    while (low <= high) {
      long middle = (low + high) >>> 1;
      Optional<RestorePoint> candidate = firstIntact(middle, high).map(RestorePoint::withoutWal);
      if (candidate.isPresent() && condition.apply(candidate.get())) {
        found = candidate;
        low = candidate.get().number() + 1;
      } else {
        high = middle - 1;
      }
    }
    return found;
  }

  /** Returns the last intact restore point whose number is at most {@code last}. */
  public Optional<RestorePoint> lastIntact(long last) throws IOException {
    for (long number = last; number > 0; number = lastNumberUpTo(number - 1)) {
      Optional<RestorePoint> restorePoint = intactRestorePoint(number);
      if (restorePoint.isPresent()) {
        return restorePoint;
      }
    }
    return Optional.empty();
  }

  private Optional<RestorePoint> firstIntact(long first, long last) throws IOException {
    if (first > last) {
      return Optional.empty();
    }
    List<Long> numbers = List.of(first);
    while (!numbers.isEmpty()) {
      for (long number : numbers) {
        Optional<RestorePoint> restorePoint = intactRestorePoint(number);
        if (restorePoint.isPresent()) {
          return restorePoint;
        }
      }
      numbers = lowestNumbersBetween(numbers.getLast() + 1, last);
    }
    return Optional.empty();
  }

  /**
   * Returns up to one page of the restore points' numbers in an inclusive range, in ascending
   * order.
   */
  private List<Long> lowestNumbersBetween(long first, long last) throws IOException {
    NavigableSet<Long> numbers = new TreeSet<>();
    forEachPage(
        ObjectKeys.RESTORE_POINTS,
        page -> {
          page.forEach(
              object -> ObjectKeys.restorePointNumber(object.key()).ifPresent(numbers::add));
          numbers.removeIf(number -> number < first || number > last);
          while (numbers.size() > PAGE_KEYS) {
            numbers.removeLast();
          }
        });
    return List.copyOf(numbers);
  }

  /**
   * Creates a restore point. Idempotent, so the call can be repeated after an unknown outcome.
   *
   * @return false if a different restore point has that number
   */
  public boolean commit(RestorePoint restorePoint) throws IOException {
    return store.create(
            absolute(ObjectKeys.restorePoint(restorePoint.number())),
            ArchiveJson.encode(restorePoint))
        || restorePoint(restorePoint.number()).equals(restorePoint);
  }

  /**
   * Like {@link #commit}, for a writer's first restore point. Its key may be free only because it
   * was collected while the writer was paused, so this also checks that there is no later restore
   * point.
   */
  public boolean commitFirst(RestorePoint restorePoint) throws IOException {
    return commit(restorePoint) && newestNumber() == restorePoint.number();
  }

  /** Uploads an object under an unused key from {@link ObjectKeys}. */
  public ObjectRef upload(String key, Content content) throws IOException {
    HashedContent hashed = HashedContent.of(key, content);
    var _ = store.create(absolute(key), hashed.content());
    return hashed.object();
  }

  /**
   * Uploads the object of a snapshot, unless this process could not read it. Each snapshot reads
   * its predecessor, so that would prevent all later ones, even after segments have been deleted.
   */
  public ObjectRef uploadSnapshot(String key, Content content) throws IOException {
    if (!ArchiveMemory.canParse(content.sizeBytes())) {
      throw new IOException(
          "a data group of cluster "
              + name
              + " has too many segments for a snapshot: delete events or raise --memory");
    }
    return upload(key, content);
  }

  /**
   * Writes a damaged or missing object again, which repairs every restore point that needs it.
   *
   * @return false, without a request, if the content is not that of the object
   */
  public boolean repair(ObjectRef object, Content content) throws IOException {
    HashedContent hashed = HashedContent.of(object.key(), content);
    boolean isSame = hashed.object().equals(object);
    if (isSame) {
      store.replace(absolute(object.key()), hashed.content());
    }
    return isSame;
  }

  /** Copies an object to another archive, unless it is intact there. */
  public void copyTo(ClusterArchive target, ObjectRef object) throws IOException {
    if (!target.contains(object) || !target.isIntact(object)) {
      target.store.replace(
          target.absolute(object.key()), new Content(object.sizeBytes(), () -> open(object)));
    }
  }

  /** Copies what remains of a damaged object, unless the other archive has as much of it. */
  public void copyUnverifiedTo(ClusterArchive target, String key) throws IOException {
    long sizeBytes = sizeBytesOf(key).orElse(0L);
    if (sizeBytes > target.sizeBytesOf(key).orElse(0L)) {
      target.store.replace(target.absolute(key), new Content(sizeBytes, () -> openUnverified(key)));
    }
  }

  /** Returns the size of an object in bytes, or empty if it is missing. Does not read it. */
  public Optional<Long> sizeBytesOf(String key) throws IOException {
    return store.list(absolute(key), "", 1).stream()
        .filter(object -> relative(object).equals(key))
        .map(ObjectInfo::sizeBytes)
        .findFirst();
  }

  /** Returns whether an object with this key and size exists. Does not read it. */
  public boolean contains(ObjectRef object) throws IOException {
    return sizeBytesOf(object.key()).equals(Optional.of(object.sizeBytes()));
  }

  /**
   * Downloads a whole object, and discards it. Continues a broken download.
   *
   * @throws DamagedArchiveException unless it has the expected size and hash
   */
  public void verify(ObjectRef object) throws IOException {
    ClusterArchive source = store instanceof RetryingStore ? this : withRetries(() -> false);
    try (InputStream in = source.open(object)) {
      in.transferTo(OutputStream.nullOutputStream());
    }
  }

  /** Like {@link #verify}, but returns false for an object that is damaged. */
  public boolean isIntact(ObjectRef object) throws IOException {
    try {
      verify(object);
      return true;
    } catch (DamagedArchiveException e) {
      return false;
    }
  }

  /** Returns a segment's object for its salvage, or empty if it is intact. May download it. */
  public Optional<SegmentSalvage.DamagedObject> findDamaged(ObjectRef object) throws IOException {
    long sizeBytes = sizeBytesOf(object.key()).orElse(0L);
    return sizeBytes == object.sizeBytes() && isIntact(object)
        ? Optional.empty()
        : Optional.of(new SegmentSalvage.DamagedObject(this::open, object.key(), sizeBytes));
  }

  /** Lists the archive, and returns the keys of those objects that are missing or truncated. */
  public List<String> findAbsent(List<ObjectRef> objects) throws IOException {
    Set<ObjectInfo> unseen = new LinkedHashSet<>();
    objects.forEach(object -> unseen.add(new ObjectInfo(object.key(), object.sizeBytes())));
    forEachPage(page -> page.forEach(unseen::remove));
    return unseen.stream().map(ObjectInfo::key).toList();
  }

  /** Reads the snapshot from which a group is restored. */
  public Snapshot snapshot(GroupCut group) throws IOException {
    return snapshot(group.snapshot().object());
  }

  /** Reads the snapshot in an object. */
  public Snapshot snapshot(ObjectRef object) throws IOException {
    try (var _ = ArchiveMemory.reserveForParsing(this, object.key(), object.sizeBytes())) {
      return ArchiveJson.decode(object.key(), read(object), Snapshot.class);
    }
  }

  /** Reads the checkpoint of a snapshot. */
  public Checkpoint checkpoint(Snapshot snapshot) throws IOException {
    return Checkpoint.parse(snapshot.groupId(), read(snapshot.checkpoint()), MAX_CHECKPOINT_FILES)
        .orElseThrow(() ->
            new DamagedArchiveException(
                snapshot.checkpoint().key(), "is not a checkpoint of its group"));
  }

  /** Reads a whole object into memory, and checks its hash. */
  public byte[] read(ObjectRef object) throws IOException {
    if (object.sizeBytes() > MAX_READ_BYTES) {
      throw tooLarge(object.key());
    }
    try (InputStream in = open(object)) {
      return readExactly(in, object.key(), object.sizeBytes());
    }
  }

  private static byte[] readExactly(InputStream in, String key, long sizeBytes) throws IOException {
    byte[] bytes = new byte[Math.toIntExact(sizeBytes)];
    if (in.readNBytes(bytes, 0, bytes.length) < bytes.length || in.read() >= 0) {
      throw new DamagedArchiveException(key, "does not have the expected " + sizeBytes + " bytes");
    }
    return bytes;
  }

  /** Most restore points are small, and take one request. That of a copy lists the whole WAL. */
  private RestorePoint readRestorePoint(String key) throws IOException {
    try (InputStream in = openUnverified(key)) {
      byte[] bytes = in.readNBytes(ArchiveMemory.SMALL_DOCUMENT_BYTES);
      if (in.read() < 0) {
        return ArchiveJson.decode(key, bytes, RestorePoint.class);
      }
    }
    long sizeBytes =
        sizeBytesOf(key).orElseThrow(() -> new DamagedArchiveException(key, "is missing"));
    try (var _ = ArchiveMemory.reserveForParsing(this, key, sizeBytes);
        InputStream in = openUnverified(key)) {
      return ArchiveJson.decode(key, readExactly(in, key, sizeBytes), RestorePoint.class);
    }
  }

  /**
   * Returns the error for an object that exceeds a memory limit. It is not reported as damage,
   * because a server with more memory may have written the object.
   */
  public IOException tooLarge(String key) {
    return new IOException(
        "backup object "
            + absolute(key)
            + " is too large for the memory that is available for backups:"
            + " if it is intact, retry or raise --memory (OTTLA_MEMORY for verify and copy)");
  }

  /** Opens a whole object. The read that reaches its last byte checks the hash. */
  public InputStream open(ObjectRef object) throws IOException {
    return new VerifyingInputStream(openUnverified(object.key()), object);
  }

  /** Opens a range of an object. Checks no hash, and throws the store's own exceptions. */
  public InputStream open(String key, long positionBytes, long lengthBytes) throws IOException {
    return store.open(absolute(key), positionBytes, lengthBytes);
  }

  private InputStream openUnverified(String key) throws IOException {
    try {
      return store.open(absolute(key));
    } catch (NoSuchObjectException e) {
      throw new DamagedArchiveException(key, "is missing", e);
    }
  }

  /** Lists all objects in key order, a page at a time. The consumer may delete them. */
  public void forEachPage(ParallelIo.IoConsumer<List<ObjectInfo>> consumer) throws IOException {
    forEachPage("", consumer);
  }

  private void forEachPage(String prefix, ParallelIo.IoConsumer<List<ObjectInfo>> consumer)
      throws IOException {
    String startAfter = "";
    while (true) {
      List<ObjectInfo> page = store.list(absolute(prefix), startAfter, PAGE_KEYS);
      consumer.accept(
          page.stream()
              .map(object -> new ObjectInfo(relative(object), object.sizeBytes()))
              .toList());
      if (page.size() < PAGE_KEYS) {
        return;
      }
      startAfter = page.getLast().key();
    }
  }

  /** Returns the keys of the heartbeats or of the leases. */
  List<String> listKeys(String prefix) throws IOException {
    List<ObjectInfo> objects = store.list(absolute(prefix), "", MAX_RENEWED_KEYS);
    if (objects.size() == MAX_RENEWED_KEYS) {
      throw new BucketException(absolute(prefix) + " has too many objects");
    }
    return objects.stream().map(this::relative).toList();
  }

  /** Lists twice, because one listing can miss both the old and the new key of a renewal. */
  Set<String> listRenewed(String prefix) throws IOException {
    Set<String> keys = new LinkedHashSet<>(listKeys(prefix));
    keys.addAll(listKeys(prefix));
    return keys;
  }

  /** Creates the empty object of a heartbeat or a lease, and tries to delete those it replaces. */
  public void renew(String key, List<String> replaced) throws IOException {
    var _ = store.create(absolute(key), new byte[0]);
    try {
      for (String old : replaced) {
        if (!old.equals(key)) {
          delete(old);
        }
      }
    } catch (IOException e) {
      // A store that refuses deletions still gets restore points. The collection reports it.
    }
  }

  /**
   * Returns a generation that no segment exceeds. It lists them all, because the objects of a copy
   * can have generations above the numbers of its restore points.
   */
  public long highestGeneration() throws IOException {
    var highest = new LongAccumulator(Math::max, newestNumber());
    forEachPage(
        ObjectKeys.SEGMENTS,
        page -> page.forEach(o -> ObjectKeys.generation(o.key()).ifPresent(highest::accumulate)));
    return highest.get();
  }

  /** Deletes an object, if it exists. */
  public void delete(String key) throws IOException {
    store.delete(absolute(key));
  }

  /**
   * Deletes the whole backup, but no foreign object in its directory. The newest restore point is
   * deleted last, so an interrupted deletion remains visible and can be repeated.
   *
   * @param onDeleted receives the size in bytes of each object but the last, on several threads
   */
  public void deleteAll(LongConsumer onDeleted) throws IOException {
    String newest = ObjectKeys.restorePoint(newestNumber());
    forEachPage(page ->
        ParallelIo.forEach(
            page,
            PARALLEL_REQUESTS,
            object -> {
              if (ObjectKeys.generation(object.key()).isPresent() && !object.key().equals(newest)) {
                delete(object.key());
                onDeleted.accept(object.sizeBytes());
              }
            }));
    for (String prefix : List.of(ObjectKeys.LEASES, ObjectKeys.HEARTBEATS)) {
      ParallelIo.forEach(listKeys(prefix), PARALLEL_REQUESTS, this::delete);
    }
    delete(SpaceReserve.KEY);
    delete(newest);
  }
}
