package io.ottla.cli.terminal;

import picocli.CommandLine.Option;

/** The {@code --yes} option, which gives the consent that a prompt would ask for. */
public sealed class Confirmation permits PlanOptions {
  @Option(
      names = {"-y", "--yes"},
      description = "Confirm in advance. Required if there is no terminal to ask on.")
  private boolean confirmed;

  boolean isConfirmed() {
    return confirmed;
  }
}
