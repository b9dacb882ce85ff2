package io.ottla.http.handler;

import io.ottla.http.codec.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** The routes that say whether the server lives and is ready. Thread-safe. */
public final class HealthRoutes {
  private static final String SCOPE = "scope";

  private final Supplier<List<String>> whyNotReady;
  private final Supplier<List<String>> whyNodeNotReady;
  private final Supplier<List<String>> warnings;

  public HealthRoutes(
      Supplier<List<String>> whyNotReady,
      Supplier<List<String>> whyNodeNotReady,
      Supplier<List<String>> warnings) {
    this.whyNotReady = whyNotReady;
    this.whyNodeNotReady = whyNodeNotReady;
    this.warnings = warnings;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "/health/live", this::live).forAnybody().ofNode(),
        Route.of("GET", "/health/ready", this::ready).forAnybody().ofNode());
  }

  /** {@code GET /health/live}: shows that the process answers. */
  Reply live(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    return Reply.json(200, new JsonBuffer(32).raw("{\"status\":\"live\"}"));
  }

  /**
   * {@code GET /health/ready}: tells whether every cluster is served and every group has a leader.
   * With {@code scope=node}, it tells whether the node that is asked has everything and runs its
   * brokers. If not, the answer is a 503 with the reasons. It also warns of full disks, and of a
   * server that strangers can use.
   */
  Reply ready(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(Set.of(SCOPE));
    Optional<String> scope = fields.text(SCOPE);
    if (scope.isPresent() && !scope.get().equals("node")) {
      throw fields.invalid(SCOPE, "must be node, or left out to ask about the whole deployment");
    }
    List<String> reasons = (scope.isPresent() ? whyNodeNotReady : whyNotReady).get();
    if (!reasons.isEmpty()) {
      throw new ProblemException(
          new Problem(
              503,
              "not_ready",
              true,
              scope.isPresent()
                  ? "This node is not ready: see reasons."
                  : "Not everything is served: see reasons.",
              Map.of("reasons", reasons)));
    }
    return Reply.json(200, readyJson());
  }

  private JsonBuffer readyJson() {
    JsonBuffer out = new JsonBuffer(32).raw("{\"status\":\"ready\"");
    String comma = ",\"warnings\":[";
    List<String> all = warnings.get();
    for (String warning : all) {
      out.raw(comma).string(warning);
      comma = ",";
    }
    return out.raw(all.isEmpty() ? "}" : "]}");
  }
}
