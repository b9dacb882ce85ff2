package io.ottla.http.server;

import io.helidon.common.buffers.DataReader;
import io.helidon.http.HeaderNames;
import io.helidon.http.Headers;
import io.helidon.webserver.CloseConnectionException;
import io.ottla.access.caller.Principal;
import io.ottla.access.right.Action;
import io.ottla.broker.answer.Fact;
import io.ottla.broker.coordinate.ConsumerRegistration;
import io.ottla.broker.memory.MemoryClaim;
import io.ottla.broker.memory.MemoryShare;
import io.ottla.http.admission.Admission;
import io.ottla.http.admission.CrossOrigin;
import io.ottla.http.body.ArrivingBody;
import io.ottla.http.body.BodyReader;
import io.ottla.http.body.CountedInput;
import io.ottla.http.body.FramedBody;
import io.ottla.http.caller.AuditEntries;
import io.ottla.http.head.HostCheck;
import io.ottla.http.head.Media;
import io.ottla.http.head.PercentEncoding;
import io.ottla.http.head.RequestHead;
import io.ottla.http.head.RequestHeaders;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.metrics.ServerCounts;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.relay.Passage;
import io.ottla.http.reply.ClientWatch;
import io.ottla.http.reply.Gzip;
import io.ottla.http.reply.Reply;
import io.ottla.http.reply.ReplyHead;
import io.ottla.http.reply.ReplyWriter;
import io.ottla.http.reply.SlowClients;
import io.ottla.http.reply.SlowClients.WatchedClient;
import io.ottla.http.reply.StreamBody;
import io.ottla.http.request.ArrivingHandler;
import io.ottla.http.request.Request;
import io.ottla.http.request.Request.RequestMemory;
import io.ottla.http.request.RequestHandler;
import io.ottla.http.request.Route;
import io.ottla.http.request.Route.Handling;
import io.ottla.http.request.Route.Permission;
import io.ottla.http.server.NodeRole.Answerer;
import io.ottla.http.server.RouteTable.Match;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles every request: checks its origin, finds its route, reads its body, calls the handler and
 * writes the answer. Some handlers read the body themselves. Runs on the connection's virtual
 * thread.
 *
 * <p>A connection whose request was not read to its end is closed after the answer. The rest of the
 * request could otherwise be taken for another one (request smuggling).
 */
final class Dispatcher {
  private static final Logger LOG = LoggerFactory.getLogger(Dispatcher.class);
  private static final Problem FAILED =
      Problem.of(500, "internal_error", "The server failed; its log says why.");

  /** The permission for a route that names none. */
  private static final Permission ADMINISTRATORS = new Permission.All(Action.ADMINISTER);

  private final HostCheck hosts;
  private final Admission admission;
  private final SlowClients slowClients;
  private final MemoryShare requests;
  private final int mostBodyBytes;
  private final OpenStreams streams;
  private final ArrivingBody.BodyContext context;
  private final AtomicInteger inFlight = new AtomicInteger();
  private final ServerCounts counts = new ServerCounts();
  private final AuditLog audit = new AuditLog();

  private volatile String waitsFor = "it reads what it has";
  private final RouteTable routesWhileStarting = Routes.whileStarting(() -> waitsFor);

  /** The routes; null while there is nothing to serve. */
  private volatile @Nullable RouteTable routes;

  private volatile boolean stopping;

  private final NodeRole role;

  /**
   * Creates a dispatcher for one listener.
   *
   * @param requests the memory for requests that arrive or are being processed
   * @param mostBodyBytes the size of the largest body that is read whole, if its route allows more
   * @param streams the count of streams, which is empty
   */
  Dispatcher(
      HostCheck hosts,
      Admission admission,
      SlowClients slowClients,
      MemoryShare requests,
      int mostBodyBytes,
      OpenStreams streams) {
    this.hosts = hosts;
    this.admission = admission;
    this.slowClients = slowClients;
    this.requests = requests;
    this.mostBodyBytes = mostBodyBytes;
    this.streams = streams;
    this.role = new NodeRole(hosts);
    this.context =
        new ArrivingBody.BodyContext(requests, slowClients.limits().silence(), () -> stopping);
  }

