package io.ottla.replication.transport;

import io.ottla.replication.replica.GroupReplica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers a group's leadership to another member. During a transfer, new proposals are rejected
 * as not appended. Thread-safe.
 */
public final class LeadershipTransfer {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);
  private static final long TRANSFER_TIMEOUT_MS = 1_000;

  private final RaftServer server;
  private final ClusterNetwork network;
  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callId = new AtomicLong();

  public LeadershipTransfer(RaftServer server, ClusterNetwork network) {
    this.server = server;
    this.network = network;
  }

  /**
   * Transfers leadership to a member and returns whether it succeeded. Blocks for at most the
   * timeout plus one second.
   *
   * @param target null to step down, and leave the choice to an election
   */
  boolean transfer(GroupReplica replica, @Nullable RaftPeerId target, long timeoutMs) {
    try {
      return server
          .transferLeadershipAsync(
              new TransferLeadershipRequest(
                  clientId,
                  server.getId(),
                  replica.division().getMemberId().getGroupId(),
                  callId.incrementAndGet(),
                  target,
                  timeoutMs))
          .get(timeoutMs + TRANSFER_TIMEOUT_MS, TimeUnit.MILLISECONDS)
          .isSuccess();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (IOException | ExecutionException | TimeoutException | RuntimeException e) {
      LOG.debug("leadership transfer failed: group={} to={}", replica.spec().number(), target, e);
      return false;
    }
  }

  /**
   * Tries to transfer leadership to the given broker, blocking for up to two seconds. Does nothing
   * unless the replica is a ready leader.
   */
  public void transferTo(GroupReplica replica, int brokerId) {
    if (replica.status().leaderReady()) {
      transfer(replica, network.peerId(brokerId), TRANSFER_TIMEOUT_MS);
    }
  }

  /**
   * Tries to end the term of a leader, and blocks for a few seconds at most. It steps down only if
   * no other member takes over, because an election takes much longer than a transfer.
   */
  public void endTerm(GroupReplica replica) {
    long term = replica.status().term();
    transferToAny(replica);
    if (replica.isLeader() && replica.status().term() == term) {
      transfer(replica, null, TRANSFER_TIMEOUT_MS);
    }
  }

  /**
   * Tries to transfer leadership to the other healthy members, those with free disk space first,
   * then those with the fewest broken links, and then in descending order of applied index. Blocks
   * until one attempt succeeds or all have failed. Does nothing unless the replica is a ready
   * leader.
   */
  public void transferToAny(GroupReplica replica) {
    if (!replica.status().leaderReady()) {
      return;
    }
    List<BrokerLink> candidates = new ArrayList<>();
    for (int member : replica.spec().memberBrokerIds()) {
      network
          .broker(member)
          .filter(b -> b.brokerId() != replica.brokerId())
          .ifPresent(candidates::add);
    }
    int group = replica.spec().number();
    candidates.removeIf(broker ->
        broker.declinesLeadership()
            || !broker.status(group).running()
            || broker.status(group).isStalled());
    candidates.sort(
        Comparator.comparing((BrokerLink broker) -> !broker.isLowOnSpace())
            .thenComparingInt(broker -> -broker.brokenLinkCount())
            .thenComparingLong(broker -> broker.status(group).appliedIndex())
            .reversed());
    for (BrokerLink candidate : candidates) {
      if (transfer(replica, network.peerId(candidate.brokerId()), TRANSFER_TIMEOUT_MS)) {
        return;
      }
    }
  }
}
