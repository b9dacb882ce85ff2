package io.ottla.cluster.node.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.DeploymentState.Result;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.FailureListener;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rebuild.ReplicaBootstrap;
import io.ottla.replication.replica.LocalReplicationGroup;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The Raft group of the controller quorum, which replicates the {@link DeploymentView}. The node
 * that hosts its leader is the controller. Thread-safe.
 *
 * <p>The group has up to three voters, which are assigned to nodes in the same way as brokers. Its
 * Raft members never change, because a voter moves with its directory (see {@link VoterHandover}).
 */
final class DeploymentGroup implements AutoCloseable {

  static final int GROUP = 0;

  private final ClusterNetwork network;
  private final Runnable onChange;
  private volatile DeploymentView view = DeploymentView.EMPTY;

  /**
   * The local replica, or null if it is not started. Written while synchronized on {@code this}.
   */
  volatile @Nullable RaftBroker broker;

  private boolean closed;

  /** The voter hosted by this node, or null if none. Written while synchronized on {@code this}. */
  private volatile @Nullable LocalVoter voter;

  /**
   * A voter that is assigned to this node.
   *
   * @param number the voter's id in the group, starting at 1
   * @param sinceIndex identifies the voter's {@link
   *     io.ottla.cluster.node.placement.BrokerAssignment}
   */
  record LocalVoter(int number, long sinceIndex) {
    Path directory(NodeConfig config) {
      return config.voterDirectories().path(sinceIndex);
    }
  }

  /**
   * Creates the group without starting the local replica; see {@link #start}.
   *
   * @param onChange called after each leadership or view change; must not block
   */
  DeploymentGroup(NodeFile file, Runnable onChange) {

    this.onChange = onChange;
    UUID deployment = file.deploymentId();
    UUID group = UUID.nameUUIDFromBytes((deployment + "/nodes").getBytes(StandardCharsets.UTF_8));
    this.network =
        new ClusterNetwork(
            deployment,
            List.of(
                new GroupSpec(
                    GROUP,
                    group,
                    file.ids().stream().limit(ClusterLayout.CELL_BROKERS).toList(),
                    1,
                    /* isControllerQuorum= */ true)));
    network.disableLeaderBalancing();
    network.group(GROUP).onLeadershipChange(onChange);
  }

  /**
   * Starts the local replica, which must not be {@linkplain #isOpen open}.
   *
   * @param isRejoining whether the voter has participated before, so that missing state indicates
   *     data loss
   */
  synchronized void start(
      NodeConfig config,
      LocalVoter localVoter,
      boolean isRejoining,
      FailureListener failureListener)
      throws IOException {
    if (closed) {
      return;
    }
    Optional<DeploymentView> initialView =
        BootstrapState.read(config.disk(), config.primaryDirectory(), network.clusterId());
    broker =
        RaftBroker.start(
            new RaftBrokerConfig(
                localVoter.number(),
                localVoter.directory(config),
                network,
                config.disk(),
                config.clock(),
                config.settings(),
                isRejoining),
            _ -> new DeploymentState(initialView, this::publish),
            failureListener);
    voter = localVoter;
  }

  /**
   * Durably writes the directory of a voter whose log starts after the given view. The view's index
   * also serves as the term, so that it exceeds every term of an earlier epoch.
   *
   * @throws IOException if the directory exists, because its votes must not be reset
   */
  void bootstrap(NodeConfig config, LocalVoter newVoter, DeploymentView firstView)
      throws IOException {
    Path directory = newVoter.directory(config);
    if (config.disk().exists(directory)) {
      throw new IOException(directory + " already exists");
    }
    GroupSpec spec = network.groups().getFirst();
    long index = firstView.appliedIndex();
    Checkpoint checkpoint =
        new Checkpoint(
            spec.id(),
            /* term= */ index,
            index,
            List.of(),
            ByteBuffer.wrap(NodeJson.write(firstView)));
    config.disk().createDirectoriesDurably(directory);
    ReplicaBootstrap.write(config.disk(), directory, newVoter.number(), Map.of(spec, checkpoint));
  }

