package io.ottla.cluster.backup.restore;

/** Receives the progress of a restore, verification or copy. Must be thread-safe. */
@FunctionalInterface
public interface RestoreProgress {
  RestoreProgress NONE = (_, _, _) -> {};

  /**
   * Reports progress, possibly many times per second. An unchecked exception cancels the operation.
   *
   * @param phase a few words that describe the current step
   * @param totalBytes the size of the step, which may grow, or 0 if it has none
   */
  void report(String phase, long doneBytes, long totalBytes);
}
