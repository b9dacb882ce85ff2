package io.ottla.http.page;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/**
 * {@code GET /docs}: a page on which people read the description of the API and try its requests.
 * Swagger UI makes the page in the browser. The page loads nothing from other servers.
 */
public final class GetDocs implements RequestHandler {
  /**
   * The page runs only this server's scripts, and sends requests only to this server. Swagger UI
   * has its pictures within its style sheet.
   */
  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
          + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  @Override
  public Reply handle(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    return Reply.page(new String(PageFiles.read("docs.html"), StandardCharsets.UTF_8), POLICY);
  }
}
