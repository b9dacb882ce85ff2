package io.ottla.http.server;

import io.helidon.common.buffers.DataReader;
import io.helidon.http.Headers;
import io.helidon.webserver.CloseConnectionException;
import io.ottla.http.handler.metrics.ServerCounts;
import io.ottla.http.handler.registry.RegistryErrors;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.proxy.ForwardingTarget;
import io.ottla.http.routing.Deduplication;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Request.RequestMemory;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.BodyHandler;
import io.ottla.http.routing.Route.Permission;
import io.ottla.http.routing.StreamingRequestHandler;
import io.ottla.http.security.AuthenticationFilter;
import io.ottla.http.security.CrossOrigin;
import io.ottla.http.server.NodeRouter.Destination;
import io.ottla.http.server.RouteTable.Match;
import io.ottla.http.wire.body.BodyReader;
import io.ottla.http.wire.body.FramedBody;
import io.ottla.http.wire.body.MeteredConnection;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.head.HostCheck;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.head.PercentEncoding;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.http.wire.response.DisconnectDetector;
import io.ottla.http.wire.response.Gzip;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.ReplyHead;
import io.ottla.http.wire.response.ReplyWriter;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.http.wire.response.SlowClientMonitor.MonitoredClient;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Action;
import io.ottla.service.coordinator.ConsumerRegistration;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Processes each request: checks its origin, finds its route, authorizes it, reads the body, calls
 * the handler and writes the response. Streaming handlers read the body themselves. Runs on the
 * connection's virtual thread.
 *
 * <p>If a request was not read completely, the connection is closed after the response. The
 * remaining bytes could otherwise be parsed as another request (request smuggling).
 */
final class Dispatcher {
  private static final Logger LOG = LoggerFactory.getLogger(Dispatcher.class);
  private static final Problem INTERNAL_ERROR =
      Problem.of(500, "internal_error", "Internal server error. See the server log for details.");

  /** Restricts routes that declare no permission to administrators. */
  private static final Permission DEFAULT_PERMISSION =
      new Permission.AllResources(Action.ADMINISTER);

  private static final int MAX_END_USER_BODY_BYTES = 16 * 1024;

  private final HostCheck hostCheck;
  private final AuthenticationFilter authFilter;
  private final SlowClientMonitor slowClients;
  private final MemoryPool requestPool;
  private final AnonymousBodies anonymousBodies;
  private final int maxBodyBytes;
  private final OpenStreams streams;
  private final StreamingRequestBody.BodyContext bodyContext;
  private final AtomicInteger inFlight = new AtomicInteger();
  private final ServerCounts counts = new ServerCounts();
  private final HttpAudit audit;

  private volatile String startupStatus = "loading local data";
  private final RouteTable startupRoutes = Routes.whileStarting(() -> startupStatus);

  /** Null until startup has completed. */
  private volatile @Nullable RouteTable routes;

  private volatile boolean stopping;

  private final NodeRouter router;
  private final KafkaClientDetector kafkaClients;

  /**
   * Creates a dispatcher for one listener.
   *
   * @param requestPool the memory pool for requests that are being received or processed
   * @param maxBodyBytes the server-wide size limit for buffered bodies; a route may have a lower
   *     limit
   * @param streams an empty stream registry
   */
  Dispatcher(
      HostCheck hostCheck,
      AuthenticationFilter authFilter,
      SlowClientMonitor slowClients,
      MemoryPool requestPool,
      int maxBodyBytes,
      OpenStreams streams,
      AuditLog auditLog) {
    this.audit = new HttpAudit(auditLog);
    this.hostCheck = hostCheck;
    this.authFilter = authFilter;
    this.slowClients = slowClients;
    this.requestPool = requestPool;
    this.anonymousBodies = new AnonymousBodies(requestPool);
    this.maxBodyBytes = maxBodyBytes;
    this.streams = streams;
    this.router = new NodeRouter(hostCheck);
    this.kafkaClients = new KafkaClientDetector(router::clusters);
    this.bodyContext =
        new StreamingRequestBody.BodyContext(
            requestPool,
            slowClients.limits().idleTimeout(),
            slowClients.nanoTime(),
            () -> stopping);
  }

