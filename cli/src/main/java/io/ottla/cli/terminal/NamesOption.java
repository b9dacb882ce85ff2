package io.ottla.cli.terminal;

import picocli.CommandLine.Option;

/**
 * The {@code --names} option, which makes list commands print only names, for scripts and shell
 * completion.
 */
public final class NamesOption {
  @Option(names = "--names", description = "Print only the names, one per line.")
  private boolean namesOnly;

  /** Returns whether the option was given. */
  public boolean isSet() {
    return namesOnly;
  }
}
