package io.ottla.cluster.backup.restore;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.FileDownloader;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.platform.disk.Disk;
import io.ottla.storage.bucket.Content;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files that this node's restores have downloaded, which the next restore uses if one fails.
 * Each is a hard link to the file that the replay works on, so it needs no space of its own until
 * then.
 *
 * <h2>On disk</h2>
 *
 * <pre>{@code
 * <UUID of the object's key and hash>.<CRC-32C of the file when it was downloaded>
 * }</pre>
 *
 * <h2>Invariants</h2>
 *
 * A kept file is never written through this link, and is used only if its start still has that
 * checksum. It may therefore have been appended to, overwritten or deleted at any time.
 *
 * <h2>Threads</h2>
 *
 * Thread-safe. The monitor guards {@code expiry}.
 */
final class KeptDownloads implements FileDownloader {
  private static final Logger LOG = LoggerFactory.getLogger(KeptDownloads.class);

  /** The files occupy the disk, and may hold deleted events. */
  private static final Duration RETENTION = Duration.ofHours(1);

  private final Disk disk;
  private final Path directory;

  /** By the first part of their names. */
  private final Map<String, Path> files = new ConcurrentHashMap<>();

  private CompletableFuture<Boolean> expiry = new CompletableFuture<>();

  KeptDownloads(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
  }

  private static String idOf(ObjectRef object) {
    return UUID.nameUUIDFromBytes((object.key() + object.sha256()).getBytes(UTF_8)).toString();
  }

  /**
   * Begins a restore, and deletes the files of other objects than its own.
   *
   * @return the size of the remaining files, whose space the restore takes over
   */
  long begin(RestoreChain chain) throws IOException {
    cancelExpiry();
    files.clear();
    disk.createDirectories(directory);
    List<Path> kept = disk.list(directory);
    Set<String> needed =
        kept.isEmpty()
            ? Set.of()
            : chain.objects().stream().map(KeptDownloads::idOf).collect(Collectors.toSet());
    long sizeBytes = 0;
    for (Path file : kept) {
      String id = String.valueOf(file.getFileName()).replaceFirst("\\..*", "");
      if (needed.contains(id) && files.putIfAbsent(id, file) == null) {
        sizeBytes += disk.sizeBytes(file);
      } else {
        disk.delete(file);
      }
    }
    return sizeBytes;
  }

  @Override
  public void download(ClusterArchive archive, ObjectRef object, Target target) throws IOException {
    String id = idOf(object);
    Path kept = files.remove(id);
    if (kept != null && tryCopy(id, kept, target)) {
      keep(kept, target);
      return;
    }
    try (InputStream in = archive.open(object)) {
      keep(pathOf(id, target.write(in)), target);
    }
  }

  private Path pathOf(String id, long checksum) {
    return directory.resolve(id + "." + checksum);
  }

  /** Deletes both files unless the copy has the checksum. */
  private boolean tryCopy(String id, Path kept, Target target) throws IOException {
    try (InputStream in = Content.of(disk, kept, target.sizeBytes()).open()) {
      if (pathOf(id, target.write(in)).equals(kept)) {
        return true;
      }
    } catch (IOException e) {
      LOG.debug("failed to reuse a download: path={}", kept, e);
    }
    disk.delete(target.path());
    disk.delete(kept);
    return false;
  }

  /** Never fails, because the restore does not need the link. */
  private void keep(Path link, Target target) {
    try {
      disk.delete(link);
      var _ = disk.tryHardLink(target.path(), link);
    } catch (IOException e) {
      LOG.debug("failed to keep a download: path={}", link, e);
    }
  }

  /** Deletes the files after an hour, unless a restore begins. Does not block. */
  synchronized void expireLater() {
    cancelExpiry();
    expiry =
        new CompletableFuture<Boolean>()
            .completeOnTimeout(true, RETENTION.toMillis(), TimeUnit.MILLISECONDS);
    var _ = expiry.thenRunAsync(this::delete, Thread::startVirtualThread);
  }

  synchronized void cancelExpiry() {
    expiry.cancel(false);
  }

  /** Deletes the files now. Never fails. */
  void delete() {
    cancelExpiry();
    files.clear();
    try {
      if (disk.exists(directory)) {
        disk.deleteTree(directory);
      }
    } catch (IOException e) {
      LOG.warn("failed to delete the downloads of a restore: path={}", directory, e);
    }
  }
}
