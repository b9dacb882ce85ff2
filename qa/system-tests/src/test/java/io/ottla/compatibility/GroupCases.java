package io.ottla.compatibility;

import static io.ottla.compatibility.ComparedCluster.TOPIC;
import static io.ottla.compatibility.ComparedCluster.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.compatibility.ComparedCase.Outcome;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData.TopicPartitions;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.utils.Utils;

/**
 * Each request of both group protocols in each state of a group of either protocol. An instance
 * runs one case.
 *
 * <p>The group has up to two members. The first is static, and leads a classic group. The second is
 * dynamic. KIP-848 members choose the {@code range} assignor, whose result is the same on both
 * servers: partition 0 belongs to the first member.
 */
final class GroupCases {
  private static final int LONG_TIMEOUT_MS = 600_000;
  private static final String INSTANCE = "instance";
  private static final String RANGE = "range";
  private static final String PREPARING = "PreparingRebalance";

  /** The outcome of a JoinGroup request that waits for another member. */
  private static final Outcome WAITS = new Outcome("waits", "");

  private final ComparedCluster cluster;
  private final String group;
  private Sender first = new Sender("first", INSTANCE, 1, List.of());
  private Sender second = new Sender("second", null, 1, List.of());

  /** The response to the join of the second classic member, which waits for the first to rejoin. */
  private CompletableFuture<AbstractResponse> secondResponse;

  /**
   * What a client knows about itself.
   *
   * @param instanceId null for a dynamic member
   * @param epoch the generation or member epoch
   * @param owned the partitions that a KIP-848 member reports
   */
  private record Sender(String id, String instanceId, int epoch, List<Integer> owned) {
    Sender withId(String newId) {
      return new Sender(newId, instanceId, epoch, owned);
    }

    Sender withEpoch(int newEpoch) {
      return new Sender(id, instanceId, newEpoch, owned);
    }
  }

  private record Request(
      String name, List<String> senders, BiFunction<GroupCases, Sender, Outcome> action) {}

  /** The type, state and members of a group. */
  private record Description(String type, String state, List<String> memberIds) {}

  private static final Map<String, Function<GroupCases, Sender>> SENDERS =
      Map.of(
          "first member", test -> test.first,
          "second member", test -> test.second,
          "previous epoch", test -> test.first.withEpoch(test.first.epoch() - 1),
          "future epoch", test -> test.first.withEpoch(test.first.epoch() + 100),
          "unknown member", test -> new Sender("other", null, test.first.epoch(), List.of()),
          "same instance", test -> test.first.withId("other"),
          "no member", _ -> new Sender("", null, -1, List.of()));

  private GroupCases(ComparedCluster cluster, String group) {
    this.cluster = cluster;
    this.group = group;
  }

  static List<ComparedCase> all() {
    List<ComparedCase> cases = new ArrayList<>();
    addCases(cases, "classic", classicStates());
    addCases(cases, "consumer", consumerStates());
    return cases;
  }

  private static void addCases(
      List<ComparedCase> cases, String machine, Map<String, Consumer<GroupCases>> states) {
    List<Request> requests = new ArrayList<>(commonRequests());
    requests.addAll(machine.equals("classic") ? classicRequests() : consumerRequests());
    for (var state : states.entrySet()) {
      for (Request request : requests) {
        for (String sender : request.senders()) {
          // Nothing shows that a server has received a request that waits and changes nothing.
          if (state.getKey().equals("preparing")
              && request.name().equals("JoinGroup")
              && sender.equals("second member")) {
            continue;
          }
          cases.add(
              new ComparedCase(
                  machine,
                  state.getKey(),
                  request.name(),
                  sender,
                  (cluster, id) ->
                      new GroupCases(cluster, id).run(state.getValue(), request, sender)));
        }
      }
    }
  }

  private static Map<String, Consumer<GroupCases>> classicStates() {
    Map<String, Consumer<GroupCases>> states = new LinkedHashMap<>();
    states.put("unknown", _ -> {});
    states.put("offsets only", test -> expectSuccess(test.commit(test.sender("no member"))));
    states.put("empty", GroupCases::makeClassicEmpty);
    states.put("preparing", GroupCases::makePreparing);
    states.put("completing", GroupCases::makeCompleting);
    states.put("stable", GroupCases::makeClassicStable);
    return states;
  }

