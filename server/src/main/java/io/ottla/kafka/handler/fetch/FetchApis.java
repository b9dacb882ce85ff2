package io.ottla.kafka.handler.fetch;

import io.ottla.kafka.request.Api;
import io.ottla.service.fetch.ReadBufferPool;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/** The APIs that read partitions. */
public final class FetchApis {
  /** Number of pooled response buffers, of about 1 MiB each: 32 with the default heap. */
  private static final int BUFFER_COUNT =
      Math.clamp(Runtime.getRuntime().maxMemory() / (15 << 20), 8, 32);

  /** Number of 64 KiB chunks for responses that cannot get a pooled buffer. */
  private static final int CHUNK_COUNT = 8 * BUFFER_COUNT;

  private FetchApis() {}

  /** Returns the API definitions. All requests that they handle share one response buffer pool. */
  public static List<Api<?>> all() {
    return List.of(
        // A fetch confirms leadership itself, after it has waited for records.
        Api.of(ApiKeys.FETCH, 4, 18, new Fetch(new ReadBufferPool(BUFFER_COUNT, CHUNK_COUNT))),
        Api.ofRead(ApiKeys.LIST_OFFSETS, 1, 11, new ListOffsets()),
        Api.ofListing(ApiKeys.DESCRIBE_PRODUCERS, 0, 0, new ProducerStates()),
        Api.ofRead(ApiKeys.OFFSET_FOR_LEADER_EPOCH, 2, 4, new OffsetForLeaderEpoch()));
  }
}
