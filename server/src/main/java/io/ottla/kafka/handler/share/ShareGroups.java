package io.ottla.kafka.handler.share;

import static io.ottla.kafka.handler.topic.Administration.kafkaId;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.handler.group.GroupErrors;
import io.ottla.kafka.handler.group.GroupOperations;
import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.queue.ShareMembers;
import io.ottla.service.queue.ShareMembers.ShareMember;
import io.ottla.state.metadata.Topic;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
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

/** The APIs of share groups, and their members. Each member gets all partitions of its topics. */
public final class ShareGroups {
  /** The epoch of all members and groups, as nothing is ever taken from a member. */
  private static final int EPOCH = 1;

  private static final int HEARTBEAT_MS = 5000;
  private static final int ANSWER_BYTES = 32 << 20;

  private ShareGroups() {}

  /** Returns the rows of these APIs. All callers of the result share the memory for answers. */
  public static List<Api<?>> apis() {
    MemoryPool answers = new MemoryPool(ANSWER_BYTES);
    Handler<ShareFetchRequestData> fetch = call -> ShareFetch.fetch(call, answers);
    return List.of(
        Api.of(ApiKeys.SHARE_GROUP_HEARTBEAT, 1, 1, Api.SMALL, ShareGroups::heartbeat),
        Api.ofRead(ApiKeys.SHARE_GROUP_DESCRIBE, 1, 1, ShareGroups::describe),
        Api.of(ApiKeys.SHARE_FETCH, 1, 2, Api.SMALL, fetch),
        Api.of(ApiKeys.SHARE_ACKNOWLEDGE, 1, 2, Api.SMALL, ShareFetch::acknowledge),
        Api.ofRead(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, 0, 1, ShareOffsets::describe),
        Api.of(ApiKeys.ALTER_SHARE_GROUP_OFFSETS, 0, 0, Api.SMALL, ShareOffsets::alter),
        Api.of(ApiKeys.DELETE_SHARE_GROUP_OFFSETS, 0, 0, Api.SMALL, ShareOffsets::delete));
  }

  static ServiceResult<ServedQueue> find(Call<?> call, String group, Action action) {
    return call.useCases().queues(call.rights(), action).find(call.seat().cluster(), group);
  }

  /** Returns the caller's queues, if this broker coordinates the group. */
  static ServiceResult<Queues> coordinated(Call<?> call, String group, Action action) {
    return GroupErrors.elsewhere(call.seat(), group).isPresent()
        ? ServiceResult.rejected(
            ErrorCode.COORDINATOR_CHANGED, "another broker coordinates the group")
        : ServiceResult.ok(call.useCases().queues(call.rights(), action));
  }

  /** Returns the value of an answer, or hands its refusal to the setters of a message. */
  static <T> Optional<T> orError(
      ServiceResult<T> answer, Consumer<Short> code, Consumer<String> message) {
    if (answer instanceof ServiceResult.Rejected<T>(ServiceError refusal)) {
      boolean isOfTopic = refusal.code() == ErrorCode.FORBIDDEN && refusal.isInField("topic");
      code.accept(
          (isOfTopic ? Errors.TOPIC_AUTHORIZATION_FAILED : GroupErrors.of(refusal.code())).code());
      message.accept(refusal.detail());
    }
    return answer instanceof ServiceResult.Ok<T>(T value) ? Optional.of(value) : Optional.empty();
  }

  private static Response heartbeat(Call<ShareGroupHeartbeatRequestData> call) {
    ShareGroupHeartbeatRequestData asked = call.body();
    var answer =
        new ShareGroupHeartbeatResponseData()
            .setMemberId(asked.memberId())
            .setHeartbeatIntervalMs(HEARTBEAT_MS);
    var assignment = new ShareGroupHeartbeatResponseData.Assignment();
    var joined = coordinated(call, asked.groupId(), Action.CONSUME).then(all -> join(call, all));
    for (Topic topic :
        orError(joined, answer::setErrorCode, answer::setErrorMessage).orElse(List.of())) {
      assignment
          .topicPartitions()
          .add(
              new ShareGroupHeartbeatResponseData.TopicPartitions()
                  .setTopicId(kafkaId(topic.id()))
                  .setPartitions(partitions(topic)));
    }
    boolean stays = asked.memberEpoch() >= 0;
    answer.setMemberEpoch(stays ? EPOCH : -1).setAssignment(stays ? assignment : null);
    return new Response.Ready(new ShareGroupHeartbeatResponse(answer));
  }

