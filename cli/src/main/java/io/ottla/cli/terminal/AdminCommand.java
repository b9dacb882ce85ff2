package io.ottla.cli.terminal;

import io.ottla.client.admin.OttlaAdmin;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Base class of commands that call the admin API and print the result. */
public abstract class AdminCommand extends ServerCommand {
  private int exitCode = ExitCode.OK;

  @Override
  public final Integer call() {
    try (OttlaAdmin admin = new OttlaAdmin(server())) {
      run(admin);
      return exitCode;
    }
  }

  /** Runs the command, which succeeds unless it throws or calls {@link #markFailed}. */
  protected abstract void run(OttlaAdmin admin);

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
