package io.ottla.replication.api;

import java.nio.file.Path;

/** The directory layout of one replica. Immutable. */
public record ReplicaFiles(Path brokerDirectory, GroupSpec spec) {
  /** Returns the Ratis storage directory, which contains all of the broker's journals. */
  public static Path raft(Path brokerDirectory) {
    return brokerDirectory.resolve("raft");
  }

  /**
   * Returns the Ratis directory of this group, which exists once the replica has joined the group.
   */
  public Path raftGroup() {
    return raft(brokerDirectory).resolve(spec.id().toString());
  }

  /** Returns the directory containing {@code log_*} and {@code raft-meta}. */
  public Path journal() {
    return raftGroup().resolve("current");
  }

  public Path checkpoints() {
    return brokerDirectory.resolve("checkpoints").resolve(Integer.toString(spec.number()));
  }

  /**
   * Returns the staging directory that holds a copy of another replica until a rebuild installs it.
   */
  public Path rebuild() {
    return brokerDirectory.resolve("rebuild").resolve(Integer.toString(spec.number()));
  }
}
