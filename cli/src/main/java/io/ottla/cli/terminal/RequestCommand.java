package io.ottla.cli.terminal;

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
}
