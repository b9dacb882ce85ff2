package io.ottla.http.server;

import io.ottla.http.problem.Problem;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Permission;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.response.Reply;
import io.ottla.security.audit.AuditedRequest;
import io.ottla.security.authorization.Action;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reports the errors of HTTP requests to the audit log. Services report what they do. Stateless.
 */
final class HttpAudit {
  /** The statuses of authentication and authorization failures. */
  private static final Set<Integer> DENIED_STATUSES = Set.of(401, 403);

  private static final Set<Action> ADMINISTRATIVE_ACTIONS =
      Set.of(Action.MANAGE_QUEUE, Action.MANAGE_WEBHOOK, Action.OPERATE, Action.ADMINISTER);

  private HttpAudit() {}

  /**
   * Reports the result of a request.
   *
   * @param route null if no route matched
   */
  static void report(AuditedRequest request, RequestHead head, @Nullable Route route, Reply reply) {
    if (reply.status() < 400) {
      return;
    }
    if (head.isIngest() && (route == null || route.isAnonymous())) {
      // These paths are public, so anyone could flood the log. Webhooks count their own rejections.
      return;
    }
    String error = reply.problem().map(Problem::code).orElse(Integer.toString(reply.status()));
    if (DENIED_STATUSES.contains(reply.status())) {
      request.deny(error);
    } else {
      request.fail(error, route != null && isAdministrative(route));
    }
  }

  private static boolean isAdministrative(Route route) {
    return !route.isSafe()
        && route.permission().orElse(null) instanceof Permission.AnyResource(Action action)
        && ADMINISTRATIVE_ACTIONS.contains(action);
  }
}
