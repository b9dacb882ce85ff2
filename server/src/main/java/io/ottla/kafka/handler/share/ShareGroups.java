package io.ottla.kafka.handler.share;

import static io.ottla.kafka.handler.topic.Administration.toKafkaUuid;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.handler.group.GroupErrors;
import io.ottla.kafka.handler.group.GroupOperations;
import io.ottla.kafka.handler.group.GroupSizes;
import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.RequestBudget;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Owner;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.queue.ShareMembers;
import io.ottla.service.queue.ShareMembers.ShareMember;
import io.ottla.state.metadata.Topic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareGroupDescribeResponse;
import org.apache.kafka.common.requests.ShareGroupHeartbeatResponse;

/**
 * Defines the share group APIs, and handles group membership. Every member is assigned all
 * partitions of its subscribed topics.
 */
public final class ShareGroups {
  /** The epoch of all members and groups. It is constant because partitions are never revoked. */
  private static final int EPOCH = 1;

  private static final int HEARTBEAT_INTERVAL_MS = 5000;
  private static final int RESPONSE_MEMORY_BYTES = 32 << 20;

  /** Estimated heap size of a partition number in a list. */
  private static final int PARTITION_BYTES = 24;

  /** Estimated size of a member's topic without its name and partitions, on the heap or sent. */
  private static final int TOPIC_BYTES = 24;

  private ShareGroups() {}

  /** Returns the API definitions. All requests that they handle share one response memory pool. */
  public static List<Api<?>> apis(ShareSessions sessions) {
    MemoryPool responseMemory = new MemoryPool(RESPONSE_MEMORY_BYTES);

    Handler<ShareFetchRequestData> fetch = call -> ShareFetch.fetch(call, sessions, responseMemory);
    Handler<ShareAcknowledgeRequestData> acknowledge =
        call -> ShareFetch.acknowledge(call, sessions);
    return List.of(
        Api.of(ApiKeys.SHARE_GROUP_HEARTBEAT, 1, 1, ShareGroups::heartbeat),
        Api.ofListing(ApiKeys.SHARE_GROUP_DESCRIBE, 1, 1, ShareGroups::describe),
        Api.of(ApiKeys.SHARE_FETCH, 1, 2, fetch),
        Api.of(ApiKeys.SHARE_ACKNOWLEDGE, 1, 2, acknowledge),
        Api.ofListing(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, 0, 1, ShareOffsets::describe),
        Api.of(ApiKeys.ALTER_SHARE_GROUP_OFFSETS, 0, 0, ShareOffsets::alter),
        Api.of(ApiKeys.DELETE_SHARE_GROUP_OFFSETS, 0, 0, ShareOffsets::delete));
  }

  static ServedQueue findQueue(Call<?> call, String group, Action action) {
    return call.services().queues(call.permissions(), action).find(call.broker().cluster(), group);
  }

  /**
   * Returns the queue service for the principal. Fails if this broker is not the group's
   * coordinator.
   */
  static Queues queuesIfCoordinator(Call<?> call, String group, Action action) {
    if (GroupErrors.checkCoordinator(call.broker(), group).isPresent()) {
      throw new ServiceException(
          ErrorCode.COORDINATOR_CHANGED, "this broker is not the coordinator for the group");
    }
    return call.services().queues(call.permissions(), action);
  }

  /** Returns the Kafka error code for a rejected request of a share group. */
  static short errorCodeOf(ServiceException e) {
    boolean isTopicDenied = e.code() == ErrorCode.FORBIDDEN && e.error().isInField("topic");
    return (isTopicDenied ? Errors.TOPIC_AUTHORIZATION_FAILED : GroupErrors.of(e.code())).code();
  }

  private static Response heartbeat(Call<ShareGroupHeartbeatRequestData> call) {
    ShareGroupHeartbeatRequestData request = call.body();
    var response =
        new ShareGroupHeartbeatResponseData()
            .setMemberId(request.memberId())
            .setHeartbeatIntervalMs(HEARTBEAT_INTERVAL_MS);
    var assignment = new ShareGroupHeartbeatResponseData.Assignment();
    List<Topic> topics = List.of();
    try {
      topics = updateMembership(call);
    } catch (ServiceException e) {
      response.setErrorCode(errorCodeOf(e)).setErrorMessage(e.error().detail());
    }
    for (Topic topic : topics) {
      assignment
          .topicPartitions()
          .add(
              new ShareGroupHeartbeatResponseData.TopicPartitions()
                  .setTopicId(toKafkaUuid(topic.id()))
                  .setPartitions(partitions(topic, call.budget())));
    }
    boolean isMember = request.memberEpoch() >= 0;
    response.setMemberEpoch(isMember ? EPOCH : -1).setAssignment(isMember ? assignment : null);
    return new Response.Ready(new ShareGroupHeartbeatResponse(response));
  }

