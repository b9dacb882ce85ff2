package io.ottla.cli;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;

/**
 * The commands that {@code ./ottla} starts with their own main class and JVM options. The CLI never
 * runs them; it reads their picocli models for help and shell completion.
 */
final class ExternalCommands {
  /**
   * The main class of each command. Classes are loaded by name, because release packages do not
   * include {@code torture}.
   */
  static final List<Map.Entry<String, String>> MAIN_CLASSES =
      List.of(
          Map.entry("serve", "io.ottla.server.Main"),
          Map.entry("config", "io.ottla.server.ConfigMain"),
          Map.entry("recover", "io.ottla.server.RecoverMain"),
          Map.entry("demo", "io.ottla.demo.Main"),
          Map.entry("bench", "io.ottla.benchmarks.Main"),
          Map.entry("torture", "io.ottla.torture.Main"));

  private ExternalCommands() {}

  /** Returns the external commands that are on the class path, by name. */
  static Map<String, CommandLine> load() {
    Map<String, CommandLine> commands = new LinkedHashMap<>();
    for (Map.Entry<String, String> entry : MAIN_CLASSES) {
      try {
        commands.put(entry.getKey(), new CommandLine(Class.forName(entry.getValue())));
      } catch (ClassNotFoundException ignored) {
        // A command that is not installed is not listed.
      }
    }
    return commands;
  }

  /** Adds the installed external commands as subcommands of {@code root}. */
  static void addTo(CommandLine root) {
    for (Map.Entry<String, CommandLine> entry : load().entrySet()) {
      root.addSubcommand(entry.getValue().setCommandName(entry.getKey()));
    }
  }
}