  private static Map<String, Consumer<GroupCases>> consumerStates() {
    Map<String, Consumer<GroupCases>> states = new LinkedHashMap<>();
    states.put("unknown", _ -> {});
    states.put("empty", GroupCases::makeConsumerEmpty);
    states.put("second joined", test -> test.reconcile(0));
    states.put("revoking", test -> test.reconcile(1));
    states.put("released", test -> test.reconcile(2));
    states.put("stable", test -> test.reconcile(3));
    states.put("first away", GroupCases::makeFirstAway);
    return states;
  }

  private static List<Request> commonRequests() {
    List<String> all = SENDERS.keySet().stream().sorted().toList();
    List<String> admin = List.of("no member");
    return List.of(
        new Request("OffsetCommit", all, GroupCases::commit),
        new Request("TxnOffsetCommit", all, GroupCases::commitInTransaction),
        new Request("OffsetFetch", all, GroupCases::fetchOffset),
        new Request("OffsetDelete", admin, (test, _) -> test.deleteOffset()),
        new Request("DeleteGroups", admin, (test, _) -> test.delete()),
        new Request("DescribeGroups", admin, (test, _) -> test.describeClassic()),
        new Request("ConsumerGroupDescribe", admin, (test, _) -> test.describeConsumer()),
        new Request("JoinGroup", admin, (test, sender) -> test.join(sender, RANGE)),
        new Request(
            "ConsumerGroupHeartbeat to join",
            List.of("unknown member"),
            (test, sender) -> test.heartbeat(sender.withEpoch(0), RANGE)));
  }

  private static List<Request> classicRequests() {
    List<String> members =
        List.of("first member", "second member", "unknown member", "same instance");
    List<String> all = SENDERS.keySet().stream().sorted().toList();
    List<String> first = List.of("first member");
    return List.of(
        new Request("JoinGroup", members, (test, sender) -> test.join(sender, RANGE)),
        new Request("JoinGroup, other assignor", first, (test, s) -> test.join(s, "other")),
        new Request("JoinGroup, restart", first, (test, s) -> test.join(s.withId(""), RANGE)),
        new Request("SyncGroup", all, GroupCases::syncWithLeader),
        new Request("Heartbeat", all, GroupCases::classicHeartbeat),
        new Request("LeaveGroup", members, GroupCases::leave),
        new Request("LeaveGroup, by instance", first, (test, s) -> test.leave(s.withId(""))));
  }

  private static List<Request> consumerRequests() {
    List<String> members =
        List.of("first member", "second member", "unknown member", "same instance");
    List<String> all = new ArrayList<>(members);
    all.addAll(List.of("previous epoch", "future epoch"));
    List<String> first = List.of("first member");
    return List.of(
        new Request("ConsumerGroupHeartbeat", all, (test, sender) -> test.heartbeat(sender, RANGE)),
        new Request(
            "ConsumerGroupHeartbeat, other assignor",
            first,
            (test, s) -> test.heartbeat(s, "other")),
        new Request(
            "ConsumerGroupHeartbeat to join",
            List.of("first member", "second member", "same instance"),
            (test, sender) -> test.heartbeat(sender.withEpoch(0), RANGE)),
        new Request(
            "ConsumerGroupHeartbeat to leave",
            members,
            (test, s) -> test.heartbeat(s.withEpoch(-1), null)),
        new Request(
            "ConsumerGroupHeartbeat to leave temporarily",
            members,
            (test, s) -> test.heartbeat(s.withEpoch(-2), null)),
        new Request("Heartbeat", first, GroupCases::classicHeartbeat),
        new Request("SyncGroup", first, GroupCases::sync),
        new Request("LeaveGroup", members, GroupCases::leave),
        new Request("LeaveGroup, by instance", first, (test, s) -> test.leave(s.withId(""))));
  }

  private Sender sender(String name) {
    return SENDERS.get(name).apply(this);
  }

  private Outcome run(Consumer<GroupCases> state, Request request, String sender) {
    state.accept(this);
    Outcome response = request.action().apply(this, sender(sender));
    Description after = describe();
    String effect =
        "%s; then %s %s with %d members, %s"
            .formatted(
                response.effect(),
                after.type(),
                after.state(),
                after.memberIds().size(),
                fetchOffset(sender("no member")).effect());
    return new Outcome(response.error(), effect);
  }

  private static void expectSuccess(Outcome outcome) {
    assertThat(outcome.error()).isEqualTo(Errors.NONE.name());
  }

  private void startClassicGroup() {
    first = first.withId("");
    first = joined(first, send(9, joinRequest(first, RANGE)));
    expectSuccess(sync(first));
    expectSuccess(commit(first, 3));
  }

  private void makeClassicEmpty() {
    startClassicGroup();
    expectSuccess(leave(first));
  }