  Optional<LocalVoter> voter() {
    return Optional.ofNullable(voter);
  }

  /** Stops the local replica. Its files remain on disk, and no longer change. */
  synchronized void stop() {
    RaftBroker current = broker;
    broker = null;
    if (current != null) {
      current.stop();
    }
    voter = null; // Last, because the directory of an absent voter may be copied.
  }

  /** Returns whether the local replica is running, or is still closing after a failure. */
  boolean isOpen() {
    RaftBroker current = broker;
    return current != null && !current.isClosed();
  }

  private void publish(DeploymentView next) {
    view = next;
    onChange.run();
  }

  /** Returns the network that connects the voters. */
  ClusterNetwork network() {
    return network;
  }

  /** Returns the latest view applied by the local replica. */
  DeploymentView view() {
    return view;
  }

  private LocalReplicationGroup group() {
    return network.localGroup(GROUP);
  }

  /**
   * Returns whether the local replica has all entries committed as of its last contact with a
   * leader.
   */
  boolean isInSync() {
    return voter()
        .flatMap(localVoter -> network.broker(localVoter.number()))
        .map(link -> link.status(GROUP))
        .filter(status -> status.running() && status.upToDate())
        .isPresent();
  }

  /** Returns whether the local replica has been level with a leader in the last ten seconds. */
  boolean isCaughtUp() {
    RaftBroker current = broker;
    return current != null && current.isCaughtUp(GROUP);
  }

  /**
   * Returns whether this node is the leader according to local state, which may be stale. Never
   * blocks.
   */
  boolean isLeader() {
    return group().leadership().isPresent();
  }

  /**
   * Blocks until this node's leadership at the time of the call is confirmed. Returns false if it
   * is not the leader or the timeout elapses.
   */
  boolean confirmLeadership(Duration timeout) throws InterruptedException {
    return group().confirmLeadership(timeout);
  }

  /** Returns the voter id of the leader, or empty if none is known locally. */
  OptionalInt leaderVoterId() {
    return network.knownLeader(GROUP);
  }

  /** Returns the current term if this node is the leader, otherwise 0. */
  long leaderTerm() {
    return group().leadership().map(Leadership::term).orElse(0L);
  }

  record AppliedCommand(long index, Result result) {}

  /**
   * Submits a command to the local leader and blocks until it is applied.
   *
   * @throws IOException if this node is not the leader, or the command is not known to be committed
   */
  AppliedCommand submit(DeploymentCommand command, Duration timeout)
      throws IOException, InterruptedException {
    Leadership leadership =
        group().leadership().orElseThrow(() -> new IOException("this node is not the controller"));
    try {
      ProposalOutcome outcome =
          group()
              .submit(leadership.term(), ByteBuffer.wrap(NodeJson.write(command)))
              .get(timeout.toNanos(), TimeUnit.NANOSECONDS);
      return switch (outcome) {
        case ProposalOutcome.Applied applied ->
            new AppliedCommand(applied.index(), (Result) applied.result());
        case ProposalOutcome.NotAppended notAppended -> throw new IOException(notAppended.reason());
        case ProposalOutcome.Unknown unknown -> throw new IOException(unknown.reason());
      };
    } catch (TimeoutException e) {
      throw new IOException("not committed in time", e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("proposal future must not complete exceptionally", e);
    }
  }

  /** Transfers leadership to any voter that accepts it. The local voter remains eligible. */
  void yieldLeadership() {
    RaftBroker current = broker;
    if (current != null) {
      current.yieldLeaderships();
    }
  }

  /** Transfers leadership to any other voter before a shutdown, and declines it from then on. */
  void transferLeadership() {
    RaftBroker current = broker;
    if (current != null) {
      current.transferAllLeaderships();
    }
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    stop();
  }
}
