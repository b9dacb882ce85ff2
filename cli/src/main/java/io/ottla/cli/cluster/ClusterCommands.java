package io.ottla.cli.cluster;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.Names;
import io.ottla.cli.terminal.NamesOption;
import io.ottla.client.admin.ClusterDescription;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.Settings;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands of {@code ./ottla cluster}, one class for each verb. */
public final class ClusterCommands {
  private ClusterCommands() {}

  /** Returns the commands, which read from and write to that console. */
  public static List<Object> on(Console console) {
    return List.of(
        new ClusterCreate(console),
        new ClusterList(console),
        new ClusterDescribe(console),
        new ClusterAlter(console),
        new ClusterDelete(console));
  }

  @Command(name = "create", description = "Makes a cluster and waits until it can be used.")
  static final class ClusterCreate extends AdminCommand {
    @Parameters(paramLabel = "NAME", description = "The cluster's name.")
    private String name;

    @Option(
        names = "--brokers",
        paramLabel = "N",
        description =
            "1 to 9. On several nodes 3, 6, … 99: the most nodes that it can use. Default: 3, or"
                + " two for each of more nodes.")
    private @Nullable Integer brokers;

    @Option(
        names = "--partitions",
        paramLabel = "N",
        description = "Partitions of a topic that does not say. Default: 3.")
    private @Nullable Integer partitions;

    @Option(
        names = "--retention-hours",
        paramLabel = "HOURS",
        description = "Of a topic that does not say; -1: for ever. Default: 168.")
    private @Nullable Double retentionHours;

    @Option(
        names = "--log-directory",
        paramLabel = "PATH",
        description = "Below the server's data directory. Default: the name.")
    private @Nullable String logDirectory;

    @Option(
        names = "--kafka-port",
        paramLabel = "PORT",
        description =
            "The first of the brokers' ports for Kafka's clients; 0: any free ones; off: none."
                + " Default: the usual ones, if no cluster has them.")
    private @Nullable String kafkaPort;

    ClusterCreate(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      ClusterDescription cluster =
          admin.createCluster(
              name,
              Settings.NONE
                  .with("num_brokers", brokers)
                  .with("partitions", partitions)
                  .with("retention_policies", retentionHours)
                  .with("log_directory", logDirectory)
                  .with("kafka_port", kafkaPort == null ? null : KafkaPort.parse(kafkaPort)));
      if (json()) {
        console().line(cluster.json());
      } else {
        ClusterTables.list(console(), List.of(cluster));
      }
      return ExitCode.OK;
    }
  }

  @Command(name = "list", description = "Lists the clusters.")
  static final class ClusterList extends AdminCommand {
    @Mixin private NamesOption names;

    ClusterList(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      List<ClusterDescription> clusters = admin.listClusters();
      if (json()) {
        console().line(document("clusters", clusters, ClusterDescription::json));
      } else if (names.areWanted()) {
        clusters.forEach(cluster -> console().line(cluster.name()));
      } else {
        ClusterTables.list(console(), clusters);
      }
      return ExitCode.OK;
    }
  }

  @Command(name = "describe", description = "Shows a cluster's brokers and topics.")
  static final class ClusterDescribe extends AdminCommand {
    @Parameters(
        paramLabel = "NAME",
        completionCandidates = Names.Clusters.class,
        description = "The cluster's name.")
    private String name;

    ClusterDescribe(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      ClusterDescription cluster = admin.describeCluster(name);
      if (json()) {
        console().line(cluster.json());
      } else {
        ClusterTables.list(console(), List.of(cluster));
        console().line("");
        ClusterTables.describe(console(), cluster);
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "alter",
      description = "Gives a cluster more brokers, or other ports for Kafka's clients.")
  static final class ClusterAlter extends AdminCommand {
    @Parameters(
        paramLabel = "NAME",
        completionCandidates = Names.Clusters.class,
        description = "The cluster's name.")
    private String name;

    @ArgGroup(multiplicity = "1")
    private ClusterChange change;

    static final class ClusterChange {
      @Option(
          names = "--brokers",
          paramLabel = "N",
          description =
              "A multiple of the present number, so that it can use more nodes. This cannot be"
                  + " undone.")
      private @Nullable Integer brokers;

      @Option(
          names = "--kafka-port",
          paramLabel = "PORT",
          description = "The first of the brokers' ports; 0: any free ones; off: none.")
      private @Nullable String kafkaPort;
    }

    ClusterAlter(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      ClusterDescription cluster =
          admin.alterCluster(
              name,
              change.kafkaPort == null
                  ? Settings.NONE.with("num_brokers", change.brokers)
                  : Settings.NONE.with("kafka_port", KafkaPort.parse(change.kafkaPort)));
      if (json()) {
        console().line(cluster.json());
      } else {
        ClusterTables.list(console(), List.of(cluster));
      }
      return ExitCode.OK;
    }
  }

  @Command(name = "delete", description = "Deletes a cluster with all its topics and files.")
  static final class ClusterDelete extends AdminCommand {
    @Parameters(
        paramLabel = "NAME",
        completionCandidates = Names.Clusters.class,
        description = "The cluster's name.")
    private String name;

    @Mixin private Confirmation yes;

    ClusterDelete(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      confirm(yes, () -> "delete the cluster " + name + " with all its topics and files?");
      admin.deleteCluster(name);
      return done("deleted the cluster " + name);
    }
  }
}
