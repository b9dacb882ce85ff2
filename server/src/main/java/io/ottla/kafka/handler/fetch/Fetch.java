package io.ottla.kafka.handler.fetch;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.service.fetch.FetchBatches;
import io.ottla.service.fetch.FetchBatches.PartitionFetch;
import io.ottla.service.fetch.FetchBatches.PendingFetch;
import io.ottla.service.fetch.ReadBufferPool;
import io.ottla.service.fetch.RequestedPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;

/**
 * Handles Fetch. Incremental fetch sessions (KIP-227) are not supported, so every response is a
 * full response. Session epochs 0 and -1 request a full fetch, regardless of the session id.
 */
final class Fetch implements Handler<FetchRequestData> {
  /** The first version that identifies topics by id. */
  static final short TOPIC_ID_VERSION = 13;

  private final ReadBufferPool buffers;

  Fetch(ReadBufferPool buffers) {
    this.buffers = buffers;
  }

  @Override
  public Response handle(Call<FetchRequestData> call) throws InterruptedException {
    FetchRequestData request = call.body();
    if (request.sessionId() != 0 && request.sessionEpoch() > 0) {
      return new Response.Ready(
          FetchResponse.of(
              new FetchResponseData().setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code())));
    }
    PendingFetch fetch =
        call.services()
            .fetchBatches(call.permissions())
            .begin(
                call.broker().cluster(),
                call.broker().brokerId(),
                partitionFetches(request, call.version()),
                new FetchBatches.FetchLimits(
                    Math.max(0, request.minBytes()),
                    request.maxBytes(),
                    Duration.ofMillis(Math.max(0, request.maxWaitMs()))));
    return fetch.needsWait()
        ? new Response.Pending(() -> read(call, fetch), fetch::cancelWait)
        : read(call, fetch);
  }

  private Response read(Call<FetchRequestData> call, PendingFetch fetch)
      throws InterruptedException {
    ReadBufferPool.BufferLease lease = buffers.lease(call.permissions().claimant());
    boolean succeeded = false;
    try {
      FetchResponseData response = new FetchResponses(call).build(fetch.read(lease));
      succeeded = true;
      return new Response.Ready(FetchResponse.of(response), lease::close);
    } finally {
      if (!succeeded) {
        lease.close();
      }
    }
  }

  private static List<PartitionFetch> partitionFetches(FetchRequestData request, short version) {
    List<PartitionFetch> fetches = new ArrayList<>();
    for (FetchTopic topic : request.topics()) {
      for (FetchPartition partition : topic.partitions()) {
        fetches.add(
            new PartitionFetch(
                requestedPartition(topic, partition, version)
                    .withIsolationLevel(request.isolationLevel()),
                partition.fetchOffset(),
                partition.partitionMaxBytes()));
      }
    }
    return fetches;
  }

  private static RequestedPartition requestedPartition(
      FetchTopic topic, FetchPartition partition, short version) {
    OptionalInt epoch = PartitionErrors.epoch(partition.currentLeaderEpoch());
    if (version < TOPIC_ID_VERSION) {
      return RequestedPartition.of(topic.topic(), partition.partition(), epoch);
    }
    UUID id =
        new UUID(
            topic.topicId().getMostSignificantBits(), topic.topicId().getLeastSignificantBits());
    return RequestedPartition.of(id, partition.partition(), epoch);
  }
}
