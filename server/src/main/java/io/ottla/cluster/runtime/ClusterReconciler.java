package io.ottla.cluster.runtime;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.NodeOrder;
import io.ottla.cluster.api.PeerQueries.Obeyed;
import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.cluster.membership.BrokerControl.BrokerAction;
import io.ottla.cluster.membership.BrokersStatus;
import io.ottla.cluster.membership.CommandRefusedException;
import io.ottla.cluster.membership.DeploymentView;
import io.ottla.cluster.membership.DeploymentView.Listed;
import io.ottla.cluster.membership.Nodes;
import io.ottla.cluster.placement.BrokerAssignment;
import io.ottla.cluster.placement.BrokerName;
import io.ottla.cluster.placement.NodeCapacity;
import io.ottla.cluster.placement.Topology;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.concurrent.WakeupSignal;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.partition.DataGroupStateMachine;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.SegmentSource;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
final class ClusterReconciler implements ClusterRegistry {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterReconciler.class);
  private static final Duration IDLE = Duration.ofMillis(250);

  private final Nodes nodes;
  private final ClusterProvisioner formation;
  private final Deployment deployment;
  private final WakeupSignal nudge = new WakeupSignal(IdleTracker.ALWAYS_ACTIVE);
  private volatile boolean closed;
  private volatile NodeCapacity room = NodeCapacity.UNKNOWN;
  private final RecurringTask measuring =
      new RecurringTask("node-room", Duration.ofSeconds(1), this::measure);
  private final RecurringTask holding =
      new RecurringTask("backup-holds", Duration.ofSeconds(5), this::renewHolds);

  /** The clusters that had holds at the last renewal. */
  private Set<Cluster> held = Set.of();

  /** The clusters whose directories are made, and whose broker does not take part yet. */
  private final Map<UUID, Cluster> made = new HashMap<>();

  /** Why each cluster could not be followed last time. */
  private final Map<UUID, String> complaints = new HashMap<>();

  /** Has a node join and remove clusters at once. */
  @JsonTypeName("reconcile_clusters")
  record FollowClusters() implements NodeOrder {}

  /** Has a node bring its view of a cluster up to date. */
  @JsonTypeName("refresh_metadata")
  record ProveView(UUID cluster) implements NodeOrder {}

  /** Has a node keep the records of these partitions for a minute, for a backup. */
  @JsonTypeName("hold_partitions")
  record HoldPartitions(UUID cluster, Set<PartitionId> partitions) implements NodeOrder {}

  ClusterReconciler(Nodes nodes, ClusterProvisioner formation, Deployment deployment) {
    this.nodes = nodes;
    this.formation = formation;
    this.deployment = deployment;
  }

  @Override
  public void start() {
    nodes
        .quorum()
        .onChange(
            () -> {
              nudge.signal();
              deployment.all().forEach(cluster -> modeOf(cluster).brokers().moves().nudge());
            });
    measure();
    measuring.start(Thread.ofPlatform().daemon());
    holding.start(Thread.ofVirtual());
    answerOthers();
    nodes.tellOf(this::word, this::hear);
    nodes.tell();
    nodes
        .brokers()
        .serve(
            this::control,
            (clusterId, topicId) ->
                withId(clusterId)
                    .map(cluster -> cluster.places().heldHere(topicId))
                    .orElse(List.of()),
            this::replica);
    Loop.create(Thread.ofVirtual(), "spread-clusters", this::turn).start();
  }

  private boolean turn() throws InterruptedException {
    nudge.await(IDLE);
    if (!closed) {
      deployment.inFormation(this::follow);
    }
    return !closed;
  }

  /** Lets the node that has changed something wait until this one knows it. */
  private void answerOthers() {
    nodes
        .others()
        .answer(
            FollowClusters.class,
            _ -> {
              var _ = nodes.quorum().provesView();
              deployment.inFormation(this::follow);
              return new Obeyed();
            });
    nodes
        .others()
        .answer(
            ProveView.class,
            asked -> {
              withId(asked.cluster()).ifPresent(Cluster::provesView);
              return new Obeyed();
            });
    nodes
        .others()
        .answer(
            HoldPartitions.class,
            asked -> {
              withId(asked.cluster())
                  .orElseThrow(() -> new IOException("no such cluster"))
                  .holds()
                  .lease(asked.partitions(), Duration.ofMinutes(1));
              return new Obeyed();
            });
  }

  private void renewHolds() {
    Set<Cluster> before = held;
    held =
        deployment.all().stream()
            .filter(cluster -> !cluster.holds().held().isEmpty())
            .collect(Collectors.toSet());
    Stream.concat(before.stream(), held.stream()).distinct().forEach(Cluster::shareHolds);
  }

  private void measure() {
    room = formation.room(nodes.zone());
  }

  private BrokersStatus word() {
    return new BrokersStatus(
        room,
        deployment.all().stream()
            .collect(Collectors.toMap(Cluster::id, cluster -> modeOf(cluster).brokers().word())));
  }

  /** One thread at a time, so that older words never follow newer ones. */
  private synchronized void hear() {
    Map<Integer, BrokersStatus> words = nodes.members().brokersWords();
    deployment.all().forEach(cluster -> modeOf(cluster).leaders().hear(words));
  }

  /**
   * Returns whether it is proven that this node has the named cluster if there is one, or else all
   * clusters.
   */
  @Override
  public boolean provesClusters(Optional<String> name) {
    return nodes.quorum().provesView()
        && nodes.quorum().view().clusters().stream()
            .map(Listed::identity)
            .filter(listed -> name.orElse(listed.name()).equals(listed.name()))
            .allMatch(listed -> withId(listed.clusterId()).isPresent());
  }

  /**
   * Creates a cluster on the nodes that have the most room. Called under the formation lock. Once
   * the nodes have listed it, it is theirs: if this node cannot finish it, whoever leads next does.
   *
   * @param kafkaPort the choice of its ports, as {@link KafkaPorts} has it
   */
  @Override
  public ServiceResult<Cluster> create(Deployment.WantedCluster wanted, int kafkaPort)
      throws IOException {
    Optional<ServiceError> taken = formation.refusalOfDirectory(wanted.logDirectory());
    if (taken.isPresent()) {
      return ServiceResult.rejected(taken.get());
    }
    Optional<List<Integer>> homes = nodes.controller().place(wanted.brokers());
    if (homes.isEmpty()) {
      return ServiceResult.rejected(
          ErrorCode.TOO_MANY_CLUSTERS,
          "the nodes have no memory for %d more brokers: add nodes, or give them more with --memory"
              .formatted(wanted.brokers()));
    }
    ClusterIdentity identity = formation.identity(wanted, homes.get());
    return agree(() -> nodes.controller().create(identity, kafkaPort, homes.get()))
        .then(_ -> awaitFormed(identity));
  }

  private ServiceResult<Cluster> awaitFormed(ClusterIdentity identity) {
    follow();
    Optional<Cluster> here = withId(identity.clusterId());
    if (here.isPresent() && ClusterProvisioner.awaitFormed(here.get(), nodes.quorum()::isLeading)) {
      nodes.others().askAll(new FollowClusters());
      return ServiceResult.ok(here.get());
    }
    return ServiceResult.rejected(
        ErrorCode.NOT_READY,
        "cluster %s is created, but not ready yet: GET /health/ready says what it waits for"
            .formatted(identity.name()));
  }

  /**
   * Has the nodes agree that a cluster is deleted, whether or not this one could join it. Returns
   * empty if there is no such cluster, or if it is here but damaged.
   */
  @Override
  public Optional<ServiceResult<Done>> delete(String name) {
    if (deployment.notServed().stream().anyMatch(other -> other.isCalled(name))
        && deployment.find(name).isEmpty()) {
      return Optional.empty();
    }
    return Stream.concat(
            deployment.all().stream().map(Cluster::identity),
            nodes.quorum().view().clusters().stream().map(Listed::identity))
        .filter(identity -> identity.name().equals(name))
        .findFirst()
        .map(
            identity ->
                agree(
                    () -> {
                      nodes.controller().delete(identity.clusterId());
                      nodes.others().askAll(new FollowClusters());
                    }));
  }

  /** Has all nodes take another choice of ports for Kafka's clients. */
  @Override
  public ServiceResult<Done> listenOn(Cluster cluster, int kafkaPort) {
    return agree(() -> nodes.controller().listenOn(cluster.id(), kafkaPort));
  }

  /** A step that waits for the other nodes or for the disk. */
  private interface BlockingStep {
    void run() throws IOException, InterruptedException;
  }

  private static ServiceResult<Done> agree(BlockingStep submission) {
    try {
      submission.run();
      return ServiceResult.ok(Done.DONE);
    } catch (CommandRefusedException e) { // only a creation is ever refused
      return ServiceResult.rejected(
          ServiceError.of(ErrorCode.CLUSTER_EXISTS, e.getMessage()).inField("name"));
    } catch (IOException e) {
      return ServiceResult.rejected(
          ErrorCode.NOT_COMMITTED, "the change may or may not have been made: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ServiceResult.rejected(ErrorCode.NOT_READY, "the server is stopping");
    }
  }

  /** Stops or starts the broker here. Returns why that is not possible; empty if it is done. */
  private String control(UUID clusterId, int id, BrokerAction action) {
    return withId(clusterId)
        .flatMap(
            cluster ->
                cluster
                    .broker(id)
                    .filter(cluster.places()::isHere)
                    .map(broker -> cluster.places().control(broker, action)))
        .orElse("the node does not have the broker yet");
  }

  private Optional<SegmentSource> replica(UUID clusterId, int group) {
    return withId(clusterId)
        .map(Cluster::places)
        .flatMap(
            places ->
                places.here().stream().flatMap(broker -> broker.store(group).stream()).findAny())
        .map(DataGroupStateMachine::segmentSource);
  }

  @Override
  public boolean hasReplicatedClusters() {
    return !nodes.quorum().view().clusters().isEmpty();
  }

  /** {@link MultiNodeDeployment} creates both this reconciler and the mode of every cluster. */
  private static MultiNodeCluster modeOf(Cluster cluster) {
    return (MultiNodeCluster) cluster.mode();
  }

  private Optional<Cluster> withId(UUID id) {
    return deployment.all().stream().filter(cluster -> cluster.id().equals(id)).findFirst();
  }

  /**
   * Removes deleted clusters, and then joins new ones, which may need their directories. A view
   * that lags, as after a start, may show a cluster and not yet that its broker was made here. A
   * broker that is lost would then look new, and vote. So nothing is joined before the view is
   * whole.
   */
  private void follow() {
    if (closed) {
      return;
    }
    boolean isWhole = nodes.quorum().isWhole(); // before the view is read
    DeploymentView view = nodes.quorum().view();
    for (Cluster cluster : deployment.all()) {
      if (view.deleted().contains(cluster.id())) {
        tryOrComplain(cluster.identity(), () -> deployment.deleteShown(cluster));
      }
    }
    if (isWhole) {
      view.clusters().forEach(listed -> tryOrComplain(listed.identity(), () -> follow(listed)));
    }
    complaints.keySet().removeIf(id -> view.cluster(id).isEmpty() && withId(id).isEmpty());
  }

  private void follow(Listed listed) throws IOException, InterruptedException {
    Optional<Cluster> joined = withId(listed.identity().clusterId());
    Cluster cluster = joined.isPresent() ? joined.get() : join(listed);
    if (listed.kafkaPort().isPresent()) {
      deployment.listenOn(cluster, listed.kafkaPort().getAsInt());
    }
    cluster.initializeIfNew();
    modeOf(cluster).splitInto(listed.identity());
    modeOf(cluster).dealPartitions();
  }

  /** Takes a step for one cluster. Its failure is logged once, and keeps no other from its turn. */
  private void tryOrComplain(ClusterIdentity cluster, BlockingStep step) {
    try {
      step.run();
      complaints.remove(cluster.clusterId());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException e) {
      if (!e.toString().equals(complaints.put(cluster.clusterId(), e.toString()))) {
        LOG.error("not as the nodes have agreed, trying again: cluster={}", cluster.name(), e);
      }
    }
  }

  private Cluster join(Listed listed) throws IOException, InterruptedException {
    ClusterIdentity identity = listed.identity();
    Cluster cluster = made.get(identity.clusterId());
    if (cluster == null) {
      boolean isLost = listed.madeOn().contains(nodes.members().id());
      if (isLost) {
        LOG.warn("broker is lost, and rebuilt from the others: cluster={}", identity.name());
      }
      Topology topology = nodes.quorum().view().topology();
      IntPredicate beginsHere =
          broker ->
              topology
                  .home(new BrokerName(identity.clusterId(), broker))
                  .equals(new BrokerAssignment(nodes.members().id(), 0));
      cluster =
          formation.adopt(identity, beginsHere, isLost, listed.kafkaPort().orElse(KafkaPorts.NONE));
      made.put(identity.clusterId(), cluster);
    }
    // In this order: a directory that is there at a start takes part, and must have been noted.
    nodes.controller().made(identity.clusterId());
    cluster.homes().ready();
    cluster.start();
    made.remove(identity.clusterId());
    deployment.add(cluster);
    nodes.tell();
    modeOf(cluster).brokers().moves().nudge();
    LOG.info(
        "cluster joined: cluster={} brokers={}",
        identity.name(),
        cluster.places().here().stream().map(Broker::id).toList());
    return cluster;
  }

  @Override
  public void close() {
    closed = true;
    measuring.close();
    holding.close();
    nudge.signal();
  }
}
