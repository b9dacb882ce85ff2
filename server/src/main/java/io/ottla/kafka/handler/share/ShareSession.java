package io.ottla.kafka.handler.share;

import io.ottla.kafka.request.Client.ConnectionSession;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The share session of one member with one broker. Requests on any connection find it by its lease,
 * which derives from the owner, the group, the member id and the broker. When it ends, its acquired
 * events become available for immediate redelivery, and the attempt counts towards their delivery
 * limit. Thread-safe.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>An open session is held by exactly one connection, that of its latest ShareFetch. That
 *       connection is charged for its memory, and ends it by closing.
 *   <li>All sessions of a member with one broker have the same lease, so its acknowledgements
 *       remain valid after a disconnection or a restart. A new session ends its predecessor, which
 *       therefore cannot release the successor's events later.
 *   <li>A fetch stops waiting when its session ends. If it has acquired events nevertheless, they
 *       are released, unless a successor holds the lease.
 * </ul>
 */
final class ShareSession implements ConnectionSession {
  static final int INITIAL_EPOCH = 0;
  static final int FINAL_EPOCH = -1;

  /** A session without partitions occupies as much memory as this many of them. */
  private static final int OWN_SIZE_IN_PARTITIONS = 4;

  private final long leaseId;
  private final ConcurrentMap<Long, ShareSession> openSessions;

  /** Has no partitions, because they are not charged to the connection. */
  private final ServedQueue queue;

  // Guarded by this.
  private final Set<PartitionId> partitions = new HashSet<>();
  private int epoch = INITIAL_EPOCH;

  /** Completed to end the wait of the latest ShareFetch. */
  private CompletableFuture<Boolean> waitEnded = new CompletableFuture<>();

  /** The sessions of the connection that holds this one; null once it has ended. */
  private @Nullable Set<ConnectionSession> holder;

  private ShareSession(
      ServedQueue served,
      long leaseId,
      ConcurrentMap<Long, ShareSession> openSessions,
      Set<ConnectionSession> holder) {
    this.queue =
        new ServedQueue(
            served.cluster(), served.queue(), List.of(), served.filter(), Optional.empty());
    this.leaseId = leaseId;
    this.openSessions = openSessions;
    this.holder = holder;
  }

  /**
   * Opens a session, and blocks while it ends the previous one of the lease.
   *
   * @param openSessions the sessions of this process, by lease
   * @param connection the sessions of the request's connection
   */
  static ShareSession open(
      ServedQueue queue,
      long leaseId,
      ConcurrentMap<Long, ShareSession> openSessions,
      Set<ConnectionSession> connection) {
    var session = new ShareSession(queue, leaseId, openSessions, connection);
    connection.add(session);
    ShareSession previous = openSessions.put(leaseId, session);
    if (previous != null) {
      previous.close();
      session.releaseEvents();
    }
    return session;
  }

  /** Advances the session epoch, or returns an error if the request has the wrong one. */
  synchronized Errors advanceEpoch(int requestEpoch) {
    if (requestEpoch != epoch && requestEpoch != FINAL_EPOCH) {
      return Errors.INVALID_SHARE_SESSION_EPOCH;
    }
    epoch = epoch == Integer.MAX_VALUE ? 1 : epoch + 1;
    return Errors.NONE;
  }

  /**
   * Applies the changes of a ShareFetch, whose connection then holds the session.
   *
   * @return a copy of the session's partitions
   */
  synchronized Set<PartitionId> update(
      Set<ConnectionSession> connection,
      Collection<PartitionId> added,
      Collection<PartitionId> forgotten) {
    moveTo(connection);
    partitions.addAll(added);
    forget(forgotten);
    return new HashSet<>(partitions);
  }

  synchronized void forget(Collection<PartitionId> forgotten) {
    forgotten.forEach(partitions::remove);
  }

  /** Changes the holder, unless the session has ended. */
  private synchronized void moveTo(@Nullable Set<ConnectionSession> connection) {
    if (holder != null) {
      holder.remove(this);
      holder = connection;
      if (connection != null) {
        connection.add(this);
      }
    }
  }

  @Override
  public synchronized int sizeInPartitions() {
    return OWN_SIZE_IN_PARTITIONS + partitions.size();
  }

  /**
   * Ends the wait of the previous ShareFetch, and returns a future that completes when that of the
   * caller must end.
   */
  CompletableFuture<Boolean> beginWait() {
    CompletableFuture<Boolean> next = new CompletableFuture<>();
    CompletableFuture<Boolean> ended;
    synchronized (this) {
      ended = holder == null ? next : waitEnded;
      waitEnded = next;
    }
    ended.complete(true);
    return next;
  }

  @Override
  public void end() {
    close();
    if (openSessions.remove(leaseId, this)) {
      releaseEvents();
    }
  }

  private void close() {
    CompletableFuture<Boolean> ended;
    synchronized (this) {
      moveTo(null);
      ended = waitEnded;
    }
    ended.complete(true);
  }

  /**
   * Releases the lease's events and returns true if it has no open session. Must be called after
   * acquiring events, because the session may have ended meanwhile.
   */
  boolean releaseEventsIfEnded() {
    boolean hasEnded = !openSessions.containsKey(leaseId);
    if (hasEnded) {
      releaseEvents();
    }
    return hasEnded;
  }

  /** Returns whether a replica on this node has records that await the member's acknowledgement. */
  boolean hasRecords() {
    return queue.refresh().stream()
        .flatMap(served -> served.partitions().stream())
        .anyMatch(partition -> partition.localReplicaHasLease(leaseId));
  }

  private void releaseEvents() {
    Ack releaseAll =
        new Ack(AckType.ABANDON, leaseId, 0, Long.MAX_VALUE, 0, "the worker's share session ended");
    for (QueuePartition partition :
        queue.refresh().map(ServedQueue::partitions).orElse(List.of())) {
      if (partition.hasLeasedEvents(leaseId)) {
        partition.tryAck(List.of(releaseAll));
      }
    }
  }
}
