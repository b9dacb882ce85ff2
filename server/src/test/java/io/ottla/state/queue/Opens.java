package io.ottla.state.queue;

/** Builds the commands that open a queue. */
public final class Opens {
  private Opens() {}

  /** Returns a command without scan rules that excludes all events below the offset. */
  public static QueueCommand.Open of(long offset, boolean isReset, long owner) {
    return new QueueCommand.Open(offset, isReset, QueueState.NEVER, owner, ScanRules.NONE);
  }
}
