package io.ottla.cluster.node.forwarding;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.replication.rpc.RpcRequest;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.storage.record.CorruptBatchException;
import java.util.Optional;

/** Reads record batches from the leader of a partition, starting at an offset. Immutable. */
@JsonTypeName("read_partition")
record PartitionReadRequest(PartitionId id, long offset, int maxBytes)
    implements RpcRequest<PartitionReadRequest.ReadResponse> {

  /**
   * The result of a read.
   *
   * @param read empty if the leader found a corrupt batch
   * @param corruption the error message in that case
   */
  record ReadResponse(Optional<PartitionRead> read, String corruption) {
    PartitionRead orThrow() throws CorruptBatchException {
      return read.orElseThrow(() -> new CorruptBatchException(corruption));
    }
  }
}
