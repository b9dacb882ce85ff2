package io.ottla.http.handler.page;

import static io.ottla.security.authorization.Action.DESCRIBE;

import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.ContentTypes;
import io.ottla.http.wire.response.PageFile;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.StaticBody;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.admin.ClusterDescription;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** Routes for the landing page, the API specification and its reference. Thread-safe. */
public final class PageRoutes {
  private static final String INTRO =
      "This is Ottla: a replicated, partitioned log with an HTTP API.";

  private record ListedPath(String path, String description) {}

  /** The paths listed on the landing page. None of them requires parameters. */
  private static final List<ListedPath> PATHS =
      List.of(
          new ListedPath("/console", "web console"),
          new ListedPath("/docs", "interactive API reference"),
          new ListedPath("/openapi.yaml", "OpenAPI 3.1 specification"),
          new ListedPath("/cluster", "clusters and their brokers"),
          new ListedPath("/topic", "topics, their partitions and replicas"),
          new ListedPath("/group", "consumer groups"),
          new ListedPath("/health/ready", "readiness check"));

  private static final String FOOTER =
      "Read with GET /events?topic=NAME&partition=0 and publish with POST /events. See /docs.";

  private static final StaticBody ICON =
      new StaticBody(ContentTypes.SVG, readResource("/io/ottla/console/logo.svg"));

  /** Loads the OpenAPI specification and converts it to JSON lazily, on first use. */
  private static final class OpenApiHolder {
    static final StaticBody YAML = new StaticBody(ContentTypes.YAML, readResource("openapi.yaml"));
    static final StaticBody JSON =
        new StaticBody(
            ContentTypes.JSON,
            new YAMLMapper()
                .readTree(readResource("openapi.yaml"))
                .toString()
                .getBytes(StandardCharsets.UTF_8));
  }

  /** Restricts the reference to this server. Its renderer inserts style elements. */
  private static final String REFERENCE_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline';"
          + " img-src 'self' data:; connect-src 'self'; base-uri 'none';"
          + " form-action 'none'; frame-ancestors 'none'";

  private static final PageFile REFERENCE_PAGE = referenceFile("index.html");
  private static final PageFile REFERENCE_SCRIPT = referenceFile("reference.js");
  private static final PageFile REFERENCE_STYLES = referenceFile("reference.css");
  private static final PageFile THEME =
      PageFile.of("theme.css", readResource("/io/ottla/console/theme.css"));

  /** Loads and compresses the renderer on first use, because it has several megabytes. */
  private static final class RendererHolder {
    static final PageFile SCRIPT = referenceFile("scalar.js");
  }

  private final Services services;

  public PageRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "/", this::index).requires(DESCRIBE),
        Route.of("GET", "/favicon.ico", this::icon).allowAnonymous().onAnyNode(),
        Route.of("GET", "/openapi.yaml", this::openApi).allowAnonymous().onAnyNode(),
        Route.of("GET", "/docs", this::docs).allowAnonymous().onAnyNode(),
        Route.of("GET", "/docs/{file}", this::docsFile).allowAnonymous().onAnyNode());
  }

  /**
   * {@code GET /}: returns a plain-text overview with the server's status and main paths. Browsers
   * get the console instead.
   */
  private Reply index(Request request) {
    request.fields(Set.of());
    return Reply.text(renderIndex(statusLine(request.permissions())));
  }

  private String statusLine(Permissions permissions) {
    List<String> reasons = services.readiness().reasonsNotReady();
    List<String> names =
        services.describeClusters(permissions).describeAll().stream()
            .map(ClusterDescription::name)
            .toList();
    String clusterSummary =
        names.isEmpty()
            ? "No clusters yet. Create one with POST /topic or POST /cluster."
            : "Clusters: " + String.join(", ", names) + ".";
    return reasons.isEmpty()
        ? clusterSummary
        : clusterSummary + " Not ready: " + String.join("; ", reasons) + ".";
  }

  private static String renderIndex(String statusLine) {
    StringBuilder text = new StringBuilder(INTRO + "\n" + statusLine + "\n\n");
    for (ListedPath listed : PATHS) {
      text.append("  %-15s%s%n".formatted(listed.path(), listed.description()));
    }
    return text.append("\n").append(FOOTER).append("\n").toString();
  }

  /** {@code GET /favicon.ico}: returns the site icon, which browsers may cache for one day. */
  private Reply icon(Request request) {
    request.fields(Set.of());
    return ICON.replyTo(request.headers()).withHeader("Cache-Control", "max-age=86400");
  }

  /** {@code GET /openapi.yaml}: returns the OpenAPI 3.1 specification. */
  private Reply openApi(Request request) {
    request.fields(Set.of());
    return OpenApiHolder.YAML.replyTo(request.headers());
  }

  /** {@code GET /docs}: returns the page of the API reference. */
  private Reply docs(Request request) {
    request.fields(Set.of());
    return REFERENCE_PAGE.replyTo(request.headers(), REFERENCE_POLICY);
  }

  /** {@code GET /docs/{file}}: returns a file of the reference, or the specification as JSON. */
  private Reply docsFile(Request request) {
    request.fields(Set.of());
    return switch (request.pathParameter(0)) {
      case "openapi.json" -> OpenApiHolder.JSON.replyTo(request.headers());
      case "theme.css" -> THEME.replyTo(request.headers(), REFERENCE_POLICY);
      case "reference.css" -> REFERENCE_STYLES.replyTo(request.headers(), REFERENCE_POLICY);
      case "reference.js" -> REFERENCE_SCRIPT.replyTo(request.headers(), REFERENCE_POLICY);
      case "scalar.js" -> RendererHolder.SCRIPT.replyTo(request.headers(), REFERENCE_POLICY);
      default -> throw new ServiceException(ErrorCode.ROUTE_NOT_FOUND, "No such file under /docs.");
    };
  }

  private static PageFile referenceFile(String name) {
    return PageFile.of(name, readResource("/io/ottla/reference/" + name));
  }

  /** Reads a class path resource. A relative name is resolved in this package. */
  private static byte[] readResource(String name) {
    try (InputStream in = PageRoutes.class.getResourceAsStream(name)) {
      if (in == null) {
        throw new IllegalStateException("class path resource not found: " + name);
      }
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
