package io.ottla.kafka.handler.group;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.handler.transaction.TransactionErrors;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Action;
import io.ottla.service.consumer.kafka.GroupOffsets.CommitOutcome;
import io.ottla.service.consumer.kafka.GroupOffsets.KafkaCommit;
import io.ottla.service.consumer.kafka.GroupOffsets.KafkaCommitRequest;
import io.ottla.service.coordinator.GroupAuthorization;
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

/**
 * Handles TxnOffsetCommit, which adds a group's offset commits to a producer's transaction.
 * Stateless.
 */
final class TxnOffsetCommit implements Handler<TxnOffsetCommitRequestData> {
  /** The first version that can begin a transaction implicitly (KIP-890). */
  private static final short IMPLICIT_BEGIN_VERSION = 5;

  /** The first version that supports {@code TRANSACTION_ABORTABLE}. */
  private static final short ABORTABLE_VERSION = 4;

  @Override
  public Response handle(Call<TxnOffsetCommitRequestData> call) {
    var response = new TxnOffsetCommitResponseData();
    List<KafkaCommit> commits = new ArrayList<>();
    List<TxnOffsetCommitResponsePartition> results = new ArrayList<>();
    for (var topic : call.body().topics()) {
      response.topics().add(new TxnOffsetCommitResponseTopic().setName(topic.name()));
      for (var partition : topic.partitions()) {
        commits.add(
            new KafkaCommit(
                new NamedTopicPartition(topic.name(), partition.partitionIndex()),
                partition.committedOffset(),
                partition.committedLeaderEpoch(),
                Objects.requireNonNullElse(partition.committedMetadata(), "")));
        results.add(
            new TxnOffsetCommitResponsePartition().setPartitionIndex(partition.partitionIndex()));
        response.topics().getLast().partitions().add(results.getLast());
      }
    }
    IntFunction<Errors> errors =
        GroupErrors.checkCoordinator(call.broker(), call.body().groupId()).isPresent()
            ? _ -> Errors.NOT_COORDINATOR
            : stageOffsets(call, commits);
    for (int i = 0; i < results.size(); i++) {
      results.get(i).setErrorCode(errors.apply(i).code());
    }
    return new Response.Ready(new TxnOffsetCommitResponse(response));
  }

  private static IntFunction<Errors> stageOffsets(
      Call<TxnOffsetCommitRequestData> call, List<KafkaCommit> commits) {
    var body = call.body();
    ServingCluster cluster = call.broker().cluster();
    var consuming = new AuthorizationContext(call.permissions(), Action.CONSUME);
    if (!GroupAuthorization.of(consuming, cluster, body.groupId()).isAllowed()) {
      return _ -> Errors.GROUP_AUTHORIZATION_FAILED;
    }
    ProducerKey producer = new ProducerKey(body.producerId(), body.producerEpoch());
    int dataGroup = GroupCoordinators.dataGroupOf(body.groupId(), cluster.coordinatorCount());
    boolean mayBegin = call.version() >= IMPLICIT_BEGIN_VERSION;
    WritePermit permit;
    try {
      permit =
          call.services()
              .kafkaTransactions(call.permissions())
              .acquireWritePermit(cluster, body.transactionalId(), producer, dataGroup, mayBegin);
    } catch (ServiceException e) {
      return _ -> TransactionErrors.of(e.error(), Errors.COORDINATOR_LOAD_IN_PROGRESS);
    }
    Errors writeError = TransactionErrors.of(permit, call.version() >= ABORTABLE_VERSION);
    if (writeError != Errors.NONE) {
      return _ -> writeError;
    }
    var request =
        new KafkaCommitRequest(
            body.groupId(),
            new RequestingMember(body.memberId(), Optional.ofNullable(body.groupInstanceId())),
            body.generationIdOrMemberEpoch(),
            commits);
    CommitOutcome outcome;
    try {
      outcome =
          call.services()
              .groupOffsets(call.permissions())
              .commitInTransaction(cluster, request, producer, permit.transactionNumber());
    } catch (ServiceException e) {
      return _ -> GroupErrors.of(e.code());
    }
    // Producers handle fewer group errors than consumers do.
    return switch (GroupErrors.ofReply(outcome.reply())) {
      case NONE -> i -> OffsetCommit.partitionError(outcome.errors().get(i), false);
      case GROUP_ID_NOT_FOUND, STALE_MEMBER_EPOCH -> _ -> Errors.ILLEGAL_GENERATION;
      case Errors other -> _ -> other;
    };
  }
}
