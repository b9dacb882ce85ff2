package io.ottla.http.server;

import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Permission;
import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.response.Reply;
import io.ottla.security.audit.AuditEntry.AuditOutcome;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Action;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Logs every mutating request that manages a queue or requires operator or administrator
 * permissions, every change of a schema registry, and every request that fails authentication or
 * authorization.
 *
 * <p>Bodies are logged only for such mutations, and without secrets; see {@link AuditFields}. Other
 * bodies, which may contain events, and response bodies are never logged. Thread-safe.
 */
final class HttpAudit {
  /** The statuses of authentication and authorization failures. */
  private static final Set<Integer> DENIED_STATUSES = Set.of(401, 403);

  private static final Set<Action> AUDITED_ACTIONS =
      Set.of(Action.MANAGE_QUEUE, Action.MANAGE_WEBHOOK, Action.OPERATE, Action.ADMINISTER);

  private final AuditLog log;

  HttpAudit(AuditLog log) {
    this.log = log;
  }

  /**
   * Logs a request if it is an audited change or was denied.
   *
   * @param route null if no route matched
   * @param principal null if the request was not authenticated
   * @param request null if the request was rejected before it reached its handler
   */
  void write(
      RequestHead head,
      MonitoredClient client,
      @Nullable Route route,
      @Nullable Principal principal,
      @Nullable Request request,
      Reply reply) {
    if (head.target().path().startsWith("/ingest/") && (route == null || route.isAnonymous())) {
      // These paths are public, so anyone could flood the log. Webhooks count their own rejections.
      return;
    }
    boolean isDenied = DENIED_STATUSES.contains(reply.status());
    boolean isChange = isChange(route) || reply.headers().containsKey(Reply.CHANGED_HEADER);
    if (isDenied || isChange) {
      String fields =
          request != null && route != null && isChange
              ? AuditFields.of(route, request, reply.status())
              : "";
      log.write(
          isDenied ? AuditOutcome.DENIED : AuditOutcome.CHANGED,
          Optional.ofNullable(principal),
          AccessLog.remoteAddress(client),
          new AuditLog.Operation(
              "http",
              head.method(),
              head.target().path(),
              fields,
              Integer.toString(reply.status())));
    }
  }

  private static boolean isChange(@Nullable Route route) {
    return route != null
        && !route.isSafe()
        && route.permission().orElse(null) instanceof Permission.AnyResource(Action action)
        && AUDITED_ACTIONS.contains(action);
  }
}