  /**
   * Serves these routes from now on. Until then, all requests but those to {@code /health} are
   * refused, as the server is starting.
   */
  void serve(RouteTable served) {
    routes = served;
  }

  /** Says what the server waits for before it serves anything. */
  void waitsFor(String what) {
    waitsFor = what;
  }

  /** The node's role among others, which decides where requests are answered. */
  NodeRole role() {
    return role;
  }

  /** Refuses requests and ends streams from now on. */
  void refuseFromNowOn() {
    stopping = true;
    streams.end();
  }

  /** The number of requests that are being answered. */
  int inFlight() {
    return inFlight.get();
  }

  /** The counts of this server's answers and connections. */
  ServerCounts counts() {
    return counts;
  }

  AuditLog audit() {
    return audit;
  }

  /** The newest entries of this server's audit log. */
  AuditEntries audited() {
    return audit.entries();
  }

  /** The memory for requests. */
  MemoryShare requests() {
    return requests;
  }

  /** The number of bytes that requests hold, their heads and events included. */
  long bodiesBytes() {
    return requests.takenBytes();
  }

  /**
   * Answers a request.
   *
   * @param watch a watch that is not started yet; once it is started, the next request has to wait
   *     for it
   * @return whether the connection may have another request
   */
  boolean handle(RequestHead request, WatchedClient client, ClientWatch watch) {
    inFlight.incrementAndGet();
    var memory =
        new RequestMemory(new MemoryClaim(requests), new MemoryClaim(slowClients.answers()));
    try (memory;
        ArrivingBody body = open(request, client);
        BodyReader whole = new BodyReader(requests)) {
      Exchange arriving = new Exchange(body, whole, watch);
      Answerer answerer = role.answererOf(request, routes);
      Reply reply;
      try {
        if (answerer == Answerer.OTHER_NODE) {
          checkArrived(client);
          return role.pass(request, body, client, watch, stopping);
        }
        reply =
            answerer == Answerer.THIS_LEADER
                ? answerAsLeader(request, client, arriving, memory)
                : answerAsNode(request, client, arriving, memory);
        Passage passage =
            reply.problem().flatMap(Problem::otherNode).map(arriving::passage).orElse(null);
        if (passage != null) {
          return role.passLate(request, body, passage, client, watch, stopping);
        }
      } catch (ProblemException e) {
        reply = NodeRole.refusal(e.problem(), client);
      }
      reply = identified(reply, request);
      checkArrived(client);
      counts.answered(arriving.route, reply);
      audit.write(request, client, arriving.route, arriving.caller, arriving.read, reply.status());
      // A wait that was ended leaves the thread interrupted; writing would then close the socket.
      boolean interrupted = Thread.interrupted();
      boolean closes = interrupted || stopping || !request.persists() || !body.isWhole();
      ReplyWriter writer = new ReplyWriter(slowClients, client);
      switch (reply) {
        case Reply.Whole there ->
            writer.send(
                Gzip.ifWanted(there, request.headers(), memory.answer()),
                request.isHead(),
                after(request, closes));
        case Reply.Streamed streamed -> {
          stream(streamed, request, writer, memory.answer());
          return false;
        }
      }
      if (!body.isWhole()) {
        body.drain(slowClients.limits().arrival());
      }
      return !closes;
    } catch (DataReader.InsufficientDataAvailableException e) {
      throw new CloseConnectionException("The client is gone.", e);
    } catch (InterruptedException e) {
      throw new CloseConnectionException("The server is stopping.", e);
    } finally {
      streams.over(client);
      admission.left(client);
      inFlight.decrementAndGet();
    }
  }

  private Reply answerAsLeader(
      RequestHead request, WatchedClient client, Exchange arriving, RequestMemory memory)
      throws InterruptedException {
    role.renewViews();
    return role.proven(request, answer(request, client, arriving, memory), client);
  }

