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
  /** Main classes by command. They are loaded by name because packages omit {@code torture}. */
  static final List<Map.Entry<String, String>> MAIN_CLASSES =
      List.of(
          Map.entry("serve", "io.ottla.server.Main"),
          Map.entry("config", "io.ottla.server.ConfigMain"),
          Map.entry("recover", "io.ottla.server.RecoverMain"),
          Map.entry("demo", "io.ottla.demo.Main"),
          Map.entry("bench", "io.ottla.benchmarks.Main"),
          Map.entry("torture", "io.ottla.torture.Main"));

  private ExternalCommands() {}

  /** Returns the programs that are on the class path, by command name. */
  static Map<String, CommandLine> load() {
    Map<String, CommandLine> programs = new LinkedHashMap<>();
    for (Map.Entry<String, String> program : MAIN_CLASSES) {
      try {
        programs.put(program.getKey(), new CommandLine(Class.forName(program.getValue())));
      } catch (ClassNotFoundException ignored) {
        // A program that is not installed is not listed.
      }
    }
    return programs;
  }

  /** Adds the installed programs as subcommands of {@code root}. */
  static void addTo(CommandLine root) {
    for (Map.Entry<String, CommandLine> program : load().entrySet()) {
      root.addSubcommand(program.getValue().setCommandName(program.getKey()));
    }
  }
}
