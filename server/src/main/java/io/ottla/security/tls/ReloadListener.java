package io.ottla.security.tls;

import java.nio.file.Path;
import java.util.Map;

/** Is told of each change to certificate files, on the thread that reloads them. */
@FunctionalInterface
public interface ReloadListener {
  /** Ignores all changes. */
  ReloadListener NONE = (_, _, _) -> {};

  /**
   * Called once the changed files are in use, or have been rejected.
   *
   * @param fields what the files contain or why they were rejected, without secrets
   * @param error an error code; empty if the files are now in use
   */
  void onReload(Path file, Map<String, String> fields, String error);
}
