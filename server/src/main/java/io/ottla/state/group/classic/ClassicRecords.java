package io.ottla.state.group.classic;

import io.ottla.state.group.classic.ClassicDescription.Phase;
import io.ottla.state.group.classic.ClassicRequest.Assignment;
import io.ottla.state.group.classic.ClassicRequest.CommittedPartition;
import io.ottla.state.group.classic.ClassicRequest.JoiningClient;
import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.decision.Draft;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.ExistingTopics.TopicLayout;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupHeader.GroupTopic;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongSupplier;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A classic group as records: what a new coordinator needs to go on. The fields {@code metadata} of
 * the records hold what only this protocol has.
 *
 * <pre>{@code
 * of the group:  {"protocol_type":"consumer","protocol_name":"range","leader":"app-1-<uuid>",
 *                 "complete":true}
 * of a member:   {"client_id":"app-1","host":"/127.0.0.1","instance_id":"a",
 *                 "rebalance_timeout_ms":300000,"assignment":"<base64>",
 *                 "protocols":[{"name":"range","metadata":"<base64>"}]}
 * }</pre>
 *
 * All protocols of a member are recorded. Otherwise a member that supports another one of them
 * could not join after a change of the coordinator.
 *
 * <p>The group's record has the newest generation that was given out. The members' records are
 * those of the last generation in which the leader has shared out the partitions. The generation is
 * complete if this is the group's, and still has all its members. Else they have to join again.
 * Stateless.
 */
final class ClassicRecords {
  private static final JsonMapper JSON = new JsonMapper();

  private ClassicRecords() {}

  /** Adds to the draft what its group lacks of the group in memory. */
  static void write(Draft draft, ClassicGroup state, ExistingTopics topics, long nowMs) {
    Group recorded = draft.group();
    List<GroupRecord> records = new ArrayList<>();
    for (String id : recorded.members().keySet()) {
      if (state.member(id).isEmpty()) {
        records.add(new GroupRecord.MemberRemoved(recorded.name(), id));
      }
    }
    GroupHeader header = header(recorded, state, topics, nowMs);
    if (!Optional.of(header).equals(recorded.header())) {
      records.add(new GroupRecord.GroupSet(recorded.name(), header));
    }
    if (state.phase() == Phase.STABLE) {
      for (ClassicMember member : state.members()) {
        Member next = member(recorded, state, member, topics, nowMs);
        if (!recorded.member(member.id()).equals(Optional.of(next))) {
          records.add(new GroupRecord.MemberSet(recorded.name(), next));
        }
      }
    }
    draft.addAll(records);
  }

  private static GroupHeader header(
      Group recorded, ClassicGroup state, ExistingTopics topics, long nowMs) {
    GroupHeader before = recorded.header().orElseGet(() -> GroupHeader.created(nowMs));
    long emptySinceMs = before.emptySinceMs() == 0 ? nowMs : before.emptySinceMs();
    ObjectNode metadata = JSON.createObjectNode();
    metadata
        .put("protocol_type", state.protocolType())
        .put("protocol_name", state.protocolName())
        .put("leader", state.leader())
        .put("complete", state.phase() == Phase.STABLE);
    return new GroupHeader(
        GroupHeader.CLASSIC,
        state.generation(),
        before.createdAtMs(),
        state.members().isEmpty() ? emptySinceMs : 0,
        state.phase() == Phase.STABLE ? topics(recorded, before, state, topics) : before.topics(),
        metadata.toString(),
        before.other());
  }

  /** Returns the group's topics as they are now, with those that its members read. */
  private static SortedMap<UUID, GroupTopic> topics(
      Group recorded, GroupHeader before, ClassicGroup state, ExistingTopics topics) {
    SortedMap<UUID, GroupTopic> known = new TreeMap<>(before.topics());
    known.keySet().removeIf(id -> topics.certain() && topics.withId(id).isEmpty());
    state.members().stream()
        .flatMap(member -> member.topics(state.protocolName()).stream())
        .distinct()
        .map(topics::named)
        .flatMap(Optional::stream)
        .forEach(
            layout -> known.merge(layout.id(), first(recorded, layout), ClassicRecords::grown));
    return known;
  }

  /** Returns a topic that the group meets now. It is newer than the group if it was awaited. */
  private static GroupTopic first(Group recorded, TopicLayout layout) {
    boolean wasAwaited =
        recorded.members().values().stream()
            .anyMatch(member -> member.subscription().topics().contains(layout.name()));
    return new GroupTopic(
        layout.id(), layout.name(), layout.partitions(), wasAwaited ? 0 : layout.partitions());
  }

