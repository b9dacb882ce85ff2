package io.ottla.service.monitoring;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.NodeQuery;
import io.ottla.cluster.runtime.Deployment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports what takes the space in the data directories of all nodes. Thread-safe. */
public final class DescribeDisks {
  private static final Logger LOG = LoggerFactory.getLogger(DescribeDisks.class);

  private final Deployment deployment;

  /**
   * The data directories, ordered by node. Immutable.
   *
   * @param unavailableNodes the nodes that did not respond, or could not measure every directory
   */
  public record DiskList(List<DiskUsage> disks, List<Integer> unavailableNodes) {}

  @JsonTypeName("disk_usage")
  private record UsageQuery() implements NodeQuery<NodeDisks> {}

  private record NodeDisks(List<DiskUsage> disks, boolean isComplete) {}

  public DescribeDisks(Deployment deployment) {
    this.deployment = deployment;
  }

  /** Starts to respond to other nodes. */
  public void start() {
    deployment.peerQueries().registerHandler(UsageQuery.class, _ -> measureLocal());
  }

  /** Blocks for the local disks, and for up to three seconds for the other nodes. */
  public DiskList describe() {
    Map<Integer, NodeDisks> byNode =
        new TreeMap<>(deployment.peerQueries().queryAll(new UsageQuery()));
    byNode.put(nodeId(), measureLocal());
    List<Integer> nodes = deployment.nodes().map(all -> all.members().ids()).orElse(List.of(1));
    return new DiskList(
        byNode.values().stream().flatMap(node -> node.disks().stream()).toList(),
        nodes.stream()
            .filter(id -> !byNode.containsKey(id) || !byNode.get(id).isComplete())
            .toList());
  }

  private int nodeId() {
    return deployment.nodes().map(nodes -> nodes.members().id()).orElse(1);
  }

  private NodeDisks measureLocal() {
    List<DiskUsage> disks = new ArrayList<>();
    for (Path directory : deployment.dataDirectories()) {
      try {
        disks.add(DiskUsageMeter.measure(deployment, nodeId(), directory));
      } catch (IOException e) {
        LOG.debug("failed to measure a data directory: directory={}", directory, e);
      }
    }
    return new NodeDisks(disks, disks.size() == deployment.dataDirectories().size());
  }
}
