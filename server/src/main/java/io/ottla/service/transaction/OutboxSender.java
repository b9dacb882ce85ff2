package io.ottla.service.transaction;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.concurrent.Loop;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand.OfTransaction;
import io.ottla.state.transaction.TransactionCommand.AcknowledgeParts;
import io.ottla.state.transaction.TransactionCommand.ApplyParts;
import io.ottla.state.transaction.TransactionOutbox;
import io.ottla.state.transaction.TransactionOutbox.OutboxEntry;
import io.ottla.state.transaction.TransactionOutbox.PartSequence;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/**
 * Sends one data group what one home owes to it, while that home is led here. Thread-safe.
 *
 * <p>Always true: a part is sent together with all older ones that the group has not confirmed. So
 * no part overtakes another, even if two leaders send at once.
 */
final class OutboxSender {
  private static final int ENTRY_BYTES = 1 << 20;
  private static final Duration PAUSE = Duration.ofMillis(50);

  private final ServingCluster cluster;
  private final DataGroup home;
  private final int group;

  /**
   * The numbers that somebody waits for. A thread sends while there are any. The monitor guards
   * them, and nobody is woken under it.
   */
  private final NavigableMap<PartSequence, CompletableFuture<Boolean>> wanted = new TreeMap<>();

  /** What the group has confirmed to this keeper. Only the sending thread writes it. */
  private volatile PartSequence kept = PartSequence.NONE;

  OutboxSender(ServingCluster cluster, DataGroup home, int group) {
    this.cluster = cluster;
    this.home = home;
    this.group = group;
  }

  /**
   * Has all parts up to this number sent, and never blocks. The result is true once the group has
   * them, and false if the home is led elsewhere.
   */
  synchronized Future<Boolean> send(PartSequence upTo) {
    if (kept.compareTo(upTo) >= 0) {
      return CompletableFuture.completedFuture(true);
    }
    if (wanted.isEmpty()) {
      Loop.create(Thread.ofVirtual(), "promises-" + home.number() + "-" + group, this::turn)
          .start();
    }
    return wanted.computeIfAbsent(upTo, _ -> new CompletableFuture<>());
  }

  private boolean turn() throws InterruptedException {
    PartSequence upTo;
    synchronized (this) {
      upTo = wanted.lastKey();
    }
    TransactionOutbox promises =
        home.localLeader().map(led -> led.transactions().outbox()).orElse(null);
    if (promises == null) {
      return answer(upTo, false);
    }
    List<OutboxEntry> parts = promises.pendingFor(group, kept, ENTRY_BYTES);
    if (parts.isEmpty()) {
      return answer(upTo, true); // another leader has sent and struck them
    }
    if (group > cluster.dataGroups().size()
        || !cluster
            .dataGroup(group)
            .submit(new ApplyParts(home.number(), parts))
            .equals(CommandResult.DONE)) {
      Thread.sleep(PAUSE);
      return true;
    }
    kept = parts.getLast().sequence();
    if (promises.pendingBytes() > ENTRY_BYTES || promises.hasPendingForwards()) {
      strike(kept);
    }
    return answer(kept, true);
  }

  /** Ends the waits up to this number. Returns whether others are left. */
  private boolean answer(PartSequence upTo, boolean isKept) {
    List<CompletableFuture<Boolean>> ended;
    boolean goesOn;
    synchronized (this) {
      ended = List.copyOf(wanted.headMap(upTo, true).values());
      wanted.headMap(upTo, true).clear();
      goesOn = !wanted.isEmpty();
    }
    ended.forEach(one -> one.complete(isKept));
    return goesOn;
  }

  /**
   * Tells the home what is kept, if it still owes some of that. No request waits for this, so a
   * timer does it.
   */
  void strikeKept(TransactionOutbox promises) {
    PartSequence upTo = kept;
    if (promises.pendingFor(group, PartSequence.NONE, 0).stream()
        .anyMatch(oldest -> oldest.sequence().compareTo(upTo) <= 0)) {
      strike(upTo);
    }
  }

  private void strike(PartSequence upTo) {
    var _ = home.accumulator().submit(List.of(OfTransaction.of(new AcknowledgeParts(group, upTo))));
  }
}
