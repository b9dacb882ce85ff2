package io.ottla.cli.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.Names;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.QueueDescription;
import io.ottla.client.admin.Settings;
import io.ottla.client.consumer.JsonEvent;
import io.ottla.client.consumer.OttlaReader;
import io.ottla.client.consumer.Page;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands of {@code ./ottla queue}, one class for each verb. */
public final class QueueCommands {
  private QueueCommands() {}

  /** Returns the commands, which read from and write to that console. */
  public static List<Object> on(Console c) {
    return List.of(
        new QueueCreate(c),
        new QueueList(c),
        new QueueDescribe(c),
        new QueueAlter(c),
        new QueueDelete(c),
        new QueueDead(c),
        new QueueRedrive(c));
  }

  private static Table table(List<QueueDescription> queues) {
    Table table =
        new Table(
            "QUEUE",
            "CLUSTER",
            "STATE",
            "NEW",
            "IN FLIGHT",
            "WAITING",
            "DEAD",
            "LEASE MS",
            "DELIVERIES",
            "TOPICS");
    for (QueueDescription one : queues) {
      table.row(
          one.name(),
          one.cluster(),
          one.state(),
          one.fresh(),
          one.inFlight(),
          one.waiting(),
          one.dead(),
          one.leaseMs(),
          one.maxDeliveries(),
          String.join(" ", one.topics()));
    }
    return table;
  }

  /** A command about one queue. */
  abstract static class QueueVerb extends AdminCommand {
    @Parameters(index = "0", paramLabel = "QUEUE", description = "The queue's name.")
    String name;

    @Mixin ClusterOption cluster;

    QueueVerb(Console console) {
      super(console);
    }

    int show(QueueDescription queue) {
      if (json()) {
        console().line(queue.json());
      } else {
        table(List.of(queue)).print(console());
      }
      return ExitCode.OK;
    }
  }

  static final class QueueOptions {
    @Option(
        names = "--lease-ms",
        paramLabel = "MS",
        description = "How long a worker has an event before others may get it. At first: 30000.")
    private @Nullable Integer leaseMs;

    @Option(
        names = "--max-deliveries",
        paramLabel = "N",
        description = "After so many failures, an event is a dead letter. At first: 5.")
    private @Nullable Integer maxDeliveries;

    @Option(
        names = "--ordered",
        negatable = true,
        description = "One worker at a time has events of a partition, in their order.")
    private @Nullable Boolean ordered;

    Settings settings() {
      return Settings.NONE
          .with("lease_ms", leaseMs)
          .with("max_deliveries", maxDeliveries)
          .with("ordered", ordered);
    }
  }

  @Command(name = "create", description = "Makes a queue that works off topics.")
  static final class QueueCreate extends QueueVerb {
    @Parameters(
        index = "1..*",
        arity = "1..*",
        paramLabel = "TOPIC",
        completionCandidates = Names.Topics.class,
        description = "The topics.")
    private List<String> topics;

    @Option(
        names = "--from",
        paramLabel = "START",
        description = "earliest (the default), latest, or a time.")
    private @Nullable String from;

    @Mixin private QueueOptions options;

    QueueCreate(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      return show(
          admin.createQueue(cluster.name(), name, topics, options.settings().with("from", from)));
    }
  }

  @Command(name = "list", description = "Lists the queues and webhooks of a cluster, or of all.")
  static final class QueueList extends AdminCommand {
    @Mixin private ClusterOption cluster;

    QueueList(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      List<QueueDescription> queues = admin.listQueues(cluster.name());
      if (json()) {
        console().line(document("queues", queues, QueueDescription::json));
      } else {
        table(queues).print(console());
      }
      return ExitCode.OK;
    }
  }

  @Command(name = "describe", description = "Shows a queue's settings and counts its events.")
  static final class QueueDescribe extends QueueVerb {
    QueueDescribe(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      return show(admin.describeQueue(cluster.name(), name));
    }
  }

  @Command(name = "alter", description = "Changes, pauses or resumes a queue.")
  static final class QueueAlter extends QueueVerb {
    @Mixin private QueueOptions options;

    @Option(names = "--paused", negatable = true, description = "Workers get no events.")
    private @Nullable Boolean paused;

    QueueAlter(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      return show(
          admin.alterQueue(cluster.name(), name, options.settings().with("paused", paused)));
    }
  }

  @Command(name = "delete", description = "Deletes a queue. Its topics stay.")
  static final class QueueDelete extends QueueVerb {
    @Mixin private Confirmation yes;

    QueueDelete(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      confirm(yes, () -> "delete the queue " + name + ", and forget which events are done?");
      admin.deleteQueue(cluster.name(), name);
      return done("deleted the queue " + name);
    }
  }

  @Command(name = "dead", description = "Prints the dead letters as lines of JSON.")
  static final class QueueDead extends QueueVerb {
    QueueDead(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      try (OttlaReader reader = new OttlaReader(server())) {
        String cursor = null;
        do {
          Page page = reader.readDead(cluster.name(), name, cursor);
          for (JsonEvent event : page.events()) {
            console().line(new String(event.json(), UTF_8).replaceAll("[\r\n]", " "));
          }
          cursor = page.cursor();
        } while (cursor != null);
      }
      return ExitCode.OK;
    }
  }

  @Command(name = "redrive", description = "Gives all dead letters to the workers again.")
  static final class QueueRedrive extends QueueVerb {
    QueueRedrive(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      return done("dead letters that come again: " + admin.redrive(cluster.name(), name));
    }
  }
}
