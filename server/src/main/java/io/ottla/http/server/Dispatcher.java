package io.ottla.http.server;

import io.ottla.http.handler.metrics.ServerCounts;
import io.ottla.http.handler.registry.RegistryErrors;
import io.ottla.http.problem.HttpErrors;
import io.ottla.http.problem.Problem;
import io.ottla.http.proxy.ForwardingTarget;
import io.ottla.http.proxy.RequestForwarder;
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
import io.ottla.http.wire.body.RequestContent;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.connection.ClientMemory;
import io.ottla.http.wire.connection.CloseConnectionException;
import io.ottla.http.wire.connection.HeadMemory;
import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.http.wire.head.Credentials;
import io.ottla.http.wire.head.HostCheck;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.http.wire.response.Gzip;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.ReplyWriter;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.audit.AuditedRequest;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Action;
import io.ottla.service.coordinator.ConsumerRegistration;
import io.ottla.service.webhook.Webhooks;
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
 * request's virtual thread.
 *
 * <p>If a request was not read completely, an HTTP/1.x connection is closed after the response.
 */
final class Dispatcher {
  private static final Logger LOG = LoggerFactory.getLogger(Dispatcher.class);

  /** Restricts routes that declare no permission to administrators. */
  private static final Permission DEFAULT_PERMISSION =
      new Permission.AllResources(Action.ADMINISTER);

  private static final int MAX_END_USER_BODY_BYTES = 16 * 1024;

  private final HostCheck hostCheck;
  private final AuthenticationFilter authFilter;
  private final SlowClientMonitor slowClients;
  private final MemoryPool requestPool;
  private final int maxBodyBytes;
  private final OpenStreams streams;
  private final StreamingRequestBody.BodyContext bodyContext;
  private final AtomicInteger inFlight = new AtomicInteger();
  private final ServerCounts counts = new ServerCounts();
  private final AuditLog auditLog;
  private final ClientAddresses clientAddresses;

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
   */
  Dispatcher(
      HostCheck hostCheck,
      AuthenticationFilter authFilter,
      SlowClientMonitor slowClients,
      MemoryPool requestPool,
      HttpServer.ClientLimits limits,
      AuditLog auditLog) {
    this.auditLog = auditLog;
    this.clientAddresses = new ClientAddresses(limits.connectionsPerAddress().proxies());
    this.hostCheck = hostCheck;
    this.authFilter = authFilter;
    this.slowClients = slowClients;
    this.requestPool = requestPool;
    this.maxBodyBytes = limits.maxBodyBytes();
    this.streams = new OpenStreams(limits.maxStreams(), limits.streamsPerAddress());
    this.router = new NodeRouter(hostCheck);
    this.kafkaClients = new KafkaClientDetector(router::clusters);
    this.bodyContext =
        new StreamingRequestBody.BodyContext(
            slowClients.limits().idleTimeout(), slowClients.nanoTime(), () -> stopping);
  }

