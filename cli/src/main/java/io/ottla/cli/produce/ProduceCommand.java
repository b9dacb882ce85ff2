package io.ottla.cli.produce;

import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.ErrorReporter;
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
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Retries;
import io.ottla.client.wire.Transport;
import io.ottla.cluster.serving.append.Event;
import io.ottla.content.schema.FieldType;
import io.ottla.platform.disk.IoFailure;
import io.ottla.platform.result.ServiceException;
import java.io.BufferedInputStream;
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
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code ./ottla produce} command: publishes each record of its input as an event. */
@Command(
    name = "produce",
    description = {
      "Publishes each record of a file, or of standard input, as an event.",
      "A record is a line, a JSON value or a row of CSV. The value of a plain line is its exact"
          + " bytes, without the terminator.",
      "TRACEPARENT and TRACESTATE are sent as headers, except with --from-json.",
      "Stability: stable."
    })
public final class ProduceCommand extends ServerCommand {
  private static final int RECORDS_PER_PROGRESS_UPDATE = 256;
  private static final int READ_BYTES = 256 * 1024;
  private static final Pattern LOOPBACK_URL =
      Pattern.compile("https?://(localhost|127[.\\d]+|\\[::1])([:/][^,]*)?");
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
  private String file = "-";

  @Mixin private InputOptions inputOptions;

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
              + " Further records get ID#2, ID#3 and so on.")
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
      description = "Compression of requests to another machine: none or gzip. Default: gzip.")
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
      description = "Skip the first N records, to continue after an interruption. Default: 0.")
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
    InputOptions.Opener opener = inputOptions.check(file);
    ProducerRecord template = createTemplate();
    long startedNanos = System.nanoTime();
    DeliveryTracker tracker = new DeliveryTracker();
    try (OttlaAdmin admin = new OttlaAdmin(server());
        Transport transport = new Transport(server())) {
      int partitionCount = fetchPartitionCount(admin);
      var encoder = new EventEncoder(template, partitionCount);
      try (var in = openInput();
          StallReporter _ = new StallReporter(console(), admin, tracker, STALL_TIMEOUT)) {
        EventInput input =
            opener.open(new BufferedInputStream(in, READ_BYTES), () -> fetchSchemaTypes(transport));
        console().onStopSignals(() -> stop(in));
        ProgressBar bar = createProgressBar();
        var uploader = new Uploader(uploadCall(transport), tracker);
        uploader.start();
        CommandFailure inputFailure =
            send(input, encoder, uploader, () -> bar.update(in.bytesRead(), tracker.committed()));
        uploader.finish();
        bar.finish(in.bytesRead(), tracker.committed());
        return reportResult(
            in.bytesRead(), tracker, inputFailure, System.nanoTime() - startedNanos);
      }
    }
  }

  private StoppableInput openInput() throws IOException {
    return readsStandardInput()
        ? new StoppableInput(console().in(), SIGNAL_WAIT)
        : new StoppableInput(open(Path.of(file)), Duration.ZERO);
  }

  private Map<String, FieldType> fetchSchemaTypes(Transport transport) {
    Fields response = callWithRetries(transport, toTopic(Request.get("import", "types")), "types");
    return response.textMap("types").entrySet().stream()
        .collect(
            Collectors.toMap(
                Map.Entry::getKey,
                type -> FieldType.valueOf(type.getValue().toUpperCase(Locale.ROOT))));
  }

  /**
   * Returns the function that sends each upload. Events with ids need no sequence to be retried.
   */
  private Function<Request, Fields> uploadCall(Transport transport) {
    // Within one machine, compression would only take processor time from the server.
    boolean compresses =
        compression == ProducerConfig.Compression.GZIP
            && !LOOPBACK_URL.matcher(server().toString()).matches();
    UUID producer = UUID.randomUUID();
    AtomicLong sequence = new AtomicLong();
    return upload -> {
      Request request = toTopic(compresses ? upload.gzip() : upload);
      if (id != null || inputOptions.hasIds()) {
        return callWithRetries(transport, request, "partitions");
      }
      return noIdempotence
          ? Retrier.withDefaultTimeout(console())
              .callUnlessAppended(() ->
                  transport.call(request, response -> Fields.of(response).require("partitions")))
          : callWithRetries(
              transport,
              request
                  .query("producer_uuid", producer)
                  .query("sequence", sequence.getAndIncrement()),
              "partitions");
    };
  }

  private Request toTopic(Request request) {
    return request.query("topic", topic).query("cluster", cluster.name());
  }

  private Fields callWithRetries(Transport transport, Request request, String requiredField) {
    return transport.callWithRetries(
        request,
        Retries.DEFAULT_TIMEOUT,
        /* waitsAtLimits= */ true,
        warning -> console().printMessage("ottla: " + warning),
        response -> Fields.of(response).require(requiredField));
  }

  private ProducerRecord createTemplate() {
    if (delayMs != null && dueAtMs != null) {
      throw CommandFailure.usage("--delay and --due-at are mutually exclusive");
    }
    if ((id != null && inputOptions.hasIds())
        || (timestamp != null && inputOptions.hasTimestamps())) {
      throw CommandFailure.usage("--id and --timestamp cannot be used with their pointers");
    }
    // A copy of a topic must not gain headers.
    List<Header> common =
        inputOptions.isFromJson()
            ? parseHeaders()
            : TraceVariables.addTo(parseHeaders(), console());
    var template = new ProducerRecord(topic, partition, timestamp, null, null, common, id);
    if (delayMs != null) {
      return template.withDelay(Duration.ofMillis(delayMs));
    }
    return dueAtMs == null ? template : template.withDueAt(Instant.ofEpochMilli(dueAtMs));
  }

  private boolean readsStandardInput() {
    return file.equals("-");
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

  /** The bar is visible with {@code --progress}, or for a file if standard error is a terminal. */
  private ProgressBar createProgressBar() throws IOException {
    boolean fromFile = !readsStandardInput();
    return new ProgressBar(
        console(),
        fromFile ? Files.size(Path.of(file)) : -1,
        progress || (fromFile && console().errIsTerminal()));
  }

  /**
   * Passes events to the uploader until the end of the input, a stop or the first failure.
   *
   * @return the failure for an invalid record or a stop; null if there was none
   */
  private @Nullable CommandFailure send(
      EventInput input, EventEncoder encoder, Uploader uploader, Runnable showProgress)
      throws InterruptedException {
    long count = 0;
    boolean hasJsonValues = input.isJson() && !inputOptions.isFromJson();
    try {
      while (input.next()) {
        Event event = ++count > skip ? input.event() : null;
        if (event != null
            && !uploader.add(
                input.line(), encoder.encode(event, count, input.lineEnd(), hasJsonValues))) {
          return null;
        }
        if (count % RECORDS_PER_PROGRESS_UPDATE == 0) {
          showProgress.run();
        }
      }
      return count < skip
          ? CommandFailure.failed(
              "--skip is " + skip + ", but the input has only " + count + " records")
          : null;
    } catch (ServiceException e) {
      return CommandFailure.failed(
          "line " + input.line() + ": " + ErrorReporter.translate(e.getMessage()));
    } catch (CommandFailure e) {
      return e;
    } catch (InterruptedIOException e) {
      // This is reported only if every event that was sent is committed.
      return CommandFailure.incomplete(
          "interrupted; to continue, repeat the command with --skip " + Math.max(skip, count));
    } catch (IOException e) {
      return CommandFailure.failed(
          "cannot read beyond record " + count + ": " + IoFailure.reason(e));
    }
  }

  private int reportResult(
      long bytesRead,
      DeliveryTracker tracker,
      @Nullable CommandFailure inputFailure,
      long elapsedNanos) {
    double seconds = elapsedNanos / 1e9;
    report(
        String.format(
            Locale.ROOT,
            "%d events committed in %.2f s (%d bytes read, %.0f events/s)%s",
            tracker.committed(),
            seconds,
            bytesRead,
            tracker.committed() / seconds,
            tracker.repeated() == 0
                ? ""
                : "; " + tracker.repeated() + " of them were already stored"),
        new JsonObject()
            .put("topic", topic)
            .put("cluster", tracker.cluster())
            .put("committed", tracker.firstFailure() == null)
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
    boolean nothingAppended = tracker.committed() == 0 && !firstFailure.mayBeAppended();
    String message =
        "the events from line "
            + tracker.firstFailedLine()
            + " on were not committed"
            + (firstFailure.mayBeAppended() ? ", though some may be in the log" : "");
    return CommandFailure.of(
        nothingAppended ? ExitCode.of(firstFailure) : ExitCode.NOT_COMMITTED,
        message,
        firstFailure);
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
