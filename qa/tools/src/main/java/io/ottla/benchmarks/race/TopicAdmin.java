package io.ottla.benchmarks.race;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;

/**
 * Creates and inspects topics over the Kafka protocol. No connection outlives a call, so an idle
 * system has no clients. Immutable.
 */
record TopicAdmin(String bootstrapServers) {
  /** Waits until all brokers are registered. */
  void awaitBrokers() throws IOException, InterruptedException {
    try (Admin admin = connect()) {
      Await.until(
          "all brokers are registered",
          () -> get(admin.describeCluster().nodes()).size() == SystemUnderTest.BROKERS);
    }
  }

  /** Creates a topic with three replicas unless it exists, and waits until they are in sync. */
  void ensureExists(String topic, int partitions) throws IOException, InterruptedException {
    try (Admin admin = connect()) {
      NewTopic newTopic = new NewTopic(topic, partitions, (short) SystemUnderTest.BROKERS);
      // A system that has just started may respond with a retriable error.
      Await.until(
          topic + " exists",
          () -> {
            if (!get(admin.listTopics().names()).contains(topic)) {
              get(admin.createTopics(List.of(newTopic)).all());
            }
            return true;
          });
    }
    awaitInSync(topic);
  }

  /** Waits until every partition has a leader and three in-sync replicas. */
  void awaitInSync(String topic) throws IOException, InterruptedException {
    try (Admin admin = connect()) {
      Await.until(
          "the replicas of " + topic + " are in sync",
          () ->
              describe(admin, topic).stream()
                  .allMatch(partition ->
                      partition.leader() != null
                          && partition.isr().size() == SystemUnderTest.BROKERS));
    }
  }

  /** Returns the host of each partition's leader, in partition order. */
  List<String> leaderHosts(String topic) throws IOException, InterruptedException {
    try (Admin admin = connect()) {
      List<String> hosts = new ArrayList<>();
      for (TopicPartitionInfo partition : describe(admin, topic)) {
        if (partition.leader() == null) {
          throw new IOException(topic + "-" + partition.partition() + " has no leader");
        }
        hosts.add(partition.leader().host());
      }
      return hosts;
    }
  }

  /** Returns the sum of the end offsets of all partitions. */
  long recordCount(String topic) throws IOException, InterruptedException {
    try (Admin admin = connect()) {
      Map<TopicPartition, OffsetSpec> request = new HashMap<>();
      for (TopicPartitionInfo partition : describe(admin, topic)) {
        request.put(new TopicPartition(topic, partition.partition()), OffsetSpec.latest());
      }
      return get(admin.listOffsets(request).all()).values().stream()
          .mapToLong(end -> end.offset())
          .sum();
    }
  }

  private Admin connect() {
    return Admin.create(Map.of("bootstrap.servers", bootstrapServers));
  }

  private static List<TopicPartitionInfo> describe(Admin admin, String topic)
      throws IOException, InterruptedException {
    return Objects.requireNonNull(
            get(admin.describeTopics(List.of(topic)).allTopicNames()).get(topic))
        .partitions();
  }

  private static <T> T get(Future<T> future) throws IOException, InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      throw new IOException(e);
    }
  }
}
