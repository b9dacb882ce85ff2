package io.ottla.service.admin;

import io.ottla.cluster.node.membership.CommandRejectedException;
import io.ottla.cluster.node.membership.DeploymentView;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * Adds brokers to a multi-node cluster by splitting each of its cells. See decision 55. Stateless.
 */
final class SplitCluster {
  private static final Duration READY_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private SplitCluster() {}

  /**
   * Starts the split unless the cluster already has the target number of brokers, and waits for the
   * cluster to become ready. Once started, the split completes even if this call times out.
   */
  static void split(int targetBrokers, Cluster cluster, Deployment deployment) {
    Optional<Nodes> nodes = deployment.nodes();
    ClusterIdentity identity =
        nodes
            .flatMap(members -> members.quorum().view().cluster(cluster.id()))
            .map(DeploymentView.ClusterEntry::identity)
            .orElse(cluster.identity());
    int currentBrokers = identity.dataGroupCount();
    if (targetBrokers % currentBrokers != 0) {
      throw ServiceException.invalid(
          "num_brokers",
          "each cell splits into equal parts: num_brokers must be a multiple of " + currentBrokers);
    }
    if (targetBrokers > currentBrokers && nodes.isEmpty()) {
      throw notEnoughNodes(
          "brokers can be added only to a cluster that runs on at least three nodes");
    }
    try {
      if (targetBrokers > currentBrokers) {
        nodes
            .orElseThrow()
            .controllerClient()
            .split(identity.split(targetBrokers / currentBrokers, cluster.clock().wallMs()));
      }
      if (nodes.isPresent()) {
        awaitReady(targetBrokers, cluster);
      }
    } catch (CommandRejectedException e) {
      throw notEnoughNodes(e.getMessage());
    } catch (IOException e) {
      throw new ServiceException(
          ErrorCode.NOT_COMMITTED, "the split may or may not have started: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ServiceException(ErrorCode.NOT_READY, "the server is stopping");
    }
  }

  private static ServiceException notEnoughNodes(String reason) {
    return ServiceError.of(ErrorCode.NOT_ENOUGH_NODES, reason).inField("num_brokers").exception();
  }

  private static void awaitReady(int targetBrokers, Cluster cluster) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + READY_TIMEOUT.toNanos();
    while (cluster.identity().dataGroupCount() < targetBrokers
        || !cluster.reasonsNotReady().isEmpty()) {
      if (System.nanoTime() - deadlineNanos > 0) {
        throw new ServiceException(
            ErrorCode.NOT_READY,
            "cluster %s has %d brokers, but is not ready yet: see GET /health/ready for details"
                .formatted(cluster.name(), targetBrokers));
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }
}
