package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.time.Duration;

/**
 * A topic whose explicit creation was rejected. Creating it automatically would silently replace
 * the requested settings with the defaults. Immutable.
 *
 * @param timeMs the guarded time of the rejection
 */
public record RejectedTopic(
    @JsonProperty("name") String name, @JsonProperty("time_ms") long timeMs) {
  /** The maximum number of names in the metadata. The oldest is evicted first. */
  static final int MAX_TRACKED_NAMES = 4_000;

  /** Outlasts a server restart, and the ten minutes after which MirrorMaker tries again. */
  private static final Duration BLOCK_DURATION = Duration.ofHours(1);

  /** Returns whether the topic must not be created automatically at this time. */
  public boolean blocksAutoCreation(long nowMs) {
    return nowMs - timeMs < BLOCK_DURATION.toMillis();
  }
}
