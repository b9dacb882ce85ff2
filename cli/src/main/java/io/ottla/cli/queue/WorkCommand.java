package io.ottla.cli.queue;

import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.ServerCommand;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.OttlaWorker;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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
      "OTTLA_TOPIC, OTTLA_PARTITION and OTTLA_OFFSET give its position."
    })
public final class WorkCommand extends ServerCommand {
  /** The exit code that dead-letters an event, taken from {@code sysexits.h}. */
  private static final int EX_DATAERR = 65;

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

  private volatile @Nullable IOException launchFailure;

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
    CompletableFuture<Boolean> finished = new CompletableFuture<>();
    Runnable shutdownHook =
        () -> {
          worker.close();
          finished.join();
        };
    Runtime.getRuntime().addShutdownHook(new Thread(shutdownHook));
    try {
      worker.run(event -> handle(worker, event));
    } finally {
      finished.complete(true);
    }
    if (launchFailure != null) {
      throw CommandFailure.failed(launchFailure.getMessage());
    }
    return ExitCode.OK;
  }

  private void handle(OttlaWorker worker, ConsumerRecord event) throws Exception {
    var builder =
        new ProcessBuilder(command).inheritIO().redirectInput(ProcessBuilder.Redirect.PIPE);
    builder.environment().put("OTTLA_UID", event.uid());
    builder.environment().put("OTTLA_TOPIC", event.topic());
    builder.environment().put("OTTLA_PARTITION", Integer.toString(event.partition()));
    builder.environment().put("OTTLA_OFFSET", Long.toString(event.offset()));
    Process process;
    try {
      process = builder.start();
    } catch (IOException e) {
      launchFailure = e;
      // Stop, so that a misspelled command does not exhaust every event's delivery attempts.
      worker.close();
      throw e;
    }
    try (OutputStream stdin = process.getOutputStream()) {
      stdin.write(event.value() == null ? new byte[0] : event.value());
    } catch (IOException e) {
      // The program may exit without reading its input.
    }
    int exitCode = process.waitFor();
    if (exitCode != 0) {
      String reason = "exit code " + exitCode;
      console().printMessage(event.topicPartition() + " offset " + event.offset() + ": " + reason);
      throw exitCode == EX_DATAERR
          ? new OttlaWorker.RejectedEvent(reason)
          : new IOException(reason);
    }
  }
}
