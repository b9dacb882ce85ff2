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
 * Answers Fetch. Every answer is whole: there are no sessions in which a client names only what has
 * changed. The epochs 0 and -1 ask for a whole answer, whatever session is named (KIP-227).
 */
final class Fetch implements Handler<FetchRequestData> {
  /** The first version that names topics by their ids. */
  static final short TOPIC_IDS = 13;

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
    PendingFetch fetching =
        call.useCases()
            .fetchBatches(call.rights())
            .begin(
                call.seat().cluster(),
                call.seat().brokerId(),
                wanted(request, call.version()),
                new FetchBatches.FetchLimits(
                    Math.max(0, request.minBytes()),
                    request.maxBytes(),
                    Duration.ofMillis(Math.max(0, request.maxWaitMs()))));
    return fetching.needsWait()
        ? new Response.Pending(() -> read(call, fetching), fetching::cancelWait)
        : read(call, fetching);
  }

  private Response read(Call<FetchRequestData> call, PendingFetch fetching)
      throws InterruptedException {
    ReadBufferPool.BufferLease lease = buffers.lease();
    boolean answered = false;
    try {
      FetchResponseData answer = new FetchResponses(call).of(fetching.read(lease));
      answered = true;
      return new Response.Ready(FetchResponse.of(answer), lease::close);
    } finally {
      if (!answered) {
        lease.close();
      }
    }
  }

  private static List<PartitionFetch> wanted(FetchRequestData request, short version) {
    List<PartitionFetch> wanted = new ArrayList<>();
    for (FetchTopic topic : request.topics()) {
      for (FetchPartition partition : topic.partitions()) {
        wanted.add(
            new PartitionFetch(
                asked(topic, partition, version).withIsolationLevel(request.isolationLevel()),
                partition.fetchOffset(),
                partition.partitionMaxBytes()));
      }
    }
    return wanted;
  }

  private static RequestedPartition asked(
      FetchTopic topic, FetchPartition partition, short version) {
    OptionalInt epoch = PartitionErrors.epoch(partition.currentLeaderEpoch());
    if (version < TOPIC_IDS) {
      return RequestedPartition.of(topic.topic(), partition.partition(), epoch);
    }
    UUID id =
        new UUID(
            topic.topicId().getMostSignificantBits(), topic.topicId().getLeastSignificantBits());
    return RequestedPartition.of(id, partition.partition(), epoch);
  }
}
