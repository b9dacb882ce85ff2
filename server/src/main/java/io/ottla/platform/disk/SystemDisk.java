package io.ottla.platform.disk;

import io.ottla.platform.metrics.Histogram;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Disk} backed by the local file system. Thread-safe.
 *
 * <p>New files (0600) and directories (0700) are accessible only to their owner. A file system
 * without POSIX permissions applies its defaults.
 */
public final class SystemDisk implements Disk {
  /**
   * Maximum size of a single transfer through a heap buffer. The JDK caches a direct buffer per
   * thread that is as large as the thread's largest transfer.
   */
  private static final int MAX_TRANSFER_BYTES = 256 * 1024;

  private static final Set<OpenOption> CREATE_OPTIONS =
      Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW);

  private final Histogram fsyncLatency = Histogram.ofNanos();

  @Override
  public Optional<Histogram> fsyncLatency() {
    return Optional.of(fsyncLatency);
  }

  @Override
  public DiskFile open(Path path, OpenMode mode) throws IOException {
    FileChannel channel =
        switch (mode) {
          case READ -> FileChannel.open(path, StandardOpenOption.READ);
          case READ_WRITE ->
              FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
          case CREATE -> FileChannel.open(path, CREATE_OPTIONS, OwnerOnlyPermissions.file());
        };
    return new ChannelFile(channel, fsyncLatency);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  @Override
  public boolean tryHardLink(Path existing, Path link) throws IOException {
    try {
      Files.createLink(link, existing);
      return true;
    } catch (UnsupportedOperationException | FileSystemException e) {
      return false; // The caller falls back to a copy, which may fail the same way.
    }
  }

  @Override
  public void copyGroupAndMode(Path from, Path to) throws IOException {
    try {
      PosixFileAttributes attributes = Files.readAttributes(from, PosixFileAttributes.class);
      var view =
          Files.getFileAttributeView(to, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
      view.setGroup(attributes.group());
      view.setPermissions(attributes.permissions());
    } catch (UnsupportedOperationException | FileSystemException e) {
      // The file stays private.
    }
  }

  @Override
  public void delete(Path path) throws IOException {
    Files.deleteIfExists(path);
  }

  @Override
  public void deleteTree(Path path) throws IOException {
    Files.walkFileTree(
        path,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.delete(file);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException failure)
              throws IOException {
            if (failure instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE;
            }
            throw failure;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException failure)
              throws IOException {
            if (failure != null) {
              throw failure;
            }
            Files.delete(directory);
            return FileVisitResult.CONTINUE;
          }
        });
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    Files.createDirectories(directory, OwnerOnlyPermissions.directory());
  }

  @Override
  public void forceDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      fsync(channel, /* includesMetadata= */ true);
    }
  }

  private static void fsync(FileChannel channel, boolean includesMetadata) throws IOException {
    try {
      channel.force(includesMetadata);
    } catch (ClosedChannelException e) {
      throw e; // Not an error of the disk.
    } catch (IOException e) {
      throw new FsyncException(e);
    }
  }

  @Override
  public List<Path> list(Path directory) throws IOException {
    // Check the type first so that a regular file is never opened: closing it would release all
    // locks that this process holds on it.
    try {
      if (!Files.readAttributes(directory, BasicFileAttributes.class).isDirectory()) {
        throw new NotDirectoryException(directory.toString());
      }
    } catch (NoSuchFileException e) {
      return List.of();
    }
    try (var entries = Files.list(directory)) {
      return entries.sorted().toList();
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  @Override
  public boolean exists(Path path) throws IOException {
    try {
      Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
      return true;
    } catch (NoSuchFileException e) {
      return false;
    } catch (FileSystemException e) {
      // A path below a regular file does not exist (ENOTDIR), but Java has no specific exception
      // for this case.
      Path parent = path.toAbsolutePath().getParent();
      if (parent != null && Files.isRegularFile(parent)) {
        return false;
      }
      throw e;
    }
  }

  @Override
  public long sizeBytes(Path path) throws IOException {
    return Files.size(path);
  }

  @Override
  public byte[] readAll(Path path) throws IOException {
    return Files.readAllBytes(path);
  }

  /**
   * Resolves the directory's path on every call, because a {@code FileStore} stays bound to the
   * file system that was originally mounted there.
   */
  @Override
  public DiskSpace space(Path directory) throws IOException {
    long totalBytes = directory.toFile().getTotalSpace();
    if (totalBytes == 0) {
      throw new IOException("cannot determine disk space: directory=" + directory);
    }
    return new DiskSpace(
        directory.toFile().getUsableSpace(),
        totalBytes,
        totalBytes - directory.toFile().getFreeSpace());
  }

  private record ChannelFile(FileChannel channel, Histogram fsyncLatency) implements DiskFile {
    @Override
    public int read(ByteBuffer target, long positionBytes) throws IOException {
      int total = 0;
      int limit = target.limit();
      while (target.position() < limit) {
        target.limit(Math.min(limit, target.position() + MAX_TRANSFER_BYTES));
        int count = channel.read(target, positionBytes + total);
        if (count < 0) {
          break;
        }
        total += count;
      }
      target.limit(limit);
      return total;
    }

    @Override
    public MemorySegment map(Arena arena) throws IOException {
      return channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size(), arena);
    }

    @Override
    public void write(ByteBuffer source, long positionBytes) throws IOException {
      long position = positionBytes;
      int limit = source.limit();
      while (source.position() < limit) {
        if (!source.isDirect()) {
          source.limit(Math.min(limit, source.position() + MAX_TRANSFER_BYTES));
        }
        position += channel.write(source, position);
      }
      source.limit(limit);
    }

    @Override
    public long sizeBytes() throws IOException {
      return channel.size();
    }

    @Override
    public void truncate(long sizeBytes) throws IOException {
      channel.truncate(sizeBytes);
    }

    @Override
    public void force() throws IOException {
      // Like fdatasync, this flushes the metadata needed to read the data back, but not the
      // modification time.
      long startNanos = System.nanoTime();
      fsync(channel, /* includesMetadata= */ false);
      fsyncLatency.addSince(startNanos);
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }

  @Override
  public Optional<Instant> lastModified(Path path) throws IOException {
    return Optional.of(Files.getLastModifiedTime(path).toInstant());
  }
}
