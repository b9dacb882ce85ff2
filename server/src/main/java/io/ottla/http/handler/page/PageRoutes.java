package io.ottla.http.handler.page;

import static io.ottla.security.authorization.Action.DESCRIBE;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.ContentTypes;
import io.ottla.http.wire.response.Reply;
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

/** The routes of the pages about the server and its API. Thread-safe. */
public final class PageRoutes {
  private static final String WHAT =
      "This is Ottla: a replicated, partitioned log that is spoken to over plain HTTP.";

  /** The paths that need no parameters, each with a description of its answer. */
  private static final String[][] PATHS = {
    {"/console", "all of this in a browser"},
    {"/docs", "every request, to read about and to try"},
    {"/openapi.yaml", "the same for programs, in OpenAPI 3.1"},
    {"/cluster", "clusters and their brokers"},
    {"/topic", "topics, their partitions and replicas"},
    {"/group", "consumer groups"},
    {"/health/ready", "whether everything is served, and what is missing"},
  };

  private static final String MORE =
      "GET /events?topic=NAME&partition=0 reads, POST /events publishes; /docs has it all.";

  /** The description of the API, parsed when it is first asked for. */
  private static final class ParsedDescription {
    static final byte[] JSON =
        new YAMLMapper().readTree(read("openapi.yaml")).toString().getBytes(StandardCharsets.UTF_8);
  }

  private final Services use;

  public PageRoutes(Services use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "/", this::home).needs(DESCRIBE),
        Route.of("GET", "/favicon.ico", this::icon).forAnybody().ofNode(),
        Route.of("GET", "/openapi.yaml", this::openApi).forAnybody().ofNode(),
        Route.listing("/docs/{file}", this::docsFile).forAnybody().ofNode());
  }

  /**
   * {@code GET /}: describes the server, its state and its main paths in text. Browsers get the
   * console instead.
   */
  private Reply home(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    return Reply.text(text(state(request.rights())));
  }

  private String state(Permissions caller) {
    List<String> reasons = use.readiness().reasonsNotReady();
    List<String> names =
        use.describeClusters(caller).describeAll().stream().map(ClusterDescription::name).toList();
    String served =
        names.isEmpty()
            ? "It has no cluster yet: POST /topic or POST /cluster makes one."
            : "It serves " + String.join(", ", names) + ".";
    return reasons.isEmpty() ? served : served + " Not ready: " + String.join("; ", reasons) + ".";
  }

  private static String text(String state) {
    StringBuilder text = new StringBuilder(WHAT + "\n" + state + "\n\n");
    for (String[] path : PATHS) {
      text.append("  %-15s%s%n".formatted(path[0], path[1]));
    }
    return text.append("\n").append(MORE).append("\n").toString();
  }

  /** {@code GET /favicon.ico}: the icon that browsers ask for with every page. */
  private Reply icon(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    return Reply.image(read("icon.png"));
  }

  /** {@code GET /openapi.yaml}: the description of every route, in OpenAPI 3.1. */
  private Reply openApi(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    return Reply.bytes(ContentTypes.YAML, read("openapi.yaml"));
  }

  /**
   * {@code GET /docs/openapi.json}: the same description as JSON, from which the console draws its
   * reference.
   */
  private Reply docsFile(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    if (!request.pathParameter(0).equals("openapi.json")) {
      throw new ProblemException(
          Problem.of(404, "route_not_found", "The page /docs has no such file."));
    }
    return Reply.bytes(ContentTypes.JSON, ParsedDescription.JSON);
  }

  /** Returns the content of a file that the program contains. */
  private static byte[] read(String name) {
    try (InputStream in = PageRoutes.class.getResourceAsStream(name)) {
      if (in == null) {
        throw new IllegalStateException("the program lacks its file " + name);
      }
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
