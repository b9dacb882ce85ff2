package io.ottla.cluster.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.Queue.QueueSource;
import io.ottla.state.metadata.Topic;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnopenedQueueHoldTest {
  @Test
  void queueThatIsOnlyInTheMetadataHoldsTheEventsFromItsStart(@TempDir Path data)
      throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c", 1);
      deployment.createTopic("t", 1);
      Cluster cluster = deployment.deployment().onlineClusters().getFirst();
      Topic topic = cluster.view().topic("t").orElseThrow();
      LeaderReplica leader = TestDeployment.awaitLeaderReplica(cluster.dataGroup(1));
      var sources = List.of(new QueueSource(7, "t", topic.id(), List.of(3L)));
      var queue =
          new Queue(
              new UUID(1, 2),
              "q",
              sources,
              QueueSettings.shareGroupDefaults(),
              Optional.empty(),
              new Owner("token:a"));
      var holds =
          new RetentionHolds(
              cluster, cluster.clock(), leader, leader.partition(topic.id(), 0).orElseThrow());

      assertThat(holds.limit(10, topic, List.of(queue))).isEqualTo(3);
    }
  }
}
