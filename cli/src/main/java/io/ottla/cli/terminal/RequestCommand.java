package io.ottla.cli.terminal;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Base class of commands that send administrative requests and print the result. */
public abstract class RequestCommand extends ServerCommand {
  private int exitCode = ExitCode.OK;

  @Override
  public final Integer call() {
    execute();
    return exitCode;
  }

  /** Opens a client, runs the command with it, and closes it. */
  protected abstract void execute();

  /** Makes the command exit with {@link ExitCode#FAILED}, for a reason that its output shows. */
  protected final void markFailed() {
    exitCode = ExitCode.FAILED;
  }

  /**
   * Prompts the user for confirmation, unless {@code --yes} is set or the console is not
   * interactive.
   *
   * @param promptSupplier called only if the user can be prompted; may return null to skip the
   *     prompt
   * @throws CommandFailure if the user declines
   */
  protected final void confirm(
      Confirmation confirmation, Supplier<@Nullable String> promptSupplier) {
    String prompt =
        confirmation.isConfirmed() || !console().isInteractive() ? null : promptSupplier.get();
    if (prompt != null && !console().confirm(prompt)) {
      throw CommandFailure.failed("nothing was changed");
    }
  }
}
