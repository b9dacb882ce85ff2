package io.ottla.http.server;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.head.PercentEncoding;
import io.ottla.http.wire.head.RequestHead;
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

/** The table of all routes, searched by method and path. Immutable. */
public final class RouteTable {
  static final String OPTIONS = "OPTIONS";

  /** The path of the page for browsers. */
  static final String CONSOLE = "/console";

  private final List<Route> routes;

  /** The routes without parameters, by method and path. Most requests are for these. */
  private final Map<String, Map<String, Route>> fixed = new HashMap<>();

  /** All routes by their first segment, which is never a parameter. */
  private final Map<String, List<Route>> byNoun;

  /** The result of a search. */
  sealed interface Match {
    /** The route, and the values of its path parameters. */
    record Found(Route route, List<String> parameters) implements Match {}

    /** The path is known, with other methods. */
    record OtherMethods(List<String> allow) implements Match {}

    /**
     * No route has this path.
     *
     * @param meant the path of a route that differs only by plurals or a last slash
     */
    record Nothing(Optional<String> meant) implements Match {}
  }

  /** Creates a table of these routes. The first route that matches is taken. */
  public RouteTable(List<Route> routes) {
    this.routes = List.copyOf(routes);
    this.byNoun = routes.stream().collect(Collectors.groupingBy(one -> one.segments().getFirst()));
    for (Route route : routes) {
      boolean hasParameters = route.segments().stream().anyMatch(s -> s.startsWith("{"));
      if (!hasParameters) {
        fixed
            .computeIfAbsent(route.method(), method -> new HashMap<>())
            .put("/" + String.join("/", route.segments()), route);
      }
    }
  }

  /** All routes, in the order given. */
  List<Route> routes() {
    return routes;
  }

  /** Returns the route of a request. A browser that asks for {@code /} gets the console. */
  Match find(RequestHead request) throws ProblemException {
    String path = request.target().path();
    boolean isForConsole = path.equals("/") && asksForPage(request);
    return find(request.method(), isForConsole ? CONSOLE : path);
  }

  private static boolean asksForPage(RequestHead request) {
    return request.headers().list("Accept").toLowerCase(Locale.ROOT).contains("text/html");
  }

  /**
   * Searches for a path as it came in, still percent-encoded. HEAD finds the GET of a safe route.
   * OPTIONS finds the methods of the path, or those of all routes if it asks for the server as a
   * whole.
   */
  Match find(String method, String rawPath) throws ProblemException {
    Map<String, Route> ofMethod = fixed.get(method);
    Route route = ofMethod == null ? null : ofMethod.get(rawPath);
    if (route != null) {
      return new Match.Found(route, List.of());
    }
    if (method.equals(OPTIONS) && (rawPath.equals("*") || rawPath.equals("/"))) {
      return new Match.OtherMethods(methodsOf(routes));
    }
    return search(method, segmentsOf(rawPath));
  }

  private Match search(String method, List<String> path) {
    List<Route> ofNoun = byNoun.getOrDefault(path.isEmpty() ? "" : path.getFirst(), List.of());
    List<Route> ofPath = ofNoun.stream().filter(route -> route.matches(path)).toList();
    for (Route route : ofPath) {
      if (route.method().equals(method) || (method.equals("HEAD") && route.isSafe())) {
        return new Match.Found(route, parameters(route, path));
      }
    }
    return ofPath.isEmpty()
        ? new Match.Nothing(meant(path))
        : new Match.OtherMethods(methodsOf(ofPath));
  }

  private Optional<String> meant(List<String> path) {
    List<String> given =
        path.size() > 1 && path.getLast().isEmpty() ? path.subList(0, path.size() - 1) : path;
    return routes.stream()
        .filter(route -> resembles(route, given))
        .findFirst()
        .map(route -> "/" + String.join("/", route.segments()));
  }

  private static boolean resembles(Route route, List<String> path) {
    return route.segments().size() == path.size()
        && IntStream.range(0, path.size())
            .allMatch(
                i ->
                    route.isParameter(i)
                        || singular(route.segments().get(i)).equals(singular(path.get(i))));
  }

  private static String singular(String noun) {
    return noun.endsWith("s") ? noun.substring(0, noun.length() - 1) : noun;
  }

  private static List<String> methodsOf(List<Route> routes) {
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

  private static List<String> segmentsOf(String rawPath) throws ProblemException {
    List<String> segments = new ArrayList<>();
    if (rawPath.startsWith("/")) {
      for (String segment : rawPath.substring(1).split("/", -1)) {
        String decoded = PercentEncoding.decode(segment, false);
        if (decoded == null) {
          throw new ProblemException(
              Problem.of(400, "bad_request", "The path is not valid percent-encoded UTF-8."));
        }
        segments.add(decoded);
      }
    }
    return segments;
  }
}
