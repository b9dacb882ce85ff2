package io.ottla.cli.offset;

import io.ottla.cli.consume.TimeLookup;
import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.PlanReview;
import io.ottla.cli.terminal.Table;
import io.ottla.cli.terminal.TimestampConverter;
import io.ottla.client.TopicPartition;
import io.ottla.client.admin.CommittedOffsets;
import io.ottla.client.admin.GroupOffsets;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.PartitionDescription;
import io.ottla.client.admin.PartitionProgress;
import io.ottla.client.admin.TopicDescription;
import io.ottla.client.consumer.OttlaReader;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The subcommands of {@code ./ottla offset}. */
@Command(
    name = "offset",
    description = "Shows and changes the committed offsets of consumer groups.",
    mixinStandardHelpOptions = true,
    subcommands = {
      OffsetCommands.OffsetShow.class,
      OffsetCommands.OffsetCommit.class,
      OffsetCommands.OffsetReset.class,
      OffsetCommands.OffsetDelete.class
    })
public final class OffsetCommands {
  private OffsetCommands() {}

  /** Base class of the subcommands that change a group's offsets in one topic. */
  abstract static class OffsetSubcommand extends AdminCommand {
    @Option(
        names = {"-g", "--group"},
        paramLabel = "GROUP",
        completionCandidates = Completions.Groups.class,
        required = true,
        description = "Group name.")
    String group;

    @Option(
        names = {"-t", "--topic"},
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        required = true,
        description = "Topic name.")
    String topic;

    @Mixin ClusterOption cluster;
  }

  @Command(
      name = "show",
      description = {"Shows the offsets and lag of a group or a consumer.", "Stability: stable."})
  static final class OffsetShow extends AdminCommand {
    @Option(
        names = {"-g", "--group"},
        paramLabel = "GROUP",
        completionCandidates = Completions.Groups.class,
        description = "Group name. Requires --topic.")
    private @Nullable String group;

    @Option(
        names = {"-t", "--topic"},
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "Topic name. Requires --group.")
    private @Nullable String topic;

    @Option(
        names = "--consumer",
        paramLabel = "ID",
        description = "Consumer id, as an alternative to --group and --topic.")
    private @Nullable Long consumerId;

    @Mixin private ClusterOption cluster;

    @Override
    protected void run(OttlaAdmin admin) {
      GroupOffsets offsets = fetchOffsets(admin);
      Table table = new Table("TOPIC", "PARTITION", "POSITION", "COMMITTED", "END", "LAG");
      for (PartitionProgress progress : offsets.partitions()) {
        table.addRow(
            progress.topic(),
            progress.partition(),
            progress.position(),
            progress.committed(),
            progress.endOffset(),
            progress.lag());
      }
      print(offsets.json(), table);
    }

    private GroupOffsets fetchOffsets(OttlaAdmin admin) {
      if (group != null && topic != null && consumerId == null) {
        return admin.groupOffsets(cluster.name(), group, topic);
      }
      if (consumerId != null && group == null && topic == null) {
        return admin.consumerOffsets(consumerId);
      }
      throw CommandFailure.usage("specify either --group and --topic, or --consumer");
    }
  }

  @Command(
      name = "commit",
      description = {
        "Commits a consumer's current positions, or explicit offsets for its assigned"
            + " partitions.",
        "Stability: stable."
      })
  static final class OffsetCommit extends AdminCommand {
    @Option(names = "--consumer", paramLabel = "ID", required = true, description = "Consumer id.")
    private long consumerId;

    @Option(
        names = {"-t", "--topic"},
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "Topic to which --offset applies.")
    private @Nullable String topic;

    @Option(
        names = "--offset",
        paramLabel = "PARTITION:OFFSET",
        converter = PartitionOffset.OffsetConverter.class,
        description = "Offset of the next event to read in a partition; may be repeated.")
    private List<PartitionOffset> offsets = List.of();

    @Override
    protected void run(OttlaAdmin admin) {
      if ((topic == null) != offsets.isEmpty()) {
        throw CommandFailure.usage("--topic and --offset must be used together");
      }
      CommittedOffsets committed =
          topic == null
              ? admin.commitOffsets(consumerId)
              : admin.commitOffsets(consumerId, explicitOffsets(topic));
      Table table = new Table("TOPIC", "PARTITION", "COMMITTED");
      committed
          .offsets()
          .forEach((partition, offset) ->
              table.addRow(partition.topic(), partition.partition(), offset));
      print(committed.json(), table);
    }

    private Map<TopicPartition, Long> explicitOffsets(String topicName) {
      Map<TopicPartition, Long> result = new LinkedHashMap<>();
      offsets.forEach(
          entry -> result.put(new TopicPartition(topicName, entry.partition()), entry.offset()));
      return result;
    }
  }

