package io.ottla.cluster.runtime;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.PeerQueries.NodeQuery;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;

/**
 * Raises the leader epoch of data groups before a restored topic reuses offsets. A Kafka consumer
 * then validates its position (KIP-320), and continues where the restored log ends. Thread-safe.
 */
public final class LeaderEpochFence {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration RETRY_BACKOFF = Duration.ofMillis(50);
  private static final Duration PREFERRED_LEADER_TIMEOUT = Duration.ofSeconds(5);

  /** Stands for a term that is not known. */
  private static final long NO_TERM = 0;

  private final Deployment deployment;

  /** Asks the leader of a data group to end its term, if that is at most {@code term}. */
  @JsonTypeName("end_term")
  private record EndTerm(String cluster, int group, long term) implements NodeQuery<LeaderTerm> {}

  /** The term in which a node led the group when it was asked, or {@link #NO_TERM}. */
  private record LeaderTerm(long term) {}

  private LeaderEpochFence(Deployment deployment) {
    this.deployment = deployment;
  }

  /** Creates the fence of a node, which also answers the requests of other nodes. */
  public static LeaderEpochFence register(Deployment deployment) {
    var fence = new LeaderEpochFence(deployment);
    deployment.peerQueries().registerHandler(EndTerm.class, fence::endTermLocally);
    return fence;
  }

  /**
   * Blocks until each group has a leader whose term began during this call.
   *
   * @throws ServiceException if a group takes more than a minute
   */
  public void raise(Cluster cluster, Collection<Integer> groups) throws IOException {
    try (Waiter waiter = LeaderRetry.registerWaiter(cluster)) {
      for (int group : groups) {
        raise(cluster, cluster.dataGroup(group), waiter);
      }
      if (!groups.isEmpty()) {
        cluster.awaitPreferredLeaders(PREFERRED_LEADER_TIMEOUT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the server is stopping");
    }
  }

  /** Learns the current term from the leader, because this node's knowledge may be stale. */
  private void raise(Cluster cluster, DataGroup group, Waiter waiter) throws InterruptedException {
    long startNanos = System.nanoTime();
    long fencedTerm = NO_TERM;
    while (System.nanoTime() - startNanos < TIMEOUT.toNanos() && !deployment.isStopping()) {
      long term = send(group, new EndTerm(cluster.name(), group.number(), fencedTerm));
      if (fencedTerm == NO_TERM && term != NO_TERM) {
        fencedTerm = term;
      } else if (term > fencedTerm) {
        return;
      } else {
        waiter.await(RETRY_BACKOFF.toNanos());
      }
    }
    throw new ServiceException(
        ErrorCode.NOT_READY,
        "data group %d did not elect a leader, so nothing was restored: repeat the restore"
            .formatted(group.number()));
  }

  private long send(DataGroup group, EndTerm request) {
    Optional<LeaderTerm> response =
        group.hasRemoteLeader()
            ? deployment.peerQueries().query(group.leaderNode().orElse(0), request)
            : Optional.of(endTermLocally(request));
    return response.map(LeaderTerm::term).orElse(NO_TERM);
  }

  private LeaderTerm endTermLocally(EndTerm request) {
    Cluster cluster =
        ServiceResult.of(() -> deployment.resolveCluster(Optional.of(request.cluster())))
            .toOptional()
            .orElse(null);
    if (cluster == null || request.group() > cluster.dataGroups().size()) {
      return new LeaderTerm(NO_TERM);
    }
    DataGroup group = cluster.dataGroup(request.group());
    Leadership leader =
        group.confirmLeadership() ? group.replication().leadership().orElse(null) : null;
    if (leader == null) {
      return new LeaderTerm(NO_TERM);
    }
    if (leader.term() <= request.term()) {
      cluster
          .broker(leader.brokerId())
          .flatMap(Broker::raft)
          .ifPresent(raft -> raft.endTerm(request.group()));
    }
    return new LeaderTerm(leader.term());
  }
}
