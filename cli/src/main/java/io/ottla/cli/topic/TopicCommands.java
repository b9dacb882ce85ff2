package io.ottla.cli.topic;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.NamesOption;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.RemainingEvents;
import io.ottla.client.admin.Settings;
import io.ottla.client.admin.TopicDescription;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla topic}. */
@Command(
    name = "topic",
    description = "Manages topics.",
    mixinStandardHelpOptions = true,
    subcommands = {
      TopicCommands.TopicCreate.class,
      TopicCommands.TopicList.class,
      TopicCommands.TopicDescribe.class,
      TopicCommands.TopicAlter.class,
      TopicCommands.TopicDelete.class,
      TopicCommands.TopicDeleteEvents.class
    })
public final class TopicCommands {
  private TopicCommands() {}

  @Command(name = "create", description = "Creates a topic and waits until it is writable.")
  static final class TopicCreate extends AdminCommand {
    @Parameters(paramLabel = "TOPIC", description = "Topic name.")
    private String name;

    @Option(
        names = "--partitions",
        paramLabel = "N",
        description = "Number of partitions, 1 to 1000. Default: the cluster's setting.")
    private @Nullable Integer partitions;

    @Option(
        names = "--retention-hours",
        paramLabel = "HOURS",
        description = "Retention time; -1 for unlimited. Default: the cluster's setting.")
    private @Nullable Double retentionHours;

    @Option(
        names = "--retention-bytes",
        paramLabel = "BYTES",
        description = "Retention size per partition; -1 for unlimited. Default: -1.")
    private @Nullable Long retentionBytes;

    @Option(
        names = "--segment-bytes",
        paramLabel = "BYTES",
        description = "Size at which a log segment is rolled. Default: 128 MiB.")
    private @Nullable Long segmentBytes;

    @Option(
        names = "--compression",
        paramLabel = "CODEC",
        completionCandidates = Completions.Codecs.class,
        description = "Compression codec: none, gzip, snappy, lz4 or zstd. Default: gzip.")
    private @Nullable String compression;

    @Option(
        names = "--cleanup-policy",
        paramLabel = "POLICY",
        completionCandidates = Completions.CleanupPolicies.class,
        description =
            "Cleanup policy: delete, compact (keep the latest value of each key),"
                + " compact,delete or none. Default: delete.")
    private @Nullable String cleanupPolicy;

    @Option(
        names = "--max-record-bytes",
        paramLabel = "BYTES",
        description = "Maximum event size, up to 3 MiB. Default: 1 MiB.")
    private @Nullable Integer maxRecordBytes;

    @Option(
        names = "--timestamp-type",
        paramLabel = "TYPE",
        completionCandidates = Completions.TimestampTypes.class,
        description =
            "Timestamp type: create_time (set by the producer) or log_append_time (set by the"
                + " server). Default: create_time.")
    private @Nullable String timestampType;

    @Option(
        names = "--schema-validation",
        paramLabel = "MODE",
        description = "Validation against the subject TOPIC-value: off, framed or plain.")
    private @Nullable String schemaValidation;

    @Mixin private KafkaSettingOptions kafkaSettings;

    @Mixin private ClusterOption cluster;

    @Override
    protected void run(OttlaAdmin admin) {
      TopicDescription topic =
          admin.createTopic(
              cluster.name(),
              name,
              kafkaSettings
                  .addTo(Settings.NONE, List.of())
                  .with("partitions", partitions)
                  .with("retention_policies", retentionHours)
                  .with("retention_bytes", retentionBytes)
                  .with("segment_bytes", segmentBytes)
                  .with("compression", compression)
                  .with("cleanup_policy", cleanupPolicy)
                  .with("max_record_bytes", maxRecordBytes)
                  .with("timestamp_type", timestampType)
                  .with("schema_validation", schemaValidation));
      print(topic.json(), TopicTables.topics(List.of(topic)));
    }
  }

  @Command(name = "list", description = "Lists the topics of one or all clusters.")
  static final class TopicList extends AdminCommand {
    @Option(names = "--internal", description = "Include internal topics.")
    private boolean internal;

    @Mixin private NamesOption names;

    @Mixin private ClusterOption cluster;

    @Override
    protected void run(OttlaAdmin admin) {
      List<TopicDescription> topics =
          admin.listTopics(cluster.name()).stream()
              .filter(topic -> internal || !topic.internal())
              .toList();
      if (names.isSet() && !json()) {
        topics.forEach(topic -> console().printLine(topic.name()));
      } else {
        print(jsonList("topics", topics, TopicDescription::json), TopicTables.topics(topics));
      }
    }
  }

  @Command(name = "describe", description = "Shows a topic and its partitions.")
  static final class TopicDescribe extends AdminCommand {
    @Parameters(
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "Topic name.")
    private String name;

    @Mixin private ClusterOption cluster;

    @Override
    protected void run(OttlaAdmin admin) {
      TopicDescription topic = admin.describeTopic(cluster.name(), name);
      print(topic.json(), () -> TopicTables.printDetails(console(), topic));
    }
  }

