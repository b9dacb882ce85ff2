package io.ottla.client.consumer;

import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * Looks up the offsets of partitions: at the beginning, at the end, or at a time. One owner at a
 * time.
 */
final class PartitionOffsets {
  private final ConsumerConfig config;
  private final ConsumerCalls calls;

  PartitionOffsets(ConsumerConfig config, ConsumerCalls calls) {
    this.config = config;
    this.calls = calls;
  }

  /** Returns the offset of the first record that exists, by partition. */
  Map<TopicPartition, Long> beginning(Collection<TopicPartition> partitions) {
    return ofTopics(partitions, one -> one.number("start_offset"));
  }

  /** Returns the offset that the next record will get, by partition. */
  Map<TopicPartition, Long> end(Collection<TopicPartition> partitions) {
    return ofTopics(
        partitions,
        one -> {
          one.requireLeader();
          return one.number("end_offset");
        });
  }

  private Map<TopicPartition, Long> ofTopics(
      Collection<TopicPartition> partitions, ToLongFunction<Fields> offset) {
    Set<String> topics = new LinkedHashSet<>();
    partitions.forEach(partition -> topics.add(partition.topic()));
    Map<TopicPartition, Fields> all = new LinkedHashMap<>();
    for (String topic : topics) {
      for (Fields one : describe(topic)) {
        all.put(new TopicPartition(topic, one.integer("partition")), one);
      }
    }
    Map<TopicPartition, Long> offsets = new LinkedHashMap<>();
    for (TopicPartition partition : partitions) {
      Fields described = all.get(partition);
      if (described == null) {
        throw OttlaException.of(
            "partition_out_of_range", "There is no partition " + partition + ".");
      }
      offsets.put(partition, offset.applyAsLong(described));
    }
    return offsets;
  }

  /** The topic's partitions, by number. */
  List<TopicPartition> partitions(String topic) {
    return describe(topic).stream()
        .map(one -> new TopicPartition(topic, one.integer("partition")))
        .toList();
  }

  private List<Fields> describe(String topic) {
    Request request = Request.get("topic", topic).query("cluster", config.cluster());
    return Fields.of(calls.send(request)).objects("partitions", one -> one);
  }

  /** Returns the first record from a time on, for each partition that has one. */
  Map<TopicPartition, OffsetAndTimestamp> atTimes(Map<TopicPartition, Long> times) {
    Map<TopicPartition, OffsetAndTimestamp> found = new LinkedHashMap<>();
    times.forEach(
        (partition, millis) -> {
          List<ConsumerRecord> records = first(partition, millis.toString()).records();
          if (!records.isEmpty()) {
            ConsumerRecord record = records.get(0);
            found.put(partition, new OffsetAndTimestamp(record.offset(), record.timestamp()));
          }
        });
    return found;
  }

  /**
   * Returns the offsets from which to read without a commit.
   *
   * @param place {@code earliest}, {@code latest}, milliseconds since 1970 or an ISO time
   */
  Map<TopicPartition, Long> at(String place, Collection<TopicPartition> partitions) {
    if (place.equals("earliest")) {
      return beginning(partitions);
    }
    if (place.equals("latest")) {
      return end(partitions);
    }
    Map<TopicPartition, Long> offsets = new LinkedHashMap<>();
    for (TopicPartition partition : partitions) {
      PollAnswer answer = first(partition, place);
      offsets.put(
          partition,
          answer.records().isEmpty() ? answer.nextOffset() : answer.records().get(0).offset());
    }
    return offsets;
  }

  private PollAnswer first(TopicPartition partition, String from) {
    Request request =
        PartitionRequests.of(partition, config.cluster())
            .query("from", from)
            .query("max_events", 1)
            .query("max_bytes", 1); // at least one event is given all the same
    Response response = calls.send(request);
    PollAnswer answer = PollAnswer.ofPartition(response.body());
    if (answer.records().isEmpty()) {
      Fields.of(response).requireLeader();
    }
    return answer;
  }
}
