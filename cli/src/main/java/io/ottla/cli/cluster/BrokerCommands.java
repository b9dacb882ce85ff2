package io.ottla.cli.cluster;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.ForceOption;
import io.ottla.cli.terminal.LowerCaseEnumConverter;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.PlanReview;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.BrokerState;
import io.ottla.client.admin.BrokerState.StopMode;
import io.ottla.client.admin.OttlaAdmin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla broker}. */
@Command(
    name = "broker",
    description = "Stops and starts brokers.",
    mixinStandardHelpOptions = true,
    subcommands = {BrokerCommands.BrokerStop.class, BrokerCommands.BrokerStart.class})
public final class BrokerCommands {
  private BrokerCommands() {}

  /** Base class of the subcommands, which selects the broker. */
  abstract static class BrokerSubcommand extends AdminCommand {
    @Parameters(
        index = "0",
        paramLabel = "CLUSTER",
        completionCandidates = Completions.Clusters.class,
        description = "The cluster name.")
    String cluster;

    @Parameters(index = "1", paramLabel = "ID", description = "The broker id.")
    int id;

    void printState(BrokerState broker) {
      print(broker.json(), new Table("BROKER", "STATE").addRow(broker.id(), broker.state()));
    }
  }

  @Command(
      name = "stop",
      description = {
        "Stops a broker. The remaining brokers take over its partitions.",
        "Stability: experimental."
      })
  static final class BrokerStop extends BrokerSubcommand {
    @Option(
        names = "--mode",
        paramLabel = "MODE",
        defaultValue = "clean",
        converter = StopModeConverter.class,
        completionCandidates = StopModeConverter.class,
        description =
            "clean: transfer leadership first. crash: simulate a machine failure. Default: clean.")
    private StopMode mode;

    @Mixin private PlanOptions planOptions;
    @Mixin private ForceOption force;

    /** Parses and completes {@code clean} and {@code crash}. */
    static final class StopModeConverter extends LowerCaseEnumConverter<StopMode> {
      StopModeConverter() {
        super(StopMode.class);
      }
    }

    @Override
    protected void run(OttlaAdmin admin) {
      reviewNextRequest(PlanReview.ifLossy(planOptions, force));
      printState(admin.stopBroker(cluster, id, mode, force.isForced()));
    }
  }

  @Command(
      name = "start",
      description = {"Starts a stopped broker.", "Stability: experimental."})
  static final class BrokerStart extends BrokerSubcommand {
    @Override
    protected void run(OttlaAdmin admin) {
      printState(admin.startBroker(cluster, id));
    }
  }
}
