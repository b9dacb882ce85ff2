package io.ottla.kafka.server;

import io.ottla.cluster.api.KafkaEndpoints;
import io.ottla.cluster.api.SafeMode;
import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.BudgetExceededException;
import io.ottla.kafka.wire.ConnectionTimers;
import io.ottla.kafka.wire.ErrorResponses;
import io.ottla.kafka.wire.FrameHeader;
import io.ottla.kafka.wire.FrameReader;
import io.ottla.kafka.wire.InvalidFrameException;
import io.ottla.kafka.wire.ProduceReader;
import io.ottla.kafka.wire.RequestFrame;
import io.ottla.kafka.wire.RequestInput;
import io.ottla.kafka.wire.ResponseBuffer;
import io.ottla.kafka.wire.TransportLayer;
import io.ottla.kafka.wire.WrongPortResponse;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.EvictableClient;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedRequest;
import io.ottla.service.monitoring.KafkaRequestMetrics;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client connection, which reads requests and responds to them in order. Any thread may close it.
 *
 * <p>Each request is dispatched before the next is read. Produce requests and fetches that wait for
 * records may complete later, in which case {@link PendingResponses} writes their responses. Only a
 * Produce request is dispatched while earlier responses are pending, so a client that commits an
 * offset after producing can rely on that order.
 *
 * <p>A fetch stops waiting for records when a different type of request arrives, or when the client
 * disconnects. Another fetch does not end the wait, because two pipelined fetches would keep waking
 * each other in a busy loop.
 */
