package io.ottla.cli;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Renders the command list of {@code ./ottla help}, with a heading for each task. Stateless. */
final class CommandsByTask implements IHelpSectionRenderer {
  private record Task(String heading, List<String> commands) {}

  private static final List<Task> TASKS =
      List.of(
          new Task("Get started", List.of("serve", "demo", "status")),
          new Task(
              "Publish and read",
              List.of("cluster", "topic", "produce", "consume", "group", "offset", "dump")),
          new Task(
              "Run jobs and webhooks",
              List.of("queue", "work", "job", "schedule", "webhook", "incoming-webhook")),
          new Task("Define schemas and resources", List.of("schema", "apply", "export")),
          new Task(
              "Run in production",
              List.of("config", "token", "backup", "restore", "broker", "node", "completion")),
          new Task(
              "Advanced",
              List.of(
                  "transaction",
                  "disk",
                  "limits",
                  "producer",
                  "certs",
                  "feature",
                  "recover",
                  "bench",
                  "torture")));

  private CommandsByTask() {}

  /** Replaces the flat command list in the help of the root command. */
  static void install(CommandLine root) {
    root.getCommandSpec().usageMessage().commandListHeading("");
    root.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, new CommandsByTask());
  }

  @Override
  public String render(Help help) {
    StringBuilder text = new StringBuilder();
    for (Task task : TASKS) {
      Map<String, Help> commands = new LinkedHashMap<>();
      for (String name : task.commands()) {
        Help command = help.subcommands().get(name);
        if (command != null) { // packages do not include every tool
          commands.put(name, command);
        }
      }
      text.append(help.createHeading("%n%s:%n", task.heading())).append(help.commandList(commands));
    }
    return text.toString();
  }
}
