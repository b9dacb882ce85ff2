package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** What completion knows of the programs that {@code ./ottla} runs beside the command line. */
class ProgramsTest {
  private static final Pattern PROGRAM = Pattern.compile("(?m)^  (\\w+)\\) run (\\S+Main) ");

  @Test
  void completionKnowsEveryOptionOfEveryProgram() throws IOException {
    List<String> lines = new ArrayList<>();
    programs().forEach((name, program) -> add(lines, name, program));

    assertThat(Programs.LINES.lines()).containsExactlyElementsOf(lines);
  }

  /** Returns the programs by their commands, in the order of {@code ./ottla}. */
  static Map<String, CommandLine> programs() throws IOException {
    Map<String, CommandLine> programs = new LinkedHashMap<>();
    for (var program : PROGRAM.matcher(Files.readString(Path.of("../ottla"))).results().toList()) {
      programs.put(program.group(1), new CommandLine(mainClass(program.group(2))));
    }
    return programs;
  }

  private static Class<?> mainClass(String name) {
    try {
      return Class.forName(name);
    } catch (ClassNotFoundException e) {
      throw new AssertionError(e);
    }
  }

  /** Adds a line for the command and one for each of its subcommands. */
  private static void add(List<String> lines, String words, CommandLine command) {
    assertThat(command.getCommandSpec().mixinStandardHelpOptions()).as(words).isTrue();
    lines.add(
        command.getCommandSpec().options().stream()
            .filter(option -> !option.usageHelp() && !option.versionHelp())
            .map(ProgramsTest::described)
            .sorted()
            .collect(Collectors.joining(" ", words + " ", "")));
    command
        .getSubcommands()
        .forEach(
            (name, subcommand) -> {
              if (!subcommand.getCommandSpec().usageMessage().hidden()) {
                add(lines, words + " " + name, subcommand);
              }
            });
  }

  private static String described(OptionSpec option) {
    if (option.arity().max() == 0) {
      return option.longestName();
    }
    Iterable<String> values = option.completionCandidates();
    return option.longestName()
        + "="
        + (values == null
            ? ""
            : StreamSupport.stream(values.spliterator(), false).collect(Collectors.joining(",")));
  }
}
