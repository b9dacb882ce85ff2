package io.ottla.cli.node;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.Features;
import io.ottla.client.admin.OttlaAdmin;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The subcommands of {@code ./ottla feature}. */
@Command(
    name = "feature",
    description = "Shows and raises the feature level.",
    mixinStandardHelpOptions = true,
    subcommands = {FeatureCommands.FeatureList.class, FeatureCommands.FeatureUpgrade.class})
public final class FeatureCommands {
  private FeatureCommands() {}

  private static int print(Console console, boolean json, Features features) {
    if (json) {
      console.printLine(features.json());
      return ExitCode.OK;
    }
    console.printLine("feature level " + features.level());
    Table table = new Table("NODE", "VERSION", "MAX LEVEL");
    for (Features.NodeSupport node : features.nodes()) {
      table.addRow(
          node.id(), Objects.requireNonNullElse(node.version(), "unreachable"), node.maxLevel());
    }
    table.print(console);
    if (features.availableLevel() > features.level()) {
      console.printLine(
          "level %s is available: ./ottla feature upgrade".formatted(features.availableLevel()));
    }
    return ExitCode.OK;
  }

  @Command(name = "list", description = "Shows the feature level and the version of each node.")
  static final class FeatureList extends AdminCommand {

    @Override
    protected int run(OttlaAdmin admin) {
      return print(console(), json(), admin.describeFeatures());
    }
  }

  @Command(
      name = "upgrade",
      description = "Raises the feature level. Older versions cannot start afterwards.")
  static final class FeatureUpgrade extends AdminCommand {
    @Option(
        names = "--level",
        paramLabel = "N",
        description = "New feature level. Default: the highest that any node supports.")
    private @Nullable Integer level;

    @Mixin private Confirmation confirmation;

    @Override
    protected int run(OttlaAdmin admin) {
      Features current = admin.describeFeatures();
      int target = level == null ? highestLevel(current) : level;
      if (target > current.level()) {
        confirm(
            confirmation,
            () -> "raise the feature level to %s, which prevents a downgrade?".formatted(target));
      }
      return print(console(), json(), admin.upgradeFeatureLevel(target));
    }

    /** Uses the newest node, so that a node that was not upgraded causes an error. */
    private static int highestLevel(Features features) {
      return features.nodes().stream()
          .map(Features.NodeSupport::maxLevel)
          .filter(Objects::nonNull)
          .reduce(features.level(), Math::max);
    }
  }
}
