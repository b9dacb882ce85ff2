package io.ottla.cli.terminal;

import io.ottla.client.OttlaException;
import java.util.LinkedHashMap;
import java.util.Map;

/** The exit codes of the CLI. */
public final class ExitCode {
  /** The command succeeded. */
  public static final int OK = 0;

  /** The server returned an error or is not ready, or a file could not be read. */
  public static final int FAILED = 1;

  /** The command line is invalid, or lacks {@code --yes}; nothing was changed. */
  public static final int USAGE = 2;

  /** The requested resource does not exist. */
  public static final int NOT_FOUND = 3;

  /** The server did not respond, or a gateway responded in its place. */
  public static final int UNREACHABLE = 4;

  /** Some produced events or consumed offsets were not committed. */
  public static final int NOT_COMMITTED = 5;

  private static final int HTTP_NOT_FOUND = 404;

  private ExitCode() {}

  /** Returns the help text for each exit code, in ascending order. */
  public static Map<String, String> descriptions() {
    Map<String, String> descriptions = new LinkedHashMap<>();
    descriptions.put(" 0", "success");
    descriptions.put(" 1", "the request failed; for status, the server is not ready");
    descriptions.put(" 2", "usage error, or --yes is missing; nothing was changed");
    descriptions.put(" 3", "not found");
    descriptions.put(" 4", "no response from the server, or only a gateway's");
    descriptions.put(" 5", "some events or consumed offsets were not committed");
    return descriptions;
  }

  /** Maps a client exception to an exit code. */
  public static int of(OttlaException failure) {
    return switch (failure.code()) {
      case "no_response", "tls_failed" -> UNREACHABLE;
      case "bad_response" -> failure.retriable() ? UNREACHABLE : FAILED;
      default -> failure.status() == HTTP_NOT_FOUND ? NOT_FOUND : FAILED;
    };
  }
}
