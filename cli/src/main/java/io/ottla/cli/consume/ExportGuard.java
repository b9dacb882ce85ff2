package io.ottla.cli.consume;

import io.ottla.cli.terminal.Console;
import io.ottla.http.file.ExportFormat;
import java.time.Duration;

/**
 * Makes the output malformed if an error or a signal ends it early, as the server's export does.
 */
final class ExportGuard implements AutoCloseable {
  /** A pipe whose reader has stalled must not keep the process alive. */
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(1);

  private final Console console;
  private final Thread shutdownHook = Thread.ofPlatform().unstarted(this::markAtShutdown);
  private volatile boolean isComplete;

  private ExportGuard(Console console) {
    this.console = console;
  }

  static ExportGuard open(Console console) {
    var guard = new ExportGuard(console);
    Runtime.getRuntime().addShutdownHook(guard.shutdownHook);
    return guard;
  }

  /** Records that all events have been printed. */
  void complete() {
    isComplete = true;
  }

  private void markAtShutdown() {
    try {
      Thread.startVirtualThread(this::mark).join(WRITE_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void mark() {
    try {
      if (!isComplete) {
        console.write(ExportFormat.incompleteNotice("the command has failed or was stopped"));
        console.flush();
      }
    } catch (Console.OutputException e) {
      // Nothing reads the output any more.
    }
  }

  @Override
  public void close() {
    mark();
    ConsumeCommand.removeHook(shutdownHook);
  }
}
