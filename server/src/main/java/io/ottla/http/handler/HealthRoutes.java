package io.ottla.http.handler;

import io.ottla.http.codec.Fields;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Permission;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.admin.Readiness;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Liveness and readiness probes. Thread-safe. */
public final class HealthRoutes {
  private static final String SCOPE = "scope";
  private static final String WITHHELD =
      "send a valid token for the details, or see the server's log";

  private final Supplier<List<String>> notReadyReasons;
  private final Supplier<List<String>> nodeNotReadyReasons;
  private final Supplier<List<String>> warnings;

  public HealthRoutes(
      Supplier<List<String>> notReadyReasons,
      Supplier<List<String>> nodeNotReadyReasons,
      Supplier<List<String>> warnings) {
    this.notReadyReasons = notReadyReasons;
    this.nodeNotReadyReasons = nodeNotReadyReasons;
    this.warnings = warnings;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "/health/live", this::live).allowAnonymous().onAnyNode(),
        Route.of("GET", "/health/ready", this::ready)
            .requires(new Permission.OptionalCredentials())
            .onAnyNodeEvenIfIsolated());
  }

  /** {@code GET /health/live}: returns 200 as long as the process responds. */
  Reply live(Request request) {
    request.fields(Set.of());
    return Reply.json(200, new JsonBuffer(32).raw("{\"status\":\"live\"}"));
  }

  /**
   * {@code GET /health/ready}: checks that this server can serve events. With {@code scope=node},
   * checks that its brokers are running and in sync.
   *
   * <p>If the check fails, the response is a 503 with the reasons. Otherwise it includes any
   * warnings about partial outages, low disk space or an insecure configuration.
   */
  Reply ready(Request request) {
    Fields fields = request.fields(Set.of(SCOPE));
    Optional<String> scope = fields.text(SCOPE);
    if (scope.isPresent() && !scope.get().equals("node")) {
      throw fields.invalid(
          SCOPE, "must be node, or omitted to check only that events can be served");
    }
    List<String> reasons = (scope.isPresent() ? nodeNotReadyReasons : notReadyReasons).get();
    if (!reasons.isEmpty()) {
      throw ServiceError.of(
              ErrorCode.NOT_READY,
              scope.isPresent()
                  ? "This node is not ready: see reasons."
                  : "The server is not ready: see reasons.")
          .with(new ErrorDetail.Reasons(visibleTo(request, reasons)))
          .exception();
    }
    return Reply.json(200, readyJson(visibleTo(request, warnings.get())));
  }

  /**
   * Withholds the texts from a sender without permissions, because they name clusters, addresses
   * and directories. The one that explains why no token can be verified stays.
   */
  private static List<String> visibleTo(Request request, List<String> texts) {
    return request.permissions().isEmpty()
        ? texts.stream()
            .map(text -> text.equals(Readiness.NO_PROVIDER_KEYS) ? text : WITHHELD)
            .distinct()
            .toList()
        : texts;
  }

  private static JsonBuffer readyJson(List<String> currentWarnings) {
    JsonBuffer out = new JsonBuffer(32).raw("{\"status\":\"ready\"");
    String prefix = ",\"warnings\":[";
    for (String warning : currentWarnings) {
      out.raw(prefix).string(warning);
      prefix = ",";
    }
    return out.raw(currentWarnings.isEmpty() ? "}" : "]}");
  }
}