  @Command(
      name = "alter",
      description = "Changes a topic's settings. Omitted settings keep their values.")
  static final class TopicAlter extends AdminCommand {
    @Parameters(
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "Topic name.")
    private String name;

    @Option(
        names = "--partitions",
        paramLabel = "N",
        description = "New number of partitions. It can only be increased.")
    private @Nullable Integer partitions;

    @Option(
        names = "--retention-hours",
        paramLabel = "HOURS",
        description = "Retention time; -1 for unlimited.")
    private @Nullable Double retentionHours;

    @Option(
        names = "--retention-bytes",
        paramLabel = "BYTES",
        description = "Retention size per partition; -1 for unlimited.")
    private @Nullable Long retentionBytes;

    @Option(
        names = "--segment-bytes",
        paramLabel = "BYTES",
        description = "Size at which a log segment is rolled.")
    private @Nullable Long segmentBytes;

    @Option(
        names = "--compression",
        paramLabel = "CODEC",
        completionCandidates = Completions.Codecs.class,
        description = "Compression codec for new events: none, gzip, snappy, lz4 or zstd.")
    private @Nullable String compression;

    @Option(
        names = "--cleanup-policy",
        paramLabel = "POLICY",
        completionCandidates = Completions.CleanupPolicies.class,
        description = "Cleanup policy: delete, compact, compact,delete or none.")
    private @Nullable String cleanupPolicy;

    @Option(
        names = "--max-record-bytes",
        paramLabel = "BYTES",
        description = "Maximum size of new events.")
    private @Nullable Integer maxRecordBytes;

    @Option(
        names = "--timestamp-type",
        paramLabel = "TYPE",
        completionCandidates = Completions.TimestampTypes.class,
        description = "Timestamp type for new events: create_time or log_append_time.")
    private @Nullable String timestampType;

    @Option(
        names = "--schema-validation",
        paramLabel = "MODE",
        description = "Validation against the subject TOPIC-value: off, framed or plain.")
    private @Nullable String schemaValidation;

    @Mixin private KafkaSettingOptions kafkaSettings;

    @Option(
        names = "--delete-config",
        paramLabel = "NAME",
        description = "Resets a Kafka topic setting to its default. Repeatable.")
    private List<String> deletedConfigs = new ArrayList<>();

    @Mixin private ClusterOption cluster;

    @Override
    protected void run(OttlaAdmin admin) {
      Settings changes =
          kafkaSettings
              .addTo(Settings.NONE, deletedConfigs)
              .with("partitions", partitions)
              .with("retention_policies", retentionHours)
              .with("retention_bytes", retentionBytes)
              .with("segment_bytes", segmentBytes)
              .with("compression", compression)
              .with("cleanup_policy", cleanupPolicy)
              .with("max_record_bytes", maxRecordBytes)
              .with("timestamp_type", timestampType)
              .with("schema_validation", schemaValidation);
      if (changes.isEmpty()) {
        throw CommandFailure.usage("specify at least one setting to change for topic " + name);
      }
      TopicDescription topic = admin.alterTopic(cluster.name(), name, changes);
      print(topic.json(), TopicTables.topics(List.of(topic)));
    }
  }

  @Command(name = "delete", description = "Deletes a topic and its events.")
  static final class TopicDelete extends AdminCommand {
    @Parameters(
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "Topic name.")
    private String name;

    @Mixin private ClusterOption cluster;

    @Mixin private Confirmation confirmation;

    @Override
    protected void run(OttlaAdmin admin) {
      confirm(confirmation, () -> "delete topic " + name + " and all its events?");
      admin.deleteTopic(cluster.name(), name);
      report("deleted topic " + name);
    }
  }

  @Command(
      name = "delete-events",
      description = "Deletes all existing events of a topic, or the oldest events of a partition.")
  static final class TopicDeleteEvents extends AdminCommand {
    @Parameters(
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "Topic name.")
    private String name;

    @Option(
        names = "--partition",
        paramLabel = "N",
        description = "Delete from this partition only.")
    private @Nullable Integer partition;

    @Option(
        names = "--before",
        paramLabel = "OFFSET",
        description = "Delete only events before this offset. Requires --partition.")
    private @Nullable Long beforeOffset;

    @Mixin private ClusterOption cluster;

    @Mixin private Confirmation confirmation;

    @Override
    protected void run(OttlaAdmin admin) {
      if (beforeOffset != null && partition == null) {
        throw CommandFailure.usage(
            "--before requires --partition, because offsets are per partition");
      }
      confirm(confirmation, () -> "permanently delete " + describeDeletion() + "?");
      RemainingEvents remaining = admin.deleteEvents(cluster.name(), name, partition, beforeOffset);
      Table table = new Table("PARTITION", "START", "END");
      for (RemainingEvents.Partition range : remaining.partitions()) {
        table.addRow(range.partition(), range.startOffset(), range.endOffset());
      }
      print(remaining.json(), table);
    }

    private String describeDeletion() {
      String scope = partition == null ? name : "partition " + partition + " of " + name;
      return (beforeOffset == null ? "all events" : "the events before offset " + beforeOffset)
          + " of "
          + scope;
    }
  }
}
