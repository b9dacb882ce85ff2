package io.ottla.cluster.membership;

import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.rpc.CallRefusedException;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerService;
import io.ottla.replication.rpc.PeerTls;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** The calls between nodes, each a JSON document and its answer. Thread-safe. */
final class NodeRpc implements PeerService {
  /** The name of this service. */
  static final String NAME = "node";

  /** What the leading node is asked to submit may fill an entry. */
  private static final int LONGEST_BYTES = ReplicationGroup.MAX_PAYLOAD_BYTES;

  private static final Duration CALL_LIMIT = Duration.ofSeconds(15);

  /** After this time, a call goes on only while its node is heard. Another one may lead by then. */
  private static final Duration SILENT_LIMIT = Duration.ofSeconds(2);

  private final NodeStatusPoller watch;
  private final Optional<PeerTls> tls;
  private final Map<Integer, CallHandler> answerers = new ConcurrentHashMap<>();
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

  /** The kinds of calls. Their numbers are those of the frames. */
  enum NodeCall {
    /**
     * Asks a node who it is, and names the address of the caller; the answer is a {@link
     * NodeStatus}.
     */
    WHO(2),
    /** Has the leading node submit a {@link DeploymentCommand}; the answer is its result. */
    SUBMIT(3),
    /** Has a node stop or start its broker of a cluster. */
    CONTROL(4),
    /** Asks a node what its broker of a cluster holds. */
    EXTENTS(5),
    /** Asks a node for a whole batch, to mend a damaged one. */
    BATCH(6),
    /** Asks a node for the segments of a partition. */
    LAYOUT(16),
    /** Asks a node for the digest of a segment. */
    DIGEST(17),
    /** Does the same as {@link #WHO}, and says that the word of the caller has changed. */
    NEWS(18),
    /** Asks one of the {@link NodeQueries}. */
    QUESTION(19);

    private final int kind;

    NodeCall(int kind) {
      this.kind = kind;
    }

    Frame frame(byte[] body) {
      return Frame.of(kind, body);
    }
  }

  /** Answers one kind of calls. */
  @FunctionalInterface
  interface CallHandler {
    Record answer(ByteBuffer request) throws IOException;
  }

  /**
   * Asks another node.
   *
   * @throws IOException if the node does not answer, and at once if it has not been heard lately
   */
  <T extends Record> T ask(int node, NodeCall call, Record request, Class<T> type)
      throws IOException {
    requireHeard(node);
    try (PeerConnection connection = watch.open(node, NAME)) {
      long endNanos = System.nanoTime() + CALL_LIMIT.toNanos();
      Frame answer =
          connection.call(
              call.frame(NodeJson.write(request)),
              SILENT_LIMIT,
              () -> System.nanoTime() - endNanos < 0 && watch.member(node).isPresent());
      return NodeJson.read(answer.body(), type);
    }
  }

  /**
   * Asks another node for something that changes nothing. Such calls come by the thousand, so their
   * connections are kept. A kept connection may have ended since, and then the call is repeated.
   *
   * @throws IOException as {@link #ask} does
   */
  <T extends Record> T read(int node, NodeCall call, Record request, Class<T> type, Duration limit)
      throws IOException {
    requireHeard(node);
    PeerClient client =
        readers.computeIfAbsent(node, _ -> new PeerClient(() -> watch.addressOf(node), tls, NAME));
    byte[] body = NodeJson.write(request);
    Frame answer;
    try {
      answer = client.call(call.frame(body), limit);
    } catch (CallRefusedException | SocketTimeoutException e) {
      throw e;
    } catch (IOException e) {
      answer = client.call(call.frame(body), limit);
    }
    return NodeJson.read(answer.body(), type);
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

  /** Answers calls of this kind from now on. */
  void answer(NodeCall call, CallHandler answerer) {
    answerers.put(call.kind, answerer);
  }

  @Override
  public int longestRequestBytes() {
    return LONGEST_BYTES;
  }

  @Override
  public Answers connected() {
    return request -> {
      CallHandler answerer = answerers.get(request.kind());
      if (answerer == null) {
        throw new IOException("this node does not answer such calls now");
      }
      return Frame.of(request.kind(), NodeJson.write(answerer.answer(request.body())));
    };
  }
}
