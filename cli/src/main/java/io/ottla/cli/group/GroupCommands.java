package io.ottla.cli.group;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.Names;
import io.ottla.cli.terminal.NamesOption;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.GroupDescription;
import io.ottla.client.admin.GroupListing;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.PartitionProgress;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The commands of {@code ./ottla group}, one class for each verb. */
public final class GroupCommands {
  private GroupCommands() {}

  /** Returns the commands, which read from and write to that console. */
  public static List<Object> on(Console console) {
    return List.of(new GroupList(console), new GroupDescribe(console), new GroupDelete(console));
  }

  @Command(name = "list", description = "Lists the consumer groups of a cluster, or of all.")
  static final class GroupList extends AdminCommand {
    @Mixin private NamesOption names;

    @Mixin private ClusterOption cluster;

    GroupList(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      List<GroupListing> groups = admin.listGroups(cluster.name());
      if (json()) {
        console().line(document("groups", groups, GroupListing::json));
        return ExitCode.OK;
      }
      if (names.areWanted()) {
        groups.forEach(group -> console().line(group.group()));
        return ExitCode.OK;
      }
      Table table = new Table("GROUP", "CLUSTER", "STATE", "MEMBERS", "GENERATION");
      for (GroupListing group : groups) {
        table.row(
            group.group(), group.cluster(), group.state(), group.members(), group.generation());
      }
      table.print(console());
      return ExitCode.OK;
    }
  }

  @Command(name = "describe", description = "Shows a group's members and how far they are.")
  static final class GroupDescribe extends AdminCommand {
    @Parameters(
        paramLabel = "GROUP",
        completionCandidates = Names.Groups.class,
        description = "The group's name.")
    private String name;

    @Mixin private ClusterOption cluster;

    GroupDescribe(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      GroupDescription group = admin.describeGroup(cluster.name(), name);
      if (json()) {
        console().line(group.json());
        return ExitCode.OK;
      }
      new Table("GROUP", "CLUSTER", "STATE", "GENERATION", "LAG", "COMMITS IN")
          .row(
              group.group(),
              group.cluster(),
              group.state(),
              group.generation(),
              group.lag(),
              group.offsetsTopic() + "-" + group.offsetsPartition())
          .print(console());
      if (!group.members().isEmpty()) {
        console().line("");
        members(group).print(console());
      }
      if (!group.partitions().isEmpty()) {
        console().line("");
        partitions(group).print(console());
      }
      return ExitCode.OK;
    }

    private static Table members(GroupDescription group) {
      Table table = new Table("CONSUMER", "ACTIVE", "PARTITIONS");
      for (GroupDescription.Member member : group.members()) {
        table.row(
            member.consumerId(),
            member.active() ? "yes" : "no",
            member.assignment().stream().map(String::valueOf).collect(Collectors.joining(" ")));
      }
      return table;
    }

    private static Table partitions(GroupDescription group) {
      Table table =
          new Table("TOPIC", "PARTITION", "CONSUMER", "POSITION", "COMMITTED", "END", "LAG");
      for (PartitionProgress one : group.partitions()) {
        table.row(
            one.topic(),
            one.partition(),
            one.owner(),
            one.position(),
            one.committed(),
            one.endOffset(),
            one.lag());
      }
      return table;
    }
  }

  @Command(name = "delete", description = "Deletes a group that nobody uses, and its commits.")
  static final class GroupDelete extends AdminCommand {
    @Parameters(
        paramLabel = "GROUP",
        completionCandidates = Names.Groups.class,
        description = "The group's name.")
    private String name;

    @Mixin private ClusterOption cluster;

    @Mixin private Confirmation yes;

    GroupDelete(Console console) {
      super(console);
    }

    @Override
    protected int run(OttlaAdmin admin) {
      confirm(yes, () -> "delete the group " + name + " and its commits?");
      admin.deleteGroup(cluster.name(), name);
      return done("deleted the group " + name);
    }
  }
}
