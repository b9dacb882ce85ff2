package io.ottla.state.group.model;

import io.ottla.platform.json.JsonValues;
import io.ottla.security.authorization.Owner;
import io.ottla.state.group.model.GroupHeader.GroupTopic;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.Member.Subscription;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Serializes group records. The key and the value are each a JSON object in UTF-8. Key fields are
 * always written in the order shown, so that equal keys have equal bytes. Each key below is
 * followed by its value.
 *
 * <pre>{@code
 * {"type":"group","group":"g1"}
 *   {"version":1,"protocol":"ottla","generation":3,"created_guarded_ms":<ms>,
 *    ["empty_guarded_ms":<ms>,]
 *    "topics":[{"topic":"liked","topic_id":"<uuid>","partitions":3,"first_partitions":3,
 *               "since_guarded_ms":<ms>}],
 *    "owner":"token:app","metadata":""}
 * {"type":"member","group":"g1","member_id":"7"}
 *   {"version":1,"protocol":"ottla","topics":["liked"],"from":"earliest"|"latest"|<ms>,
 *    "session_timeout_ms":45000,"auto_commit":true,"active":true,"since_guarded_ms":<ms>,
 *    "assignment":[{"topic":"liked","topic_id":"<uuid>","partition":0,"epoch":3,
 *                   "revoking":false}],"metadata":""}
 * {"type":"offset","group":"g1","topic":"liked","topic_id":"<uuid>","partition":0}
 *   {"version":1,"offset":18,"leader_epoch":-1,"metadata":"","committed_guarded_ms":<ms>
 *    [,"rewound_guarded_ms":<ms>][,"unfit":true]}
 * }</pre>
 *
 * <p>A sequence of records that is applied together has each long list of topics only once. Its
 * first member record also has {@code "topics_id":0}, and later ones have only that field. Such
 * records need a {@link Writer} and a {@link Reader}. Compaction may remove the first record, but
 * state is restored from checkpoints and journals, and never from the compacted topic.
 *
 * <p>The fields {@code *_guarded_ms} are readings of the guarded clock, from which ages are
 * computed, and not Unix times. The time of a change is the timestamp of its record.
 *
 * <p>A record of another type or a higher version is rejected. One without a value is a tombstone.
 */
public final class GroupRecordJson {
  private static final int VERSION = 1;
  private static final JsonMapper JSON = new JsonMapper();
  private static final int MIN_SHARED_LIST_CHARS = 256;

  private GroupRecordJson() {}

  /** Serializes the record's key. */
  public static ByteBuffer key(GroupRecord record) {
    return switch (record) {
      case GroupRecord.GroupSet set -> groupKey(set.group());
      case GroupRecord.GroupRemoved removed -> groupKey(removed.group());
      case GroupRecord.MemberSet set -> memberKey(set.group(), set.member().id());
      case GroupRecord.MemberRemoved removed -> memberKey(removed.group(), removed.memberId());
      case GroupRecord.OffsetSet set ->
          offsetKey(set.group(), set.offset().topic(), set.partition());
      case GroupRecord.OffsetRemoved removed ->
          offsetKey(removed.group(), removed.topic(), removed.partition());
    };
  }

  /** Serializes the value of a single record, or returns empty for a tombstone. */
  public static Optional<ByteBuffer> value(GroupRecord record) {
    return new Writer().value(record);
  }

  /** Decodes a single record; see {@link Reader#decode}. */
  public static GroupRecord decode(ByteBuffer key, @Nullable ByteBuffer value)
      throws GroupRecordException {
    return new Reader().decode(key, value);
  }

  /** Serializes records that one {@link Reader} will decode in the same order. Not thread-safe. */
  public static final class Writer {
    private final Map<List<String>, Integer> topicListIds = TopicLists.newMap();

    /** Serializes the next record's value, or returns empty for a tombstone. */
    public Optional<ByteBuffer> value(GroupRecord record) {
      return switch (record) {
        case GroupRecord.GroupSet set -> Optional.of(serialize(groupValue(set.header())));
        case GroupRecord.MemberSet set -> Optional.of(serialize(memberValue(set.member(), this)));
        case GroupRecord.OffsetSet set -> Optional.of(serialize(offsetValue(set.offset())));
        case GroupRecord.GroupRemoved _, GroupRecord.MemberRemoved _, GroupRecord.OffsetRemoved _ ->
            Optional.empty();
      };
    }

    private void putTopics(ObjectNode member, List<String> topics) {
      if (!topicListIds.containsKey(topics)) {
        topics.forEach(member.putArray("topics")::add);
        if (topics.stream().mapToLong(String::length).sum() < MIN_SHARED_LIST_CHARS) {
          return;
        }
        topicListIds.put(topics, topicListIds.size());
      }
      member.put("topics_id", topicListIds.get(topics));
    }
  }

