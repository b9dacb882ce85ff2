package io.ottla.service.fetch;

import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.model.StartFrom;
import java.util.Optional;
import java.util.UUID;

/**
 * A request to read without a consumer. The read keeps no state and can be repeated any number of
 * times. Exactly one of {@code offset} and {@code from} is present.
 *
 * @param topicId the id of the topic that is meant; if absent, the topic that has the name now
 * @param until the exclusive end of the read. It is looked up once, and is at most the partition's
 *     end at that time
 */
public record FetchRequest(
    Optional<String> cluster,
    String topic,
    Optional<UUID> topicId,
    int partition,
    Optional<Long> offset,
    Optional<StartFrom> from,
    Optional<StartFrom> until,
    ReadLimits limits) {
  /** Creates a request without an end, for the topic that has the name now. */
  public FetchRequest(
      Optional<String> cluster,
      String topic,
      int partition,
      Optional<Long> offset,
      Optional<StartFrom> from,
      ReadLimits limits) {
    this(cluster, topic, Optional.empty(), partition, offset, from, Optional.empty(), limits);
  }
}
