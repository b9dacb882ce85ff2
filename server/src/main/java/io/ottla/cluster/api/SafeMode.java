package io.ottla.cluster.api;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Tells which servers run with the setting {@code safe_mode}. Such a server replicates and serves
 * administration, but starts no task that reads events, and rejects the requests that publish or
 * read them. Thread-safe, and never blocks.
 *
 * @param isLocal whether this server is in safe mode, which holds until it stops
 * @param nodes supplies the ids of the reachable nodes that are in safe mode
 */
public record SafeMode(boolean isLocal, Supplier<List<Integer>> nodes) {
  /** The state of a deployment in which no server is ever in safe mode. */
  public static final SafeMode OFF = new SafeMode(false, List::of);

  private static final String CONSEQUENCES =
      "publishing, reading, deliveries, schedules, queue scans, compaction, erasure, scrubbing,"
          + " offloading and the backup are suspended until a restart without safe_mode";

  /** What a server in safe mode says in its log, status and errors. */
  public static final String MESSAGE = "this server is in safe mode: " + CONSEQUENCES;

  /** Returns whether this server or another node is in safe mode. */
  public boolean isOnAnyNode() {
    return isLocal || !nodes.get().isEmpty();
  }

  /** Describes what is suspended and where, or returns empty unless {@link #isOnAnyNode}. */
  public Optional<String> describe() {
    if (isLocal) {
      return Optional.of(MESSAGE);
    }
    return Optional.of(nodes.get())
        .filter(ids -> !ids.isEmpty())
        .map(ids -> "the nodes " + ids + " are in safe mode: there, " + CONSEQUENCES);
  }

  /** Rejects a request that needs all nodes with {@code NOT_READY} if {@link #isOnAnyNode}. */
  public void checkOff() {
    Optional<String> description = describe();
    if (description.isPresent()) {
      throw new ServiceException(ErrorCode.NOT_READY, description.get());
    }
  }
}
