package io.ottla.kafka.handler.fetch;

import io.ottla.kafka.request.Api;
import io.ottla.service.fetch.ReadBufferPool;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/** The APIs that read partitions. */
public final class FetchApis {
  /** The number of buffers for answers, of about 1 MiB each. */
  private static final int BUFFERS = 32;

  /** The number of pieces of 64 KiB for the answers that get no buffer. */
  private static final int PIECES = 256;

  private FetchApis() {}

  /** Returns the rows of these APIs. All callers of the result share the memory for answers. */
  public static List<Api<?>> all() {
    return List.of(
        Api.ofRead(ApiKeys.FETCH, 4, 18, new Fetch(new ReadBufferPool(BUFFERS, PIECES))),
        Api.ofRead(ApiKeys.LIST_OFFSETS, 1, 11, new ListOffsets()),
        Api.ofRead(ApiKeys.DESCRIBE_PRODUCERS, 0, 0, new ProducerStates()),
        Api.ofRead(ApiKeys.OFFSET_FOR_LEADER_EPOCH, 2, 4, new OffsetForLeaderEpoch()));
  }
}
