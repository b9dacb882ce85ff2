package io.ottla.cli.token;

import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ServerCommand;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A command on tokens: of a running server, or of a file if one is named. */
abstract class TokenVerb extends ServerCommand {
  @Option(
      names = "--tokens",
      paramLabel = "FILE",
      description = {
        "Use this file instead of asking a server: for the first token, which lets you ask.",
        "A server that was started with it follows within a second."
      })
  private @Nullable Path file;

  TokenVerb(Console console) {
    super(console);
  }

  @Override
  public final Integer call() throws IOException {
    try (KnownTokens tokens = file == null ? new ServerTokens(server()) : new FileTokens(file)) {
      int exitCode = run(tokens);
      console().flush();
      return exitCode;
    }
  }

  /** Runs the command and returns one of the codes of {@code ExitCode}. */
  abstract int run(KnownTokens tokens) throws IOException;
}
