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

/** The completion script in a bash, as if somebody had typed words and then the Tab key. */
class CompletionTest {
  private final Locale usual = Locale.getDefault();

  /** Stands for {@code ./ottla}, which the script asks for names, and for the shell's own part. */
  private static final String SHELL =
      """

      ottla() { echo "$1-names"; }
      compopt() { :; }
      complete_last() {
        COMP_WORDS=(ottla "$@") COMP_CWORD=$# COMP_LINE="ottla $*" COMPREPLY=()
        _complete_ottla
        echo "${COMPREPLY[*]}"
      }
      """;

  /** Does what the program does at its start; its locale decides how the script is written. */
  @BeforeEach
  void speakAsTheProgram() {
    Locale.setDefault(Locale.ROOT);
  }

  @AfterEach
  void speakAsUsual() {
    Locale.setDefault(usual);
  }

  @Test
  void commandsOptionsValuesAndNamesAreCompleted() throws IOException {
    assertThat(
            completed(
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
            "beginning end",
            "topic-names",
            "group-names",
            "offset");
  }

  @Test
  void theProgramsBesideTheCommandLineAreCompletedToo() throws IOException {
    assertThat(
            completed(
                "serve --d",
                "recover --a",
                "demo --",
                "bench ''",
                "bench upload --c",
                "torture --faults ''"))
        .map(line -> String.join(" ", Stream.of(line.split(" ", -1)).sorted().toList()))
        .containsExactly(
            "--data-dir --disk-reserve --disk-reserve-mib",
            "--adopt --all-groups",
            "--help --keep --nodes --url --version",
            "idle nodes producers read restart tail transact upload",
            "--connections",
            "clients clock damage full heap idle kill nodes pause requests");
  }

  /** Returns the candidates for the last of the words, for each text of words. */
  private static List<String> completed(String... typed) throws IOException {
    Process bash = new ProcessBuilder("bash", "--norc").redirectErrorStream(true).start();
    try (Shell shell = new Shell();
        Writer in = bash.outputWriter(StandardCharsets.UTF_8)) {
      in.write(shell.run("completion").out() + SHELL);
      for (String words : typed) {
        in.write("complete_last " + words + "\n");
      }
    }
    return bash.inputReader(StandardCharsets.UTF_8).lines().toList();
  }
}
