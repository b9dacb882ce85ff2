package io.ottla.kafka.handler.group;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.handler.transaction.TransactionErrors;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.service.consumer.kafka.GroupOffsets.CommitOutcome;
import io.ottla.service.consumer.kafka.GroupOffsets.KafkaCommit;
import io.ottla.service.consumer.kafka.GroupOffsets.KafkaCommitRequest;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.transaction.KafkaTransactions.WritePermit;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntFunction;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TxnOffsetCommitResponse;

/** Makes commits of a group a part of a producer's transaction. Stateless. */
final class TxnOffsetCommit implements Handler<TxnOffsetCommitRequestData> {
  /** The first version that may begin a transaction (KIP-890). */
  private static final short BEGINS = 5;

  @Override
  public Response handle(Call<TxnOffsetCommitRequestData> call) {
    var answer = new TxnOffsetCommitResponseData();
    List<KafkaCommit> commits = new ArrayList<>();
    List<TxnOffsetCommitResponsePartition> results = new ArrayList<>();
    for (var topic : call.body().topics()) {
      answer.topics().add(new TxnOffsetCommitResponseTopic().setName(topic.name()));
      for (var partition : topic.partitions()) {
        commits.add(
            new KafkaCommit(
                new NamedTopicPartition(topic.name(), partition.partitionIndex()),
                partition.committedOffset(),
                partition.committedLeaderEpoch(),
                Objects.requireNonNullElse(partition.committedMetadata(), "")));
        results.add(
            new TxnOffsetCommitResponsePartition().setPartitionIndex(partition.partitionIndex()));
        answer.topics().getLast().partitions().add(results.getLast());
      }
    }
    IntFunction<Errors> errors =
        GroupErrors.elsewhere(call.seat(), call.body().groupId()).isPresent()
            ? _ -> Errors.NOT_COORDINATOR
            : hold(call, commits);
    for (int i = 0; i < results.size(); i++) {
      results.get(i).setErrorCode(errors.apply(i).code());
    }
    return new Response.Ready(new TxnOffsetCommitResponse(answer));
  }

  private static IntFunction<Errors> hold(
      Call<TxnOffsetCommitRequestData> call, List<KafkaCommit> commits) {
    var asked = call.body();
    ServingCluster cluster = call.seat().cluster();
    if (!new AuthorizationContext(call.rights(), Action.CONSUME)
        .allowsGroup(cluster.name(), asked.groupId())) {
      return _ -> Errors.GROUP_AUTHORIZATION_FAILED;
    }
    ProducerKey producer = new ProducerKey(asked.producerId(), asked.producerEpoch());
    ServiceResult<WritePermit> leave =
        call.useCases()
            .kafkaTransactions(call.rights())
            .acquireWritePermit(
                cluster,
                asked.transactionalId(),
                producer,
                GroupCoordinators.dataGroupOf(asked.groupId(), cluster.coordinatorCount()),
                call.version() >= BEGINS);
    Errors ofWrite = TransactionErrors.ofWrite(leave, Errors.COORDINATOR_LOAD_IN_PROGRESS);
    if (ofWrite != Errors.NONE) {
      return _ -> ofWrite;
    }
    var request =
        new KafkaCommitRequest(
            asked.groupId(),
            new RequestingMember(asked.memberId(), Optional.ofNullable(asked.groupInstanceId())),
            asked.generationIdOrMemberEpoch(),
            commits);
    return switch (leave.then(
        given ->
            call.useCases()
                .groupOffsets(call.rights())
                .commitInTransaction(cluster, request, producer, given.transactionNumber()))) {
      case ServiceResult.Rejected<CommitOutcome>(ServiceError refusal) ->
          _ -> GroupErrors.of(refusal.code());
      // Producers know fewer errors of groups than consumers do.
      case ServiceResult.Ok<CommitOutcome>(CommitOutcome outcome) ->
          i ->
              switch (GroupErrors.ofReply(outcome.reply())) {
                case NONE -> OffsetCommit.of(outcome.errors().get(i), false);
                case GROUP_ID_NOT_FOUND, STALE_MEMBER_EPOCH, REBALANCE_IN_PROGRESS ->
                    Errors.ILLEGAL_GENERATION;
                case Errors other -> other;
              };
    };
  }
}
