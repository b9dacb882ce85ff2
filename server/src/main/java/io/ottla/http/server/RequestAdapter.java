package io.ottla.http.server;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.wire.body.RequestContent;
import io.ottla.http.wire.connection.ClientMemory;
import io.ottla.http.wire.connection.CloseConnectionException;
import io.ottla.http.wire.connection.HeadMemory;
import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.http.wire.head.PercentEncoding;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.response.ReplyWriter;
import io.ottla.platform.memory.Claimant;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http2.ErrorCode;
import org.eclipse.jetty.http2.HTTP2Connection;
import org.eclipse.jetty.http2.api.Stream;
import org.eclipse.jetty.http2.frames.ResetFrame;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Jetty's only handler. It passes requests to the {@link Dispatcher}, and reports those that Jetty
 * rejects as problem documents. Thread-safe; each call blocks its virtual thread until the response
 * has been written.
 */
final class RequestAdapter extends Handler.Abstract {
  /** The maximum size of a request's line and headers together. */
  static final int MAX_HEAD_BYTES = 32 * 1024;

  /** A request retains its headers, each of which occupies far more memory than a short line. */
  private static final int MAX_HEADERS = 200;

  private static final Problem TOO_MANY_HEADERS =
      Problem.of(431, "headers_too_large", "A request may have " + MAX_HEADERS + " headers.");

  /** The name of the connector that serves only incoming webhooks. */
  static final String INGEST_CONNECTOR = "ingest";

  private static final Problem ONLY_INGEST =
      Problem.of(404, "route_not_found", "This port serves only POST /ingest/{name}.");

  private static final Logger LOG = LoggerFactory.getLogger(RequestAdapter.class);
  private static final Problem TLS_REQUIRED =
      Problem.of(400, "tls_required", "This port requires TLS. Use https:// instead of http://.");

  /** The paths that Jetty substitutes for one that it could not parse. */
  private static final Set<String> UNKNOWN_PATHS = Set.of("/badMessage", "/badRequest");

  private final Dispatcher dispatcher;
  private final OpenConnections connections;
  private final boolean requiresTls;

  RequestAdapter(Dispatcher dispatcher, OpenConnections connections, boolean requiresTls) {
    this.dispatcher = dispatcher;
    this.connections = connections;
    this.requiresTls = requiresTls;
  }

  @Override
  public boolean handle(Request request, Response response, Callback callback) {
    respond(request, response, callback, null);
    return true;
  }

  /** Responds to a request that Jetty has rejected, unless its connection or stream has failed. */
  boolean handleError(Request request, Response response, Callback callback) {
    Object cause = request.getAttribute(ErrorHandler.ERROR_EXCEPTION);
    if (cause instanceof HttpException rejection) {
      respond(request, response, callback, toProblem(rejection));
    } else {
      LOG.debug("request failed before it was handled: cause={}", cause);
      callback.failed(new AbortException());
    }
    return true;
  }

  /**
   * Writes a response or aborts the request, and then tells Jetty that it is complete.
   *
   * @param rejection the error to respond with, or null to process the request
   */
  private void respond(
      Request request, Response response, Callback callback, @Nullable Problem rejection) {
    MonitoredClient client = new MonitoredClient(request, mayProduce(request));
    var memory =
        new ClientMemory(client, dispatcher.requestPool(), dispatcher.slowClients().responsePool());
    ReplyWriter writer = new ReplyWriter(response, dispatcher.slowClients(), client, memory);
    @Nullable RequestHead head = null;
    try (client;
        memory;
        OpenConnections.Permit permit =
            connections.beginRequest(client, () -> senderOf(request, client))) {
      if (rejection != null) {
        dispatcher.reject(rejection, client, writer);
      } else {
        client.listenForFailures();
        try (RequestContent content = new RequestContent(request, client.receiveTimer())) {
          try {
            head = RequestHead.of(request);
            checkConnection(request, permit, writer);
            checkPort(request, head);
            dispatcher.handle(
                head,
                new Dispatcher.Transport(
                    client, content, writer, memory, permit, headSizeBytes(request)));
          } catch (ProblemException e) {
            dispatcher.reject(e.problem(), client, writer);
            dispatcher.drain(content, memory);
          }
          if (writer.isComplete() && !content.isComplete()) {
            declineRestOfBody(request);
          }
        }
      }
    } catch (CloseConnectionException | InterruptedException e) {
      LOG.debug("request aborted", e);
    } catch (RuntimeException | Error e) {
      LOG.error("request failed outside its handler", e);
    }
    AccessLog.write(head, client, dispatcher.clientAddresses());
    if (request.getConnectionMetaData().getConnection() instanceof Http1Connection http1
        && http1.hasLargeBuffers()) {
      // Jetty would wait for the client to close its side, and keep the buffers until then.
      client.connection().close();
    }
    if (writer.isComplete()) {
      callback.succeeded();
    } else {
      callback.failed(new AbortException());
    }
  }

