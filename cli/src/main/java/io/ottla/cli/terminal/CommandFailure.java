package io.ottla.cli.terminal;

import io.ottla.client.OttlaException;
import org.jspecify.annotations.Nullable;

/** Terminates a command with an error message and an exit code. Immutable. */
public final class CommandFailure extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int exitCode;

  private CommandFailure(int exitCode, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.exitCode = exitCode;
  }

  /** Ends a command successfully, in place of the request whose plan it has shown. */
  static CommandFailure endOfDryRun(String outcome) {
    return new CommandFailure(ExitCode.OK, "dry run: " + outcome, null);
  }

  /** Returns a failure for invalid arguments or options. */
  public static CommandFailure usage(String message) {
    return new CommandFailure(ExitCode.USAGE, message, null);
  }

  /** Returns a failure detected by the CLI itself rather than reported by the server. */
  public static CommandFailure failed(String message) {
    return new CommandFailure(ExitCode.FAILED, message, null);
  }

  /** Returns a failure for input of which only a part was committed. */
  public static CommandFailure incomplete(String message) {
    return new CommandFailure(ExitCode.NOT_COMMITTED, message, null);
  }

  /** Returns a failure for a resource that does not exist. */
  public static CommandFailure notFound(String message) {
    return new CommandFailure(ExitCode.NOT_FOUND, message, null);
  }

  /**
   * Wraps a client exception, for a command that may have partly succeeded. The cause's message and
   * code are appended to the message.
   */
  public static CommandFailure of(int exitCode, String message, OttlaException cause) {
    return new CommandFailure(
        exitCode, message + ": " + cause.getMessage() + " (" + cause.code() + ")", cause);
  }

  /** Returns the {@link ExitCode} constant with which the process should exit. */
  public int exitCode() {
    return exitCode;
  }
}
