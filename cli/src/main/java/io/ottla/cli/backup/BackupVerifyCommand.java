package io.ottla.cli.backup;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ./ottla backup verify}: verifies a backup offline. */
@Command(
    name = "verify",
    description = "Verifies the integrity of a backup. Does not require a server.",
    mixinStandardHelpOptions = true,
    version = "ottla ${sys:ottla.version}")
public final class BackupVerifyCommand implements Callable<Integer> {
  private static final int BUFFER_BYTES = 1 << 20;

  private final Console console;

  @Parameters(paramLabel = "FILE", description = "The backup file, or - for standard input.")
  private String file;

  @Option(names = "--json", description = "Print JSON.")
  private boolean json;

  public BackupVerifyCommand(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() throws IOException {
    try (InputStream backup = open(console, file)) {
      BackupSummary summary = BackupSummary.readAndVerify(backup);
      console.printLine(json ? summary.toJson() : "intact: " + summary.toText());
      console.flush();
      return ExitCode.OK;
    }
  }

  /** Opens a backup file, or standard input if the name is {@code -}. */
  static InputStream open(Console console, String file) throws IOException {
    try {
      InputStream in = file.equals("-") ? console.in() : Files.newInputStream(Path.of(file));
      return new BufferedInputStream(in, BUFFER_BYTES);
    } catch (NoSuchFileException e) {
      throw CommandFailure.failed("file not found: " + file);
    }
  }
}
