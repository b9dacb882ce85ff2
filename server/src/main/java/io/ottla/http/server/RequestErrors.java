package io.ottla.http.server;

import io.ottla.http.problem.HttpErrors;
import io.ottla.http.problem.Problem;
import io.ottla.http.server.RouteTable.Match;
import io.ottla.http.wire.connection.CloseConnectionException;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Builds the error responses of the dispatcher. */
final class RequestErrors {
  private static final int MAX_PRINTED_CHARS = 200;
  private static final ServiceError STARTING =
      ServiceError.of(ErrorCode.NOT_READY, "The server is starting.");

  private RequestErrors() {}

  /**
   * Translates a rejection to its response. For a produce request, {@code may_be_appended} defaults
   * to false if the handler had not started or rejected the request with a 4xx status, and to
   * unknown otherwise.
   */
  static Reply.Buffered toReply(ServiceError error, boolean isProduce, boolean handlerStarted) {
    Problem problem = Problem.of(error);
    if (!isProduce) {
      return Reply.problem(problem);
    }
    boolean notAppended = !handlerStarted || problem.status() < 500;
    return Reply.problem(problem.withDefaultMayBeAppended(!notAppended));
  }

  /**
   * Omits the {@code Basic} challenge from a 401 response to a script. The browser would otherwise
   * show its own login dialog and block the script that prompts for a token.
   */
  static Reply suppressLoginDialog(Reply reply, RequestHeaders headers) {
    return reply.status() == 401 && headers.first("X-Requested-With").isPresent()
        ? reply.withHeader("WWW-Authenticate", Reply.BEARER_CHALLENGE)
        : reply;
  }

  /** Proxies may drop such a body (RFC 9110, 9.3.5), so it must never select what is deleted. */
  static void rejectBodyOfDelete(RequestHead request, int bodyBytes) {
    if (bodyBytes > 0 && request.method().equals("DELETE")) {
      throw new ServiceException(
          ErrorCode.BAD_REQUEST, "A DELETE request must not have a body. Use query parameters.");
    }
  }

  /** A browser that opens a page gets a sentence, and loads the page again by itself. */
  static Reply notServing(RequestHeaders headers, boolean isStopping) {
    if (headers.list("Accept").contains("text/event-stream")) {
      // A browser reopens an event stream after a closed connection, but not after an error status.
      throw new CloseConnectionException("The server is starting or stopping.");
    }
    ServiceError error = isStopping ? HttpErrors.STOPPING : STARTING;
    if (!headers.list("Accept").contains("text/html")) {
      throw error.exception();
    }
    Reply.Buffered text = Reply.text(error.detail());
    return new Reply.Buffered(
        503, text.contentType(), text.body(), Map.of("Refresh", "1"), Optional.empty());
  }

  static Match.Found requireRoute(Match match, RequestHead request) {
    return switch (match) {
      case Match.Found found -> found;
      case Match.MethodNotAllowed(List<String> allow) ->
          throw ServiceError.of(
                  ErrorCode.METHOD_NOT_ALLOWED,
                  "%s is not allowed for this path. Allowed methods: %s."
                      .formatted(request.method(), String.join(", ", allow)))
              .with(new ErrorDetail.AllowedMethods(allow))
              .exception();
      case Match.NotFound(Optional<String> suggestion) ->
          throw new ServiceException(
              ErrorCode.ROUTE_NOT_FOUND,
              "No route matches "
                  + sanitize(request.target().path())
                  + suggestion
                      .map(path -> ". Did you mean " + path + "?")
                      .orElseGet(() -> missingRouteHint(request.target().path())));
    };
  }

  private static String missingRouteHint(String path) {
    return path.equals("/token")
        ? ". Token management requires a server that was started with --token-file."
        : ". See /docs for all routes.";
  }

  static String sanitize(String path) {
    String truncated =
        path.length() > MAX_PRINTED_CHARS ? path.substring(0, MAX_PRINTED_CHARS) + "…" : path;
    return truncated.replaceAll("[^\\x20-\\x7e…]", "?");
  }
}
