package io.ottla.http.handler.console;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.wire.response.Gzip;
import io.ottla.http.wire.response.Reply;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * {@code GET /console}, {@code GET /docs} and {@code GET /console/{file}}: the console's page, and
 * a file that it loads. Browsers may keep both, but ask each time whether there is a newer one.
 */
public final class GetConsole implements RequestHandler {
  /**
   * The page runs only this server's scripts and styles, and sends requests only to this server.
   */
  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
          + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  private final ConsoleFiles files;

  public GetConsole(ConsoleFiles files) {
    this.files = files;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    List<String> path = request.pathParameters();
    ConsoleFile file =
        files
            .file(path.isEmpty() ? ConsoleFiles.PAGE : path.getFirst())
            .orElseThrow(
                () ->
                    new ProblemException(
                        Problem.of(404, "route_not_found", "The console has no such file.")));
    boolean isKnown = request.headers().list("If-None-Match").contains(file.tag());
    return (isKnown ? Reply.notModified() : whole(file, request))
        .with(
            Map.of(
                "Vary",
                "Accept-Encoding",
                "Cache-Control",
                "no-cache",
                "Content-Security-Policy",
                POLICY,
                "ETag",
                file.tag(),
                "Referrer-Policy",
                "no-referrer"));
  }

  private static Reply whole(ConsoleFile file, Request request) {
    return Gzip.isWanted(request.headers())
        ? Reply.bytes(file.contentType(), file.zipped()).with("Content-Encoding", "gzip")
        : Reply.bytes(file.contentType(), file.bytes());
  }
}
