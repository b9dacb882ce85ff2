package io.ottla.cli.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.QueueDescription;
import io.ottla.client.admin.Settings;
import io.ottla.client.consumer.JsonEvent;
import io.ottla.client.consumer.OttlaReader;
import io.ottla.client.consumer.Page;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla queue}. */
public final class QueueCommands {
  private QueueCommands() {}

  /** Creates the subcommands, bound to the given console. */
  public static List<Object> subcommands(Console console) {
    return List.of(
        new QueueCreate(console),
        new QueueList(console),
        new QueueDescribe(console),
        new QueueAlter(console),
        new QueueDelete(console),
        new QueueDeadLetters(console),
        new QueueRedrive(console),
        new QueueDiscard(console));
  }

  private static Table table(List<QueueDescription> queues) {
    Table table =
        new Table(
            "QUEUE",
            "CLUSTER",
            "STATE",
            "NEW",
            "IN FLIGHT",
            "SCHEDULED",
            "RETRYING",
            "DEAD",
            "EXPIRED",
            "DROPPED",
            "LEASE MS",
            "MAX DELIVERIES",
            "BACKOFF MS",
            "OWNER",
            "TOPICS");
    for (QueueDescription queue : queues) {
      table.addRow(
          queue.name(),
          queue.cluster(),
          queue.state(),
          queue.newEvents(),
          queue.inFlight(),
          queue.scheduled(),
          queue.retrying(),
          queue.dead(),
          queue.expired(),
          queue.dropped(),
          queue.leaseMs(),
          queue.maxDeliveries(),
          queue.retryBackoffMs() + "-" + queue.retryBackoffMaxMs(),
          queue.owner(),
          String.join(" ", queue.topics()));
    }
    return table;
  }

  private static void printFailures(QueueDescription queue, Console console) {
    if (!queue.blockedBy().isEmpty()) {
      Table table = new Table("BLOCKED TOPIC", "PARTITION", "OFFSET", "DELIVERIES", "DUE");
      for (QueueDescription.BlockingEvent event : queue.blockedBy()) {
        table.addRow(
            event.topic(),
            event.partition(),
            event.offset(),
            event.deliveries(),
            Objects.toString(event.dueAt(), "now"));
      }
      console.printLine("");
      table.print(console);
    }
    if (!queue.recentFailures().isEmpty()) {
      Table table = new Table("FAILED AT", "TOPIC", "PARTITION", "OFFSET", "REASON");
      for (QueueDescription.Failure failure : queue.recentFailures()) {
        String reason = failure.reason().replaceAll("\\p{Cc}", " ");
        table.addRow(failure.at(), failure.topic(), failure.partition(), failure.offset(), reason);
      }
      console.printLine("");
      table.print(console);
    }
  }

  /** Base class of the subcommands that operate on one queue. */
  abstract static class QueueSubcommand extends AdminCommand {
    @Parameters(index = "0", paramLabel = "QUEUE", description = "Queue name.")
    String name;

    @Mixin ClusterOption cluster;

    QueueSubcommand(Console console) {
      super(console);
    }

    int printQueue(QueueDescription queue) {
      if (json()) {
        console().printLine(queue.json());
      } else {
        table(List.of(queue)).print(console());
        printFailures(queue, console());
      }
      return ExitCode.OK;
    }
  }

  static final class QueueOptions {
    @Option(
        names = "--lease-ms",
        paramLabel = "MS",
        description =
            "How long an event is leased to a worker before it can be redelivered. Default:"
                + " 30000.")
    private @Nullable Integer leaseMs;

    @Option(
        names = "--max-deliveries",
        paramLabel = "N",
        description =
            "Number of failed deliveries after which an event is dead-lettered. Default: 40, or 10"
                + " if ordered.")
    private @Nullable Integer maxDeliveries;

    @Option(
        names = "--retry-backoff-ms",
        paramLabel = "MS",
        description =
            "Delay before an event's first retry. It doubles with each retry. Default: 1000.")
    private @Nullable Integer retryBackoffMs;

    @Option(
        names = "--retry-backoff-max-ms",
        paramLabel = "MS",
        description = "Longest delay before a retry. Default: 3600000, or 60000 if ordered.")
    private @Nullable Integer retryBackoffMaxMs;

    @Option(
        names = "--ordered",
        negatable = true,
        description = "Deliver each partition's events in order, to one worker at a time.")
    private @Nullable Boolean ordered;

    Settings settings() {
      return Settings.NONE
          .with("lease_ms", leaseMs)
          .with("max_deliveries", maxDeliveries)
          .with("retry_backoff_ms", retryBackoffMs)
          .with("retry_backoff_max_ms", retryBackoffMaxMs)
          .with("ordered", ordered);
    }
  }