  private Reply answerAsNode(
      RequestHead request, WatchedClient client, Exchange arriving, RequestMemory memory) {
    Optional<String> consumer =
        CountedInput.isPassed(client.connection())
            ? request.headers().first(Passage.CONSUMER)
            : Optional.empty();
    return consumer.isEmpty()
        ? answer(request, client, arriving, memory)
        : ScopedValue.where(ConsumerRegistration.REGISTERED, Long.valueOf(consumer.get()))
            .call(() -> answer(request, client, arriving, memory));
  }

  private void stream(
      Reply.Streamed reply, RequestHead request, ReplyWriter writer, MemoryClaim memory) {
    StreamBody body = reply.body();
    streams.add(body);
    counts.streams(1);
    if (stopping) {
      body.end(); // it may have come too late to be ended with the others
    }
    try {
      writer.stream(reply, request, memory);
    } finally {
      counts.streams(-1);
      streams.remove(body);
    }
  }

  /** Answers a request whose head cannot be read. The connection has to be closed afterwards. */
  void refuse(Problem problem, WatchedClient client) {
    inFlight.incrementAndGet();
    try {
      checkArrived(client);
      Reply.Whole reply = RequestRefusals.problem(problem, client.produces(), false);
      counts.answered(null, reply);
      new ReplyWriter(slowClients, client).send(reply, false, ReplyHead.Persistence.CLOSES);
    } finally {
      inFlight.decrementAndGet();
    }
  }

  /** Returns the answer with the id that the client has given to the request, if any. */
  private static Reply identified(Reply reply, RequestHead request) {
    return request
        .headers()
        .requestId()
        .map(id -> reply.with(RequestHeaders.REQUEST_ID, id))
        .orElse(reply);
  }

  private static ReplyHead.Persistence after(RequestHead request, boolean closes) {
    if (closes) {
      return ReplyHead.Persistence.CLOSES;
    }
    return request.isHttp10() ? ReplyHead.Persistence.STAYS_AS_ASKED : ReplyHead.Persistence.STAYS;
  }

  private ArrivingBody open(RequestHead request, WatchedClient client) {
    boolean waitsToBeAsked = request.headers().expectsContinue() && !request.isHttp10();
    return new ArrivingBody(
        new FramedBody(
            client.connection().dataReader(),
            client.connection().dataWriter(),
            request.bodyBytes(),
            waitsToBeAsked),
        context,
        bytes -> client.meter().received(bytes));
  }

  /**
   * Claims the request for this thread. Throws if the request was given up, so that nothing more is
   * done.
   */
  private void checkArrived(WatchedClient client) {
    if (!slowClients.arrived(client)) {
      throw givenUp();
    }
  }

  private static CloseConnectionException givenUp() {
    return new CloseConnectionException("The request did not arrive in time.");
  }

  /** A request that is being answered. Used by its own thread. */
  private static final class Exchange {
    private final ArrivingBody body;

    /** The reader for a body that is read whole. */
    private final BodyReader whole;

    private final ClientWatch watch;

    /** The route of the request; null until one is found. */
    private @Nullable Route route;

    /** The caller; null until it is known. */
    private @Nullable Principal caller;

    /** The request as its handler sees it; null until it has arrived. */
    private @Nullable Request read;

    private Exchange(ArrivingBody body, BodyReader whole, ClientWatch watch) {
      this.body = body;
      this.whole = whole;
      this.watch = watch;
    }

    /** Returns the way of a request whose body has been read. */
    private Passage passage(Fact.OfOtherNode other) {
      return new Passage(
          other.node(),
          Optional.of(ByteBuffer.wrap(whole.bytes(), 0, whole.lengthBytes())),
          other.consumer());
    }
  }

  /** Answers a request, unless it may come from a foreign web page. */
  private Reply answer(
      RequestHead request, WatchedClient client, Exchange arriving, RequestMemory memory) {
    RequestHeaders headers = request.headers();
    Optional<String> foreign;
    try {
      foreign =
          CountedInput.isPassed(client.connection())
              ? hosts.foreignOrigin(request.host(), headers)
              : hosts.check(request.host(), headers);
    } catch (ProblemException e) {
      return RequestRefusals.problem(e.problem(), client.produces(), false);
    }
    Reply reply = RequestRefusals.forScripts(route(request, client, arriving, memory), headers);
    return foreign.isEmpty() ? reply : reply.with(CrossOrigin.headers(foreign.get(), headers));
  }

