package io.ottla.http.route;

import static io.ottla.access.right.Action.DESCRIBE;
import static io.ottla.access.right.Action.OPERATE;
import static io.ottla.http.request.RequestHandler.orProblem;

import io.ottla.broker.UseCases;
import io.ottla.broker.administer.NodeDescription;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.Route;
import java.util.List;
import java.util.Set;

/** The routes of nodes. Thread-safe. */
public final class NodeRoutes {

  private final UseCases use;
  private final String ownUrl;

  public NodeRoutes(UseCases use, String ownUrl) {
    this.use = use;
    this.ownUrl = ownUrl;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "/node", this::list).needs(DESCRIBE).ofNode(),
        Route.of("POST", "/node/{id}/replace", this::replace).needs(OPERATE));
  }

  /** {@code GET /node}: the nodes of the deployment, as the node that is asked sees them. */
  private Reply list(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    return Reply.json(200, json(use.administerNodes().all(ownUrl)));
  }

  private static JsonBuffer json(List<NodeDescription> nodes) {
    JsonBuffer out = new JsonBuffer(256).raw("{\"nodes\":[");
    String comma = "";
    for (NodeDescription node : nodes) {
      out.raw(comma).raw("{\"id\":").number(node.id());
      out.raw(",\"url\":").string(node.url());
      out.raw(",\"state\":").string(node.isUp() ? "up" : "unreachable");
      out.raw(node.isLeading() ? ",\"leading\":true" : ",\"leading\":false");
      out.raw(node.isAsked() ? ",\"asked\":true}" : ",\"asked\":false}");
      comma = ",";
    }
    return out.raw("]}");
  }

  /**
   * {@code POST /node/{id}/replace}: gives the place of a lost node to the one that waits to join.
   */
  private Reply replace(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    int id = (int) request.pathNumber(0, 3).orElse(0);
    return Reply.json(200, json(orProblem(use.administerNodes().replace(id))));
  }
}
