package io.ottla.cli.cluster;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.LimitsReport;
import io.ottla.client.admin.OttlaAdmin;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The subcommands of {@code ./ottla limits}. */
@Command(
    name = "limits",
    description = "Shows the usage of limits.",
    mixinStandardHelpOptions = true,
    subcommands = LimitCommands.LimitList.class)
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
            limit.kind(), limit.raftGroup(), limit.used(), limit.limit(), limit.unit(), holders);
      }
      table.print(console());
      for (int group : report.unavailableRaftGroups()) {
        console()
            .printLine("group " + group + " is not listed, because it has no reachable leader");
      }
    }
  }
}
