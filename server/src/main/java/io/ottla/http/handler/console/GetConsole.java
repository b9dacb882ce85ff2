package io.ottla.http.handler.console;

import com.google.common.escape.Escaper;
import com.google.common.html.HtmlEscapers;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.wire.response.PageFile;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authentication.ConsoleClient;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Serves the console page at {@code GET /console}, and its assets at {@code GET /console/{file}}.
 */
public final class GetConsole implements RequestHandler {
  private final ConsoleFiles files;
  private final Supplier<Optional<ConsoleClient>> client;
  private final PageFile indexPage;

  /**
   * Creates the handler.
   *
   * @param client empty if users cannot sign in through a provider. Only its token endpoint changes
   */
  public GetConsole(ConsoleFiles files, Supplier<Optional<ConsoleClient>> client) {
    this.files = files;
    this.client = client;
    this.indexPage = files.indexPageWith(client.get().map(GetConsole::toHtml).orElse(""));
  }

  private static String toHtml(ConsoleClient client) {
    Escaper html = HtmlEscapers.htmlEscaper();
    return ("<script id=\"oidc-settings\" src=\"console/oidc-client-ts.min.js\""
            + " data-issuer=\"%s\""
            + " data-client-id=\"%s\" data-scope=\"%s\" data-audience=\"%s\" defer></script>\n")
        .formatted(
            html.escape(client.issuer()),
            html.escape(client.id()),
            html.escape(client.scope()),
            html.escape(client.audience().orElse("")));
  }

  private String contentSecurityPolicy() {
    String origins =
        client.get().stream()
            .flatMap(at ->
                Stream.concat(Stream.of(URI.create(at.issuer())), at.tokenEndpoint().stream()))
            .map(url ->
                " "
                    + url.getScheme()
                    + "://"
                    + url.getHost()
                    + (url.getPort() < 0 ? "" : ":" + url.getPort()))
            .distinct()
            .collect(Collectors.joining());
    return ("default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
            + " connect-src 'self'%s; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
        .formatted(origins);
  }

  @Override
  public Reply handle(Request request) {
    List<String> path = request.pathParameters();
    // A provider's response to a sign-in is in the query of the page, whose script reads it.
    if (!path.isEmpty() || client.get().isEmpty()) {
      request.fields(Set.of());
    }
    if (path.isEmpty()) {
      return indexPage.replyTo(request.headers(), contentSecurityPolicy());
    }
    PageFile file =
        files
            .file(path.getFirst())
            .orElseThrow(() ->
                new ServiceException(ErrorCode.ROUTE_NOT_FOUND, "The console has no such file."));
    return file.replyTo(request.headers(), contentSecurityPolicy());
  }
}
