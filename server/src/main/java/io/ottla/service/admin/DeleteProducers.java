package io.ottla.service.admin;

import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.ServiceResult;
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
   * @param cluster may be empty if there is only one cluster
   * @return the number of HTTP producers that were deleted
   */
  public ServiceResult<Integer> delete(Optional<String> cluster, Owner owner, Duration minIdle) {
    return deployment
        .resolveCluster(cluster)
        .then(found -> found.maintenance().producerExpiry().expireOwnedBy(owner, minIdle));
  }
}
