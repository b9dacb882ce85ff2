package io.ottla.kafka.handler.share;

import io.ottla.kafka.request.Client;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentMap;
import org.apache.kafka.common.protocol.Errors;

/**
 * The share session of a connection. When it ends, its acquired events become available for
 * immediate redelivery, and the attempt counts towards their delivery limit. Used by one request at
 * a time.
 *
 * <p>All sessions of a member with one broker have the same lease, so its acknowledgements remain
 * valid after a disconnection or a restart. A new session ends its predecessor, which therefore
 * cannot release the successor's events later.
 */
final class ShareSession implements Client.ConnectionSession {
  static final int INITIAL_EPOCH = 0;
  static final int FINAL_EPOCH = -1;

  final long leaseId;
  final Set<PartitionId> partitions = new HashSet<>();
  private final ServedQueue queue;
  private final ConcurrentMap<Long, ShareSession> openSessions;
  private int epoch = INITIAL_EPOCH;

  private ShareSession(
      ServedQueue queue, long leaseId, ConcurrentMap<Long, ShareSession> openSessions) {
    this.queue = queue;
    this.leaseId = leaseId;
    this.openSessions = openSessions;
  }

  /**
   * Opens a session, and blocks while it ends the previous one of the lease.
   *
   * @param openSessions the sessions of this process, by lease
   */
  static ShareSession open(
      ServedQueue queue, long leaseId, ConcurrentMap<Long, ShareSession> openSessions) {
    var session = new ShareSession(queue, leaseId, openSessions);
    if (openSessions.put(leaseId, session) != null) {
      session.releaseEvents();
    }
    return session;
  }

  /**
   * Advances the session epoch, or returns an error if the request has the wrong group or epoch.
   */
  Errors advanceEpoch(ServedQueue requestQueue, int requestEpoch) {
    if (!requestQueue.queue().id().equals(queue.queue().id())) {
      return Errors.SHARE_SESSION_NOT_FOUND;
    }
    if (requestEpoch != epoch && requestEpoch != FINAL_EPOCH) {
      return Errors.INVALID_SHARE_SESSION_EPOCH;
    }
    epoch = epoch == Integer.MAX_VALUE ? 1 : epoch + 1;
    return Errors.NONE;
  }

  @Override
  public int partitionCount() {
    return partitions.size();
  }

  @Override
  public void end() {
    if (openSessions.remove(leaseId, this)) {
      releaseEvents();
    }
  }

  private void releaseEvents() {
    Ack releaseAll =
        new Ack(AckType.ABANDON, leaseId, 0, Long.MAX_VALUE, 0, "the worker's share session ended");
    for (QueuePartition partition :
        queue.refresh().map(ServedQueue::partitions).orElse(List.of())) {
      if (partition.hasLeasedEvents(leaseId)) {
        var _ = partition.ack(List.of(releaseAll)); // on failure, lease expiry releases them
      }
    }
  }
}
