package io.ottla.http.health;

import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * {@code GET /health/ready}: tells whether every cluster is served and every group has a leader.
 * With {@code scope=node}, it tells whether the node that is asked has everything and runs its
 * brokers. If not, the answer is a 503 with the reasons. It also warns of full disks, and of a
 * server that strangers can use.
 */
public final class GetReady implements RequestHandler {
  private static final String SCOPE = "scope";
  private static final Set<String> KNOWN = Set.of(SCOPE);

  private final Supplier<List<String>> ofDeployment;
  private final Supplier<List<String>> ofNode;
  private final Supplier<List<String>> warnings;

  /**
   * Creates a handler. The suppliers return why something is not ready; no reasons mean ready.
   *
   * @param ofDeployment called for requests without a scope
   * @param ofNode called for requests about this node alone
   * @param warnings returns what is wrong although everything is served, a sentence each
   */
  public GetReady(
      Supplier<List<String>> ofDeployment,
      Supplier<List<String>> ofNode,
      Supplier<List<String>> warnings) {
    this.ofDeployment = ofDeployment;
    this.ofNode = ofNode;
    this.warnings = warnings;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    Optional<String> scope = fields.text(SCOPE);
    if (scope.isPresent() && !scope.get().equals("node")) {
      throw fields.invalid(SCOPE, "must be node, or left out to ask about the whole deployment");
    }
    List<String> reasons = (scope.isPresent() ? ofNode : ofDeployment).get();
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
    return Reply.json(200, ready());
  }

  private JsonBuffer ready() {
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
