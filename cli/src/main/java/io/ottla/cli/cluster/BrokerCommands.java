package io.ottla.cli.cluster;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.LowerCase;
import io.ottla.cli.terminal.Names;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.BrokerState;
import io.ottla.client.admin.BrokerState.StopMode;
import io.ottla.client.admin.ClusterDescription;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.PartitionDescription;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands of {@code ./ottla broker}, one class for each verb. */
public final class BrokerCommands {
  private BrokerCommands() {}

  /** Returns the commands, which read from and write to that console. */
  public static List<Object> on(Console console) {
    return List.of(new BrokerStop(console), new BrokerStart(console));
  }

  @Command(name = "stop", description = "Stops a broker; its partitions go on with the others.")
  static final class BrokerStop extends AdminCommand {
    @Parameters(
        index = "0",
        paramLabel = "CLUSTER",
        completionCandidates = Names.Clusters.class,
        description = "The cluster's name.")
    private String cluster;

    @Parameters(index = "1", paramLabel = "ID", description = "The broker's number.")
    private int id;

    @Option(
        names = "--mode",
        paramLabel = "MODE",
        defaultValue = "clean",
        converter = Mode.class,
        completionCandidates = Mode.class,
        description =
            "clean: it hands its leadership over first. crash: as if its machine were lost."
                + " Default: clean.")
    private StopMode mode;

    @Mixin private Confirmation yes;

    /** {@code clean} or {@code crash}. */
    static final class Mode extends LowerCase<StopMode> {
      Mode() {
        super(StopMode.class);
      }
    }

    BrokerStop(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      confirm(yes, () -> question(Quorum.without(admin.describeCluster(cluster), id)));
      return BrokerStart.show(console(), json(), admin.stopBroker(cluster, id, mode));
    }

    private @Nullable String question(Quorum left) {
      return left.isKept()
          ? null
          : "without broker "
              + id
              + " "
              + left.lost()
              + " partitions of "
              + cluster
              + " have no majority: nothing can be published to them. Stop it?";
    }

    /**
     * The effect on a cluster's partitions when one more broker is stopped. Immutable.
     *
     * @param lost the number of partitions that lose their majority when the broker stops
     */
    private record Quorum(long lost) {
      static Quorum without(ClusterDescription cluster, int broker) {
        Set<Integer> before =
            cluster.brokers().stream()
                .filter(one -> one.state().equals("running"))
                .map(ClusterDescription.Broker::id)
                .collect(Collectors.toSet());
        Set<Integer> after =
            before.stream().filter(id -> id != broker).collect(Collectors.toUnmodifiableSet());
        return new Quorum(
            cluster.topics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(
                    partition -> hasMajority(partition, before) && !hasMajority(partition, after))
                .count());
      }

      private static boolean hasMajority(PartitionDescription partition, Set<Integer> running) {
        long there = partition.replicas().stream().filter(running::contains).count();
        return there > partition.replicas().size() / 2;
      }

      boolean isKept() {
        return lost == 0;
      }
    }
  }

  @Command(name = "start", description = "Starts a broker that was stopped.")
  static final class BrokerStart extends AdminCommand {
    @Parameters(
        index = "0",
        paramLabel = "CLUSTER",
        completionCandidates = Names.Clusters.class,
        description = "The cluster's name.")
    private String cluster;

    @Parameters(index = "1", paramLabel = "ID", description = "The broker's number.")
    private int id;

    BrokerStart(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      return show(console(), json(), admin.startBroker(cluster, id));
    }

    static int show(Console console, boolean json, BrokerState broker) {
      if (json) {
        console.line(broker.json());
      } else {
        new Table("BROKER", "STATE").row(broker.id(), broker.state()).print(console);
      }
      return ExitCode.OK;
    }
  }
}
