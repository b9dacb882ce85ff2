package io.ottla.cli.queue;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.Table;
import io.ottla.client.OttlaException;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.ScheduleDescription;
import io.ottla.client.admin.ScheduledEvent;
import io.ottla.client.admin.Schedules;
import io.ottla.client.admin.Settings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla schedule}. */
@Command(
    name = "schedule",
    description = "Manages schedules, which publish recurring events.",
    mixinStandardHelpOptions = true,
    subcommands = {
      ScheduleCommands.ScheduleCreate.class,
      ScheduleCommands.ScheduleList.class,
      ScheduleCommands.ScheduleDescribe.class,
      ScheduleCommands.ScheduleAlter.class,
      ScheduleCommands.ScheduleRunNow.class,
      ScheduleCommands.ScheduleDelete.class
    })
public final class ScheduleCommands {
  private static final String TOPIC_HELP = "Topic that receives the events.";
  private static final String CRON_HELP =
      "Minute, hour, day of the month, month and day of the week, such as '30 2 * * *'.";
  private static final String VALUE_HELP = "Value of each event.";

  private ScheduleCommands() {}

  private static Table table(List<ScheduleDescription> schedules) {
    Table table = new Table("SCHEDULE", "CLUSTER", "STATE", "CRON", "TIME ZONE", "TOPIC", "NEXT");
    for (ScheduleDescription schedule : schedules) {
      table.addRow(
          schedule.name(),
          schedule.cluster(),
          stateOf(schedule),
          schedule.cron(),
          schedule.timeZone(),
          schedule.topic(),
          schedule.nextTimes().isEmpty() ? null : schedule.nextTimes().getFirst());
    }
    return table;
  }

  private static String stateOf(ScheduleDescription schedule) {
    if (schedule.error() != null) {
      return "failing";
    }
    return schedule.paused() ? "paused" : "active";
  }

  private static String positionOf(ScheduledEvent event) {
    return "topic %s, partition %s, offset %s"
        .formatted(event.topic(), event.partition(), event.offset());
  }

  /** Base class of the subcommands that operate on one schedule. */
  abstract static class ScheduleSubcommand extends AdminCommand {
    @Parameters(index = "0", paramLabel = "SCHEDULE", description = "Schedule name.")
    String name;

    @Mixin private ClusterOption cluster;

    Schedules schedules(OttlaAdmin admin) {
      return admin.schedules(cluster.name());
    }

    void printSchedule(ScheduleDescription schedule) {
      print(schedule.json(), () -> printTables(schedule));
    }

    private void printTables(ScheduleDescription schedule) {
      table(List.of(schedule)).print(console());

      Table details = new Table("FIELD", "VALUE");
      details.addRow("owner", schedule.owner());
      details.addRow("key", schedule.key());
      details.addRow("value", schedule.valueJson());
      schedule.headers().forEach((header, text) -> details.addRow("header", header + "=" + text));
      schedule.nextTimes().forEach(time -> details.addRow("next time", time));
      ScheduledEvent last = schedule.lastEvent();
      if (last != null) {
        String missed = last.missed() > 0 ? ", and " + last.missed() + " missed before it" : "";
        details.addRow("last time", last.scheduledAt() + missed);
        details.addRow("last event", positionOf(last));
      }
      if (schedule.error() != null) {
        details.addRow("error", schedule.error());
      }
      details.printSection(console());
    }
  }

  static final class ScheduleOptions {
    @Option(
        names = "--time-zone",
        paramLabel = "ZONE",
        description = "Time zone of the expression, such as Europe/Berlin. Default: UTC.")
    private @Nullable String timeZone;

    @Option(names = "--key", paramLabel = "KEY", description = "Key of each event; '' for none.")
    private @Nullable String key;

    @Option(
        names = {"-H", "--header"},
        paramLabel = "NAME=VALUE",
        description =
            "Header of each event; may be repeated. They replace all others; '' for none.")
    private @Nullable List<String> headers;

    Settings settings() {
      return Settings.NONE
          .with("time_zone", timeZone)
          .with("key", "".equals(key) ? Optional.empty() : key)
          .with("headers", headers == null ? null : parse(headers));
    }

