package io.ottla.service.admin;

import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.security.authorization.Owner;
import java.time.Duration;
import java.util.Optional;

/** Expires an owner's producers early, to free their registrations and state. Thread-safe. */
public final class DeleteProducers {
  private final Deployment deployment;

  public DeleteProducers(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * Deletes the owner's idle HTTP producers, and the state of its idle Kafka producers. Blocks
   * until all data groups have done so. After an error, the request can be repeated.
   *
   * @param cluster empty for the default cluster
   * @return the number of HTTP producers that were deleted
   */
  public int delete(Optional<String> cluster, Owner owner, Duration minIdle) {
    var audit =
        AuditedOperation.begin(OperationType.PRODUCER_DELETE, owner.id())
            .in(cluster)
            .with("idle_ms", minIdle.toMillis());
    return audit.call(() -> {
      Cluster found = deployment.resolveCluster(cluster);
      audit.in(found.name());
      int deleted = found.maintenance().producerExpiry().expireOwnedBy(owner, minIdle);
      audit.with("deleted", deleted);
      return deleted;
    });
  }
}
