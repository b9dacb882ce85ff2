package io.ottla.cli;

import io.ottla.cli.backup.BackupCommand;
import io.ottla.cli.backup.BackupVerify;
import io.ottla.cli.backup.RestoreCommand;
import io.ottla.cli.cluster.BrokerCommands;
import io.ottla.cli.cluster.ClusterCommands;
import io.ottla.cli.consume.ConsumeCommand;
import io.ottla.cli.group.GroupCommands;
import io.ottla.cli.node.NodeCommands;
import io.ottla.cli.offset.OffsetCommands;
import io.ottla.cli.produce.ProduceCommand;
import io.ottla.cli.queue.QueueCommands;
import io.ottla.cli.queue.WebhookListen;
import io.ottla.cli.queue.WorkCommand;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ErrorLines;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.token.CertsCommand;
import io.ottla.cli.token.TokenCommands;
import io.ottla.cli.topic.TopicCommands;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * All commands, by noun and verb. No lambda is used here: the start-up cache keeps none for a class
 * that knows picocli's. The first one would take a tenth of a command's time.
 */
final class CommandTree {
  private static final List<String> NAMES =
      List.of(
          "cluster",
          "topic",
          "produce",
          "consume",
          "offset",
          "group",
          "queue",
          "work",
          "webhook",
          "broker",
          "node",
          "token",
          "certs",
          "backup",
          "restore",
          "status",
          "completion");

  private CommandTree() {}

  /**
   * Returns the commands on that console. If the first argument is one of them, the others are left
   * out. To look at all commands would take half of a command's time.
   */
  static CommandLine build(Console console, String first) {
    CommandLine root = new CommandLine(new OttlaCommand());
    if (first.equals("--help") || first.equals("-h")) {
      Programs.addTo(root);
    }
    for (String name : NAMES.contains(first) ? List.of(first) : NAMES) {
      root.addSubcommand(name, command(name, console));
    }
    if (first.equals("work")) {
      root.setExpandAtFiles(false); // the command may be curl -d @file
    }
    ErrorLines errors = new ErrorLines(console);
    root.setExecutionExceptionHandler(errors);
    root.setParameterExceptionHandler(errors);
    describeExitCodes(root);
    return root;
  }

  private static CommandLine command(String name, Console c) {
    return switch (name) {
      case "cluster" -> noun("Makes, shows, changes and deletes clusters.", ClusterCommands.on(c));
      case "topic" -> noun("Makes, shows, changes and deletes topics.", TopicCommands.on(c));
      case "produce" -> new CommandLine(new ProduceCommand(c));
      case "consume" -> new CommandLine(new ConsumeCommand(c));
      case "offset" -> noun("Shows and changes how far groups are.", OffsetCommands.on(c));
      case "group" -> noun("Shows and deletes consumer groups.", GroupCommands.on(c));
      case "queue" -> noun("Makes, shows, changes and deletes queues.", QueueCommands.on(c));
      case "work" -> new CommandLine(new WorkCommand(c));
      case "webhook" -> noun("Helps to try webhooks.", List.of(new WebhookListen(c)));
      case "broker" -> noun("Stops and starts brokers.", BrokerCommands.on(c));
      case "node" -> noun("Shows the nodes, and replaces lost ones.", NodeCommands.on(c));
      case "token" -> noun("Makes, shows and revokes tokens.", TokenCommands.on(c));
      case "certs" -> new CommandLine(new CertsCommand(c));
      case "backup" -> new CommandLine(new BackupCommand(c)).addSubcommand(new BackupVerify(c));
      case "restore" -> new CommandLine(new RestoreCommand(c));
      case "status" -> new CommandLine(new StatusCommand(c));
      case "completion" -> new CommandLine(new CompletionCommand(c));
      default -> throw new IllegalStateException(name);
    };
  }

  private static CommandLine noun(String description, List<Object> verbs) {
    CommandSpec spec = CommandSpec.create().mixinStandardHelpOptions(true);
    spec.usageMessage().description(description);
    CommandLine noun = new CommandLine(spec);
    for (Object verb : verbs) {
      noun.addSubcommand(verb);
    }
    return noun;
  }

  private static void describeExitCodes(CommandLine command) {
    command.getCommandSpec().usageMessage().exitCodeListHeading("%nExit codes:%n");
    command.getCommandSpec().usageMessage().exitCodeList(ExitCode.descriptions());
    for (CommandLine subcommand : command.getSubcommands().values()) {
      describeExitCodes(subcommand);
    }
  }
}
