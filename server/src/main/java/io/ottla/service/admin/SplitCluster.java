package io.ottla.service.admin;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.membership.CommandRejectedException;
import io.ottla.cluster.membership.DeploymentView;
import io.ottla.cluster.membership.Nodes;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * Gives a cluster on several nodes more brokers, by splitting each of its cells. See decision 55.
 * Stateless.
 */
final class SplitCluster {
  private static final Duration PATIENCE = Duration.ofSeconds(20);
  private static final Duration PAUSE = Duration.ofMillis(50);

  private SplitCluster() {}

  /**
   * Begins the split, unless the cluster has so many brokers, and waits until they work. Once it
   * has begun, the nodes finish it by themselves.
   */
  static ServiceResult<Cluster> into(int brokers, Cluster cluster, Optional<Nodes> nodes) {
    ClusterIdentity present =
        nodes
            .flatMap(all -> all.quorum().view().cluster(cluster.id()))
            .map(DeploymentView.ClusterEntry::identity)
            .orElse(cluster.identity());
    int size = present.dataGroupCount();
    if (brokers % size != 0) {
      return ServiceResult.rejected(
          ServiceError.invalid(
              "num_brokers",
              "each cell splits into equal parts: num_brokers must be a multiple of " + size));
    }
    if (brokers > size && (nodes.isEmpty() || size < ClusterLayout.CELL_BROKERS)) {
      return cannot("only a cluster on three or more nodes can get more brokers");
    }
    try {
      if (brokers > size) {
        nodes
            .orElseThrow()
            .controller()
            .split(present.split(brokers / size, cluster.clock().millis()));
      }
      return nodes.isEmpty() ? ServiceResult.ok(cluster) : await(brokers, cluster);
    } catch (CommandRejectedException e) {
      return cannot(e.getMessage());
    } catch (IOException e) {
      return ServiceResult.rejected(
          ErrorCode.NOT_COMMITTED, "the split may or may not have begun: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ServiceResult.rejected(ErrorCode.NOT_READY, "the server is stopping");
    }
  }

  private static ServiceResult<Cluster> cannot(String reason) {
    return ServiceResult.rejected(
        ServiceError.of(ErrorCode.NOT_ENOUGH_NODES, reason).inField("num_brokers"));
  }

  private static ServiceResult<Cluster> await(int brokers, Cluster cluster)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
    while (cluster.identity().dataGroupCount() < brokers || !cluster.reasonsNotReady().isEmpty()) {
      if (System.nanoTime() - deadlineNanos > 0) {
        return ServiceResult.rejected(
            ErrorCode.NOT_READY,
            "cluster %s has %d brokers, but is not ready yet: GET /health/ready says what it waits for"
                .formatted(cluster.name(), brokers));
      }
      Thread.sleep(PAUSE);
    }
    return ServiceResult.ok(cluster);
  }
}
