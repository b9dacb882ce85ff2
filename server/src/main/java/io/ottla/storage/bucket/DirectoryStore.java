package io.ottla.storage.bucket;

import com.google.common.collect.Comparators;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * An object store in a directory, which several processes may share. Thread-safe.
 *
 * <p>Each object is a file whose relative path is its key. It is written to {@code .uploads/},
 * fsynced, and then hard-linked to its name. Unlike a rename, a link fails if the name exists, also
 * on NFS. Only the owner may read the files.
 *
 * <p>The directory is created by the first write. If it disappears later, as when a volume is
 * unmounted, requests fail instead of creating it again or reporting missing objects. A new process
 * cannot know that, so the store of a server's bucket also requires the empty file {@code
 * .ottla-bucket}; see {@link #requiringMarker}.
 */
public final class DirectoryStore implements ObjectStore {
  /** An upload that has not grown for this long was left by a process that crashed. */
  private static final Duration ABANDONED_UPLOAD_AGE = Duration.ofHours(1);

  private static final int BUFFER_BYTES = 256 * 1024;

  /** How many names of one directory a listing holds. A long retention leaves millions there. */
  private static final int KEYS_PER_SCAN = 1_024;

  /** Listings omit deeper directories, which no backup has. */
  private static final int MAX_DEPTH = 16;

  private static final int MAX_LINK_ATTEMPTS = 100;
  private static final String UNMOUNTED_MESSAGE = "the directory was removed or unmounted";
  private static final String MARKER = ".ottla-bucket";

  private final Disk disk = new SystemDisk();
  private final Path root;
  private final Path uploads;
  private final boolean requiresMarker;
  private volatile boolean isInitialized;

  /** Once the directory has had content, an empty one is taken for an unmounted volume. */
  private volatile boolean hasSeenContent;

  public DirectoryStore(Path root) {
    this(root, false);
  }

  private DirectoryStore(Path root, boolean requiresMarker) {
    this.requiresMarker = requiresMarker;
    this.root = root.toAbsolutePath().normalize();
    this.uploads = this.root.resolve(".uploads");
  }

  /**
   * Returns a store whose requests fail with {@link UninitializedBucketException} while the
   * directory lacks the file that {@link #createMarker} creates.
   */
  static DirectoryStore requiringMarker(Path root) {
    return new DirectoryStore(root, true);
  }

  BucketVolume volume() {
    return new BucketVolume(root);
  }

  /** Durably marks the directory as a bucket, and creates it if necessary. Idempotent. */
  void createMarker() throws IOException {
    callWithoutMarker(
        "create " + MARKER,
        () -> {
          disk.createDirectoriesDurably(uploads);
          if (!disk.exists(root.resolve(MARKER))) {
            disk.writeDurably(root.resolve(MARKER), new byte[0]);
          }
          return root;
        });
  }

  @Override
  public boolean create(String key, Content content) throws IOException {
    return put(key, content, /* replaces= */ false);
  }

  @Override
  public void replace(String key, Content content) throws IOException {
    put(key, content, /* replaces= */ true);
  }

  private boolean put(String key, Content content, boolean replaces) throws IOException {
    Path file = pathOf(key);
    return call(
        "write " + key,
        () -> {
          initialize();
          Path upload = Files.createTempFile(uploads, "", "");
          try {
            deleteUploadsBefore(
                Files.getLastModifiedTime(upload).toInstant().minus(ABANDONED_UPLOAD_AGE));
            write(upload, content);
            boolean isCreated = link(upload, file, replaces);
            // Also if the file exists, because its creator may have crashed before this step.
            forceParents(file);
            return isCreated;
          } finally {
            disk.delete(upload);
          }
        });
  }

  private void initialize() throws IOException {
    if (!isInitialized) {
      requireMounted();
      disk.createDirectoriesDurably(uploads);
      hasSeenContent = true;
      isInitialized = true;
    } else if (!disk.exists(uploads)) {
      throw new IOException(UNMOUNTED_MESSAGE);
    }
  }

  private void deleteUploadsBefore(Instant limit) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(uploads)) {
      for (Path upload : files) {
        if (attributesOf(upload)
            .filter(file -> file.lastModifiedTime().toInstant().isBefore(limit))
            .isPresent()) {
          disk.delete(upload);
        }
      }
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
  }

  private static void write(Path upload, Content content) throws IOException {
    try (InputStream in = fromSource(content::open);
        FileChannel channel = FileChannel.open(upload, StandardOpenOption.WRITE)) {
      OutputStream out = Channels.newOutputStream(channel);
      byte[] buffer = new byte[Math.clamp(content.sizeBytes(), 1, BUFFER_BYTES)];
      int count;
      while ((count = fromSource(() -> in.read(buffer))) >= 0) {
        out.write(buffer, 0, count);
      }
      channel.force(true);
    }
  }

  /**
   * Wraps the failures of an upload's source, so that {@link #call} does not attribute them to the
   * store.
   */
  private static <T> T fromSource(StoreThreads.Task<T> read) {
    try {
      return read.run();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private boolean link(Path upload, Path file, boolean replaces) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        disk.createDirectories(file.getParent());
        if (replaces) {
          disk.rename(upload, file);
        } else {
          Files.createLink(file, upload);
        }
        return true;
      } catch (FileAlreadyExistsException | NoSuchFileException e) {
        if (!replaces && Files.isRegularFile(file)) {
          return false;
        }
        // A concurrent delete may have removed the parent while it was empty.
        if (attempt == MAX_LINK_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private void forceParents(Path file) throws IOException {
    for (Path child = file; !child.equals(root); child = child.getParent()) {
      disk.forceDirectory(child.getParent());
    }
  }

  @Override
  public InputStream open(String key) throws IOException {
    return open(key, 0, OptionalLong.empty());
  }

  @Override
  public InputStream open(String key, long positionBytes, long lengthBytes) throws IOException {
    return open(key, positionBytes, OptionalLong.of(lengthBytes));
  }

  private InputStream open(String key, long positionBytes, OptionalLong rangeBytes)
      throws IOException {
    Path file = pathOf(key);
    return call(
        "read " + key,
        () -> {
          try {
            long lengthBytes = rangeBytes.orElse(disk.sizeBytes(file));
            var in =
                new FileStream(
                    disk.open(file, Disk.OpenMode.READ),
                    positionBytes,
                    Math.clamp(lengthBytes, 1, BUFFER_BYTES));
            hasSeenContent = true;
            return new FixedLengthStream(in, lengthBytes, e -> failure("read " + key, e));
          } catch (NoSuchFileException e) {
            requireRoot();
            throw new NoSuchObjectException(location(), key);
          }
        });
  }

  @Override
  public List<ObjectInfo> list(String prefix, String startAfter, int limit) throws IOException {
    return call("list objects", () -> findObjects(prefix, startAfter, limit));
  }

  /**
   * Visits paths in the order of their keys, so that a short listing reads the attributes of few
   * files.
   */
  private List<ObjectInfo> findObjects(String prefix, String startAfter, int limit)
      throws IOException {
    List<ObjectInfo> objects = new ArrayList<>();
    Predicate<String> isRelevant =
        key -> key.compareTo(startAfter) > 0 || startAfter.startsWith(key);
    var pending = new PendingKeys(isRelevant);
    pending.addChildren(prefix);
    while (!pending.isEmpty() && objects.size() < limit) {
      String key = pending.remove();
      Optional<BasicFileAttributes> attributes = attributesOf(root.resolve(key));
      if (attributes.filter(BasicFileAttributes::isDirectory).isPresent()) {
        pending.addChildren(key + "/");
      } else if (attributes.isPresent() && key.compareTo(startAfter) > 0) {
        objects.add(new ObjectInfo(key, attributes.get().size()));
      }
    }
    requireRoot(); // Last, because the volume may be unmounted during the listing.
    return objects;
  }

  @Override
  public List<String> listDirectories(String prefix) throws IOException {
    return call(
        "list objects",
        () -> {
          List<String> names = new ArrayList<>();
          var pending = new PendingKeys(_ -> true);
          pending.addChildren(prefix);
          while (!pending.isEmpty() && names.size() <= MAX_DIRECTORIES) {
            String key = pending.remove();
            if (mayContainObjects(key)) {
              names.add(key.substring(prefix.length()));
            }
          }
          requireRoot();
          return ObjectKeys.sortedDirectories(this, names);
        });
  }

  private boolean mayContainObjects(String key) throws IOException {
    try {
      return !findObjects(key + "/", "", 1).isEmpty();
    } catch (AccessDeniedException e) {
      return true; // Another user's directory must not fail the listing of its siblings.
    }
  }

  /**
   * Returns the lowest {@link #KEYS_PER_SCAN} matching keys that begin with a prefix and have no
   * slash after it, in ascending order.
   */
  private List<String> childKeys(String prefix, Predicate<String> filter) throws IOException {
    int slash = prefix.lastIndexOf('/');
    Path directory = slash < 0 ? root : pathOf(prefix.substring(0, slash));
    // Opening a pipe would block, and closing a file would release this process's locks on it.
    if (attributesOf(directory).filter(BasicFileAttributes::isDirectory).isEmpty()) {
      return List.of();
    }
    String namePrefix = prefix.substring(slash + 1);
    try (Stream<Path> children = Files.list(directory)) {
      return children
          .map(child -> child.getFileName().toString())
          .filter(name -> name.startsWith(namePrefix) && ObjectKeys.isValid(name))
          .map(prefix.substring(0, slash + 1)::concat)
          .filter(filter)
          .collect(Comparators.least(KEYS_PER_SCAN, Comparator.<String>naturalOrder()));
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  @Override
  public void delete(String key) throws IOException {
    Path file = pathOf(key);
    call(
        "delete " + key,
        () -> {
          boolean existed = Files.deleteIfExists(file);
          if (existed) {
            deleteEmptyParents(file);
          } else {
            requireMounted();
          }
          return existed;
        });
  }

  private void deleteEmptyParents(Path file) throws IOException {
    try {
      for (Path parent = file.getParent();
          !parent.equals(root) && !Files.isSymbolicLink(parent);
          parent = parent.getParent()) {
        disk.delete(parent);
      }
    } catch (DirectoryNotEmptyException e) {
      // The remaining parents contain other objects.
    }
  }

  @Override
  public String location() {
    return root.toString();
  }

  @Override
  public void close() {}

  private Path pathOf(String key) throws BucketException {
    return root.resolve(ObjectKeys.requireValid(key));
  }

  private void requireMarker() throws IOException {
    if (requiresMarker && attributesOf(root.resolve(MARKER)).isEmpty()) {
      throw new UninitializedBucketException(root);
    }
  }

  private void requireMounted() throws IOException {
    requireMarker();
    if (hasSeenContent && !disk.exists(uploads) && isRootEmpty()) {
      throw new IOException(UNMOUNTED_MESSAGE);
    }
  }

  private boolean isRootEmpty() throws IOException {
    if (!Files.isDirectory(root)) {
      return true;
    }
    try (Stream<Path> children = Files.list(root)) {
      return children.findAny().isEmpty();
    }
  }

  private void requireRoot() throws IOException {
    requireMounted();
    if (attributesOf(root).filter(BasicFileAttributes::isDirectory).isEmpty()) {
      throw new IOException("the directory does not exist");
    }
  }

  private static Optional<BasicFileAttributes> attributesOf(Path path) throws IOException {
    try {
      return Optional.of(Files.readAttributes(path, BasicFileAttributes.class));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  private <T> T call(String action, StoreThreads.Task<T> task) throws IOException {
    return callWithoutMarker(
        action,
        () -> {
          requireMarker();
          return task.run();
        });
  }

  private <T> T callWithoutMarker(String action, StoreThreads.Task<T> task) throws IOException {
    try {
      return StoreThreads.call(task);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } catch (IOException e) {
      throw failure(action, e);
    }
  }

  private IOException failure(String action, IOException cause) {
    if (cause instanceof BucketException || cause instanceof InterruptedIOException) {
      return cause;
    }
    String reason =
        switch (cause) {
          case AccessDeniedException denied -> "permission denied for " + denied.getFile();
          case NoSuchFileException missing -> missing.getFile() + " does not exist";
          case FileAlreadyExistsException existing -> existing.getFile() + " already exists";
          default -> cause.getMessage();
        };
    return new BucketException("cannot %s in bucket %s: %s".formatted(action, root, reason), cause);
  }

  /** The keys that a listing has yet to visit, in ascending order. Scans directories in parts. */
  private final class PendingKeys {
    private final Predicate<String> filter;
    private final PriorityQueue<String> keys = new PriorityQueue<>();

    /** The prefix of each incomplete scan, by its last key. */
    private final Map<String, String> incompleteScans = new HashMap<>();

    PendingKeys(Predicate<String> filter) {
      this.filter = filter;
    }

    void addChildren(String prefix) throws IOException {
      if (prefix.chars().filter(character -> character == '/').count() <= MAX_DEPTH) {
        scan(prefix, "");
      }
    }

    private void scan(String prefix, String after) throws IOException {
      List<String> found = childKeys(prefix, filter.and(key -> key.compareTo(after) > 0));
      keys.addAll(found);
      if (found.size() == KEYS_PER_SCAN) {
        incompleteScans.put(found.getLast(), prefix);
      }
    }

    boolean isEmpty() {
      return keys.isEmpty();
    }

    String remove() throws IOException {
      String key = keys.remove();
      String prefix = incompleteScans.remove(key);
      if (prefix != null) {
        scan(prefix, key);
      }
      return key;
    }
  }

  /** Reads a file on the store's threads, one buffer at a time. */
  private static final class FileStream extends BulkInputStream {
    private final DiskFile file;
    private final ByteBuffer buffer;
    private long positionBytes;

    FileStream(DiskFile file, long positionBytes, int bufferBytes) {
      this.file = file;
      this.positionBytes = positionBytes;
      this.buffer = ByteBuffer.allocate(bufferBytes).limit(0);
    }

    @Override
    int readSome(byte[] target, int offset, int length) throws IOException {
      if (!buffer.hasRemaining()) {
        int readBytes =
            StoreThreads.call(() -> file.read(buffer.duplicate().clear(), positionBytes));
        positionBytes += readBytes;
        buffer.clear().limit(readBytes);
      }
      int count = Math.min(length, buffer.remaining());
      buffer.get(target, offset, count);
      return count == 0 ? -1 : count;
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
