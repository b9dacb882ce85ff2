package io.ottla.cli.cluster;

import static java.util.stream.Collectors.joining;

import io.ottla.cli.terminal.Console;
import io.ottla.client.admin.ClusterDescription;
import io.ottla.client.admin.ClusterDescription.Broker;
import io.ottla.client.admin.ClusterDescription.Topic;
import io.ottla.client.admin.PartitionDescription;
import java.util.Comparator;
import java.util.List;

/** Prints a cluster as a tree of brokers, topics and partitions. Stateless. */
final class ClusterTree {
  private record Node(String label, List<Node> children) {}

  private ClusterTree() {}

  static void print(Console console, ClusterDescription cluster) {
    console.printLine(cluster.name());
    print(console, cluster.brokers().stream().map(broker -> node(cluster, broker)).toList(), "");
  }

  private static void print(Console console, List<Node> nodes, String indent) {
    for (int i = 0; i < nodes.size(); i++) {
      boolean isLast = i == nodes.size() - 1;
      console.printLine(indent + (isLast ? "└── " : "├── ") + nodes.get(i).label());
      print(console, nodes.get(i).children(), indent + (isLast ? "    " : "│   "));
    }
  }

  private static Node node(ClusterDescription cluster, Broker broker) {
    return new Node(
        "broker " + broker.id() + ": " + broker.state() + ", in " + broker.directory(),
        cluster.topics().stream()
            .sorted(Comparator.comparing(topic -> topic.name().equals("__consumer_offsets")))
            .map(topic -> node(topic, broker.id()))
            .filter(topic -> !topic.children().isEmpty())
            .toList());
  }

  private static Node node(Topic topic, int broker) {
    return new Node(
        "topic " + topic.name(),
        topic.partitionDetails().stream()
            .filter(partition -> partition.replicas().contains(broker))
            .map(partition ->
                new Node(
                    "partition " + partition.partition() + ": " + role(partition, broker),
                    List.of()))
            .toList());
  }

  private static String role(PartitionDescription partition, int broker) {
    Integer leader = partition.leader();
    if (leader == null) {
      return "follower without a leader";
    }
    if (leader != broker) {
      return "follower of broker " + leader;
    }
    long events = partition.endOffset() - partition.startOffset();
    String followers =
        partition.replicas().stream()
            .filter(replica -> replica != broker)
            .sorted()
            .map(String::valueOf)
            .collect(joining(" and "));
    return "leader, "
        + (events == 1 ? "1 event" : events + " events")
        + (followers.isEmpty() ? ", no followers" : ", followers on " + followers);
  }
}
