package io.ottla.http.server;

import io.helidon.common.buffers.DataReader;
import io.helidon.http.HeaderNames;
import io.helidon.http.Headers;
import io.helidon.webserver.CloseConnectionException;
import io.ottla.http.handler.audit.AuditEntries;
import io.ottla.http.handler.metrics.ServerCounts;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.proxy.ForwardingTarget;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Request.RequestMemory;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Handling;
import io.ottla.http.routing.Route.Permission;
import io.ottla.http.routing.StreamingRequestHandler;
import io.ottla.http.security.AuthenticationFilter;
import io.ottla.http.security.CrossOrigin;
import io.ottla.http.server.NodeRole.Answerer;
import io.ottla.http.server.RouteTable.Match;
import io.ottla.http.wire.body.BodyReader;
import io.ottla.http.wire.body.CountedInput;
import io.ottla.http.wire.body.FramedBody;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.head.HostCheck;
import io.ottla.http.wire.head.Media;
import io.ottla.http.wire.head.PercentEncoding;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.http.wire.response.DisconnectDetector;
import io.ottla.http.wire.response.Gzip;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.ReplyHead;
import io.ottla.http.wire.response.ReplyWriter;
import io.ottla.http.wire.response.SlowClients;
import io.ottla.http.wire.response.SlowClients.WatchedClient;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Action;
import io.ottla.service.coordinator.ConsumerRegistration;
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
  private final AuthenticationFilter admission;
  private final SlowClients slowClients;
  private final MemoryPool requests;
  private final int mostBodyBytes;
  private final OpenStreams streams;
  private final StreamingRequestBody.BodyContext context;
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
      AuthenticationFilter admission,
      SlowClients slowClients,
      MemoryPool requests,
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
        new StreamingRequestBody.BodyContext(
            requests, slowClients.limits().silence(), () -> stopping);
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
  MemoryPool requests() {
    return requests;
  }

  /** The number of bytes that requests hold, their heads and events included. */
  long bodiesBytes() {
    return requests.reservedBytes();
  }

  /**
   * Answers a request.
   *
   * @param watch a watch that is not started yet; once it is started, the next request has to wait
   *     for it
   * @return whether the connection may have another request
   */
  boolean handle(RequestHead request, WatchedClient client, DisconnectDetector watch) {
    inFlight.incrementAndGet();
    var memory =
        new RequestMemory(
            new MemoryReservation(requests), new MemoryReservation(slowClients.answers()));
    try (memory;
        StreamingRequestBody body = open(request, client);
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
        ForwardingTarget passage =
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
      return sendResponse(request, client, body, reply, memory);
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

  /** Writes the response, and returns whether the connection can serve another request. */
  private boolean sendResponse(
      RequestHead request,
      WatchedClient client,
      StreamingRequestBody body,
      Reply reply,
      RequestMemory memory)
      throws InterruptedException {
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
            ? request.headers().first(ForwardingTarget.CONSUMER)
            : Optional.empty();
    return consumer.isEmpty()
        ? answer(request, client, arriving, memory)
        : ScopedValue.where(
                ConsumerRegistration.FORWARDED_CONSUMER_ID, Long.valueOf(consumer.get()))
            .call(() -> answer(request, client, arriving, memory));
  }

  private void stream(
      Reply.Streamed reply, RequestHead request, ReplyWriter writer, MemoryReservation memory) {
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
      Reply.Whole reply = RequestErrors.problem(problem, client.produces(), false);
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

  private StreamingRequestBody open(RequestHead request, WatchedClient client) {
    boolean waitsToBeAsked = request.headers().expectsContinue() && !request.isHttp10();
    return new StreamingRequestBody(
        new FramedBody(
            client.connection().dataReader(),
            client.connection().dataWriter(),
            request.bodyBytes(),
            waitsToBeAsked),
        context,
        bytes -> client.meter().recordReceived(bytes));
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
    private final StreamingRequestBody body;

    /** The reader for a body that is read whole. */
    private final BodyReader whole;

    private final DisconnectDetector watch;

    /** The route of the request; null until one is found. */
    private @Nullable Route route;

    /** The caller; null until it is known. */
    private @Nullable Principal caller;

    /** The request as its handler sees it; null until it has arrived. */
    private @Nullable Request read;

    private Exchange(StreamingRequestBody body, BodyReader whole, DisconnectDetector watch) {
      this.body = body;
      this.whole = whole;
      this.watch = watch;
    }

    /** Returns the way of a request whose body has been read. */
    private ForwardingTarget passage(ErrorDetail.ForwardToNode other) {
      return new ForwardingTarget(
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
      return RequestErrors.problem(e.problem(), client.produces(), false);
    }
    Reply reply = RequestErrors.forScripts(route(request, client, arriving, memory), headers);
    return foreign.isEmpty() ? reply : reply.with(CrossOrigin.headers(foreign.get(), headers));
  }

  private Reply route(
      RequestHead request, WatchedClient client, Exchange arriving, RequestMemory memory) {
    RequestHeaders headers = request.headers();
    StreamingRequestBody body = arriving.body;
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
        throw RequestErrors.notServing(headers, stopping);
      }
      Match.Found found = RequestErrors.found(match, request);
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
              arriving.caller == null ? Principal.ANONYMOUS : arriving.caller,
              arriving.watch::start,
              () -> streams.begin(client),
              () -> Optional.of(AccessLog.remote(client)));
      arriving.read = read;
      begun = true;
      return handle(handling, read, body);
    } catch (ProblemException e) {
      return RequestErrors.problem(e.problem(), produces, begun);
    } catch (InvalidJsonException e) {
      return RequestErrors.problem(Problem.of(e.refusal()), produces, begun);
    } catch (InterruptedException e) {
      return RequestErrors.problem(Problem.STOPPING, produces, begun);
    } catch (CloseConnectionException | DataReader.InsufficientDataAvailableException e) {
      throw e;
    } catch (RuntimeException | Error e) {
      LOG.error("request failed: path={}", RequestErrors.printable(request.target().path()), e);
      return RequestErrors.problem(FAILED, produces, begun);
    }
  }

  private static Reply handle(Handling handling, Request request, StreamingRequestBody body)
      throws ProblemException, InvalidJsonException, InterruptedException {
    return switch (handling) {
      case Handling.OfWhole(RequestHandler handler, int _) -> handler.handle(request);
      case Handling.OfArriving(StreamingRequestHandler handler) -> handler.handle(request, body);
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
    if (!needed.isIn(caller.permissions())) {
      throw AuthenticationFilter.forbidden(caller, needed);
    }
  }

  /** Returns the handling for the type of the body, and prepares the body for decoding. */
  private static Handling handling(Route route, Headers headers, StreamingRequestBody body)
      throws ProblemException {
    Map<Media, Handling> handlings = route.handlings();
    if (!body.exists() && handlings.size() == 1) {
      return handlings.values().iterator().next();
    }
    Media media = Media.of(headers.first(HeaderNames.CONTENT_TYPE).orElse(""), handlings.keySet());
    if (body.exists()) {
      body.decode(StreamingRequestBody.codingOf(headers));
    }
    return handlings.get(media);
  }
}
