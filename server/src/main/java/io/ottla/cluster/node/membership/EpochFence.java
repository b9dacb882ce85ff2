package io.ottla.cluster.node.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.directory.identity.NodeFiles;
import java.io.IOException;
import java.util.UUID;

/**
 * The lowest epoch of the controller quorum whose views this node still accepts. Thread-safe; the
 * monitor only serializes writes, so readers never wait for the disk.
 *
 * <p>Invariant: {@link #raiseTo} succeeds at most once for each epoch, also across restarts. Two
 * recoveries that have a survivor in common therefore never start the same epoch.
 */
final class EpochFence {
  private final NodeFiles files;
  private final UUID deploymentId;
  private volatile int minEpoch;

  record PersistedFence(
      @JsonProperty("deployment_id") UUID deploymentId, @JsonProperty("min_epoch") int minEpoch) {}

  private EpochFence(NodeFiles files, UUID deploymentId, int minEpoch) {
    this.files = files;
    this.deploymentId = deploymentId;
    this.minEpoch = minEpoch;
  }

  static EpochFence open(NodeFiles files, UUID deploymentId) throws IOException {
    int minEpoch =
        files
            .readEpochFence(PersistedFence.class)
            .filter(stored -> stored.deploymentId().equals(deploymentId))
            .map(PersistedFence::minEpoch)
            .orElse(0);
    return new EpochFence(files, deploymentId, minEpoch);
  }

  int minEpoch() {
    return minEpoch;
  }

  boolean permits(DeploymentView view) {
    return view.history().epochNumber() >= minEpoch;
  }

  /**
   * Durably fences all earlier epochs.
   *
   * @throws IOException if they are fenced already, or the write fails
   */
  synchronized void raiseTo(int epoch) throws IOException {
    if (epoch <= minEpoch) {
      throw new IOException("another recovery has started in the meantime");
    }
    files.writeEpochFence(PersistedFence.class, new PersistedFence(deploymentId, epoch));
    minEpoch = epoch;
  }
}
