package io.ottla.server;

import io.ottla.platform.disk.OwnerOnlyPermissions;
import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory to which partly native libraries (zstd, snappy, lz4, SQLite) unpack their native
 * part, to load it from there. It is usually Java's directory for temporary files. If nothing can
 * be written or loaded there (full, missing, mounted {@code noexec}), it is a directory of our own.
 * Immutable.
 *
 * <pre>{@code
 * <data-dir>/.native/process-*    a process' own; of killed ones until the next start
 * }</pre>
 */
final class TemporaryDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(TemporaryDirectory.class);
  private static final String PROPERTY = "java.io.tmpdir";

  /**
   * The properties that tell libraries where to unpack. Java itself uses the directory that was set
   * at its start; lz4 works without its native part.
   */
  private static final List<String> OF_LIBRARIES =
      List.of("ZstdTempFolder", "org.xerial.snappy.tempdir", "org.sqlite.tmpdir");

  /** The parent of our own directories. No cluster's directory can have this name. */
  private static final String PARENT = ".native";

  /** The approximate size of the native parts. */
  private static final int NEEDED_BYTES = 8 << 20;

  private final SystemDisk disk = new SystemDisk();
  private final List<Path> dataDirectories;
  private final Optional<Path> own;

  private TemporaryDirectory(List<Path> dataDirectories, Optional<Path> own) {
    this.dataDirectories = dataDirectories;
    this.own = own;
  }

  /**
   * Chooses a usable directory before anything is unpacked. If there is none, the server runs
   * without the libraries that need one. Other processes' directories are not touched, since the
   * data directories may belong to another server.
   */
  static TemporaryDirectory choose(List<Path> dataDirectories) {
    TemporaryDirectory chosen = find(Path.of(System.getProperty(PROPERTY)), dataDirectories);
    chosen.own.ifPresent(
        own -> {
          System.setProperty(PROPERTY, own.toString());
          for (String library : OF_LIBRARIES) {
            System.setProperty(library, System.getProperty(library, own.toString()));
          }
        });
    return chosen;
  }

  static TemporaryDirectory find(Path usual, List<Path> dataDirectories) {
    if (isUsable(usual)) {
      return new TemporaryDirectory(dataDirectories, Optional.empty());
    }
    for (Path dataDirectory : dataDirectories) {
      Path own;
      try {
        Path parent = dataDirectory.resolve(PARENT);
        Files.createDirectories(parent, OwnerOnlyPermissions.directory());
        own = Files.createTempDirectory(parent, "process-", OwnerOnlyPermissions.directory());
      } catch (IOException e) {
        LOG.warn("directory cannot be made: directory={}", dataDirectory.resolve(PARENT), e);
        continue;
      }
      if (isUsable(own)) {
        LOG.warn("nothing can be loaded from {}: libraries are unpacked to {}", usual, own);
        return new TemporaryDirectory(dataDirectories, Optional.of(own));
      }
    }
    LOG.error("nothing can be loaded from {} nor below the data directories", usual);
    return new TemporaryDirectory(dataDirectories, Optional.empty());
  }

  /** The directory below a data directory, if Java's usual one cannot be used. */
  Optional<Path> own() {
    return own;
  }

  /**
   * Deletes the directories that killed processes left. Only the holder of the data directories'
   * lock may do this.
   */
  void deleteLeftOvers() {
    for (Path dataDirectory : dataDirectories) {
      Path parent = dataDirectory.resolve(PARENT);
      try {
        for (Path entry : disk.list(parent)) {
          if (!own.equals(Optional.of(entry))) {
            disk.deleteTree(entry);
          }
        }
      } catch (IOException e) {
        LOG.warn("what killed processes left cannot be removed: directory={}", parent, e);
      }
    }
  }

  /**
   * Returns whether native libraries can be written to the directory and loaded from it. On a
   * {@code noexec} mount no file is executable, whatever its mode says.
   */
  private static boolean isUsable(Path directory) {
    Path probe = directory.resolve("ottla-probe-" + ProcessHandle.current().pid());
    try {
      var mode = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
      Files.deleteIfExists(probe);
      Files.createFile(probe, mode);
      try (FileChannel file = FileChannel.open(probe, StandardOpenOption.WRITE)) {
        ByteBuffer zeros = ByteBuffer.allocate(NEEDED_BYTES);
        while (zeros.hasRemaining()) {
          file.write(zeros);
        }
      }
      return Files.isExecutable(probe);
    } catch (IOException | UnsupportedOperationException e) {
      LOG.debug("not usable: directory={}", directory, e);
      return e instanceof UnsupportedOperationException;
    } finally {
      deleteQuietly(probe);
    }
  }

  private static void deleteQuietly(Path probe) {
    try {
      Files.deleteIfExists(probe);
    } catch (IOException e) {
      LOG.debug("probe not deleted: file={}", probe, e);
    }
  }
}