  /**
   * The {@code ./ottla offset reset} command. It is a dry run unless {@code --execute} is given.
   */
  @Command(
      name = "reset",
      description = {
        "Resets the committed offsets of an inactive group.",
        "Without --execute, only shows what would change.",
        "Stability: stable."
      })
  static final class OffsetReset extends OffsetSubcommand {
    @ArgGroup(multiplicity = "1")
    private Target target;

    @Option(names = "--execute", description = "Apply the reset.")
    private boolean execute;

    @Mixin private PlanOptions planOptions;

    /** Converts {@code --to} to the server's format: a named position or epoch milliseconds. */
    static final class PositionConverter implements ITypeConverter<String>, Iterable<String> {
      private static final List<String> NAMED_POSITIONS = List.of("earliest", "latest");

      @Override
      public String convert(String text) {
        return NAMED_POSITIONS.contains(text)
            ? text
            : Long.toString(TimestampConverter.parseMillis(text));
      }

      @Override
      public Iterator<String> iterator() {
        return NAMED_POSITIONS.iterator();
      }
    }

    /** The target of the reset: either a position or explicit offsets. */
    static final class Target {
      @Option(
          names = "--to",
          paramLabel = "PLACE",
          converter = PositionConverter.class,
          completionCandidates = PositionConverter.class,
          description =
              "Reset to earliest, latest, or a time such as 2026-01-31 or 2026-01-31T12:00Z.")
      private @Nullable String position;

      @Option(
          names = "--to-offset",
          paramLabel = "PARTITION:OFFSET",
          converter = PartitionOffset.OffsetConverter.class,
          description = "Offset of the next event to read in a partition; may be repeated.")
      private List<PartitionOffset> offsets = List.of();
    }

    @Override
    protected void run(OttlaAdmin admin) {
      TopicDescription description = admin.describeTopic(cluster.name(), topic);
      Map<Integer, Long> oldOffsets =
          ResetPlan.committedOffsets(() -> admin.groupOffsets(cluster.name(), group, topic));
      ResetPlan plan =
          ResetPlan.of(description, group, oldOffsets, resolveTargetOffsets(description));
      if (!execute && !planOptions.isDryRun()) {
        print(plan.json(), plan.table());
        console().flush(); // so that the message comes after the table
        console().printMessage("dry run: add --execute to apply the reset");
        return;
      }
      reviewNextRequest(PlanReview.always(planOptions));
      Map<Integer, Long> targetOffsets = new TreeMap<>();
      plan.changes().forEach(change -> targetOffsets.put(change.partition(), change.to()));
      CommittedOffsets committed =
          target.position == null
              ? admin.resetOffsets(cluster.name(), group, topic, targetOffsets)
              : admin.resetOffsets(cluster.name(), group, topic, target.position);
      Map<Integer, Long> newOffsets = new TreeMap<>();
      committed
          .offsets()
          .forEach((partition, offset) -> newOffsets.put(partition.partition(), offset));
      print(committed.json(), ResetPlan.of(description, group, oldOffsets, newOffsets).table());
    }

    private Map<Integer, Long> resolveTargetOffsets(TopicDescription description) {
      Map<Integer, Long> targetOffsets = new TreeMap<>();
      if (target.position == null) {
        target.offsets.forEach(entry -> targetOffsets.put(entry.partition(), entry.offset()));
        return targetOffsets;
      }
      switch (target.position) {
        case "earliest" ->
            description
                .partitionDetails()
                .forEach(p -> targetOffsets.put(p.partition(), p.startOffset()));
        case "latest" ->
            description
                .partitionDetails()
                .forEach(p -> targetOffsets.put(p.partition(), p.lastStableOffset()));
        default -> {
          long timestampMs = Long.parseLong(target.position);
          try (OttlaReader reader = new OttlaReader(server(), Duration.ZERO)) {
            TimeLookup timeLookup =
                new TimeLookup(reader, description.cluster(), description.name());
            for (PartitionDescription partition : description.partitionDetails()) {
              targetOffsets.put(
                  partition.partition(), timeLookup.offsetAt(partition.partition(), timestampMs));
            }
          }
        }
      }
      return targetOffsets;
    }
  }

  @Command(
      name = "delete",
      description = {
        "Deletes a group's committed offsets in a topic that it no longer reads.",
        "Stability: stable."
      })
  static final class OffsetDelete extends OffsetSubcommand {
    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(OttlaAdmin admin) {
      String offsets = "the offsets of group " + group + " in topic " + topic;
      reviewNextRequest(PlanReview.always(planOptions));
      admin.deleteOffsets(cluster.name(), group, topic);
      report("deleted " + offsets);
    }
  }
}