  /**
   * Starts serving the given routes. Until then, all requests except those to {@code /health} are
   * rejected with 503.
   */
  void serve(RouteTable table) {
    routes = table;
  }

  /** Sets the status that the readiness probe reports during startup. */
  void setStartupStatus(String status) {
    startupStatus = status;
  }

  KafkaClientDetector kafkaClients() {
    return kafkaClients;
  }

  /** Returns the router that decides which node handles a request. */
  NodeRouter router() {
    return router;
  }

  /** Ends all streams and rejects subsequent requests. */
  void beginShutdown() {
    stopping = true;
    streams.endAll();
  }

  /** Returns the number of requests being processed. */
  int inFlight() {
    return inFlight.get();
  }

  /** Returns the response and connection counters. */
  ServerCounts counts() {
    return counts;
  }

  MemoryPool requestPool() {
    return requestPool;
  }

  /** Returns the bytes reserved by requests, including their headers and parsed events. */
  long reservedRequestBytes() {
    return requestPool.reservedBytes();
  }

  /**
   * Processes a request and writes the response.
   *
   * @param detector not yet started; if this call starts it, the caller must await it before
   *     reading the next request
   * @return whether the connection can be kept alive
   */
  boolean handle(RequestHead request, MonitoredClient client, DisconnectDetector detector) {
    inFlight.incrementAndGet();
    var memory =
        new RequestMemory(
            new MemoryReservation(requestPool), new MemoryReservation(slowClients.responsePool()));
    try (memory;
        StreamingRequestBody body = openBody(request, client);
        BodyReader reader = new BodyReader(requestPool)) {
      Exchange exchange = new Exchange(body, reader, detector);
      Destination destination = router.destinationOf(request, routes);
      Reply reply;
      try {
        if (destination == Destination.REMOTE_CONTROLLER) {
          markReceived(client);
          return router.forwardToController(request, body, client, detector, stopping);
        }
        reply =
            destination == Destination.LOCAL_CONTROLLER
                ? handleAsController(request, client, exchange, memory)
                : handleLocally(request, client, exchange, memory);
        ForwardingTarget target =
            reply
                .problem()
                .flatMap(Problem::forwardTo)
                .map(exchange::forwardingTarget)
                .orElse(null);
        if (target != null) {
          return router.forward(request, body, target, client, detector, stopping);
        }
      } catch (ProblemException e) {
        reply = NodeRouter.errorReply(e.problem(), client);
      }
      reply = withRequestId(RegistryErrors.adapt(request.target().path(), reply), request);
      markReceived(client);
      counts.recordResponse(exchange.route, reply);
      audit.write(request, client, exchange.route, exchange.principal, exchange.request, reply);
      if (exchange.route != null && exchange.route.isAnonymous()) {
        anonymousBodies.beginTransfer(
            client, reader); // the body is held until the response is sent
      }
      return sendResponse(request, client, body, reply, memory);
    } catch (DataReader.InsufficientDataAvailableException e) {
      throw new CloseConnectionException("The client disconnected.", e);
    } catch (InterruptedException e) {
      throw new CloseConnectionException("The server is stopping.", e);
    } finally {
      anonymousBodies.endTransfer();
      streams.release(client);
      authFilter.onRequestComplete(client);
      inFlight.decrementAndGet();
    }
  }

  /** Writes the response, and returns whether the connection can serve another request. */
  private boolean sendResponse(
      RequestHead request,
      MonitoredClient client,
      StreamingRequestBody body,
      Reply reply,
      RequestMemory memory)
      throws InterruptedException {
    // Clear any interrupt from a cancelled wait, or the write would close the socket.
    boolean interrupted = Thread.interrupted();
    boolean close = interrupted || stopping || !request.keepAlive() || !body.isComplete();
    ReplyWriter writer = new ReplyWriter(slowClients, client);
    switch (reply) {
      case Reply.Buffered buffered ->
          writer.send(
              Gzip.maybeCompress(buffered, request.headers(), memory.response()),
              request.isHead(),
              persistence(request, close));
      case Reply.Streamed streamed -> {
        writeStream(streamed, request, writer, memory.response());
        return false;
      }
    }
    if (!body.isComplete()) {
      body.drain(slowClients.limits().requestTimeout());
    }
    return !close;
  }

