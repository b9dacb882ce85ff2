package io.ottla.cli.queue;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A running worker command and its descendants. Thread-safe. */
final class CommandProcess {
  /** The time from SIGTERM to SIGKILL. Short, because another worker may already have the job. */
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(2);

  private final Process process;

  /** The recipients of SIGTERM. They are no longer descendants once their parent has exited. */
  private final Set<ProcessHandle> terminated = ConcurrentHashMap.newKeySet();

  CommandProcess(Process process) {
    this.process = process;
  }

  /**
   * Writes the command's standard input, and returns its exit code.
   *
   * @throws InterruptedException after ending the command and its descendants
   */
  int run(byte[] input) throws InterruptedException {
    // A write to a full pipe cannot be interrupted.
    Thread.ofPlatform().daemon().name("command-input").start(() -> write(input));
    try {
      return process.waitFor();
    } catch (InterruptedException e) {
      terminate();
      awaitTerminated();
      kill();
      throw e;
    }
  }

  private void write(byte[] input) {
    try (OutputStream stdin = process.getOutputStream()) {
      stdin.write(input);
    } catch (IOException e) {
      // The program may exit without reading its input.
    }
  }

  private void awaitTerminated() {
    CompletableFuture.allOf(
            terminated.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, GRACE_PERIOD.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }

  /** Sends SIGTERM, at most once to each process. */
  void terminate() {
    for (ProcessHandle handle : treeOf(process.toHandle())) {
      if (terminated.add(handle)) {
        handle.destroy();
      }
    }
  }

  /** Sends SIGKILL. */
  void kill() {
    treeOf(process.toHandle()).forEach(ProcessHandle::destroyForcibly);
    terminated.forEach(handle -> treeOf(handle).forEach(ProcessHandle::destroyForcibly));
  }

  /**
   * Lists the process before its descendants, so that a script is signaled before it can continue
   * with its next command.
   */
  private static List<ProcessHandle> treeOf(ProcessHandle root) {
    return root.isAlive() ? Stream.concat(Stream.of(root), root.descendants()).toList() : List.of();
  }
}