  private void makePreparing() {
    startClassicGroup();
    var issued = (JoinGroupResponseData) send(9, joinRequest(second.withId(""), RANGE)).data();
    second = second.withId(issued.memberId());
    secondResponse = inBackground(() -> send(9, joinRequest(second, RANGE)));
    ComparedCluster.await(this::describe, description -> description.state().equals(PREPARING));
  }

  private void makeCompleting() {
    makePreparing();
    first = joined(first, send(9, joinRequest(first, RANGE)));
    second = joined(second, secondResponse.join());
  }

  private void makeClassicStable() {
    makeCompleting();
    expectSuccess(sync(first));
    expectSuccess(sync(second));
  }

  private static Sender joined(Sender sender, AbstractResponse response) {
    assertThat(errorOf(response)).isEqualTo(Errors.NONE.name());
    var data = (JoinGroupResponseData) response.data();
    return sender.withId(data.memberId()).withEpoch(data.generationId());
  }

  private void startConsumerGroup() {
    first = advance(advance(first.withEpoch(0)));
    expectSuccess(commit(first, 3));
  }

  private void makeConsumerEmpty() {
    startConsumerGroup();
    expectSuccess(heartbeat(first.withEpoch(-1), null));
  }

  /** Adds the second member, and takes up to three of the steps that move a partition to it. */
  private void reconcile(int steps) {
    startConsumerGroup();
    second = advance(second.withEpoch(0));
    for (int step = 0; step < steps; step++) {
      if (step < 2) {
        first = advance(first);
      } else {
        second = advance(advance(second));
        first = advance(first);
      }
    }
  }

  private void makeFirstAway() {
    reconcile(3);
    expectSuccess(heartbeat(first.withEpoch(-2), null));
  }

  /** Sends a heartbeat, and returns the member as it is once it has applied the response. */
  private Sender advance(Sender sender) {
    AbstractResponse response = send(1, heartbeatRequest(sender, RANGE));
    assertThat(errorOf(response)).as("%s", response).isEqualTo(Errors.NONE.name());
    var data = (ConsumerGroupHeartbeatResponseData) response.data();
    return new Sender(sender.id(), sender.instanceId(), data.memberEpoch(), assigned(sender, data));
  }

  private static List<Integer> assigned(Sender sender, ConsumerGroupHeartbeatResponseData data) {
    return data.assignment() == null
        ? sender.owned()
        : data.assignment().topicPartitions().stream()
            .flatMap(topic -> topic.partitions().stream())
            .sorted()
            .toList();
  }

  private ConsumerGroupHeartbeatRequestData heartbeatRequest(Sender sender, String assignor) {
    var request =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId(group)
            .setMemberId(sender.id())
            .setInstanceId(sender.instanceId())
            .setMemberEpoch(sender.epoch())
            .setServerAssignor(assignor);
    if (sender.epoch() == 0) {
      return request
          .setRebalanceTimeoutMs(LONG_TIMEOUT_MS)
          .setSubscribedTopicNames(List.of(TOPIC))
          .setTopicPartitions(List.of());
    }
    var owned = new TopicPartitions().setTopicId(cluster.topicId()).setPartitions(sender.owned());
    return sender.epoch() < 0 ? request : request.setTopicPartitions(List.of(owned));
  }

  private Outcome heartbeat(Sender sender, String assignor) {
    AbstractResponse response = send(1, heartbeatRequest(sender, assignor));
    var data = (ConsumerGroupHeartbeatResponseData) response.data();
    if (data.errorCode() != 0) {
      return outcomeOf(response);
    }
    return new Outcome(
        errorOf(response),
        data.memberEpoch() < 0 ? "epoch " + data.memberEpoch() : "owns " + assigned(sender, data));
  }

