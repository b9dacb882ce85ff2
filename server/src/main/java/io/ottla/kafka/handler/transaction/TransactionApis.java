package io.ottla.kafka.handler.transaction;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.CommandResult.TransactionOutcome;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.TransactionStep.AddParticipants;
import io.ottla.state.transaction.TransactionStep.EndTxn;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AddOffsetsToTxnResponse;
import org.apache.kafka.common.requests.AddPartitionsToTxnResponse;
import org.apache.kafka.common.requests.EndTxnResponse;

/**
 * The APIs by which producers begin and end transactions. Clients of KIP-890 need only the last
 * one. Stateless.
 */
public final class TransactionApis {
  /** The first version of each API that knows {@code PRODUCER_FENCED}. */
  private static final short FENCED = 2;

  /** The first version of EndTxn whose answer has the next epoch. */
  private static final short NEXT_EPOCH = 5;

  private TransactionApis() {}

  public static List<Api<?>> all() {
    return List.of(
        Api.of(ApiKeys.ADD_PARTITIONS_TO_TXN, 0, 3, Api.SMALL, TransactionApis::addPartitions),
        Api.of(ApiKeys.ADD_OFFSETS_TO_TXN, 0, 4, Api.SMALL, TransactionApis::addOffsets),
        Api.of(ApiKeys.END_TXN, 0, 5, Api.SMALL, TransactionApis::end),
        Api.ofRead(ApiKeys.LIST_TRANSACTIONS, 0, 1, TransactionLists::list),
        Api.ofRead(ApiKeys.DESCRIBE_TRANSACTIONS, 0, 0, TransactionLists::describe));
  }

  private static Response addPartitions(Call<AddPartitionsToTxnRequestData> call) {
    var asked = call.body();
    var answer = new AddPartitionsToTxnResponseData();
    SortedSet<Integer> groups = new TreeSet<>();
    List<AddPartitionsToTxnPartitionResult> all = new ArrayList<>();
    for (var topic : asked.v3AndBelowTopics()) {
      var ofTopic = new AddPartitionsToTxnTopicResult().setName(topic.name());
      ServiceResult<Topic> found =
          call.useCases()
              .appendBatches(call.rights())
              .writableTopic(call.seat().cluster(), topic.name());
      for (int partition : topic.partitions()) {
        var result = new AddPartitionsToTxnPartitionResult().setPartitionIndex(partition);
        switch (found) {
          case ServiceResult.Ok<Topic>(Topic known) when known.hasPartition(partition) ->
              groups.add(known.groupOfPartition().get(partition));
          case ServiceResult.Rejected<Topic>(ServiceError refusal)
              when !refusal.code().retriable() ->
              result.setPartitionErrorCode(ErrorCodes.of(refusal.code()).code());
          default -> result.setPartitionErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
        }
        ofTopic.resultsByPartition().add(result);
        all.add(result);
      }
      answer.resultsByTopicV3AndBelow().add(ofTopic);
    }
    boolean someAreRefused =
        all.removeIf(result -> result.partitionErrorCode() != Errors.NONE.code());
    Errors error =
        someAreRefused
            ? Errors.OPERATION_NOT_ATTEMPTED
            : join(
                call,
                asked.v3AndBelowTransactionalId(),
                new ProducerKey(asked.v3AndBelowProducerId(), asked.v3AndBelowProducerEpoch()),
                groups);
    all.forEach(result -> result.setPartitionErrorCode(error.code()));
    return new Response.Ready(new AddPartitionsToTxnResponse(answer));
  }

  private static Response addOffsets(Call<AddOffsetsToTxnRequestData> call) {
    var asked = call.body();
    int group =
        GroupCoordinators.dataGroupOf(asked.groupId(), call.seat().cluster().coordinatorCount());
    Errors error =
        join(
            call,
            asked.transactionalId(),
            new ProducerKey(asked.producerId(), asked.producerEpoch()),
            new TreeSet<>(Set.of(group)));
    return new Response.Ready(
        new AddOffsetsToTxnResponse(new AddOffsetsToTxnResponseData().setErrorCode(error.code())));
  }

  private static Errors join(
      Call<?> call, String id, ProducerKey producer, SortedSet<Integer> groups) {
    return TransactionErrors.ofStep(
        TransactionErrors.atCoordinator(
            call.seat(),
            id,
            () ->
                call.useCases()
                    .kafkaTransactions(call.rights())
                    .addParticipants(
                        call.seat().cluster(), id, new AddParticipants(producer, groups, true))),
        call.version() >= FENCED);
  }

  private static Response end(Call<EndTxnRequestData> call) {
    var asked = call.body();
    var finish =
        new EndTxn(
            new ProducerKey(asked.producerId(), asked.producerEpoch()),
            asked.committed(),
            call.version() >= NEXT_EPOCH);
    ServiceResult<TransactionOutcome> ended =
        TransactionErrors.atCoordinator(
            call.seat(),
            asked.transactionalId(),
            () ->
                call.useCases()
                    .kafkaTransactions(call.rights())
                    .endTransaction(call.seat().cluster(), asked.transactionalId(), finish));
    Errors error = TransactionErrors.ofStep(ended, call.version() >= FENCED);
    var answer = new EndTxnResponseData().setErrorCode(error.code());
    if (error == Errors.NONE
        && finish.bumpEpoch()
        && ended instanceof ServiceResult.Ok<TransactionOutcome>(TransactionOutcome ruled)) {
      ProducerKey next = ruled.id().orElseThrow().producer();
      answer.setProducerId(next.producerId()).setProducerEpoch(next.epoch());
    }
    return new Response.Ready(new EndTxnResponse(answer));
  }
}
