package io.ottla.cli.token;

import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.ServerCommand;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Base class of the token commands. They operate on a running server, or on the file given by
 * {@code --token-file}.
 */
abstract class TokenSubcommand extends ServerCommand {
  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = {
        "Use this token file instead of a server, for example to create the first admin token.",
        "A server that uses the file picks up changes within a second."
      })
  private @Nullable Path file;

  @Override
  public final Integer call() throws IOException {
    try (TokenAdmin tokenAdmin =
        file == null ? new ServerTokenAdmin(transport()) : new FileTokenAdmin(file, owners())) {
      run(tokenAdmin);
      return ExitCode.OK;
    }
  }

  /** Runs the command, which succeeds unless it throws. */
  abstract void run(TokenAdmin tokenAdmin) throws IOException;
}
