package io.ottla.cli.queue;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.ForceOption;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.PlanReview;
import io.ottla.cli.terminal.QuantityConverter;
import io.ottla.client.admin.ClearedKey;
import io.ottla.client.admin.Jobs;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.QueueDescription;
import io.ottla.client.admin.ResentEvents;
import io.ottla.client.admin.Settings;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla queue}. */
@Command(
    name = "queue",
    description = "Manages job queues.",
    mixinStandardHelpOptions = true,
    subcommands = {
      QueueCommands.QueueCreate.class,
      QueueCommands.QueueList.class,
      QueueCommands.QueueDescribe.class,
      QueueCommands.QueueAlter.class,
      QueueCommands.QueueDelete.class,
      QueueCommands.QueueClearKey.class,
      QueueCommands.QueueResend.class
    })
public final class QueueCommands {
  private QueueCommands() {}

  /** Base class of the subcommands that operate on one queue. */
  abstract static class QueueSubcommand extends AdminCommand {
    @Parameters(index = "0", paramLabel = "QUEUE", description = "Queue name.")
    String name;

    @Mixin ClusterOption cluster;

    void printQueue(QueueDescription queue) {
      print(queue.json(), () -> QueueTables.printQueue(console(), queue));
    }
  }

  static final class LeaseOptions {
    @Option(
        names = "--lease",
        paramLabel = "DURATION",
        converter = QuantityConverter.Millis.class,
        description =
            "How long an event is leased to a worker before it can be redelivered. Default:"
                + " 30s.")
    private @Nullable Long leaseMs;

    @Option(
        names = "--time-limit",
        paramLabel = "DURATION",
        converter = QuantityConverter.Millis.class,
        description =
            "Time after which a delivery fails, even if its lease is renewed; 0s for none. Default:"
                + " none.")
    private @Nullable Long timeLimitMs;

    Settings addTo(Settings settings) {
      return settings.with("lease_ms", leaseMs).with("time_limit_ms", timeLimitMs);
    }
  }

  @Command(
      name = "create",
      description = {
        "Creates a queue that delivers the events of topics to workers.",
        "Stability: stable."
      })
  static final class QueueCreate extends QueueSubcommand {
    @Parameters(
        index = "1..*",
        arity = "1..*",
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "Source topics.")
    private List<String> topics;

    @Mixin private DeliveryOptions.Create delivery;
    @Mixin private LeaseOptions lease;

    @Override
    protected void run(OttlaAdmin admin) {
      printQueue(admin.createQueue(cluster.name(), name, topics, lease.addTo(delivery.settings())));
    }
  }

  @Command(
      name = "list",
      description = {"Lists the queues and webhooks of one or all clusters.", "Stability: stable."})
  static final class QueueList extends AdminCommand {
    @Mixin private ClusterOption cluster;

    @Override
    protected void run(OttlaAdmin admin) {
      List<QueueDescription> queues = admin.listQueues(cluster.name());
      print(jsonList("queues", queues, QueueDescription::json), QueueTables.queues(queues));
    }
  }

  @Command(
      name = "describe",
      description = {"Shows a queue's settings and event counts.", "Stability: stable."})
  static final class QueueDescribe extends QueueSubcommand {
    @Override
    protected void run(OttlaAdmin admin) {
      printQueue(admin.describeQueue(cluster.name(), name));
    }
  }

  @Command(
      name = "alter",
      description = {"Changes, pauses or resumes a queue.", "Stability: stable."})
  static final class QueueAlter extends QueueSubcommand {
    @Mixin private DeliveryOptions.Alter delivery;
    @Mixin private ForceOption force;
    @Mixin private PlanOptions planOptions;
    @Mixin private LeaseOptions lease;

    @Option(
        names = "--owner",
        paramLabel = "OWNER",
        description = "Transfer the queue, for example to token:shop. Requires the operator role.")
    private @Nullable String owner;

    @Override
    protected void run(OttlaAdmin admin) {
      Settings changes = lease.addTo(delivery.settings()).with("owner", owner);
      if (changes.isEmpty()) {
        throw CommandFailure.usage("specify at least one setting to change for queue " + name);
      }
      reviewNextRequest(PlanReview.ifLossy(planOptions, force));
      printQueue(admin.alterQueue(cluster.name(), name, force.addTo(changes)));
    }
  }

  @Command(
      name = "delete",
      description = {"Deletes a queue, but not its topics.", "Stability: stable."})
  static final class QueueDelete extends QueueSubcommand {
    @Mixin private ForceOption force;
    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(OttlaAdmin admin) {
      reviewNextRequest(PlanReview.always(planOptions, force));
      admin.deleteQueue(cluster.name(), name, force.isForced());
      report("deleted queue " + name);
    }
  }

  @Command(
      name = "clear-key",
      description = {
        "Dead-letters a key's backlog in a queue that is ordered by key.",
        "Stability: experimental."
      })
  static final class QueueClearKey extends QueueSubcommand {
    @Parameters(index = "1", paramLabel = "KEY", description = "The key to clear.")
    private String key;

    @Option(names = "--base64", description = "Decode KEY from base64.")
    private boolean base64;

    @Option(
        names = "--topic",
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "Clear the key only in this topic.")
    private @Nullable String topic;

    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(OttlaAdmin admin) {
      byte[] keyBytes = base64 ? decodeKey() : null;
      reviewNextRequest(PlanReview.always(planOptions));
      var jobs = admin.jobs(cluster.name());
      ClearedKey result =
          keyBytes == null ? jobs.clearKey(name, topic, key) : jobs.clearKey(name, topic, keyBytes);
      report("events dead-lettered so far: " + result.dead(), result.json());
      if (!result.complete()) {
        throw CommandFailure.failed("the key is not completely cleared; repeat the command later");
      }
    }

    private byte[] decodeKey() {
      try {
        return Base64.getDecoder().decode(key);
      } catch (IllegalArgumentException e) {
        throw CommandFailure.usage("invalid base64: " + key);
      }
    }
  }

  @Command(
      name = "resend",
      description = {
        "Delivers one event, or the events of a time range, again.",
        "Stability: experimental."
      })
  static final class QueueResend extends QueueSubcommand {
    @Mixin private ResendOptions options;

    @Override
    protected void run(OttlaAdmin admin) {
      reviewResend(options.planOptions);
      Jobs jobs = admin.jobs(cluster.name());
      ResentEvents result =
          (options.planOptions.isDryRun() ? jobs.dryRun() : jobs).resend(name, options.selector());
      report(options.summaryOf(result), result.json());
    }
  }
}
