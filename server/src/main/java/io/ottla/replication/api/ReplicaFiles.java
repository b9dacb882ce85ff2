package io.ottla.replication.api;

import java.nio.file.Path;

/**
 * The paths of one replica's files. Immutable.
 *
 * @param broker the broker's directory
 */
public record ReplicaFiles(Path broker, GroupSpec spec) {
  /** The directory of all journals of the broker. */
  public static Path raft(Path broker) {
    return broker.resolve("raft");
  }

  /** Ratis' directory for this group, which exists as soon as the replica has taken part. */
  public Path raftGroup() {
    return raft(broker).resolve(spec.id().toString());
  }

  /** The directory of {@code log_*}, {@code raft-meta} and {@code raft-meta.conf}. */
  public Path journal() {
    return raftGroup().resolve("current");
  }

  public Path checkpoints() {
    return broker.resolve("checkpoints").resolve(Integer.toString(spec.number()));
  }

  /**
   * The directory that holds a copy of another replica until the copy takes this replica's place.
   */
  public Path rebuild() {
    return broker.resolve("rebuild").resolve(Integer.toString(spec.number()));
  }
}
