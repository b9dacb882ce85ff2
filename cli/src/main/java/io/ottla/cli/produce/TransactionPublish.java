package io.ottla.cli.produce;

import io.ottla.cli.produce.InputParser.InvalidLineException;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.JsonObject;
import io.ottla.cli.terminal.ServerCommand;
import io.ottla.cli.terminal.TraceVariables;
import io.ottla.client.OttlaException;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code ./ottla transaction publish} command: publishes all input lines, or none. */
@Command(
    name = "publish",
    description = {
      "Publishes events to the topics of one cluster atomically.",
      "Each line is an event with a topic, in the format of `consume --json`.",
      "TRACEPARENT and TRACESTATE are sent as headers.",
      "Stability: stable."
    })
public final class TransactionPublish extends ServerCommand {
  /** Bounds the memory for an input that the server would reject anyway. */
  private static final int MAX_INPUT_BYTES = 16 * 1024 * 1024;

  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      description = "Input file, or - for standard input. Default: standard input.")
  private String file = "-";

  @Option(
      names = "--idempotency-key",
      paramLabel = "KEY",
      description = "Makes the command safe to repeat. Up to 256 printable ASCII characters.")
  private @Nullable String idempotencyKey;

  @Mixin private ClusterOption cluster;

  @Override
  public Integer call() throws IOException {
    if (idempotencyKey != null && !idempotencyKey.matches("[ -~]{1,256}")) {
      throw CommandFailure.usage("--idempotency-key must have 1 to 256 printable ASCII characters");
    }
    List<ProducerRecord> records;
    try (InputStream in = file.equals("-") ? console().in() : ProduceCommand.open(Path.of(file))) {
      records = read(new InputSplitter(in, new byte[] {'\n'}));
    }
    boolean repeated = commit(records);
    report(
        records.size() + (repeated ? " events were already committed" : " events committed"),
        new JsonObject()
            .put("committed", true)
            .put("count", records.size())
            .put("repeated", repeated)
            .toString());
    return ExitCode.OK;
  }

  private List<ProducerRecord> read(InputSplitter lines) throws IOException {
    List<ProducerRecord> records = new ArrayList<>();
    InputParser parser = new JsonInputParser();
    try {
      for (byte[] line = lines.next(); line != null; line = lines.next()) {
        if (lines.bytesConsumed() > MAX_INPUT_BYTES) {
          throw new InvalidLineException("exceeds the size of a transaction");
        }
        records.add(toRecord(parser.parse(line)));
      }
    } catch (InvalidLineException e) {
      throw CommandFailure.failed(
          "line " + lines.lineCount() + " " + e.getMessage() + "; nothing was published");
    }
    return records;
  }

  private static ProducerRecord toRecord(Event event) throws InvalidLineException {
    if (event.topic() == null) {
      throw new InvalidLineException("has no topic");
    }
    return new ProducerRecord(
            event.topic(),
            event.partition(),
            event.timestamp(),
            event.key(),
            event.value(),
            event.headers(),
            null)
        .withSchemaId(event.schemaId())
        .withKeySchemaId(event.keySchemaId());
  }

  private boolean commit(List<ProducerRecord> records) {
    ProducerConfig config =
        ProducerConfig.builder(server())
            .cluster(cluster.name())
            .onWarning(ProduceCommand.printRetries(console()))
            .build();
    var producer = new OttlaProducer(config);
    try (producer) {
      return producer.sendTransaction(records, idempotencyKey, TraceVariables.contextOf(console()));
    } catch (OttlaException e) {
      if (!e.mayBeAppended()) {
        throw e;
      }
      throw CommandFailure.of(ExitCode.of(e), "the transaction may or may not be committed", e);
    }
  }
}
