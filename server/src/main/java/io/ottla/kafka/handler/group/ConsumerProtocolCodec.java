package io.ottla.kafka.handler.group;

import io.ottla.kafka.wire.BudgetExceededException;
import io.ottla.kafka.wire.RequestBudget;
import io.ottla.kafka.wire.RequestInput;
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
 * Encodes and decodes the version-prefixed subscriptions and assignments that consumers exchange
 * with their group leader. The server forwards these bytes unchanged, so decoding is best effort
 * and malformed data is not an error.
 */
final class ConsumerProtocolCodec {
  /**
   * The protocol type of consumers. Other types, such as {@code connect}, have their own formats.
   */
  static final String PROTOCOL_TYPE = "consumer";

  private static final short ENCODING_VERSION = 0;

  private ConsumerProtocolCodec() {}

  /** Returns the subscribed topics, or an empty list if the data is not a consumer subscription. */
  static List<String> decodeTopics(String protocolType, byte[] subscription, RequestBudget budget) {
    if (!protocolType.equals(PROTOCOL_TYPE)) {
      return List.of();
    }
    try {
      ByteBuffer bytes = ByteBuffer.wrap(subscription);
      short version =
          (short)
              Math.min(bytes.getShort(), ConsumerProtocolSubscription.HIGHEST_SUPPORTED_VERSION);
      return new ConsumerProtocolSubscription(RequestInput.ofEmbedded(bytes, budget), version)
          .topics();
    } catch (BudgetExceededException e) {
      throw e;
    } catch (RuntimeException e) {
      return List.of();
    }
  }

  /** Returns the assigned partitions, or an empty list if the data is not a consumer assignment. */
  static List<NamedTopicPartition> decodePartitions(byte[] assignment, RequestBudget budget) {
    List<NamedTopicPartition> partitions = new ArrayList<>();
    try {
      ByteBuffer bytes = ByteBuffer.wrap(assignment);
      short version =
          (short) Math.min(bytes.getShort(), ConsumerProtocolAssignment.HIGHEST_SUPPORTED_VERSION);
      for (var topic :
          new ConsumerProtocolAssignment(RequestInput.ofEmbedded(bytes, budget), version)
              .assignedPartitions()) {
        topic
            .partitions()
            .forEach(
                partition -> partitions.add(new NamedTopicPartition(topic.topic(), partition)));
      }
      return List.copyOf(partitions);
    } catch (BudgetExceededException e) {
      throw e;
    } catch (RuntimeException e) {
      return List.of();
    }
  }

  /** Encodes a subscription to the given topics. */
  static byte[] encodeSubscription(List<String> topics) {
    return encode(new ConsumerProtocolSubscription().setTopics(topics));
  }

  /** Encodes an assignment of the given partitions. */
  static byte[] encodeAssignment(Collection<NamedTopicPartition> partitions) {
    Map<String, List<Integer>> byTopic = new TreeMap<>();
    partitions.forEach(partition ->
        byTopic
            .computeIfAbsent(partition.topic(), _ -> new ArrayList<>())
            .add(partition.partition()));
    var topics = new ConsumerProtocolAssignment.TopicPartitionCollection();
    byTopic.forEach((topic, indexes) ->
        topics.add(
            new ConsumerProtocolAssignment.TopicPartition()
                .setTopic(topic)
                .setPartitions(indexes)));
    return encode(new ConsumerProtocolAssignment().setAssignedPartitions(topics));
  }

  private static byte[] encode(ApiMessage message) {
    var cache = new ObjectSerializationCache();
    ByteBuffer bytes = ByteBuffer.allocate(Short.BYTES + message.size(cache, ENCODING_VERSION));
    bytes.putShort(ENCODING_VERSION);
    message.write(new ByteBufferAccessor(bytes), cache, ENCODING_VERSION);
    return bytes.array();
  }

  /** Copies the remaining bytes of a buffer without changing its position. */
  static byte[] toArray(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }
}
