package io.ottla.cli.terminal;

import picocli.CommandLine.Option;

/**
 * The {@code --names} option, which makes list commands print only names, for scripts and shell
 * completion.
 */
public final class NamesOption {
  @Option(names = "--names", description = "Print only the names, one per line.")
  private boolean namesOnly;

  /**
   * Returns whether the option was given.
   *
   * @throws CommandFailure if {@code --json} was given too
   */
  public boolean isSet(boolean isJson) {
    if (namesOnly && isJson) {
      throw CommandFailure.usage("--names cannot be combined with --json");
    }
    return namesOnly;
  }
}
