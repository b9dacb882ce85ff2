package io.ottla.cli;

import io.ottla.cli.terminal.ConsoleCommand;
import io.ottla.cli.terminal.ExitCode;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * {@code ./ottla completion}: prints a shell completion script, which also covers the commands in
 * {@link ExternalCommands}.
 */
@Command(
    name = "completion",
    description = {
      "Prints a bash and zsh completion script for commands, options, values and resource names.",
      "To enable it, run: source <(./ottla completion)",
      "Stability: stable."
    })
final class CompletionCommand extends ConsoleCommand {
  /**
   * A shell function that lists resource names from the default server, the one used without {@code
   * --url}. Prints nothing if the server is unreachable.
   */
  private static final String LIST_NAMES_FUNCTION =
      """

      __ottla_names() {
        "${COMP_WORDS[0]}" "$1" list --names 2>/dev/null
      }
      """;

  /**
   * Removes the quotes that picocli puts around each name lookup, so that the shell splits its
   * output into separate candidates.
   */
  private static String unquoteNameLookups(String script) {
    return script.replaceAll("\"(\\$\\(__ottla_names \\w+\\))\"", "$1");
  }

  @Override
  public Integer call() {
    CommandLine root = CommandTree.build(console(), "");
    ExternalCommands.addTo(root);
    root.addSubcommand(new CommandLine.HelpCommand());
    console()
        .printLine(
            unquoteNameLookups(AutoComplete.bash("ottla", root)).strip()
                + LIST_NAMES_FUNCTION.stripTrailing());

    return ExitCode.OK;
  }
}