  private Reply route(
      RequestHead request, WatchedClient client, Exchange arriving, RequestMemory memory) {
    RequestHeaders headers = request.headers();
    ArrivingBody body = arriving.body;
    BodyReader whole = arriving.whole;
    boolean produces = client.produces();
    boolean begun = false;
    try {
      RouteTable served = routes;
      Match match = (served == null ? routesWhileStarting : served).find(request);
      if (match instanceof Match.OtherMethods(List<String> allow)
          && request.method().equals(RouteTable.OPTIONS)) {
        return Reply.allow(allow);
      }
      if (stopping || (served == null && match instanceof Match.Nothing)) {
        throw RequestRefusals.notServing(headers, stopping);
      }
      Match.Found found = RequestRefusals.found(match, request);
      arriving.route = found.route();
      if (!found.route().isSafe()) {
        hosts.checkMayChange(headers);
      }
      admit(found.route(), headers, client, arriving);
      Map<String, String> query = PercentEncoding.query(request.target().query());
      Handling handling = handling(found.route(), headers.all(), body);
      if (handling instanceof Handling.OfWhole(RequestHandler _, int maxBytes) && body.exists()) {
        whole.read(body, Math.min(maxBytes, mostBodyBytes));
      }
      checkArrived(client);
      Request read =
          new Request(
              found.parameters(),
              query,
              headers,
              whole.bytes(),
              whole.lengthBytes(),
              memory,
              arriving.caller == null ? Principal.ANYBODY : arriving.caller,
              arriving.watch::start,
              () -> streams.begin(client),
              () -> Optional.of(AccessLog.remote(client)));
      arriving.read = read;
      begun = true;
      return handle(handling, read, body);
    } catch (ProblemException e) {
      return RequestRefusals.problem(e.problem(), produces, begun);
    } catch (InvalidJsonException e) {
      return RequestRefusals.problem(Problem.of(e.refusal()), produces, begun);
    } catch (InterruptedException e) {
      return RequestRefusals.problem(Problem.STOPPING, produces, begun);
    } catch (CloseConnectionException | DataReader.InsufficientDataAvailableException e) {
      throw e;
    } catch (RuntimeException | Error e) {
      LOG.error("request failed: path={}", RequestRefusals.printable(request.target().path()), e);
      return RequestRefusals.problem(FAILED, produces, begun);
    }
  }

  private static Reply handle(Handling handling, Request request, ArrivingBody body)
      throws ProblemException, InvalidJsonException, InterruptedException {
    return switch (handling) {
      case Handling.OfWhole(RequestHandler handler, int _) -> handler.handle(request);
      case Handling.OfArriving(ArrivingHandler handler) -> handler.handle(request, body);
    };
  }

  /** Authenticates the caller and checks its permission, unless the route is for anybody. */
  private void admit(Route route, RequestHeaders headers, WatchedClient client, Exchange arriving)
      throws ProblemException, InterruptedException {
    Permission needed = route.permission().orElse(ADMINISTRATORS);
    if (needed instanceof Permission.None || admission.isOpen()) {
      return;
    }
    Principal caller = admission.admit(headers, client);
    arriving.caller = caller;
    if (!needed.isIn(caller.rights())) {
      throw Admission.forbidden(caller, needed);
    }
  }

  /** Returns the handling for the type of the body, and prepares the body for decoding. */
  private static Handling handling(Route route, Headers headers, ArrivingBody body)
      throws ProblemException {
    Map<Media, Handling> handlings = route.handlings();
    if (!body.exists() && handlings.size() == 1) {
      return handlings.values().iterator().next();
    }
    Media media = Media.of(headers.first(HeaderNames.CONTENT_TYPE).orElse(""), handlings.keySet());
    if (body.exists()) {
      body.decode(ArrivingBody.codingOf(headers));
    }
    return handlings.get(media);
  }
}
