package io.ottla.cli;

import java.util.ArrayList;
import java.util.List;

/**
 * Supports common options before the command name, as in {@code --url URL topic list}, by moving
 * them after it, where picocli expects them.
 */
final class GlobalOptions {
  private static final List<String> VALUE_OPTIONS =
      List.of("--url", "--access-token-file", "--cacert", "--cert", "--cert-key", "--cluster");
  private static final String JSON_FLAG = "--json";

  private GlobalOptions() {}

  /** Returns the arguments with any leading global options moved after the command name. */
  static List<String> moveAfterCommand(List<String> arguments) {
    int commandStart = 0;
    while (commandStart < arguments.size() && optionLength(arguments.get(commandStart)) > 0) {
      commandStart += optionLength(arguments.get(commandStart));
    }
    if (commandStart == 0 || commandStart >= arguments.size()) {
      return arguments;
    }
    int commandLength = CommandTree.hasSubcommands(arguments.get(commandStart)) ? 2 : 1;
    int commandEnd = Math.min(commandStart + commandLength, arguments.size());
    List<String> reordered = new ArrayList<>(arguments.subList(commandStart, commandEnd));
    reordered.addAll(arguments.subList(0, commandStart));
    reordered.addAll(arguments.subList(commandEnd, arguments.size()));
    return reordered;
  }

  /**
   * Returns how many arguments a global option occupies, including its value, or 0 if the argument
   * is not a global option.
   */
  private static int optionLength(String argument) {
    if (VALUE_OPTIONS.contains(argument)) {
      return 2;
    }
    boolean hasInlineValue =
        VALUE_OPTIONS.stream().anyMatch(name -> argument.startsWith(name + "="));
    return hasInlineValue || argument.equals(JSON_FLAG) ? 1 : 0;
  }
}
