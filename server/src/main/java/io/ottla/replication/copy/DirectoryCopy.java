package io.ottla.replication.copy;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.Disk.OpenMode;
import io.ottla.platform.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Synchronizes a local directory with a file list of a {@link TransferSource}, and fetches only
 * what is missing locally. Not thread-safe.
 *
 * <p>No progress is recorded. Bytes found in the directory are compared with the source by
 * checksum, so a copy resumes after any failure, and from any source. Later passes of the same
 * instance skip unchanged files, and the part of an append-only file that is already copied.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>Neither a fetched chunk nor a copy of a local file is written into the disk reserve.
 *   <li>A file that may be a hard link to a {@link Basis} is only appended to. If it differs from
 *       the source, it is unlinked and fetched again.
 *   <li>A request to the source covers at most one chunk, so timeouts do not depend on file sizes.
 * </ul>
 */
public final class DirectoryCopy {
  /** The number of bytes compared at the end of a prefix that is expected to equal the source. */
  private static final int OVERLAP_BYTES = 64 * 1024;

  private final Disk disk;
  private final Path directory;
  private final CopyContext context;

  /** The files that earlier passes have copied and fsynced, by relative path. */
  private final Map<Path, TransferFile> copied = new HashMap<>();

  /** The links that any pass has appended to, including passes that failed. */
  private final Set<Path> extended = new HashSet<>();

  /** The files whose fsync has failed. Their basis may hold the same unwritten bytes. */
  private final Set<Path> failedFsyncs = new HashSet<>();

  /** Called after each chunk. May block to throttle the copy, or throw to abort it. */
  @FunctionalInterface
  public interface ProgressListener {
    /**
     * Reports the progress of a pass.
     *
     * @param fetchedBytes the size of the chunk, or 0 if it was only compared
     */
    void onChunk(long doneBytes, long totalBytes, int fetchedBytes) throws IOException;
  }

  /**
   * Local append-only files outside the directory that hold earlier versions of the source's files.
   * Their owner may keep using them, but must ignore bytes past the length that it has written.
   */
  public interface Basis {
    /** Returns the existing local version of the file at a file list index, if there is one. */
    Optional<Path> find(int fileIndex) throws IOException;

    /** Returns true to compare only the end of each local version, and false to compare it all. */
    boolean isIntact();

    /**
     * Called in file list order when a file is complete and fsynced, unless the pass skipped it.
     */
    void onCopied(int fileIndex, Path copy, Reuse reuse) throws IOException;
  }

  /** How a copied file relates to its version in a {@link Basis}. */
  public enum Reuse {
    /** The copy is the local version, and nothing was fetched. */
    UNCHANGED,
    /** The copy is the local version, with fetched bytes appended. */
    EXTENDED,
    /** There is no local version, or it differs from the source. */
    NONE
  }

  /** Creates a copy into a directory, which need not exist or be empty. */
  public DirectoryCopy(Disk disk, Path directory, CopyContext context) {
    this.disk = disk;
    this.directory = directory;
    this.context = context;
  }

  /**
   * Runs one copy pass, and deletes what the file list does not list. The content of the directory
   * is durable when it returns; the caller must fsync its parent.
   *
   * @param isFinal whether the source files no longer change. If false, a file that shrinks is left
   *     for the next pass
   * @return the number of bytes fetched
   * @throws DiskReserveException if the rest does not fit; a later pass resumes the copy
   */
  public long runPass(
      TransferSource source, int fileListId, boolean isFinal, ProgressListener progress)
      throws IOException {
    return new CopyPass(source, fileListId, Optional.empty(), progress).run(isFinal);
  }

  /**
   * Runs a final pass that hard-links and extends the files of a basis. Such a file is not
   * truncated if it is longer than the source's. All passes into the directory must use this
   * method. A failed fsync is recorded in {@code <directory>.failed}, which the caller deletes when
   * the copy is installed or no longer needed.
   *
   * @return the number of bytes fetched
   * @throws DiskReserveException if the rest does not fit; a later pass resumes the copy
   */
  public long runPass(TransferSource source, int fileListId, Basis basis, ProgressListener progress)
      throws IOException {
    return new CopyPass(source, fileListId, Optional.of(basis), progress).run(true);
  }

  private final class CopyPass {
    private final TransferSource source;
    private final int fileListId;
    private final Optional<Basis> basis;
    private final ProgressListener progress;
    private ByteBuffer chunk = ByteBuffer.allocate(0);
    private long totalBytes;

    /** The total size of the files before the current one. */
    private long doneBytes;

    private long fetchedBytes;

    CopyPass(
        TransferSource source, int fileListId, Optional<Basis> basis, ProgressListener progress) {
      this.source = source;
      this.fileListId = fileListId;
      this.basis = basis;
      this.progress = progress;
    }

