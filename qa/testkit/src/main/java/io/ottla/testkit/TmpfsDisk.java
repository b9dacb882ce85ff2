package io.ottla.testkit;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * A small file system in memory, for tests that run out of disk space. An fsync costs nothing on
 * it. Requires Linux and permission to mount. Thread-safe.
 */
public final class TmpfsDisk implements AutoCloseable {
  private static final int CHUNK_BYTES = 1 << 20;

  private final Path root;
  private final FileStore store;
  private final Thread unmountAtExit = new Thread(this::unmountQuietly);

  private TmpfsDisk(Path root, FileStore store) {
    this.root = root;
    this.store = store;
  }

  /**
   * Mounts an empty disk, which is unmounted when it is closed or this JVM exits.
   *
   * @param root the mount point, which is created if necessary
   * @return empty if this machine or user cannot mount a tmpfs
   */
  public static Optional<TmpfsDisk> mount(Path root, long sizeBytes) throws IOException {
    Files.createDirectories(root);
    try {
      run("mount", "-t", "tmpfs", "-o", "size=" + sizeBytes, "tmpfs", root.toString());
    } catch (IOException unsupported) {
      return Optional.empty();
    }
    TmpfsDisk disk = new TmpfsDisk(root, Files.getFileStore(root));
    Runtime.getRuntime().addShutdownHook(disk.unmountAtExit);
    return Optional.of(disk);
  }

  /** Returns the mount point. */
  public Path root() {
    return root;
  }

  public long usedBytes() throws IOException {
    return store.getTotalSpace() - freeBytes();
  }

  public long freeBytes() throws IOException {
    return store.getUsableSpace();
  }

  /**
   * Changes the capacity, even while files are open.
   *
   * @throws IOException if the present contents do not fit
   */
  public void resize(long sizeBytes) throws IOException {
    run("mount", "-o", "remount,size=" + sizeBytes, root.toString());
  }

  /**
   * Changes the capacity so that the present contents use the given share of it.
   *
   * @param percent 1 to 100
   */
  public void resizeToUsage(int percent) throws IOException {
    resize(usedBytes() * 100 / percent);
  }

  /**
   * Takes up space as another program would, until at most {@code remainingBytes} are free. Space
   * that others free meanwhile is taken too.
   */
  public void fill(long remainingBytes) throws IOException {
    byte[] chunk = new byte[CHUNK_BYTES];
    try (OutputStream out =
        Files.newOutputStream(filler(), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      long excessBytes = freeBytes() - remainingBytes;
      while (excessBytes > 0) {
        try {
          out.write(chunk, 0, (int) Math.min(CHUNK_BYTES, excessBytes));
        } catch (IOException full) {
          return; // another process took the rest
        }
        excessBytes = freeBytes() - remainingBytes;
      }
    }
  }

  /** Frees the space that {@link #fill} took. */
  public void deleteFiller() throws IOException {
    Files.deleteIfExists(filler());
  }

  private Path filler() {
    return root.resolve("filler");
  }

  /** Unmounts the disk and discards its contents. Open files keep their memory until closed. */
  @Override
  public void close() throws IOException {
    if (Runtime.getRuntime().removeShutdownHook(unmountAtExit)) {
      unmount();
    }
  }

  private void unmount() throws IOException {
    run("umount", "--lazy", root.toString());
  }

  private void unmountQuietly() {
    try {
      unmount();
    } catch (IOException e) {
      System.err.println(e.getMessage());
    }
  }

  private static void run(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException(String.join(" ", command) + " failed: " + output.strip());
    }
  }
}