  /** Notes a member or its leave, adds its topics to the queue, and returns those that exist. */
  private static ServiceResult<List<Topic>> join(
      Call<ShareGroupHeartbeatRequestData> call, Queues queues) {
    ServingCluster cluster = call.seat().cluster();
    ShareMembers members = call.useCases().shareMembers();
    String group = call.body().groupId();
    String id = call.body().memberId();
    if (call.body().memberEpoch() < 0) {
      return queues
          .find(cluster, group)
          .then(
              _ -> {
                members.put(cluster, group, id, null);
                return ServiceResult.ok(List.of());
              });
    }
    List<String> names =
        Optional.ofNullable(call.body().subscribedTopicNames())
            .or(() -> members.find(cluster, group, id).map(ShareMember::topics))
            .orElse(null);
    if (names == null) {
      return ServiceResult.rejected(ErrorCode.CONSUMER_NOT_FOUND, "the member has to join again");
    }
    List<Topic> topics =
        names.stream().distinct().flatMap(name -> cluster.view().topic(name).stream()).toList();
    String host = call.client().address().toString();
    return queues
        .createOrUpdate(cluster, group, names, queue -> queue)
        .then(
            _ -> {
              members.put(cluster, group, id, new ShareMember(id, call.client().id(), host, names));
              return ServiceResult.ok(topics);
            });
  }

  private static List<Integer> partitions(Topic topic) {
    return IntStream.range(0, topic.partitions()).boxed().toList();
  }

  private static Response describe(Call<ShareGroupDescribeRequestData> call) {
    var answer = new ShareGroupDescribeResponseData();
    for (String name : new LinkedHashSet<>(call.body().groupIds())) {
      DescribedGroup group = new DescribedGroup().setGroupId(name);
      var found =
          coordinated(call, name, Action.DESCRIBE)
              .then(all -> all.find(call.seat().cluster(), name));
      orError(found, group::setErrorCode, group::setErrorMessage)
          .ifPresent(queue -> fill(group, call, queue));
      answer.groups().add(group);
    }
    return new Response.Ready(new ShareGroupDescribeResponse(answer));
  }

  private static void fill(
      DescribedGroup group, Call<ShareGroupDescribeRequestData> call, ServedQueue queue) {
    for (ShareMember member : call.useCases().shareMembers().membersOf(queue)) {
      var described = new ShareGroupDescribeResponseData.Member().setMemberId(member.id());
      described.setMemberEpoch(EPOCH).setClientId(member.clientId()).setClientHost(member.host());
      for (Topic topic :
          queue.filtered(one -> member.topics().contains(one.topic().name())).topics()) {
        var assigned =
            new ShareGroupDescribeResponseData.TopicPartitions().setTopicName(topic.name());
        assigned.setTopicId(kafkaId(topic.id())).setPartitions(partitions(topic));
        described.assignment().topicPartitions().add(assigned);
        described.subscribedTopicNames().add(topic.name());
      }
      group.members().add(described);
    }
    boolean asksRights = call.body().includeAuthorizedOperations();
    group
        .setGroupState(group.members().isEmpty() ? "Empty" : "Stable")
        .setAssignorName("simple")
        .setGroupEpoch(EPOCH)
        .setAssignmentEpoch(EPOCH)
        .setAuthorizedOperations(
            GroupOperations.of(call.seat(), call.client(), group.groupId(), asksRights));
  }
}
