package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs the completion script in bash, simulating a Tab key press after a partial command line. */
class CompletionTest {
  private final Locale originalLocale = Locale.getDefault();

  /**
   * Stubs {@code ./ottla}, which the script calls to list names, and the completion support of an
   * interactive bash.
   */
  private static final String HARNESS =
      """

      ottla() { echo "$1-names"; }
      compopt() { :; }
      complete_last() {
        COMP_WORDS=(ottla "$@") COMP_CWORD=$# COMP_LINE="ottla $*" COMPREPLY=()
        _complete_ottla
        echo "${COMPREPLY[*]}"
      }
      """;

  /**
   * Sets the root locale, as {@code main} does, because the generated script depends on the locale.
   */
  @BeforeEach
  void useRootLocale() {
    Locale.setDefault(Locale.ROOT);
  }

  @AfterEach
  void restoreLocale() {
    Locale.setDefault(originalLocale);
  }

  @Test
  void completesCommandsOptionsValuesAndNames() throws IOException {
    assertThat(
            completions(
                "to",
                "topic al",
                "topic create --part",
                "topic create --compression l",
                "consume --until ''",
                "topic describe ''",
                "consume -g ''",
                "help of"))
        .containsExactly(
            "topic token torture",
            "alter",
            "--partitions",
            "lz4",
            "earliest latest",
            "topic-names",
            "group-names",
            "offset");
  }

  @Test
  void completesExternalCommands() throws IOException {
    assertThat(
            completions(
                "serve --d",
                "recover --a",
                "demo --",
                "bench ''",
                "bench tail --sub",
                "torture --faults ''"))
        .map(line -> String.join(" ", Stream.of(line.split(" ", -1)).sorted().toList()))
        .containsExactly(
            "--data-dir --dev --disable-authentication --disk-reserve",
            "--adopt",
            "--help --keep --nodes --url --version",
            "backup filter idle nodes producers restart tail webhooks",
            "--subscribers",
            "clients clock combined damage due full heap idle kill matrix nodes pause requests"
                + " restart restore");
  }

  /** Returns the completion candidates for the last argument of each command line. */
  private static List<String> completions(String... commandLines) throws IOException {
    Process bash = new ProcessBuilder("bash", "--norc").redirectErrorStream(true).start();
    try (Shell shell = new Shell();
        Writer stdin = bash.outputWriter(StandardCharsets.UTF_8)) {
      stdin.write(shell.run("completion").out() + HARNESS);
      for (String commandLine : commandLines) {
        stdin.write("complete_last " + commandLine + "\n");
      }
    }
    return bash.inputReader(StandardCharsets.UTF_8).lines().toList();
  }
}
