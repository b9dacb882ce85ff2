package io.ottla.kafka.handler.group;

import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

/**
 * The subscriptions and assignments that consumers and their leader send each other, each behind
 * its version. The server only reads them for people, so that bytes that it cannot read are no
 * error.
 */
final class ConsumerBytes {
  /** The protocol type of consumers. Others, such as {@code connect}, have bytes of their own. */
  static final String CONSUMER = "consumer";

  private static final short FIRST = 0;

  private ConsumerBytes() {}

  /** Returns the topics of a subscription; none if it is not a consumer's. */
  static List<String> topics(String protocolType, byte[] subscription) {
    if (!protocolType.equals(CONSUMER)) {
      return List.of();
    }
    try {
      ByteBuffer bytes = ByteBuffer.wrap(subscription);
      short version =
          (short)
              Math.min(bytes.getShort(), ConsumerProtocolSubscription.HIGHEST_SUPPORTED_VERSION);
      return new ConsumerProtocolSubscription(new ByteBufferAccessor(bytes), version).topics();
    } catch (RuntimeException e) {
      return List.of();
    }
  }

  /** Returns the partitions of an assignment; none if it is not a consumer's. */
  static List<NamedTopicPartition> partitions(byte[] assignment) {
    List<NamedTopicPartition> partitions = new ArrayList<>();
    try {
      ByteBuffer bytes = ByteBuffer.wrap(assignment);
      short version =
          (short) Math.min(bytes.getShort(), ConsumerProtocolAssignment.HIGHEST_SUPPORTED_VERSION);
      for (var topic :
          new ConsumerProtocolAssignment(new ByteBufferAccessor(bytes), version)
              .assignedPartitions()) {
        topic
            .partitions()
            .forEach(one -> partitions.add(new NamedTopicPartition(topic.topic(), one)));
      }
      return List.copyOf(partitions);
    } catch (RuntimeException e) {
      return List.of();
    }
  }

  /** Returns the bytes of a subscription to these topics. */
  static byte[] subscription(List<String> topics) {
    return bytes(new ConsumerProtocolSubscription().setTopics(topics));
  }

  /** Returns the bytes of an assignment of these partitions. */
  static byte[] assignment(Collection<NamedTopicPartition> partitions) {
    Map<String, List<Integer>> byTopic = new TreeMap<>();
    partitions.forEach(
        one -> byTopic.computeIfAbsent(one.topic(), _ -> new ArrayList<>()).add(one.partition()));
    var topics = new ConsumerProtocolAssignment.TopicPartitionCollection();
    byTopic.forEach(
        (topic, numbers) ->
            topics.add(
                new ConsumerProtocolAssignment.TopicPartition()
                    .setTopic(topic)
                    .setPartitions(numbers)));
    return bytes(new ConsumerProtocolAssignment().setAssignedPartitions(topics));
  }

  private static byte[] bytes(ApiMessage message) {
    var cache = new ObjectSerializationCache();
    ByteBuffer bytes = ByteBuffer.allocate(Short.BYTES + message.size(cache, FIRST));
    bytes.putShort(FIRST);
    message.write(new ByteBufferAccessor(bytes), cache, FIRST);
    return bytes.array();
  }

  /** Returns a copy of the remaining bytes of a buffer, which does not change. */
  static byte[] copy(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }
}
