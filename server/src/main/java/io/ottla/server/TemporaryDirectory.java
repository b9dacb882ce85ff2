package io.ottla.server;

import io.ottla.platform.disk.OwnerOnlyPermissions;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.gzip.LibdeflateFile;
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
 * The directory into which zstd, snappy, lz4, libdeflate and SQLite extract their native libraries.
 * This is normally {@code java.io.tmpdir}. If that is full, missing or mounted {@code noexec}, a
 * fallback directory inside a data directory is used. Immutable.
 *
 * <pre>{@code
 * <data-dir>/.native/process-*    one per process; stale ones are deleted at the next startup
 * }</pre>
 */
final class TemporaryDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(TemporaryDirectory.class);
  private static final String TMPDIR_PROPERTY = "java.io.tmpdir";

  /**
   * The system properties that set each library's extraction directory. The JDK keeps using the
   * temporary directory that was set at JVM startup; lz4 works without its native library.
   */
  private static final List<String> LIBRARY_PROPERTIES =
      List.of("ZstdTempFolder", "org.xerial.snappy.tempdir", "org.sqlite.tmpdir");

  /** The parent of the fallback directories. No cluster directory can have this name. */
  private static final String FALLBACK_PARENT = ".native";

  /** The approximate total size of the native libraries. */
  private static final int NEEDED_BYTES = 8 << 20;

  private final SystemDisk disk = new SystemDisk();
  private final List<Path> dataDirectories;

  /** The fallback directory, or empty if none is in use. */
  final Optional<Path> fallback;

  private TemporaryDirectory(List<Path> dataDirectories, Optional<Path> fallback) {
    this.dataDirectories = dataDirectories;
    this.fallback = fallback;
  }

  /**
   * Chooses a usable directory. Must be called before any native library is loaded. If no directory
   * is usable, the server runs without those libraries.
   *
   * <p>Does not touch the directories of other processes, because another server may be using the
   * data directories.
   */
  static TemporaryDirectory choose(List<Path> dataDirectories) {
    TemporaryDirectory chosen = find(Path.of(System.getProperty(TMPDIR_PROPERTY)), dataDirectories);
    chosen.fallback.ifPresent(fallback -> {
      System.setProperty(TMPDIR_PROPERTY, fallback.toString());
      for (String property : LIBRARY_PROPERTIES) {
        System.setProperty(property, System.getProperty(property, fallback.toString()));
      }
      LibdeflateFile.extractTo(fallback);
    });
    return chosen;
  }

  static TemporaryDirectory find(Path defaultDirectory, List<Path> dataDirectories) {
    if (isUsable(defaultDirectory)) {
      return new TemporaryDirectory(dataDirectories, Optional.empty());
    }
    for (Path dataDirectory : dataDirectories) {
      Path fallback;
      try {
        Path parent = dataDirectory.resolve(FALLBACK_PARENT);
        Files.createDirectories(parent, OwnerOnlyPermissions.directory());
        fallback = Files.createTempDirectory(parent, "process-", OwnerOnlyPermissions.directory());
      } catch (IOException e) {
        LOG.warn(
            "failed to create directory: directory={}", dataDirectory.resolve(FALLBACK_PARENT), e);
        continue;
      }
      if (isUsable(fallback)) {
        LOG.warn(
            "cannot load native libraries from the temporary directory, using a fallback:"
                + " directory={} fallback={}",
            defaultDirectory,
            fallback);
        return new TemporaryDirectory(dataDirectories, Optional.of(fallback));
      }
    }
    LOG.error(
        "cannot load native libraries from the temporary directory or any data directory:"
            + " directory={}",
        defaultDirectory);
    return new TemporaryDirectory(dataDirectories, Optional.empty());
  }

  /**
   * Deletes the fallback directories of earlier processes. The caller must hold the lock on the
   * data directories.
   */
  void deleteStaleDirectories() {
    for (Path dataDirectory : dataDirectories) {
      Path parent = dataDirectory.resolve(FALLBACK_PARENT);
      try {
        for (Path entry : disk.list(parent)) {
          if (!fallback.equals(Optional.of(entry))) {
            disk.deleteTree(entry);
          }
        }
      } catch (IOException e) {
        LOG.warn("failed to delete stale native library directories: directory={}", parent, e);
      }
    }
  }

  /**
   * Returns whether native libraries can be written to the directory and loaded from it. On a
   * {@code noexec} mount, no file is executable regardless of its mode.
   */
  private static boolean isUsable(Path directory) {
    Path probe =
        directory.resolve(
            "ottla-probe-"
                + ProcessHandle.current().pid()
                + "-"
                + Thread.currentThread().threadId());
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
      LOG.debug("directory is not usable for native libraries: directory={}", directory, e);
      return e instanceof UnsupportedOperationException;
    } finally {
      deleteQuietly(probe);
    }
  }

  private static void deleteQuietly(Path probe) {
    try {
      Files.deleteIfExists(probe);
    } catch (IOException e) {
      LOG.debug("failed to delete probe file: file={}", probe, e);
    }
  }
}
