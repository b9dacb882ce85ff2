package io.ottla.http.handler.audit;

import static io.ottla.security.authorization.Action.ADMINISTER;

import io.ottla.http.codec.Fields;
import io.ottla.http.handler.audit.AuditEntry.AuditKind;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Permission;
import io.ottla.http.wire.response.Reply;
import io.ottla.security.authentication.Principal;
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

/** The routes about who calls, and who has called. Thread-safe. */
public final class CallerRoutes {
  private static final int DEFAULT_ENTRIES = 100;

  private final AuditEntries entries;
  private final int node;

  public CallerRoutes(AuditEntries entries, int node) {
    this.entries = entries;
    this.node = node;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "/caller", this::describe).needs(new Permission.Known()).ofNode(),
        Route.listing("/audit", this::audit).needs(ADMINISTER));
  }

  /**
   * The answer.
   *
   * @param rights a role, grants, or both, as the settings take them; empty if the caller may do
   *     nothing
   */
  record CallerJson(String name, String authentication, List<String> rights) {}

  /** {@code GET /caller}: who sends the request, and what this caller may do. */
  private Reply describe(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    Principal caller = request.principal();
    return Reply.json(
        200,
        new CallerJson(caller.name(), caller.authentication().text(), texts(caller.permissions())));
  }

  private static List<String> texts(Permissions rights) {
    return Stream.concat(
            rights.role().stream().map(Role::text), rights.grants().stream().map(Grant::toString))
        .toList();
  }

  /**
   * The answer.
   *
   * @param node the number of the node that has these entries
   * @param since the time at which this node began to keep entries
   */
  record AuditJson(int node, Instant since, List<AuditEntry> entries) {}

  /**
   * {@code GET /audit}: the newest entries of this node's audit log, as far as they are in memory.
   */
  private Reply audit(Request request) throws InvalidJsonException {
    Fields fields = request.fields(Set.of("max_entries", "outcome"));
    int most =
        fields.integer("max_entries", 1, AuditEntries.MOST_OF_A_KIND).orElse(DEFAULT_ENTRIES);
    List<AuditEntry> newest = entries.newest(outcomes(fields), most);
    return Reply.json(200, new AuditJson(node, entries.since(), newest));
  }

  private static Set<AuditKind> outcomes(Fields fields) throws InvalidJsonException {
    Optional<String> wanted = fields.text("outcome");
    if (wanted.isEmpty()) {
      return EnumSet.allOf(AuditKind.class);
    }
    return Arrays.stream(AuditKind.values())
        .filter(outcome -> outcome.text().equals(wanted.get()))
        .findAny()
        .map(Set::of)
        .orElseThrow(() -> fields.invalid("outcome", "must be one of changed, denied"));
  }
}
