package io.ottla.cli.terminal;

import io.ottla.client.admin.Settings;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --force} option of the commands that can remove unfinished jobs. */
public final class ForceOption {
  @Option(
      names = "--force",
      description = "Proceed even if queues or webhooks lose unfinished jobs or dead letters.")
  private boolean isForced;

  public boolean isForced() {
    return isForced;
  }

  /** Returns the prompt of an {@code alter} command, or null if the server would protect jobs. */
  public @Nullable String promptToAlter(String resource) {
    return isForced ? "alter " + resource + ", even if that discards unfinished jobs?" : null;
  }

  /** Returns the changes of an {@code alter} command, with this option. */
  public Settings addTo(Settings changes) {
    return changes.with("force", isForced ? true : null);
  }
}
