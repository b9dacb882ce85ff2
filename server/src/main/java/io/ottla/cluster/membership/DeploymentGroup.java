package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.membership.DeploymentState.Result;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.replica.LocalReplicationGroup;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft group in which the nodes keep the list of clusters. The node that leads it leads the
 * deployment. Thread-safe.
 *
 * <p>The group has at most three members, the votes, and each has a home like a broker. A vote that
 * comes to this node is rebuilt from the other two.
 */
final class DeploymentGroup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DeploymentGroup.class);
  private static final int GROUP = 0;
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ClusterNetwork network;
  private final Runnable onChange;
  private volatile DeploymentView view = DeploymentView.EMPTY;

  /** This node's replica; null before the start. Replaced under the monitor. */
  private volatile @Nullable RaftBroker broker;

  private final AtomicBoolean restarting = new AtomicBoolean();
  private boolean closed;

  /** The vote that this node has; null if it has none. Replaced under the monitor. */
  private volatile @Nullable OwnVote vote;

  /**
   * @param since the stay of the vote, as {@link BrokerAssignment} has it
   */
  record OwnVote(int number, long since) {
    Path directory(NodeConfig config) {
      return config.directory().resolve(NodeFiles.AGREEMENT + (since == 0 ? "" : "-" + since));
    }
  }

  /**
   * Creates the group; {@link #start} then starts this node's replica.
   *
   * @param onChange called after each change of the leader or of the list; must not block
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
                    1)));
    network.disableLeaderBalancing();
    network.group(GROUP).onLeadershipChange(onChange);
  }

  /**
   * Starts this node's replica.
   *
   * @param known whether this node has taken part before, so that whatever is missing is lost
   */
  synchronized void start(NodeConfig config, OwnVote own, boolean known) throws IOException {
    if (closed) {
      return;
    }
    Optional<DeploymentView> first =
        BootstrapState.read(config.disk(), config.directory(), network.clusterId());
    broker =
        RaftBroker.start(
            new RaftBrokerConfig(
                own.number(),
                own.directory(config),
                network,
                config.disk(),
                config.clock(),
                config.settings(),
                known),
            _ -> new DeploymentState(first, this::publish),
            (_, reason, cause) -> failed(config, reason, cause));
    vote = own;
  }

  Optional<OwnVote> vote() {
    return Optional.ofNullable(vote);
  }

  /** Ends this node's replica. Its few files stay, and are never opened for another stay. */
  synchronized void stop() {
    RaftBroker now = broker;
    broker = null;
    vote = null;
    if (now != null) {
      now.stop();
    }
  }

  /**
   * Called when the replica cannot go on, for example on a full disk. It is started again until it
   * can.
   */
  private void failed(NodeConfig config, String reason, @Nullable Throwable cause) {
    LOG.error("this node cannot lead now, and tries again: reason={}", reason, cause);
    if (restarting.compareAndSet(false, true)) {
      Thread.ofPlatform().daemon().name("deployment-group").start(() -> startAgain(config));
    }
  }

  private void startAgain(NodeConfig config) {
    boolean isDone = false;
    while (!isDone) {
      LockSupport.parkNanos(PAUSE_NANOS);
      restarting.set(false); // a failure from now on needs another start
      isDone = hasStartedAgain(config);
    }
  }

  private synchronized boolean hasStartedAgain(NodeConfig config) {
    RaftBroker failed = broker;
    OwnVote own = vote;
    if (closed || failed == null || own == null) {
      return true;
    }
    try {
      failed.crash();
      start(config, own, true);
      LOG.info("this node can lead again");
      return true;
    } catch (IOException | RuntimeException | Error e) {
      LOG.error("this node still cannot lead: {}", e.toString());
      return false;
    }
  }

  private void publish(DeploymentView next) {
    view = next;
    onChange.run();
  }

  /** The network between the nodes' replicas. */
  ClusterNetwork network() {
    return network;
  }

  /** The list as far as it is known here. */
  DeploymentView view() {
    return view;
  }

  private LocalReplicationGroup group() {
    return network.localGroup(GROUP);
  }

  /** Returns whether this node has everything that was agreed on when it last heard a leader. */
  boolean isWhole() {
    return vote()
        .flatMap(own -> network.broker(own.number()))
        .map(link -> link.status(GROUP))
        .filter(status -> status.running() && status.upToDate())
        .isPresent();
  }

  /** Returns whether this node leads, as far as it knows. Never blocks. */
  boolean isLeading() {
    return group().leadership().isPresent();
  }

  /** Waits until it is proven that this node led when this was called. False if it is not. */
  boolean stillLeads(Duration longest) throws InterruptedException {
    return group().confirmLeadership(longest);
  }

  /** Returns the vote that leads, as far as the replica here knows. */
  OptionalInt leadingVote() {
    return network.knownLeader(GROUP);
  }

  /** Returns the term in which this node leads; 0 if it does not. */
  long leadingTerm() {
    return group().leadership().map(Leadership::term).orElse(0L);
  }

  record AppliedCommand(long index, Result result) {}

  /**
   * Submits a command, if this node leads.
   *
   * @throws IOException if it is not known to be committed
   */
  AppliedCommand submit(DeploymentCommand command, Duration longest)
      throws IOException, InterruptedException {
    Leadership leadership =
        group().leadership().orElseThrow(() -> new IOException("this node does not lead"));
    try {
      ProposalOutcome outcome =
          group()
              .submit(leadership.term(), ByteBuffer.wrap(NodeJson.write(command)))
              .get(longest.toNanos(), TimeUnit.NANOSECONDS);
      return switch (outcome) {
        case ProposalOutcome.Applied applied ->
            new AppliedCommand(applied.index(), (Result) applied.result());
        case ProposalOutcome.NotAppended refused -> throw new IOException(refused.reason());
        case ProposalOutcome.Unknown unknown -> throw new IOException(unknown.reason());
      };
    } catch (TimeoutException e) {
      throw new IOException("not committed in time", e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("a submission never fails by exception", e);
    }
  }

  /** Hands the leadership to any other node. */
  void handOver() {
    RaftBroker now = broker;
    if (now != null) {
      now.transferAllLeaderships();
    }
  }

  /** Hands the leadership to this vote. */
  void handTo(int other) {
    RaftBroker now = broker;
    if (now != null) {
      now.transferLeadership(GROUP, other);
    }
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    stop();
  }
}
