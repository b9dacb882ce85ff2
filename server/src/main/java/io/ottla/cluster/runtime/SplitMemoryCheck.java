package io.ottla.cluster.runtime;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.api.PeerQueries.NodeQuery;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.runtime.cluster.StateBudget;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.StateUsage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Detects a split that could shorten a deduplication window. A split adds replicas to the existing
 * nodes, so each data group on them gets less memory, even in other clusters. Stateless.
 *
 * <p>The check is conservative: it assumes that all of a group's ids stay in one of its parts.
 */
public final class SplitMemoryCheck {
  private static final Set<StateKind> DEDUPLICATION_STATE =
      Set.of(StateKind.EVENT_IDS, StateKind.IDEMPOTENCY_KEYS);

  @JsonTypeName("limits_after_split")
  private record LimitsQuery(UUID cluster, int factor) implements NodeQuery<ProposedLimits> {
    ProposedLimits execute(StateBudget budget) {
      return new ProposedLimits(budget.limitsAfterSplit(cluster, factor));
    }
  }

  private record ProposedLimits(Map<UUID, StateLimits> byCluster) {}

  private SplitMemoryCheck() {}

  static void registerHandler(PeerQueries peers, StateBudget budget) {
    peers.registerHandler(LimitsQuery.class, query -> query.execute(budget));
  }

  /**
   * Checks a split of a multi-node cluster. Blocks while it queries the other nodes.
   *
   * @param factor the number of parts into which each cell would be split
   * @throws ServiceException {@code ID_WINDOW_WOULD_SHRINK} if ids could be evicted, or the error
   *     of a failed query
   */
  public static void check(Deployment deployment, Cluster cluster, int factor) {
    Nodes nodes = deployment.nodes().orElseThrow();
    var query = new LimitsQuery(cluster.id(), factor);
    Map<UUID, StateLimits> lowest = new HashMap<>();
    for (int node :
        IntStream.rangeClosed(1, cluster.identity().dataGroupCount())
            .map(cluster.locator()::nodeOf)
            .distinct()
            .toArray()) {
      try {
        ProposedLimits proposed =
            node == nodes.members().id()
                ? query.execute(cluster.stateBudget())
                : nodes.peers().call(node, query);
        proposed.byCluster().forEach((id, limits) -> lowest.merge(id, limits, StateLimits::min));
      } catch (ServiceException e) {
        throw new ServiceException(
            ErrorCode.NOT_ENOUGH_NODES,
            "a split needs all of the cluster's nodes, but " + e.error().detail());
      }
    }
    for (Cluster affected : deployment.onlineClusters()) {
      StateLimits lowered = lowest.get(affected.id());
      if (lowered != null) {
        for (DataGroup group : affected.dataGroups()) {
          List<StateUsage> usage =
              LeaderRetry.call(affected, () -> group.queryLeader(new LeaderQuery.ReportUsage()));
          checkUsage(affected.name(), usage, lowered);
        }
      }
    }
  }

  private static void checkUsage(String cluster, List<StateUsage> usages, StateLimits lowered) {
    for (StateUsage usage : usages) {
      long limit = lowered.of(usage.kind());
      if (DEDUPLICATION_STATE.contains(usage.kind()) && usage.used() > limit) {
        throw new ServiceException(
            ErrorCode.ID_WINDOW_WOULD_SHRINK,
            ("the split would lower the limit on %s in cluster %s to %s bytes per data group,"
                    + " but %s are in use. The oldest could be evicted, so late retries could be"
                    + " stored twice. Raise the nodes' --memory first, or accept this with"
                    + " \"allow_shorter_id_window\"")
                .formatted(usage.kind().publicName(), cluster, limit, usage.used()));
      }
    }
  }
}
