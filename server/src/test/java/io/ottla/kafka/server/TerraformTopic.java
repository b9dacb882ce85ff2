package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * A {@code kafka_topic} resource, with the decisions that the Terraform provider Mongey/kafka makes
 * in {@code ReadTopic}, {@code customDiff} and {@code AlterReplicationFactor} (commit 678b3c7).
 */
record TerraformTopic(
    String name, int partitions, int replicationFactor, Map<String, String> config) {
  private static final Set<ConfigEntry.ConfigSource> DEFAULT_SOURCES =
      Set.of(
          ConfigEntry.ConfigSource.DEFAULT_CONFIG,
          ConfigEntry.ConfigSource.STATIC_BROKER_CONFIG,
          ConfigEntry.ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG);

  enum Plan {
    NO_CHANGE,
    UPDATE,
    REPLACE
  }

  void create(Admin admin) throws Exception {
    admin
        .createTopics(
            List.of(new NewTopic(name, partitions, (short) replicationFactor).configs(config)))
        .all()
        .get();
  }

  List<TopicPartitionInfo> describe(Admin admin) throws Exception {
    return admin.describeTopics(List.of(name)).allTopicNames().get().get(name).partitions();
  }

  Collection<ConfigEntry> describeConfigs(Admin admin) throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, name);
    return admin.describeConfigs(List.of(resource)).all().get().get(resource).entries();
  }

  private TerraformTopic refresh(Admin admin) throws Exception {
    List<TopicPartitionInfo> actual = describe(admin);
    int factor = actual.getFirst().replicas().size();
    assertThat(actual).allMatch(partition -> partition.replicas().size() == factor);
    Map<String, String> overrides =
        describeConfigs(admin).stream()
            .filter(entry -> !DEFAULT_SOURCES.contains(entry.source()))
            .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    return new TerraformTopic(name, actual.size(), factor, overrides);
  }

  Plan plan(Admin admin) throws Exception {
    TerraformTopic actual = refresh(admin);
    List<ApiKeys> apis = TestKafkaServers.allApis().stream().map(api -> api.key()).toList();
    boolean canAlterFactor =
        apis.contains(ApiKeys.ALTER_PARTITION_REASSIGNMENTS)
            && apis.contains(ApiKeys.LIST_PARTITION_REASSIGNMENTS);
    if (partitions < actual.partitions
        || (replicationFactor != actual.replicationFactor && !canAlterFactor)) {
      return Plan.REPLACE;
    }
    return equals(actual) ? Plan.NO_CHANGE : Plan.UPDATE;
  }

  /** Truncates each replica list, or extends it with other listed brokers. */
  void applyReplicationFactor(Admin admin) throws Exception {
    Collection<Node> brokers = admin.describeCluster().nodes().get();
    Map<TopicPartition, Optional<NewPartitionReassignment>> assignment = new HashMap<>();
    for (TopicPartitionInfo partition : describe(admin)) {
      List<Integer> replicas =
          Stream.concat(partition.replicas().stream(), brokers.stream())
              .map(Node::id)
              .distinct()
              .limit(replicationFactor)
              .toList();
      assertThat(replicas).as("enough brokers").hasSize(replicationFactor);
      assignment.put(
          new TopicPartition(name, partition.partition()),
          Optional.of(new NewPartitionReassignment(replicas)));
    }
    admin.alterPartitionReassignments(assignment).all().get();
  }
}
