package io.ottla.http.handler.console;

import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.wire.response.PageFile;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import java.util.List;
import java.util.Set;

/**
 * Serves the console page at {@code GET /console}, and its assets at {@code GET /console/{file}}.
 */
public final class GetConsole implements RequestHandler {
  /** Restricts the page's scripts, styles and requests to this server. */
  private static final String CONTENT_SECURITY_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
          + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  private final ConsoleFiles files;

  public GetConsole(ConsoleFiles files) {
    this.files = files;
  }

  @Override
  public Reply handle(Request request) {
    request.fields(Set.of());
    List<String> path = request.pathParameters();
    PageFile file =
        files
            .file(path.isEmpty() ? ConsoleFiles.INDEX_PAGE : path.getFirst())
            .orElseThrow(
                () ->
                    new ServiceException(
                        ErrorCode.ROUTE_NOT_FOUND, "The console has no such file."));
    return file.replyTo(request.headers(), CONTENT_SECURITY_POLICY);
  }
}
