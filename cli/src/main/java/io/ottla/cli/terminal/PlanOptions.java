package io.ottla.cli.terminal;

import picocli.CommandLine.Option;

/** The options {@code --yes} and {@code --dry-run}, for a change that the server can plan. */
public final class PlanOptions extends Confirmation {
  @Option(names = "--dry-run", description = "Show what the command would do, and change nothing.")
  private boolean isDryRun;

  public boolean isDryRun() {
    return isDryRun;
  }
}
