package io.ottla.kafka.handler.share;

import io.ottla.kafka.request.Client;
import io.ottla.service.queue.Lease;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;

/**
 * The share session of a connection. Its events are due at once when it ends, and their deliveries
 * count. Each session has a lease of its own, so the late end of one releases nothing of the next.
 * Used by one request at a time.
 */
final class ShareSession implements Client.ConnectionSession {
  static final int FIRST_EPOCH = 0;
  static final int LAST_EPOCH = -1;

  final long lease = Lease.randomId();
  final Set<PartitionId> partitions = new HashSet<>();
  private final ServedQueue queue;
  private int epoch = FIRST_EPOCH;

  ShareSession(ServedQueue queue) {
    this.queue = queue;
  }

  /** Counts a request of the session, unless it is out of turn or belongs to another group. */
  Errors advance(ServedQueue asked, int askedEpoch) {
    if (!asked.queue().id().equals(queue.queue().id())) {
      return Errors.SHARE_SESSION_NOT_FOUND;
    }
    if (askedEpoch != epoch && askedEpoch != LAST_EPOCH) {
      return Errors.INVALID_SHARE_SESSION_EPOCH;
    }
    epoch = epoch == Integer.MAX_VALUE ? 1 : epoch + 1;
    return Errors.NONE;
  }

  @Override
  public void end() {
    Ack all = new Ack(AckType.RELEASE, lease, 0, Long.MAX_VALUE, 0, "its worker has left");
    for (QueuePartition one : queue.refresh().map(ServedQueue::partitions).orElse(List.of())) {
      if (one.hasLeasedEvents(lease)) {
        var _ = one.ack(List.of(all)); // if this fails, they come again when the lease ends
      }
    }
  }
}
