package io.ottla.cluster.runtime;

import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.Topics;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests requests for a topic whose state is in doubt, because its creation timed out or its cluster
 * is still starting.
 */
class InDoubtTopicTest {

  @TempDir Path directory;

  @Test
  void identicalRetryOfTimedOutCreationSucceedsOnce() throws IOException {
    FaultInjectingDisk disk = new FaultInjectingDisk();
    try (TestDeployment fixture = TestDeployment.open(TestDeployment.config(disk, directory))) {
      fixture.createCluster("c1", 1);
      Deployment deployment = fixture.deployment();
      InDoubtTopicCreations inDoubt = new InDoubtTopicCreations();
      var withShortTimeout = new Topics(deployment, inDoubt, Duration.ofSeconds(2));
      var withLongTimeout = new Topics(deployment, inDoubt, HangTimeout.DURATION);
      Cluster cluster = deployment.find("c1").orElseThrow();
      CompletableFuture<Void> firstReturned = new CompletableFuture<>();
      disk.setFault((_, path) -> {
        if (path.getFileName().toString().startsWith("t-0")) {
          // Block partition creation until the first request has timed out.
          firstReturned.join();
        }
      });

      try {
        assertThatThrownBy(() -> withShortTimeout.create(TestDeployment.topicRequest("t", 2)))
            .isInstanceOf(ServiceException.class);
      } finally {
        firstReturned.complete(null);
      }
      await().until(() -> cluster.view().topic("t").isPresent());
      ServiceError differentRequest =
          errorOf(() -> withLongTimeout.create(TestDeployment.topicRequest("t", 3)));
      withLongTimeout.create(TestDeployment.topicRequest("t", 2));
      ServiceError secondRetry =
          errorOf(() -> withLongTimeout.create(TestDeployment.topicRequest("t", 2)));

      assertThat(differentRequest.code()).isEqualTo(ErrorCode.TOPIC_EXISTS);

      assertThat(secondRetry.code()).isEqualTo(ErrorCode.TOPIC_EXISTS);
    }
  }

  @Test
  void ambiguousTopicIsNeverResolvedWhileClustersStart() throws IOException {
    try (TestDeployment fixture = TestDeployment.open(directory)) {
      for (String name : new String[] {"c1", "c2"}) {
        fixture.createCluster(name, 1);
        var request = TestDeployment.topicRequest("t", 1);
        new Topics(fixture.deployment())
            .create(
                new TopicRequest(
                    Optional.of(name), request.name(), request.partitions(), config -> config));
      }
    }

    try (TestDeployment fixture = TestDeployment.open(directory)) {
      Deployment deployment = fixture.deployment();
      await()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> {
            var result = ServiceResult.of(() -> deployment.resolveTopic(Optional.empty(), "t"));
            result
                .toOptional()
                .ifPresent(found -> assertThat(found.cluster().identity().number()).isZero());
            return result instanceof ServiceResult.Ok;
          });
    }
  }
}
