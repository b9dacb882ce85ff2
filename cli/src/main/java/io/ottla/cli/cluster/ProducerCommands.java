package io.ottla.cli.cluster;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.QuantityConverter;
import io.ottla.client.admin.OttlaAdmin;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla producer}. */
@Command(
    name = "producer",
    description = "Deletes idle producers.",
    mixinStandardHelpOptions = true,
    subcommands = ProducerCommands.ProducerDelete.class)
public final class ProducerCommands {
  private ProducerCommands() {}

  @Command(
      name = "delete",
      description = {
        "Deletes the idle HTTP and Kafka producers of an owner.",
        "Stability: experimental."
      })
  static final class ProducerDelete extends AdminCommand {
    @Parameters(paramLabel = "OWNER", description = "Owner, such as token:app or anonymous.")
    private String owner;

    @Option(
        names = "--idle",
        paramLabel = "DURATION",
        converter = QuantityConverter.Millis.class,
        defaultValue = "10m",
        description = "Delete only producers that have been unused for this long. Default: 10m.")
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
