package io.ottla.cli.cluster;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.LimitsReport;
import io.ottla.client.admin.OttlaAdmin;
import java.time.Duration;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla limits}. */
@Command(
    name = "limits",
    description = "Shows the usage of limits, and deletes idle producers.",
    mixinStandardHelpOptions = true,
    subcommands = {LimitCommands.LimitList.class, LimitCommands.DeleteProducers.class})
public final class LimitCommands {
  private LimitCommands() {}

  @Command(
      name = "list",
      description = {
        "Lists the usage and the largest holders of each limit.",
        "Stability: experimental."
      })
  static final class LimitList extends AdminCommand {
    @Mixin private ClusterOption cluster;

    @Override
    protected void run(OttlaAdmin admin) {
      LimitsReport report = admin.describeLimits(cluster.name());
      print(report.json(), () -> printTable(report));
    }

    private void printTable(LimitsReport report) {
      Table table = new Table("KIND", "GROUP", "USED", "LIMIT", "UNIT", "LARGEST HOLDERS");
      for (LimitsReport.Limit limit : report.limits()) {
        String holders =
            limit.largestHolders().stream()
                .map(holder -> holder.name() + "=" + holder.used())
                .collect(Collectors.joining(" "));
        table.addRow(
            limit.kind(), limit.group(), limit.used(), limit.limit(), limit.unit(), holders);
      }
      table.print(console());
      for (int group : report.unavailableGroups()) {
        console()
            .printLine("group " + group + " is not listed, because it has no reachable leader");
      }
    }
  }

  @Command(
      name = "delete-producers",
      description = {
        "Deletes the idle HTTP and Kafka producers of an owner.",
        "Stability: stable."
      })
  static final class DeleteProducers extends AdminCommand {
    @Parameters(paramLabel = "OWNER", description = "Owner, such as token:app or anonymous.")
    private String owner;

    @Option(
        names = "--idle-ms",
        paramLabel = "MS",
        defaultValue = "600000",
        description = "Delete only producers that have been unused for this long. Default: 600000.")
    private long idleMs;

    @Mixin private ClusterOption cluster;

    @Mixin private Confirmation confirmation;

    @Override
    protected void run(OttlaAdmin admin) {
      confirm(confirmation, () -> "delete the idle producers of " + owner + "?");
      int deleted = admin.deleteProducers(cluster.name(), owner, Duration.ofMillis(idleMs));
      report(
          "deleted %s HTTP producers and any idle Kafka producers of %s".formatted(deleted, owner));
    }
  }
}
