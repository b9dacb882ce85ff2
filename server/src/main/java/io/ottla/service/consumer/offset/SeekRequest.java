package io.ottla.service.consumer.offset;

import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.state.group.model.StartFrom;
import java.util.List;

/** The place at which a consumer continues. */
public sealed interface SeekRequest {
  long consumerId();

  /** Continues at exactly these offsets. Their metadata is not used. */
  record Offsets(long consumerId, List<PartitionOffset> offsets) implements SeekRequest {}

  /** Continues at this place in every partition that the consumer is assigned. */
  record To(long consumerId, StartFrom to) implements SeekRequest {}
}
