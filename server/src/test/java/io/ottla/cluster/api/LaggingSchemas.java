package io.ottla.cluster.api;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.schema.SchemaRegistry;

/** A node's view of a registry, which is empty until a read barrier succeeds. Not thread-safe. */
public final class LaggingSchemas implements ValueDecoder.SchemaProvider {
  private SchemaRegistry local = ClusterView.empty().schemas();

  /** The registry at the leader. */
  public SchemaRegistry committed = local;

  public boolean isPartitioned;
  public int barrierCount;

  @Override
  public SchemaRegistry schemas() {
    return local;
  }

  @Override
  public void awaitCurrentSchemas() throws LeaderCallException {
    barrierCount++;
    if (isPartitioned) {
      throw new LeaderCallException(ServiceError.of(ErrorCode.NOT_READY, "partitioned"));
    }
    local = committed;
  }
}
