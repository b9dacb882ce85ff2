package io.ottla.kafka.handler.produce;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.OldestBatches;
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
import org.jspecify.annotations.Nullable;

/**
 * Appends the batches of a request, each as it came. Every batch is checked before any is queued,
 * and a bad one does not keep the others out. All are answered once a majority has forced them,
 * even if the client asks for less.
 *
 * <h2>Always true</h2>
 *
 * The batches of one connection reach each partition in the order of its requests, although the
 * next request begins before the first is answered:
 *
 * <ol>
 *   <li>One thread reads a connection, and calls {@link #handle} for one request after the other.
 *   <li>{@link #handle} returns only after all batches of its request are queued or refused.
 *   <li>The queue of a data group is first in, first out. A round keeps its order, and the next
 *       round begins after the one before.
 *   <li>A batch that is refused is never queued again by the server. The client sends it again, and
 *       the partition refuses the later ones of an idempotent producer until then.
 * </ol>
 */
final class Produce implements Handler<ProduceRequestData> {
  private static final int LEAST_TIMEOUT_MS = 100;
  private static final int MOST_TIMEOUT_MS = 60_000;

  @Override
  public Response handle(Call<ProduceRequestData> call) throws InterruptedException {
    ProduceRequestData request = call.body();
    long deadlineNanos =
        System.nanoTime()
            + TimeUnit.MILLISECONDS.toNanos(
                Math.clamp(request.timeoutMs(), LEAST_TIMEOUT_MS, MOST_TIMEOUT_MS));
    ProduceResponses answer = new ProduceResponses(call);
    ProduceCheck check = new ProduceCheck(call);
    Errors refusal = refusalOfAll(request);
    List<Batch> batches = new ArrayList<>();
    for (TopicProduceData topic : request.topicData()) {
      answer.beginTopic(topic);
      check.beginTopic(topic);
      for (PartitionProduceData partition : topic.partitionData()) {
        var asked =
            new OldestBatches.PartitionName(topic.name(), topic.topicId(), partition.index());
        switch (refusal == null ? check.check(partition) : refused(refusal)) {
          case Checked.Sound(Batch batch) -> batches.add(expect(call, asked, batch, answer));
          case Checked.Refused refused -> {
            call.client().batches().forget(asked);
            answer.refuse(asked, refused);
          }
        }
      }
    }
    PendingBatches pending =
        call.useCases()
            .appendBatches(call.rights())
            .begin(call.seat().cluster(), batches, deadlineNanos);
    return new Response.Pending(
        () -> {
          answer.complete(batches, pending.await());
          return request.acks() == 0
              ? answer.toNobody()
              : new Response.Ready(new ProduceResponse(answer.body()));
        });
  }

  /**
   * Adds a sound batch to the answer, and returns it as it is to be queued. A producer that comes
   * from a deleted topic is asked to send again, until its oldest batch is known.
   */
  private static Batch expect(
      Call<?> call, OldestBatches.PartitionName asked, Batch batch, ProduceResponses answer) {
    Client client = call.client();
    Optional<BatchSequence> sequence =
        call.useCases()
            .appendBatches(call.rights())
            .sequenceFromDeletedTopic(call.seat().cluster(), batch);
    if (sequence.isEmpty()) {
      client.batches().forget(asked);
      answer.await(asked, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
      return batch;
    }
    answer.await(asked, Errors.NOT_LEADER_OR_FOLLOWER);
    return client.batches().isOldest(asked, batch.topic().id(), sequence.get())
        ? batch.asOldestInFlight()
        : batch;
  }

  private static Checked.Refused refused(Errors error) {
    return new Checked.Refused(error, error.message());
  }

  /** Returns the reason why no batch of the request can be taken; null if there is none. */
  private static @Nullable Errors refusalOfAll(ProduceRequestData request) {
    return request.acks() < -1 || request.acks() > 1 ? Errors.INVALID_REQUIRED_ACKS : null;
  }
}
