package io.ottla.storage.bucket;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The object store as the server uses it: requests are counted, and no object is created until the
 * store has passed a probe. Thread-safe.
 *
 * <p>The probe is needed because some S3-compatible services ignore {@code If-None-Match} without
 * an error. Two writers could then overwrite each other's restore points. Others do not sort their
 * listings, so that a restore would not find the newest restore point. Reads do not trigger the
 * probe, so they work with read-only credentials.
 */
public final class Bucket implements ObjectStore {
  private static final Logger LOG = LoggerFactory.getLogger(Bucket.class);
  private static final long HEAP_BYTES_PER_BUFFERED_UPLOAD = 256L << 20;

  private static final int MAX_LISTINGS = 4;

  /**
   * Not sorted in either direction. A service that sorts by a hash passes one probe in 720, and
   * then fails on a later listing.
   */
  private static final List<String> PROBE_SUFFIXES = List.of("-3", "-6", "-1", "-4", "-2", "-5");

  private final ObjectStore store;
  private final Semaphore listings = new Semaphore(MAX_LISTINGS, true);
  private final Semaphore bufferedUploads =
      new Semaphore(
          Math.max(
              1,
              Math.round(
                  (float) Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_BUFFERED_UPLOAD)),
          true);
  private final Map<Operation, Counters> counters = new EnumMap<>(Operation.class);
  private volatile boolean hasPassedProbe;

  /** The totals of one operation since the bucket was opened. Thread-safe. */
  public static final class Counters {
    private final LongAdder requests = new LongAdder();
    private final LongAdder errors = new LongAdder();
    private final LongAdder bytes = new LongAdder();

    /** Returns the number of calls. Their retries and further pages are not counted. */
    public long requests() {
      return requests.sum();
    }

    /** Returns the number of failures. A key that is absent or already exists is not a failure. */
    public long errors() {
      return errors.sum();
    }

    /** Returns the number of bytes of objects that were transferred. */
    public long bytes() {
      return bytes.sum();
    }
  }

  /** Wraps a store, which is closed together with this bucket. */
  public Bucket(ObjectStore store) {
    this.store = store;
    for (Operation operation : Operation.values()) {
      counters.put(operation, new Counters());
    }
  }

  /** Returns the bucket at a location, without any I/O. */
  public static Bucket open(BucketUrl url) {
    return new Bucket(url.open());
  }

  /**
   * Returns the bucket of a server, without any I/O. If it is a directory, its requests fail until
   * {@link #initialize} has been called on any server, and while its volume is not mounted.
   */
  public static Bucket openConfigured(BucketUrl url) {
    return url instanceof BucketUrl.Directory(Path path)
        ? new Bucket(DirectoryStore.requiringMarker(path))
        : open(url);
  }

  /** Returns empty unless the bucket is a directory. */
  public Optional<BucketVolume> volume() {
    return store instanceof DirectoryStore directory
        ? Optional.of(directory.volume())
        : Optional.empty();
  }

  /** Makes a directory a bucket, and probes the store. Idempotent, and changes no object. */
  public void initialize() throws IOException {
    if (store instanceof DirectoryStore directory) {
      directory.createMarker();
    }
    probe();
  }

  @Override
  public InputStream open(String key) throws IOException {
    return new CountingStream(count(Operation.GET, () -> store.open(key)));
  }

  @Override
  public InputStream open(String key, long positionBytes, long lengthBytes) throws IOException {
    return new CountingStream(
        count(Operation.GET, () -> store.open(key, positionBytes, lengthBytes)));
  }

  /**
   * Returns the permits for uploads that buffer up to about 32 MiB each. All clusters share them,
   * because all have a backlog when an outage ends.
   */
  public Semaphore bufferedUploads() {
    return bufferedUploads;
  }

  /** Returns the permits for listings of all backups, which any number of clients can request. */
  public Semaphore listings() {
    return listings;
  }

  /** Returns the live counters of each operation. */
  public Map<Operation, Counters> counters() {
    return Collections.unmodifiableMap(counters);
  }

