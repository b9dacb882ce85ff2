package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.OPERATE;

import io.ottla.http.codec.Fields;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import java.util.List;
import java.util.Set;

/** Routes that describe and raise the feature level. Thread-safe. */
public final class FeatureRoutes {
  private final Services services;

  public FeatureRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "/feature", this::describe).requires(DESCRIBE).onAnyNode(),
        Route.of("POST", "/feature/upgrade", this::upgrade).requires(OPERATE));
  }

  private Reply describe(Request request) {
    request.fields(Set.of());
    return Reply.json(200, services.administerFeatures().describe());
  }

  private Reply upgrade(Request request) {
    Fields fields = request.fields(Set.of("level"));
    int level =
        fields.integer("level", 0, Integer.MAX_VALUE).orElseThrow(() -> fields.missing("level"));
    return Reply.json(200, services.administerFeatures().upgrade(level));
  }
}
