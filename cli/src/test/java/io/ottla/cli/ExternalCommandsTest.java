package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.terminal.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Checks that the launcher and the man page agree with the picocli command tree. */
class ExternalCommandsTest {
  private static final Pattern LAUNCHER_ENTRY =
      Pattern.compile("(?m)^  (\\w+)\\)[^;]*? run (\\S+Main) ");
  private static final Pattern MAN_ENTRY = Pattern.compile("(?m)^\\.TP\\n\\.B ([a-z][a-z |-]*)$");

  @Test
  void launcherRunsExternalCommandsListedInHelp() throws IOException {
    var launcherEntries =
        LAUNCHER_ENTRY
            .matcher(Files.readString(Path.of("../ottla")))
            .results()
            .map(match -> Map.entry(match.group(1), match.group(2)))
            .toList();

    assertThat(launcherEntries).isEqualTo(ExternalCommands.MAIN_CLASSES);
    assertThat(ExternalCommands.load()).hasSameSizeAs(launcherEntries);
  }

  @Test
  void manPageListsEveryCommandAndSubcommand() throws IOException {
    OutputStream discard = OutputStream.nullOutputStream();
    Console console = new Console(InputStream.nullInputStream(), discard, discard, Map.of(), "");
    var commands = CommandTree.build(console, "--help").getSubcommands().values();
    String page = Files.readString(Path.of("../distribution/ottla.1"));

    assertThat(MAN_ENTRY.matcher(page).results().map(match -> match.group(1)))
        .containsExactlyInAnyOrderElementsOf(
            commands.stream().map(ExternalCommandsTest::manEntry).toList());
  }

  private static String manEntry(CommandLine command) {
    return command.getSubcommands().values().stream()
        .filter(subcommand -> !subcommand.getCommandSpec().usageMessage().hidden())
        .map(CommandLine::getCommandName)
        .collect(Collectors.joining(" | ", command.getCommandName() + " ", ""))
        .strip();
  }
}
