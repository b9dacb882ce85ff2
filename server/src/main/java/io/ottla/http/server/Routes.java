package io.ottla.http.server;

import static io.ottla.security.authorization.Action.DESCRIBE;

import io.ottla.http.handler.ClusterRoutes;
import io.ottla.http.handler.ConsumerRoutes;
import io.ottla.http.handler.ErasureRoutes;
import io.ottla.http.handler.EventRoutes;
import io.ottla.http.handler.FailureRoutes;
import io.ottla.http.handler.FeatureRoutes;
import io.ottla.http.handler.GroupRoutes;
import io.ottla.http.handler.HealthRoutes;
import io.ottla.http.handler.HistoryRoutes;
import io.ottla.http.handler.LimitRoutes;
import io.ottla.http.handler.NodeRoutes;
import io.ottla.http.handler.OffsetRoutes;
import io.ottla.http.handler.ProblemRoutes;
import io.ottla.http.handler.ProducerRoutes;
import io.ottla.http.handler.SearchRoutes;
import io.ottla.http.handler.TokenRoutes;
import io.ottla.http.handler.TopicRoutes;
import io.ottla.http.handler.TransactionRoutes;
import io.ottla.http.handler.audit.CallerRoutes;
import io.ottla.http.handler.backup.BackupRoutes;
import io.ottla.http.handler.console.ConsoleFiles;
import io.ottla.http.handler.console.GetConsole;
import io.ottla.http.handler.manifest.ManifestRoutes;
import io.ottla.http.handler.metrics.GetMetrics;
import io.ottla.http.handler.metrics.ServerCounts;
import io.ottla.http.handler.page.PageRoutes;
import io.ottla.http.handler.queue.JobRoutes;
import io.ottla.http.handler.queue.QueueEventRoutes;
import io.ottla.http.handler.queue.QueueKeyRoutes;
import io.ottla.http.handler.queue.QueueRoutes;
import io.ottla.http.handler.queue.ResendRoutes;
import io.ottla.http.handler.registry.RegistryRoutes;
import io.ottla.http.handler.schedule.ScheduleRoutes;
import io.ottla.http.handler.webhook.WebhookRoutes;
import io.ottla.http.handler.webhook.incoming.IncomingWebhookRoutes;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Permission;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.ConsoleClient;
import io.ottla.security.token.Tokens;
import io.ottla.service.Services;
import io.ottla.service.admin.Readiness;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Assembles the routes of all resources into one table. */
final class Routes {

  private Routes() {}

  /**
   * Returns the health routes, which are the only ones available during startup.
   *
   * @param startupStatus supplies what the server is currently doing or waiting for
   */
  static RouteTable whileStarting(Supplier<String> startupStatus) {
    Supplier<List<String>> reasons = () -> List.of(startupReason(startupStatus.get()));
    return new RouteTable(new HealthRoutes(reasons, reasons, List::of).routes());
  }

  private static String startupReason(String status) {
    return status.isBlank() ? "the server is starting" : "the server is starting: " + status;
  }

  /**
   * Returns the complete route table, which is the same for all principals.
   *
   * @param counts the server's counters
   * @param auditLog the server's audit log
   * @param warnings security warnings for the readiness probe
   * @param url the server's URL for clients
   */
  static RouteTable of(
      Services services,
      ServerCounts counts,
      AuditLog auditLog,
      Optional<Tokens> tokens,
      Supplier<List<String>> warnings,
      Supplier<Optional<ConsoleClient>> consoleClient,
      String url) {
    List<Route> routes = new ArrayList<>();
    routes.addAll(new ClusterRoutes(services).routes());
    routes.addAll(new BackupRoutes(services).routes());
    routes.addAll(new TopicRoutes(services).routes());
    routes.addAll(new ErasureRoutes(services).routes());
    routes.addAll(new LimitRoutes(services).routes());
    routes.addAll(new ProblemRoutes(services, warnings).routes());
    routes.addAll(new FeatureRoutes(services).routes());
    routes.addAll(new ProducerRoutes(services).routes());
    routes.addAll(new EventRoutes(services).routes());
    routes.addAll(new SearchRoutes(services).routes());
    routes.addAll(new OffsetRoutes(services).routes());
    routes.addAll(new TransactionRoutes(services).routes());
    routes.addAll(new ConsumerRoutes(services).routes());
    routes.addAll(new GroupRoutes(services).routes());
    routes.addAll(new FailureRoutes(services).routes());
    routes.addAll(new QueueRoutes(services).routes());
    routes.addAll(new QueueEventRoutes(services).routes());
    routes.addAll(new QueueKeyRoutes(services).routes());
    routes.addAll(new JobRoutes(services).routes());
    routes.addAll(new ResendRoutes(services).routes());
    routes.addAll(new WebhookRoutes(services).routes());
    routes.addAll(new IncomingWebhookRoutes(services).routes());
    routes.addAll(new ScheduleRoutes(services).routes());
    routes.addAll(new RegistryRoutes(services).routes());
    routes.addAll(new ManifestRoutes(services).routes());
    routes.addAll(new HistoryRoutes(services).routes());
    routes.addAll(new PageRoutes(services).routes());
    routes.addAll(new NodeRoutes(services, url).routes());
    routes.addAll(
        new CallerRoutes(auditLog, services.nodes().map(nodes -> nodes.members().id()).orElse(1))
            .routes());
    routes.addAll(health(services.readiness(), warnings).routes());
    tokens.ifPresent(tokenStore ->
        routes.addAll(new TokenRoutes(tokenStore, services::validateGrants).routes()));
    GetConsole console = new GetConsole(ConsoleFiles.loadFromClassPath(), consoleClient);
    routes.add(Route.of("GET", RouteTable.CONSOLE, console).allowAnonymous().onAnyNode());
    routes.add(Route.of("GET", "/console/{file}", console).allowAnonymous().onAnyNode());
    routes.add(
        Route.listing("/metrics", new GetMetrics(services, counts, warnings))
            .requires(new Permission.AllGroups(DESCRIBE))
            .onAnyNodeEvenIfIsolated());
    for (Route route : routes) {
      if (route.permission().isEmpty()) {
        throw new IllegalStateException("route declares no permission: " + route);
      }
    }
    return new RouteTable(SafeModeRoutes.restrict(routes, services.safeMode()));
  }

  private static HealthRoutes health(Readiness readiness, Supplier<List<String>> warnings) {
    return new HealthRoutes(
        readiness::reasonsNotReady,
        readiness::reasonsNodeNotReady,
        () -> Stream.concat(warnings.get().stream(), readiness.warnings().stream()).toList());
  }
}
