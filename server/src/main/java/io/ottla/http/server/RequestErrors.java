package io.ottla.http.server;

import io.helidon.webserver.CloseConnectionException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.server.RouteTable.Match;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.Appended;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The answers to requests that no handler can answer. Stateless. */
final class RequestErrors {
  private static final int MAX_PRINTED_CHARS = 200;
  private static final Problem STARTING =
      new Problem(503, "not_ready", true, "The server is starting.", Map.of());

  private RequestErrors() {}

  /**
   * Returns the answer for a problem. Nothing is appended before the handler has begun, nor when
   * the handler refuses the request itself (4xx).
   */
  static Reply.Whole problem(Problem problem, boolean produces, boolean begun) {
    if (!produces) {
      return Reply.problem(problem);
    }
    boolean certainlyNot = !begun || problem.status() < 500;
    return Reply.problem(
        problem.withAppendedUnlessSaid(certainlyNot ? Appended.NO : Appended.UNKNOWN));
  }

  /**
   * Returns the answer as a web page's script needs it. If {@code Basic} is offered, a browser asks
   * for a password itself, and the script that would ask for a token waits.
   */
  static Reply forScripts(Reply reply, RequestHeaders headers) {
    return reply.status() == 401 && headers.first("X-Requested-With").isPresent()
        ? reply.with("WWW-Authenticate", Reply.BEARER_CHALLENGE)
        : reply;
  }

  static ProblemException notServing(RequestHeaders headers, boolean stops) {
    if (headers.list("Accept").contains("text/event-stream")) {
      // After an error, a browser never opens the stream again; after a closed connection, it does.
      throw new CloseConnectionException("The server is starting or stopping.");
    }
    return new ProblemException(stops ? Problem.STOPPING : STARTING);
  }

  static Match.Found found(Match match, RequestHead request) throws ProblemException {
    return switch (match) {
      case Match.Found found -> found;
      case Match.OtherMethods(List<String> allow) ->
          throw new ProblemException(
              Problem.of(
                      405,
                      "method_not_allowed",
                      "This path has other methods; their names are in capital letters.")
                  .with("allow", allow));
      case Match.Nothing(Optional<String> meant) ->
          throw new ProblemException(
              Problem.of(
                  404,
                  "route_not_found",
                  "There is nothing at "
                      + printable(request.target().path())
                      + meant
                          .map(path -> ". Did you mean " + path + "?")
                          .orElse(". /docs lists all routes.")));
    };
  }

  static String printable(String path) {
    String shown =
        path.length() > MAX_PRINTED_CHARS ? path.substring(0, MAX_PRINTED_CHARS) + "…" : path;
    return shown.replaceAll("[^\\x20-\\x7e…]", "?");
  }
}
