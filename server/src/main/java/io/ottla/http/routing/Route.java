package io.ottla.http.routing;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.wire.head.Media;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.SlowClients;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * A line of the table of routes: a method, a path, and the handler for each type of body. Path
 * segments in braces are parameters.
 *
 * @param isSafe whether the route only reads (RFC 9110, 9.2.1), so that HEAD and links on pages may
 *     use it
 * @param isOfNode whether each node answers for itself, and passes such requests to no other node
 * @param permission what a caller needs; empty only in tests, where only administrators may then
 *     use the route
 */
public record Route(
    String method,
    List<String> segments,
    Map<Media, Handling> handlings,
    boolean isSafe,
    boolean isOfNode,
    Optional<Permission> permission) {
  /** The handler of a request, and the way in which the body is read. */
  public sealed interface Handling {
    /**
     * A handler that is called when the body has been read whole.
     *
     * @param maxBodyBytes the size of the largest body that is read, decoded
     */
    record OfWhole(RequestHandler handler, int maxBodyBytes) implements Handling {
      /** The largest body that consists of fields. The longest are lists of offsets. */
      private static final int MAX_FIELDS_BYTES = 1024 * 1024;

      /** Creates the handling of bodies that consist of fields. */
      OfWhole(RequestHandler handler) {
        this(handler, MAX_FIELDS_BYTES);
      }
    }

    /** A handler that reads the body itself. */
    record OfArriving(StreamingRequestHandler handler) implements Handling {}
  }

  /** Returns a route of {@code path}, such as {@code /topic/{name}}, whose bodies are JSON. */
  public static Route of(String method, String path, RequestHandler handler) {
    return of(method, path, Map.of(Media.JSON, new Handling.OfWhole(handler)));
  }

  /** Returns a route of {@code path} that takes several types of bodies. */
  public static Route of(String method, String path, Map<Media, Handling> handlings) {
    return new Route(
        method,
        List.of(path.substring(1).split("/", -1)),
        Map.copyOf(handlings),
        method.equals("GET"),
        false,
        Optional.empty());
  }

  /** Returns a route for {@code GET} whose answers are large, so that few are made at a time. */
  public static Route listing(String path, RequestHandler handler) {
    return of("GET", path, new Listing(handler));
  }

  /** Returns the same route, for callers with this permission. */
  public Route needs(Permission needed) {
    return new Route(method, segments, handlings, isSafe, isOfNode, Optional.of(needed));
  }

  /** Returns the same route, for callers with the right to this action. */
  public Route needs(Action action) {
    return needs(new Permission.Some(action));
  }

  /** Returns the same route, for callers without credentials, too. */
  public Route forAnybody() {
    return needs(new Permission.None());
  }

  /** Returns the same route, marked as one with effects although it is a GET. */
  public Route withEffects() {
    return new Route(method, segments, handlings, false, isOfNode, permission);
  }

  /** Returns the same route, marked as one that each node answers for itself. */
  public Route ofNode() {
    return new Route(method, segments, handlings, isSafe, true, permission);
  }

  /** Returns whether a path of these segments belongs to this route. */
  public boolean matches(List<String> path) {
    if (path.size() != segments.size()) {
      return false;
    }
    for (int i = 0; i < path.size(); i++) {
      if (!isParameter(i) && !segments.get(i).equals(path.get(i))) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether the segment with index {@code n} is a parameter. */
  public boolean isParameter(int n) {
    return segments.get(n).startsWith("{");
  }

  /**
   * Limits answers that are large, or whose size grows with the server's data. Few of them are made
   * at a time. Each has its memory before the next is begun, so that waiting requests hold nothing.
   * Thread-safe.
   */
  private static final class Listing implements RequestHandler {
    private static final int AT_A_TIME = 2;
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final RequestHandler handler;
    private final Semaphore turns = new Semaphore(AT_A_TIME, true);

    Listing(RequestHandler handler) {
      this.handler = handler;
    }

    @Override
    public Reply handle(Request request)
        throws InvalidJsonException, ProblemException, InterruptedException {
      if (!turns.tryAcquire(PATIENCE.toMillis(), TimeUnit.MILLISECONDS)) {
        throw ProblemException.overloaded();
      }
      try {
        Reply reply = handler.handle(request);
        boolean isHeld =
            !(reply instanceof Reply.Whole whole)
                || request
                    .memory()
                    .answer()
                    .reserve(whole.body().array().length, SlowClients.ROOM_PATIENCE);
        if (!isHeld) {
          throw ProblemException.overloaded();
        }
        return reply;
      } finally {
        turns.release();
      }
    }
  }

  /** What a caller needs to use a route at all. The use case checks the names of the request. */
  public sealed interface Permission {

    /** Nothing: anybody may use the route, also without credentials. */
    record None() implements Permission {}

    /** Credentials that count. The caller may have no rights at all. */
    record Known() implements Permission {}

    /** The right to an action on anything. */
    record Some(Action action) implements Permission {}

    /** The right to an action on everything, as the answer is about everything. */
    record All(Action action) implements Permission {}

    /** The text of this permission, for messages. */
    default String text() {
      return switch (this) {
        case None _ -> "nothing";
        case Known _ -> "valid credentials";
        case Some(Action action) -> action.text();
        case All(Action action) -> action.text() + " everything";
      };
    }

    /** Returns whether these rights are enough. */
    default boolean isIn(Permissions rights) {
      return switch (this) {
        case None _, Known _ -> true;
        case Some(Action action) -> rights.allows(action);
        case All(Action action) -> rights.allowsEverywhere(action);
      };
    }
  }
}
