package io.ottla.cluster.append;

import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.CommandResult.Reason;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.DataEntryCodec;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Control commands that wait for their round. */
final class PendingControl extends PendingItem {
  private final List<DataCommand> commands;
  private final int sizeBytes;
  private final OptionalLong term;
  private volatile List<CommandResult> each = List.of();
  private final CompletableFuture<CommandResult> outcome = new CompletableFuture<>();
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
      bytes += DataEntryCodec.sizeBytes(command);
    }
    this.sizeBytes = bytes;
  }

  List<DataCommand> commands() {
    return commands;
  }

  CompletableFuture<CommandResult> outcome() {
    return outcome;
  }

  /**
   * Waits for the outcome, for a limited time. An interrupt also ends the wait, and the thread
   * stays interrupted.
   *
   * @param withdraw removes the commands from the queue; returns false if they are no longer queued
   */
  CommandResult await(Duration longest, DeadlineTimer deadlines, BooleanSupplier withdraw) {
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

  private CommandResult expire(BooleanSupplier withdraw) {
    if (withdraw.getAsBoolean()) {
      notAppended(Reason.TIMED_OUT, "the time is over and it had not been sent");
    }
    return outcome.getNow(new CommandResult.Unknown("not committed in time"));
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
  List<CommandResult> each() {
    return each;
  }

  @Override
  void applied(List<CommandResult> results) {
    int from = commandIndex();
    each = results.subList(from, from + commands.size());
    settle(
        each.stream()
            .filter(
                one ->
                    one instanceof CommandResult.NotAppended
                        || one instanceof CommandResult.QueueOutcome
                        || one instanceof CommandResult.TransactionOutcome)
            .findFirst()
            .orElse(CommandResult.DONE));
  }

  @Override
  void notAppended(Reason reason, String detail) {
    settle(new CommandResult.NotAppended(reason, detail));
  }

  @Override
  void unknown(String detail) {
    settle(new CommandResult.Unknown(detail));
  }

  private void settle(CommandResult settled) {
    outcome.complete(settled);
    LockSupport.unpark(waiter);
  }
}
