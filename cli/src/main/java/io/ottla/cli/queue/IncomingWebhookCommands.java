package io.ottla.cli.queue;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.QuantityConverter;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.IncomingWebhookDescription;
import io.ottla.client.admin.IncomingWebhooks;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.Settings;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla incoming-webhook}. */
@Command(
    name = "incoming-webhook",
    description = "Manages incoming webhooks.",
    mixinStandardHelpOptions = true,
    subcommands = {
      IncomingWebhookCommands.IncomingCreate.class,
      IncomingWebhookCommands.IncomingList.class,
      IncomingWebhookCommands.IncomingDescribe.class,
      IncomingWebhookCommands.IncomingAlter.class,
      IncomingWebhookCommands.IncomingDelete.class
    })
public final class IncomingWebhookCommands {
  private static final String SECRET_FILE_HELP =
      "File with the provider's secret, or - for standard input.";

  private IncomingWebhookCommands() {}

  private static Table table(List<IncomingWebhookDescription> webhooks) {
    Table table =
        new Table("WEBHOOK", "TOPIC", "VERIFICATION", "ACCEPTED", "REPEATED", "REJECTED", "PATH");
    for (IncomingWebhookDescription webhook : webhooks) {
      table.addRow(
          webhook.name(),
          webhook.topic(),
          webhook.verification(),
          webhook.accepted(),
          webhook.repeatedCount(),
          webhook.rejected(),
          webhook.path());
    }
    return table;
  }

  /** Base class of the subcommands that operate on one webhook. */
  abstract static class IncomingSubcommand extends AdminCommand {
    @Parameters(index = "0", paramLabel = "WEBHOOK", description = "Name of the incoming webhook.")
    String name;

    @Mixin private ClusterOption cluster;

    IncomingWebhooks webhooks(OttlaAdmin admin) {
      return admin.incomingWebhooks(cluster.name());
    }

    void printWebhook(IncomingWebhookDescription webhook) {
      print(webhook.json(), () -> printTables(webhook));
    }

    private void printTables(IncomingWebhookDescription webhook) {
      table(List.of(webhook)).print(console());

      Table table = new Table("REJECTED AT", "STATUS", "CODE", "REASON");
      for (IncomingWebhookDescription.Rejection rejection : webhook.recentRejections()) {
        table.addRow(rejection.at(), rejection.status(), rejection.code(), rejection.detail());
      }
      table.printSection(console());
    }
  }

  static final class IncomingOptions {
    @Option(
        names = "--signature-header",
        paramLabel = "NAME",
        description = "For hmac: the header with the HMAC-SHA256 of the body.")
    private @Nullable String signatureHeader;

    @Option(
        names = "--signature-encoding",
        paramLabel = "ENCODING",
        description = "For hmac: hex or base64. Default: hex.")
    private @Nullable String signatureEncoding;

    @Option(
        names = "--id-from",
        paramLabel = "SOURCE",
        description =
            "Header, JSON Pointer or body:sha256 for the event's id; '' for none. Default: one"
                + " that fits the provider.")
    private @Nullable String idFrom;

    @Option(
        names = "--key-from",
        paramLabel = "SOURCE",
        description = "Header or JSON Pointer with the event's key; '' for none.")
    private @Nullable String keyFrom;

    @Option(
        names = "--keep-headers",
        split = ",",
        paramLabel = "NAME",
        description = "Request headers to store with the event; '' for none.")
    private @Nullable List<String> keepHeaders;

    @Option(
        names = "--tolerance",
        paramLabel = "DURATION",
        converter = QuantityConverter.Millis.class,
        description = "Maximum age of a signed timestamp. Default: 5m.")
    private @Nullable Long toleranceMs;

    Settings settings() {
      return Settings.NONE
          .with("signature_header", signatureHeader)
          .with("signature_encoding", signatureEncoding)
          .with("id_from", idFrom)
          .with("key_from", keyFrom)
          .with("keep_headers", List.of("").equals(keepHeaders) ? List.of() : keepHeaders)
          .with("tolerance_ms", toleranceMs);
    }
  }

  @Command(
      name = "create",
      description = {"Lets a provider publish to a topic without a token.", "Stability: stable."})
  static final class IncomingCreate extends IncomingSubcommand {
    @Parameters(
        index = "1",
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "Topic that stores the requests.")
    private String topic;

    @Option(
        names = "--verification",
        required = true,
        paramLabel = "METHOD",
        description =
            "standard_webhooks, github, stripe, shopify, slack, hmac, gitlab or password.")
    private String verification;

    @Option(
        names = "--secret-file",
        required = true,
        paramLabel = "FILE",
        description = SECRET_FILE_HELP)
    private String secretFile;

    @Mixin private IncomingOptions options;

    @Override
    protected void run(OttlaAdmin admin) {
      printWebhook(
          webhooks(admin)
              .create(
                  name,
                  topic,
                  verification,
                  SecretFile.read(secretFile, console()),
                  options.settings()));
    }
  }

  @Command(
      name = "list",
      description = {"Lists the incoming webhooks of one or all clusters.", "Stability: stable."})
  static final class IncomingList extends AdminCommand {
    @Mixin private ClusterOption cluster;

    @Override
    protected void run(OttlaAdmin admin) {
      List<IncomingWebhookDescription> webhooks = admin.incomingWebhooks(cluster.name()).list(null);
      print(
          jsonList("incoming_webhooks", webhooks, IncomingWebhookDescription::json),
          table(webhooks));
    }
  }

  @Command(
      name = "describe",
      description = {"Shows request counts and recent rejections.", "Stability: stable."})
  static final class IncomingDescribe extends IncomingSubcommand {
    @Override
    protected void run(OttlaAdmin admin) {
      printWebhook(webhooks(admin).describe(name));
    }
  }

  @Command(
      name = "alter",
      description = {"Changes an incoming webhook, or rotates its secret.", "Stability: stable."})
  static final class IncomingAlter extends IncomingSubcommand {
    @Option(
        names = "--topic",
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "Topic that stores the requests.")
    private @Nullable String topic;

    @Option(names = "--secret-file", paramLabel = "FILE", description = SECRET_FILE_HELP)
    private @Nullable String secretFile;

    @Option(
        names = "--previous-secret-ttl",
        paramLabel = "DURATION",
        converter = QuantityConverter.Millis.class,
        description = "How much longer the previous secret is valid. 0s revokes it. Default: 24h.")
    private @Nullable Long previousSecretTtlMs;

    @Mixin private IncomingOptions options;

    @Override
    protected void run(OttlaAdmin admin) {
      Settings changes =
          options
              .settings()
              .with("topic", topic)
              .with("secret", secretFile == null ? null : SecretFile.read(secretFile, console()))
              .with("previous_secret_ttl_ms", previousSecretTtlMs);
      if (changes.isEmpty()) {
        throw CommandFailure.usage("specify at least one setting to change for " + name);
      }
      printWebhook(webhooks(admin).alter(name, changes));
    }
  }

  @Command(
      name = "delete",
      description = {"Deletes an incoming webhook, but not its topic.", "Stability: stable."})
  static final class IncomingDelete extends IncomingSubcommand {
    @Mixin private Confirmation confirmation;

    @Override
    protected void run(OttlaAdmin admin) {
      confirm(confirmation, () -> "delete incoming webhook " + name + " and its secret?");
      webhooks(admin).delete(name);
      report("deleted incoming webhook " + name);
    }
  }
}
