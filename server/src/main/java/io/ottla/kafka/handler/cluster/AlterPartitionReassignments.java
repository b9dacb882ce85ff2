package io.ottla.kafka.handler.cluster;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.handler.topic.Administration;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.admin.TopicRequest;
import io.ottla.state.metadata.Topic;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterPartitionReassignmentsResponse;
import org.apache.kafka.common.requests.ApiError;

/**
 * Handles AlterPartitionReassignments (KIP-455). Ottla places replicas itself, so the only
 * supported change is to a topic's declared replication factor, and it completes immediately. The
 * partitions of a topic succeed or fail together. Stateless.
 *
 * <p>Without this API, Terraform's provider changes a replication factor by deleting the topic.
 */
final class AlterPartitionReassignments implements Handler<AlterPartitionReassignmentsRequestData> {
  private static final ApiError UNSUPPORTED_MOVE =
      new ApiError(
          Errors.INVALID_REPLICA_ASSIGNMENT,
          "Ottla places replicas automatically. A reassignment can only change the replication"
              + " factor of all partitions of a topic, using the ids of existing brokers; see"
              + " also 'ottla topic alter --replication-factor'");

  @Override
  public Response handle(Call<AlterPartitionReassignmentsRequestData> call) {
    var response =
        new AlterPartitionReassignmentsResponseData()
            .setAllowReplicationFactorChange(call.body().allowReplicationFactorChange())
            .setErrorMessage(null);
    if (call.broker().isControllerRemote()) {
      response.setErrorCode(Errors.NOT_CONTROLLER.code());
    } else {
      long deadlineNanos = Administration.deadlineNanos(call.body().timeoutMs());
      for (ReassignableTopic topic : call.body().topics()) {
        call.budget().step();
        ApiError outcome;
        try {
          Administration.checkDeadline(deadlineNanos);
          Administration.authorize(call, topic.name());
          outcome = reassign(call, topic);
        } catch (ServiceException e) {
          outcome = Administration.errorOf(e);
        }
        response.responses().add(toResponse(topic, outcome));
      }
    }
    return new Response.Ready(new AlterPartitionReassignmentsResponse(response));
  }

  private static ReassignableTopicResponse toResponse(ReassignableTopic topic, ApiError outcome) {
    var response = new ReassignableTopicResponse().setName(topic.name());
    for (ReassignablePartition partition : topic.partitions()) {
      // Report the reason once, so that a small request cannot produce a huge response.
      boolean includesMessage = response.partitions().isEmpty();
      response
          .partitions()
          .add(
              new ReassignablePartitionResponse()
                  .setPartitionIndex(partition.partitionIndex())
                  .setErrorCode(outcome.error().code())
                  .setErrorMessage(includesMessage ? outcome.message() : null));
    }
    return response;
  }

  private static ApiError reassign(
      Call<AlterPartitionReassignmentsRequestData> call, ReassignableTopic request) {
    ServingCluster cluster = call.broker().cluster();
    if (!cluster.awaitCurrentView()) {
      throw cluster.staleViewError().exception();
    }
    Topic topic = cluster.view().topic(request.name()).orElse(null);
    List<ReassignablePartition> targets = request.partitions();
    if (topic == null
        || !targets.stream().allMatch(target -> topic.hasPartition(target.partitionIndex()))) {
      return new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }
    if (targets.stream().anyMatch(target -> target.replicas() == null)) {
      return new ApiError(Errors.NO_REASSIGNMENT_IN_PROGRESS);
    }
    Brokers brokers = Brokers.of(call.broker());
    var placement = new TopicPartitions(cluster, brokers);
    List<MetadataResponsePartition> current = placement.of(topic);
    if (targets.stream()
        .allMatch(target ->
            target.replicas().equals(current.get(target.partitionIndex()).replicaNodes()))) {
      return ApiError.NONE;
    }
    Set<Integer> knownIds = new HashSet<>(placement.replicaIds());
    brokers.listed().forEach(broker -> knownIds.add(broker.id()));
    int factor = targets.getFirst().replicas().size();
    if (factor == current.getFirst().replicaNodes().size()
        || !assignsAllPartitions(targets, factor, topic, knownIds)) {
      return UNSUPPORTED_MOVE;
    }
    if (!call.body().allowReplicationFactorChange()) {
      return new ApiError(
          Errors.INVALID_REPLICATION_FACTOR,
          "the request does not allow changing the replication factor");
    }
    var change =
        new TopicRequest(
            Optional.of(cluster.name()),
            topic.name(),
            OptionalInt.empty(),
            config -> config.withDeclaredReplicas(factor));
    call.services().topics().alter(change);
    return ApiError.NONE;
  }

  /**
   * Returns whether every partition of the topic is assigned to {@code factor} distinct, known
   * brokers. As on creation, only their number has an effect.
   */
  private static boolean assignsAllPartitions(
      List<ReassignablePartition> targets, int factor, Topic topic, Set<Integer> knownIds) {
    Set<Integer> partitions = new HashSet<>();
    for (ReassignablePartition target : targets) {
      long existing = knownIds.stream().filter(target.replicas()::contains).count();
      if (target.replicas().size() != factor || existing != factor) {
        return false;
      }
      partitions.add(target.partitionIndex());
    }
    return factor > 0 && partitions.size() == topic.partitions();
  }
}
