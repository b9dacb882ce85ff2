package io.ottla.http.server;

import static io.ottla.access.right.Action.ADMINISTER;
import static io.ottla.access.right.Action.CONSUME;
import static io.ottla.access.right.Action.DESCRIBE;
import static io.ottla.access.right.Action.OPERATE;
import static io.ottla.access.right.Action.PRODUCE;

import io.ottla.access.right.Rights;
import io.ottla.access.token.Tokens;
import io.ottla.broker.UseCases;
import io.ottla.broker.administer.Readiness;
import io.ottla.broker.answer.Answer;
import io.ottla.broker.backup.RestoreBackup;
import io.ottla.broker.fetch.FetchRequest;
import io.ottla.broker.fetch.FetchResult;
import io.ottla.broker.node.Nodes;
import io.ottla.broker.poll.Caller;
import io.ottla.broker.poll.PollRequest;
import io.ottla.broker.poll.PollResult;
import io.ottla.broker.produce.ProduceEvents;
import io.ottla.broker.stream.EventStream;
import io.ottla.http.backup.GetBackup;
import io.ottla.http.backup.PostRestore;
import io.ottla.http.body.BodyReader;
import io.ottla.http.caller.AuditEntries;
import io.ottla.http.caller.GetAudit;
import io.ottla.http.caller.GetCaller;
import io.ottla.http.cluster.GetCheck;
import io.ottla.http.cluster.GetCluster;
import io.ottla.http.cluster.GetClusters;
import io.ottla.http.cluster.PatchCluster;
import io.ottla.http.cluster.PostBrokerStart;
import io.ottla.http.cluster.PostBrokerStop;
import io.ottla.http.cluster.PostCluster;
import io.ottla.http.cluster.RemoveCluster;
import io.ottla.http.console.ConsoleFiles;
import io.ottla.http.console.GetConsole;
import io.ottla.http.consumer.GetConsumer;
import io.ottla.http.consumer.GetConsumers;
import io.ottla.http.consumer.PostConsumer;
import io.ottla.http.consumer.PostHeartbeat;
import io.ottla.http.consumer.PostSeek;
import io.ottla.http.consumer.RemoveConsumer;
import io.ottla.http.event.GetEvents;
import io.ottla.http.event.PostEventBytes;
import io.ottla.http.event.PostEvents;
import io.ottla.http.group.GetGroup;
import io.ottla.http.group.GetGroups;
import io.ottla.http.group.RemoveGroup;
import io.ottla.http.head.Media;
import io.ottla.http.health.GetLive;
import io.ottla.http.health.GetReady;
import io.ottla.http.history.GetHistory;
import io.ottla.http.metrics.GetMetrics;
import io.ottla.http.metrics.ServerCounts;
import io.ottla.http.node.GetNodes;
import io.ottla.http.node.PostReplace;
import io.ottla.http.offset.GetOffset;
import io.ottla.http.offset.PostOffset;
import io.ottla.http.page.GetDocs;
import io.ottla.http.page.GetDocsFile;
import io.ottla.http.page.GetHome;
import io.ottla.http.page.GetIcon;
import io.ottla.http.page.GetOpenApi;
import io.ottla.http.producer.GetProducers;
import io.ottla.http.producer.PostProducer;
import io.ottla.http.request.Permission;
import io.ottla.http.request.RequestHandler;
import io.ottla.http.request.Route;
import io.ottla.http.request.Route.Handling;
import io.ottla.http.search.GetSearch;
import io.ottla.http.token.GetTokens;
import io.ottla.http.token.PostToken;
import io.ottla.http.token.RemoveToken;
import io.ottla.http.topic.GetTopic;
import io.ottla.http.topic.GetTopics;
import io.ottla.http.topic.GetVolume;
import io.ottla.http.topic.PatchTopic;
import io.ottla.http.topic.PostTopic;
import io.ottla.http.topic.RemoveEvents;
import io.ottla.http.topic.RemoveTopic;
import io.ottla.http.upload.PostEventItems;
import io.ottla.http.upload.PostEventLines;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The table of routes, in the order of the contract. */
public final class Routes {
  private static final Permission NOTHING = new Permission.None();

