package io.ottla.replication.rpc;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/** Routes the typed requests of one service to their handlers, by type id. Thread-safe. */
public final class RpcDispatcher {
  private final Map<String, RpcRoute> routes = new ConcurrentHashMap<>();
  private final BooleanSupplier isServing;

  /** Creates a dispatcher that always reports a missing handler as such. */
  public RpcDispatcher() {
    this(() -> true);
  }

  /**
   * Creates a dispatcher that receives requests before all handlers are registered.
   *
   * @param isServing returns false while the node is starting or stopping; must not block
   */
  public RpcDispatcher(BooleanSupplier isServing) {
    this.isServing = isServing;
  }

  /** Handles requests of one type. Called concurrently, and may block. */
  @FunctionalInterface
  public interface RpcHandler<Q, R> {
    /**
     * Returns the response.
     *
     * @throws IOException to reject the request; the caller receives the message
     */
    R handle(Q request) throws IOException, InterruptedException;
  }

  private record RpcRoute(Class<?> type, RpcHandler<Object, Object> handler) {}

  /** Sets the handler of a request type, replacing any earlier one. */
  public <R, Q extends RpcRequest<R>> void register(Class<Q> type, RpcHandler<Q, R> handler) {
    addRoutes(type, request -> handler.handle(type.cast(request)));
  }

  /**
   * Sets one handler for all subtypes of a sealed request type. The handler must return the
   * response type that the received subtype declares.
   */
  public <Q> void registerSubtypes(Class<Q> type, RpcHandler<Q, Object> handler) {
    addRoutes(type, request -> handler.handle(type.cast(request)));
  }

  private void addRoutes(Class<?> type, RpcHandler<Object, Object> handler) {
    if (type.isSealed()) {
      for (Class<?> subtype : type.getPermittedSubclasses()) {
        addRoutes(subtype, handler);
      }
    } else {
      routes.put(RpcCodec.typeId(type), new RpcRoute(type, handler));
    }
  }

  /** Implements {@link PeerService#requestType}. Advances the input. */
  public String requestType(ByteBuffer input) throws IOException {
    String typeId = RpcCodec.decodeTypeId(input);
    return routes.containsKey(typeId) ? typeId : PeerService.OTHER_REQUEST;
  }

  /**
   * Decodes a request, runs its handler on the calling thread, and returns the encoded response.
   *
   * @throws IOException if the request is malformed, has no handler yet, or is rejected
   */
  public byte[] dispatch(ByteBuffer input) throws IOException {
    String typeId = RpcCodec.decodeTypeId(input);
    RpcRoute route = routes.get(typeId);
    if (route == null) {
      throw new IOException(
          isServing.getAsBoolean()
              ? "this node has no handler for the request type " + typeId
              : "this node is starting or stopping");
    }
    RpcRequest<?> request = RpcCodec.decodeRequest(route.type(), input);
    try {
      return RpcCodec.encodeResponse(request, route.handler().handle(request));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("this node is stopping", e);
    }
  }
}
