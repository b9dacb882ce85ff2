package io.ottla.cli.consume;

import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.ErrorReporter;
import io.ottla.cli.terminal.Escapes;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.KeyEncoding;
import io.ottla.cli.terminal.Retrier;
import io.ottla.cli.terminal.ServerCommand;
import io.ottla.client.OttlaException;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.TopicDescription;
import io.ottla.client.consumer.GroupSession;
import io.ottla.client.consumer.OttlaReader;
import io.ottla.client.consumer.ReadRequest;
import io.ottla.client.wire.Retries;
import io.ottla.http.file.ExportFormat;
import io.ottla.platform.result.ServiceException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code ./ottla consume} command: prints a topic's events, one per line. */
@Command(
    name = "consume",
    description = {
      "Prints a topic's events, one per line. By default, prints only the values.",
      "Without --follow, stops after the events that existed when it started.",
      "Stability: stable."
    })
public final class ConsumeCommand extends ServerCommand {
  private static final int MAX_FETCH_EVENTS = 100_000;
  private static final int MAX_FETCH_BYTES = 1024 * 1024;
  private static final int MIN_FETCH_BYTES = 64 * 1024;
  private static final int TOTAL_FETCH_BYTES = 32 * 1024 * 1024;
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);

  @Parameters(
      paramLabel = "TOPIC",
      completionCandidates = Completions.Topics.class,
      description = "Topic name.")
  private String topic;

  @Option(
      names = {"-g", "--group"},
      paramLabel = "GROUP",
      completionCandidates = Completions.Groups.class,
      description = "Consume as a member of this group, and commit the offsets of printed events.")
  private @Nullable String group;

  @Option(
      names = {"-o", "--offset"},
      paramLabel = "WHERE",
      defaultValue = "earliest",
      converter = ReadPosition.Converter.class,
      completionCandidates = Completions.Positions.class,
      description =
          "Start position: earliest, latest, -10 (the last ten events of each partition), a time"
              + " (2026-01-31 or 2026-01-31T12:00Z), or an offset in a"
              + " single partition. With --group, applies only if no offset is committed, and"
              + " must be earliest, latest or a time. Default: earliest.")
  private ReadPosition start;

  @Option(
      names = "--until",
      paramLabel = "WHERE",
      defaultValue = "latest",
      converter = ReadPosition.Converter.class,
      completionCandidates = Completions.Positions.class,
      description =
          "Stop before this position; same syntax as --offset. Without --group, a time selects"
              + " events by timestamp, even if they are out of order. Default: latest.")
  private ReadPosition end;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Read this partition only.")
  private @Nullable Integer partition;

  @Option(
      names = {"-c", "--count"},
      paramLabel = "COUNT",
      description = "Stop after this many events.")
  private long count = Long.MAX_VALUE;

  @Option(
      names = "--filter",
      paramLabel = "EXPRESSION",
      description =
          "Print only the events that match, such as 'value.cents > 100'. With --group, the others"
              + " are committed too.")
  private @Nullable String filter;

  @Option(
      names = "--key",
      paramLabel = "KEY",
      description = {
        "Print only the events of this key, which an index finds.",
        "Stability: experimental."
      })
  private @Nullable String key;

  @Mixin private KeyEncoding keyEncoding;

  @Option(
      names = "--newest-first",
      description = {
        "With --key, read backwards from the latest event.",
        "Stability: experimental."
      })
  private boolean newestFirst;

  @Option(
      names = "--raw",
      description =
          "Keep the stored bytes of values with a schema id or, with --json, with line breaks.")
  private boolean raw;

  @Option(names = "--follow", description = "Keep running and print new events as they arrive.")
  private boolean follow;

  @Option(
      names = "--lag",
      description = "With --follow, report the number of events not yet consumed.")
  private boolean lag;

  @Option(
      names = {"-f", "--format"},
      paramLabel = "FORMAT",
      description =
          "Output format: %%k key, %%v value, %%K and %%V their lengths (-1 for null), %%o"
              + " offset, %%p partition, %%t timestamp in milliseconds, %%d due time or -1,"
              + " %%T topic, %%h headers,"
              + " %%%% a percent sign. Escapes: \\n, \\t, \\r, \\0, \\x1e, \\\\.")
  private @Nullable String format;

  @Option(
      names = "--csv",
      description = {"Print CSV with a header.", "Stability: experimental."})
  private boolean csv;

  @Option(
      names = "--columns",
      paramLabel = "COLUMNS",
      description = {
        "With --csv, the columns: fields of the event, and JSON pointers into its value, such as"
            + " key,/total. Default: "
            + ExportFormat.Csv.EVENT_COLUMNS
            + ".",
        "Stability: experimental."
      })
  private @Nullable String columns;

  @Option(
      names = {"-d", "--delimiter"},
      paramLabel = "TEXT",
      description =
          "Delimiter printed after each value, such as \\0; '' for none. Default: LF, or CRLF if"
              + " the line ended in CRLF when it was produced.")
  private @Nullable String delimiter;

  @Option(
      names = "--null",
      paramLabel = "TEXT",
      defaultValue = "null",
      description = "Text to print for a null value. Default: null.")
  private String nullText;

  @Mixin private ClusterOption cluster;

  @Override
  public Integer call() throws InterruptedException {
    validateOptions();
    byte[] keyBytes = validateKeyOptions();
    if (follow) {
      console().exitOnBrokenPipe();
    }
    ExportFormat export = exportFormat();
    Printer printer = new Printer(console(), eventFormat(export), count);
    try (OttlaAdmin admin = new OttlaAdmin(server());
        OttlaReader reader = new OttlaReader(server(), Duration.ZERO, printer::warn);
        ReadAhead readAhead = new ReadAhead()) {
      Retrier retrier =
          follow ? Retrier.withoutTimeout(console()) : Retrier.withDefaultTimeout(console());
      ReadContext context =
          new ReadContext(admin, reader, readAhead, describeTopic(admin, retrier), retrier);
      if (filter != null) {
        validateFilter(context);
      }
      if (csv) {
        console().printLine(new String(export.header(), StandardCharsets.UTF_8));
      }
      // A group commits what it has printed, so its next run continues the output.
      if (!csv || follow || group != null || console().outIsTerminal()) {
        return read(keyBytes, context, printer);
      }
      try (var guard = ExportGuard.open(console())) {
        int exitCode = read(keyBytes, context, printer);
        guard.complete();
        return exitCode;
      }
    }
  }

  private int read(byte @Nullable [] keyBytes, ReadContext context, Printer printer)
      throws InterruptedException {
    int exitCode;
    if (keyBytes != null) {
      exitCode = readKey(keyBytes, context, printer);
    } else {
      exitCode = group == null ? readTopic(context, printer) : readGroup(group, context, printer);
    }
    printer.finish();
    if (!follow && exitCode == ExitCode.OK) {
      printer.requireNoFilterErrors();
    }
    return exitCode;
  }

  /**
   * What a run reads with.
   *
   * @param topic null if the caller may not describe the topic
   */
  private record ReadContext(
      OttlaAdmin admin,
      OttlaReader reader,
      ReadAhead readAhead,
      @Nullable TopicDescription topic,
      Retrier retrier) {}

  /** Returns null if that is forbidden, because a {@code read} grant may still allow reading. */
  private @Nullable TopicDescription describeTopic(OttlaAdmin admin, Retrier retrier)
      throws InterruptedException {
    Supplier<TopicDescription> request = () -> admin.describeTopic(cluster.name(), topic);
    try {
      return follow ? retrier.call(request) : retrier.callFirst(request);
    } catch (OttlaException e) {
      if (group == null && e.code().equals("forbidden")) {
        return null;
      }
      throw e;
    }
  }

  private @Nullable String clusterName(ReadContext context) {
    return context.topic() == null ? cluster.name() : context.topic().cluster();
  }

  /** Returns the bounds of the selected partitions at the start of the run. */
  private List<PartitionBounds> initialBounds(ReadContext context) throws InterruptedException {
    return context.topic() == null
        ? context.retrier().call(() -> currentBounds(context))
        : selectPartitions(PartitionBounds.of(context.topic()));
  }

  /** Queries the bounds of the selected partitions, without retries. */
  private List<PartitionBounds> currentBounds(ReadContext context) {
    if (context.topic() != null) {
      return selectPartitions(
          PartitionBounds.of(context.admin().describeTopic(clusterName(context), topic)));
    }
    return partition == null
        ? selectPartitions(PartitionBounds.readAll(context.reader(), cluster.name(), topic))
        : List.of(PartitionBounds.read(context.reader(), cluster.name(), topic, partition));
  }

  private ExportFormat exportFormat() {
    try {
      return csv
          ? new ExportFormat.Csv(columns == null ? ExportFormat.Csv.EVENT_COLUMNS : columns)
          : new ExportFormat.Ndjson();
    } catch (ServiceException e) {
      throw CommandFailure.usage(ErrorReporter.translate(e.getMessage()));
    }
  }

  private EventFormat eventFormat(ExportFormat export) {
    byte[] nullBytes = nullText.getBytes(StandardCharsets.UTF_8);
    if (format != null) {
      return EventFormat.parse(format, nullBytes);
    }
    if (json() && raw) {
      return EventFormat.rawJson();
    }
    return json() || csv
        ? EventFormat.of(export)
        : EventFormat.values(delimiter == null ? null : Escapes.unescape(delimiter), nullBytes);
  }

  private void validateOptions() {
    if (Stream.of(json(), csv, format != null, delimiter != null).filter(isSet -> isSet).count()
        > 1) {
      throw CommandFailure.usage("--csv, --json, --format and --delimiter are mutually exclusive");
    }
    if (columns != null && !csv) {
      throw CommandFailure.usage("--columns requires --csv");
    }
    if (count < 0) {
      throw CommandFailure.usage("--count must not be negative");
    }
    if (follow && !(end instanceof ReadPosition.Latest)) {
      throw CommandFailure.usage("--follow and --until are mutually exclusive");
    }
    if (lag && !follow) {
      throw CommandFailure.usage("--lag requires --follow");
    }
    if (group != null && partition != null) {
      throw CommandFailure.usage(
          "--partition cannot be used with --group, which assigns the partitions");
    }
    if (group != null
        && (start instanceof ReadPosition.Offset || start instanceof ReadPosition.Last)) {
      throw CommandFailure.usage("with --group, --offset must be earliest, latest or a time");
    }
  }

  /** Returns the stored bytes of {@code --key}, or null without that option. */
  private byte @Nullable [] validateKeyOptions() {
    if (key == null) {
      if (newestFirst || keyEncoding.isBase64()) {
        throw CommandFailure.usage("--newest-first and --base64 require --key");
      }
      return null;
    }
    if (group != null || partition != null || lag) {
      throw CommandFailure.usage("--key cannot be used with --group, --partition or --lag");
    }
    if (start instanceof ReadPosition.Offset || start instanceof ReadPosition.Last) {
      throw CommandFailure.usage(
          "with --key, --offset must be earliest, latest or a time; for the last events, use"
              + " --newest-first and --count");
    }
    if (!(end instanceof ReadPosition.Latest || end instanceof ReadPosition.Timestamp)) {
      throw CommandFailure.usage("with --key, --until must be latest or a time");
    }
    if (newestFirst && (follow || !(start instanceof ReadPosition.Earliest))) {
      throw CommandFailure.usage("--newest-first cannot be used with --follow or --offset");
    }
    return keyEncoding.decode(key.getBytes(StandardCharsets.UTF_8));
  }

  /** Has the server check the filter, which it would not see if there is nothing to read. */
  private void validateFilter(ReadContext context) {
    try {
      context.reader().read(request(context, 1).withMaxWait(Duration.ZERO), 0, "latest");
    } catch (OttlaException e) {
      if (!e.retriable()) {
        throw e;
      }
    }
  }

  private int readKey(byte[] keyBytes, ReadContext context, Printer printer)
      throws InterruptedException {
    ReadRequest ofAllKeys = request(context, MAX_FETCH_BYTES).withNewestFirst(newestFirst);
    ReadRequest request =
        keyEncoding.isBase64()
            ? ofAllKeys.withKey(keyBytes)
            : ofAllKeys.withKey(new String(keyBytes, StandardCharsets.UTF_8));
    var loop =
        new KeyConsumeLoop(
            context.reader(), context.retrier(), printer, newestFirst ? "latest" : from());
    if (follow) {
      loop.follow(request);
      return ExitCode.OK;
    }
    List<PartitionBounds> partitions = initialBounds(context);
    Map<Integer, Long> endOffsets = new TreeMap<>();
    for (PartitionBounds info : allHaveLeaders(partitions) ? partitions : awaitLeaders(context)) {
      endOffsets.put(info.partition(), info.endOffset());
      if (info.lastStableOffset() < info.endOffset()) {
        console()
            .printMessage(
                "ottla: an open transaction may hide the newest events of partition "
                    + info.partition());
      }
    }
    loop.printExisting(request, endOffsets);
    return ExitCode.OK;
  }

  /** Returns {@code --offset} as the parameter {@code from}, for a read of several partitions. */
  private String from() {
    return switch (start) {
      case ReadPosition.Latest() -> "latest";
      case ReadPosition.Timestamp(long timestampMs) -> Long.toString(timestampMs);
      default -> "earliest";
    };
  }

  private int readTopic(ReadContext context, Printer printer) throws InterruptedException {
    List<PartitionBounds> partitions = initialBounds(context);
    Map<Integer, Long> endOffsets = resolveEndOffsets(context, partitions);
    int maxBytes =
        Math.clamp(TOTAL_FETCH_BYTES / partitions.size(), MIN_FETCH_BYTES, MAX_FETCH_BYTES);
    ReadRequest request = request(context, maxBytes);
    // A filtered read would wait for a future match after it has reached the end. A read grant can
    // have a filter too.
    boolean mayBeFiltered = filter != null || context.topic() == null;
    TopicConsumeLoop loop =
        new TopicConsumeLoop(mayBeFiltered ? request.withMaxWait(Duration.ZERO) : request, printer);
    List<TopicConsumeLoop.Source> sources =
        partitions.stream()
            .map(info ->
                new TopicConsumeLoop.Source(
                    info.partition(),
                    createSource(context, info, printer),
                    endOffsets.get(info.partition())))
            .toList();
    loop.printExisting(sources);
    if (follow) {
      try (var _ = lag ? new LagReporter(console(), topicLag(context, sources)) : null) {
        loop.follow(sources);
      }
    } else if (!printer.isDone() && !allHaveLeaders(partitions)) {
      printer.flush();
      Map<Integer, Long> leaderEndOffsets = resolveEndOffsets(context, awaitLeaders(context));
      loop.printExisting(
          sources.stream()
              .map(source ->
                  new TopicConsumeLoop.Source(
                      source.partition(),
                      source.events(),
                      leaderEndOffsets.get(source.partition())))
              .toList());
    }
    return ExitCode.OK;
  }

  /**
   * Returns whether every partition has a leader. Only a leader's end offset is reliable, because
   * followers may lack the newest events.
   */
  private static boolean allHaveLeaders(List<PartitionBounds> partitions) {
    return partitions.stream().allMatch(PartitionBounds::hasLeader);
  }

  /** Blocks until all selected partitions have a leader, and returns their new bounds. */
  private List<PartitionBounds> awaitLeaders(ReadContext context) throws InterruptedException {
    return context
        .retrier()
        .call(() -> {
          List<PartitionBounds> current = currentBounds(context);
          if (!allHaveLeaders(current)) {
            throw OttlaException.noResponse(
                "no_leader",
                "A partition has no reachable leader, so its newest events may be missing.",
                null);
          }
          return current;
        });
  }

  /** Returns the partition given by {@code --partition}, or all partitions without that option. */
  private List<PartitionBounds> selectPartitions(List<PartitionBounds> partitions) {
    if (partition == null) {
      boolean byOffset = start instanceof ReadPosition.Offset || end instanceof ReadPosition.Offset;
      if (byOffset && partitions.size() > 1) {
        throw CommandFailure.usage(
            "a numeric offset requires --partition, because offsets are per partition");
      }
      return partitions;
    }
    if (partition < 0 || partition >= partitions.size()) {
      throw CommandFailure.usage(
          "topic " + topic + " has only partitions 0 to " + (partitions.size() - 1));
    }
    return List.of(partitions.get(partition));
  }

  /**
   * Returns the exclusive offset at which to stop in each partition, capped at the partition's log
   * end offset. With {@code --follow}, the cap is the last stable offset, so that an open
   * transaction does not delay the other partitions.
   */
  private Map<Integer, Long> resolveEndOffsets(
      ReadContext context, List<PartitionBounds> partitions) throws InterruptedException {
    TimeLookup timeLookup = new TimeLookup(context.reader(), clusterName(context), topic);
    Map<Integer, Long> endOffsets = new TreeMap<>();
    for (PartitionBounds info : partitions) {
      long offset =
          switch (end) {
            case ReadPosition.Timestamp _ when group == null -> info.endOffset();
            case ReadPosition.Timestamp(long timestampMs) ->
                context.retrier().call(() -> timeLookup.offsetAt(info.partition(), timestampMs));
            default -> end.stopOffsetIn(info);
          };
      endOffsets.put(
          info.partition(), Math.min(offset, follow ? info.lastStableOffset() : info.endOffset()));
    }
    return endOffsets;
  }

  private PartitionSource createSource(ReadContext context, PartitionBounds info, Printer printer) {
    return start instanceof ReadPosition.Timestamp(long timestampMs)
        ? PartitionSource.atTime(
            context.reader(),
            context.readAhead(),
            context.retrier(),
            printer,
            info.partition(),
            timestampMs)
        : PartitionSource.atOffset(
            context.reader(),
            context.readAhead(),
            context.retrier(),
            printer,
            info.partition(),
            start.offsetIn(info),
            start instanceof ReadPosition.Offset);
  }

  /**
   * Returns a supplier that queries the server for the number of unread events in the selected
   * partitions.
   */
  private LongSupplier topicLag(ReadContext context, List<TopicConsumeLoop.Source> sources) {
    return () -> {
      List<PartitionBounds> partitions = currentBounds(context);
      return IntStream.range(0, sources.size())
          .mapToLong(i -> sources.get(i).events().lag(partitions.get(i).lastStableOffset()))
          .sum();
    };
  }

  private int readGroup(String groupName, ReadContext context, Printer printer)
      throws InterruptedException {
    GroupConsumeLoop loop =
        new GroupConsumeLoop(
            context.reader(),
            context.admin(),
            request(context, MAX_FETCH_BYTES),
            context.retrier(),
            printer,
            console(),
            GroupSession.BUSY_HEARTBEAT_INTERVAL);
    List<PartitionBounds> partitions = initialBounds(context);
    Map<Integer, Long> endOffsets =
        follow
            ? null
            : resolveEndOffsets(
                context, allHaveLeaders(partitions) ? partitions : awaitLeaders(context));

    CountDownLatch finished = new CountDownLatch(1);
    Thread shutdownHook = Thread.ofPlatform().unstarted(() -> stop(loop, finished));
    Runtime.getRuntime().addShutdownHook(shutdownHook);
    try (var _ = lag ? new LagReporter(console(), groupLag(groupName, context)) : null) {
      return loop.run(groupName, from(), endOffsets) ? ExitCode.OK : ExitCode.NOT_COMMITTED;
    } finally {
      finished.countDown();
      removeHook(shutdownHook);
    }
  }

  private LongSupplier groupLag(String groupName, ReadContext context) {
    return () ->
        context.admin().groupOffsets(clusterName(context), groupName, topic).partitions().stream()
            .mapToLong(progress -> progress.lag() == null ? 0 : progress.lag())
            .sum();
  }

  /**
   * Stops consuming on JVM shutdown, for example after Ctrl-C. Waits up to 8 s for the loop to
   * commit the printed events and leave the group.
   */
  private void stop(GroupConsumeLoop loop, CountDownLatch finished) {
    loop.stop();
    // Without actions, a further signal halts the process.
    console().onStopSignals();
    try {
      if (!finished.await(Retries.STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        console()
            .printMessage("ottla: the offsets of the last printed events may not be committed");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  static void removeHook(Thread hook) {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException shutdownInProgress) {
      // The JVM is shutting down, so the hook has already been started.
    }
  }

  private ReadRequest request(ReadContext context, int maxBytes) {
    int maxEvents = Math.clamp(count, 1, MAX_FETCH_EVENTS);
    ReadRequest request =
        new ReadRequest(clusterName(context), topic, maxEvents, maxBytes, POLL_TIMEOUT)
            .withFilter(filter)
            .withRaw(raw)
            .withJson(json() || csv);
    // A group cannot select by timestamp, because it would commit past the omitted events.
    if (group != null || !(end instanceof ReadPosition.Timestamp(long untilMs))) {
      return request;
    }
    Instant since =
        start instanceof ReadPosition.Timestamp(long ms) ? Instant.ofEpochMilli(ms) : null;
    return request.withTimeRange(since, Instant.ofEpochMilli(untilMs));
  }
}
