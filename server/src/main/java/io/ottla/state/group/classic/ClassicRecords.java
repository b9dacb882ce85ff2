package io.ottla.state.group.classic;

import io.ottla.state.group.classic.ClassicDescription.Phase;
import io.ottla.state.group.classic.ClassicRequest.Assignment;
import io.ottla.state.group.classic.ClassicRequest.JoiningClient;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.ExistingTopics.TopicLayout;
import io.ottla.state.group.decision.GroupDraft;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupHeader.GroupTopic;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupSize;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicLists;
import io.ottla.state.group.model.TopicPartition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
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
 * Converts between a {@link ClassicGroup} and the records from which a new coordinator restores it.
 * Protocol-specific state is stored as JSON in the records' {@code metadata} fields. Stateless.
 *
 * <pre>{@code
 * group:   {"protocol_type":"consumer","protocol_name":"range","leader":"app-1-<uuid>",
 *           "complete":true}
 * member:  {"client_id":"app-1","host":"/127.0.0.1","instance_id":"a",
 *           "rebalance_timeout_ms":300000,"assignment":"<base64>",
 *           "protocols":[{"name":"range","size":<bytes>,"rest":"<base64>"[,"order":"<base64>"]}]}
 * }</pre>
 *
 * <p>The fields of a protocol are those of {@link ProtocolMetadata}, whose topics are the member's.
 * All of a member's protocols are stored, not just the selected one. Otherwise, after a coordinator
 * change, a new member that supports only one of the others could not join.
 *
 * <p>The group record holds the latest generation issued. The member records are from the last
 * generation for which the leader sent an assignment. {@code complete} is true if these generations
 * are the same and no member has left since. If it is false, the members must rejoin. The group
 * record is written last, because a generation's records may need several Raft entries.
 */
final class ClassicRecords {
  private static final JsonMapper JSON = new JsonMapper();
  private static final int JSON_ESCAPE_CHARS = 6;

  private ClassicRecords() {}

  /** Returns the heap usage of a string in the group's metadata if JSON escapes all of it. */
  static long maxHeapBytes(String text) {
    return (long) JSON_ESCAPE_CHARS * Character.BYTES * text.length();
  }

  /** Adds the records that bring the draft up to date with the in-memory group. */
  static void write(GroupDraft draft, ClassicGroup group, ExistingTopics topics, long nowMs) {
    Group stored = draft.group();
    List<GroupRecord> records = new ArrayList<>();
    for (String id : stored.members().keySet()) {
      if (group.member(id).isEmpty()) {
        records.add(new GroupRecord.MemberRemoved(stored.name(), id));
      }
    }
    if (group.phase() == Phase.STABLE) {
      for (ClassicMember member : group.members()) {
        Member updated = toStoredMember(stored, group, member, topics, nowMs);
        if (!stored.member(member.id()).equals(Optional.of(updated))) {
          records.add(new GroupRecord.MemberSet(stored.name(), updated));
        }
      }
    }
    GroupHeader header = toHeader(draft, group, topics, nowMs);
    if (!Optional.of(header).equals(stored.header())) {
      records.add(new GroupRecord.GroupSet(stored.name(), header));
    }
    draft.addAll(records);
  }

  private static GroupHeader toHeader(
      GroupDraft draft, ClassicGroup group, ExistingTopics topics, long nowMs) {
    Group stored = draft.group();
    GroupHeader previous =
        stored.header().orElseGet(() -> GroupHeader.initial(nowMs, draft.owner()));
    long emptySinceMs = previous.emptySinceMs() == 0 ? nowMs : previous.emptySinceMs();
    ObjectNode metadata = JSON.createObjectNode();
    metadata
        .put("protocol_type", group.protocolType())
        .put("protocol_name", group.protocolName())
        .put("leader", group.leaderId())
        .put("complete", group.phase() == Phase.STABLE);
    return new GroupHeader(
        GroupHeader.CLASSIC,
        group.generation(),
        previous.createdAtMs(),
        group.members().isEmpty() ? emptySinceMs : 0,
        group.phase() == Phase.STABLE
            ? updatedTopics(stored, previous, group, topics, nowMs)
            : previous.topics(),
        metadata.toString(),
        previous.owner());
  }

  /**
   * Returns the group's topics, with deleted topics removed and the subscribed topics added or
   * refreshed.
   */
  private static SortedMap<UUID, GroupTopic> updatedTopics(
      Group stored, GroupHeader previous, ClassicGroup group, ExistingTopics topics, long nowMs) {
    SortedMap<UUID, GroupTopic> groupTopics = new TreeMap<>(previous.topics());
    groupTopics.keySet().removeIf(id -> topics.isAuthoritative() && topics.findById(id).isEmpty());
    TopicLists subscribed = new TopicLists();
    group.members().forEach(member -> subscribed.share(member.topics(group.protocolName())));
    subscribed.distinct().stream()
        .flatMap(List::stream)
        .distinct()
        .map(topics::findByName)
        .flatMap(Optional::stream)
        .forEach(layout ->
            groupTopics.merge(
                layout.id(), toGroupTopic(stored, layout, nowMs), ClassicRecords::mergeTopic));
    return groupTopics;
  }

  /**
   * Creates the entry for a topic that is new to the group. If a stored member already subscribed
   * to its name, the topic was created after the subscription, so its initial partition count is 0.
   */
  private static GroupTopic toGroupTopic(Group stored, TopicLayout layout, long nowMs) {
    boolean alreadySubscribed =
        stored.members().values().stream()
            .anyMatch(member -> member.subscription().includes(layout.name()));
    return new GroupTopic(
        layout.id(),
        layout.name(),
        layout.partitions(),
        alreadySubscribed ? 0 : layout.partitions(),
        nowMs);
  }

