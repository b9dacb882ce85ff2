package io.ottla.broker.host;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.loop.Loop;
import io.ottla.broker.node.BrokerControl.Action;
import io.ottla.broker.node.DeploymentView;
import io.ottla.broker.node.DeploymentView.Listed;
import io.ottla.broker.node.NodeAddress;
import io.ottla.broker.node.Nodes;
import io.ottla.broker.node.OwnBrokers;
import io.ottla.broker.port.KafkaPorts;
import io.ottla.broker.store.SegmentSource;
import io.ottla.broker.upkeep.Nudge;
import io.ottla.metadata.ClusterIdentity;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this node's part of a deployment's clusters match what the nodes have agreed on. A virtual
 * thread does so after each change, and several times a second. Thread-safe: all changes are made
 * under the deployment's formation lock.
 *
 * <p>Always true: a broker takes part only after the nodes have noted that it was made. If its
 * directory is gone later, it is lost. It does not vote before it is rebuilt from the others. A
 * cluster is removed only because it was deleted, and never because it is missing from the list.
 */
final class SpreadClusters implements OwnBrokers, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SpreadClusters.class);
  private static final Duration IDLE = Duration.ofMillis(250);

  private final Nodes nodes;
  private final ClusterFormation formation;
  private final Deployment deployment;
  private final Nudge nudge = new Nudge();
  private volatile boolean closed;

  /** The clusters whose directories are made, and whose broker does not take part yet. */
  private final Map<UUID, Cluster> made = new HashMap<>();

  SpreadClusters(Nodes nodes, ClusterFormation formation, Deployment deployment) {
    this.nodes = nodes;
    this.formation = formation;
    this.deployment = deployment;
  }

  void start() {
    nodes.onChange(nudge::give);
    nodes.tellOf(this);
    nodes
        .brokers()
        .serve(
            this::control,
            (clusterId, topicId) ->
                withId(clusterId)
                    .map(cluster -> cluster.places().heldHere(topicId))
                    .orElse(List.of()),
            this::replica);
    Loop.on(Thread.ofVirtual(), "spread-clusters", this::turn).start();
  }

  private boolean turn() throws InterruptedException {
    nudge.await(IDLE);
    if (!closed) {
      deployment.inFormation(this::follow);
      nodes.yieldIfUnfit();
    }
    return !closed;
  }

  @Override
  public boolean allRun() {
    return deployment.all().stream().allMatch(Cluster::runsHere);
  }

  @Override
  public Map<UUID, NodeAddress> kafkaAddresses() {
    Map<UUID, NodeAddress> addresses = new HashMap<>();
    for (Cluster cluster : deployment.all()) {
      cluster
          .places()
          .endpointOf(cluster.places().here().getFirst())
          .ifReachable((host, port) -> addresses.put(cluster.id(), new NodeAddress(host, port)));
    }
    return addresses;
  }

  /**
   * Creates a cluster with a broker on each node. Called under the formation lock.
   *
   * @param kafkaPort the choice of its ports, as {@link KafkaPorts} has it
   */
  Answer<Cluster> create(Deployment.Wanted wanted, int kafkaPort) throws IOException {
    ClusterIdentity identity = formation.identity(wanted);
    try {
      nodes.create(identity, kafkaPort);
      follow();
      Optional<Cluster> here = withId(identity.clusterId());
      Optional<Refusal> notFormed =
          here.isPresent()
              ? ClusterFormation.awaitFormed(here.get())
              : Optional.of(
                  Refusal.of(
                      RefusalCode.NOT_READY,
                      "this node could not make its part of the cluster; its log says why"));
      if (notFormed.isEmpty()) {
        return Answer.ok(here.orElseThrow());
      }
      nodes.delete(identity.clusterId());
      follow();
      return Answer.refused(notFormed.get());
    } catch (Nodes.RefusedException e) {
      return Answer.refused(Refusal.of(RefusalCode.CLUSTER_EXISTS, e.getMessage()).inField("name"));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Answer.refused(RefusalCode.NOT_READY, "the server is stopping");
    }
  }

  /** Stops or starts the broker here. Returns why that is not possible; empty if it is done. */
  private String control(UUID clusterId, Action action) {
    return withId(clusterId)
        .map(cluster -> cluster.control(cluster.places().here().getFirst(), action))
        .orElse("the node does not have the cluster yet");
  }

  private Optional<SegmentSource> replica(UUID clusterId, int group) {
    return withId(clusterId)
        .map(Cluster::places)
        .flatMap(places -> places.replicaOf(places.here().getFirst(), group));
  }

  private Optional<Cluster> withId(UUID id) {
    return deployment.all().stream().filter(cluster -> cluster.id().equals(id)).findFirst();
  }

  /**
   * Joins new clusters and removes deleted ones. A view that lags, as after a start, may show a
   * cluster and not yet that its broker was made here. A broker that is lost would then look new,
   * and vote. So nothing is joined before the view is whole.
   */
  private void follow() {
    boolean isWhole = nodes.isWhole(); // before the view is read
    DeploymentView view = nodes.view();
    try {
      for (Listed listed : view.clusters()) {
        if (isWhole && withId(listed.identity().clusterId()).isEmpty()) {
          join(listed);
        }
        Optional<Cluster> here = withId(listed.identity().clusterId());
        if (isWhole && here.isPresent() && listed.kafkaPort().isPresent()) {
          deployment.listenOn(here.get(), listed.kafkaPort().getAsInt());
        }
      }
      for (Cluster cluster : deployment.all()) {
        if (view.deleted().contains(cluster.id())) {
          deployment.deleteShown(cluster);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      LOG.error("clusters are not as the nodes have agreed, trying again", e);
    }
  }

  private void join(Listed listed) throws IOException, InterruptedException {
    ClusterIdentity identity = listed.identity();
    Cluster cluster = made.get(identity.clusterId());
    if (cluster == null) {
      boolean isLost = listed.madeOn().contains(nodes.id());
      if (isLost) {
        LOG.warn("broker is lost, and rebuilt from the others: cluster={}", identity.name());
      }
      cluster = formation.adopt(identity, isLost, listed.kafkaPort().orElse(KafkaPorts.NONE));
      made.put(identity.clusterId(), cluster);
    }
    // In this order: a directory that is there at a start takes part, and must have been noted.
    nodes.made(identity.clusterId());
    cluster.homes().ready();
    cluster.start();
    made.remove(identity.clusterId());
    deployment.add(cluster);
    LOG.info("cluster joined: cluster={} broker={}", identity.name(), nodes.id());
  }

  @Override
  public void close() {
    closed = true;
    nudge.give();
  }
}
