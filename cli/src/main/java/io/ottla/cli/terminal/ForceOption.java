package io.ottla.cli.terminal;

import io.ottla.client.admin.Settings;
import picocli.CommandLine.Option;

/** The {@code --force} option of the commands whose plan can need it. */
public final class ForceOption {
  @Option(
      names = "--force",
      description = "Allow a loss that the server refuses by default, as --dry-run shows it.")
  private boolean isForced;

  public boolean isForced() {
    return isForced;
  }

  /** Returns the changes of an {@code alter} command, with this option. */
  public Settings addTo(Settings changes) {
    return changes.with("force", isForced ? true : null);
  }
}
