package io.ottla.http.handler.registry;

import static io.ottla.http.handler.registry.RegistryJson.reply;

import io.ottla.content.schema.SchemaFormat;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Action;
import io.ottla.service.Services;
import java.util.List;
import java.util.Map;

/**
 * The routes of the schema registry. Those that serializers call are served by any node, and the
 * service authorizes their changes. Thread-safe.
 */
public final class RegistryRoutes {
  private static final String PREFIX = "/registry/{cluster}";
  private static final String SUBJECT = "/subjects/{subject}";
  private static final String VERSIONS = SUBJECT + "/versions";
  private static final String VERSION = VERSIONS + "/{version}";

  private final Services services;

  private interface Handler {
    Reply handle(RegistryRequest request);
  }

  public RegistryRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        client("GET", "", constant(Map.of())),
        client("GET", "/contexts", constant(List.of("."))),
        client("GET", "/associations/resources/{namespace}/{name}", constant(List.of())),
        client("GET", "/schemas/types", constant(List.of(SchemaFormat.values()))),
        listing("/schemas", SchemaHandlers::list),
        client("GET", "/schemas/ids/{id}", SchemaHandlers::describe),
        client("GET", "/schemas/ids/{id}/schema", SchemaHandlers::text),
        listing("/schemas/ids/{id}/subjects", SchemaHandlers::subjects),
        listing("/schemas/ids/{id}/versions", SchemaHandlers::versions),
        listing("/subjects", SubjectHandlers::list),
        client("POST", SUBJECT, SubjectHandlers::lookUp),
        operator("DELETE", SUBJECT, SubjectHandlers::delete),
        client("GET", VERSIONS, SubjectHandlers::versions),
        client("POST", VERSIONS, SubjectHandlers::register),
        client("GET", VERSION, SubjectHandlers::describeVersion),
        operator("DELETE", VERSION, SubjectHandlers::deleteVersion),
        client("GET", VERSION + "/schema", SubjectHandlers::text),
        listing(VERSION + "/referencedby", SubjectHandlers::referrers),
        client("POST", "/compatibility" + VERSIONS, SubjectHandlers::checkAgainstSubject),
        client("POST", "/compatibility" + VERSION, SubjectHandlers::checkAgainstVersion),
        client("GET", "/config", SettingsHandlers::config),
        operator("PUT", "/config", SettingsHandlers::updateConfig),
        operator("DELETE", "/config", SettingsHandlers::resetConfig),
        client("GET", "/config/{subject}", SettingsHandlers::config),
        client("PUT", "/config/{subject}", SettingsHandlers::updateConfig),
        operator("DELETE", "/config/{subject}", SettingsHandlers::resetConfig),
        client("GET", "/mode", SettingsHandlers::mode),
        operator("PUT", "/mode", SettingsHandlers::updateMode),
        client("GET", "/mode/{subject}", SettingsHandlers::mode),
        operator("PUT", "/mode/{subject}", SettingsHandlers::updateMode),
        operator("DELETE", "/mode/{subject}", SettingsHandlers::resetMode));
  }

  private Route client(String method, String path, Handler handler) {
    return Route.of(method, PREFIX + path, adapt(method, handler))
        .requires(Action.READ_SCHEMAS)
        .onAnyNode();
  }

  private Route listing(String path, Handler handler) {
    return Route.listing(PREFIX + path, adapt("GET", handler))
        .requires(Action.READ_SCHEMAS)
        .onAnyNode();
  }

  private Route operator(String method, String path, Handler handler) {
    return Route.of(method, PREFIX + path, adapt(method, handler)).requires(Action.OPERATE);
  }

  private RequestHandler adapt(String method, Handler handler) {
    return http -> {
      var request = new RegistryRequest(http, services.schemas(http.permissions()));
      // Unlike the hints of Confluent's clients, this must not be ignored.
      if (!method.equals("GET") && http.query().containsKey("dry_run")) {
        throw ServiceException.invalid(
            "dry_run", "the registry has no dry runs, so nothing was changed");
      }
      if (method.equals("GET") || method.equals("DELETE")) {
        request.body(); // rejects parameters in the body, which would have no effect
      }
      return handler.handle(request);
    };
  }

  /** Returns a handler that only checks that the cluster exists and may be read. */
  private static Handler constant(Object value) {
    return request -> {
      request.schemas().resolve(request.cluster(), _ -> true);
      return reply(value);
    };
  }
}
