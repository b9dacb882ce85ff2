package io.ottla.cli.produce;

import io.ottla.cli.consume.LineEnd;
import io.ottla.cli.produce.InputParser.InvalidLineException;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.Escapes;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.JsonObject;
import io.ottla.cli.terminal.LowerCaseEnumConverter;
import io.ottla.cli.terminal.QuantityConverter;
import io.ottla.cli.terminal.Retrier;
import io.ottla.cli.terminal.ServerCommand;
import io.ottla.cli.terminal.TimestampConverter;
import io.ottla.cli.terminal.TraceVariables;
import io.ottla.client.Header;
import io.ottla.client.OttlaException;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code ./ottla produce} command: publishes each input line as an event. */
@Command(
    name = "produce",
    description = {
      "Publishes each line of a file, or of standard input, as an event.",
      "The event's value is the exact bytes of the line, without the line terminator.",
      "TRACEPARENT and TRACESTATE are sent as headers, except with --from-json.",
      "Stability: stable."
    })
public final class ProduceCommand extends ServerCommand {
  private static final int LINES_PER_PROGRESS_UPDATE = 256;
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(3);

  /**
   * How long an unterminated last line of standard input waits for a signal. Ctrl-C also ends the
   * previous program of a pipeline, possibly first and in the middle of a line.
   */
  private static final Duration SIGNAL_WAIT = Duration.ofMillis(100);