    long run(boolean isFinal) throws IOException {
      List<TransferFile> files = source.files(fileListId);
      totalBytes = files.stream().mapToLong(file -> Math.max(0, file.sizeBytes())).sum();
      chunk = ByteBuffer.allocate((int) Math.min(totalBytes, TransferSource.CHUNK_BYTES));
      retainOnly(files);
      for (int fileIndex = 0; fileIndex < files.size(); fileIndex++) {
        TransferFile file = files.get(fileIndex);
        if (file.isDirectory()) {
          disk.createDirectories(directory.resolve(file.path()));
          continue;
        }
        boolean isCurrent = file.version() != 0 && file.equals(copied.get(file.path()));
        if (!isCurrent && !copy(fileIndex, file) && isFinal) {
          throw new IOException("the source file is shorter than listed: " + file.path());
        }
        doneBytes += file.sizeBytes();
      }
      forceDirectories(directory);
      return fetchedBytes;
    }

    /** Copies one file. Returns false if the source's file ended early. */
    private boolean copy(int fileIndex, TransferFile file) throws IOException {
      Path target = directory.resolve(file.path());
      disk.createDirectories(target.getParent());
      TransferFile previous = copied.remove(file.path());
      OptionalLong linkedBytes = linkBasis(fileIndex, file, target);
      boolean isLinked = linkedBytes.isPresent();
      long expectedBytes = previous != null && file.appendsTo(previous) ? previous.sizeBytes() : 0;
      long equalBytes = isLinked ? linkedBytes.getAsLong() : resume(fileIndex, file, expectedBytes);
      if (isLinked && equalBytes < file.sizeBytes()) {
        extended.add(target);
      }
      long fetchedBefore = fetchedBytes;
      if (!writeFrom(fileIndex, file, equalBytes)) {
        return false;
      }
      long fileFetchedBytes = fetchedBytes - fetchedBefore;
      if (basis.isPresent()) {
        Reuse linkReuse = extended.contains(target) ? Reuse.EXTENDED : Reuse.UNCHANGED;
        basis.get().onCopied(fileIndex, target, isLinked ? linkReuse : Reuse.NONE);
      }
      if (previous == null) {
        context.recordReused(file.sizeBytes() - fileFetchedBytes);
      }
      copied.put(file.path(), file);
      return true;
    }

    /**
     * Replaces the target with a link to its local version, if that matches the source.
     *
     * @return the number of matching bytes, or empty if the target was left as it is
     */
    private OptionalLong linkBasis(int fileIndex, TransferFile file, Path target)
        throws IOException {
      Optional<Path> local = basis.isPresent() ? basis.get().find(fileIndex) : Optional.empty();
      if (local.isEmpty() || hasFailedFsync(target)) {
        return OptionalLong.empty();
      }
      long commonBytes = Math.min(disk.sizeBytes(local.get()), file.sizeBytes());
      long expectedBytes = basis.orElseThrow().isIntact() ? commonBytes : 0;
      if (equalPrefixBytes(fileIndex, local.get(), commonBytes, expectedBytes) < commonBytes) {
        return OptionalLong.empty();
      }
      disk.delete(target);
      if (!disk.tryHardLink(local.get(), target)) {
        requireSpace(disk.sizeBytes(local.get()), 0);
        disk.link(local.get(), target); // copies the file
      }
      return OptionalLong.of(commonBytes);
    }

    /**
     * Returns the position at which to continue an earlier copy of a file. Deletes a copy that
     * differs from the source if it may be a link.
     */
    private long resume(int fileIndex, TransferFile file, long expectedBytes) throws IOException {
      Path target = directory.resolve(file.path());
      long localBytes = disk.exists(target) ? disk.sizeBytes(target) : 0;
      long commonBytes = Math.min(localBytes, file.sizeBytes());
      long equalBytes = equalPrefixBytes(fileIndex, target, commonBytes, expectedBytes);
      if (basis.isPresent() && equalBytes < localBytes) {
        disk.delete(target);
        return 0;
      }
      return equalBytes;
    }

    /**
     * Returns the position of the first chunk that differs from the source, or {@code limitBytes}.
     *
     * @param expectedBytes the length of a prefix that is considered equal if its end is
     */
    private long equalPrefixBytes(int fileIndex, Path target, long limitBytes, long expectedBytes)
        throws IOException {
      if (limitBytes == 0) {
        return 0;
      }
      try (DiskFile local = disk.open(target, OpenMode.READ)) {
        long position = Math.min(expectedBytes, limitBytes);
        int overlap = (int) Math.min(position, OVERLAP_BYTES);
        if (overlap > 0 && !matchesSource(fileIndex, local, position - overlap, overlap)) {
          position = 0;
        }
        while (position < limitBytes) {
          int length = (int) Math.min(chunk.capacity(), limitBytes - position);
          if (!matchesSource(fileIndex, local, position, length)) {
            break;
          }
          position += length;
        }
        return position;
      }
    }

