package io.ottla.security.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Certificate files that are reloaded together when any of them changes. Each switch and each
 * rejection is reported. One thread at a time may load them; any may call {@link #isRejected}.
 */
public final class WatchedFiles {
  private static final Logger LOG = LoggerFactory.getLogger(WatchedFiles.class);

  private final List<Path> files;
  private final Loader loader;
  private final ReloadListener listener;

  /** The modification times of the files at the last successful load. */
  private List<FileTime> loadedModifiedTimes = List.of();

  /** The last failure that was logged; empty after a success. */
  private volatile String lastLoggedError = "";

  /** Reads the files and applies their contents. */
  @FunctionalInterface
  public interface Loader {
    /**
     * Loads the files. If one is invalid, throws without changing any state.
     *
     * @return a description of the contents for the logs, without secrets
     */
    Map<String, String> load() throws IOException;
  }

  /**
   * Creates an instance that has loaded nothing yet.
   *
   * @param files the first one names the set in the logs
   */
  public WatchedFiles(List<Path> files, Loader loader, ReloadListener listener) {
    this.files = List.copyOf(files);
    this.loader = loader;
    this.listener = listener;
  }

  /**
   * Loads the files if they have changed.
   *
   * @throws IOException if one is missing or invalid
   */
  public void load() throws IOException {
    List<FileTime> modifiedTimes = new ArrayList<>();
    for (Path file : files) {
      modifiedTimes.add(Files.getLastModifiedTime(file));
    }
    if (modifiedTimes.equals(loadedModifiedTimes)) {
      return;
    }
    Map<String, String> contents = loader.load();
    LOG.info("loaded certificates: file={} contents={}", files.getFirst(), contents);
    if (!loadedModifiedTimes.isEmpty()) {
      listener.onReload(files.getFirst(), contents, "");
    }
    loadedModifiedTimes = modifiedTimes;
  }

  /** Like {@link #load}, but logs a failure, once if it is repeated. */
  public void poll() {
    try {
      load();
      lastLoggedError = "";
    } catch (IOException | RuntimeException | Error e) {
      if (!lastLoggedError.equals(e.toString())) {
        lastLoggedError = e.toString();
        LOG.error(
            "failed to reload certificates, keeping the previous ones: file={} error={}",
            files.getFirst(),
            lastLoggedError);
        listener.onReload(files.getFirst(), Map.of("reason", lastLoggedError), "invalid_file");
      }
    }
  }

  /** Returns whether the last {@link #poll} kept the previous contents because of an error. */
  public boolean isRejected() {
    return !lastLoggedError.isEmpty();
  }
}