  ClientAddresses clientAddresses() {
    return clientAddresses;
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

  SlowClientMonitor slowClients() {
    return slowClients;
  }

  /**
   * The means to read one request's body and write its response.
   *
   * @param headBytes the heap that the request line and headers occupy
   */
  record Transport(
      MonitoredClient client,
      RequestContent content,
      ReplyWriter writer,
      ClientMemory memory,
      OpenConnections.Permit permit,
      long headBytes) {}

  /**
   * Processes a request and writes the response.
   *
   * @throws CloseConnectionException if the request must be aborted
   */
  void handle(RequestHead request, Transport transport) throws InterruptedException {
    inFlight.incrementAndGet();
    MonitoredClient client = transport.client();
    try (Exchange exchange = new Exchange(request, transport)) {
      if (exchange.body.exists()) {
        slowClients.beginReceive(exchange.receiver, client.startNanos());
      }
      respond(request, client, exchange);
      if (!exchange.body.isComplete()) {
        exchange.body.drain(slowClients.limits().requestTimeout());
      }
    } finally {
      streams.release(client);
      authFilter.onRequestComplete(client);
      inFlight.decrementAndGet();
    }
  }

  /** Returns a request's likely principal; see {@link AuthenticationFilter#identify}. */
  Optional<Principal> identify(RequestHead request, MonitoredClient client) {
    String urlToken = request.parseQuery().get("access_token");
    return authFilter.identify(request.headers(), Optional.ofNullable(urlToken), client);
  }

  private void respond(RequestHead request, MonitoredClient client, Exchange exchange)
      throws InterruptedException {
    Destination destination = router.destinationOf(request, routes);
    Reply reply;
    try {
      exchange.reserveHead();
      if (destination == Destination.REMOTE_CONTROLLER) {
        exchange.reserveForwarding(identify(request, client));
        if (!RequestForwarder.buffersBody(exchange.body)) {
          exchange.markReceived(); // the controller enforces the request timeout, if one applies
        }
        router.forwardToController(request, exchange.body, client, exchange.writer, stopping);
        return;
      }
      reply =
          destination == Destination.LOCAL_CONTROLLER
              ? handleAsController(request, client, exchange)
              : handleLocally(request, client, exchange);
      ForwardingTarget target =
          reply.problem().flatMap(Problem::forwardTo).map(exchange::forwardingTarget).orElse(null);
      if (target != null) {
        router.forward(request, exchange.body, target, client, exchange.writer, stopping);
        return;
      }
    } catch (ServiceException e) {
      reply = NodeRouter.errorReply(e.error(), client);
    }
    if (reply instanceof Reply.Buffered buffered && !exchange.writer.reserve(buffered)) {
      reply = withoutBody(buffered, exchange);
    }
    reply = withRequestId(RegistryErrors.adapt(request.target().path(), reply), request);
    exchange.markReceived();
    counts.recordResponse(exchange.route, reply);
    HttpAudit.report(exchange.audit, request, exchange.route, reply);
    sendResponse(request, exchange, reply);
  }

  /** Returns the error that replaces a response for which there is no memory. */
  private static Reply withoutBody(Reply.Buffered discarded, Exchange exchange) {
    boolean isSafe = exchange.route == null || exchange.route.isSafe();
    String detail =
        "There is not enough memory to send the response."
            + (isSafe ? "" : " The request was processed, with status " + discarded.status() + ".");
    ServiceError error = ServiceError.of(ErrorCode.OVERLOADED, detail);
    return RequestErrors.toReply(error, exchange.client.isProduce(), true)
        .withHeaders(exchange.corsHeaders);
  }

  private void sendResponse(RequestHead request, Exchange exchange, Reply reply)
      throws InterruptedException {
    // Clear any interrupt from a cancelled wait, or a write could close the socket.
    if (Thread.interrupted() || stopping || !exchange.body.isComplete()) {
      exchange.writer.closeAfterResponse();
    }
    ClientMemory memory = exchange.memory;
    switch (reply) {
      case Reply.Buffered buffered ->
          exchange.writer.send(
              Gzip.maybeCompress(
                  buffered,
                  request.headers(),
                  exchange.client.connection().address().getAddress(),
                  memory.response()));
      case Reply.Streamed streamed ->
          memory
              .claimant()
              .call(() -> {
                writeStream(streamed, exchange.writer);
                return null;
              });
    }
  }

  private Reply handleAsController(RequestHead request, MonitoredClient client, Exchange exchange)
      throws InterruptedException {
    router.refreshMetadata();
    return router.confirmOrReject(request, checkOriginAndRoute(request, client, exchange), client);
  }

  private Reply handleLocally(RequestHead request, MonitoredClient client, Exchange exchange) {
    Optional<String> consumer =
        client.connection().isForwarded()
            ? request.headers().first(ForwardingTarget.CONSUMER_HEADER)
            : Optional.empty();
    return consumer.isEmpty()
        ? checkOriginAndRoute(request, client, exchange)
        : ScopedValue.where(
                ConsumerRegistration.FORWARDED_CONSUMER_ID, Long.valueOf(consumer.get()))
            .call(() -> checkOriginAndRoute(request, client, exchange));
  }

  private void writeStream(Reply.Streamed reply, ReplyWriter writer) throws InterruptedException {
    StreamBody body = reply.body();
    streams.add(body);
    counts.addStreams(1);
    if (stopping) {
      body.end(); // shutdown may have begun before this stream was registered
    }
    try {
      writer.stream(reply);
    } finally {
      counts.addStreams(-1);
      streams.remove(body);
    }
  }

  /** Responds with an error to a request that cannot be routed, and ends an HTTP/1.x connection. */
  void reject(ServiceError error, MonitoredClient client, ReplyWriter writer) {
    inFlight.incrementAndGet();
    try {
      Reply.Buffered reply = RequestErrors.toReply(error, client.isProduce(), false);
      counts.recordResponse(null, reply);
      writer.closeAfterResponse();
      writer.send(reply);
    } finally {
      inFlight.decrementAndGet();
    }
  }

  /** Discards the body of a rejected request, so that its client gets to read the response. */
  void drain(RequestContent content, ClientMemory memory) throws InterruptedException {
    try (StreamingRequestBody body =
        new StreamingRequestBody(content, memory.requestPool(), bodyContext)) {
      body.drain(slowClients.limits().requestTimeout());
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

  /** The mutable state of an in-flight request. Confined to the request's thread. */
  private final class Exchange implements AutoCloseable {
    private final MonitoredClient client;
    private final ReplyWriter writer;
    private final ClientMemory memory;
    private final OpenConnections.Permit permit;
    private final long headBytes;
    private final StreamingRequestBody body;
    private final SlowClientMonitor.Receiver receiver;
    private final AuditedRequest audit;

    /** Buffers the body for non-streaming handlers. */
    private final BodyReader reader;

    /** The headers that let the requesting page read the response. */
    private Map<String, String> corsHeaders = Map.of();

    /** Null until a route has matched. */
    private @Nullable Route route;

    /** Null until the request is authenticated. */
    private @Nullable Principal principal;

    private Exchange(RequestHead request, Transport transport) {
      this.audit = new AuditedRequest(auditLog, () -> originOf(request));
      this.client = transport.client();
      this.writer = transport.writer();
      this.memory = transport.memory();
      this.permit = transport.permit();
      this.reader = new BodyReader(memory);
      this.headBytes = transport.headBytes();
      this.receiver = transport.content()::expire;
      this.body =
          new StreamingRequestBody(
              transport.content(),
              memory.requestPool(),
              bodyContext,
              bytes -> client.quotaTracker().recordReceived(bytes));
    }

    private AuditedRequest.Origin originOf(RequestHead request) {
      return new AuditedRequest.Origin(
          Optional.ofNullable(principal),
          clientAddresses.of(request, client),
          "http",
          request.method(),
          request.target().path());
    }

    private void reserveHead() {
      if (headBytes > HeadMemory.UNTRACKED_BYTES
          && !memory.request().reserve(headBytes, HeadMemory.TIMEOUT)) {
        throw HttpErrors.OVERLOADED.exception();
      }
    }

    /**
     * Reserves the memory of a connection to the controller, which anyone can make this node open.
     */
    private void reserveForwarding(Optional<Principal> sender) {
      if (sender.isPresent()) {
        setOwner(sender.get());
      }
      if (!memory.request().reserve(RequestForwarder.UPSTREAM_BYTES, HeadMemory.TIMEOUT)) {
        throw HttpErrors.OVERLOADED.exception();
      }
    }

    /**
     * Charges the request and its connection to the principal's owner. Nothing else ends their
     * unauthenticated state.
     */
    private void setOwner(Principal authenticated) {
      principal = authenticated;
      Claimant owner = authenticated.permissions().claimant();
      if (owner.equals(Claimant.UNAUTHENTICATED)) {
        return;
      }
      permit.assignTo(owner);
      client.connection().setOwner(owner);
      if (!memory.assignTo(owner)) {
        throw HttpErrors.OVERLOADED.exception();
      }
    }

    /** Stops the request timeout, once the request has arrived or will not be read further. */
    private void markReceived() {
      slowClients.endReceive(receiver);
    }

    @Override
    public void close() {
      markReceived();
      reader.close();
      body.close();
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
      RequestHead request, MonitoredClient client, Exchange exchange) {
    RequestHeaders headers = request.headers();
    Optional<String> corsOrigin;
    try {
      headers.first(Webhooks.CLUSTER_ID_HEADER).ifPresent(this::rejectOwnWebhook);
      corsOrigin =
          client.connection().isForwarded()
              ? hostCheck.corsOrigin(request.host(), headers)
              : hostCheck.check(request);
    } catch (ServiceException e) {
      return RequestErrors.toReply(e.error(), client.isProduce(), false);
    }
    corsOrigin.ifPresent(origin -> exchange.corsHeaders = CrossOrigin.headers(origin, headers));
    Reply reply = exchange.audit.call(() -> route(request, client, exchange));
    return RequestErrors.suppressLoginDialog(reply, headers).withHeaders(exchange.corsHeaders);
  }

  private void rejectOwnWebhook(String senderId) {
    if (router.clusters().stream().anyMatch(cluster -> cluster.id().toString().equals(senderId))) {
      throw new ServiceException(
          ErrorCode.FORBIDDEN_ORIGIN, "Ottla accepts no requests from its own webhooks.");
    }
  }

  private Reply route(RequestHead request, MonitoredClient client, Exchange exchange) {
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
        return RequestErrors.notServing(headers, stopping);
      }
      Match.Found found = RequestErrors.requireRoute(match, request);
      exchange.route = found.route();
      checkSite(found.route(), request);
      Map<String, String> query = authorizeAndParseQuery(found.route(), request, exchange);
      Deduplication.rejectUnsupported(found.route(), headers, query);
      BodyHandler bodyHandler = selectHandler(found.route(), headers, body);
      if (bodyHandler instanceof BodyHandler.Buffered(RequestHandler _, int maxBytes)
          && body.exists()) {
        reader.read(body, Math.min(maxBytes, maxBodyBytesFor(exchange.principal)));
        exchange.memory.request().setBodyBytes(reader.bytes().length);
      }
      RequestErrors.rejectBodyOfDelete(request, reader.lengthBytes());
      exchange.markReceived();
      Request parsed =
          new Request(
              found.parameters(),
              query,
              headers,
              reader.bytes(),
              reader.lengthBytes(),
              new RequestMemory(exchange.memory.request(), exchange.memory.response()),
              exchange.principal == null ? Principal.ANONYMOUS : exchange.principal,
              client::onDisconnect,
              () -> streams.acquire(client, exchange.memory.claimant()),
              () -> Optional.of(clientAddresses.of(request, client)),
              client.quotaTracker());

      handlerStarted = true;
      return invoke(bodyHandler, parsed, body);
    } catch (ServiceException e) {
      return RequestErrors.toReply(e.error(), isProduce, handlerStarted);

    } catch (InterruptedException e) {
      return RequestErrors.toReply(HttpErrors.STOPPING, isProduce, handlerStarted);
    } catch (CloseConnectionException e) {
      throw e;
    } catch (RuntimeException | Error e) {
      LOG.error("request failed: path={}", RequestErrors.sanitize(request.target().path()), e);
      return RequestErrors.toReply(HttpErrors.INTERNAL, isProduce, handlerStarted);
    }
  }

  /** Rejects the requests of other sites' pages that only this route must not serve. */
  private void checkSite(Route route, RequestHead request) {
    RequestHeaders headers = request.headers();
    if (!route.isSafe()) {
      hostCheck.checkUnsafeRequest(headers);
    }
    if (!route.isAnonymous() && (authFilter.isDisabled() || Credentials.isBasic(headers))) {
      hostCheck.checkUnmarkedRequest(request.host(), headers);
    }
  }

  /** A stream retains its request body, so end users may send only small ones. */
  private int maxBodyBytesFor(@Nullable Principal principal) {
    return principal != null && principal.permissions().hasOnlyReadGrants()
        ? Math.min(maxBodyBytes, MAX_END_USER_BODY_BYTES)
        : maxBodyBytes;
  }

  private static Reply invoke(BodyHandler bodyHandler, Request request, StreamingRequestBody body)
      throws InterruptedException {
    return switch (bodyHandler) {
      case BodyHandler.Buffered(RequestHandler handler, int _) -> handler.handle(request);
      case BodyHandler.Streaming(StreamingRequestHandler handler) -> handler.handle(request, body);
    };
  }

  /** Returns the query parameters, without a token. Handlers therefore cannot log or echo it. */
  private Map<String, String> authorizeAndParseQuery(
      Route route, RequestHead request, Exchange exchange) throws InterruptedException {
    if (!route.acceptsTokenInUrl()) {
      authorize(route, request.headers(), Optional.empty(), exchange);
      return request.parseQuery();
    }
    Map<String, String> query = new LinkedHashMap<>(request.parseQuery());
    Optional<String> urlToken = Optional.ofNullable(query.remove("access_token"));
    authorize(route, request.headers(), urlToken, exchange);
    return query;
  }

  /**
   * Authenticates the request and checks the route's permission, unless anonymous access is
   * allowed.
   */
  private void authorize(
      Route route, RequestHeaders headers, Optional<String> urlToken, Exchange exchange)
      throws InterruptedException {
    Permission required = route.permission().orElse(DEFAULT_PERMISSION);
    if (required instanceof Permission.None) {
      return;
    }
    if (authFilter.isDisabled()) {
      exchange.setOwner(Principal.ANONYMOUS);
      return;
    }
    if (required instanceof Permission.OptionalCredentials) {
      exchange.principal = authFilter.authenticateIfPossible(route, headers, exchange.client);
      return;
    }
    Principal principal = authFilter.authenticate(route, headers, urlToken, exchange.client);
    exchange.setOwner(principal);
    if (!required.isGrantedBy(principal.permissions())) {
      throw AuthenticationFilter.forbidden(principal, required);
    }
  }

  /** Selects the handler for the body's media type and sets up decompression. */
  private static BodyHandler selectHandler(
      Route route, RequestHeaders headers, StreamingRequestBody body) {
    Map<MediaType, BodyHandler> handlers = route.handlers();
    if (!body.exists() && handlers.size() == 1) {
      return handlers.values().iterator().next();
    }
    MediaType mediaType = MediaType.of(headers, handlers.keySet());
    if (body.exists()) {
      StreamingRequestBody.Coding coding = StreamingRequestBody.codingOf(headers);
      if (route.isAnonymous() && coding != StreamingRequestBody.Coding.IDENTITY) {
        // A decoder would let anyone occupy much memory by sending a few bytes.
        throw new ServiceException(
            ErrorCode.UNSUPPORTED_ENCODING, "This route does not accept a Content-Encoding.");
      }
      body.setEncoding(coding);
    }
    return handlers.get(mediaType);
  }
}
