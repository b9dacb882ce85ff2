package io.ottla.cli.queue;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.ForceOption;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.PlanReview;
import io.ottla.client.admin.DeliveryAttempt;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.ResentEvents;
import io.ottla.client.admin.Settings;
import io.ottla.client.admin.WebhookDescription;
import io.ottla.client.admin.Webhooks;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla webhook}. */
@Command(
    name = "webhook",
    description = "Manages outgoing webhooks.",
    mixinStandardHelpOptions = true,
    subcommands = {
      WebhookCommands.WebhookCreate.class,
      WebhookCommands.WebhookList.class,
      WebhookCommands.WebhookDescribe.class,
      WebhookCommands.WebhookAlter.class,
      WebhookCommands.WebhookDelete.class,
      WebhookCommands.WebhookSendTest.class,
      WebhookCommands.WebhookAttempts.class,
      WebhookCommands.WebhookResend.class,
      WebhookListen.class
    })
public final class WebhookCommands {
  private WebhookCommands() {}

  /** Base class of the subcommands that operate on one webhook. */
  abstract static class WebhookSubcommand extends AdminCommand {
    @Parameters(index = "0", paramLabel = "WEBHOOK", description = "Webhook name.")
    String name;

    @Mixin ClusterOption cluster;

    void printWebhook(WebhookDescription webhook, boolean withSecrets) {
      print(webhook.json(), () -> QueueTables.printWebhook(console(), webhook, withSecrets));
    }
  }

  @Command(
      name = "create",
      description = {"Creates a webhook, and prints its signing secret.", "Stability: stable."})
  static final class WebhookCreate extends WebhookSubcommand {
    @Parameters(
        index = "1..*",
        arity = "1..*",
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "Source topics.")
    private List<String> topics;

    @Option(
        names = "--endpoint",
        paramLabel = "URL",
        required = true,
        description = "URL to post the events to.")
    private String endpoint;

    @Mixin private DeliveryOptions.Create delivery;
    @Mixin private EndpointOptions options;

    @Override
    protected void run(OttlaAdmin admin) {
      Settings settings = options.addTo(delivery.settings(), console());
      printWebhook(admin.webhooks(cluster.name()).create(name, topics, endpoint, settings), true);
    }
  }

  @Command(
      name = "list",
      description = {"Lists webhooks by name.", "Stability: stable."})
  static final class WebhookList extends AdminCommand {
    @Option(
        names = "--search",
        paramLabel = "TEXT",
        description = {
          "List only webhooks whose name or URL contains this text.",
          "Stability: experimental."
        })
    private @Nullable String search;

    @Option(
        names = "--state",
        paramLabel = "STATE",
        description = "List only webhooks that are sending, throttled, down, suspended or paused.")
    private @Nullable String state;

    @Option(
        names = "--topic",
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "List only the webhooks of this topic.")
    private @Nullable String topic;

    @Mixin private LimitOption limit;
    @Mixin private ClusterOption cluster;

    @Override
    protected void run(OttlaAdmin admin) {
      Webhooks client = admin.webhooks(cluster.name());
      Settings conditions =
          Settings.NONE.with("search", search).with("state", state).with("topic", topic);
      List<WebhookDescription> webhooks =
          limit.read(console(), (size, cursor) -> client.list(conditions, size, cursor));
      print(
          jsonList("webhooks", webhooks, WebhookDescription::json), QueueTables.webhooks(webhooks));
    }
  }

  @Command(
      name = "describe",
      description = {"Shows a webhook's state and settings.", "Stability: stable."})
  static final class WebhookDescribe extends WebhookSubcommand {
    @Option(
        names = "--with-secrets",
        description = "Show the signing secret and the values of headers. Implied by --json.")
    private boolean withSecrets;

    @Override
    protected void run(OttlaAdmin admin) {
      printWebhook(admin.webhooks(cluster.name()).describe(name), withSecrets);
    }
  }

