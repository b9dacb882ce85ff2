package io.ottla.cli.topic;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.Names;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.TopicChanges;
import io.ottla.client.admin.TopicDescription;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ./ottla topic alter}. */
@Command(name = "alter", description = "Changes a topic; what is not named stays as it is.")
public final class TopicAlter extends AdminCommand {
  @Parameters(
      paramLabel = "TOPIC",
      completionCandidates = Names.Topics.class,
      description = "The topic's name.")
  private String name;

  @Option(names = "--partitions", paramLabel = "N", description = "More than there are.")
  private @Nullable Integer partitions;

  @Option(
      names = "--retention-hours",
      paramLabel = "HOURS",
      description = "How long events stay; -1: for ever.")
  private @Nullable Double retentionHours;

  @Option(
      names = "--retention-bytes",
      paramLabel = "BYTES",
      description = "How much of a partition stays; -1: all.")
  private @Nullable Long retentionBytes;

  @Option(
      names = "--segment-bytes",
      paramLabel = "BYTES",
      description = "How large a segment file grows before the next one.")
  private @Nullable Long segmentBytes;

  @Option(
      names = "--compression",
      paramLabel = "CODEC",
      completionCandidates = Names.Codecs.class,
      description = "none, gzip, snappy, lz4 or zstd, of what comes from now on.")
  private @Nullable String compression;

  @Option(
      names = "--cleanup-policy",
      paramLabel = "POLICY",
      completionCandidates = Names.CleanupPolicies.class,
      description = "delete, compact or compact,delete.")
  private @Nullable String cleanupPolicy;

  @Option(
      names = "--max-record-bytes",
      paramLabel = "BYTES",
      description = "The largest event from now on.")
  private @Nullable Integer maxRecordBytes;

  @Option(
      names = "--timestamp-type",
      paramLabel = "TYPE",
      completionCandidates = Names.TimestampTypes.class,
      description = "create_time or log_append_time, of what comes from now on.")
  private @Nullable String timestampType;

  @Mixin private ClusterOption cluster;

  /** A command that reads from and writes to that console. */
  public TopicAlter(Console console) {
    super(console);
  }

  @Override
  protected int run(OttlaAdmin admin) {
    TopicChanges changes =
        new TopicChanges(
            partitions,
            retentionHours,
            retentionBytes,
            segmentBytes,
            compression,
            cleanupPolicy,
            maxRecordBytes,
            timestampType);
    if (changes.equals(new TopicChanges(null, null, null, null))) {
      throw CommandFailure.usage("say what is to change about " + name);
    }
    TopicDescription topic = admin.alterTopic(cluster.name(), name, changes);
    if (json()) {
      console().line(topic.json());
    } else {
      TopicTables.list(console(), List.of(topic));
    }
    return ExitCode.OK;
  }
}
