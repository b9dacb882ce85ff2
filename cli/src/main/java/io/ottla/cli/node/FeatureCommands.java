package io.ottla.cli.node;

import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.Table;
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

  private static void printText(Console console, Features features, String upgradeCommand) {
    console.printLine("feature level " + features.level());
    Table table = new Table("NODE", "VERSION", "MAX LEVEL");
    for (Features.NodeSupport node : features.nodes()) {
      table.addRow(
          node.id(), Objects.requireNonNullElse(node.version(), "unreachable"), node.maxLevel());
    }
    table.print(console);
    if (features.availableLevel() > features.level()) {
      console.printLine(
          "level %s is available: %s".formatted(features.availableLevel(), upgradeCommand));
    }
  }

  @Command(
      name = "list",
      description = {"Shows the feature level and the version of each node.", "Stability: stable."})
  static final class FeatureList extends NodeAdminCommand {
    @Override
    protected void run(NodeAdmin admin) {
      Features features = admin.describeFeatures();
      print(features.json(), () -> printText(console(), features, commandLine("feature upgrade")));
    }
  }

  @Command(
      name = "upgrade",
      description = {
        "Raises the feature level. Older versions cannot start afterwards.",
        "Stability: stable."
      })
  static final class FeatureUpgrade extends NodeAdminCommand {
    @Option(
        names = "--level",
        paramLabel = "N",
        description = "New feature level. Default: the highest that any node supports.")
    private @Nullable Integer level;

    @Mixin private Confirmation confirmation;

    @Override
    protected void run(NodeAdmin admin) {
      Features current = admin.describeFeatures();
      int target = level == null ? highestLevel(current) : level;
      if (target > current.level()) {
        confirm(
            confirmation,
            () -> "raise the feature level to %s, which prevents a downgrade?".formatted(target));
      }
      Features features = admin.upgradeFeatureLevel(target);
      print(features.json(), () -> printText(console(), features, commandLine("feature upgrade")));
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
