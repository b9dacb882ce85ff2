package io.ottla.service.queue;

import static io.ottla.cluster.runtime.Interceptors.intercept;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.state.metadata.Queue.QueueSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QueueLookupTest {
  @Test
  void aStartingClusterDoesNotHideAQueueOfTheDefaultCluster(@TempDir Path directory)
      throws IOException {
    try (TestDeployment fixture = TestDeployment.open(directory)) {
      TopicResolver deployment = fixture.deployment();
      fixture.createCluster("c1", 1);
      fixture.createTopic("t", 1);
      new Queues(deployment)
          .create(Optional.empty(), "q", List.of("t"), QueueSettings.defaults(0), Optional.empty());
      fixture.createCluster("c2", 1);
      ServingCluster starting =
          intercept(
              ServingCluster.class,
              deployment.clusters().getLast(),
              (method, result) -> method.equals("canResolve") ? false : result);
      List<ServingCluster> clusters = List.of(deployment.clusters().getFirst(), starting);
      TopicResolver resolver =
          intercept(
              TopicResolver.class,
              deployment,
              (method, result) -> method.equals("clusters") ? clusters : result);

      assertThat(new Queues(resolver).find(Optional.empty(), "q").cluster().name()).isEqualTo("c1");
    }
  }
}
