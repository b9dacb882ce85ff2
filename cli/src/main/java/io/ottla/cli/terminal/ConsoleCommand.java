package io.ottla.cli.terminal;

import io.ottla.platform.disk.OwnerCheck;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * Base class of all commands. picocli creates a command and sets its options, and {@link #call}
 * returns an {@link ExitCode} constant. Standard output is flushed afterwards. Single use.
 */
@Command(
    sortOptions = false,
    mixinStandardHelpOptions = true,
    optionListHeading = "%n",
    usageHelpAutoWidth = true)
public abstract class ConsoleCommand implements Callable<Integer> {
  @Spec private CommandSpec commandSpec;
  private @Nullable Console console;

  /** Sets the console. Must be called before the command runs. */
  public final void bind(Console console) {
    this.console = console;
  }

  /** Returns the console for data and messages. */
  protected final Console console() {
    return Objects.requireNonNull(console, "the command has no console");
  }

  /** Returns the check that must precede a write to a server's files. */
  protected final OwnerCheck owners() {
    return new OwnerCheck(commandSpec.root().commandLine().getParseResult().originalArgs());
  }
}
