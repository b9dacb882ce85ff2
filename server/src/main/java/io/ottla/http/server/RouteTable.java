package io.ottla.http.server;

import io.ottla.http.routing.Route;
import io.ottla.http.wire.head.PercentEncoding;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.Names;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Looks up routes by method and path. Immutable. */
public final class RouteTable {
  static final String OPTIONS = "OPTIONS";

  /** The path of the web console. */
  static final String CONSOLE = "/console";

  final List<Route> routes;

  /** Routes without path parameters, by method and path. This is the common case. */
  private final Map<String, Map<String, Route>> staticRoutes = new HashMap<>();

  /** All routes by their first segment, which is never a parameter. */
  private final Map<String, List<Route>> byFirstSegment;

  /** The result of a lookup. */
  sealed interface Match {
    /** The matching route and the values of its path parameters. */
    record Found(Route route, List<String> parameters) implements Match {}

    /** The path exists but does not support the method. */
    record MethodNotAllowed(List<String> allow) implements Match {}

    /**
     * No route matches the path.
     *
     * @param suggestion a route's path that differs only in plurals or a trailing slash
     */
    record NotFound(Optional<String> suggestion) implements Match {}
  }

  /** Creates a table of the given routes. The first matching route wins. */
  public RouteTable(List<Route> routes) {
    this.routes = List.copyOf(routes);
    this.byFirstSegment =
        routes.stream().collect(Collectors.groupingBy(route -> route.segments().getFirst()));
    for (Route route : routes) {
      boolean hasParameters = route.segments().stream().anyMatch(s -> s.startsWith("{"));
      if (!hasParameters) {
        staticRoutes
            .computeIfAbsent(route.method(), method -> new HashMap<>())
            .put("/" + String.join("/", route.segments()), route);
      }
    }
  }

  /**
   * Looks up the route for a request. A request for {@code /} that accepts HTML gets the console.
   */
  Match find(RequestHead request) {
    String path = request.target().path();
    boolean isForConsole = path.equals("/") && acceptsHtml(request);
    return find(request.method(), isForConsole ? CONSOLE : path);
  }

  private static boolean acceptsHtml(RequestHead request) {
    return request.headers().list("Accept").toLowerCase(Locale.ROOT).contains("text/html");
  }

  /**
   * Looks up a percent-encoded path. HEAD matches the GET of a safe route. OPTIONS yields the
   * path's allowed methods, or those of all routes if the path is {@code *} or {@code /}.
   */
  Match find(String method, String rawPath) {
    Map<String, Route> routesByPath = staticRoutes.get(method);
    Route route = routesByPath == null ? null : routesByPath.get(rawPath);
    if (route != null) {
      return new Match.Found(route, List.of());
    }
    if (method.equals(OPTIONS) && (rawPath.equals("*") || rawPath.equals("/"))) {
      return new Match.MethodNotAllowed(allowedMethods(routes));
    }
    // Confluent's registry ignores a trailing slash, so the URLs in its tools can have one.
    boolean hasIgnoredSlash = rawPath.startsWith("/registry/") && rawPath.endsWith("/");
    String path = hasIgnoredSlash ? rawPath.substring(0, rawPath.length() - 1) : rawPath;
    return search(method, decodeSegments(path));
  }

  private Match search(String method, List<String> path) {
    List<Route> candidates =
        byFirstSegment.getOrDefault(path.isEmpty() ? "" : path.getFirst(), List.of());
    List<Route> pathMatches = candidates.stream().filter(route -> route.matches(path)).toList();
    for (Route route : pathMatches) {
      if (route.method().equals(method) || (method.equals("HEAD") && route.isSafe())) {
        return new Match.Found(route, parameters(route, path));
      }
    }
    return pathMatches.isEmpty()
        ? new Match.NotFound(suggestPath(path))
        : new Match.MethodNotAllowed(allowedMethods(pathMatches));
  }

  private Optional<String> suggestPath(List<String> path) {
    List<String> trimmedPath =
        path.size() > 1 && path.getLast().isEmpty() ? path.subList(0, path.size() - 1) : path;
    return routes.stream()
        .filter(route -> resembles(route, trimmedPath))
        .findFirst()
        .map(route -> "/" + String.join("/", route.segments()));
  }

  private static boolean resembles(Route route, List<String> path) {
    return route.segments().size() == path.size()
        && IntStream.range(0, path.size())
            .allMatch(i ->
                route.isParameter(i)
                    || singular(route.segments().get(i)).equals(singular(path.get(i))));
  }

  private static String singular(String segment) {
    return segment.endsWith("s") ? segment.substring(0, segment.length() - 1) : segment;
  }

  private static List<String> allowedMethods(List<Route> routes) {
    TreeSet<String> methods = new TreeSet<>(Set.of(OPTIONS));
    for (Route route : routes) {
      methods.add(route.method());
      if (route.isSafe()) {
        methods.add("HEAD");
      }
    }
    return List.copyOf(methods);
  }

  private static List<String> parameters(Route route, List<String> path) {
    List<String> parameters = new ArrayList<>();
    for (int i = 0; i < path.size(); i++) {
      if (route.isParameter(i)) {
        parameters.add(path.get(i));
      }
    }
    return parameters;
  }

  private static List<String> decodeSegments(String rawPath) {
    List<String> segments = new ArrayList<>();
    if (rawPath.startsWith("/")) {
      for (String segment : rawPath.substring(1).split("/", -1)) {
        String decoded = PercentEncoding.decode(segment, false);
        if (decoded == null) {
          throw new ServiceException(
              ErrorCode.BAD_REQUEST, "The path is not valid percent-encoded UTF-8.");
        }
        // A proxy such as nginx decodes and resolves these to select a rule, but forwards the
        // original path, which may match another route here.
        if (Names.hasDotSegment(decoded)) {
          throw new ServiceException(
              ErrorCode.BAD_REQUEST,
              "The path must not contain \".\" or \"..\" as a segment. To address a resource with"
                  + " such a name, put \"-\" in its place, and the name in \"path_name\".");
        }
        segments.add(decoded);
      }
    }
    return segments;
  }
}
