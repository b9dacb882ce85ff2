package io.ottla.kafka.handler.transaction;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.produce.AppendBatches;
import io.ottla.state.metadata.Topic;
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
 * The APIs that extend, end and inspect transactions. Producers that support KIP-890 add partitions
 * and offsets implicitly, and need only EndTxn. Stateless.
 */
public final class TransactionApis {
  /** The first version of each API that supports {@code PRODUCER_FENCED}. */
  private static final short PRODUCER_FENCED_VERSION = 2;

  /** The first EndTxn version that returns the bumped producer epoch. */
  private static final short EPOCH_BUMP_VERSION = 5;

  private TransactionApis() {}

  /** Returns the API definitions. */
  public static List<Api<?>> all() {
    return List.of(
        Api.of(ApiKeys.ADD_PARTITIONS_TO_TXN, 0, 3, TransactionApis::addPartitions),
        Api.of(ApiKeys.ADD_OFFSETS_TO_TXN, 0, 4, TransactionApis::addOffsets),
        Api.of(ApiKeys.END_TXN, 0, 5, TransactionApis::endTxn),
        Api.ofListing(ApiKeys.LIST_TRANSACTIONS, 0, 2, TransactionLists::list)
            .withErrors(ErrorCodes::ofListing),
        Api.ofListing(ApiKeys.DESCRIBE_TRANSACTIONS, 0, 0, TransactionLists::describe));
  }

  private static Response addPartitions(Call<AddPartitionsToTxnRequestData> call) {
    var request = call.body();
    var response = new AddPartitionsToTxnResponseData();
    AppendBatches service = call.services().appendBatches(call.permissions());
    SortedSet<Integer> dataGroups = new TreeSet<>();
    List<AddPartitionsToTxnPartitionResult> partitionResults = new ArrayList<>();
    for (var topic : request.v3AndBelowTopics()) {
      var topicResult = new AddPartitionsToTxnTopicResult().setName(topic.name());
      ServiceResult<Topic> lookup =
          ServiceResult.of(() -> service.writableTopic(call.broker().cluster(), topic.name()));
      for (int partition : topic.partitions()) {
        var result = new AddPartitionsToTxnPartitionResult().setPartitionIndex(partition);
        switch (lookup) {
          case ServiceResult.Ok<Topic>(Topic metadata) when metadata.hasPartition(partition) ->
              dataGroups.add(metadata.groupOfPartition().get(partition));
          case ServiceResult.Rejected<Topic>(ServiceError failure)
              when !failure.code().retriable() ->
              result.setPartitionErrorCode(ErrorCodes.of(failure.code()).code());
          default -> result.setPartitionErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
        }
        topicResult.resultsByPartition().add(result);
        partitionResults.add(result);
      }
      response.resultsByTopicV3AndBelow().add(topicResult);
    }
    boolean anyRejected =
        partitionResults.removeIf(result -> result.partitionErrorCode() != Errors.NONE.code());
    Errors error =
        anyRejected
            ? Errors.OPERATION_NOT_ATTEMPTED
            : addParticipants(
                call,
                request.v3AndBelowTransactionalId(),
                new ProducerKey(request.v3AndBelowProducerId(), request.v3AndBelowProducerEpoch()),
                dataGroups);
    partitionResults.forEach(result -> result.setPartitionErrorCode(error.code()));
    return new Response.Ready(new AddPartitionsToTxnResponse(response));
  }

  private static Response addOffsets(Call<AddOffsetsToTxnRequestData> call) {
    var request = call.body();
    int dataGroup =
        GroupCoordinators.dataGroupOf(
            request.groupId(), call.broker().cluster().coordinatorCount());
    Errors error =
        addParticipants(
            call,
            request.transactionalId(),
            new ProducerKey(request.producerId(), request.producerEpoch()),
            new TreeSet<>(Set.of(dataGroup)));
    return new Response.Ready(
        new AddOffsetsToTxnResponse(new AddOffsetsToTxnResponseData().setErrorCode(error.code())));
  }

  private static Errors addParticipants(
      Call<?> call, String transactionalId, ProducerKey producer, SortedSet<Integer> dataGroups) {
    var command = new AddParticipants(producer, dataGroups, true);
    return TransactionErrors.run(
            call,
            transactionalId,
            call.version() >= PRODUCER_FENCED_VERSION,
            service -> service.addParticipants(call.broker().cluster(), transactionalId, command))
        .error();
  }

  private static Response endTxn(Call<EndTxnRequestData> call) {
    var request = call.body();
    var command =
        new EndTxn(
            new ProducerKey(request.producerId(), request.producerEpoch()),
            request.committed(),
            call.version() >= EPOCH_BUMP_VERSION);
    String id = request.transactionalId();
    TransactionErrors.Outcome outcome =
        TransactionErrors.run(
            call,
            id,
            call.version() >= PRODUCER_FENCED_VERSION,
            service -> service.endTransaction(call.broker().cluster(), id, command));
    var response = new EndTxnResponseData().setErrorCode(outcome.error().code());
    if (outcome.error() == Errors.NONE && command.bumpEpoch()) {
      ProducerKey nextProducer = outcome.producer().orElseThrow();
      response.setProducerId(nextProducer.producerId()).setProducerEpoch(nextProducer.epoch());
    }
    return new Response.Ready(new EndTxnResponse(response));
  }
}
