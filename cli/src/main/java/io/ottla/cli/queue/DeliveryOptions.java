package io.ottla.cli.queue;

import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.QuantityConverter;
import io.ottla.client.admin.Settings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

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

  @Option(
      names = "--rate-limit",
      paramLabel = "N/DURATION",
      converter = RateConverter.class,
      description = {
        "Most deliveries in any period, over all workers, such as 10/1s. Default: unlimited.",
        "Stability: experimental."
      })
  private @Nullable Object rateLimit;

  @Option(
      names = "--max-in-flight",
      paramLabel = "N",
      converter = MaximumConverter.class,
      description = {
        "Most jobs in flight, over all workers. Default: unlimited, or 10 per node for a webhook.",
        "Stability: experimental."
      })
  private @Nullable Object maxInFlight;

  @Option(
      names = "--priorities",
      split = ",",
      paramLabel = "TOPIC=N",
      description = {
        "Priorities from -1000 to 1000. Higher ones are served first. All other topics get 0.",
        "Stability: experimental."
      })
  private @Nullable Map<String, Integer> priorities;

  @Option(
      names = "--fair",
      negatable = true,
      description = {"Let keys take turns, in a queue without order.", "Stability: experimental."})
  private @Nullable Boolean fair;

  @Option(
      names = "--max-per-key",
      paramLabel = "N",
      converter = MaximumConverter.class,
      description = {
        "Most jobs of one key in flight. Requires a fair queue. Default: unlimited.",
        "Stability: experimental."
      })
  private @Nullable Object maxPerKey;

  /** Returns the options that were given. */
  Settings settings() {
    return Settings.NONE
        .with("filter", filter)
        .with("max_deliveries", maxDeliveries)
        .with("retry_backoff_ms", retryBackoffMs)
        .with("retry_backoff_max_ms", retryBackoffMaxMs)
        .with("order", order)
        .with("rate_limit", rateLimit)
        .with("max_in_flight", maxInFlight)
        .with("priorities", priorities)
        .with("fair", fair)
        .with("max_per_key", maxPerKey);
  }

  /** Converts a number, and {@code unlimited} to the value that removes a setting. */
  static final class MaximumConverter implements ITypeConverter<Object> {
    @Override
    public Object convert(String text) {
      if (text.equals("unlimited")) {
        return Optional.empty();
      }
      if (!text.matches("\\d{1,9}")) {
        throw new TypeConversionException("'" + text + "' is neither a count nor unlimited");
      }
      return Integer.valueOf(text);
    }
  }

  /** Converts a rate such as {@code 10/1s}, and {@code unlimited} to the value that removes it. */
  static final class RateConverter implements ITypeConverter<Object> {
    @Override
    public Object convert(String text) {
      if (text.equals("unlimited")) {
        return Optional.empty();
      }
      if (!text.matches("\\d{1,9}/.+")) {
        throw new TypeConversionException(
            "'" + text + "' is not a rate; write jobs and a period, such as 10/1s, or unlimited");
      }
      String[] parts = text.split("/", 2);
      long perMs = new QuantityConverter.Millis().convert(parts[1]);
      return Map.of("jobs", Integer.valueOf(parts[0]), "per_ms", perMs);
    }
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

    @Option(
        names = "--from",
        paramLabel = "START",
        description = {
          "Where added topics start: earliest, latest, or a time. Default: as at creation.",
          "Stability: experimental."
        })
    private @Nullable String from;

    @Override
    Settings settings() {
      return super.settings().with("paused", paused).with("topics", topics).with("from", from);
    }
  }
}
