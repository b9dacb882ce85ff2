package io.ottla.http.handler.audit;

import static io.ottla.security.authorization.Action.ADMINISTER;

import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Permission;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.Page;
import io.ottla.security.audit.AuditEntry;
import io.ottla.security.audit.AuditEntry.AuditOutcome;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Grant;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.authorization.Permissions.Role;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Routes that return the current principal and the audit log. Thread-safe. */
public final class CallerRoutes {
  private final AuditLog auditLog;
  private final int node;

  public CallerRoutes(AuditLog auditLog, int node) {
    this.auditLog = auditLog;
    this.node = node;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "/caller", this::describe)
            .requires(new Permission.Authenticated())
            .onAnyNodeEvenIfIsolated(),
        Route.listing("/audit", this::audit).requires(ADMINISTER));
  }

  /**
   * The response of {@code GET /caller}.
   *
   * @param permissions the role and grants, in configuration syntax; empty if the principal has no
   *     permissions
   */
  record CallerJson(
      String name, String authentication, List<String> permissions, String owner, MayJson may) {}

  /** What a user interface may offer, so that it need not interpret grants. */
  record MayJson(
      boolean administer,
      boolean operate,
      boolean describeAll,
      boolean createQueue,
      boolean createWebhook,
      boolean register,
      boolean produce,
      boolean erase) {
    static MayJson of(Permissions permissions, Optional<String> cluster, Optional<String> topic) {
      return new MayJson(
          permissions.allows(ADMINISTER),
          permissions.allows(Action.OPERATE),
          permissions.allowsInAllGroups(Action.DESCRIBE),
          permissions.allowsSomeNewQueue(),
          permissions.allows(Action.MANAGE_WEBHOOK),
          permissions.allows(Action.REGISTER),
          permissions.allows(Action.PRODUCE, cluster, topic),
          permissions.allows(Action.ERASE, cluster, topic));
    }
  }

  /** {@code GET /caller}: returns the authenticated principal and its permissions. */
  private Reply describe(Request request) {
    Fields fields = request.fields(Set.of("cluster", "topic"));
    Principal principal = request.principal();
    return Reply.json(
        200,
        new CallerJson(
            principal.name(),
            principal.authentication().text(),
            formatPermissions(principal.permissions()),
            principal.permissions().owner().id(),
            MayJson.of(principal.permissions(), fields.text("cluster"), fields.text("topic"))));
  }

  private static List<String> formatPermissions(Permissions permissions) {
    return Stream.concat(
            permissions.role().stream().map(Role::text),
            permissions.grants().stream().map(Grant::toString))
        .toList();
  }

  /**
   * The response of {@code GET /audit}.
   *
   * @param node the id of the node that recorded the entries
   * @param since the time at which that node started recording
   */
  record AuditJson(
      int node, Instant since, List<AuditEntry> entries, Optional<String> nextCursor) {}

  /**
   * {@code GET /audit}: returns the most recent entries from this node's in-memory audit buffer.
   */
  private Reply audit(Request request) {
    Fields fields = request.fields(Set.of("outcome", "limit", "cursor"));
    // The entries of another node or process are another list.
    var paging = new Paging("audit-" + node + "-" + auditLog.since().toEpochMilli());
    Page<AuditEntry> page = auditLog.newest(parseOutcomes(fields), paging.parse(fields));
    return Reply.json(
        200, new AuditJson(node, auditLog.since(), page.items(), paging.nextCursor(page)));
  }

  private static Set<AuditOutcome> parseOutcomes(Fields fields) {
    Optional<String> filter = fields.text("outcome");
    if (filter.isEmpty()) {
      return EnumSet.allOf(AuditOutcome.class);
    }
    return Arrays.stream(AuditOutcome.values())
        .filter(outcome -> outcome.text().equals(filter.get()))
        .findAny()
        .map(Set::of)
        .orElseThrow(
            () -> fields.invalid("outcome", "must be one of changed, revealed, failed, denied"));
  }
}
