package io.ottla.http.server;

import static io.ottla.access.right.Action.DESCRIBE;

import io.ottla.access.token.Tokens;
import io.ottla.broker.UseCases;
import io.ottla.broker.administer.Readiness;
import io.ottla.broker.node.Nodes;
import io.ottla.http.backup.BackupRoutes;
import io.ottla.http.caller.AuditEntries;
import io.ottla.http.caller.CallerRoutes;
import io.ottla.http.console.ConsoleFiles;
import io.ottla.http.console.GetConsole;
import io.ottla.http.metrics.GetMetrics;
import io.ottla.http.metrics.ServerCounts;
import io.ottla.http.page.PageRoutes;
import io.ottla.http.queue.QueueEventRoutes;
import io.ottla.http.queue.QueueRoutes;
import io.ottla.http.queue.WebhookRoutes;
import io.ottla.http.request.Route;
import io.ottla.http.request.Route.Permission;
import io.ottla.http.route.ClusterRoutes;
import io.ottla.http.route.ConsumerRoutes;
import io.ottla.http.route.EventRoutes;
import io.ottla.http.route.GroupRoutes;
import io.ottla.http.route.HealthRoutes;
import io.ottla.http.route.HistoryRoutes;
import io.ottla.http.route.NodeRoutes;
import io.ottla.http.route.OffsetRoutes;
import io.ottla.http.route.ProducerRoutes;
import io.ottla.http.route.SearchRoutes;
import io.ottla.http.route.TokenRoutes;
import io.ottla.http.route.TopicRoutes;
import io.ottla.http.route.TransactionRoutes;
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
      UseCases use,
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
    routes.addAll(new CallerRoutes(audited, use.nodes().map(Nodes::id).orElse(1)).routes());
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
