package io.ottla.cluster.runtime;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.NodeQuery;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.runtime.cluster.Cluster;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The quarantined directories of a cluster. Immutable.
 *
 * @param directories ordered by node, with at most {@value #MAX_PER_NODE} for each
 */
public record QuarantineListing(List<ListedDirectory> directories) {
  /** Bounds the size of a listing between nodes. */
  public static final int MAX_PER_NODE = 300;

  private static final Logger LOG = LoggerFactory.getLogger(QuarantineListing.class);

  /**
   * A quarantined directory on a node.
   *
   * @param node the node id; 1 on a single server
   * @param path the absolute path on that node
   * @param sinceMs when the directory was quarantined, in milliseconds since the epoch
   * @param reason a code such as {@code older-copy}
   */
  public record ListedDirectory(
      int node, String path, long sinceMs, long sizeBytes, String reason) {}

  /** Requests a node's own listing. */
  @JsonTypeName("list_quarantined")
  record ListQuarantined(UUID cluster) implements NodeQuery<QuarantineListing> {}

  /**
   * Lists the directories on all reachable nodes. Blocks for a few seconds at most.
   *
   * @param nodes empty on a single server
   */
  public static QuarantineListing of(Cluster cluster, Optional<Nodes> nodes) {
    return nodes.isPresent() ? queryAll(cluster, nodes.get()) : local(cluster, 1);
  }

  private static QuarantineListing queryAll(Cluster cluster, Nodes nodes) {
    Map<Integer, QuarantineListing> listings = new ConcurrentSkipListMap<>();
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Nodes.NodeState node : nodes.states()) {
        if (node.id() == nodes.members().id()) {
          listings.put(node.id(), local(cluster, node.id()));
        } else if (node.isUp()) {
          executor.execute(() ->
              nodes
                  .peers()
                  .query(node.id(), new ListQuarantined(cluster.id()))
                  .ifPresent(listing -> listings.put(node.id(), listing)));
        }
      }
    }
    return new QuarantineListing(
        listings.values().stream().flatMap(listing -> listing.directories().stream()).toList());
  }

  static QuarantineListing local(Cluster cluster, int node) {
    try {
      return new QuarantineListing(
          cluster.brokerDirectories().listQuarantined().stream()
              .limit(MAX_PER_NODE)
              .map(directory ->
                  new ListedDirectory(
                      node,
                      directory.path().toString(),
                      cluster.clock().now().toWallMs(directory.since().toEpochMilli()),
                      directory.sizeBytes(),
                      directory.reason()))
              .toList());
    } catch (IOException e) {
      LOG.warn("failed to list quarantined directories: cluster={}", cluster.name(), e);
      return new QuarantineListing(List.of());
    }
  }
}