  @Command(
      name = "alter",
      description = {"Changes, pauses or resumes a webhook.", "Stability: stable."})
  static final class WebhookAlter extends WebhookSubcommand {
    @Option(names = "--endpoint", paramLabel = "URL", description = "URL to post the events to.")
    private @Nullable String endpoint;

    @Option(
        names = "--new-secret",
        description =
            "Generate and print a signing secret. The previous one also signs for 24 hours.")
    private boolean newSecret;

    @Mixin private DeliveryOptions.Alter delivery;
    @Mixin private ForceOption force;
    @Mixin private PlanOptions planOptions;
    @Mixin private EndpointOptions options;

    @Override
    protected void run(OttlaAdmin admin) {
      Settings changes =
          options
              .addTo(delivery.settings(), console())
              .with("url", endpoint)
              .with("new_secret", newSecret ? true : null);
      if (changes.isEmpty()) {
        throw CommandFailure.usage("specify at least one setting to change for webhook " + name);
      }
      reviewNextRequest(PlanReview.ifLossy(planOptions, force));
      printWebhook(admin.webhooks(cluster.name()).alter(name, force.addTo(changes)), newSecret);
    }
  }

  @Command(
      name = "delete",
      description = {"Deletes a webhook, but not its topics.", "Stability: stable."})
  static final class WebhookDelete extends WebhookSubcommand {
    @Mixin private ForceOption force;
    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(OttlaAdmin admin) {
      reviewNextRequest(PlanReview.always(planOptions, force));
      admin.webhooks(cluster.name()).delete(name, force.isForced());
      report("deleted webhook " + name);
    }
  }

  @Command(
      name = "test",
      description = {
        "Sends a test message. Fails unless the endpoint accepts it.",
        "Stability: stable."
      })
  static final class WebhookSendTest extends WebhookSubcommand {
    @Override
    protected void run(OttlaAdmin admin) {
      DeliveryAttempt attempt = admin.webhooks(cluster.name()).test(name);
      print(attempt.json(), QueueTables.attempts(List.of(attempt)));
      if (!attempt.succeeded()) {
        markFailed();
      }
    }
  }

  @Command(
      name = "attempts",
      description = {"Lists recent requests to the endpoint, newest first.", "Stability: stable."})
  static final class WebhookAttempts extends WebhookSubcommand {
    @Option(
        names = "--outcome",
        paramLabel = "OUTCOME",
        description = "List only requests that succeeded or failed.")
    private @Nullable String outcome;

    @Option(
        names = "--id",
        paramLabel = "ID",
        description = "The id with which the event was published.")
    private @Nullable String id;

    @Mixin private PositionOptions position;

    @Mixin private LimitOption limit;

    @Override
    protected void run(OttlaAdmin admin) {
      Webhooks client = admin.webhooks(cluster.name());
      Settings conditions =
          Settings.NONE
              .with("outcome", outcome)
              .with("id", id)
              .with("topic", position.topic)
              .with("partition", position.partition)
              .with("offset", position.offset);
      List<DeliveryAttempt> attempts =
          limit.read(console(), (size, cursor) -> client.attempts(name, conditions, size, cursor));
      print(jsonList("attempts", attempts, DeliveryAttempt::json), QueueTables.attempts(attempts));
    }
  }

  @Command(
      name = "resend",
      description = {
        "Sends one event, or the events of a time range, again.",
        "Stability: stable."
      })
  static final class WebhookResend extends WebhookSubcommand {
    @Mixin private ResendOptions options;

    @Override
    protected void run(OttlaAdmin admin) {
      reviewResend(options.planOptions);
      ResentEvents result =
          options.planOptions.isDryRun()
              ? admin.jobs(cluster.name()).dryRun().resend(name, options.selector())
              : admin.webhooks(cluster.name()).resend(name, options.selector());
      report(options.summaryOf(result), result.json());
    }
  }
}
