package io.ottla.cluster.directory.layout;

import io.ottla.platform.disk.OwnerOnlyPermissions;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Excludes other processes from the data directories by locking a file in each. The lock is held
 * until it is closed or the process exits. Not thread-safe.
 */
public final class DeploymentLock implements AutoCloseable {
  private final List<FileChannel> channels;

  private DeploymentLock(List<FileChannel> channels) {
    this.channels = channels;
  }

  /**
   * Thrown when a directory is locked by another process, or by another deployment in this process.
   */
  static final class InUseException extends IOException {
    private static final long serialVersionUID = 1L;

    InUseException(Path directory) {
      super("data directory " + directory + " is in use by another Ottla process");
    }
  }

  /**
   * Locks all directories or none, without waiting.
   *
   * @throws IOException if a directory is already locked or its lock file cannot be opened
   */
  public static DeploymentLock acquire(List<Path> directories) throws IOException {
    List<FileChannel> channels = new ArrayList<>();
    try {
      for (Path directory : directories) {
        FileChannel channel =
            FileChannel.open(
                directory.resolve("deployment.lock"),
                Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                OwnerOnlyPermissions.file());
        channels.add(channel);
        if (tryLock(channel) == null) {
          throw new InUseException(directory);
        }
      }
      return new DeploymentLock(channels);
    } catch (IOException e) {
      for (FileChannel channel : channels) {
        channel.close();
      }
      throw e;
    }
  }

  private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock();
    } catch (OverlappingFileLockException e) {
      return null;
    }
  }

  @Override
  public void close() throws IOException {
    for (FileChannel channel : channels) {
      channel.close();
    }
  }
}