  private Routes() {}

  /**
   * What the routes of all callers have in common.
   *
   * @param ready the answer about readiness
   * @param turns the turns of large answers
   * @param url where clients reach the server
   */
  private record Shared(
      ServerCounts counts,
      AuditEntries audited,
      Optional<Tokens> tokens,
      GetReady ready,
      Listing.Turns turns,
      GetConsole console,
      String url) {}

  private record Reads(UseCases use) implements GetEvents.Reads {
    @Override
    public Answer<FetchResult> fetch(FetchRequest request) {
      return use.fetchEvents().fetch(request);
    }

    @Override
    public Answer<PollResult> poll(PollRequest request, Caller caller) {
      return use.pollEvents().poll(request, caller);
    }

    @Override
    public Answer<EventStream> stream(FetchRequest request) {
      return use.streamEvents().open(request);
    }

    @Override
    public Answer<EventStream> stream(PollRequest request) {
      return use.streamEvents().open(request);
    }
  }

  private static Map<Media, Handling> producing(ProduceEvents events) {
    return Map.of(
        Media.JSON,
        new Handling.OfWhole(
            new PostEventItems(events::open, new PostEvents(events::produce)),
            BodyReader.MAX_BODY_BYTES),
        Media.LINES,
        new Handling.OfArriving(new PostEventLines(events::open)),
        Media.BYTES,
        new Handling.OfWhole(new PostEventBytes(events::produce), BodyReader.MAX_BODY_BYTES));
  }

  private static Map<Media, Handling> restoring(RestoreBackup backups) {
    return Map.of(Media.BYTES, new Handling.OfArriving(new PostRestore(backups::restore)));
  }

  /**
   * Returns the routes that work before there is anything to serve.
   *
   * @param waitsFor says what the server does or waits for
   */
  static RouteTable whileStarting(Supplier<String> waitsFor) {
    Supplier<List<String>> starting = () -> List.of("the server is starting: " + waitsFor.get());
    return new RouteTable(
        List.of(
            Route.of("GET", "/health/live", new GetLive()).needs(NOTHING),
            Route.of("GET", "/health/ready", new GetReady(starting, starting, List::of))
                .needs(NOTHING)));
  }

  /**
   * Returns the routes of all callers, over these use cases.
   *
   * @param counts the counts of the server that has these routes
   * @param audited the newest entries of that server's audit log
   * @param security the protection of that server
   * @param url where clients reach that server
   */
  static CallerRoutes ofCallers(
      UseCases use,
      ServerCounts counts,
      AuditEntries audited,
      HttpServer.Security security,
      String url) {
    Shared shared =
        new Shared(
            counts,
            audited,
            security.tokens(),
            ready(use, security.warnings()),
            new Listing.Turns(),
            new GetConsole(ConsoleFiles.ofClassPath()),
            url);
    return new CallerRoutes(
        rights -> of(rights.equals(Rights.ALL) ? use : use.seenWith(rights), shared));
  }

  /** Returns every route, over these use cases. */
  public static RouteTable of(UseCases use, Optional<Tokens> tokens) {
    return of(
        use,
        new Shared(
            new ServerCounts(),
            new AuditEntries(),
            tokens,
            ready(use, List.of()),
            new Listing.Turns(),
            new GetConsole(ConsoleFiles.ofClassPath()),
            ""));
  }

  private static GetReady ready(UseCases use, List<String> warnings) {
    Readiness readiness = use.readiness();
    return new GetReady(
        readiness::reasonsNotReady,
        readiness::reasonsNodeNotReady,
        () -> Stream.concat(warnings.stream(), readiness.warnings().stream()).toList());
  }