  /**
   * Registers or removes a member, and adds its subscribed topics to the queue. Returns the
   * subscribed topics that exist.
   */
  private static List<Topic> updateMembership(Call<ShareGroupHeartbeatRequestData> call) {
    ServingCluster cluster = call.broker().cluster();
    ShareMembers members = call.services().shareMembers();
    String group = call.body().groupId();
    Queues queues = queuesIfCoordinator(call, group, Action.CONSUME);
    Owner owner = call.permissions().owner();
    String memberId = call.body().memberId();
    if (call.body().memberEpoch() < 0) {
      queues.find(cluster, group);
      members.put(cluster, group, owner, memberId, null);
      return List.of();
    }
    List<String> topicNames =
        Optional.ofNullable(call.body().subscribedTopicNames())
            .or(() -> members.find(cluster, group, owner, memberId).map(ShareMember::topics))
            .orElse(null);
    if (topicNames == null) {
      throw new ServiceException(ErrorCode.CONSUMER_NOT_FOUND, "unknown member; rejoin the group");
    }
    List<Topic> topics =
        topicNames.stream()
            .distinct()
            .flatMap(name -> cluster.view().topic(name).stream())
            .toList();
    String host = call.client().address().toString();
    queues.createOrUpdate(cluster, group, topicNames, queue -> queue);
    members.put(
        cluster,
        group,
        owner,
        memberId,
        new ShareMember(memberId, call.client().id(), host, topicNames));
    return topics;
  }

  private static List<Integer> partitions(Topic topic, RequestBudget budget) {
    budget.reserveElements(1);
    budget.reserve((long) PARTITION_BYTES * topic.partitions());
    return IntStream.range(0, topic.partitions()).boxed().toList();
  }

  private static Response describe(Call<ShareGroupDescribeRequestData> call) {
    var response = new ShareGroupDescribeResponseData();
    for (String name : new LinkedHashSet<>(call.body().groupIds())) {
      call.budget().step();
      DescribedGroup group = new DescribedGroup().setGroupId(name);
      try {
        Queues queues = queuesIfCoordinator(call, name, Action.DESCRIBE);
        describeGroup(group, call, queues.find(call.broker().cluster(), name));
      } catch (ServiceException e) {
        group.setErrorCode(errorCodeOf(e)).setErrorMessage(e.error().detail());
      }
      response.groups().add(group);
    }
    return new Response.Ready(new ShareGroupDescribeResponse(response));
  }

  /** The members share the objects for a topic, but the response repeats it for each of them. */
  private static Errors reserveDescription(
      List<ShareMember> members, List<Topic> topics, RequestBudget budget) {
    Map<String, Long> bytesByTopic = new HashMap<>();
    for (Topic topic : topics) {
      long partitionBytes = (long) Integer.BYTES * topic.partitions();
      bytesByTopic.put(topic.name(), TOPIC_BYTES + 2L * topic.name().length() + partitionBytes);
    }
    long heapBytes = 0;
    long responseBytes = 0;
    for (ShareMember member : members) {
      heapBytes += GroupSizes.MEMBER_BYTES + (long) TOPIC_BYTES * member.topics().size();
      responseBytes += GroupSizes.MEMBER_BYTES;
      for (String topic : member.topics()) {
        responseBytes += bytesByTopic.getOrDefault(topic, 0L);
      }
    }
    return GroupSizes.reserve(heapBytes, responseBytes, budget);
  }

  private static void describeGroup(
      DescribedGroup group, Call<ShareGroupDescribeRequestData> call, ServedQueue queue) {
    List<ShareMember> members = call.services().shareMembers().membersOf(queue);
    List<Topic> topics = queue.topics();
    Errors error = reserveDescription(members, topics, call.budget());
    if (error != Errors.NONE) {
      group.setErrorCode(error.code()).setErrorMessage(GroupSizes.NO_MEMORY_MESSAGE);
      return;
    }
    List<ShareGroupDescribeResponseData.TopicPartitions> assignments = new ArrayList<>();
    for (Topic topic : topics) {
      assignments.add(
          new ShareGroupDescribeResponseData.TopicPartitions()
              .setTopicName(topic.name())
              .setTopicId(toKafkaUuid(topic.id()))
              .setPartitions(partitions(topic, call.budget())));
    }
    for (ShareMember member : members) {
      call.budget().step();
      Set<String> subscribed = new HashSet<>(member.topics());
      var description = new ShareGroupDescribeResponseData.Member().setMemberId(member.id());
      description.setMemberEpoch(EPOCH).setClientId(member.clientId()).setClientHost(member.host());
      for (var assignment : assignments) {
        if (subscribed.contains(assignment.topicName())) {
          description.assignment().topicPartitions().add(assignment);
          description.subscribedTopicNames().add(assignment.topicName());
        }
      }
      group.members().add(description);
    }
    boolean includeOperations = call.body().includeAuthorizedOperations();
    int operations =
        GroupOperations.of(call.broker(), call.client(), group.groupId(), includeOperations);
    if (includeOperations
        && ServiceResult.of(() -> findQueue(call, group.groupId(), Action.MANAGE_QUEUE))
            .toOptional()
            .isPresent()) {
      operations |= GroupOperations.DELETE;
    }
    group
        .setGroupState(group.members().isEmpty() ? "Empty" : "Stable")
        .setAssignorName("simple")
        .setGroupEpoch(EPOCH)
        .setAssignmentEpoch(EPOCH)
        .setAuthorizedOperations(operations);
  }
}
