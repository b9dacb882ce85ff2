package io.ottla.http.server;

import io.ottla.http.handler.audit.AuditEntries;
import io.ottla.http.handler.audit.AuditEntry;
import io.ottla.http.handler.audit.AuditEntry.AuditOutcome;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Permission;
import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.response.Reply;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Action;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs every mutating request that manages a queue or requires operator or administrator
 * permissions, every change of a schema registry, and every request that fails authentication or
 * authorization.
 *
 * <p>Bodies are logged only for such mutations, and without secrets; see {@link AuditFields}. Other
 * bodies, which may contain events, and response bodies are never logged. Recent entries are also
 * kept in memory, even if the logger is disabled. Thread-safe.
 */
public final class AuditLog {
  /** The logger name. Set its level to INFO to enable the audit log. */
  public static final String LOGGER = "audit";

  private static final Logger LOG = LoggerFactory.getLogger(LOGGER);

  /** The statuses of authentication and authorization failures. */
  private static final Set<Integer> DENIED_STATUSES = Set.of(401, 403);

  private static final Set<Action> AUDITED_ACTIONS =
      Set.of(Action.MANAGE_QUEUE, Action.MANAGE_WEBHOOK, Action.OPERATE, Action.ADMINISTER);

  private final AuditEntries entries = new AuditEntries();

  /** Returns the in-memory buffer of recent entries. */
  AuditEntries entries() {
    return entries;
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
      AuditEntry entry =
          new AuditEntry(
              Instant.now().truncatedTo(ChronoUnit.MILLIS),
              isDenied ? AuditOutcome.DENIED : AuditOutcome.CHANGED,
              principal == null ? AccessLog.UNKNOWN : AccessLog.sanitize(principal.name()),
              principal == null ? AccessLog.UNKNOWN : principal.credentialId(),
              AccessLog.remoteAddress(client),
              AccessLog.sanitize(head.method()),
              AccessLog.sanitize(head.target().path()),
              request != null && route != null && isChange
                  ? AuditFields.of(route, request, reply.status())
                  : "",
              reply.status());
      entries.add(entry);
      log(entry);
    }
  }

  /** Logs an entry from another protocol, after sanitizing its client-supplied values. */
  void write(AuditEntry entry) {
    AuditEntry sanitized =
        new AuditEntry(
            entry.time(),
            entry.outcome(),
            AccessLog.sanitize(entry.caller()),
            entry.credential(),
            entry.remote(),
            entry.method(),
            entry.path(),
            AccessLog.sanitize(entry.fields()),
            entry.status());
    entries.add(sanitized);
    log(sanitized);
  }

  private static void log(AuditEntry entry) {
    LOG.atInfo()
        .addKeyValue("caller", entry.caller())
        .addKeyValue("credential", entry.credential())
        .addKeyValue("remote", entry.remote())
        .addKeyValue("method", entry.method())
        .addKeyValue("path", entry.path())
        .addKeyValue("fields", entry.fields())
        .addKeyValue("status", entry.status())
        .log(entry.outcome().text());
  }

  private static boolean isChange(@Nullable Route route) {
    return route != null
        && !route.isSafe()
        && route.permission().orElse(null) instanceof Permission.AnyResource(Action action)
        && AUDITED_ACTIONS.contains(action);
  }
}
