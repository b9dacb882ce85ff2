package io.ottla.cli;

import io.ottla.cli.backup.BackupCommands;
import io.ottla.cli.backup.RestoreCommand;
import io.ottla.cli.cluster.BrokerCommands;
import io.ottla.cli.cluster.ClusterCommands;
import io.ottla.cli.cluster.LimitCommands;
import io.ottla.cli.consume.ConsumeCommand;
import io.ottla.cli.group.GroupCommands;
import io.ottla.cli.manifest.ApplyCommand;
import io.ottla.cli.manifest.ExportCommand;
import io.ottla.cli.node.FeatureCommands;
import io.ottla.cli.node.NodeCommands;
import io.ottla.cli.offset.OffsetCommands;
import io.ottla.cli.produce.ProduceCommand;
import io.ottla.cli.queue.JobCommands;
import io.ottla.cli.queue.QueueCommands;
import io.ottla.cli.queue.WebhookCommands;
import io.ottla.cli.queue.WorkCommand;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ErrorReporter;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.token.CertsCommand;
import io.ottla.cli.token.TokenCommands;
import io.ottla.cli.topic.IncomingWebhookCommands;
import io.ottla.cli.topic.SchemaCommands;
import io.ottla.cli.topic.TopicCommands;
import io.ottla.cli.transaction.TransactionCommands;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Builds the picocli command hierarchy.
 *
 * <p>Avoid lambdas in this class. The JVM's startup cache does not archive them for classes that
 * reference picocli, and linking the first one would take a tenth of a command's run time.
 */
final class CommandTree {
  private static final List<String> COMMAND_NAMES =
      List.of(
          "cluster",
          "topic",
          "produce",
          "consume",
          "offset",
          "group",
          "transaction",
          "limits",
          "queue",
          "job",
          "work",
          "webhook",
          "incoming-webhook",
          "schema",
          "apply",
          "export",
          "broker",
          "node",
          "feature",
          "token",
          "certs",
          "backup",
          "restore",
          "status",
          "completion");

  private CommandTree() {}

  /**
   * Builds the root command. If the first argument names a command, only that command is
   * registered, because introspecting all of them would take half of the run time.
   */
  static CommandLine build(Console console, String firstArgument) {
    CommandLine root = new CommandLine(new OttlaCommand());
    boolean isRootHelp = firstArgument.equals("--help") || firstArgument.equals("-h");
    if (isRootHelp) {
      ExternalCommands.addTo(root);
    }
    for (String name :
        COMMAND_NAMES.contains(firstArgument) ? List.of(firstArgument) : COMMAND_NAMES) {
      CommandLine command = createCommand(name, console);
      if (isRootHelp && !command.getSubcommands().isEmpty()) {
        listSubcommandsInSummary(command);
      }
      root.addSubcommand(name, command);
    }
    if (firstArgument.equals("work")) {
      root.setExpandAtFiles(false); // the worker command may be "curl -d @file"
    }
    ErrorReporter errorReporter = new ErrorReporter(console);
    root.setExecutionExceptionHandler(errorReporter);
    root.setParameterExceptionHandler(errorReporter);
    describeExitCodes(root);
    return root;
  }

  private static CommandLine createCommand(String name, Console console) {
    return switch (name) {
      case "cluster" -> commandGroup("Manages clusters.", ClusterCommands.subcommands(console));
      case "topic" -> commandGroup("Manages topics.", TopicCommands.subcommands(console));
      case "produce" -> new CommandLine(new ProduceCommand(console));
      case "consume" -> new CommandLine(new ConsumeCommand(console));
      case "offset" ->
          commandGroup(
              "Shows and changes the committed offsets of consumer groups.",
              OffsetCommands.subcommands(console));
      case "group" ->
          commandGroup(
              "Describes and deletes consumer groups.", GroupCommands.subcommands(console));
      case "transaction" ->
          commandGroup(
              "Publishes events atomically, and manages Kafka transactions.",
              TransactionCommands.subcommands(console));
      case "limits" ->
          commandGroup(
              "Shows the usage of limits, and deletes idle producers.",
              LimitCommands.subcommands(console));
      case "queue" -> commandGroup("Manages job queues.", QueueCommands.subcommands(console));
      case "job" -> commandGroup("Finds and changes jobs.", JobCommands.subcommands(console));
      case "work" -> new CommandLine(new WorkCommand(console));
      case "webhook" ->
          commandGroup("Manages outgoing webhooks.", WebhookCommands.subcommands(console));
      case "incoming-webhook" ->
          commandGroup("Manages incoming webhooks.", IncomingWebhookCommands.subcommands(console));
      case "schema" -> commandGroup("Manages schemas.", SchemaCommands.subcommands(console));
      case "apply" -> new CommandLine(new ApplyCommand(console));
      case "export" -> new CommandLine(new ExportCommand(console));
      case "broker" ->
          commandGroup("Stops and starts brokers.", BrokerCommands.subcommands(console));
      case "node" ->
          commandGroup(
              "Lists, drains, removes and replaces nodes.", NodeCommands.subcommands(console));
      case "token" ->
          commandGroup("Creates, lists and revokes tokens.", TokenCommands.subcommands(console));
      case "feature" ->
          commandGroup("Shows and raises the feature level.", FeatureCommands.subcommands(console));
      case "certs" -> new CommandLine(new CertsCommand(console));
      case "backup" -> commandGroup("Manages backups.", BackupCommands.subcommands(console));
      case "restore" -> new CommandLine(new RestoreCommand(console));
      case "status" -> new CommandLine(new StatusCommand(console));
      case "completion" -> new CommandLine(new CompletionCommand(console));
      default -> throw new IllegalStateException(name);
    };
  }

  private static CommandLine commandGroup(String description, List<Object> subcommands) {
    CommandSpec spec = CommandSpec.create().mixinStandardHelpOptions(true);
    spec.usageMessage().description(description);
    CommandLine group = new CommandLine(spec);
    for (Object subcommand : subcommands) {
      group.addSubcommand(subcommand);
    }
    return group;
  }

  private static void listSubcommandsInSummary(CommandLine command) {
    var usage = command.getCommandSpec().usageMessage();
    String names = String.join(" | ", command.getSubcommands().keySet());
    usage.description(usage.description()[0] + "%n  " + names);
  }

  private static void describeExitCodes(CommandLine command) {
    command.getCommandSpec().usageMessage().exitCodeListHeading("%nExit codes:%n");
    command.getCommandSpec().usageMessage().exitCodeList(ExitCode.descriptions());
    for (CommandLine subcommand : command.getSubcommands().values()) {
      describeExitCodes(subcommand);
    }
  }
}
