package io.ottla.broker.offset;

import io.ottla.broker.offset.CommitRequest.PartitionOffset;
import io.ottla.groups.state.StartFrom;
import java.util.List;

/** The place at which a consumer continues. */
public sealed interface SeekRequest {
  long consumerId();

  /** Continues at exactly these offsets. Their metadata is not used. */
  record Offsets(long consumerId, List<PartitionOffset> offsets) implements SeekRequest {}

  /** Continues at this place in every partition that the consumer is assigned. */
  record To(long consumerId, StartFrom to) implements SeekRequest {}
}