  private static GroupTopic grown(GroupTopic old, GroupTopic now) {
    return new GroupTopic(old.id(), now.name(), now.partitions(), old.firstPartitions());
  }

  private static Member member(
      Group recorded, ClassicGroup state, ClassicMember member, ExistingTopics topics, long nowMs) {
    ObjectNode metadata = JSON.createObjectNode();
    metadata.put("client_id", member.client().clientId()).put("host", member.client().host());
    member.instanceId().ifPresent(instance -> metadata.put("instance_id", instance));
    metadata
        .put("rebalance_timeout_ms", member.client().rebalanceTimeoutMs())
        .put("assignment", base64(member.assignment().bytes()));
    ArrayNode protocols = metadata.putArray("protocols");
    for (Protocol one : member.protocols()) {
      protocols.addObject().put("name", one.name()).put("metadata", base64(one.metadata()));
    }
    SortedMap<TopicPartition, Ownership> owned = new TreeMap<>();
    for (CommittedPartition partition : member.assignment().partitions()) {
      topics
          .named(partition.topic())
          .filter(layout -> partition.partition() >= 0)
          .filter(layout -> partition.partition() < layout.partitions())
          .ifPresent(
              layout ->
                  owned.put(
                      new TopicPartition(layout.id(), partition.partition()),
                      new Ownership(layout.name(), state.generation(), false)));
    }
    return new Member(
        member.id(),
        GroupHeader.CLASSIC,
        new Subscription(
            member.topics(state.protocolName()),
            StartFrom.LATEST,
            member.client().sessionTimeoutMs(),
            false),
        true,
        recorded.member(member.id()).map(Member::sinceMs).orElse(nowMs),
        owned,
        metadata.toString(),
        Map.of());
  }

  /** Returns the group in memory that its records describe. All sessions begin now. */
  static ClassicGroup read(Group recorded, LongSupplier tickets, long nowMs) {
    ClassicGroup state = new ClassicGroup(recorded.name(), recorded.generation(), tickets);
    if (!isClassic(recorded)) {
      return state;
    }
    GroupHeader header = recorded.header().orElseThrow();
    JsonNode of = parsed(header.metadata());
    List<ClassicMember> members = new ArrayList<>();
    recorded.members().values().forEach(member -> members.add(member(member, nowMs)));
    state.resume(
        of.path("protocol_type").stringValue(""),
        of.path("protocol_name").stringValue(""),
        of.path("leader").stringValue(""),
        members,
        of.path("complete").booleanValue(false),
        nowMs);
    return state;
  }

  /** Returns whether the group follows the classic protocol. */
  static boolean isClassic(Group group) {
    return group
        .header()
        .filter(header -> header.protocol().equals(GroupHeader.CLASSIC))
        .isPresent();
  }

  private static ClassicMember member(Member recorded, long nowMs) {
    JsonNode metadata = parsed(recorded.metadata());
    Subscription subscription = recorded.subscription();
    JoiningClient client =
        new JoiningClient(
            metadata.path("client_id").stringValue(""),
            metadata.path("host").stringValue(""),
            subscription.sessionTimeoutMs(),
            metadata.path("rebalance_timeout_ms").longValue(subscription.sessionTimeoutMs()));
    List<Protocol> protocols = new ArrayList<>();
    for (JsonNode one : metadata.path("protocols")) {
      String name = one.path("name").stringValue("");
      protocols.add(new Protocol(name, bytes(one, "metadata"), subscription.topics()));
    }
    Optional<String> instance = Optional.ofNullable(metadata.path("instance_id").stringValue(null));
    ClassicMember member = new ClassicMember(recorded.id(), instance, client, protocols, nowMs);
    List<CommittedPartition> partitions = new ArrayList<>();
    recorded
        .owned()
        .forEach(
            (p, owned) -> partitions.add(new CommittedPartition(owned.topic(), p.partition())));
    member.assign(new Assignment(bytes(metadata, "assignment"), partitions));
    return member;
  }

  private static JsonNode parsed(String metadata) {
    try {
      return JSON.readTree(metadata.isEmpty() ? "{}" : metadata);
    } catch (JacksonException e) {
      throw new IllegalStateException("not a classic group's metadata: " + metadata, e);
    }
  }

  private static String base64(ByteBuffer bytes) {
    byte[] copy = new byte[bytes.remaining()];
    bytes.duplicate().get(copy);
    return Base64.getEncoder().encodeToString(copy);
  }

  private static ByteBuffer bytes(JsonNode metadata, String field) {
    return ByteBuffer.wrap(Base64.getDecoder().decode(metadata.path(field).stringValue("")));
  }
}