  /** Decodes the records of any number of {@link Writer}s, one after another. Not thread-safe. */
  public static final class Reader {
    private final Map<Integer, List<String>> topicLists = new HashMap<>();

    /**
     * Decodes the next record without changing the positions of the buffers.
     *
     * @param value null for a tombstone
     * @throws GroupRecordException if the record is malformed or has an unsupported version
     */
    public GroupRecord decode(ByteBuffer key, @Nullable ByteBuffer value)
        throws GroupRecordException {
      try {
        return decodeParsed(parse(key), value, this);
      } catch (JacksonException | IllegalArgumentException e) {
        throw new GroupRecordException("malformed group record: " + e.getMessage(), e);
      }
    }

    private List<String> parseTopics(JsonNode member) {
      Optional<Integer> id = member.optional("topics_id").map(JsonNode::intValue);
      Optional<List<String>> earlier = id.map(topicLists::get);
      if (earlier.isPresent() && !member.has("topics")) {
        return earlier.get();
      }
      List<String> topics =
          TopicLists.sorted(
              member
                  .required("topics")
                  .valueStream()
                  .map(GroupRecordJson::internedString)
                  .toList());
      id.ifPresent(number -> topicLists.put(number, topics));
      return topics;
    }
  }

  private static GroupRecord decodeParsed(JsonNode key, @Nullable ByteBuffer value, Reader reader)
      throws GroupRecordException {
    String type = key.required("type").stringValue();
    String group = key.required("group").stringValue();
    JsonNode node = value == null ? null : parse(value);
    if (node != null && node.required("version").intValue() > VERSION) {
      throw new GroupRecordException(
          "group record was written by a newer version: type=%s group=%s version=%d"
              .formatted(type, group, node.required("version").intValue()));
    }
    return switch (type) {
      case "group" ->
          node == null
              ? new GroupRecord.GroupRemoved(group)
              : new GroupRecord.GroupSet(group, parseHeader(node));
      case "member" -> {
        String memberId = key.required("member_id").stringValue();
        yield node == null
            ? new GroupRecord.MemberRemoved(group, memberId)
            : new GroupRecord.MemberSet(group, parseMember(memberId, node, reader));
      }
      case "offset" -> {
        String topic = internedString(key.required("topic"));
        TopicPartition partition = parsePartition(key);
        yield node == null
            ? new GroupRecord.OffsetRemoved(group, partition, topic)
            : new GroupRecord.OffsetSet(group, partition, parseOffset(topic, node));
      }
      default -> throw new IllegalArgumentException("type=" + type);
    };
  }

  private static ByteBuffer groupKey(String group) {
    return serialize(JSON.createObjectNode().put("type", "group").put("group", group));
  }

  private static ByteBuffer memberKey(String group, String memberId) {
    ObjectNode key = JSON.createObjectNode().put("type", "member").put("group", group);
    return serialize(key.put("member_id", memberId));
  }

  private static ByteBuffer offsetKey(String group, String topic, TopicPartition partition) {
    ObjectNode key = JSON.createObjectNode().put("type", "offset").put("group", group);
    return serialize(
        key.put("topic", topic)
            .put("topic_id", partition.topicId().toString())
            .put("partition", partition.partition()));
  }

  private static ObjectNode groupValue(GroupHeader header) {
    ObjectNode node = JSON.createObjectNode().put("version", VERSION);
    node.put("protocol", header.protocol())
        .put("generation", header.generation())
        .put("created_guarded_ms", header.createdAtMs());
    if (header.emptySinceMs() != 0) {
      node.put("empty_guarded_ms", header.emptySinceMs());
    }
    ArrayNode topics = node.putArray("topics");
    for (GroupTopic topic : header.topics().values()) {
      ObjectNode entry =
          topics
              .addObject()
              .put("topic", topic.name())
              .put("topic_id", topic.id().toString())
              .put("partitions", topic.partitions())
              .put("first_partitions", topic.initialPartitionCount())
              .put("since_guarded_ms", topic.subscribedAtMs());
      if (topic.unsubscribedSinceMs() != 0) {
        entry.put("unsubscribed_since", topic.unsubscribedSinceMs());
      }
    }
    node.put("owner", header.owner().id());
    return node.put("metadata", header.metadata());
  }