  private Reply handleAsController(
      RequestHead request, MonitoredClient client, Exchange exchange, RequestMemory memory)
      throws InterruptedException {
    router.refreshMetadata();
    return router.confirmOrReject(
        request, checkOriginAndRoute(request, client, exchange, memory), client);
  }

  private Reply handleLocally(
      RequestHead request, MonitoredClient client, Exchange exchange, RequestMemory memory) {
    Optional<String> consumer =
        MeteredConnection.isForwarded(client.connection())
            ? request.headers().first(ForwardingTarget.CONSUMER_HEADER)
            : Optional.empty();
    return consumer.isEmpty()
        ? checkOriginAndRoute(request, client, exchange, memory)
        : ScopedValue.where(
                ConsumerRegistration.FORWARDED_CONSUMER_ID, Long.valueOf(consumer.get()))
            .call(() -> checkOriginAndRoute(request, client, exchange, memory));
  }

  private void writeStream(
      Reply.Streamed reply, RequestHead request, ReplyWriter writer, MemoryReservation memory) {
    StreamBody body = reply.body();
    streams.add(body);
    counts.addStreams(1);
    if (stopping) {
      body.end(); // shutdown may have begun before this stream was registered
    }
    try {
      writer.stream(reply, request, memory);
    } finally {
      counts.addStreams(-1);
      streams.remove(body);
    }
  }

  /**
   * Responds with an error to a request whose headers could not be read. The caller must close the
   * connection afterwards.
   */
  void reject(Problem problem, MonitoredClient client) {
    inFlight.incrementAndGet();
    try {
      markReceived(client);
      Reply.Buffered reply = RequestErrors.toReply(problem, client.isProduce(), false);
      counts.recordResponse(null, reply);
      new ReplyWriter(slowClients, client).send(reply, false, ReplyHead.Persistence.CLOSE);
    } finally {
      inFlight.decrementAndGet();
    }
  }

  /** Echoes the request's {@code X-Request-Id}, if any, in the response. */
  private static Reply withRequestId(Reply reply, RequestHead request) {
    return request
        .headers()
        .requestId()
        .map(id -> reply.withHeader(RequestHeaders.REQUEST_ID, id))
        .orElse(reply);
  }

  private static ReplyHead.Persistence persistence(RequestHead request, boolean close) {
    if (close) {
      return ReplyHead.Persistence.CLOSE;
    }
    return request.isHttp10()
        ? ReplyHead.Persistence.EXPLICIT_KEEP_ALIVE
        : ReplyHead.Persistence.KEEP_ALIVE;
  }

  private StreamingRequestBody openBody(RequestHead request, MonitoredClient client) {
    boolean expectsContinue = request.headers().expectsContinue() && !request.isHttp10();
    return new StreamingRequestBody(
        new FramedBody(
            client.connection().dataReader(),
            client.connection().dataWriter(),
            request.contentLength(),
            expectsContinue),
        bodyContext,
        bytes -> client.quotaTracker().recordReceived(bytes));
  }

  /**
   * Takes ownership of the request for this thread. Throws if it has already timed out, so that it
   * is not processed further.
   */
  private void markReceived(MonitoredClient client) {
    if (!slowClients.tryMarkReceived(client)) {
      throw requestTimedOut();
    }
  }

  private static CloseConnectionException requestTimedOut() {
    return new CloseConnectionException("Timed out receiving the request.");
  }

  /** The mutable state of an in-flight request. Confined to the request's thread. */
  private static final class Exchange {
    private final StreamingRequestBody body;

