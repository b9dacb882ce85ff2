package io.ottla.cli.cluster;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.Sizes;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.DiskList;
import io.ottla.client.admin.OttlaAdmin;
import picocli.CommandLine.Command;

/** The subcommands of {@code ./ottla disk}. */
@Command(
    name = "disk",
    description = "Shows what takes the disk space.",
    mixinStandardHelpOptions = true,
    subcommands = DiskCommands.ListDisks.class)
public final class DiskCommands {
  private DiskCommands() {}

  @Command(
      name = "list",
      description = {
        "Lists the data directories with their free space and largest topics.",
        "Stability: experimental."
      })
  static final class ListDisks extends AdminCommand {
    @Override
    protected void run(OttlaAdmin admin) {
      DiskList list = admin.describeDisks();
      print(list.json(), () -> printTables(list));
    }

    private void printTables(DiskList list) {
      Table disks =
          new Table(
              "NODE", "DIRECTORY", "FREE", "RESERVE", "EVENTS", "JOURNALS", "CHECKPOINTS", "OTHER");
      Table topics = new Table("NODE", "DIRECTORY", "TOPIC", "CLUSTER", "ON DISK");
      for (DiskList.Usage disk : list.disks()) {
        disks.addRow(
            disk.node(),
            disk.directory(),
            Sizes.format(disk.freeBytes()),
            Sizes.format(disk.reserveBytes()),
            Sizes.format(disk.eventBytes()),
            Sizes.format(disk.journalBytes()),
            Sizes.format(disk.checkpointBytes()),
            Sizes.format(disk.otherBytes()));
        for (DiskList.TopicUsage topic : disk.largestTopics()) {
          topics.addRow(
              disk.node(),
              disk.directory(),
              topic.name(),
              topic.cluster(),
              Sizes.format(topic.sizeBytes()));
        }
      }
      disks.print(console());
      topics.printSection(console());
      if (list.disks().stream().anyMatch(disk -> disk.freeBytes() / 2 < disk.reserveBytes())) {
        console().printLine("");
        console()
            .printLine("To free space, run: " + commandLine("topic delete-events TOPIC --all"));
      }
      for (int node : list.unavailableNodes()) {
        console().printLine("the directories of node " + node + " could not all be measured");
      }
    }
  }
}