final class KafkaConnection implements EvictableClient {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaConnection.class);

  /** Sentinel for the in-flight count: the connection has drained and accepts no more requests. */
  private static final int SHUT_DOWN = -1;

  /** The APIs that publish or read events. A lookup by timestamp decodes them. */
  private static final Set<ApiKeys> EVENT_APIS =
      Set.of(ApiKeys.PRODUCE, ApiKeys.FETCH, ApiKeys.SHARE_FETCH, ApiKeys.LIST_OFFSETS);

  /** Maximum time that a throttled connection sleeps before checking whether it has been closed. */
  private static final Duration MAX_THROTTLE_SLEEP = Duration.ofSeconds(1);

  private final TransportLayer transport;
  private final SendBuffer sendBuffer;
  private final ListenerBroker broker;
  private final KafkaServerContext context;
  private final ConnectionTimers timers = new ConnectionTimers();
  private final FrameReader frameReader;
  private final PendingResponses pending = new PendingResponses();
  private final AtomicInteger inFlight = new AtomicInteger();
  private final ConnectionAuthenticator authenticator;
  private final ConnectionResources resources;
  private volatile long openedNanos = System.nanoTime();
  private volatile boolean closed;
  private volatile boolean shuttingDown;

  /** How long to stop reading after the current request. Reader thread only. */
  private Duration throttle = Duration.ZERO;

  /** Whether to resume after one sleep, without rechecking the quota. Reader thread only. */
  private boolean throttleOnce;

  KafkaConnection(TransportLayer transport, ListenerBroker broker, KafkaServerContext context) {
    this.transport = transport;
    this.sendBuffer = new SendBuffer(transport, context.largeSendBuffers());
    this.broker = broker;
    this.context = context;
    this.authenticator =
        new ConnectionAuthenticator(
            context.config().authenticators(), transport, context.services());
    this.resources = new ConnectionResources(context, authenticator.claimant(), this);
    this.frameReader = new FrameReader(transport, timers, resources::newBudget);
  }

  /**
   * See {@link ConnectionResources#tryOpen}. After it has succeeded, {@link #run} must be called.
   */
  boolean tryOpen(boolean mayWait) {
    boolean isOpen =
        resources.tryOpen(mayWait && isUnauthenticated(), this::idleTime, () -> closed);
    openedNanos = System.nanoTime(); // the client is not to blame for that wait
    return isOpen;
  }

  /** Returns whether the connection is charged to {@link Claimant#UNAUTHENTICATED}. */
  boolean isUnauthenticated() {
    return authenticator.claimant().equals(Claimant.UNAUTHENTICATED);
  }

  /** A client counts as stalled for as long as it is charged to the unauthenticated ones. */
  @Override
  public Duration stalledTime() {
    return isUnauthenticated() ? age() : timers.stalledTime();
  }

  @Override
  public void evict() {
    context
        .connectionQuotas()
        .warnClosed(
            transport.remoteAddress(),
            "other clients were waiting for its memory or its connection");
    close();
  }

  /** Returns the timers that track how long the connection has been waiting for its client. */
  ConnectionTimers timers() {
    return timers;
  }

  /** Returns how long the connection has been idle; zero while a request is in flight. */
  Duration idleTime() {
    return inFlight.get() > 0 ? Duration.ZERO : timers.idleTime();
  }

  TransportLayer transport() {
    return transport;
  }

  ConnectionAuthenticator authenticator() {
    return authenticator;
  }

  /** Returns the time since the connection was opened. */
  Duration age() {
    return Duration.ofNanos(System.nanoTime() - openedNanos);
  }

  /** Serves requests on the calling thread until either side closes the connection. */
  void run() {
    try {
      frameReader.handshake();
      authenticator.authenticateByCertificate();
      serve();
    } catch (BudgetExceededException e) {
      context.connectionQuotas().warnClosed(transport.remoteAddress(), e.getMessage());
    } catch (InvalidFrameException e) {
      context.metrics().recordRejectedConnection();
      reject(e);
    } catch (IOException e) {
      LOG.debug("connection closed: client={} reason={}", transport.remoteAddress(), e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      LOG.error("closed connection after request failure: client={}", transport.remoteAddress(), e);
    } finally {
      pending.endWait();
      close();
      // A share fetch that is still running may acquire records, which its session must release.
      pending.close(authenticator::endSessions);
      sendBuffer.close();
      resources.close();
    }
  }

  private void serve() throws IOException, InterruptedException {
    while (processNext()) {
      if (authenticator.hasFailed()) {
        return;
      }
      awaitThrottle();
    }
    // Respond to the requests in flight. The client may have only half-closed the connection.
    pending.endWait();
    pending.awaitEmpty();
  }

  /**
   * Reads and processes a request, or returns false if none follows. Has its own stack frame, so
   * that an idle connection does not retain its last request, whose memory is no longer reserved.
   */
  private boolean processNext() throws IOException, InterruptedException {
    RequestFrame frame = readFrame();
    if (frame == null) {
      return false;
    }
    if (!tryBeginRequest()) {
      frame.close(); // arrived during shutdown
      return false;
    }
    if (process(frame) && !authenticator.hasFailed()) {
      authenticateRawSasl();
    }
    return true;
  }

  private @Nullable RequestFrame readFrame() throws IOException {
    resources.assignTo(authenticator.claimant());
    return frameReader.next(
        key -> context.apis().find(key) == null ? 0 : authenticator.maxRequestBytes());
  }

  /** Runs the SASL exchange of a Kafka 0.10 client, whose tokens have no request header. */
  private void authenticateRawSasl() throws IOException, InterruptedException {
    while (authenticator.isSaslInProgress()) {
      try (RequestFrame message = frameReader.nextSaslToken(authenticator.maxRequestBytes())) {
        if (message == null) {
          throw new EOFException("client disconnected during authentication");
        }
        message.budget().reserve(message.sizeBytes());
        byte[] bytes = new byte[message.bytes().remaining()];
        message.bytes().get(bytes);
        ResponseBuffer.ofSaslToken(authenticator.handleRawSaslToken(bytes), message.budget())
            .writeTo(transport, timers);
      }
    }
  }

  /** Sleeps while the principal is over its quota, then charges the last request to the quota. */
  private void awaitThrottle() throws InterruptedException {
    while (!throttle.isZero() && !closed) {
      Thread.sleep(throttle.compareTo(MAX_THROTTLE_SLEEP) < 0 ? throttle : MAX_THROTTLE_SLEEP);
      throttle = throttleOnce ? Duration.ZERO : authenticator.quotaTracker().tryAcquireRequest();
    }
  }

  /** Counts a request as in flight. Returns false if the connection is shutting down. */
  private boolean tryBeginRequest() {
    return !shuttingDown
        && inFlight.getAndUpdate(count -> count == SHUT_DOWN ? SHUT_DOWN : count + 1) != SHUT_DOWN;
  }

  /**
   * Stops accepting requests, and closes the connection if none is in flight.
   *
   * @return whether the connection is closed
   */
  boolean initiateShutdown() {
    shuttingDown = true;
    boolean isIdle = inFlight.compareAndSet(0, SHUT_DOWN) || inFlight.get() == SHUT_DOWN;
    if (isIdle) {
      close();
    }
    return isIdle;
  }

  /** Closes the connection immediately, even if requests are in flight. */
  void close() {
    closed = true;
    try {
      transport.close();
    } catch (IOException e) {
      LOG.debug("failed to close connection: client={}", transport.remoteAddress(), e);
    }
  }

  /**
   * Handles a request, and writes or enqueues its response. Returns whether raw SASL tokens follow.
   */
  private boolean process(RequestFrame frame) throws IOException, InterruptedException {
    FrameHeader header = FrameHeader.of(frame.bytes());
    Api<?> api = context.apis().find(header.apiKey());
    if (api == null) {
      throw new IllegalStateException(
          "frame reader accepted an unsupported API key: " + header.apiKey());
    }
    var _ = authenticator.quotaTracker().recordReceived(frame.sizeBytes());
    Duration quotaDelay =
        authenticator.quotaTracker().tryAcquireRequest(); // also covers the byte quota
    throttle = Throttling.throttleTime(api.key(), quotaDelay);
    throttleOnce = Throttling.MEMBERSHIP_APIS.contains(api.key());
    ReceivedRequest request = new ReceivedRequest(header, api, frame, System.nanoTime());
    try {
      if (api.key() != ApiKeys.FETCH) {
        pending.endWait();
      }
      if (api.key() == ApiKeys.PRODUCE && frame.parts() == null) {
        pending.awaitCapacity(frame.sizeBytes());
      } else {
        pending.awaitEmpty();
      }
      Response response = request.awaitIfDetached(handleAsOwner(api, request));
      if (response instanceof Response.Pending deferred) {
        request.deferred = deferred;
      } else if (pending.isEmpty()) {
        request.write(response);
      } else {
        request.deferred = new Response.Pending(() -> response);
      }
    } catch (IOException | RuntimeException e) {
      request.audit.fail(Errors.UNKNOWN_SERVER_ERROR.name(), false);
      context.metrics().of(api.key().name).failures().increment();
      throw e;
    } finally {
      if (request.deferred == null) {
        request.close();
      }
    }
    if (request.deferred != null) {
      pending.add(request);
    }
    return api.key() == ApiKeys.SASL_HANDSHAKE && header.version() == 0;
  }

  private Response handleAsOwner(Api<?> api, ReceivedRequest request)
      throws IOException, InterruptedException {
    try {
      return request.claimant.call(() -> handle(api, request));
    } catch (ServiceException e) {
      return request.errorResponse(e);
    } catch (IOException | InterruptedException | RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException("a handler threw an exception that it does not declare", e);
    }
  }

  private <T extends ApiMessage> Response handle(Api<T> api, ReceivedRequest request)
      throws IOException, InterruptedException {
    FrameHeader header = request.header;
    if (header.version() < api.minVersion() || header.version() > api.maxVersion()) {
      if (api.key() == ApiKeys.API_VERSIONS) {
        return new Response.Ready(
            new ApiVersionsResponse(ApiVersions.unsupportedVersionResponse()));
      }
      throw new InvalidFrameException(
          "%s version %d is not supported".formatted(api.key().name, header.version()));
    }
    if (!authenticator.allows(api.key())) {
      throw new InvalidFrameException("authentication is required for " + api.key().name);
    }
    if (broker
        .cluster()
        .kafkaEndpoints()
        .filter(node -> mustUseOtherNode(api.key(), node))
        .isPresent()) {
      return new Response.Close("this node is isolated or its view is stale");
    }
    if (broker.cluster().safeMode().isLocal() && EVENT_APIS.contains(api.key())) {
      // Kafka has no such error, and clients retry with a backoff after a disconnect.
      return new Response.Close(SafeMode.MESSAGE);
    }
    ProduceReader parts = request.frame.parts();
    return parts == null ? parseAndHandle(api, request) : handleInParts(api, request, parts);
  }

  /** Leaves authorization to the handler, which checks each topic. */
  private Response handleInParts(Api<?> api, ReceivedRequest request, ProduceReader parts)
      throws IOException, InterruptedException {
    @SuppressWarnings("unchecked") // only Produce requests have parts
    var handler = (Handler<ProduceRequestData>) api.handler();
    Client client = authenticator.client(parts.readHead());
    Handler<ProduceRequestData> audited = call -> request.audit.call(() -> handler.handle(call));
    Response response =
        new ProduceInParts(audited, request.header.version(), broker, client).handle(parts);
    if (parts.lateBatchCount() > 0) {
      context.connectionQuotas().warnLateBatches(transport.remoteAddress(), parts.lateBatchCount());
    }
    return response;
  }

  private <T extends ApiMessage> Response parseAndHandle(Api<T> api, ReceivedRequest request)
      throws IOException, InterruptedException {
    FrameHeader header = request.header;
    String clientId;
    T body = newRequest(api);
    try {
      RequestInput input = RequestInput.of(request.frame);
      clientId = header.readClientId(api.key(), input);
      // Like Kafka, ignore trailing bytes after the last field. librdkafka sends them.
      body.read(input, header.version());
    } catch (BudgetExceededException e) {
      throw e;
    } catch (RuntimeException e) { // the parsers throw various exception types
      throw new InvalidFrameException(
          "cannot parse %s version %d: %s".formatted(api.key().name, header.version(), e));
    }
    ApiPermission permission = ApiPermission.of(api.key());
    if (!permission.isGrantedBy(authenticator.permissions())) {
      return ErrorResponses.forRequest(
              api.key(), header.version(), request.frame, permission.error())
          .<Response>map(Response.Ready::new)
          .orElseGet(() ->
              new Response.Close(
                  "principal is not authorized for " + api.key().name, permission.error()));
    }
    Response saslResponse = request.audit.call(() -> authenticator.handleSasl(body));
    if (saslResponse != null) {
      return saslResponse;
    }
    var call =
        new Call<>(
            header.version(), body, broker, authenticator.client(clientId), request.frame.budget());
    return request.audit.call(() -> api.handler().handle(call));
  }

  /**
   * Returns whether to close the connection instead of responding. Clients keep requesting metadata
   * from a broker that responds, even if it names no leaders, and they treat a SASL error as fatal.
   * Only a disconnect makes all of them try another broker.
   */
  private static boolean mustUseOtherNode(ApiKeys key, KafkaEndpoints node) {
    return switch (key) {
      case API_VERSIONS, SASL_HANDSHAKE, SASL_AUTHENTICATE -> node.isIsolated();
      case METADATA, FIND_COORDINATOR, DESCRIBE_CLUSTER, DESCRIBE_TOPIC_PARTITIONS ->
          node.isIsolated() || node.hasStaleView();
      default -> false;
    };
  }

  @SuppressWarnings("unchecked") // T is the request class of the API's key
  private static <T extends ApiMessage> T newRequest(Api<T> api) {
    return (T) api.key().messageType.newRequest();
  }

  /** Logs an invalid frame and, if the client sent HTTP, responds with an HTTP error. */
  private void reject(InvalidFrameException failure) {
    context.connectionQuotas().warnClosed(transport.remoteAddress(), failure.getMessage());
    if (failure.protocol() == InvalidFrameException.DetectedProtocol.HTTP) {
      try {
        WrongPortResponse.write(context.config().httpUrl(), transport, timers);
      } catch (IOException e) {
        LOG.debug(
            "failed to send wrong-port response to HTTP client: client={}",
            transport.remoteAddress(),
            e);
      }
    }
  }

  /** A request, from its receipt until its response is written. Used by one thread at a time. */
  private final class ReceivedRequest implements PendingResponses.InFlightRequest {
    private final FrameHeader header;
    private final Api<?> api;
    private final RequestFrame frame;
    private final long startNanos;
    private final Duration throttleTime = throttle;
    private final AuditedRequest audit =
        new AuditedRequest(context.config().auditLog(), this::origin);
    private final Claimant claimant = resources.claimant();

    /** The deferred response; null if the reader thread completes the request itself. */
    private Response.@Nullable Pending deferred;

    ReceivedRequest(FrameHeader header, Api<?> api, RequestFrame frame, long startNanos) {
      this.header = header;
      this.api = api;
      this.frame = frame;
      this.startNanos = startNanos;
    }

    @Override
    public int sizeBytes() {
      return frame.sizeBytes();
    }

    @Override
    public Response await() throws InterruptedException {
      return await(Objects.requireNonNull(deferred).response());
    }

    private Response await(Response.Deferred response) throws InterruptedException {
      try {
        return claimant.call(response::await);
      } catch (ServiceException e) {
        return errorResponse(e);
      }
    }

    /**
     * Translates a rejection that a handler has thrown. As in Kafka, the connection is closed if no
     * response can carry the error, as with {@code acks=0}.
     */
    Response errorResponse(ServiceException rejection) {
      Errors error = api.errors().apply(rejection.code());
      return ErrorResponses.withoutItems(api.key(), header.version(), error)
          .or(() -> ErrorResponses.forRequest(api.key(), header.version(), frame, error))
          .<Response>map(Response.Ready::new)
          .orElseGet(() -> new Response.Close(rejection.error().detail(), error));
    }

    /** Releases the request's memory before it blocks. */
    Response awaitIfDetached(Response response) throws InterruptedException {
      if (!(response instanceof Response.Detached(Response.Deferred detached))) {
        return response;
      }
      frame.close();
      return await(detached);
    }

    @Override
    public void endWait() {
      Objects.requireNonNull(deferred).endWait().run();
    }

    @Override
    public void write(Response response) throws IOException {
      switch (response) {
        case Response.Ready(AbstractResponse body, Runnable onComplete) -> {
          try {
            write(body);
          } finally {
            onComplete.run();
          }
        }

        case Response.NoResponse() -> {
          // The client expects no response.
        }
        case Response.Close(String reason, Errors error) -> {
          KafkaAudit.report(audit, api.key(), error);
          throw new IOException(reason);
        }
        case Response.Pending _, Response.Detached _ ->
            throw new IllegalStateException("cannot write a response that is still pending");
      }
      resources.reserveState(authenticator.rememberedPartitions());
    }

    private void write(AbstractResponse body) throws IOException {
      if (!throttleTime.isZero()) {
        body.maybeSetThrottleTimeMs(
            Math.clamp(throttleTime.plusMillis(1).toMillis(), 1, Integer.MAX_VALUE));
      }
      Errors error = KafkaAudit.primaryError(body);
      KafkaAudit.report(audit, api.key(), error);
      // An ApiVersions request with an unsupported version gets a version 0 response (KIP-511).
      short version = header.version() <= api.maxVersion() ? header.version() : 0;
      ResponseBuffer response =
          ResponseBuffer.of(
              header.correlationId(), api.key(), version, body.data(), frame.budget());
      sendBuffer.write(response.sizeBytes(), () -> response.writeTo(transport, timers));
      metrics().sentBytes().add(response.sizeBytes());
      if (error != Errors.NONE) {
        metrics().recordError(error.name());
        context.connectionQuotas().warnIfLimited(transport.remoteAddress(), api.key(), error);
      }
      var _ =
          authenticator
              .quotaTracker()
              .recordSent(response.sizeBytes()); // throttles the next request
    }

    private AuditedRequest.Origin origin() {
      return new AuditedRequest.Origin(
          authenticator.principal(),
          transport.remoteAddress().getAddress().getHostAddress(),
          "kafka",
          api.key().name,
          "");
    }

    @Override
    public void fail(Throwable cause) {
      if (cause instanceof BudgetExceededException) {
        context.connectionQuotas().warnClosed(transport.remoteAddress(), cause.getMessage());
      }
      LOG.debug(
          "failed to send response: client={} reason={}",
          transport.remoteAddress(),
          cause.toString());
      metrics().failures().increment();
      KafkaConnection.this.close();
    }

    private KafkaRequestMetrics.ApiMetrics metrics() {
      return context.metrics().of(api.key().name);
    }

    @Override
    public void close() {
      metrics().latencyNanos().addSince(startNanos);
      metrics().receivedBytes().add(frame.sizeBytes());
      frame.close();
      inFlight.updateAndGet(count -> count == SHUT_DOWN ? SHUT_DOWN : count - 1);
    }
  }
}