    /** Buffers the body for non-streaming handlers. */
    private final BodyReader reader;

    private final DisconnectDetector detector;

    /** Null until a route has matched. */
    private @Nullable Route route;

    /** Null until the request is authenticated. */
    private @Nullable Principal principal;

    /** The request passed to the handler; null until it has been received. */
    private @Nullable Request request;

    private Exchange(StreamingRequestBody body, BodyReader reader, DisconnectDetector detector) {
      this.body = body;
      this.reader = reader;
      this.detector = detector;
    }

    /** Returns the forwarding target for a request whose body has already been read. */
    private ForwardingTarget forwardingTarget(ErrorDetail.ForwardToNode forwardTo) {
      return new ForwardingTarget(
          forwardTo.node(),
          Optional.of(ByteBuffer.wrap(reader.bytes(), 0, reader.lengthBytes())),
          forwardTo.consumer());
    }
  }

  /**
   * Rejects requests from disallowed origins and routes the others, adding CORS headers if needed.
   */
  private Reply checkOriginAndRoute(
      RequestHead request, MonitoredClient client, Exchange exchange, RequestMemory memory) {
    RequestHeaders headers = request.headers();
    Optional<String> corsOrigin;
    try {
      corsOrigin =
          MeteredConnection.isForwarded(client.connection())
              ? hostCheck.corsOrigin(request.host(), headers)
              : hostCheck.check(request.host(), headers);
    } catch (ProblemException e) {
      return RequestErrors.toReply(e.problem(), client.isProduce(), false);
    }
    Reply reply =
        RequestErrors.suppressLoginDialog(route(request, client, exchange, memory), headers);
    return corsOrigin.isEmpty()
        ? reply
        : reply.withHeaders(CrossOrigin.headers(corsOrigin.get(), headers));
  }

  private Reply route(
      RequestHead request, MonitoredClient client, Exchange exchange, RequestMemory memory) {
    RequestHeaders headers = request.headers();
    StreamingRequestBody body = exchange.body;
    BodyReader reader = exchange.reader;
    boolean isProduce = client.isProduce();
    boolean handlerStarted = false;
    try {
      RouteTable table = routes;
      Match match = (table == null ? startupRoutes : table).find(request);
      if (match instanceof Match.MethodNotAllowed(List<String> allow)
          && request.method().equals(RouteTable.OPTIONS)) {
        return Reply.allow(allow);
      }
      if (stopping || (table == null && match instanceof Match.NotFound)) {
        throw RequestErrors.notServing(headers, stopping);
      }
      Match.Found found = RequestErrors.requireRoute(match, request);
      exchange.route = found.route();
      if (!found.route().isSafe()) {
        hostCheck.checkUnsafeRequest(headers);
      }
      Map<String, String> query = authorizeAndParseQuery(found.route(), request, client, exchange);
      Deduplication.rejectUnsupported(found.route(), headers, query);
      BodyHandler bodyHandler = selectHandler(found.route(), headers.all(), body);
      if (bodyHandler instanceof BodyHandler.Buffered(RequestHandler _, int maxBytes)
          && body.exists()) {
        readBody(found.route(), client, exchange, maxBytes);
        memory.request().setBodyBytes(reader.bytes().length);
      }
      markReceived(client);
      Request parsed =
          new Request(
              found.parameters(),
              query,
              headers,
              reader.bytes(),
              reader.lengthBytes(),
              memory,
              exchange.principal == null ? Principal.ANONYMOUS : exchange.principal,
              exchange.detector::start,
              () -> streams.acquire(client),
              () -> Optional.of(AccessLog.remoteAddress(client)),
              client.quotaTracker());
      exchange.request = parsed;
      handlerStarted = true;
      return invoke(bodyHandler, parsed, body);
    } catch (ProblemException e) {
      return RequestErrors.toReply(e.problem(), isProduce, handlerStarted);
    } catch (InvalidJsonException e) {
      return RequestErrors.toReply(Problem.of(e.error()), isProduce, handlerStarted);
    } catch (InterruptedException e) {
      return RequestErrors.toReply(Problem.STOPPING, isProduce, handlerStarted);
    } catch (CloseConnectionException | DataReader.InsufficientDataAvailableException e) {
      throw e;
    } catch (RuntimeException | Error e) {
      LOG.error("request failed: path={}", RequestErrors.sanitize(request.target().path()), e);
      return RequestErrors.toReply(INTERNAL_ERROR, isProduce, handlerStarted);
    }
  }

