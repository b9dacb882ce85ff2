package io.ottla.cli.queue;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.client.admin.Settings;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that queues and webhooks have in common. */
abstract class DeliveryOptions {
  @Option(
      names = "--filter",
      paramLabel = "EXPRESSION",
      description =
          "Deliver only the events that match, such as 'key == \"ada\"'. Empty for all events.")
  private @Nullable String filter;

  @Option(
      names = "--max-deliveries",
      paramLabel = "N",
      description =
          "Number of failed deliveries after which an event is dead-lettered. Default: 40, or 10"
              + " with --ordered.")
  private @Nullable Integer maxDeliveries;

  @Option(
      names = "--retry-backoff-ms",
      paramLabel = "MS",
      description =
          "Delay before an event's first retry. It doubles with each retry. Default: 1000.")
  private @Nullable Integer retryBackoffMs;

  @Option(
      names = "--retry-backoff-max-ms",
      paramLabel = "MS",
      description = "Longest delay before a retry. Default: 3600000, or 60000 with --ordered.")
  private @Nullable Integer retryBackoffMaxMs;

  @Option(
      names = "--ordered",
      negatable = true,
      description = "Deliver each partition's events in order, to one worker at a time.")
  private @Nullable Boolean ordered;

  /** Returns the options that were given. */
  Settings settings() {
    return Settings.NONE
        .with("filter", filter)
        .with("max_deliveries", maxDeliveries)
        .with("retry_backoff_ms", retryBackoffMs)
        .with("retry_backoff_max_ms", retryBackoffMaxMs)
        .with("ordered", ordered);
  }

  /** The options of {@code create}. */
  static final class Create extends DeliveryOptions {
    @Option(
        names = "--from",
        paramLabel = "START",
        description =
            "Start position: earliest, latest, or a time. Default: earliest for a queue, latest for"
                + " a webhook.")
    private @Nullable String from;

    @Option(
        names = "--ordered-by-key",
        description =
            "Deliver each key's events in order, independently of other keys. Cannot be changed"
                + " later.")
    private boolean orderedByKey;

    @Override
    Settings settings() {
      if (orderedByKey && super.ordered != null) {
        throw CommandFailure.usage("--ordered and --ordered-by-key are mutually exclusive");
      }
      Settings settings = super.settings().with("from", from);
      return orderedByKey ? settings.with("ordered", "key") : settings;
    }
  }

  /** The options of {@code alter}. */
  static final class Alter extends DeliveryOptions {
    @Option(names = "--paused", negatable = true, description = "Pause delivery.")
    private @Nullable Boolean paused;

    @Option(
        names = "--topics",
        split = ",",
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description =
            "Replace the source topics. This discards the unfinished events and dead letters"
                + " of topics that are not listed.")
    private @Nullable List<String> topics;

    @Override
    Settings settings() {
      return super.settings().with("paused", paused).with("topics", topics);
    }
  }
}
