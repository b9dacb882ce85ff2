package io.ottla.cluster.membership;

import io.ottla.replication.api.ReplicationGroup;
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

/**
 * Sends and serves the typed requests that address a node rather than a group leader. Thread-safe.
 */
final class NodeRpc implements PeerService {
  /** The name of this service. */
  static final String NAME = "node";

  /** The frame kind of all requests and responses of this service. */
  static final int REQUEST = 2;

  /** What the leading node is asked to submit may fill an entry. */
  private static final int LONGEST_BYTES = ReplicationGroup.MAX_PAYLOAD_BYTES;

  private static final Duration CALL_LIMIT = Duration.ofSeconds(15);

  /** After this time, a call goes on only while its node is heard. Another one may lead by then. */
  private static final Duration SILENT_LIMIT = Duration.ofSeconds(2);

  private final NodeStatusPoller watch;
  private final Optional<PeerTls> tls;
  private final RpcDispatcher dispatcher = new RpcDispatcher();
  private final Map<Integer, PeerClient> readers = new ConcurrentHashMap<>();

  /**
   * Creates the calls of this node.
   *
   * @param watch knows the other nodes' addresses
   */
  NodeRpc(NodeStatusPoller watch, Optional<PeerTls> tls) {
    this.watch = watch;
    this.tls = tls;
  }

  static Frame frame(RpcRequest<?> request) {
    return Frame.of(REQUEST, RpcCodec.encodeRequest(request));
  }

  /**
   * Asks another node.
   *
   * @throws IOException if the node does not answer, and at once if it has not been heard lately
   */
  <R> R ask(int node, RpcRequest<R> request) throws IOException {
    requireHeard(node);
    try (PeerConnection connection = watch.open(node, NAME)) {
      long endNanos = System.nanoTime() + CALL_LIMIT.toNanos();
      Frame answer =
          connection.call(
              frame(request),
              SILENT_LIMIT,
              () -> System.nanoTime() - endNanos < 0 && watch.member(node).isPresent());
      return RpcCodec.decodeResponse(request, answer.body());
    }
  }

  /**
   * Asks another node for something that changes nothing. Such calls come by the thousand, so their
   * connections are kept. A kept connection may have ended since, and then the call is repeated.
   *
   * @throws IOException as {@link #ask} does
   */
  <R> R read(int node, RpcRequest<R> request, Duration limit) throws IOException {
    requireHeard(node);
    PeerClient client =
        readers.computeIfAbsent(node, _ -> new PeerClient(() -> watch.addressOf(node), tls, NAME));
    Frame frame = frame(request);
    Frame answer;
    try {
      answer = client.call(frame, limit);
    } catch (CallRejectedException | SocketTimeoutException e) {
      throw e;
    } catch (IOException e) {
      answer = client.call(frame, limit);
    }
    return RpcCodec.decodeResponse(request, answer.body());
  }

  private void requireHeard(int node) throws IOException {
    if (watch.member(node).isEmpty()) {
      throw new IOException("node " + node + " is not there");
    }
  }

  /** Closes the connections that are kept. */
  void close() {
    readers.values().forEach(PeerClient::close);
  }

  /** Sets the handler of a request type. */
  <R, Q extends RpcRequest<R>> void register(Class<Q> type, RpcHandler<Q, R> handler) {
    dispatcher.register(type, handler);
  }

  @Override
  public int maxRequestBytes() {
    return LONGEST_BYTES;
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
