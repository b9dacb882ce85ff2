package io.ottla.cluster.serving.append;

import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.Reason;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataEntryCodec;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Control commands that are queued in an accumulator to be applied in the same entry. */
final class PendingControl extends PendingItem {
  private final List<DataCommand> commands;
  private final int sizeBytes;
  private final OptionalLong requiredTerm;
  private volatile List<CommandResult> commandResults = List.of();
  private final CompletableFuture<CommandResult> future = new CompletableFuture<>();
  private volatile long deadlineNanos;
  private volatile @Nullable Thread waiter;

  /**
   * Creates an item for the given commands.
   *
   * @param requiredTerm the only term in which the commands may be appended, or empty for any term
   */
  PendingControl(List<? extends DataCommand> commands, OptionalLong requiredTerm) {
    this.requiredTerm = requiredTerm;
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

  CompletableFuture<CommandResult> future() {
    return future;
  }

  /**
   * Blocks until the commands complete, the timeout elapses or the thread is interrupted. The
   * interrupt status is preserved.
   *
   * @param withdraw removes the commands from the queue; returns false if they are no longer queued
   */
  CommandResult await(Duration timeout, DeadlineTimer deadlineTimer, BooleanSupplier withdraw) {
    deadlineNanos = System.nanoTime() + timeout.toNanos();
    waiter = Thread.currentThread();
    try {
      while (!future.isDone()) {
        long remainingNanos = deadlineNanos - System.nanoTime();
        if (remainingNanos <= 0 || Thread.currentThread().isInterrupted()) {
          return expire(withdraw);
        }
        deadlineTimer.await(this, remainingNanos);
      }
      return future.join();
    } finally {
      waiter = null;
    }
  }

  /**
   * Returns whether the commands complete in time. An interrupt ends the wait, and is preserved.
   */
  boolean completesWithin(Duration timeout) {
    long endNanos = System.nanoTime() + timeout.toNanos();
    waiter = Thread.currentThread();
    while (!future.isDone()
        && endNanos - System.nanoTime() > 0
        && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(this, endNanos - System.nanoTime());
    }
    waiter = null;
    return future.isDone();
  }

  private CommandResult expire(BooleanSupplier withdraw) {
    if (withdraw.getAsBoolean()) {
      completeNotAppended(Reason.TIMED_OUT, "timed out in the append queue");
    }
    return future.getNow(new CommandResult.Unknown("not committed in time"));
  }

  @Override
  int sizeBytes() {
    return sizeBytes;
  }

  @Override
  void wakeIfDue(long horizonNanos) {
    if (deadlineNanos - horizonNanos <= 0) {
      LockSupport.unpark(waiter);
    }
  }

  @Override
  boolean acceptsTerm(long currentTerm) {
    return requiredTerm.orElse(currentTerm) == currentTerm;
  }

  /** Returns one result per command, or an empty list if the commands have not been applied. */
  List<CommandResult> commandResults() {
    return commandResults;
  }

  @Override
  void completeApplied(List<CommandResult> results) {
    int from = commandIndex();
    commandResults = results.subList(from, from + commands.size());
    complete(
        commandResults.stream()
            .filter(PendingControl::mustBeReported)
            .findFirst()
            .orElse(CommandResult.DONE));
  }

  /** Exhaustive, so that a new kind of rejection cannot be reported as a success. */
  private static boolean mustBeReported(CommandResult result) {
    return switch (result) {
      case CommandResult.NotAppended _,
          CommandResult.OverLimit _,
          CommandResult.Unknown _,
          CommandResult.QueueOutcome _,
          CommandResult.TransactionOutcome _ ->
          true;
      case CommandResult.Done _,
          CommandResult.Appended _,
          CommandResult.Duplicate _,
          CommandResult.SequenceExists _,
          CommandResult.IdsChecked _ ->
          false;
    };
  }

  @Override
  void completeNotAppended(Reason reason, String detail) {
    complete(new CommandResult.NotAppended(reason, detail));
  }

  @Override
  void completeUnknown(String detail) {
    complete(new CommandResult.Unknown(detail));
  }

  private void complete(CommandResult result) {
    future.complete(result);
    LockSupport.unpark(waiter);
  }
}
