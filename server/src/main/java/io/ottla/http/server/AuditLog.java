package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.http.handler.audit.AuditEntries;
import io.ottla.http.handler.audit.AuditEntry;
import io.ottla.http.handler.audit.AuditEntry.AuditKind;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Permission;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.response.SlowClients.WatchedClient;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Action;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs who changed what: each request that needs an operator or administrator and changes
 * something, and each request that was refused because of its caller. The log has the fields of
 * changes, which hold no secrets. Other bodies may be events, and no answer is logged. The newest
 * entries are also kept in memory, whether the logger is on or off. Thread-safe.
 */
public final class AuditLog {
  /** The name of the logger, which is on if it logs messages of level INFO. */
  public static final String LOGGER = "audit";

  private static final Logger LOG = LoggerFactory.getLogger(LOGGER);

  /** The statuses of requests that were refused because of their caller. */
  private static final Set<Integer> DENIED = Set.of(401, 403);

  private static final Set<Action> OF_OPERATORS = Set.of(Action.OPERATE, Action.ADMINISTER);

  private final AuditEntries entries = new AuditEntries();

  /** The newest entries. */
  AuditEntries entries() {
    return entries;
  }

  /**
   * Logs a request with its outcome, if it belongs here.
   *
   * @param route the route; null if none was found
   * @param caller the caller; null if it is not known
   * @param read the request as its handler saw it; null if it was refused before
   * @param status the status of the answer
   */
  void write(
      RequestHead head,
      WatchedClient client,
      @Nullable Route route,
      @Nullable Principal caller,
      @Nullable Request read,
      int status) {
    boolean isDenied = DENIED.contains(status);
    if (isDenied || isChange(route)) {
      AuditEntry entry =
          new AuditEntry(
              Instant.now().truncatedTo(ChronoUnit.MILLIS),
              isDenied ? AuditKind.DENIED : AuditKind.CHANGED,
              caller == null ? AccessLog.UNKNOWN : AccessLog.printable(caller.name()),
              caller == null ? AccessLog.UNKNOWN : caller.credentialId(),
              AccessLog.remote(client),
              AccessLog.printable(head.method()),
              AccessLog.printable(head.target().path()),
              read != null && isChange(route) && !hasUrl(route) ? fields(read) : "",
              status);
      entries.add(entry);
      log(entry);
    }
  }

  /** Logs a change or a refusal of another protocol, whose texts may be the client's. */
  void write(AuditEntry entry) {
    AuditEntry printable =
        new AuditEntry(
            entry.time(),
            entry.outcome(),
            AccessLog.printable(entry.caller()),
            entry.credential(),
            entry.remote(),
            entry.method(),
            entry.path(),
            AccessLog.printable(entry.fields()),
            entry.status());
    entries.add(printable);
    log(printable);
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

  /** Returns whether the fields may have the URL of a webhook, which often is a secret. */
  private static boolean hasUrl(@Nullable Route route) {
    return route != null && route.segments().getFirst().equals("webhook");
  }

  private static boolean isChange(@Nullable Route route) {
    return route != null
        && !route.isSafe()
        && route.permission().orElse(null) instanceof Permission.Some(Action action)
        && OF_OPERATORS.contains(action);
  }

  /** Returns the JSON body of a request; an uploaded body is not read here, and thus empty. */
  private static String fields(Request read) {
    return AccessLog.printable(new String(read.body(), 0, read.bodyLengthBytes(), UTF_8));
  }
}
