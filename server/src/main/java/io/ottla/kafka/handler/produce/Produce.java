package io.ottla.kafka.handler.produce;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.OldestBatchTracker;
import io.ottla.kafka.request.Response;
import io.ottla.service.produce.AppendBatches.Batch;
import io.ottla.service.produce.PendingBatches;
import io.ottla.state.producer.BatchSequence;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceResponse;

/**
 * Handles Produce, appending each batch as received. All batches are validated before any is
 * queued, and an invalid batch does not affect the others. Batches are acknowledged only after a
 * majority of replicas has fsynced them, even if the client requests weaker {@code acks}.
 *
 * <h2>Ordering invariant</h2>
 *
 * Batches from one connection reach each partition in request order, even though requests are
 * pipelined:
 *
 * <ol>
 *   <li>A single thread reads the connection and calls {@link #handle} for each request in turn.
 *   <li>{@link #handle} returns only after every batch of the request is queued or rejected.
 *   <li>A data group's queue is FIFO. Each proposal preserves queue order, and proposals are
 *       submitted in order.
 *   <li>The server never requeues a rejected batch. The client retries it, and until then the
 *       partition rejects an idempotent producer's later batches.
 * </ol>
 */
final class Produce implements Handler<ProduceRequestData> {
  private static final int MIN_TIMEOUT_MS = 100;
  private static final int MAX_TIMEOUT_MS = 60_000;

  @Override
  public Response handle(Call<ProduceRequestData> call) throws InterruptedException {
    ProduceRequestData request = call.body();
    long deadlineNanos =
        System.nanoTime()
            + TimeUnit.MILLISECONDS.toNanos(
                Math.clamp(request.timeoutMs(), MIN_TIMEOUT_MS, MAX_TIMEOUT_MS));
    ProduceResponses response = new ProduceResponses(call);
    ProduceValidator validator = new ProduceValidator(call);
    boolean hasValidAcks = request.acks() >= -1 && request.acks() <= 1;
    List<Batch> batches = new ArrayList<>();
    for (TopicProduceData topic : request.topicData()) {
      response.beginTopic(topic);
      validator.beginTopic(topic);
      for (PartitionProduceData partition : topic.partitionData()) {
        call.budget().step();
        var name =
            new OldestBatchTracker.PartitionName(topic.name(), topic.topicId(), partition.index());
        switch (hasValidAcks
            ? validator.validate(partition)
            : reject(Errors.INVALID_REQUIRED_ACKS)) {
          case ProduceValidation.Valid(Batch batch) ->
              batches.add(prepareBatch(call, name, batch, response));
          case ProduceValidation.Rejected rejection -> {
            call.client().oldestBatches().reset(name);
            response.addRejected(name, rejection);
          }
        }
      }
    }
    PendingBatches pending =
        call.services()
            .appendBatches(call.permissions())
            .begin(call.broker().cluster(), batches, deadlineNanos);
    return new Response.Pending(() -> {
      response.complete(batches, pending.await());
      return request.acks() == 0
          ? response.acksZeroResponse()
          : new Response.Ready(new ProduceResponse(response.body()));
    });
  }

  /**
   * Adds a valid batch to the response, and returns the batch to queue. A producer whose sequence
   * continues from a deleted topic or from evicted state gets a retriable error until its oldest
   * unacknowledged batch has been identified.
   */
  private static Batch prepareBatch(
      Call<?> call, OldestBatchTracker.PartitionName name, Batch batch, ProduceResponses response) {
    Client client = call.client();
    Optional<BatchSequence> sequence =
        call.services()
            .appendBatches(call.permissions())
            .sequenceToResume(call.broker().cluster(), batch);
    if (sequence.isEmpty()) {
      client.oldestBatches().reset(name);
      response.addQueued(name, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
      return batch;
    }
    response.addQueued(name, Errors.NOT_LEADER_OR_FOLLOWER);
    return client
            .oldestBatches()
            .recordAndCheckOldest(name, batch.topic().id(), sequence.get(), batch.transaction())
        ? batch.asOldestInFlight()
        : batch;
  }

  private static ProduceValidation.Rejected reject(Errors error) {
    return new ProduceValidation.Rejected(error, error.message());
  }
}