  @Parameters(
      index = "0",
      paramLabel = "TOPIC",
      completionCandidates = Completions.Topics.class,
      description = "Topic name.")
  private String topic;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "FILE",
      description = "Input file, or - for standard input. Default: standard input.")
  private @Nullable String file;

  @Option(
      names = {"-k", "--key-delimiter"},
      paramLabel = "TEXT",
      description = "Split each line into key and value at the first TEXT.")
  private @Nullable String keyDelimiter;

  @Option(
      names = "--key-pointer",
      paramLabel = "POINTER",
      description =
          "JSON pointer to the key in each line, such as /id or /user/name. The key must be a"
              + " string or a number.")
  private @Nullable String keyPointer;

  @Option(
      names = {"-d", "--delimiter"},
      paramLabel = "TEXT",
      description = "Delimiter that terminates each value, such as \\0 or \\x1e. Default: LF.")
  private @Nullable String delimiter;

  @Option(names = "--whole", description = "Send the entire input as one value.")
  private boolean singleValue;

  @Option(
      names = "--from-json",
      description =
          "Parse each line as an event in the format of `consume --json`, including key and"
              + " headers.")
  private boolean fromJson;

  @Option(
      names = "--null",
      paramLabel = "TEXT",
      description =
          "Send values equal to TEXT as tombstones, which delete their key from a compacted"
              + " topic.")
  private @Nullable String nullText;

  @Option(
      names = {"-H", "--header"},
      paramLabel = "NAME=VALUE",
      description = "Header to add to every event; may be repeated.")
  private List<String> headers = List.of();

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Partition for all events. Default: by key, or round-robin without a key.")
  private @Nullable Integer partition;

  @Option(
      names = "--timestamp",
      paramLabel = "TIME",
      converter = TimestampConverter.class,
      description =
          "Timestamp for all events: 2026-01-31T12:00Z, or epoch milliseconds. Default: the send"
              + " time.")
  private @Nullable Long timestamp;

  @Option(
      names = "--id",
      paramLabel = "ID",
      description =
          "Event id, which makes the command safe to repeat and identifies the job in queues."
              + " Further lines get ID#2, ID#3 and so on.")
  private @Nullable String id;

  @Option(
      names = "--delay",
      paramLabel = "DURATION",
      converter = QuantityConverter.Millis.class,
      description = "Delay before queues and webhooks deliver the events, up to 30d.")
  private @Nullable Long delayMs;

  @Option(
      names = "--due-at",
      paramLabel = "TIME",
      converter = TimestampConverter.class,
      description = "Time before which queues and webhooks do not deliver the events.")
  private @Nullable Long dueAtMs;

  @Option(
      names = "--compression",
      paramLabel = "CODEC",
      defaultValue = "gzip",
      converter = CompressionConverter.class,
      completionCandidates = CompressionConverter.class,
      description = "Request compression: none or gzip. Default: gzip.")
  private ProducerConfig.Compression compression;

  @Option(
      names = "--no-idempotence",
      description =
          "Disable sequence numbers. An event whose response is lost then fails instead of"
              + " being retried.")
  private boolean noIdempotence;

  @Option(
      names = "--progress",
      description = "Show a progress bar even if standard error is not a terminal.")
  private boolean progress;

  @Option(
      names = "--skip",
      paramLabel = "N",
      description = "Skip the first N lines, to continue after an interruption. Default: 0.")
  private long skip;

  @Mixin private ClusterOption cluster;

  /** Parses {@code none} or {@code gzip}. */
  static final class CompressionConverter
      extends LowerCaseEnumConverter<ProducerConfig.Compression> {
    CompressionConverter() {
      super(ProducerConfig.Compression.class);
    }
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (skip < 0) {
      throw CommandFailure.usage("--skip must not be negative");
    }
    InputParser parser = createParser();
    byte[] delimiterBytes =
        singleValue ? new byte[0] : Escapes.unescape(delimiter == null ? "\\n" : delimiter);
    ProducerRecord template = createTemplate();
    ProducerConfig config =
        ProducerConfig.builder(server())
            .cluster(cluster.name())
            .compression(compression)
            .enableIdempotence(!noIdempotence)
            .onWarning(printRetries(console()))
            .build();
    boolean fromFile = !readsStandardInput();
    long startedNanos = System.nanoTime();
    DeliveryTracker tracker = new DeliveryTracker();
    try (OttlaAdmin admin = new OttlaAdmin(server())) {
      int partitionCount = fetchPartitionCount(admin);
      RoundRobinPartitioner partitioner =
          new RoundRobinPartitioner(partitionCount, System::currentTimeMillis);
      try (var in = new StoppableInput(fromFile ? open(Path.of(file)) : console().in());
          OttlaProducer producer = new OttlaProducer(config);
          StallReporter _ = new StallReporter(console(), admin, tracker, STALL_TIMEOUT)) {
        console().onStopSignals(() -> stop(in));
        InputSplitter lines = new InputSplitter(in, delimiterBytes);
        EventSender sender =
            new EventSender(producer, tracker, template, partitioner, partitionCount);
        CommandFailure inputFailure = send(in, lines, parser, sender, createProgressBar(fromFile));
        return reportResult(lines, tracker, inputFailure, System.nanoTime() - startedNanos);
      }
    }
  }

  /**
   * Prints a producer's warnings, except those of failed sends, which the command reports itself.
   */
  static BiConsumer<String, @Nullable Throwable> printRetries(Console console) {
    return (message, failure) -> {
      if (failure == null) {
        console.printMessage("ottla: " + message);
      }
    };
  }

  private ProducerRecord createTemplate() {
    if (delayMs != null && dueAtMs != null) {
      throw CommandFailure.usage("--delay and --due-at are mutually exclusive");
    }
    // A copy of a topic must not gain headers.
    List<Header> common =
        fromJson ? parseHeaders() : TraceVariables.addTo(parseHeaders(), console());
    var template = new ProducerRecord(topic, partition, timestamp, null, null, common, id);
    if (delayMs != null) {
      return template.withDelay(Duration.ofMillis(delayMs));
    }
    return dueAtMs == null ? template : template.withDueAt(Instant.ofEpochMilli(dueAtMs));
  }

  private boolean readsStandardInput() {
    return file == null || file.equals("-");
  }

  private void stop(StoppableInput in) {
    console()
        .printMessage("ottla: stopping after the buffered events; signal again to abandon them");
    in.stop();
  }

  /**
   * Returns the topic's partition count. Fails fast if the topic or the requested partition does
   * not exist, instead of leaving it to the producer to report that later.
   */
  private int fetchPartitionCount(OttlaAdmin admin) throws InterruptedException {
    int partitionCount =
        Retrier.withDefaultTimeout(console())
            .callFirst(() -> admin.describeTopic(cluster.name(), topic))
            .partitions();
    if (partition != null && (partition < 0 || partition >= partitionCount)) {
      throw CommandFailure.usage(
          "topic " + topic + " has only partitions 0 to " + (partitionCount - 1));
    }
    return partitionCount;
  }

  /**
   * Returns a progress bar if {@code --progress} is set, or if the input is a file and standard
   * error is a terminal. Otherwise returns null.
   */
  private @Nullable ProgressBar createProgressBar(boolean fromFile) throws IOException {
    return progress || (fromFile && console().errIsTerminal())
        ? new ProgressBar(console(), fromFile ? Files.size(Path.of(file)) : -1)
        : null;
  }

  /**
   * Sends events until the end of the input, a stop or the first failure, and flushes the producer.
   *
   * @return the failure for an invalid line or a stop; null if there was none
   */
  private @Nullable CommandFailure send(
      StoppableInput in,
      InputSplitter lines,
      InputParser parser,
      EventSender sender,
      @Nullable ProgressBar bar)
      throws IOException {
    DeliveryTracker tracker = sender.tracker();
    CommandFailure inputFailure = null;
    try {
      byte[] line = lines.next();
      while (line != null && tracker.failed() == 0) {
        if (lines.lineEnd() == LineEnd.NONE && readsStandardInput()) {
          in.throwIfStopped(SIGNAL_WAIT);
        }
        if (lines.lineCount() > skip) {
          sender.send(
              parser.parse(line), lines.lineCount(), fromJson ? LineEnd.DEFAULT : lines.lineEnd());
        }
        if (bar != null && lines.lineCount() % LINES_PER_PROGRESS_UPDATE == 0) {
          bar.update(lines.bytesConsumed(), tracker.committed());
        }
        line = lines.next();
      }
      if (lines.lineCount() < skip) {
        inputFailure =
            CommandFailure.failed(
                "--skip is " + skip + ", but the input has only " + lines.lineCount() + " lines");
      }
    } catch (InvalidLineException e) {
      inputFailure = CommandFailure.failed("line " + lines.lineCount() + " " + e.getMessage());
    } catch (InterruptedIOException e) {
      // This is reported only if every event that was sent is committed.
      inputFailure =
          CommandFailure.incomplete(
              "interrupted; to continue, repeat the command with --skip "
                  + (skip + tracker.sent()));
    }
    sender.producer().flush();
    if (bar != null) {
      bar.finish(lines.bytesConsumed(), tracker.committed());
    }
    return inputFailure;
  }

  private int reportResult(
      InputSplitter lines,
      DeliveryTracker tracker,
      @Nullable CommandFailure inputFailure,
      long elapsedNanos) {
    double seconds = elapsedNanos / 1e9;
    report(
        String.format(
            Locale.ROOT,
            "%d events committed in %.2f s (%d bytes read, %.0f events/s)",
            tracker.committed(),
            seconds,
            lines.bytesConsumed(),
            tracker.committed() / seconds),
        new JsonObject()
            .put("topic", topic)
            .put("cluster", tracker.cluster())
            .put("committed", tracker.failed() == 0)
            .put("count", tracker.committed())
            .putJson("partitions", tracker.partitionsJson())
            .toString());
    console().flush();
    OttlaException firstFailure = tracker.firstFailure();
    if (firstFailure != null) {
      throw deliveryFailure(tracker, firstFailure);
    }
    if (inputFailure != null) {
      throw inputFailure;
    }
    return ExitCode.OK;
  }

  private static CommandFailure deliveryFailure(
      DeliveryTracker tracker, OttlaException firstFailure) {
    boolean nothingAppended = tracker.committed() == 0 && !tracker.isInDoubt();
    boolean concernsOneEvent = firstFailure.attributes().containsKey("index");
    String message =
        tracker.failed()
            + " events were not committed"
            + (tracker.isInDoubt() ? ", though some may be in the log" : "")
            + (concernsOneEvent ? ": line " + tracker.firstFailedLine() : "");
    return CommandFailure.of(
        nothingAppended ? ExitCode.of(firstFailure) : ExitCode.NOT_COMMITTED,
        message,
        firstFailure);
  }

  private InputParser createParser() {
    long exclusiveOptions =
        Stream.of(keyDelimiter != null, keyPointer != null, fromJson)
            .filter(isSet -> isSet)
            .count();
    if (exclusiveOptions > 1) {
      throw CommandFailure.usage(
          "--key-delimiter, --key-pointer and --from-json are mutually exclusive");
    }
    if (singleValue && (delimiter != null || fromJson)) {
      throw CommandFailure.usage("--whole cannot be used with --delimiter or --from-json");
    }
    if (fromJson && nullText != null) {
      throw CommandFailure.usage("--null cannot be used with --from-json");
    }
    if (delimiter != null && delimiter.isEmpty()) {
      throw CommandFailure.usage(
          "--delimiter must not be empty; use --whole to send the input as one value");
    }
    if (fromJson) {
      return new JsonInputParser();
    }
    InputParser parser =
        keyPointer != null
            ? InputParsers.withKeyPointer(keyPointer)
            : keyDelimiter != null
                ? InputParsers.withKeyDelimiter(keyDelimiter)
                : InputParsers.withoutKey();
    return nullText == null ? parser : InputParsers.withTombstones(parser, nullText);
  }

  private List<Header> parseHeaders() {
    List<Header> parsed = new ArrayList<>();
    for (String header : headers) {
      int separator = header.indexOf('=');
      if (separator <= 0) {
        throw CommandFailure.usage("invalid header: " + header + "; expected name=value");
      }
      parsed.add(Header.of(header.substring(0, separator), header.substring(separator + 1)));
    }
    return parsed;
  }

  static InputStream open(Path path) throws IOException {
    try {
      if (Files.isDirectory(path)) {
        throw CommandFailure.failed(path + " is a directory");
      }
      return Files.newInputStream(path);
    } catch (NoSuchFileException e) {
      throw CommandFailure.failed("file not found: " + path);
    }
  }
}