  private void readBody(Route route, MonitoredClient client, Exchange exchange, int maxRouteBytes)
      throws ProblemException {
    int maxBytes = Math.min(maxRouteBytes, maxBodyBytesFor(exchange.principal));
    if (route.isAnonymous()) {
      anonymousBodies.read(client, exchange.reader, exchange.body, maxBytes);
    } else {
      exchange.reader.read(exchange.body, maxBytes);
    }
  }

  /** A stream retains its request body, so end users may send only small ones. */
  private int maxBodyBytesFor(@Nullable Principal principal) {
    return principal != null && principal.permissions().hasOnlyReadGrants()
        ? Math.min(maxBodyBytes, MAX_END_USER_BODY_BYTES)
        : maxBodyBytes;
  }

  private static Reply invoke(BodyHandler bodyHandler, Request request, StreamingRequestBody body)
      throws ProblemException, InvalidJsonException, InterruptedException {
    return switch (bodyHandler) {
      case BodyHandler.Buffered(RequestHandler handler, int _) -> handler.handle(request);
      case BodyHandler.Streaming(StreamingRequestHandler handler) -> handler.handle(request, body);
    };
  }

  /** Returns the query parameters, without a token. Handlers therefore cannot log or echo it. */
  private Map<String, String> authorizeAndParseQuery(
      Route route, RequestHead request, MonitoredClient client, Exchange exchange)
      throws ProblemException, InterruptedException {
    if (!route.acceptsTokenInUrl()) {
      authorize(route, request.headers(), Optional.empty(), client, exchange);
      return PercentEncoding.parseQuery(request.target().query());
    }
    Map<String, String> query =
        new LinkedHashMap<>(PercentEncoding.parseQuery(request.target().query()));
    Optional<String> urlToken = Optional.ofNullable(query.remove("access_token"));
    authorize(route, request.headers(), urlToken, client, exchange);
    return query;
  }

  /**
   * Authenticates the request and checks the route's permission, unless anonymous access is
   * allowed.
   */
  private void authorize(
      Route route,
      RequestHeaders headers,
      Optional<String> urlToken,
      MonitoredClient client,
      Exchange exchange)
      throws ProblemException, InterruptedException {
    Permission required = route.permission().orElse(DEFAULT_PERMISSION);
    if (required instanceof Permission.None || authFilter.isDisabled()) {
      return;
    }
    Principal principal = authFilter.authenticate(route, headers, urlToken, client);
    exchange.principal = principal;
    if (!required.isGrantedBy(principal.permissions())) {
      throw AuthenticationFilter.forbidden(principal, required);
    }
  }

  /** Selects the handler for the body's media type and sets up decompression. */
  private static BodyHandler selectHandler(Route route, Headers headers, StreamingRequestBody body)
      throws ProblemException {
    Map<MediaType, BodyHandler> handlers = route.handlers();
    if (!body.exists() && handlers.size() == 1) {
      return handlers.values().iterator().next();
    }
    MediaType mediaType = MediaType.of(headers, handlers.keySet());
    if (body.exists()) {
      StreamingRequestBody.Coding coding = StreamingRequestBody.codingOf(headers);
      if (route.isAnonymous() && coding != StreamingRequestBody.Coding.IDENTITY) {
        // A decoder would let anyone occupy much memory by sending a few bytes.
        throw new ProblemException(
            Problem.of(
                415, "unsupported_encoding", "This route does not accept a Content-Encoding."));
      }
      body.setEncoding(coding);
    }
    return handlers.get(mediaType);
  }
}
