package io.ottla.service.admin.backup;

import java.util.Optional;

/**
 * The progress or outcome of the latest restore since this process started. Immutable.
 *
 * @param phase the current or last step, in a few words
 * @param totalBytes the size of that step, which may grow, or 0 if it has none
 */
public record RestoreStatus(
    State state, String phase, long doneBytes, long totalBytes, Optional<String> error) {
  static final RestoreStatus NONE = new RestoreStatus(State.NONE, "", 0, 0, Optional.empty());

  /** The states of a restore. */
  public enum State {
    NONE,
    RUNNING,
    SUCCEEDED,
    FAILED
  }

  static RestoreStatus running(String phase, long doneBytes, long totalBytes) {
    return new RestoreStatus(State.RUNNING, phase, doneBytes, totalBytes, Optional.empty());
  }

  RestoreStatus finished(Optional<String> failure) {
    return new RestoreStatus(
        failure.isEmpty() ? State.SUCCEEDED : State.FAILED, phase, doneBytes, totalBytes, failure);
  }
}
