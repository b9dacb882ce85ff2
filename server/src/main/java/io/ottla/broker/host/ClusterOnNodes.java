package io.ottla.broker.host;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.coordinate.LeaderWait;
import io.ottla.broker.identity.FormatLevel;
import io.ottla.broker.node.DeploymentView;
import io.ottla.broker.node.Nodes;
import io.ottla.broker.serve.PartitionHolds;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.metadata.MetadataCommand;
import io.ottla.metadata.MetadataResult;
import java.io.IOException;
import java.util.Optional;

/**
 * The matters in which a cluster depends on the other nodes and on what they have agreed.
 * Thread-safe.
 */
record ClusterOnNodes(ServingCluster cluster, Nodes nodes) {
  boolean allowsTransactions() {
    return nodes.view().topology().formatLevel() >= FormatLevel.TRANSACTIONS;
  }

  Optional<Refusal> allowTransactions() {
    try {
      nodes.requireLevel(FormatLevel.TRANSACTIONS);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(
          Refusal.of(RefusalCode.NOT_READY, "before the first transaction, " + e.getMessage())
              .retrySoon());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.of(Refusal.of(RefusalCode.NOT_READY, "the server is stopping"));
    }
  }

  boolean hasFinishedSplit(int size) {
    DeploymentView agreed = nodes.view();
    return agreed.topology().splitOf(cluster.id()).isEmpty()
        && agreed
            .cluster(cluster.id())
            .filter(listed -> listed.identity().dataGroups() >= size)
            .isPresent();
  }

  void share(PartitionHolds holds) {
    nodes.others().askAll(new SpreadClusters.HoldPartitions(cluster.id(), holds.held()));
  }

  /**
   * Waits until the view here shows a change. Other nodes ask by themselves for what is new, so
   * they are told only of what is changed or gone.
   */
  Answer<MetadataResult> shown(MetadataCommand command, MetadataResult result) {
    if (command instanceof MetadataCommand.AlterTopic
        || command instanceof MetadataCommand.DeleteTopic
        || command instanceof MetadataCommand.ReplaceQueue) {
      nodes.others().askAll(new SpreadClusters.ProveView(cluster.id()));
    }
    Answer<MetadataResult> shown =
        LeaderWait.in(
            cluster,
            () ->
                cluster.provesView()
                    ? Answer.ok(result)
                    : Answer.refused(RefusalCode.NO_LEADER, ""));
    return shown instanceof Answer.Ok
        ? shown
        : Answer.refused(
            RefusalCode.NOT_COMMITTED, "the change was made, but this node has not heard of it");
  }
}
