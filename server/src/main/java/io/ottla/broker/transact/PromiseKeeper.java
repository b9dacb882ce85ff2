package io.ottla.broker.transact;

import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.store.DataCommand.OfTransaction;
import io.ottla.broker.store.Outcome;
import io.ottla.broker.transaction.Promises;
import io.ottla.broker.transaction.Promises.OwedPart;
import io.ottla.broker.transaction.Promises.PartNumber;
import io.ottla.broker.transaction.TransactionChange.KeepParts;
import io.ottla.broker.transaction.TransactionChange.PartsKept;
import io.ottla.loop.Loop;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Sends one data group what one home owes to it, while that home is led here. Thread-safe.
 *
 * <p>Always true: a part is sent together with all older ones that the group has not confirmed. So
 * no part overtakes another, even if two leaders send at once.
 */
final class PromiseKeeper {
  private static final int ENTRY_BYTES = 1 << 20;
  private static final Duration PAUSE = Duration.ofMillis(50);

  private final ServingCluster cluster;
  private final DataGroup home;
  private final int group;

  // The monitor guards these. It is not held while anything is sent.
  private PartNumber wanted = PartNumber.NONE;
  private PartNumber kept = PartNumber.NONE;
  private boolean isSending;

  /**
   * Up to here the home owed nothing, as another leader has sent it. This only ends waits: nothing
   * is skipped or struck for it.
   */
  private PartNumber struck = PartNumber.NONE;

  PromiseKeeper(ServingCluster cluster, DataGroup home, int group) {
    this.cluster = cluster;
    this.home = home;
    this.group = group;
  }

  /** Has all parts up to this number sent. Never blocks. */
  synchronized void send(PartNumber upTo) {
    wanted = Collections.max(List.of(wanted, upTo));
    if (!isSending && wanted.compareTo(kept) > 0) {
      Loop.on(Thread.ofVirtual(), "promises-" + home.number() + "-" + group, this::turn).start();
      isSending = true;
    }
  }

  /**
   * Returns whether the group has applied all parts up to this number, at the latest at the
   * deadline.
   */
  synchronized boolean await(PartNumber upTo, long deadlineNanos) throws InterruptedException {
    while (!has(upTo) && isSending && deadlineNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
    }
    return has(upTo);
  }

  private boolean has(PartNumber number) {
    return kept.compareTo(number) >= 0 || struck.compareTo(number) >= 0;
  }

  private boolean turn() throws InterruptedException {
    PartNumber from;
    PartNumber upTo;
    synchronized (this) {
      from = kept;
      upTo = wanted;
    }
    Promises promises = home.ledHere().map(led -> led.transactions().promises()).orElse(null);
    if (promises == null) {
      return reached(from, false);
    }
    List<OwedPart> parts = promises.owedTo(group, from, ENTRY_BYTES);
    if (parts.isEmpty()) {
      synchronized (this) {
        struck = upTo;
        return reached(from, !wanted.equals(upTo));
      }
    }
    if (group > cluster.dataGroups().size()
        || !cluster
            .dataGroup(group)
            .submit(new KeepParts(home.number(), parts))
            .equals(Outcome.DONE)) {
      Thread.sleep(PAUSE);
      return true;
    }
    PartNumber last = parts.getLast().number();
    if (promises.owedBytes() > ENTRY_BYTES || promises.isPassingOn()) {
      strike(last);
    }
    return reached(last, true);
  }

  private synchronized boolean reached(PartNumber number, boolean mayGoOn) {
    kept = number;
    isSending = mayGoOn && wanted.compareTo(kept) > 0;
    notifyAll();
    return isSending;
  }

  /**
   * Tells the home what is kept, if it still owes some of that. No request waits for this, so a
   * timer does it.
   */
  void strikeKept(Promises promises) {
    PartNumber upTo;
    synchronized (this) {
      upTo = kept;
    }
    if (promises.owedTo(group, PartNumber.NONE, 0).stream()
        .anyMatch(oldest -> oldest.number().compareTo(upTo) <= 0)) {
      strike(upTo);
    }
  }

  private void strike(PartNumber upTo) {
    var _ = home.accumulator().submit(List.of(OfTransaction.of(new PartsKept(group, upTo))));
  }
}
