package io.ottla.cli;


import io.ottla.cli.terminal.Console;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.util.DefaultLocale;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;

/** The help of {@code ./ottla}, and of each of its commands. */
class HelpTest {
  private final Golden golden = Golden.named("help");

  /**
   * The order of options depends on the locale, and each program's {@code main} sets the root one.
   */
  @Test
  @DefaultLocale("und")
  void everyCommandKeepsItsHelp() throws IOException {
    OutputStream nowhere = OutputStream.nullOutputStream();
    Console console = new Console(InputStream.nullInputStream(), nowhere, nowhere, Map.of(), "");
    golden.add("./ottla help", CommandTree.build(console, "--help").getUsageMessage(Ansi.OFF));
    Programs.load().forEach(this::add);
    CommandTree.build(console, "").getSubcommands().forEach(this::add);

    golden.verify();
  }

  private void add(String words, CommandLine command) {
    golden.add("./ottla " + words + " --help", command.getUsageMessage(Ansi.OFF));
    command.getSubcommands().forEach((name, subcommand) -> add(words + " " + name, subcommand));
  }
}
