package io.ottla.broker.append;

import io.ottla.broker.store.DataCommand;
import io.ottla.broker.store.DataEntry;
import io.ottla.broker.store.Outcome;
import io.ottla.broker.store.Outcome.Reason;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Control commands that wait for their round. */
final class PendingControl extends Queued {
  private final List<DataCommand> commands;
  private final int sizeBytes;
  private final OptionalLong term;
  private volatile List<Outcome> each = List.of();
  private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
  private volatile long deadlineNanos;
  private volatile @Nullable Thread waiter;

  /**
   * @param term the only term in which the commands may be appended; empty for any
   */
  PendingControl(List<? extends DataCommand> commands, OptionalLong term) {
    this.term = term;
    this.commands = List.copyOf(commands);
    int bytes = 0;
    for (DataCommand command : commands) {
      bytes += DataEntry.sizeBytes(command);
    }
    this.sizeBytes = bytes;
  }

  List<DataCommand> commands() {
    return commands;
  }

  CompletableFuture<Outcome> outcome() {
    return outcome;
  }

  /**
   * Waits for the outcome, for a limited time. An interrupt also ends the wait, and the thread
   * stays interrupted.
   *
   * @param withdraw removes the commands from the queue; returns false if they are no longer queued
   */
  Outcome await(Duration longest, DeadlineWatch deadlines, BooleanSupplier withdraw) {
    deadlineNanos = System.nanoTime() + longest.toNanos();
    waiter = Thread.currentThread();
    try {
      while (!outcome.isDone()) {
        long remainingNanos = deadlineNanos - System.nanoTime();
        if (remainingNanos <= 0 || Thread.currentThread().isInterrupted()) {
          return expire(withdraw);
        }
        deadlines.await(this, remainingNanos);
      }
      return outcome.join();
    } finally {
      waiter = null;
    }
  }

  private Outcome expire(BooleanSupplier withdraw) {
    if (withdraw.getAsBoolean()) {
      notAppended(Reason.TIMED_OUT, "the time is over and it had not been sent");
    }
    return outcome.getNow(new Outcome.Unknown("not committed in time"));
  }

  @Override
  int sizeBytes() {
    return sizeBytes;
  }

  @Override
  void wakeIfDue(long nanoTime) {
    if (deadlineNanos - nanoTime <= 0) {
      LockSupport.unpark(waiter);
    }
  }

  @Override
  boolean accepts(long now) {
    return term.orElse(now) == now;
  }

  /** Returns the outcome of each command; none before they are applied. */
  List<Outcome> each() {
    return each;
  }

  @Override
  void applied(List<Outcome> results) {
    int from = commandIndex();
    each = results.subList(from, from + commands.size());
    settle(
        each.stream()
            .filter(
                one ->
                    one instanceof Outcome.NotAppended
                        || one instanceof Outcome.Worked
                        || one instanceof Outcome.Ruled)
            .findFirst()
            .orElse(Outcome.DONE));
  }

  @Override
  void notAppended(Reason reason, String detail) {
    settle(new Outcome.NotAppended(reason, detail));
  }

  @Override
  void unknown(String detail) {
    settle(new Outcome.Unknown(detail));
  }

  private void settle(Outcome settled) {
    outcome.complete(settled);
    LockSupport.unpark(waiter);
  }
}
