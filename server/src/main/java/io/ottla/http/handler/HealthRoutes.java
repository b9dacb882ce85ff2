package io.ottla.http.handler;

import io.ottla.http.codec.Fields;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Liveness and readiness probes. Thread-safe. */
public final class HealthRoutes {
  private static final String SCOPE = "scope";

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
        Route.of("GET", "/health/ready", this::ready).allowAnonymous().onAnyNode());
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
          .with(new ErrorDetail.Reasons(reasons))
          .exception();
    }
    return Reply.json(200, readyJson());
  }

  private JsonBuffer readyJson() {
    JsonBuffer out = new JsonBuffer(32).raw("{\"status\":\"ready\"");
    String prefix = ",\"warnings\":[";
    List<String> currentWarnings = warnings.get();
    for (String warning : currentWarnings) {
      out.raw(prefix).string(warning);
      prefix = ",";
    }
    return out.raw(currentWarnings.isEmpty() ? "}" : "]}");
  }
}
