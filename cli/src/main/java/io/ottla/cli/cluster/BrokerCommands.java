package io.ottla.cli.cluster;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.LowerCaseEnumConverter;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.BrokerState;
import io.ottla.client.admin.BrokerState.StopMode;
import io.ottla.client.admin.ClusterDescription;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.PartitionDescription;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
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

  @Command(
      name = "stop",
      description = "Stops a broker. The remaining brokers take over its partitions.")
  static final class BrokerStop extends AdminCommand {
    @Parameters(
        index = "0",
        paramLabel = "CLUSTER",
        completionCandidates = Completions.Clusters.class,
        description = "The cluster name.")
    private String cluster;

    @Parameters(index = "1", paramLabel = "ID", description = "The broker id.")
    private int id;

    @Option(
        names = "--mode",
        paramLabel = "MODE",
        defaultValue = "clean",
        converter = StopModeConverter.class,
        completionCandidates = StopModeConverter.class,
        description =
            "clean: transfer leadership first. crash: simulate a machine failure. Default: clean.")
    private StopMode mode;

    @Mixin private Confirmation confirmation;

    /** Parses and completes {@code clean} and {@code crash}. */
    static final class StopModeConverter extends LowerCaseEnumConverter<StopMode> {
      StopModeConverter() {
        super(StopMode.class);
      }
    }

    @Override
    protected int run(OttlaAdmin admin) {
      confirm(
          confirmation,
          () -> confirmationPrompt(QuorumImpact.ofStopping(admin.describeCluster(cluster), id)));
      return BrokerStart.printState(console(), json(), admin.stopBroker(cluster, id, mode));
    }

    private @Nullable String confirmationPrompt(QuorumImpact impact) {
      return impact.isSafe()
          ? null
          : "without broker "
              + id
              + ", "
              + impact.affectedPartitions()
              + " partitions of cluster "
              + cluster
              + " lose their majority and cannot accept writes. Stop it?";
    }

    /**
     * The effect of stopping one more broker on a cluster's partitions. Immutable.
     *
     * @param affectedPartitions the number of partitions that would lose their majority
     */
    private record QuorumImpact(long affectedPartitions) {
      static QuorumImpact ofStopping(ClusterDescription cluster, int brokerId) {
        Set<Integer> runningBefore =
            cluster.brokers().stream()
                .filter(broker -> broker.state().equals("running"))
                .map(ClusterDescription.Broker::id)
                .collect(Collectors.toSet());
        Set<Integer> runningAfter =
            runningBefore.stream()
                .filter(id -> id != brokerId)
                .collect(Collectors.toUnmodifiableSet());
        return new QuorumImpact(
            cluster.topics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(
                    partition ->
                        hasMajority(partition, runningBefore)
                            && !hasMajority(partition, runningAfter))
                .count());
      }

      private static boolean hasMajority(PartitionDescription partition, Set<Integer> running) {
        long runningReplicas = partition.replicas().stream().filter(running::contains).count();
        return runningReplicas > partition.replicas().size() / 2;
      }

      boolean isSafe() {
        return affectedPartitions == 0;
      }
    }
  }

  @Command(name = "start", description = "Starts a stopped broker.")
  static final class BrokerStart extends AdminCommand {
    @Parameters(
        index = "0",
        paramLabel = "CLUSTER",
        completionCandidates = Completions.Clusters.class,
        description = "The cluster name.")
    private String cluster;

    @Parameters(index = "1", paramLabel = "ID", description = "The broker id.")
    private int id;

    @Override
    protected int run(OttlaAdmin admin) {
      return printState(console(), json(), admin.startBroker(cluster, id));
    }

    static int printState(Console console, boolean json, BrokerState broker) {
      if (json) {
        console.printLine(broker.json());
      } else {
        new Table("BROKER", "STATE").addRow(broker.id(), broker.state()).print(console);
      }
      return ExitCode.OK;
    }
  }
}