  private static RouteTable of(UseCases use, Shared shared) {
    Listing.Turns turns = shared.turns();
    List<Route> routes = new ArrayList<>();
    routes.addAll(ofClusters(use, turns));
    routes.addAll(ofTopics(use, turns));
    routes.addAll(ofEvents(use, turns));
    routes.addAll(ofConsumers(use, turns));
    shared.tokens().ifPresent(known -> routes.addAll(ofTokens(known)));
    routes.addAll(ofCaller(use, shared));
    routes.addAll(ofServer(use, shared));
    routes.addAll(ofPages(shared));
    for (Route route : routes) {
      if (route.permission().isEmpty()) {
        throw new IllegalStateException("no permission is named for " + route);
      }
    }
    return new RouteTable(routes);
  }

  private static Route listing(String path, Listing.Turns turns, RequestHandler handler) {
    return Route.of("GET", path, turns.listing(path, handler)).needs(DESCRIBE);
  }

  private static List<Route> ofClusters(UseCases use, Listing.Turns turns) {
    return List.of(
        Route.of("POST", "/cluster", new PostCluster(use.createCluster()::create)).needs(OPERATE),
        listing(
            "/cluster",
            turns,
            new GetClusters(use.describeClusters()::all, use.describeClusters()::notServed)),
        listing(
            "/cluster/{name}",
            turns,
            new GetCluster(use.describeClusters()::one, use.describeClusters()::outline)),
        listing("/cluster/{name}/check", turns, new GetCheck(use.checkCluster()::check))
            .needs(OPERATE),
        Route.of("GET", "/cluster/{name}/backup", new GetBackup(use.backupCluster()::open))
            .needs(OPERATE),
        Route.of("POST", "/restore", restoring(use.restoreBackup())).needs(OPERATE),
        Route.of("PATCH", "/cluster/{name}", new PatchCluster(use.alterCluster()::alter))
            .needs(OPERATE),
        Route.of("DELETE", "/cluster/{name}", new RemoveCluster(use.deleteCluster()::delete))
            .needs(OPERATE),
        Route.of(
                "POST",
                "/cluster/{name}/brokers/{id}/stop",
                new PostBrokerStop(use.controlBroker()::stop))
            .needs(OPERATE),
        Route.of(
                "POST",
                "/cluster/{name}/brokers/{id}/start",
                new PostBrokerStart(use.controlBroker()::start))
            .needs(OPERATE));
  }

  private static List<Route> ofTopics(UseCases use, Listing.Turns turns) {
    return List.of(
        Route.of("POST", "/topic", new PostTopic(use.createTopic()::create)).needs(OPERATE),
        listing(
            "/topic", turns, new GetTopics(use.describeTopics()::all, use.summarizeTopics()::all)),
        listing("/topic/{name}", turns, new GetTopic(use.describeTopics()::one)),
        listing("/topic/{name}/volume", turns, new GetVolume(use.describeVolume()::describe)),
        Route.of("PATCH", "/topic/{name}", new PatchTopic(use.alterTopic()::alter)).needs(OPERATE),
        Route.of("DELETE", "/topic/{name}/events", new RemoveEvents(use.trimTopic()::trim))
            .needs(OPERATE),
        Route.of("DELETE", "/topic/{name}", new RemoveTopic(use.deleteTopic()::delete))
            .needs(OPERATE));
  }

  private static List<Route> ofEvents(UseCases use, Listing.Turns turns) {
    return List.of(
        Route.of("POST", "/producer", new PostProducer(use.registerProducer()::register))
            .needs(PRODUCE),
        Route.of("GET", "/producer", new GetProducers(use.describeProducers()::newest))
            .needs(DESCRIBE),
        Route.of("POST", "/events", producing(use.produceEvents())).needs(PRODUCE),
        Route.of("GET", "/events", new GetEvents(new Reads(use))).withEffects().needs(CONSUME),
        listing("/search", turns, new GetSearch(use.searchEvents()::search)).needs(CONSUME));
  }

