package io.ottla.cli.terminal;

import io.ottla.platform.disk.OwnerCheck;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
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

  /**
   * Obtains consent for a destructive change: from {@code --yes}, or else from a prompt on the
   * terminal. Piped input is never consent.
   *
   * @param promptSupplier called only without {@code --yes}; returns null if nothing is at stake
   * @throws CommandFailure if the user declines, or cannot be asked
   */
  protected final void confirm(
      Confirmation confirmation, Supplier<@Nullable String> promptSupplier) {
    String prompt = confirmation.isConfirmed() ? null : promptSupplier.get();
    if (prompt == null) {
      return;
    }
    if (!console().isInteractive()) {
      throw CommandFailure.usage(
          prompt + " Nothing was changed; to confirm without a terminal, add --yes");
    }
    if (!console().confirm(prompt)) {
      throw CommandFailure.failed("nothing was changed");
    }
  }

  /** Returns the check that must precede a write to a server's files. */
  protected final OwnerCheck owners() {
    return new OwnerCheck(commandSpec.root().commandLine().getParseResult().originalArgs());
  }
}
