package io.ottla.http.routing;

import io.ottla.http.problem.HttpErrors;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.FairPermits;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * An entry in the route table: a method, a path and a handler for each supported body type. Path
 * segments in braces are parameters.
 *
 * @param isSafe whether the route is read-only (RFC 9110, 9.2.1), so that HEAD requests and links
 *     from web pages may use it
 * @param servedBy the nodes that run the handler
 * @param permission the required permission; empty only in tests, where it restricts the route to
 *     administrators
 * @param deduplication the mechanisms that the handler supports; requests with any other are
 *     rejected
 */
public record Route(
    String method,
    List<String> segments,
    Map<MediaType, BodyHandler> handlers,
    boolean isSafe,
    ServedBy servedBy,
    Optional<Permission> permission,
    Set<Deduplication> deduplication) {
  /** The nodes that run a route's handler. */
  public enum ServedBy {
    /** The controller, to which other nodes forward the request. */
    CONTROLLER,
    /** The receiving node. */
    ANY_NODE,
    /**
     * The receiving node, which does not abort the request when it is isolated. For GET, it also
     * accepts its last known tokens however long it has been isolated. Only for routes that an
     * operator needs to diagnose or end the isolation.
     */
    ANY_NODE_EVEN_IF_ISOLATED
  }

  /** A handler, together with the way it receives the request body. */
  public sealed interface BodyHandler {
    /**
     * A handler that is called after the entire body has been read.
     *
     * @param maxBodyBytes the maximum body size after decompression
     */
    record Buffered(RequestHandler handler, int maxBodyBytes) implements BodyHandler {
      /**
       * The limit for bodies that contain only parameters. The largest of these are offset lists.
       */
      private static final int DEFAULT_MAX_BODY_BYTES = 1024 * 1024;

      /** Uses the default body size limit. */
      Buffered(RequestHandler handler) {
        this(handler, DEFAULT_MAX_BODY_BYTES);
      }
    }

    /** A handler that reads the body as it arrives. */
    record Streaming(StreamingRequestHandler handler) implements BodyHandler {}
  }

  /**
   * Returns a route that accepts JSON bodies.
   *
   * @param path a path template, such as {@code /topic/{name}}
   */
  public static Route of(String method, String path, RequestHandler handler) {
    return of(method, path, Map.of(MediaType.JSON, new BodyHandler.Buffered(handler)));
  }

  /** Returns a route with a handler for each accepted media type. */
  public static Route of(String method, String path, Map<MediaType, BodyHandler> handlers) {
    return new Route(
        method,
        List.of(path.substring(1).split("/", -1)),
        Map.copyOf(handlers),
        method.equals("GET"),
        ServedBy.CONTROLLER,
        Optional.empty(),
        Set.of());
  }

  /**
   * Returns a {@code GET} route for large responses, which limits how many are built concurrently.
   */
  public static Route listing(String path, RequestHandler handler) {
    return of("GET", path, new ListingHandler(handler));
  }

  /**
   * Returns a copy that requires the given permission. Its handlers run as the {@link Claimant} of
   * the caller, or of all unauthenticated clients if no permission is required.
   */
  public Route requires(Permission required) {
    Map<MediaType, BodyHandler> charged = new HashMap<>();
    handlers.forEach((type, handler) -> charged.put(type, ChargedHandlers.of(handler, required)));
    return new Route(
        method,
        segments,
        Map.copyOf(charged),
        isSafe,
        servedBy,
        Optional.of(required),
        deduplication);
  }

  /** Returns a copy that requires permission for the action on at least one resource. */
  public Route requires(Action action) {
    return requires(new Permission.AnyResource(action));
  }

  /**
   * Returns a copy for a list that any role or grant allows, and whose handler omits what the
   * principal may not see.
   */
  public Route filtered() {
    return requires(new Permission.Any());
  }

  /** Returns a copy that requires no authentication. */
  public Route allowAnonymous() {
    return requires(new Permission.None());
  }

  /** Returns whether the route requires no authentication. */
  public boolean isAnonymous() {
    return permission.filter(Permission::allowsAnonymous).isPresent();
  }

  /** Returns a copy with other handlers, which {@link #requires} does not charge again. */
  public Route withHandlers(Map<MediaType, BodyHandler> newHandlers) {
    return new Route(method, segments, newHandlers, isSafe, servedBy, permission, deduplication);
  }

  /** Returns a copy that is not treated as read-only, although it is a GET. */
  public Route withSideEffects() {
    return new Route(method, segments, handlers, false, servedBy, permission, deduplication);
  }

  /** Returns a copy whose handler runs on the receiving node instead of the controller. */
  public Route onAnyNode() {
    return new Route(
        method, segments, handlers, isSafe, ServedBy.ANY_NODE, permission, deduplication);
  }

  /** Returns a copy that is served by {@link ServedBy#ANY_NODE_EVEN_IF_ISOLATED}. */
  public Route onAnyNodeEvenIfIsolated() {
    return new Route(
        method,
        segments,
        handlers,
        isSafe,
        ServedBy.ANY_NODE_EVEN_IF_ISOLATED,
        permission,
        deduplication);
  }

  /** Returns a copy whose handler supports the given deduplication mechanisms. */
  public Route deduplicatesBy(Deduplication... mechanisms) {
    return new Route(method, segments, handlers, isSafe, servedBy, permission, Set.of(mechanisms));
  }

  /**
   * Returns whether a token may be sent as {@code access_token} (RFC 6750, 2.3), because a
   * browser's {@code EventSource} cannot set headers.
   */
  public boolean acceptsTokenInUrl() {
    return permission.orElse(null) instanceof Permission.AnyResource(Action action)
        && action == Action.READ;
  }

  /** Returns whether the given path segments match this route. */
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

  /** Returns whether the segment at the given index is a parameter. */
  public boolean isParameter(int index) {
    return segments.get(index).startsWith("{");
  }

  /**
   * Limits the concurrency of a handler whose responses are large or grow with the server's data. A
   * response's memory is reserved before its permit is released, so that queued requests hold no
   * response memory. Thread-safe.
   */
  private static final class ListingHandler implements RequestHandler {
    private static final int MAX_CONCURRENT = 2;
    private static final Duration PERMIT_TIMEOUT = Duration.ofSeconds(30);

    private final RequestHandler handler;
    private final FairPermits permits = new FairPermits(MAX_CONCURRENT);

    ListingHandler(RequestHandler handler) {
      this.handler = handler;
    }

    @Override
    public Reply handle(Request request) throws InterruptedException {
      try (var _ =
          permits.tryAcquire(PERMIT_TIMEOUT).orElseThrow(HttpErrors.OVERLOADED::exception)) {
        Reply reply = handler.handle(request);
        if (reply instanceof Reply.Buffered buffered) {
          MemoryReservation memory = request.memory().response();
          buffered.body().trim();
          if (!memory.ensureReserved(
              buffered.body().heapBytes(), SlowClientMonitor.RESPONSE_MEMORY_TIMEOUT)) {
            throw HttpErrors.OVERLOADED.exception();
          }
        }
        return reply;
      }
    }
  }

  /**
   * The minimum permission required to call a route. Services additionally authorize the specific
   * resources in the request.
   */
  public sealed interface Permission {

    /** Requires no authentication. */
    record None() implements Permission {}

    /**
     * Requires no authentication, but tells the handler who sent valid credentials. Any other
     * sender has no permissions.
     */
    record OptionalCredentials() implements Permission {}

    /** Requires valid credentials, but no particular permission. */
    record Authenticated() implements Permission {}

    /** Requires a role or a grant, whichever it is. */
    record Any() implements Permission {}

    /** Requires permission for the action on at least one resource. */
    record AnyResource(Action action) implements Permission {}

    /**
     * Requires permission for the action on all resources, because the response covers all of them.
     */
    record AllResources(Action action) implements Permission {}

    /** Like {@link AllResources}, for a response that also covers all groups and queues. */
    record AllGroups(Action action) implements Permission {}

    /** Returns whether a request without credentials is served. */
    default boolean allowsAnonymous() {
      return this instanceof None || this instanceof OptionalCredentials;
    }

    /** Returns a description for error messages. */
    default String text() {
      return switch (this) {
        case None _, OptionalCredentials _ -> "nothing";
        case Authenticated _ -> "valid credentials";
        case Any _ -> "any role or grant";
        case AnyResource(Action action) -> describe(action);
        case AllResources(Action action) ->
            action.isGrantable() ? "the grant " + action.text() + ":*" : describe(action);
        case AllGroups(Action action) -> "the grant " + action.text() + ":*@*";
      };
    }

    private static String describe(Action action) {
      return switch (action) {
        case READ -> "consume or read";
        case OPERATE -> "the role operator";
        case ADMINISTER -> "the role admin";
        default -> action.text();
      };
    }

    /** Returns whether the given permissions satisfy this requirement. */
    default boolean isGrantedBy(Permissions permissions) {
      return switch (this) {
        case None _, OptionalCredentials _, Authenticated _ -> true;
        case Any _ -> !permissions.isEmpty();
        case AnyResource(Action action) -> permissions.allows(action);
        case AllResources(Action action) -> permissions.allowsEverywhere(action);
        case AllGroups(Action action) -> permissions.allowsInAllGroups(action);
      };
    }
  }
}
