package io.ottla.cli.queue;

import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.QuantityConverter;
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
              + " with --order partition.")
  private @Nullable Integer maxDeliveries;

  @Option(
      names = "--retry-backoff",
      paramLabel = "DURATION",
      converter = QuantityConverter.Millis.class,
      description = "Delay before an event's first retry. It doubles with each retry. Default: 1s.")
  private @Nullable Long retryBackoffMs;

  @Option(
      names = "--retry-backoff-max",
      paramLabel = "DURATION",
      converter = QuantityConverter.Millis.class,
      description = "Longest delay before a retry. Default: 1h, or 1m with --order partition.")
  private @Nullable Long retryBackoffMaxMs;

  @Option(
      names = "--order",
      paramLabel = "ORDER",
      description =
          "Which events are delivered in order: none, partition or key. It cannot be changed to or"
              + " from key. Default: none.")
  private @Nullable String order;

  /** Returns the options that were given. */
  Settings settings() {
    return Settings.NONE
        .with("filter", filter)
        .with("max_deliveries", maxDeliveries)
        .with("retry_backoff_ms", retryBackoffMs)
        .with("retry_backoff_max_ms", retryBackoffMaxMs)
        .with("order", order);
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

    @Override
    Settings settings() {
      return super.settings().with("from", from);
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
            "Replace the source topics. Removing one that has unfinished jobs requires --force.")
    private @Nullable List<String> topics;

    @Override
    Settings settings() {
      return super.settings().with("paused", paused).with("topics", topics);
    }
  }
}
