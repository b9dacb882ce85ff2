package io.ottla.cli.queue;

import io.ottla.cli.terminal.Completions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select an event by its position. Each is null if it was omitted. */
final class PositionOptions {
  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      completionCandidates = Completions.Topics.class,
      description = "The event's topic.")
  @Nullable String topic;

  @Option(names = "--partition", paramLabel = "N", description = "The event's partition.")
  @Nullable Integer partition;

  @Option(names = "--offset", paramLabel = "N", description = "The event's offset.")
  @Nullable Long offset;
}
