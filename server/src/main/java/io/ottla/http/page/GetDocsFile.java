package io.ottla.http.page;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.ContentTypes;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Map;
import java.util.Set;

/**
 * {@code GET /docs/{file}}: a style sheet or a script of the page {@code /docs}. Files are read for
 * each request, as few people ask for them and the largest has more than a megabyte.
 */
public final class GetDocsFile implements RequestHandler {
  private static final Map<String, String> CONTENT_TYPES =
      Map.of(
          "docs.css", ContentTypes.STYLE_SHEET,
          "docs.js", ContentTypes.SCRIPT,
          "swagger-ui.css", ContentTypes.STYLE_SHEET,
          "swagger-ui-bundle.js", ContentTypes.SCRIPT);

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    String name = request.pathParameter(0);
    String contentType = CONTENT_TYPES.get(name);
    if (contentType == null) {
      throw new ProblemException(
          Problem.of(404, "route_not_found", "The page /docs has no such file."));
    }
    return Reply.bytes(contentType, PageFiles.read(name));
  }
}
