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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands a group's leadership to another member. Meanwhile, new entries are refused as not appended.
 * Thread-safe.
 */
public final class LeadershipTransfer {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);
  private static final long HAND_OVER_MS = 1_000;

  private final RaftServer server;
  private final ClusterNetwork network;
  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callId = new AtomicLong();

  public LeadershipTransfer(RaftServer server, ClusterNetwork network) {
    this.server = server;
    this.network = network;
  }

  /**
   * Hands leadership to a member and returns whether this succeeded. Waits at most one second
   * longer than the time-out.
   */
  boolean transfer(GroupReplica replica, RaftPeerId to, long timeoutMs) {
    try {
      return server
          .transferLeadershipAsync(
              new TransferLeadershipRequest(
                  clientId,
                  server.getId(),
                  replica.division().getMemberId().getGroupId(),
                  callId.incrementAndGet(),
                  to,
                  timeoutMs))
          .get(timeoutMs + HAND_OVER_MS, TimeUnit.MILLISECONDS)
          .isSuccess();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (IOException | ExecutionException | TimeoutException | RuntimeException e) {
      LOG.debug("transfer failed: group={} to={}", replica.spec().number(), to, e);
      return false;
    }
  }

  /** Hands leadership to this member. */
  public void handTo(GroupReplica replica, int broker) {
    if (replica.status().leaderReady()) {
      transfer(replica, network.peerId(broker), HAND_OVER_MS);
    }
  }

  /**
   * Hands leadership to another running member, if there is one. Tries the members with the highest
   * commit index first.
   */
  public void handOver(GroupReplica replica) {
    if (!replica.status().leaderReady()) {
      return;
    }
    List<BrokerLink> others = new ArrayList<>();
    for (int member : replica.spec().memberBrokerIds()) {
      network.broker(member).filter(b -> b.brokerId() != replica.brokerId()).ifPresent(others::add);
    }
    int group = replica.spec().number();
    others.removeIf(
        broker ->
            broker.isStopping()
                || !broker.status(group).running()
                || !broker.status(group).stalled().isEmpty());
    others.sort(
        Comparator.comparingLong((BrokerLink broker) -> broker.status(group).commitIndex())
            .reversed());
    for (BrokerLink other : others) {
      if (transfer(replica, network.peerId(other.brokerId()), HAND_OVER_MS)) {
        return;
      }
    }
  }
}
