package io.ottla.cluster.node.membership;

import io.ottla.replication.rpc.CallRejectedException;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerService;
import io.ottla.replication.rpc.PeerTls;
import io.ottla.replication.rpc.RpcCodec;
import io.ottla.replication.rpc.RpcDispatcher;
import io.ottla.replication.rpc.RpcDispatcher.RpcHandler;
import io.ottla.replication.rpc.RpcRequest;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * Sends and serves the typed requests that address a node rather than a group leader. Thread-safe.
 */
final class NodeRpc implements PeerService {
  static final String SERVICE_NAME = "node";

  /** The frame kind of all requests and responses of this service. */
  static final int REQUEST = 2;

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(15);

  /**
   * After this delay, a call keeps waiting only while the target node responds to heartbeats.
   * Another node may have become the controller by then.
   */
  private static final Duration LIVENESS_CHECK_DELAY = Duration.ofSeconds(2);

  private final NodeStatusTracker statusTracker;
  private final Optional<PeerTls> tls;
  private final RpcDispatcher dispatcher;
  private final CallFailureLog failureLog = new CallFailureLog();
  private final Map<Integer, PeerClient> pooledClients = new ConcurrentHashMap<>();

  /**
   * Creates an endpoint without handlers.
   *
   * @param statusTracker provides the addresses and liveness of peers
   * @param isServing returns false while this node is starting or stopping
   */
  NodeRpc(NodeStatusTracker statusTracker, Optional<PeerTls> tls, BooleanSupplier isServing) {
    this.dispatcher = new RpcDispatcher(isServing);
    this.statusTracker = statusTracker;
    this.tls = tls;
  }

  static Frame frame(RpcRequest<?> request) {
    return Frame.of(REQUEST, RpcCodec.encodeRequest(request));
  }

  /**
   * Sends a request over a new connection, and blocks for the response.
   *
   * @throws IOException if the node does not respond; thrown immediately if there is no recent
   *     status from it
   */
  <R> R call(int node, RpcRequest<R> request) throws IOException {
    return execute(node, request, () -> sendOnNewConnection(node, frame(request)));
  }

  private Frame sendOnNewConnection(int node, Frame frame) throws IOException {
    try (PeerConnection connection = statusTracker.connect(node, SERVICE_NAME)) {
      long deadlineNanos = System.nanoTime() + CALL_TIMEOUT.toNanos();
      return connection.call(
          frame,
          LIVENESS_CHECK_DELAY,
          () -> System.nanoTime() - deadlineNanos < 0 && statusTracker.member(node).isPresent());
    }
  }

  /**
   * Sends a request without side effects, and blocks for the response. Such requests are frequent,
   * so their connections are pooled. Since a pooled connection may have been closed, the request is
   * retried once after a connection failure.
   *
   * @throws IOException as for {@link #call}
   */
  <R> R callReadOnly(int node, RpcRequest<R> request, Duration timeout) throws IOException {
    return execute(node, request, () -> sendOnPooledConnection(node, frame(request), timeout));
  }

  private Frame sendOnPooledConnection(int node, Frame frame, Duration timeout) throws IOException {
    PeerClient client =
        pooledClients.computeIfAbsent(
            node, _ -> new PeerClient(() -> statusTracker.addressOf(node), tls, SERVICE_NAME));
    try {
      return client.call(frame, timeout);
    } catch (CallRejectedException | SocketTimeoutException e) {
      throw e;
    } catch (IOException e) {
      return client.call(frame, timeout);
    }
  }

  private interface RequestSender {
    Frame send() throws IOException;
  }

  private <R> R execute(int node, RpcRequest<R> request, RequestSender sender) throws IOException {
    requireReachable(node);
    try {
      R response = RpcCodec.decodeResponse(request, sender.send().body());
      failureLog.onSuccess(node, request);
      return response;
    } catch (IOException e) {
      failureLog.onFailure(node, request, e, System.nanoTime());
      throw e;
    }
  }

  void requireReachable(int node) throws IOException {
    if (statusTracker.member(node).isEmpty()) {
      throw new IOException("node " + node + " is unreachable");
    }
  }

  CallFailureLog failureLog() {
    return failureLog;
  }

  /** Closes the pooled connections. */
  void close() {
    pooledClients.values().forEach(PeerClient::close);
  }

  /** Sets the handler of a request type. */
  <R, Q extends RpcRequest<R>> void register(Class<Q> type, RpcHandler<Q, R> handler) {
    dispatcher.register(type, handler);
  }

  @Override
  public String requestType(Frame request) throws IOException {
    return request.kind() == REQUEST ? dispatcher.requestType(request.body()) : OTHER_REQUEST;
  }

  @Override
  public ConnectionHandler newHandler() {
    return request -> {
      if (request.kind() != REQUEST) {
        throw new IOException("unknown frame kind: " + request.kind());
      }
      return Frame.of(REQUEST, dispatcher.dispatch(request.body()));
    };
  }
}