    private static Map<String, String> parse(List<String> headers) {
      Map<String, String> parsed = new LinkedHashMap<>();
      for (String header : headers.equals(List.of("")) ? List.<String>of() : headers) {
        String[] parts = header.split("=", 2);
        if (parts.length < 2 || parts[0].isEmpty()) {
          throw CommandFailure.usage("invalid header: " + header + "; expected name=value");
        }
        if (parsed.put(parts[0], parts[1]) != null) {
          throw CommandFailure.usage("the header " + parts[0] + " is given twice");
        }
      }
      return parsed;
    }
  }

  @Command(
      name = "create",
      description = {
        "Publishes an event at the times of a cron expression.",
        "Creating the same schedule again changes nothing.",
        "Stability: experimental."
      })
  static final class ScheduleCreate extends ScheduleSubcommand {
    @Parameters(
        index = "1",
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = TOPIC_HELP)
    private String topic;

    @Option(names = "--cron", required = true, paramLabel = "EXPRESSION", description = CRON_HELP)
    private String cron;

    @Option(names = "--value", paramLabel = "JSON", description = VALUE_HELP + " Default: {}.")
    private String value = "{}";

    @Mixin private ScheduleOptions options;

    @Override
    protected void run(OttlaAdmin admin) {
      printSchedule(schedules(admin).create(name, topic, cron, value, options.settings()));
    }
  }

  @Command(
      name = "list",
      description = {"Lists the schedules of one or all clusters.", "Stability: experimental."})
  static final class ScheduleList extends AdminCommand {
    @Mixin private ClusterOption cluster;

    @Override
    protected void run(OttlaAdmin admin) {
      List<ScheduleDescription> schedules = admin.schedules(cluster.name()).list(null);
      print(jsonList("schedules", schedules, ScheduleDescription::json), table(schedules));
    }
  }

  @Command(
      name = "describe",
      description = {"Shows a schedule's next times and last event.", "Stability: experimental."})
  static final class ScheduleDescribe extends ScheduleSubcommand {
    @Override
    protected void run(OttlaAdmin admin) {
      printSchedule(schedules(admin).describe(name));
    }
  }

  @Command(
      name = "alter",
      description = {"Changes, pauses or resumes a schedule.", "Stability: experimental."})
  static final class ScheduleAlter extends ScheduleSubcommand {
    @Option(
        names = "--topic",
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = TOPIC_HELP)
    private @Nullable String topic;

    @Option(names = "--cron", paramLabel = "EXPRESSION", description = CRON_HELP)
    private @Nullable String cron;

    @Option(names = "--value", paramLabel = "JSON", description = VALUE_HELP)
    private @Nullable String value;

    @Option(
        names = "--paused",
        negatable = true,
        description = "Pause the schedule. Resuming publishes nothing for the times of the pause.")
    private @Nullable Boolean paused;

    @Mixin private ScheduleOptions options;

    @Override
    protected void run(OttlaAdmin admin) {
      Settings changes =
          options.settings().with("topic", topic).with("cron", cron).with("paused", paused);
      if (value != null) {
        changes = changes.withJson("value", value);
      }
      if (changes.isEmpty()) {
        throw CommandFailure.usage("specify at least one setting to change for schedule " + name);
      }
      printSchedule(schedules(admin).alter(name, changes));
    }
  }

  @Command(
      name = "run-now",
      description = {
        "Publishes a schedule's event once more, even if it is paused.",
        "Its times stay as they are. The request is not retried.",
        "Stability: experimental."
      })
  static final class ScheduleRunNow extends ScheduleSubcommand {
    @Override
    protected void run(OttlaAdmin admin) {
      try {
        ScheduledEvent event = schedules(admin).runNow(name);
        print(event.json(), () -> console().printLine("published to " + positionOf(event)));
      } catch (OttlaException e) {
        if (e.status() / 100 != 4 && e.mayBeAppended()) {
          console().printMessage("ottla: the event may have been published; check its topic");
        }
        throw e;
      }
    }
  }

  @Command(
      name = "delete",
      description = {"Deletes a schedule, but not its events.", "Stability: experimental."})
  static final class ScheduleDelete extends ScheduleSubcommand {
    @Mixin private Confirmation confirmation;

    @Override
    protected void run(OttlaAdmin admin) {
      confirm(confirmation, () -> "delete schedule " + name + "?");
      schedules(admin).delete(name);
      report("deleted schedule " + name);
    }
  }
}