  private JoinGroupRequestData joinRequest(Sender sender, String assignor) {
    var request =
        new JoinGroupRequestData()
            .setGroupId(group)
            .setMemberId(sender.id())
            .setGroupInstanceId(sender.instanceId())
            .setSessionTimeoutMs(LONG_TIMEOUT_MS)
            .setRebalanceTimeoutMs(LONG_TIMEOUT_MS)
            .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE);
    ByteBuffer metadata = ConsumerProtocol.serializeSubscription(new Subscription(List.of(TOPIC)));
    request
        .protocols()
        .add(new JoinGroupRequestProtocol().setName(assignor).setMetadata(Utils.toArray(metadata)));
    return request;
  }

  /** A join waits if it has begun a rebalance in a group with another member. */
  private Outcome join(Sender sender, String assignor) {
    Description before = describe();
    var response = inBackground(() -> send(9, joinRequest(sender, assignor)));
    ComparedCluster.await(
        this::describe,
        now ->
            response.isDone()
                || (!now.equals(before)
                    && now.state().equals(PREPARING)
                    && now.memberIds().size() > 1));
    if (!response.isDone()) {
      return WAITS;
    }
    var data = (JoinGroupResponseData) response.join().data();
    if (data.errorCode() != 0) {
      return outcomeOf(response.join());
    }
    return new Outcome(
        Errors.NONE.name(),
        "%s generation, %s, %d members listed%s"
            .formatted(
                data.generationId() == sender.epoch() ? "same" : "new",
                data.leader().equals(data.memberId()) ? "leader" : "follower",
                data.members().size(),
                data.skipAssignment() ? ", skips the assignment" : ""));
  }

  /** The second member's request waits for the leader's, with the same result in either order. */
  private Outcome syncWithLeader(Sender sender) {
    CompletableFuture<Outcome> outcome = inBackground(() -> sync(sender));
    if (sender.equals(second)) {
      sync(first);
    }
    return outcome.join();
  }

  private Outcome sync(Sender sender) {
    var request =
        new SyncGroupRequestData()
            .setGroupId(group)
            .setMemberId(sender.id())
            .setGroupInstanceId(sender.instanceId())
            .setGenerationId(sender.epoch())
            .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE)
            .setProtocolName(RANGE);
    if (sender.id().equals(first.id())) {
      request.setAssignments(List.of(assignment(first, 0), assignment(second, 1)));
    }
    AbstractResponse response = send(5, request);
    return new Outcome(
        errorOf(response), decode(((SyncGroupResponseData) response.data()).assignment()));
  }

  private static SyncGroupRequestAssignment assignment(Sender member, int partition) {
    var assignment = new Assignment(List.of(new TopicPartition(TOPIC, partition)));
    return new SyncGroupRequestAssignment()
        .setMemberId(member.id())
        .setAssignment(Utils.toArray(ConsumerProtocol.serializeAssignment(assignment)));
  }

  private static String decode(byte[] assignment) {
    return assignment.length == 0
        ? ""
        : ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(assignment))
            .partitions()
            .toString();
  }

  private Outcome classicHeartbeat(Sender sender) {
    var request =
        new HeartbeatRequestData()
            .setGroupId(group)
            .setMemberId(sender.id())
            .setGroupInstanceId(sender.instanceId())
            .setGenerationId(sender.epoch());
    return outcomeOf(send(4, request));
  }

  private Outcome leave(Sender sender) {
    var member =
        new MemberIdentity().setMemberId(sender.id()).setGroupInstanceId(sender.instanceId());
    return outcomeOf(
        send(5, new LeaveGroupRequestData().setGroupId(group).setMembers(List.of(member))));
  }

  private Outcome commit(Sender sender) {
    return commit(sender, 7);
  }

  /** Commits an offset in partition 0. */
  private Outcome commit(Sender sender, long offset) {
    var partition = new OffsetCommitRequestPartition().setCommittedOffset(offset);
    var topic = new OffsetCommitRequestTopic().setName(TOPIC).setPartitions(List.of(partition));
    var request =
        new OffsetCommitRequestData()
            .setGroupId(group)
            .setMemberId(sender.id())
            .setGroupInstanceId(sender.instanceId())
            .setGenerationIdOrMemberEpoch(sender.epoch())
            .setTopics(List.of(topic));
    return outcomeOf(send(9, request));
  }

  /** Returns a commit in partition 0, for the group that is named like the transactional id. */
  static TxnOffsetCommitRequestData transactionalCommit(String id, long producerId, short epoch) {
    var partition = new TxnOffsetCommitRequestPartition().setCommittedOffset(7);
    var topic = new TxnOffsetCommitRequestTopic().setName(TOPIC).setPartitions(List.of(partition));
    return new TxnOffsetCommitRequestData()
        .setTransactionalId(id)
        .setGroupId(id)
        .setProducerId(producerId)
        .setProducerEpoch(epoch)
        .setTopics(List.of(topic));
  }

  private Outcome commitInTransaction(Sender sender) {
    var init =
        new InitProducerIdRequestData()
            .setTransactionalId(group)
            .setTransactionTimeoutMs(LONG_TIMEOUT_MS);
    var producer = (InitProducerIdResponseData) cluster.sendToTransaction(group, 4, init).data();
    var request =
        transactionalCommit(group, producer.producerId(), producer.producerEpoch())
            .setMemberId(sender.id())
            .setGroupInstanceId(sender.instanceId())
            .setGenerationIdOrMemberEpoch(sender.epoch());
    return outcomeOf(send(5, request));
  }

  private Outcome fetchOffset(Sender sender) {
    var topic = new OffsetFetchRequestTopics().setName(TOPIC).setPartitionIndexes(List.of(0));
    var requested =
        new OffsetFetchRequestGroup()
            .setGroupId(group)
            .setMemberId(sender.id().isEmpty() ? null : sender.id())
            .setMemberEpoch(sender.epoch())
            .setTopics(List.of(topic));
    var request = new OffsetFetchRequestData().setGroups(List.of(requested)).setRequireStable(true);
    AbstractResponse response = send(9, request);
    String offsets =
        ((OffsetFetchResponseData) response.data())
            .groups().getFirst().topics().stream()
                .flatMap(result -> result.partitions().stream())
                .map(partition ->
                    partition.errorCode() == 0
                        ? "offset " + partition.committedOffset()
                        : Errors.forCode(partition.errorCode()).name())
                .collect(Collectors.joining());
    return new Outcome(errorOf(response), offsets);
  }

  private Outcome deleteOffset() {
    var request = new OffsetDeleteRequestData().setGroupId(group);
    request
        .topics()
        .add(
            new OffsetDeleteRequestTopic()
                .setName(TOPIC)
                .setPartitions(List.of(new OffsetDeleteRequestPartition())));
    return outcomeOf(send(0, request));
  }

  private Outcome delete() {
    return outcomeOf(send(2, new DeleteGroupsRequestData().setGroupsNames(List.of(group))));
  }

  private Outcome describeClassic() {
    AbstractResponse response = send(6, new DescribeGroupsRequestData().setGroups(List.of(group)));
    var described = ((DescribeGroupsResponseData) response.data()).groups().getFirst();
    List<String> assignments =
        described.members().stream().map(m -> decode(m.memberAssignment())).sorted().toList();
    return new Outcome(
        errorOf(response),
        String.join(" ", described.groupState(), described.protocolType(), described.protocolData())
            + assignments);
  }

  private Outcome describeConsumer() {
    AbstractResponse response =
        send(1, new ConsumerGroupDescribeRequestData().setGroupIds(List.of(group)));
    var described = ((ConsumerGroupDescribeResponseData) response.data()).groups().getFirst();
    List<String> members =
        described.members().stream()
            .map(member ->
                "%s%s owns %s of %s"
                    .formatted(
                        member.memberId(),
                        member.memberEpoch() < 0 ? " is away and" : "",
                        partitionsOf(member.assignment()),
                        partitionsOf(member.targetAssignment())))
            .sorted()
            .toList();
    return new Outcome(
        errorOf(response), described.groupState() + " " + described.assignorName() + " " + members);
  }

  private static List<Integer> partitionsOf(
      ConsumerGroupDescribeResponseData.Assignment assignment) {
    return assignment.topicPartitions().stream()
        .flatMap(topic -> topic.partitions().stream())
        .sorted()
        .toList();
  }

  /** Takes the type from ListGroups, and the rest from one description, which is consistent. */
  private Description describe() {
    String type =
        ((ListGroupsResponseData) send(5, new ListGroupsRequestData()).data())
            .groups().stream()
                .filter(listed -> listed.groupId().equals(group))
                .map(ListGroupsResponseData.ListedGroup::groupType)
                .findFirst()
                .orElse("unlisted");
    if (type.equals("consumer")) {
      var request = new ConsumerGroupDescribeRequestData().setGroupIds(List.of(group));
      var described =
          ((ConsumerGroupDescribeResponseData) send(1, request).data()).groups().getFirst();
      List<String> ids = described.members().stream().map(m -> m.memberId()).sorted().toList();
      return new Description(type, described.groupState(), ids);
    }
    var request = new DescribeGroupsRequestData().setGroups(List.of(group));
    var described = ((DescribeGroupsResponseData) send(6, request).data()).groups().getFirst();
    List<String> ids = described.members().stream().map(m -> m.memberId()).sorted().toList();
    return new Description(type, described.groupState(), ids);
  }

  private AbstractResponse send(int version, ApiMessage request) {
    return cluster.sendToGroup(group, version, request);
  }

  private static Outcome outcomeOf(AbstractResponse response) {
    return new Outcome(errorOf(response), "");
  }

  private static <T> CompletableFuture<T> inBackground(Supplier<T> request) {
    return CompletableFuture.supplyAsync(request, Thread::startVirtualThread);
  }
}
