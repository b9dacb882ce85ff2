package io.ottla.cli.topic;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.Names;
import io.ottla.client.admin.NewTopic;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.TopicDescription;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ./ottla topic create}. */
@Command(name = "create", description = "Makes a topic and waits until it can be written.")
public final class TopicCreate extends AdminCommand {
  @Parameters(paramLabel = "TOPIC", description = "The topic's name.")
  private String name;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description = "1 to 1000. Default: the cluster's.")
  private @Nullable Integer partitions;

  @Option(
      names = "--retention-hours",
      paramLabel = "HOURS",
      description = "How long events stay; -1: for ever. Default: the cluster's.")
  private @Nullable Double retentionHours;

  @Option(
      names = "--retention-bytes",
      paramLabel = "BYTES",
      description = "How much of a partition stays; -1: all. Default: -1.")
  private @Nullable Long retentionBytes;

  @Option(
      names = "--segment-bytes",
      paramLabel = "BYTES",
      description = "How large a partition's files get. Default: 128 MiB.")
  private @Nullable Long segmentBytes;

  @Option(
      names = "--compression",
      paramLabel = "CODEC",
      completionCandidates = Names.Codecs.class,
      description = "none, gzip, snappy, lz4 or zstd. Default: lz4.")
  private @Nullable String compression;

  @Option(
      names = "--cleanup-policy",
      paramLabel = "POLICY",
      completionCandidates = Names.CleanupPolicies.class,
      description =
          "delete; compact: the last value of each key stays; or compact,delete. Default: delete.")
  private @Nullable String cleanupPolicy;

  @Option(
      names = "--max-record-bytes",
      paramLabel = "BYTES",
      description = "At most 3 MiB. Default: 1 MiB.")
  private @Nullable Integer maxRecordBytes;

  @Option(
      names = "--timestamp-type",
      paramLabel = "TYPE",
      completionCandidates = Names.TimestampTypes.class,
      description =
          "create_time: events keep their own time; log_append_time: they get the server's."
              + " Default: create_time.")
  private @Nullable String timestampType;

  @Mixin private ClusterOption cluster;

  /** A command that reads from and writes to that console. */
  public TopicCreate(Console console) {
    super(console);
  }

  @Override
  protected int run(OttlaAdmin admin) {
    TopicDescription topic =
        admin.createTopic(
            new NewTopic(
                name,
                cluster.name(),
                partitions,
                retentionHours,
                retentionBytes,
                segmentBytes,
                compression,
                cleanupPolicy,
                maxRecordBytes,
                timestampType));
    if (json()) {
      console().line(topic.json());
    } else {
      TopicTables.list(console(), List.of(topic));
    }
    return ExitCode.OK;
  }
}
