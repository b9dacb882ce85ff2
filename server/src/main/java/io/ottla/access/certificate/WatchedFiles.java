package io.ottla.access.certificate;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Files that belong together, and are read again after one of them has changed. One owner at a
 * time.
 */
final class WatchedFiles {
  private static final Logger LOG = LoggerFactory.getLogger(WatchedFiles.class);

  private final List<Path> files;
  private final Reload reading;

  /** The times of the files that were read last. */
  private List<FileTime> readAt = List.of();

  /** The last failure that was logged; empty after a success. */
  private String complained = "";

  /** Reads the files and uses what they contain. */
  @FunctionalInterface
  interface Reload {
    /** Throws if a file is not right; then nothing is changed. */
    void read() throws IOException;
  }

  WatchedFiles(List<Path> files, Reload reading) {
    this.files = files;
    this.reading = reading;
  }

  /** Reads the files if they have changed. Logs each new failure once. */
  void look() {
    try {
      readIfChanged();
      complained = "";
    } catch (IOException | RuntimeException | Error e) {
      if (!complained.equals(e.toString())) {
        complained = e.toString();
        LOG.error("new certificates not used, the old ones remain: {}", complained);
      }
    }
  }

  void readIfChanged() throws IOException {
    List<FileTime> changedAt = new ArrayList<>();
    for (Path file : files) {
      changedAt.add(Files.getLastModifiedTime(file));
    }
    if (!changedAt.equals(readAt)) {
      reading.read();
      readAt = changedAt;
    }
  }
}
