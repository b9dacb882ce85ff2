package io.ottla.server.config;

import java.io.PrintWriter;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine;

/** Thrown when the server configuration is invalid. The message has one line per error. */
public final class InvalidConfigurationException extends Exception {
  private static final long serialVersionUID = 1L;

  private final String report;

  InvalidConfigurationException(List<String> errors) {
    super(String.join("\n", errors));
    this.report =
        errors.stream()
            .map(error -> "ottla: " + error + System.lineSeparator())
            .collect(Collectors.joining());
  }

  /** Prints the errors, and returns the exit code for a usage error. */
  public int report(PrintWriter err) {
    err.print(report);
    err.println(
        "See ./ottla serve --help for all settings, and docs/operations/configuration.md for an"
            + " example file.");
    err.flush();
    return CommandLine.ExitCode.USAGE;
  }
}
