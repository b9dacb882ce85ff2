package io.ottla.cli;

import io.ottla.cli.backup.BackupCommands;
import io.ottla.cli.backup.RestoreCommand;
import io.ottla.cli.cluster.BrokerCommands;
import io.ottla.cli.cluster.ClusterCommands;
import io.ottla.cli.cluster.DiskCommands;
import io.ottla.cli.cluster.LimitCommands;
import io.ottla.cli.cluster.ProducerCommands;
import io.ottla.cli.consume.ConsumeCommand;
import io.ottla.cli.dump.DumpCommand;
import io.ottla.cli.group.GroupCommands;
import io.ottla.cli.manifest.ApplyCommand;
import io.ottla.cli.manifest.ExportCommand;
import io.ottla.cli.node.FeatureCommands;
import io.ottla.cli.node.NodeCommands;
import io.ottla.cli.offset.OffsetCommands;
import io.ottla.cli.produce.ProduceCommand;
import io.ottla.cli.queue.IncomingWebhookCommands;
import io.ottla.cli.queue.JobCommands;
import io.ottla.cli.queue.QueueCommands;
import io.ottla.cli.queue.ScheduleCommands;
import io.ottla.cli.queue.WebhookCommands;
import io.ottla.cli.queue.WorkCommand;
import io.ottla.cli.schema.SchemaCommands;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ConsoleCommand;
import io.ottla.cli.terminal.ErrorReporter;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.token.CertsCommand;
import io.ottla.cli.token.TokenCommands;
import io.ottla.cli.topic.TopicCommands;
import io.ottla.cli.transaction.TransactionCommands;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Builds the picocli command hierarchy.
 *
 * <p>Avoid lambdas in this class. The JVM's startup cache does not archive them for classes that
 * reference picocli, and linking the first one would take a tenth of a command's run time.
 */
final class CommandTree {
  /** The top-level commands. {@link CommandsByTask} arranges them in the help. */
  private static final Map<String, Class<?>> COMMANDS = new LinkedHashMap<>();

  static {
    COMMANDS.put("cluster", ClusterCommands.class);
    COMMANDS.put("topic", TopicCommands.class);
    COMMANDS.put("produce", ProduceCommand.class);
    COMMANDS.put("consume", ConsumeCommand.class);
    COMMANDS.put("dump", DumpCommand.class);
    COMMANDS.put("offset", OffsetCommands.class);
    COMMANDS.put("group", GroupCommands.class);
    COMMANDS.put("transaction", TransactionCommands.class);
    COMMANDS.put("disk", DiskCommands.class);
    COMMANDS.put("limits", LimitCommands.class);
    COMMANDS.put("producer", ProducerCommands.class);
    COMMANDS.put("queue", QueueCommands.class);
    COMMANDS.put("job", JobCommands.class);
    COMMANDS.put("work", WorkCommand.class);
    COMMANDS.put("schedule", ScheduleCommands.class);
    COMMANDS.put("webhook", WebhookCommands.class);
    COMMANDS.put("incoming-webhook", IncomingWebhookCommands.class);
    COMMANDS.put("schema", SchemaCommands.class);
    COMMANDS.put("apply", ApplyCommand.class);
    COMMANDS.put("export", ExportCommand.class);
    COMMANDS.put("broker", BrokerCommands.class);
    COMMANDS.put("node", NodeCommands.class);
    COMMANDS.put("feature", FeatureCommands.class);
    COMMANDS.put("token", TokenCommands.class);
    COMMANDS.put("certs", CertsCommand.class);
    COMMANDS.put("backup", BackupCommands.class);
    COMMANDS.put("restore", RestoreCommand.class);
    COMMANDS.put("status", StatusCommand.class);
    COMMANDS.put("completion", CompletionCommand.class);
  }

  /** Creates the objects that picocli needs, and binds commands to the console. */
  private record Factory(Console console) implements CommandLine.IFactory {
    @Override
    public <T> T create(Class<T> type) throws Exception {
      T object = CommandLine.defaultFactory().create(type);
      if (object instanceof ConsoleCommand command) {
        command.bind(console);
      }
      return object;
    }
  }

  private CommandTree() {}

  /** Returns whether a word names a top-level command that has subcommands. */
  static boolean hasSubcommands(String name) {
    return COMMANDS.containsKey(name)
        && COMMANDS.get(name).getAnnotation(Command.class).subcommands().length > 0;
  }

  /**
   * Builds the root command. If the first argument names a command, only that command is
   * registered, because introspecting all of them would take half of the run time. So it is with
   * the second argument and a subcommand.
   */
  static CommandLine build(Console console, String... arguments) {
    String firstArgument = arguments.length > 0 ? arguments[0] : "";
    CommandLine root = new CommandLine(new OttlaCommand());
    boolean isRootHelp = firstArgument.equals("--help") || firstArgument.equals("-h");
    if (isRootHelp) {
      ExternalCommands.addTo(root);
      CommandsByTask.install(root);
    } else if (isUnknownCommand(firstArgument)) {
      ExternalCommands.addTo(root); // so that the error can suggest them
    }
    for (String name :
        COMMANDS.containsKey(firstArgument) ? Set.of(firstArgument) : COMMANDS.keySet()) {
      CommandLine command =
          command(
              console,
              name,
              name.equals(firstArgument) && arguments.length > 1 ? arguments[1] : "");
      if (isRootHelp && !command.getSubcommands().isEmpty()) {
        listSubcommandsInSummary(command);
      }
      root.addSubcommand(name, command);
    }
    // Only a webhook's headers need argument files. Elsewhere, a key may be "@alice".
    root.setExpandAtFiles(firstArgument.equals("webhook"));
    ErrorReporter errorReporter = new ErrorReporter(console);
    root.setExecutionExceptionHandler(errorReporter);
    root.setParameterExceptionHandler(errorReporter);
    addCommonHelp(root);
    return root;
  }

  private static CommandLine command(Console console, String name, String subcommand) {
    for (Class<?> type : COMMANDS.get(name).getAnnotation(Command.class).subcommands()) {
      if (type.getAnnotation(Command.class).name().equals(subcommand)) {
        return new CommandLine(CommandSpec.create().name(name))
            .addSubcommand(new CommandLine(type, new Factory(console)));
      }
    }
    return new CommandLine(COMMANDS.get(name), new Factory(console));
  }

  private static boolean isUnknownCommand(String word) {
    return word.matches("[^-].*")
        && !COMMANDS.containsKey(word)
        && ExternalCommands.MAIN_CLASSES.stream().noneMatch(entry -> entry.getKey().equals(word));
  }

  private static void listSubcommandsInSummary(CommandLine command) {
    var usage = command.getCommandSpec().usageMessage();
    String names = String.join(" | ", command.getSubcommands().keySet());
    usage.description(usage.description()[0] + "%n  " + names);
  }

  /** Gives a command and its subcommands the version and the list of exit codes. */
  private static void addCommonHelp(CommandLine command) {
    command.getCommandSpec().version("ottla ${sys:ottla.version}");
    command.getCommandSpec().usageMessage().exitCodeListHeading("%nExit codes:%n");
    command.getCommandSpec().usageMessage().exitCodeList(ExitCode.descriptions());
    for (CommandLine subcommand : command.getSubcommands().values()) {
      addCommonHelp(subcommand);
    }
  }
}
