package io.ottla.service.consumer.offset;

import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.state.group.model.StartFrom;
import java.util.List;

/** A request to change the positions from which a consumer reads. */
public sealed interface SeekRequest {
  long consumerId();

  /** Seeks to explicit offsets. Their metadata is ignored. */
  record Offsets(long consumerId, List<PartitionOffset> offsets) implements SeekRequest {}

  /** Seeks to the beginning, the end or a timestamp in every assigned partition. */
  record To(long consumerId, StartFrom to) implements SeekRequest {}
}