  @Command(
      name = "create",
      description = "Creates a queue that delivers the events of topics to workers.")
  static final class QueueCreate extends QueueSubcommand {
    @Parameters(
        index = "1..*",
        arity = "1..*",
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "Source topics.")
    private List<String> topics;

    @Option(
        names = "--from",
        paramLabel = "START",
        description = "Start position: earliest, latest, or a time. Default: earliest.")
    private @Nullable String from;

    @Mixin private QueueOptions options;

    QueueCreate(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      return printQueue(
          admin.createQueue(cluster.name(), name, topics, options.settings().with("from", from)));
    }
  }

  @Command(name = "list", description = "Lists the queues and webhooks of one or all clusters.")
  static final class QueueList extends AdminCommand {
    @Mixin private ClusterOption cluster;

    QueueList(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      List<QueueDescription> queues = admin.listQueues(cluster.name());
      if (json()) {
        console().printLine(jsonList("queues", queues, QueueDescription::json));
      } else {
        table(queues).print(console());
      }
      return ExitCode.OK;
    }
  }

  @Command(name = "describe", description = "Shows a queue's settings and event counts.")
  static final class QueueDescribe extends QueueSubcommand {
    QueueDescribe(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      return printQueue(admin.describeQueue(cluster.name(), name));
    }
  }

  @Command(name = "alter", description = "Changes, pauses or resumes a queue.")
  static final class QueueAlter extends QueueSubcommand {
    @Mixin private QueueOptions options;

    @Option(names = "--paused", negatable = true, description = "Pause delivery to workers.")
    private @Nullable Boolean paused;

    @Option(
        names = "--topics",
        split = ",",
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description =
            "Replace the source topics. The queue discards its unfinished events and dead letters"
                + " of topics that are not listed.")
    private @Nullable List<String> topics;

    @Option(
        names = "--owner",
        paramLabel = "OWNER",
        description = "Transfer the queue, for example to token:shop. Requires the operator role.")
    private @Nullable String owner;

    QueueAlter(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      Settings changes =
          options.settings().with("paused", paused).with("topics", topics).with("owner", owner);
      if (changes.isEmpty()) {
        throw CommandFailure.usage("specify at least one setting to change for queue " + name);
      }
      return printQueue(admin.alterQueue(cluster.name(), name, changes));
    }
  }

  @Command(name = "delete", description = "Deletes a queue, but not its topics.")
  static final class QueueDelete extends QueueSubcommand {
    @Mixin private Confirmation confirmation;

    QueueDelete(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      confirm(confirmation, () -> "delete queue " + name + " and its record of processed events?");
      admin.deleteQueue(cluster.name(), name);
      return reportSuccess("deleted queue " + name);
    }
  }

  @Command(name = "dead", description = "Prints the dead letters as JSON, one per line.")
  static final class QueueDeadLetters extends QueueSubcommand {
    QueueDeadLetters(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      try (OttlaReader reader = new OttlaReader(server())) {
        String cursor = null;
        do {
          Page page = reader.readDeadLetters(cluster.name(), name, cursor);
          for (JsonEvent event : page.events()) {
            console().printLine(new String(event.json(), UTF_8).replaceAll("[\r\n]", " "));
          }
          cursor = page.cursor();
        } while (cursor != null);
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "discard",
      description = "Discards a dead letter, or an event that blocks an ordered queue.")
  static final class QueueDiscard extends QueueSubcommand {
    @Parameters(index = "1", paramLabel = "TOPIC", description = "The event's topic.")
    private String topic;

    @Parameters(index = "2", paramLabel = "PARTITION", description = "The event's partition.")
    private int partition;

    @Parameters(index = "3", paramLabel = "OFFSET", description = "The event's offset.")
    private long offset;

    @Mixin private Confirmation confirmation;

    QueueDiscard(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      String event = "offset %s of %s-%s".formatted(offset, topic, partition);
      confirm(confirmation, () -> "discard " + event + " from queue " + name + "?");
      if (!admin.jobs(cluster.name()).discard(name, topic, partition, offset)) {
        throw CommandFailure.usage(event + " is not a dead letter and does not block the queue");
      }
      return reportSuccess("discarded " + event);
    }
  }

  @Command(name = "redrive", description = "Requeues all dead letters for delivery.")
  static final class QueueRedrive extends QueueSubcommand {
    QueueRedrive(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      return reportSuccess("dead letters requeued: " + admin.jobs(cluster.name()).redrive(name));
    }
  }
}