  private static List<Route> ofConsumers(UseCases use, Listing.Turns turns) {
    return List.of(
        Route.of("POST", "/offset", new PostOffset(use.commitOffsets()::commit)).needs(CONSUME),
        listing("/offset", turns, new GetOffset(use.describeOffsets()::describe)),
        Route.of("POST", "/consumer", new PostConsumer(use.createConsumer()::create))
            .needs(CONSUME),
        listing("/consumer", turns, new GetConsumers(use.describeConsumers()::lastSeen)),
        listing("/consumer/{id}", turns, new GetConsumer(use.describeConsumer()::describe)),
        Route.of("DELETE", "/consumer/{id}", new RemoveConsumer(use.deleteConsumer()::delete))
            .needs(CONSUME),
        Route.of(
                "POST",
                "/consumer/{id}/heartbeat",
                new PostHeartbeat(use.heartbeatConsumer()::beat))
            .needs(CONSUME),
        Route.of("POST", "/consumer/{id}/seek", new PostSeek(use.seekConsumer()::seek))
            .needs(CONSUME),
        listing(
            "/group",
            turns,
            new GetGroups(use.describeGroups()::list, use.describeGroups()::summaries)),
        listing("/group/{name}", turns, new GetGroup(use.describeGroups()::one)),
        Route.of("DELETE", "/group/{name}", new RemoveGroup(use.deleteGroup()::delete))
            .needs(OPERATE));
  }

  private static List<Route> ofTokens(Tokens tokens) {
    return List.of(
        Route.of("POST", "/token", new PostToken(tokens)).needs(ADMINISTER),
        Route.of("GET", "/token", new GetTokens(tokens)).needs(ADMINISTER),
        Route.of("DELETE", "/token/{name}", new RemoveToken(tokens)).needs(ADMINISTER));
  }

  private static List<Route> ofCaller(UseCases use, Shared shared) {
    IntSupplier node = () -> use.nodes().map(Nodes::id).orElse(1);
    return List.of(
        Route.of("GET", "/caller", new GetCaller()).needs(new Permission.Known()).ofNode(),
        listing("/audit", shared.turns(), new GetAudit(shared.audited(), node)).needs(ADMINISTER));
  }

  private static List<Route> ofPages(Shared shared) {
    Listing.Turns turns = shared.turns();
    return List.of(
        Route.of("GET", RouteTable.CONSOLE, shared.console()).needs(NOTHING).ofNode(),
        listing("/console/{file}", turns, shared.console()).needs(NOTHING).ofNode(),
        Route.of("GET", "/favicon.ico", new GetIcon()).needs(NOTHING).ofNode(),
        Route.of("GET", "/openapi.yaml", new GetOpenApi()).needs(NOTHING).ofNode(),
        Route.of("GET", "/docs", new GetDocs()).needs(NOTHING).ofNode(),
        listing("/docs/{file}", turns, new GetDocsFile()).needs(NOTHING).ofNode());
  }

  private static List<Route> ofServer(UseCases use, Shared shared) {
    return List.of(
        Route.of(
                "GET",
                "/",
                new GetHome(use.describeClusters()::all, use.readiness()::reasonsNotReady))
            .needs(DESCRIBE),
        listing("/history", shared.turns(), new GetHistory(use.describeHistory())),
        listing("/metrics", shared.turns(), new GetMetrics(use, shared.counts()))
            .needs(new Permission.All(DESCRIBE))
            .ofNode(),
        Route.of("GET", "/node", new GetNodes(() -> use.describeNodes().all(shared.url())))
            .needs(DESCRIBE)
            .ofNode(),
        Route.of("POST", "/node/{id}/replace", new PostReplace(use.replaceNode()::replace))
            .needs(OPERATE),
        Route.of("GET", "/health/live", new GetLive()).needs(NOTHING).ofNode(),
        Route.of("GET", "/health/ready", shared.ready()).needs(NOTHING).ofNode());
  }
}