  /** Returns who is charged for a request that has not been routed or authenticated yet. */
  private Claimant senderOf(Request request, MonitoredClient client) {
    try {
      return isOnIngestPort(request)
          ? Claimant.UNAUTHENTICATED
          : dispatcher
              .identify(RequestHead.of(request), client)
              .map(principal -> principal.permissions().claimant())
              .orElse(Claimant.UNAUTHENTICATED);
    } catch (ProblemException e) {
      return Claimant.UNAUTHENTICATED; // the request will be rejected
    }
  }

  private static boolean isOnIngestPort(Request request) {
    return INGEST_CONNECTOR.equals(request.getConnectionMetaData().getConnector().getName());
  }

  private static long headSizeBytes(Request request) {
    int headers = request.getHeaders().size();
    if (request.getConnectionMetaData().getConnection() instanceof Http1Connection http1) {
      return http1.headSizeBytes(headers);
    }
    long lengthBytes = request.getHttpURI().asString().length();
    for (HttpField field : request.getHeaders()) {
      lengthBytes += field.getName().length() + field.getValue().length();
    }
    return HeadMemory.sizeBytes(lengthBytes, headers);
  }

  /** Throws if the request or its connection exceeds a limit, or lacks TLS. */
  private void checkConnection(Request request, OpenConnections.Permit permit, ReplyWriter writer)
      throws ProblemException {
    if (permit.rejection() != null) {
      throw new ProblemException(permit.rejection());
    }
    if (request.getHeaders().size() > MAX_HEADERS) {
      throw new ProblemException(TOO_MANY_HEADERS);
    }
    if (request.getConnectionMetaData().getConnection() instanceof Http1Connection http1) {
      if (requiresTls && !http1.isSecure() && !http1.client().isForwarded()) {
        throw new ProblemException(TLS_REQUIRED);
      }
      if (http1.hasLargeBuffers()) {
        writer.closeAfterResponse();
      }
    }
  }

  /**
   * Throws if the request's port does not serve its path. The route table gets the same raw path.
   */
  private static void checkPort(Request request, RequestHead head) throws ProblemException {
    if (isOnIngestPort(request) && !head.isIngest()) {
      throw new ProblemException(ONLY_INGEST);
    }
  }

  /**
   * Tells an HTTP/2 client to stop sending and to use the response (RFC 9113, 8.1). Jetty would
   * cancel the stream, and the client would report that instead.
   */
  private static void declineRestOfBody(Request request) {
    if (request.getConnectionMetaData().getConnection() instanceof HTTP2Connection http2) {
      Stream stream = http2.getSession().getStream(Integer.parseInt(request.getId()));
      if (stream != null) {
        stream.reset(new ResetFrame(stream.getId(), ErrorCode.NO_ERROR.code), Callback.NOOP);
      }
    }
  }

  /**
   * Returns whether a request, even a malformed one, may be meant to append events. Its error
   * response must state whether any event may have been appended.
   */
  private static boolean mayProduce(Request request) {
    String path = Objects.requireNonNullElse(request.getHttpURI().getPath(), "");
    if (!request.getMethod().equals("POST")) {
      return UNKNOWN_PATHS.contains(path);
    }
    if (path.startsWith("/events")) {
      return true; // the common case needs no decoding
    }
    String decoded = Objects.requireNonNullElse(PercentEncoding.decode(path, false), path);
    String lowerCase = decoded.toLowerCase(Locale.ROOT);
    return lowerCase.startsWith("/events") || lowerCase.startsWith("/transaction");
  }

  private static Problem toProblem(HttpException rejection) {
    if (rejection instanceof Throwable failure
        && failure.getCause() instanceof ProblemException e) {
      return e.problem();
    }
    String limit = MAX_HEAD_BYTES / 1024 + " KiB";
    return switch (rejection.getCode()) {
      case HttpStatus.URI_TOO_LONG_414 ->
          Problem.of(
              414,
              "uri_too_long",
              "The URL exceeds the limit of " + limit + ". Send the parameters in a JSON body.");
      case HttpStatus.REQUEST_HEADER_FIELDS_TOO_LARGE_431 ->
          Problem.of(
              431, "headers_too_large", "The URL and headers exceed the limit of " + limit + ".");
      case HttpStatus.EXPECTATION_FAILED_417 ->
          Problem.of(417, "bad_request", "Only \"Expect: 100-continue\" is supported.");
      case HttpStatus.UPGRADE_REQUIRED_426, HttpStatus.HTTP_VERSION_NOT_SUPPORTED_505 ->
          Problem.of(
              505,
              "http_version_not_supported",
              "The request line must end with HTTP/1.1 or HTTP/1.0, and a space in a URL must be"
                  + " encoded as %20. HTTP/2 requires TLS.");
      default -> {
        String reason =
            Objects.requireNonNullElse(
                rejection.getReason(), HttpStatus.getMessage(rejection.getCode()));
        yield Problem.of(
            400,
            "bad_request",
            "The request is not valid HTTP: " + RequestErrors.sanitize(reason) + ".");
      }
    };
  }
}
