package io.ottla.service.transaction;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.concurrent.Loop;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand.OfTransaction;
import io.ottla.state.datagroup.OutboxEraser;
import io.ottla.state.transaction.TransactionCommand.AcknowledgeParts;
import io.ottla.state.transaction.TransactionCommand.ApplyParts;
import io.ottla.state.transaction.TransactionOutbox;
import io.ottla.state.transaction.TransactionOutbox.OutboxEntry;
import io.ottla.state.transaction.TransactionOutbox.PartSequence;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/**
 * Delivers a transaction coordinator's outbox to one participant group, in order. Runs on the
 * coordinator's leader. Delivery is at least once; the participant deduplicates. Thread-safe.
 *
 * <p>Invariant: a transaction part is sent together with all earlier parts that the participant has
 * not acknowledged. Parts are therefore never reordered, even if two leaders send concurrently.
 *
 * <p>Transactions wait on futures, because waiting on this monitor is expensive.
 */
final class OutboxSender {
  private static final int MAX_BATCH_BYTES = 1 << 20;
  private static final Duration RETRY_BACKOFF = Duration.ofMillis(50);

  private final ServingCluster cluster;
  private final DataGroup coordinatorGroup;
  private final int participant;

  /**
   * The pending futures, keyed by the part they wait for. The sender thread runs while this map is
   * not empty. Guarded by {@code this}; futures are completed outside the lock.
   */
  private final NavigableMap<PartSequence, CompletableFuture<Boolean>> waiters = new TreeMap<>();

  /**
   * The last part that the participant has acknowledged to this sender. Written only by the sender
   * thread.
   */
  private volatile PartSequence lastDelivered = PartSequence.NONE;

  OutboxSender(ServingCluster cluster, DataGroup coordinatorGroup, int participant) {
    this.cluster = cluster;
    this.coordinatorGroup = coordinatorGroup;
    this.participant = participant;
  }

  /**
   * Requests delivery of all parts up to and including {@code upTo}. Does not block.
   *
   * @return a future that completes with true once the participant has applied the parts, or with
   *     false if the coordinator's leader is no longer local
   */
  synchronized Future<Boolean> send(PartSequence upTo) {
    if (lastDelivered.compareTo(upTo) >= 0) {
      return CompletableFuture.completedFuture(true);
    }
    if (waiters.isEmpty()) {
      Loop.create(
              Thread.ofVirtual(),
              "outbox-sender-" + coordinatorGroup.number() + "-" + participant,
              this::runOnce)
          .start();
    }
    return waiters.computeIfAbsent(upTo, _ -> new CompletableFuture<>());
  }

  /** Sends one batch of parts, and returns whether the sender thread should continue. */
  private boolean runOnce() throws InterruptedException {
    PartSequence upTo;
    synchronized (this) {
      upTo = waiters.lastKey();
    }
    TransactionOutbox outbox =
        coordinatorGroup.localLeader().map(leader -> leader.transactions().outbox()).orElse(null);
    if (outbox == null) {
      return completeWaiters(upTo, false);
    }
    List<OutboxEntry> parts = outbox.pendingFor(participant, lastDelivered, MAX_BATCH_BYTES);
    if (parts.isEmpty()) {
      // Another leader has already delivered the parts and removed them from the outbox.
      return completeWaiters(upTo, true);
    }
    if (participant > cluster.dataGroups().size() || !deliver(parts)) {
      Thread.sleep(RETRY_BACKOFF);
      return true;
    }
    lastDelivered = parts.getLast().sequence();
    if (outbox.pendingBytes() > MAX_BATCH_BYTES || outbox.hasPendingForwards()) {
      trimOutbox(lastDelivered);
    }
    return completeWaiters(lastDelivered, true);
  }

  /** Returns whether the participant has applied the parts. */
  private boolean deliver(List<OutboxEntry> parts) {
    List<OutboxEntry> sent = parts;
    long term = parts.getFirst().sequence().term();
    // Only a part from before an unclean recovery can have events that have been erased since.
    if (term < coordinatorGroup.leader().map(Leadership::term).orElse(Long.MAX_VALUE)) {
      // A restore forgets that recovery, but even the first view of its cluster has the erasures.
      if (cluster.view().identity().isEmpty()) {
        return false;
      }
      if (cluster.rollbacks().stream()
              .anyMatch(each -> each.mayFollow(coordinatorGroup.number(), term))
          && !cluster.awaitCurrentView()) {
        return false;
      }
      try {
        sent = OutboxEraser.erase(coordinatorGroup.number(), parts, cluster.view().erasures());
      } catch (IOException e) {
        throw new IllegalStateException("a committed transaction part cannot be decoded", e);
      }
    }
    return cluster
        .dataGroup(participant)
        .submit(new ApplyParts(coordinatorGroup.number(), sent))
        .equals(CommandResult.DONE);
  }

  /** Completes the futures up to and including {@code upTo}, and returns whether any remain. */
  private boolean completeWaiters(PartSequence upTo, boolean delivered) {
    List<CompletableFuture<Boolean>> futures;
    boolean hasWaiters;
    synchronized (this) {
      futures = List.copyOf(waiters.headMap(upTo, true).values());
      waiters.headMap(upTo, true).clear();
      hasWaiters = !waiters.isEmpty();
    }
    futures.forEach(future -> future.complete(delivered));
    return hasWaiters;
  }

  /**
   * Proposes removing the delivered parts from the outbox, if it still contains any. No request
   * depends on this, so it runs from the timer.
   */
  void trimDelivered(TransactionOutbox outbox) {
    PartSequence upTo = lastDelivered;
    if (outbox.pendingFor(participant, PartSequence.NONE, 0).stream()
        .anyMatch(oldest -> oldest.sequence().compareTo(upTo) <= 0)) {
      trimOutbox(upTo);
    }
  }

  private void trimOutbox(PartSequence upTo) {
    var _ =
        coordinatorGroup
            .accumulator()
            .submit(List.of(OfTransaction.of(new AcknowledgeParts(participant, upTo))));
  }
}