  private static GroupTopic mergeTopic(GroupTopic previous, GroupTopic current) {
    return new GroupTopic(
        previous.id(),
        current.name(),
        current.partitions(),
        previous.initialPartitionCount(),
        previous.subscribedAtMs());
  }

  private static Member toStoredMember(
      Group stored, ClassicGroup group, ClassicMember member, ExistingTopics topics, long nowMs) {
    ObjectNode metadata = JSON.createObjectNode();
    metadata.put("client_id", member.client().clientId()).put("host", member.client().host());
    member.instanceId().ifPresent(instanceId -> metadata.put("instance_id", instanceId));
    metadata
        .put("rebalance_timeout_ms", member.client().rebalanceTimeoutMs())
        .put("assignment", encodeBase64(member.assignment().bytes()));
    ArrayNode protocols = metadata.putArray("protocols");
    for (Protocol protocol : member.protocols()) {
      ProtocolMetadata bytes = protocol.metadata();
      ObjectNode entry = protocols.addObject().put("name", protocol.name());
      entry.put("size", bytes.sizeBytes()).put("rest", encodeBase64(bytes.rest()));
      bytes.order().ifPresent(order -> entry.put("order", encodeBase64(order)));
    }
    SortedMap<TopicPartition, Ownership> owned = new TreeMap<>();
    for (NamedTopicPartition partition : member.assignment().partitions()) {
      topics
          .findByName(partition.topic())
          .filter(layout -> partition.partition() >= 0)
          .filter(layout -> partition.partition() < layout.partitions())
          .ifPresent(layout ->
              owned.put(
                  new TopicPartition(layout.id(), partition.partition()),
                  new Ownership(layout.name(), group.generation(), false)));
    }
    Member complete =
        new Member(
            member.id(),
            GroupHeader.CLASSIC,
            new Subscription(
                member.topics(group.protocolName()),
                StartFrom.LATEST,
                member.client().sessionTimeoutMs(),
                false),
            true,
            stored.member(member.id()).map(Member::sinceMs).orElse(nowMs),
            owned,
            metadata.toString());
    // The member gets its assignment from the bytes, so it can do without the decoded partitions.
    return GroupSize.fitsRecordLimit(new GroupRecord.MemberSet(stored.name(), complete))
        ? complete
        : complete.withOwned(new TreeMap<>());
  }

  /**
   * Rebuilds the in-memory group from its stored state. All session timeouts start at {@code
   * nowMs}.
   */
  static ClassicGroup read(Group stored, LongSupplier ticketIds, long nowMs) {
    ClassicGroup group = new ClassicGroup(stored.name(), stored.generation(), ticketIds);
    if (!isClassic(stored)) {
      return group;
    }
    GroupHeader header = stored.header().orElseThrow();
    JsonNode metadata = parseMetadata(header.metadata());
    List<ClassicMember> members = new ArrayList<>();
    stored.members().values().forEach(member -> members.add(toClassicMember(member, nowMs)));
    group.restore(
        metadata.path("protocol_type").stringValue(""),
        metadata.path("protocol_name").stringValue(""),
        metadata.path("leader").stringValue(""),
        members,
        metadata.path("complete").booleanValue(false),
        nowMs);
    return group;
  }

  /** Returns whether the group uses the classic protocol. */
  static boolean isClassic(Group group) {
    return group
        .header()
        .filter(header -> header.protocol().equals(GroupHeader.CLASSIC))
        .isPresent();
  }

  private static ClassicMember toClassicMember(Member stored, long nowMs) {
    JsonNode metadata = parseMetadata(stored.metadata());
    Subscription subscription = stored.subscription();
    JoiningClient client =
        new JoiningClient(
            metadata.path("client_id").stringValue(""),
            metadata.path("host").stringValue(""),
            subscription.sessionTimeoutMs(),
            metadata.path("rebalance_timeout_ms").longValue(subscription.sessionTimeoutMs()));
    List<Protocol> protocols = new ArrayList<>();
    for (JsonNode protocol : metadata.path("protocols")) {
      String name = protocol.path("name").stringValue("");
      var bytes =
          new ProtocolMetadata(
              subscription.topics(),
              decodeBase64(protocol, "rest"),
              protocol.optional("order").map(_ -> decodeBase64(protocol, "order")),
              protocol.path("size").intValue(0));
      protocols.add(new Protocol(name, bytes));
    }
    Optional<String> instanceId =
        Optional.ofNullable(metadata.path("instance_id").stringValue(null));
    ClassicMember member = new ClassicMember(stored.id(), instanceId, client, protocols, nowMs);
    List<NamedTopicPartition> partitions = new ArrayList<>();
    stored
        .owned()
        .forEach((partition, ownership) ->
            partitions.add(new NamedTopicPartition(ownership.topic(), partition.partition())));
    member.assign(new Assignment(decodeBase64(metadata, "assignment"), partitions));
    return member;
  }

  private static JsonNode parseMetadata(String metadata) {
    try {
      return JSON.readTree(metadata.isEmpty() ? "{}" : metadata);
    } catch (JacksonException e) {
      throw new IllegalStateException("invalid classic group metadata: " + metadata, e);
    }
  }

  private static String encodeBase64(ByteBuffer bytes) {
    byte[] copy = new byte[bytes.remaining()];
    bytes.duplicate().get(copy);
    return Base64.getEncoder().encodeToString(copy);
  }

  private static ByteBuffer decodeBase64(JsonNode metadata, String field) {
    return ByteBuffer.wrap(Base64.getDecoder().decode(metadata.path(field).stringValue("")));
  }
}
