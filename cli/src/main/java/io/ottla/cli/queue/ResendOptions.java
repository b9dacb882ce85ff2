package io.ottla.cli.queue;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.TimestampConverter;
import io.ottla.client.admin.ResendSelector;
import io.ottla.client.admin.ResentEvents;
import java.time.Instant;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code queue resend} and {@code webhook resend}. */
final class ResendOptions {
  @Mixin private PositionOptions position;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      converter = TimestampConverter.class,
      description = "Earliest event timestamp: 2026-01-31T12:00Z, or epoch milliseconds.")
  private @Nullable Long sinceMs;

  @Option(
      names = "--until",
      paramLabel = "TIME",
      converter = TimestampConverter.class,
      description = "End of the time range, exclusive. Default: none.")
  private @Nullable Long untilMs;

  @Option(
      names = "--filter",
      paramLabel = "EXPRESSION",
      description = "Select only the events that also match this filter.")
  private @Nullable String filter;

  @Option(
      names = "--except-filter",
      paramLabel = "EXPRESSION",
      description = "Select only the events that this earlier filter has skipped.")
  private @Nullable String exceptFilter;

  @Option(
      names = "--force",
      description = "Include the events whose cancellation may have been forgotten.")
  private boolean isForced;

  @Mixin PlanOptions planOptions;

  ResendSelector selector() {
    if (position.partition != null
        && position.offset != null
        && Stream.of(sinceMs, untilMs, filter, exceptFilter).allMatch(Objects::isNull)) {
      return ResendSelector.event(position.topic, position.partition, position.offset);
    }
    if (sinceMs == null || position.partition != null || position.offset != null) {
      throw CommandFailure.usage(
          "specify either --partition and --offset, or --since and optionally --until and filters");
    }
    Instant until = untilMs == null ? null : Instant.ofEpochMilli(untilMs);
    var range = ResendSelector.range(position.topic, Instant.ofEpochMilli(sinceMs), until);
    range = filter == null ? range : range.withFilter(filter);
    range = exceptFilter == null ? range : range.withExceptFilter(exceptFilter);
    return isForced ? range.withForce() : range;
  }

  String summaryOf(ResentEvents result) {
    String summary =
        "events %s again: %s, already pending: %s"
            .formatted(
                planOptions.isDryRun() ? "that would be queued" : "queued",
                result.count(),
                result.pending());
    if (result.cancelled() > 0) {
      summary += ", left out as cancelled: " + result.cancelled();
    }
    if (result.maybeCancelled() > 0) {
      summary += ", left out as possibly cancelled (see --force): " + result.maybeCancelled();
    }
    return summary;
  }
}
