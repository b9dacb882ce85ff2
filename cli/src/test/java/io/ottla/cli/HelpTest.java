package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.terminal.Console;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.util.DefaultLocale;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;

/** Compares the help of {@code ./ottla} and all its commands with a golden file. */
class HelpTest {
  private final Golden golden = Golden.named("help");

  /**
   * Uses the root locale, as every {@code main} does, because the order of options depends on the
   * locale.
   */
  @Test
  @DefaultLocale("und")
  void helpMatchesGoldenFile() throws IOException {
    OutputStream nullOutput = OutputStream.nullOutputStream();
    Console console =
        new Console(InputStream.nullInputStream(), nullOutput, nullOutput, Map.of(), "");
    golden.add("./ottla help", CommandTree.build(console, "--help").getUsageMessage(Ansi.OFF));
    ExternalCommands.load().forEach(this::addHelp);
    CommandTree.build(console, "").getSubcommands().forEach(this::addHelp);

    golden.verify();
  }

  @Test
  void rootHelpNamesSubcommands() throws IOException {
    try (Shell shell = new Shell()) {
      assertThat(shell.run("--help").out()).contains("delete-events");
    }
  }

  @Test
  void rootHelpGroupsEveryCommandByTaskWithAdvancedOnesLast() throws IOException {
    OutputStream discard = OutputStream.nullOutputStream();
    Console console = new Console(InputStream.nullInputStream(), discard, discard, Map.of(), "");
    CommandLine root = CommandTree.build(console, "--help");

    String help = root.getUsageMessage(Ansi.OFF);

    assertThat(root.getSubcommands().keySet())
        .allSatisfy(name -> assertThat(help).containsOnlyOnce("\n  " + name + " "));
    assertThat(help).containsSubsequence("\n  serve ", "\n  topic ", "\nAdvanced:", "\n  recover ");
  }

  @Test
  void connectionOptionsComeLast() throws IOException {
    try (Shell shell = new Shell()) {
      assertThat(shell.run("queue", "create", "--help").out())
          .containsSubsequence("  --lease", "  --url");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"-V", "topic -V", "topic list -V", "webhook listen -V", "completion -V"})
  void everyCommandPrintsTheVersion(String command) throws IOException {
    try (Shell shell = new Shell()) {
      assertThat(shell.run(command.split(" ")).out()).startsWith("ottla ");
    }
  }

  private void addHelp(String commandPath, CommandLine command) {
    golden.add("./ottla " + commandPath + " --help", command.getUsageMessage(Ansi.OFF));
    command
        .getSubcommands()
        .forEach((name, subcommand) -> addHelp(commandPath + " " + name, subcommand));
  }
}
