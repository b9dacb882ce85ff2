package io.ottla.replication.rpc;

import tools.jackson.databind.JavaType;
import tools.jackson.databind.type.TypeFactory;

/**
 * A typed request to another node. Implementations are immutable records whose
 * {@code @JsonTypeName} is their type id on the wire.
 *
 * @param <R> the type of the response
 */
@SuppressWarnings("UnusedTypeParameter") // read by reflection, and by the signatures of callers
public interface RpcRequest<R> {
  /** Returns {@code R}. A request that is itself generic must override this. */
  default JavaType responseType(TypeFactory types) {
    return types.constructType(getClass()).findTypeParameters(RpcRequest.class)[0];
  }

  /**
   * Returns whether the caller may persist the response. An unknown field is then an error, because
   * skipping it would lose data.
   */
  default boolean returnsPersistedState() {
    return false;
  }
}
