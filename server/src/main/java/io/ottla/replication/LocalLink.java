package io.ottla.replication;

import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.rebuild.LocalReplicaSource;
import io.ottla.replication.rebuild.ReplicaRebuilds;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.replication.transport.ReplicaSource;
import io.ottla.replication.transport.ReplicaSource.Needed;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.ratis.server.protocol.TermIndex;

/** The link to a broker in this process, where each call is a method call. Thread-safe. */
final class LocalLink implements BrokerLink {
  /** The time for proving that a source leads. If it is not enough, it is asked again. */
  private static final Duration PROOF_LIMIT = Duration.ofSeconds(2);

  private final RaftBroker broker;
  private final RaftBrokerConfig config;
  private final Map<Integer, HostedReplica> hosted;
  private final ReplicaRebuilds rebuilds;
  private final AckWatermarkWriter keeper;
  private final DurableVotes votes;

  /**
   * Creates the link to a broker.
   *
   * @param hosted a live view of the broker's replicas that take part, by group
   */
  LocalLink(
      RaftBroker broker,
      RaftBrokerConfig config,
      Map<Integer, HostedReplica> hosted,
      ReplicaRebuilds rebuilds,
      AckWatermarkWriter keeper) {
    this.broker = broker;
    this.config = config;
    this.hosted = hosted;
    this.rebuilds = rebuilds;
    this.keeper = keeper;
    this.votes = new DurableVotes(config.disk());
  }

  @Override
  public int brokerId() {
    return config.brokerId();
  }

  @Override
  public boolean isStopping() {
    return broker.isStopping();
  }

  @Override
  public ReplicaStatus status(int group) {
    return broker.status(group);
  }

  @Override
  public void rebuildLagging(int group) {
    rebuilds.startLagging(group);
  }

  @Override
  public void rebuildLost(int group, TermIndex acked) {
    HostedReplica found = hosted.get(group);
    if (found != null && !found.has(acked)) {
      rebuilds.startLost(group);
    }
  }

  @Override
  public void voted(GroupSpec spec) {
    keeper.voted(spec);
  }

  @Override
  public void forceVote(GroupSpec spec) throws IOException {
    try {
      votes.force(spec.number(), broker.files(spec).journal());
    } catch (ClosedByInterruptException e) {
      throw e; // The election is over and interrupts its voters: the vote does not count.
    } catch (IOException e) {
      broker.fail("a vote could not be forced", e);
      throw e;
    }
  }

  @Override
  public Optional<ReplicaSource> source(int group, Needed needed) throws IOException {
    HostedReplica found = hosted.get(group);
    if (found == null || broker.hasEnded()) {
      return Optional.empty();
    }
    OptionalLong least = found.leastIndexFor(needed);
    if (least.isEmpty() || (needed.lost() && !stillLeads(found))) {
      return Optional.empty();
    }
    Checkpoint checkpoint = broker.checkpointing(found.checkpoints()::pin);
    LocalReplicaSource source =
        new LocalReplicaSource(
            config,
            checkpoint,
            () -> broker.changeCheckpoints(() -> found.checkpoints().unpin(checkpoint)));
    if (checkpoint.index() >= least.getAsLong() && needed.isMetBy(checkpoint.place())) {
      return Optional.of(source);
    }
    source.close();
    return Optional.empty();
  }

  /**
   * Returns whether this replica leads, and not only believes so. A lost replica may have acked
   * entries of a later leader, which this one lacks.
   */
  private static boolean stillLeads(HostedReplica found) throws IOException {
    GroupReplica replica = found.replica();
    try {
      return replica.proof().awaitWithoutLost(replica.status().term(), PROOF_LIMIT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted before the lead was proven", e);
    }
  }
}
