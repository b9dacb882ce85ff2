package io.ottla.demo;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** A snapshot of a topic, as returned by {@code GET /topic/{name}}. Immutable. */
record TopicState(List<Partition> partitions) {
  /**
   * A partition of the topic.
   *
   * @param leader the leader's broker id, or empty if there is no leader
   * @param brokers the brokers to which the partition is assigned
   * @param replicas the replicas on running brokers
   */
  record Partition(
      int number,
      OptionalInt leader,
      long startOffset,
      long endOffset,
      List<Integer> brokers,
      List<Replica> replicas) {
    boolean replicasInSync() {
      return replicas.size() == brokers.size()
          && replicas.stream()
              .allMatch(replica ->
                  replica.endOffset() == endOffset
                      && replica.sizeBytes() == replicas.getFirst().sizeBytes());
    }
  }

  /** A replica of a partition. The directory is relative to the server's data directory. */
  record Replica(int broker, String directory, long endOffset, long sizeBytes) {}

  static TopicState read(Target target) throws IOException, InterruptedException {
    JsonNode topic = target.api().get(target.topicPath()).expect(200);
    List<Partition> partitions = new ArrayList<>();
    for (JsonNode partition : topic.required("partition_details")) {
      partitions.add(
          new Partition(
              partition.required("partition").asInt(),
              parseLeader(partition.path("leader")),
              partition.required("start_offset").asLong(),
              partition.required("end_offset").asLong(),
              partition.required("replicas").valueStream().map(JsonNode::asInt).toList(),
              parseReplicas(partition.required("replica_details"))));
    }
    return new TopicState(List.copyOf(partitions));
  }

  /**
   * Reads the topic until every partition has a leader and the condition holds. Returns the last
   * state, also if the wait expires.
   */
  static TopicState await(Target target, Predicate<TopicState> condition)
      throws IOException, InterruptedException {
    return new Wait()
        .until(
            () -> read(target), topic -> topic.allPartitionsHaveLeaders() && condition.test(topic));
  }

  private static OptionalInt parseLeader(JsonNode leader) {
    return leader.isNumber() ? OptionalInt.of(leader.asInt()) : OptionalInt.empty();
  }

  private static List<Replica> parseReplicas(JsonNode replicas) {
    List<Replica> result = new ArrayList<>();
    for (JsonNode replica : replicas) {
      result.add(
          new Replica(
              replica.required("broker").asInt(),
              replica.required("directory").asString(),
              replica.required("end_offset").asLong(),
              replica.required("size_bytes").asLong()));
    }
    return List.copyOf(result);
  }

  long eventCount() {
    return partitions.stream()
        .mapToLong(partition -> partition.endOffset() - partition.startOffset())
        .sum();
  }

  Map<Integer, Long> endOffsets() {
    return partitions.stream().collect(Collectors.toMap(Partition::number, Partition::endOffset));
  }

  boolean replicasInSync() {
    return partitions.stream().allMatch(Partition::replicasInSync);
  }

  boolean allPartitionsHaveLeaders() {
    return partitions.stream().allMatch(partition -> partition.leader().isPresent());
  }

  /** Returns the number of partition leaders on each broker, omitting brokers that have none. */
  Map<Integer, Integer> leaderCounts() {
    Map<Integer, Integer> counts = new TreeMap<>();
    for (Partition partition : partitions) {
      partition.leader().ifPresent(broker -> counts.merge(broker, 1, Integer::sum));
    }
    return counts;
  }

  /** Returns the eligible broker with the most partition leaders. Ties go to the lowest id. */
  int busiestBroker(IntPredicate isEligible) {
    Map<Integer, Integer> counts = leaderCounts();
    return counts.keySet().stream()
        .filter(isEligible::test)
        .min(
            Comparator.comparingInt((Integer broker) -> -counts.get(broker))
                .thenComparingInt(id -> id))
        .orElseThrow();
  }
}
