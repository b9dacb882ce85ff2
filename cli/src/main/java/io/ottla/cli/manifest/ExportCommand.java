package io.ottla.cli.manifest;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.JsonObject;
import io.ottla.client.admin.OttlaAdmin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ./ottla export}: prints the manifest of a cluster. */
@Command(
    name = "export",
    description = {
      "Prints the topics, queues, webhooks and schedules as a YAML file for apply.",
      "It contains no events or offsets, and no secrets by default.",
      "Stability: stable."
    })
public final class ExportCommand extends AdminCommand {
  @Option(
      names = "--with-urls",
      description =
          "Include the URLs of webhooks, which may contain credentials. They are needed to create"
              + " the webhooks elsewhere.")
  private boolean withUrls;

  @Option(
      names = "--with-secrets",
      description = "Include the URLs, signing secrets and custom headers of webhooks.")
  private boolean withSecrets;

  @Mixin private ClusterOption cluster;

  @Override
  protected void run(OttlaAdmin admin) {
    String yaml =
        withSecrets
            ? admin.manifests().exportWithSecrets(cluster.name())
            : admin.manifests().export(cluster.name(), withUrls);
    print(
        new JsonObject().put("yaml", yaml).toString(),
        () -> yaml.lines().forEach(console()::printLine));
  }
}