  private static GroupHeader parseHeader(JsonNode node) {
    SortedMap<UUID, GroupTopic> topics = new TreeMap<>();
    for (JsonNode entry : node.required("topics")) {
      UUID id = UUID.fromString(entry.required("topic_id").stringValue());
      int partitions = entry.required("partitions").intValue();
      int initialPartitionCount = entry.required("first_partitions").intValue();
      topics.put(
          id,
          new GroupTopic(
              id,
              internedString(entry.required("topic")),
              partitions,
              initialPartitionCount,
              entry.path("since_guarded_ms").longValue(0),
              entry.path("unsubscribed_since").longValue(0)));
    }
    return new GroupHeader(
        internedString(node.required("protocol")),
        node.required("generation").intValue(),
        node.required("created_guarded_ms").longValue(),
        node.path("empty_guarded_ms").longValue(0),
        topics,
        node.required("metadata").stringValue(),
        new Owner(node.required("owner").stringValue()));
  }

  private static ObjectNode memberValue(Member member, Writer writer) {
    Subscription subscription = member.subscription();
    ObjectNode node = JSON.createObjectNode().put("version", VERSION);
    node.put("protocol", member.protocol());
    writer.putTopics(node, subscription.topics());
    switch (subscription.from()) {
      case StartFrom.Earliest _ -> node.put("from", "earliest");
      case StartFrom.Latest _ -> node.put("from", "latest");
      case StartFrom.At at -> node.put("from", at.timestampMs());
    }
    node.put("session_timeout_ms", subscription.sessionTimeoutMs())
        .put("auto_commit", subscription.autoCommit())
        .put("active", member.active())
        .put("since_guarded_ms", member.sinceMs());
    subscription.filter().ifPresent(filter -> node.put("filter", filter));
    ArrayNode assignment = node.putArray("assignment");
    member
        .owned()
        .forEach((partition, ownership) ->
            assignment
                .addObject()
                .put("topic", ownership.topic())
                .put("topic_id", partition.topicId().toString())
                .put("partition", partition.partition())
                .put("epoch", ownership.epoch())
                .put("revoking", ownership.revoking()));
    return node.put("metadata", member.metadata());
  }

  private static Member parseMember(String id, JsonNode node, Reader reader) {
    SortedMap<TopicPartition, Ownership> owned = new TreeMap<>();
    for (JsonNode entry : node.required("assignment")) {
      owned.put(
          parsePartition(entry),
          new Ownership(
              internedString(entry.required("topic")),
              entry.required("epoch").intValue(),
              entry.required("revoking").booleanValue()));
    }
    Subscription subscription =
        new Subscription(
            reader.parseTopics(node),
            parseStartFrom(node.required("from")),
            node.required("session_timeout_ms").longValue(),
            node.required("auto_commit").booleanValue(),
            node.optional("filter").map(GroupRecordJson::internedString));
    return new Member(
        id,
        internedString(node.required("protocol")),
        subscription,
        node.required("active").booleanValue(),
        node.required("since_guarded_ms").longValue(),
        owned,
        node.required("metadata").stringValue());
  }

  /** Interns a string that occurs in many records, to save memory. */
  private static String internedString(JsonNode node) {
    return node.stringValue().intern();
  }

  private static StartFrom parseStartFrom(JsonNode node) {
    if (node.isIntegralNumber()) {
      return new StartFrom.At(node.longValue());
    }
    return switch (node.stringValue()) {
      case "earliest" -> StartFrom.EARLIEST;
      case "latest" -> StartFrom.LATEST;
      default -> throw new IllegalArgumentException("from=" + node);
    };
  }

  private static ObjectNode offsetValue(CommittedOffset offset) {
    ObjectNode node = JSON.createObjectNode().put("version", VERSION);
    node.put("offset", offset.offset())
        .put("leader_epoch", offset.leaderEpoch())
        .put("metadata", offset.metadata())
        .put("committed_guarded_ms", offset.committedAtMs());
    if (offset.rewoundAtMs() != 0) {
      node.put("rewound_guarded_ms", offset.rewoundAtMs());
    }
    if (offset.isDivergent()) {
      node.put("unfit", true);
    }
    return node;
  }

  private static CommittedOffset parseOffset(String topic, JsonNode node) {
    return new CommittedOffset(
        topic,
        node.required("offset").longValue(),
        node.required("leader_epoch").intValue(),
        node.path("unfit").asBoolean(false),
        node.required("metadata").stringValue(),
        node.required("committed_guarded_ms").longValue(),
        node.path("rewound_guarded_ms").longValue(0));
  }

  private static TopicPartition parsePartition(JsonNode node) {
    return new TopicPartition(
        UUID.fromString(node.required("topic_id").stringValue()),
        node.required("partition").intValue());
  }

  private static ByteBuffer serialize(ObjectNode node) {
    return ByteBuffer.wrap(JSON.writeValueAsBytes(node));
  }

  private static JsonNode parse(ByteBuffer buffer) {
    byte[] json = toArray(buffer);
    JsonValues.charge(json);
    return JSON.readTree(json);
  }

  private static byte[] toArray(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }
}
