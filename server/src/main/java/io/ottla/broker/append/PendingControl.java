package io.ottla.broker.append;

import io.ottla.broker.store.DataCommand;
import io.ottla.broker.store.DataEntry;
import io.ottla.broker.store.Outcome;
import io.ottla.broker.store.Outcome.Reason;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/** Control commands that wait for their round. */
final class PendingControl extends Queued {
  private final List<DataCommand> commands;
  private final int sizeBytes;
  private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

  PendingControl(List<? extends DataCommand> commands) {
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
  Outcome await(Duration longest, BooleanSupplier withdraw) {
    try {
      return outcome.get(longest.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      return expire(withdraw);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return expire(withdraw);
    } catch (ExecutionException e) {
      throw new IllegalStateException("an outcome is never an exception", e);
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

  /** Does nothing, since the waiting thread has a timer. */
  @Override
  void wakeIfDue(long nanoTime) {}

  @Override
  boolean accepts(long term) {
    return true;
  }

  @Override
  void applied(List<Outcome> results) {
    int from = commandIndex();
    outcome.complete(
        results.subList(from, from + commands.size()).stream()
            .filter(Outcome.NotAppended.class::isInstance)
            .findFirst()
            .orElse(Outcome.DONE));
  }

  @Override
  void notAppended(Reason reason, String detail) {
    outcome.complete(new Outcome.NotAppended(reason, detail));
  }

  @Override
  void unknown(String detail) {
    outcome.complete(new Outcome.Unknown(detail));
  }
}