    /** Completes and fsyncs a file. Returns false if the source's file ended early. */
    private boolean writeFrom(int fileIndex, TransferFile file, long startBytes)
        throws IOException {
      Path target = directory.resolve(file.path());
      OpenMode mode = disk.exists(target) ? OpenMode.READ_WRITE : OpenMode.CREATE;
      try (DiskFile local = disk.open(target, mode)) {
        if (basis.isEmpty() && local.sizeBytes() > file.sizeBytes()) {
          local.truncate(file.sizeBytes());
        }
        for (long position = startBytes; position < file.sizeBytes(); ) {
          int length = (int) Math.min(chunk.capacity(), file.sizeBytes() - position);
          if (!matchesSource(fileIndex, local, position, length)) {
            length = fetch(fileIndex, local, position, length);
          }
          if (length == 0) {
            return false;
          }
          position += length;
        }
        forceOrDelete(local, target, basis.isPresent());
      }
      return true;
    }

    /** Fetches and writes up to {@code length} bytes, and returns their number. */
    private int fetch(int fileIndex, DiskFile local, long position, int length) throws IOException {
      requireSpace(length, position);
      int count = source.read(fileListId, fileIndex, chunk.clear().limit(length), position);
      if (count > 0) {
        fetchedBytes += count;
        context.recordFetched(count);
        local.write(chunk.flip(), position);
        progress.onChunk(doneBytes + position + count, totalBytes, count);
      }
      return count;
    }

    /** Checks that a write at a position of the current file leaves the disk reserve free. */
    private void requireSpace(long sizeBytes, long position) throws IOException {
      if (context.availableBytes(disk.space(directory)) < sizeBytes) {
        throw new DiskReserveException(totalBytes - doneBytes - position);
      }
    }

    private boolean matchesSource(int fileIndex, DiskFile local, long position, int length)
        throws IOException {
      boolean matches =
          readsFully(local, position, length)
              && TransferSource.checksum(chunk.flip())
                  == source.checksum(fileListId, fileIndex, position, length);
      if (matches) {
        progress.onChunk(doneBytes + position + length, totalBytes, 0);
      }
      return matches;
    }

    private boolean readsFully(DiskFile local, long position, int length) {
      try {
        return local.read(chunk.clear().limit(length), position) == length;
      } catch (IOException e) {
        return false; // An unreadable sector is fetched again, like any other damage.
      }
    }
  }

  /** After a failed fsync, a later pass could match cached bytes that never reach the disk. */
  private void forceOrDelete(DiskFile file, Path path, boolean hasBasis) throws IOException {
    try {
      file.force();
    } catch (IOException e) {
      failedFsyncs.add(path);
      disk.delete(path);
      if (hasBasis) {
        disk.createDirectories(failedFsyncMarker(path));
      }
      throw e;
    }
  }

  /** Also consults {@code failedFsyncs}, because the disk may have rejected the marker. */
  private boolean hasFailedFsync(Path path) throws IOException {
    return failedFsyncs.contains(path) || disk.exists(failedFsyncMarker(path));
  }

  /**
   * Returns the empty directory that reports a failed fsync to later instances and processes. It
   * needs no fsync itself, because it only has to last as long as the page cache.
   */
  private Path failedFsyncMarker(Path path) {
    return directory
        .resolveSibling(directory.getFileName() + ".failed")
        .resolve(directory.relativize(path));
  }

  private void retainOnly(List<TransferFile> files) throws IOException {
    Map<Path, Boolean> isDirectoryByPath = new HashMap<>();
    for (TransferFile file : files) {
      isDirectoryByPath.put(directory.resolve(file.path()), file.isDirectory());
      for (Path parent = file.path().getParent(); parent != null; parent = parent.getParent()) {
        isDirectoryByPath.put(directory.resolve(parent), true);
      }
    }
    for (Path path : List.copyOf(copied.keySet())) {
      Path target = directory.resolve(path);
      if (isDirectoryByPath.getOrDefault(target, true) || !disk.exists(target)) {
        copied.remove(path);
      }
    }
    disk.createDirectories(directory);
    deleteUnlisted(directory, isDirectoryByPath);
  }

  private void deleteUnlisted(Path parent, Map<Path, Boolean> isDirectoryByPath)
      throws IOException {
    for (Path child : disk.list(parent)) {
      boolean isDirectory = disk.isDirectory(child);
      if (!Objects.equals(isDirectoryByPath.get(child), isDirectory)) {
        disk.deleteTree(child);
      } else if (isDirectory) {
        deleteUnlisted(child, isDirectoryByPath);
      }
    }
  }

  private void forceDirectories(Path parent) throws IOException {
    for (Path child : disk.list(parent)) {
      if (disk.isDirectory(child)) {
        forceDirectories(child);
      }
    }
    disk.forceDirectory(parent);
  }
}