  /**
   * Tests each operation on a temporary object, unless an earlier probe has succeeded.
   *
   * @throws BucketException if the store is unavailable or unsuitable
   */
  public void probe() throws IOException {
    if (hasPassedProbe) {
      return;
    }
    String key = "probe-" + UUID.randomUUID();
    byte[] original = {1, 2, 3};
    // First, so that repeated probes leave no objects in a store that denies deletions.
    try {
      deleteObject(key);
    } catch (BucketException e) {
      // Most wrong settings fail here, and a bare "cannot delete" would suggest a deletion of data.
      throw new BucketException("a test with a temporary object failed: " + e.getMessage(), e);
    }
    try (Closeable _ = () -> deleteObject(key)) {
      createObject(key, Content.of(original));
      require(
          !createObject(key, Content.of(new byte[original.length])),
          "ignores conditional writes (If-None-Match)");
      require(get(key, 1, 1)[0] == original[1], "does not return the bytes that were written");
      require(!list(key, "", 1).isEmpty(), "does not list new objects immediately");
    }
    if (store instanceof S3Store) { // The other stores sort their listings themselves.
      probeListings(key);
    }
    hasPassedProbe = true;
  }

  /** Gives the store a listing of several objects, whose order it checks. */
  private void probeListings(String prefix) throws IOException {
    List<String> keys = new ArrayList<>();
    try (Closeable _ = () -> deleteObjects(keys)) {
      for (String suffix : PROBE_SUFFIXES) {
        keys.add(prefix + suffix);
        createObject(keys.getLast(), Content.of(new byte[1]));
      }
      require(list(prefix).size() == keys.size(), "does not list new objects immediately");
      require(!list(prefix, keys.getFirst(), 1).isEmpty(), "cannot continue a listing");
    }
  }

  private void deleteObjects(List<String> keys) throws IOException {
    for (String key : keys) {
      deleteObject(key);
    }
  }

  private void require(boolean isSuitable, String defect) throws BucketException {
    if (!isSuitable) {
      throw new UnsuitableStoreException(location(), defect);
    }
  }

  @Override
  public boolean create(String key, Content content) throws IOException {
    probe();
    return createObject(key, content);
  }

  @Override
  public void replace(String key, Content content) throws IOException {
    probe();
    count(
        Operation.CREATE,
        () -> {
          store.replace(key, content);
          return key;
        });
    counters.get(Operation.CREATE).bytes.add(content.sizeBytes());
  }

  private boolean createObject(String key, Content content) throws IOException {
    boolean isCreated = count(Operation.CREATE, () -> store.create(key, content));
    counters.get(Operation.CREATE).bytes.add(content.sizeBytes());
    return isCreated;
  }

  @Override
  public List<ObjectInfo> list(String prefix, String startAfter, int limit) throws IOException {
    return count(Operation.LIST, () -> store.list(prefix, startAfter, limit));
  }

  @Override
  public List<String> listDirectories(String prefix) throws IOException {
    return count(Operation.LIST, () -> store.listDirectories(prefix));
  }

  /** Proceeds if the probe only fails to complete, because it needs space that a deletion frees. */
  @Override
  public void delete(String key) throws IOException {
    try {
      probe();
    } catch (UnsuitableStoreException e) {
      throw e;
    } catch (BucketException e) {
      LOG.debug("deleting without a probe: bucket={}", location(), e);
    }
    deleteObject(key);
  }

  private void deleteObject(String key) throws IOException {
    count(
        Operation.DELETE,
        () -> {
          store.delete(key);
          return key;
        });
  }

  @Override
  public String location() {
    return store.location();
  }

  @Override
  public void close() {
    store.close();
  }

  private <T> T count(Operation operation, StoreThreads.Task<T> request) throws IOException {
    counters.get(operation).requests.increment();
    return countErrors(operation, request);
  }

  private <T> T countErrors(Operation operation, StoreThreads.Task<T> task) throws IOException {
    try {
      return task.run();
    } catch (BucketException e) {
      if (!(e instanceof NoSuchObjectException)) {
        counters.get(operation).errors.increment();
      }
      throw e;
    }
  }

  private final class CountingStream extends BulkInputStream {
    private final InputStream source;

    CountingStream(InputStream source) {
      this.source = source;
    }

    @Override
    int readSome(byte[] target, int offset, int length) throws IOException {
      int count = countErrors(Operation.GET, () -> source.read(target, offset, length));
      counters.get(Operation.GET).bytes.add(Math.max(0, count));
      return count;
    }

    @Override
    public void close() throws IOException {
      source.close();
    }
  }
}
