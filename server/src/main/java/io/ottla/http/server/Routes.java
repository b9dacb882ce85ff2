package io.ottla.http.server;

import static io.ottla.security.authorization.Action.DESCRIBE;

import io.ottla.http.handler.ClusterRoutes;
import io.ottla.http.handler.ConsumerRoutes;
import io.ottla.http.handler.EventRoutes;
import io.ottla.http.handler.GroupRoutes;
import io.ottla.http.handler.HealthRoutes;
import io.ottla.http.handler.HistoryRoutes;
import io.ottla.http.handler.NodeRoutes;
import io.ottla.http.handler.OffsetRoutes;
import io.ottla.http.handler.ProducerRoutes;
import io.ottla.http.handler.SearchRoutes;
import io.ottla.http.handler.TokenRoutes;
import io.ottla.http.handler.TopicRoutes;
import io.ottla.http.handler.TransactionRoutes;
import io.ottla.http.handler.audit.AuditEntries;
import io.ottla.http.handler.audit.CallerRoutes;
import io.ottla.http.handler.backup.BackupRoutes;
import io.ottla.http.handler.console.ConsoleFiles;
import io.ottla.http.handler.console.GetConsole;
import io.ottla.http.handler.metrics.GetMetrics;
import io.ottla.http.handler.metrics.ServerCounts;
import io.ottla.http.handler.page.PageRoutes;
import io.ottla.http.handler.queue.QueueEventRoutes;
import io.ottla.http.handler.queue.QueueRoutes;
import io.ottla.http.handler.queue.WebhookRoutes;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Permission;
import io.ottla.security.token.Tokens;
import io.ottla.service.Services;
import io.ottla.service.admin.Readiness;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Joins the routes of all nouns into one table. */
final class Routes {

  private Routes() {}

  /**
   * Returns the routes that work before there is anything to serve.
   *
   * @param waitsFor says what the server does or waits for
   */
  static RouteTable whileStarting(Supplier<String> waitsFor) {
    Supplier<List<String>> starting = () -> List.of("the server is starting: " + waitsFor.get());
    return new RouteTable(new HealthRoutes(starting, starting, List::of).routes());
  }

  /**
   * Returns all routes. All callers use this one table.
   *
   * @param counts the counts of the server that has these routes
   * @param audited the newest entries of that server's audit log
   * @param warnings what is wrong with that server's protection
   * @param url where clients reach that server
   */
  static RouteTable of(
      Services use,
      ServerCounts counts,
      AuditEntries audited,
      Optional<Tokens> tokens,
      List<String> warnings,
      String url) {
    List<Route> routes = new ArrayList<>();
    routes.addAll(new ClusterRoutes(use).routes());
    routes.addAll(new BackupRoutes(use).routes());
    routes.addAll(new TopicRoutes(use).routes());
    routes.addAll(new ProducerRoutes(use).routes());
    routes.addAll(new EventRoutes(use).routes());
    routes.addAll(new SearchRoutes(use).routes());
    routes.addAll(new OffsetRoutes(use).routes());
    routes.addAll(new TransactionRoutes(use).routes());
    routes.addAll(new ConsumerRoutes(use).routes());
    routes.addAll(new GroupRoutes(use).routes());
    routes.addAll(new QueueRoutes(use).routes());
    routes.addAll(new QueueEventRoutes(use).routes());
    routes.addAll(new WebhookRoutes(use).routes());
    routes.addAll(new HistoryRoutes(use).routes());
    routes.addAll(new PageRoutes(use).routes());
    routes.addAll(new NodeRoutes(use, url).routes());
    routes.addAll(
        new CallerRoutes(audited, use.nodes().map(local -> local.members().id()).orElse(1))
            .routes());
    routes.addAll(health(use.readiness(), warnings).routes());
    tokens.ifPresent(known -> routes.addAll(new TokenRoutes(known).routes()));
    GetConsole console = new GetConsole(ConsoleFiles.ofClassPath());
    routes.add(Route.of("GET", RouteTable.CONSOLE, console).forAnybody().ofNode());
    routes.add(Route.of("GET", "/docs", console).forAnybody().ofNode());
    routes.add(Route.listing("/console/{file}", console).forAnybody().ofNode());
    routes.add(
        Route.listing("/metrics", new GetMetrics(use, counts))
            .needs(new Permission.All(DESCRIBE))
            .ofNode());
    for (Route route : routes) {
      if (route.permission().isEmpty()) {
        throw new IllegalStateException("no permission is named for " + route);
      }
    }
    return new RouteTable(routes);
  }

  private static HealthRoutes health(Readiness readiness, List<String> warnings) {
    return new HealthRoutes(
        readiness::reasonsNotReady,
        readiness::reasonsNodeNotReady,
        () -> Stream.concat(warnings.stream(), readiness.warnings().stream()).toList());
  }
}
