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

/** {@code ./ottla work}: a worker whose handler is a program. */
@Command(
    name = "work",
    customSynopsis = "./ottla work [OPTIONS] QUEUE -- COMMAND...",
    description = {
      "Runs a command for each event of a queue, with the value on standard input.",
      "Its exit code 0 accepts the event, 65 makes it a dead letter, and any other has it come"
          + " again.",
      "OTTLA_TOPIC, OTTLA_PARTITION and OTTLA_OFFSET name the event."
    })
public final class WorkCommand extends ServerCommand {
  /** {@code EX_DATAERR} of {@code sysexits.h}. */
  private static final int BAD_DATA = 65;

  @Parameters(index = "0", paramLabel = "QUEUE", description = "The queue's name.")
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
      description = "How many commands run at a time. Default: 1.")
  private int parallel = 1;

  @Mixin private ClusterOption cluster;

  private volatile @Nullable IOException notStarted;

  /** A command that writes to that console. */
  public WorkCommand(Console console) {
    super(console);
  }

  @Override
  public Integer call() {
    if (parallel < 1 || parallel > 1000) {
      throw CommandFailure.usage("--parallel must be from 1 to 1000");
    }
    OttlaWorker worker = OttlaWorker.of(server(), queue).cluster(cluster.name()).parallel(parallel);
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    Runnable finishWork =
        () -> {
          worker.close();
          ended.join();
        };
    Runtime.getRuntime().addShutdownHook(new Thread(finishWork));
    try {
      worker.run(event -> handle(worker, event));
    } finally {
      ended.complete(true);
    }
    if (notStarted != null) {
      throw CommandFailure.failed(notStarted.getMessage());
    }
    return ExitCode.OK;
  }

  private void handle(OttlaWorker worker, ConsumerRecord event) throws Exception {
    var builder =
        new ProcessBuilder(command).inheritIO().redirectInput(ProcessBuilder.Redirect.PIPE);
    builder.environment().put("OTTLA_TOPIC", event.topic());
    builder.environment().put("OTTLA_PARTITION", Integer.toString(event.partition()));
    builder.environment().put("OTTLA_OFFSET", Long.toString(event.offset()));
    Process process;
    try {
      process = builder.start();
    } catch (IOException e) {
      notStarted = e;
      worker.close(); // a misspelled command must not use up the deliveries of all events
      throw e;
    }
    try (OutputStream in = process.getOutputStream()) {
      in.write(event.value() == null ? new byte[0] : event.value());
    } catch (IOException e) {
      // A command need not read its input.
    }
    int code = process.waitFor();
    if (code != 0) {
      String reason = "exit code " + code;
      console().say(event.topicPartition() + " offset " + event.offset() + ": " + reason);
      throw code == BAD_DATA ? new OttlaWorker.RejectedEvent(reason) : new IOException(reason);
    }
  }
}
