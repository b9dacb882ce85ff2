package io.ottla.cluster.runtime;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.backup.restore.RestoreSpace;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.ServiceError;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * Checks on all nodes that the brokers of a cluster have space for restored topics. Thread-safe.
 */
record TopicRestoreSpace(Deployment deployment, DeploymentConfig config) {
  /** Asks whether each broker of a cluster that runs on a node can store this many more bytes. */
  @JsonTypeName("check_restore_space")
  record CheckSpace(UUID cluster, long bytesPerBroker) implements PeerQueries.NodeQuery<Shortage> {}

  /** Describes a disk that is too small, if there is one. */
  record Shortage(Optional<String> description) {}

  void registerHandler(PeerQueries peers) {
    peers.registerHandler(CheckSpace.class, this::check);
  }

  /** Assumes that the replicas are spread evenly, and ignores nodes that do not respond. */
  void require(Cluster cluster, long topicBytes) throws IOException {
    int brokers = cluster.identity().brokers().size();
    var request =
        new CheckSpace(
            cluster.id(), topicBytes * ClusterLayout.replicationFactor(brokers) / brokers);
    Optional<String> shortage =
        check(request)
            .description()
            .or(() ->
                deployment.peerQueries().queryAll(request).entrySet().stream()
                    .flatMap(node ->
                        node.getValue().description().stream()
                            .map(text -> "node " + node.getKey() + ": " + text))
                    .findFirst());
    if (shortage.isPresent()) {
      throw ServiceError.diskFull(shortage.get()).exception();
    }
  }

  private Shortage check(CheckSpace request) throws IOException {
    var space = new RestoreSpace(config.disk(), config.reserve());
    for (Cluster cluster : deployment.onlineClusters()) {
      if (cluster.id().equals(request.cluster())) {
        for (Broker broker : cluster.brokers()) {
          // The brokers of a cluster in one data directory have the same parent.
          Path parent = broker.directory().getParent();
          if (parent != null && broker.raft().isPresent()) {
            space.add(parent, request.bytesPerBroker());
          }
        }
      }
    }
    return new Shortage(space.findShortage());
  }
}
