package io.ottla.cluster.runtime;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.PartitionHolds;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.directory.identity.FeatureLevel;
import io.ottla.cluster.membership.DeploymentView;
import io.ottla.cluster.membership.Nodes;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import java.io.IOException;
import java.util.Optional;

/**
 * The matters in which a cluster depends on the other nodes and on what they have agreed.
 * Thread-safe.
 */
record MultiNodeCluster(ServingCluster cluster, Nodes nodes) {
  boolean allowsTransactions() {
    return nodes.quorum().view().topology().formatLevel() >= FeatureLevel.TRANSACTIONS;
  }

  Optional<ServiceError> allowTransactions() {
    try {
      nodes.controller().requireLevel(FeatureLevel.TRANSACTIONS);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(
          ServiceError.of(ErrorCode.NOT_READY, "before the first transaction, " + e.getMessage())
              .retrySoon());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.of(ServiceError.of(ErrorCode.NOT_READY, "the server is stopping"));
    }
  }

  boolean hasFinishedSplit(int size) {
    DeploymentView agreed = nodes.quorum().view();
    return agreed.topology().splitOf(cluster.id()).isEmpty()
        && agreed
            .cluster(cluster.id())
            .filter(listed -> listed.identity().dataGroups() >= size)
            .isPresent();
  }

  void share(PartitionHolds holds) {
    nodes.others().askAll(new ClusterReconciler.HoldPartitions(cluster.id(), holds.held()));
  }

  /**
   * Waits until the view here shows a change. Other nodes ask by themselves for what is new, so
   * they are told only of what is changed or gone.
   */
  ServiceResult<MetadataResult> shown(MetadataCommand command, MetadataResult result) {
    if (command instanceof MetadataCommand.AlterTopic
        || command instanceof MetadataCommand.DeleteTopic
        || command instanceof MetadataCommand.ReplaceQueue) {
      nodes.others().askAll(new ClusterReconciler.ProveView(cluster.id()));
    }
    ServiceResult<MetadataResult> shown =
        LeaderRetry.in(
            cluster,
            () ->
                cluster.provesView()
                    ? ServiceResult.ok(result)
                    : ServiceResult.refused(ErrorCode.NO_LEADER, ""));
    return shown instanceof ServiceResult.Ok
        ? shown
        : ServiceResult.refused(
            ErrorCode.NOT_COMMITTED, "the change was made, but this node has not heard of it");
  }
}
