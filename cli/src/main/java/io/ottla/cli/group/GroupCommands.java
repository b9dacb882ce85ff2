package io.ottla.cli.group;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.NamesOption;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.PlanReview;
import io.ottla.cli.terminal.Table;
import io.ottla.client.TopicPartition;
import io.ottla.client.admin.CommittedOffsets;
import io.ottla.client.admin.GroupDescription;
import io.ottla.client.admin.GroupListing;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.PartitionProgress;
import io.ottla.platform.text.Shell;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla group}. */
@Command(
    name = "group",
    description = "Describes, unblocks and deletes consumer groups.",
    mixinStandardHelpOptions = true,
    subcommands = {
      GroupCommands.GroupList.class,
      GroupCommands.GroupDescribe.class,
      GroupCommands.GroupSkip.class,
      GroupCommands.GroupDelete.class
    })
public final class GroupCommands {
  private GroupCommands() {}

  /** Base class of the subcommands that operate on one group. */
  abstract static class GroupSubcommand extends AdminCommand {
    @Parameters(
        paramLabel = "GROUP",
        completionCandidates = Completions.Groups.class,
        description = "Group name.")
    String name;

    @Mixin ClusterOption cluster;
  }

  @Command(
      name = "list",
      description = {"Lists the consumer groups of one or all clusters.", "Stability: stable."})
  static final class GroupList extends AdminCommand {
    @Mixin private NamesOption names;

    @Mixin private ClusterOption cluster;

    @Override
    protected void run(OttlaAdmin admin) {
      List<GroupListing> groups = admin.listGroups(cluster.name());
      Table table = new Table("GROUP", "CLUSTER", "STATE", "MEMBERS", "GENERATION", "LAG");
      for (GroupListing group : groups) {
        table.addRow(
            group.group(),
            group.cluster(),
            group.state(),
            group.activeMembers(),
            group.generation(),
            group.lag());
      }
      if (names.isSet(json())) {
        groups.forEach(group -> console().printLine(group.group()));
      } else {
        print(jsonList("groups", groups, GroupListing::json), table);
      }
    }
  }

  @Command(
      name = "describe",
      description = {
        "Shows a group's members, offsets and lag, and where it is blocked.",
        "Stability: stable."
      })
  static final class GroupDescribe extends GroupSubcommand {
    @Override
    protected void run(OttlaAdmin admin) {
      GroupDescription group = admin.describeGroup(cluster.name(), name);
      print(group.json(), () -> printTables(group));
    }

    private void printTables(GroupDescription group) {
      new Table("GROUP", "CLUSTER", "STATE", "GENERATION", "LAG", "OFFSETS PARTITION")
          .addRow(
              group.group(),
              group.cluster(),
              group.state(),
              group.generation(),
              group.lag(),
              group.offsetsTopic() + "-" + group.offsetsPartition())
          .print(console());
      memberTable(group).printSection(console());
      partitionTable(group).printSection(console());
      group.partitions().forEach(progress -> printFailure(group, progress));
    }

    private void printFailure(GroupDescription group, PartitionProgress progress) {
      PartitionProgress.Failure failure = progress.failure();
      if (failure == null) {
        return;
      }
      console().printLine("");
      console()
          .printLine(
              "Blocked at "
                  + position(progress.topic(), progress.partition(), failure.offset())
                  + ".");
      new Table("FAILURES", "FIRST", "LAST", "ERROR")
          .addRow(failure.count(), failure.firstAt(), failure.lastAt(), failure.error())
          .print(console());
      if (continuesAt(progress, failure.offset())) {
        console().printLine("Fix the consumer, or skip the event:");
        console().printLine("  $ " + commandLine(skipCommand(group, progress, failure.offset())));
      } else {
        console()
            .printLine(
                "Fix the consumer. To skip only this event, first let it commit the earlier ones.");
      }
    }

    /** Uses the lag, because the events at the committed offset may have been deleted. */
    private static boolean continuesAt(PartitionProgress progress, long offset) {
      Long stableOffset = progress.lastStableOffset();
      Long lag = progress.lag();
      return stableOffset != null && lag != null && stableOffset - lag == offset;
    }

    /** The group's name is chosen by a client, so it is quoted for a POSIX shell. */
    private static String skipCommand(
        GroupDescription group, PartitionProgress progress, long offset) {
      return "group skip --cluster=%s --topic=%s --partition=%s --offset=%s -- %s"
          .formatted(
              group.cluster(),
              progress.topic(),
              progress.partition(),
              offset,
              Shell.quote(group.group()));
    }

    private static Table memberTable(GroupDescription group) {
      Table table = new Table("CONSUMER", "ACTIVE", "PARTITIONS");
      for (GroupDescription.Member member : group.members()) {
        table.addRow(
            member.consumerId() == null ? member.memberId() : member.consumerId(),
            member.active() ? "yes" : "no",
            member.assignment().stream().map(String::valueOf).collect(Collectors.joining(" ")));
      }
      return table;
    }

    private static Table partitionTable(GroupDescription group) {
      Table table =
          new Table("TOPIC", "PARTITION", "CONSUMER", "POSITION", "COMMITTED", "END", "LAG");
      for (PartitionProgress progress : group.partitions()) {
        table.addRow(
            progress.topic(),
            progress.partition(),
            progress.consumerId(),
            progress.position(),
            progress.committed(),
            progress.endOffset(),
            progress.lag());
      }
      return table;
    }
  }

  @Command(
      name = "skip",
      description = {
        "Skips the event at which a group is blocked. Its consumers may keep running.",
        "Only an event that 'ottla group describe' shows as failed can be skipped.",
        "Stability: experimental."
      })
  static final class GroupSkip extends GroupSubcommand {
    @Option(
        names = {"-t", "--topic"},
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        required = true,
        description = "Topic of the event.")
    private String topic;

    @Option(
        names = "--partition",
        paramLabel = "N",
        required = true,
        description = "Partition of the event.")
    private int partition;

    @Option(
        names = "--offset",
        paramLabel = "N",
        required = true,
        description = "Offset of the event.")
    private long offset;

    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(OttlaAdmin admin) {
      String event = position(topic, partition, offset) + " for group " + name;
      reviewNextRequest(PlanReview.always(planOptions));
      CommittedOffsets committed =
          admin.skipEvent(cluster.name(), name, new TopicPartition(topic, partition), offset);
      report("skipped " + event, committed.json());
    }
  }

  private static String position(String topic, int partition, long offset) {
    return "offset %s of partition %s of topic %s".formatted(offset, partition, topic);
  }

  @Command(
      name = "delete",
      description = {"Deletes an inactive group and its committed offsets.", "Stability: stable."})
  static final class GroupDelete extends GroupSubcommand {
    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(OttlaAdmin admin) {
      reviewNextRequest(PlanReview.always(planOptions));
      admin.deleteGroup(cluster.name(), name);
      report("deleted group " + name);
    }
  }
}
