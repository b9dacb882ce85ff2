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
import io.ottla.replication.transport.ReplicaSource.Requirement;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * A {@link BrokerLink} to a broker in this process, implemented with direct method calls.
 * Thread-safe.
 */
final class LocalLink implements BrokerLink {
  /**
   * Timeout for confirming that a rebuild source is still the leader. The rebuild retries after a
   * timeout.
   */
  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(2);

  private final RaftBroker broker;
  private final RaftBrokerConfig config;
  private final Map<Integer, HostedReplica> replicas;
  private final ReplicaRebuilds rebuilds;
  private final AckWatermarkWriter watermarkWriter;
  private final DurableVotes votes;

  /**
   * Creates a link to a local broker.
   *
   * @param replicas a live view of the broker's running replicas, by group number
   */
  LocalLink(
      RaftBroker broker,
      RaftBrokerConfig config,
      Map<Integer, HostedReplica> replicas,
      ReplicaRebuilds rebuilds,
      AckWatermarkWriter watermarkWriter) {
    this.broker = broker;
    this.config = config;
    this.replicas = replicas;
    this.rebuilds = rebuilds;
    this.watermarkWriter = watermarkWriter;
    this.votes = new DurableVotes(config.disk());
  }

  @Override
  public int brokerId() {
    return config.brokerId();
  }

  @Override
  public boolean declinesLeadership() {
    return broker.isStopping();
  }

  @Override
  public boolean isLowOnSpace() {
    return config.network().isLocalDiskLow(brokerId());
  }

  @Override
  public int brokenLinkCount() {
    return config.network().brokenLinkCount();
  }

  @Override
  public ReplicaStatus status(int group) {
    return broker.status(group);
  }

  @Override
  public void rebuildLagging(int group) {
    rebuilds.startForLag(group);
  }

  @Override
  public void rebuildIfMissing(int group, TermIndex acked) {
    HostedReplica hostedReplica = replicas.get(group);
    if (hostedReplica != null && !hostedReplica.contains(acked)) {
      rebuilds.startForDataLoss(group);
    }
  }

  @Override
  public void onVoted(GroupSpec spec) {
    watermarkWriter.onVote(spec);
  }

  @Override
  public void syncVote(GroupSpec spec) throws IOException {
    try {
      votes.fsync(spec.number(), broker.files(spec).journal());
    } catch (ClosedByInterruptException e) {
      // Ratis interrupts vote requests when the election ends, so this vote does not count.
      throw e;
    } catch (IOException e) {
      broker.fail("failed to fsync a vote", e);
      throw e;
    }
  }

  @Override
  public Optional<ReplicaSource> openSource(int group, Requirement requirement) throws IOException {
    HostedReplica hostedReplica = replicas.get(group);
    if (hostedReplica == null || broker.isTerminated()) {
      return Optional.empty();
    }
    OptionalLong minIndex = hostedReplica.minCheckpointIndex(requirement);
    if (minIndex.isEmpty()
        || (requirement.mayHaveAckedMore() && !confirmLeadership(hostedReplica))) {
      return Optional.empty();
    }
    Checkpoint checkpoint = broker.callCheckpointTask(hostedReplica.checkpoints()::pin);
    LocalReplicaSource source =
        new LocalReplicaSource(
            config,
            checkpoint,
            () -> broker.runCheckpointTask(() -> hostedReplica.checkpoints().unpin(checkpoint)));
    if (checkpoint.index() >= minIndex.getAsLong() && requirement.isMetBy(checkpoint.termIndex())) {
      return Optional.of(source);
    }
    source.close();
    return Optional.empty();
  }

  /**
   * Confirms with the followers that the replica is still the leader. A deposed leader is not a
   * safe rebuild source: the replica that lost data may have acked entries from a newer leader.
   */
  private static boolean confirmLeadership(HostedReplica hostedReplica) throws IOException {
    GroupReplica replica = hostedReplica.replica();
    try {
      return replica
          .leadershipConfirmation()
          .awaitExcludingLostMember(replica.status().term(), CONFIRMATION_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while confirming leadership", e);
    }
  }
}
