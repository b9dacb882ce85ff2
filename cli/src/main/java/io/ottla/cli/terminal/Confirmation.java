package io.ottla.cli.terminal;

import picocli.CommandLine.Option;

/** The {@code --yes} option, which skips the confirmation prompt. */
public final class Confirmation {
  @Option(
      names = {"-y", "--yes"},
      description = "Skip the confirmation prompt. Implied without a terminal.")
  private boolean confirmed;

  boolean isConfirmed() {
    return confirmed;
  }
}
