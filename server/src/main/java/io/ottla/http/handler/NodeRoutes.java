package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.OPERATE;

import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.admin.NodeDescription.NodeList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;

/** Routes that list, replace, drain and remove nodes. Thread-safe. */
public final class NodeRoutes {

  private final Services services;
  private final String localUrl;

  public NodeRoutes(Services services, String localUrl) {
    this.services = services;
    this.localUrl = localUrl;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "/node", this::list).requires(DESCRIBE).onAnyNodeEvenIfIsolated(),
        Route.of("POST", "/quorum/recover", this::recoverQuorum)
            .requires(OPERATE)
            .onAnyNodeEvenIfIsolated(),
        Route.of("POST", "/cell/recover", this::recoverCells)
            .requires(OPERATE)
            .onAnyNodeEvenIfIsolated(),
        Route.of("POST", "/node/{id}/replace", this::replace).requires(OPERATE),
        Route.of("POST", "/node/{id}/drain", this::drain).requires(OPERATE),
        adminRoute("DELETE", "/node/{id}/drain", id -> services.administerNodes().cancelDrain(id)),
        adminRoute("DELETE", "/node/{id}", id -> services.administerNodes().remove(id)));
  }

  /** {@code POST /quorum/recover}: plans or executes the recovery of the controller quorum. */
  private Reply recoverQuorum(Request request) {
    var fields = request.fields(Set.of("lost", "execute"));
    Set<Integer> lost = Set.copyOf(fields.ids("lost"));
    boolean shouldExecute = fields.bool("execute").orElse(false);
    return Reply.json(200, services.recoverQuorum().recover(lost, shouldExecute));
  }

  /** {@code POST /cell/recover}: plans or starts the recovery of the cells without a majority. */
  private Reply recoverCells(Request request) {
    var fields = request.fields(Set.of("lost", "execute"));
    Set<Integer> lost = Set.copyOf(fields.ids("lost"));
    boolean shouldExecute = fields.bool("execute").orElse(false);
    return Reply.json(200, services.recoverCells().recover(lost, shouldExecute));
  }

  /** {@code POST /node/{id}/replace}: replaces a lost node with one that is waiting to join. */
  private Reply replace(Request request) {
    var fields = request.fields(Plans.fields("peer"));
    Optional<String> peerAddress = fields.text("peer");
    int id = nodeId(request);
    return Plans.reply(
        fields,
        consent -> Reply.json(200, services.administerNodes().replace(id, peerAddress, consent)));
  }

  /** {@code GET /node}: returns this node's view of all nodes in the deployment. */
  private Reply list(Request request) {
    request.fields(Set.of());
    return Reply.json(200, services.administerNodes().describeAll(localUrl));
  }

  /** {@code POST /node/{id}/drain}: starts a drain, and returns the node list. */
  private Reply drain(Request request) {
    boolean isLost = request.fields(Set.of("lost")).bool("lost").orElse(false);
    return Reply.json(200, services.administerNodes().drain(nodeId(request), isLost));
  }

  private static int nodeId(Request request) {
    return (int) request.pathNumber(0, 6).orElse(0);
  }

  /**
   * Returns a route that applies an operation to the node in the path and responds with the node
   * list.
   */
  private static Route adminRoute(String method, String path, IntFunction<NodeList> operation) {
    return Route.of(
            method,
            path,
            request -> {
              request.fields(Set.of());
              return Reply.json(200, operation.apply(nodeId(request)));
            })
        .requires(OPERATE);
  }
}
