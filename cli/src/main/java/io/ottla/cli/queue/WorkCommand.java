package io.ottla.cli.queue;

import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.ServerCommand;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.Job;
import io.ottla.client.consumer.OttlaWorker;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code ./ottla work} command: a queue worker that runs an external program for each event.
 */
@Command(
    name = "work",
    customSynopsis = "./ottla work [OPTIONS] QUEUE -- COMMAND...",
    description = {
      "Runs a command for each event of a queue, with the value on standard input.",
      "Exit code 0 acknowledges the event, 65 dead-letters it, and any other code causes"
          + " redelivery.",
      "OTTLA_UID identifies the event, and can serve as an idempotency key.",
      "OTTLA_TOPIC, OTTLA_PARTITION and OTTLA_OFFSET give its position.",
      "OTTLA_DELIVERY is the attempt number, starting at 1.",
      "A command receives SIGTERM if its lease is lost.",
      "SIGINT or SIGTERM lets running commands finish. A second signal kills them."
    })
public final class WorkCommand extends ServerCommand {
  /** The exit code that dead-letters an event, taken from {@code sysexits.h}. */
  private static final int EX_DATAERR = 65;

  /** The exit codes after SIGHUP, SIGINT and SIGTERM. */
  private static final Set<Integer> STOP_SIGNAL_CODES = Set.of(129, 130, 143);

  /** How long to wait for this process's own signal after a command was ended by one. */
  private static final long SIGNAL_WAIT_MS = 2000;

  /** The same wait after other exit codes, since a command may catch the signal and then exit. */
  private static final long CAUGHT_SIGNAL_WAIT_MS = 100;

  @Parameters(index = "0", paramLabel = "QUEUE", description = "Queue name.")
  private String queue;

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "COMMAND",
      description = "The program and its arguments.")
  private List<String> command;

  @Option(
      names = "--parallel",
      paramLabel = "N",
      description = "Number of commands to run concurrently. Default: 1.")
  private int parallel = 1;

  @Mixin private ClusterOption cluster;

  private final Set<Process> running = ConcurrentHashMap.newKeySet();
  private final CountDownLatch stopped = new CountDownLatch(1);

  /** Why the worker must exit with an error; null if it need not. */
  private volatile @Nullable String fatalError;

  /** Creates the command, bound to the given console. */
  public WorkCommand(Console console) {
    super(console);
  }

  @Override
  public Integer call() {
    if (parallel < 1 || parallel > 1000) {
      throw CommandFailure.usage("--parallel must be from 1 to 1000");
    }
    OttlaWorker worker = OttlaWorker.of(server(), queue).cluster(cluster.name()).parallel(parallel);
    console().onStopSignals(() -> stop(worker), () -> killCommands(worker));
    worker.onWarning(this::printWarning).run(job -> handle(worker, job));
    if (fatalError != null) {
      throw CommandFailure.failed(fatalError);
    }
    return ExitCode.OK;
  }

  private void stop(OttlaWorker worker) {
    worker.close();
    stopped.countDown();
    console().printMessage("ottla: stopping after the running commands; signal again to kill them");
  }

  private void killCommands(OttlaWorker worker) {
    abort(worker, "stopped by a second signal");
    running.forEach(process -> processTree(process).forEach(ProcessHandle::destroyForcibly));
  }

  /** Stops for a reason that is no fault of an event. Failures from now on use no attempts. */
  private void abort(OttlaWorker worker, String reason) {
    fatalError = reason;
    worker.close();
    stopped.countDown();
  }

  /** Omits the stack trace, which says nothing about an external program. */
  private void printWarning(String message, @Nullable Throwable failure) {
    if (failure == null) {
      console().printMessage("ottla: " + message);
    } else if (!Objects.equals(failure.getMessage(), fatalError)) {
      console().printMessage("ottla: " + message + ": " + failure.getMessage());
    }
  }

  private void handle(OttlaWorker worker, Job job) throws Exception {
    Process process;
    try {
      process = launch(job);
    } catch (IOException e) {
      abort(worker, e.getMessage());
      throw e;
    }
    int exitCode = awaitExit(process, job);
    if (exitCode == 0) {
      return;
    }
    String reason = "exit code " + exitCode;
    if (exitCode == EX_DATAERR) {
      throw new OttlaWorker.RejectedEvent(reason);
    }
    if (console().isOutputClosed()) {
      abort(worker, "standard output is closed");
    }
    // A terminal or service manager signals all processes, and the command may react first.
    long waitMs = STOP_SIGNAL_CODES.contains(exitCode) ? SIGNAL_WAIT_MS : CAUGHT_SIGNAL_WAIT_MS;
    boolean isStopping = stopped.await(waitMs, TimeUnit.MILLISECONDS);
    throw new IOException(isStopping ? reason + " during shutdown, which uses no attempt" : reason);
  }

  private Process launch(Job job) throws IOException {
    ConsumerRecord event = job.event();
    var builder =
        new ProcessBuilder(command).inheritIO().redirectInput(ProcessBuilder.Redirect.PIPE);
    builder.environment().put("OTTLA_UID", event.uid());
    builder.environment().put("OTTLA_TOPIC", event.topic());
    builder.environment().put("OTTLA_PARTITION", Integer.toString(event.partition()));
    builder.environment().put("OTTLA_OFFSET", Long.toString(event.offset()));
    builder.environment().put("OTTLA_DELIVERY", Integer.toString(job.delivery()));
    return builder.start();
  }

  /** Writes the event's value to the process, and returns its exit code. */
  private int awaitExit(Process process, Job job) throws InterruptedException {
    running.add(process);
    job.onLeaseLost(() -> processTree(process).forEach(ProcessHandle::destroy));
    try (OutputStream stdin = process.getOutputStream()) {
      stdin.write(Objects.requireNonNullElse(job.event().value(), new byte[0]));
    } catch (IOException e) {
      // The program may exit without reading its input.
    }
    try {
      return process.waitFor();
    } finally {
      running.remove(process);
    }
  }

  /**
   * Lists the process before its descendants, so that a script is signaled before it can continue
   * with its next command.
   */
  private static List<ProcessHandle> processTree(Process process) {
    return process.isAlive()
        ? Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList()
        : List.of();
  }
}
