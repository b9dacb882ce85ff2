package io.ottla.http.handler;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.OPERATE;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.Services;
import io.ottla.service.admin.NodeDescription.NodeList;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;

/** The routes of nodes. Thread-safe. */
public final class NodeRoutes {

  private final Services use;
  private final String ownUrl;

  public NodeRoutes(Services use, String ownUrl) {
    this.use = use;
    this.ownUrl = ownUrl;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "/node", this::list).needs(DESCRIBE).ofNode(),
        change("POST", "/node/{id}/replace", id -> use.administerNodes().replace(id)),
        change("POST", "/node/{id}/drain", id -> use.administerNodes().drain(id, true)),
        change("DELETE", "/node/{id}/drain", id -> use.administerNodes().drain(id, false)),
        change("DELETE", "/node/{id}", id -> use.administerNodes().remove(id)));
  }

  /** {@code GET /node}: the nodes of the deployment, as the node that is asked sees them. */
  private Reply list(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    return Reply.json(200, use.administerNodes().describeAll(ownUrl));
  }

  /** Changes the node that the path names, and answers with all nodes. */
  private static Route change(
      String method, String path, IntFunction<ServiceResult<NodeList>> change) {
    return Route.of(
            method,
            path,
            request -> {
              request.fields(Set.of());
              return Reply.json(
                  200, orProblem(change.apply((int) request.pathNumber(0, 6).orElse(0))));
            })
        .needs(OPERATE);
  }
}
