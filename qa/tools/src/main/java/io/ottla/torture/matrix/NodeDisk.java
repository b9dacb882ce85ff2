package io.ottla.torture.matrix;

import io.ottla.testkit.TmpfsDisk;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The disk of one node, which it shares with other programs. It holds the data directory and the
 * token file. Not thread-safe.
 */
final class NodeDisk implements AutoCloseable {
  static final long SIZE_BYTES = 512 << 20;

  /** The default {@code disk_reserve} for a disk of this size. */
  static final long RESERVE_BYTES = SIZE_BYTES / 10;

  private static final long FILL_INTERVAL_MILLIS = 200;

  private final Path initialTokens;
  private final ScheduledExecutorService filler =
      Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().name("disk-filler").factory());
  private TmpfsDisk disk;
  private long otherFilesBytes;

  private NodeDisk(TmpfsDisk disk, Path initialTokens) {
    this.disk = disk;
    this.initialTokens = initialTokens;
  }

  /** Mounts a disk that contains only a copy of the token file. */
  static NodeDisk mount(Path root, Path initialTokens) throws IOException {
    NodeDisk mounted = new NodeDisk(mountEmpty(root), initialTokens);
    Files.copy(initialTokens, mounted.tokenFile());
    return mounted;
  }

  private static TmpfsDisk mountEmpty(Path root) throws IOException {
    return TmpfsDisk.mount(root, SIZE_BYTES)
        .orElseThrow(() -> new IOException("cannot mount a tmpfs at " + root));
  }

  Path tokenFile() {
    return disk.root().resolve("tokens.json");
  }

  /** Returns whether a partition of a topic still has the file of its first segment. */
  boolean hasFirstSegment(String topic) throws IOException {
    PathMatcher segment =
        disk.root().getFileSystem().getPathMatcher("glob:**/%s-*/%020d.log".formatted(topic, 0));
    try (Stream<Path> files = Files.walk(disk.root())) {
      return files.anyMatch(segment::matches);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  long usedBytes() throws IOException {
    return disk.usedBytes();
  }

  /** Sets the space that other programs normally use. */
  void setOtherFilesBytes(long bytes) throws IOException {
    otherFilesBytes = bytes;
    disk.deleteFiller();
    disk.fill(disk.freeBytes() - bytes);
  }

  /** Fills the disk, and keeps taking the space that the node frees. May be called only once. */
  void startFilling(long remainingBytes) throws IOException {
    TmpfsDisk target = disk;
    target.fill(remainingBytes);
    var _ =
        filler.scheduleWithFixedDelay(
            () -> {
              try {
                target.fill(remainingBytes);
              } catch (IOException e) {
                Run.print("could not fill %s: %s", target.root(), e);
              }
            },
            FILL_INTERVAL_MILLIS,
            FILL_INTERVAL_MILLIS,
            TimeUnit.MILLISECONDS);
  }

  /** Frees the space that {@link #startFilling} took. */
  void stopFilling() throws IOException {
    filler.close();
    setOtherFilesBytes(otherFilesBytes);
  }

  /**
   * Discards the data of a stopped node. The new disk has the initial token file, which includes
   * any tokens that have been revoked since.
   */
  void replace() throws IOException {
    disk.close();
    disk = mountEmpty(disk.root());
    Files.copy(initialTokens, tokenFile());
    setOtherFilesBytes(otherFilesBytes);
  }

  @Override
  public void close() throws IOException {
    filler.close();
    disk.close();
  }
}
