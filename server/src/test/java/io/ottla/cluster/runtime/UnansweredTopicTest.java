package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.Topics;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Topics that nobody could be told about in time. */
class UnansweredTopicTest {

  @TempDir Path directory;

  @Test
  void whoAsksAgainGetsTheTopicThatTheFirstRequestMadeAfterAll() throws IOException {
    TroubledDisk disk = new TroubledDisk();
    try (TestDeployment test = TestDeployment.open(TestDeployment.config(disk, directory))) {
      test.createCluster("c1", 1);
      Deployment deployment = test.deployment();
      InDoubtTopicCreations unanswered = new InDoubtTopicCreations();
      var hurried = new Topics(deployment, unanswered, Duration.ofSeconds(2));
      var patient = new Topics(deployment, unanswered, Duration.ofSeconds(30));
      Cluster cluster = deployment.find("c1").orElseThrow();
      CompletableFuture<Void> answered = new CompletableFuture<>();
      disk.setTrouble(
          (_, path) -> {
            if (path.getFileName().toString().startsWith("t-0")) {
              answered.join(); // no partition can be ready before the first answer
            }
          });

      ServiceResult<TopicDescription> first;
      try {
        first = hurried.create(TestDeployment.topicRequest("t", 2));
      } finally {
        answered.complete(null);
      }
      await().until(() -> cluster.view().topic("t").isPresent());
      ServiceResult<TopicDescription> other = patient.create(TestDeployment.topicRequest("t", 3));
      ServiceResult<TopicDescription> again = patient.create(TestDeployment.topicRequest("t", 2));
      ServiceResult<TopicDescription> third = patient.create(TestDeployment.topicRequest("t", 2));

      assertThat(first).isInstanceOf(ServiceResult.Rejected.class);
      assertThat(codeOf(other)).isEqualTo(ErrorCode.TOPIC_EXISTS);
      assertThat(again).isInstanceOf(ServiceResult.Ok.class);
      assertThat(codeOf(third)).isEqualTo(ErrorCode.TOPIC_EXISTS);
    }
  }

  @Test
  void aTopicOfTwoClustersIsNeverTakenForThatOfOneWhileTheOtherStarts() throws IOException {
    try (TestDeployment test = TestDeployment.open(directory)) {
      for (String name : new String[] {"c1", "c2"}) {
        test.createCluster(name, 1);
        var request = TestDeployment.topicRequest("t", 1);
        new Topics(test.deployment())
            .create(
                new Topics.TopicRequest(
                    Optional.of(name),
                    request.name(),
                    request.partitions(),
                    request.retentionHours(),
                    request.retentionBytes(),
                    request.segmentBytes(),
                    request.compression(),
                    request.cleanupPolicy(),
                    request.maxRecordBytes(),
                    Optional.empty()));
      }
    }

    try (TestDeployment test = TestDeployment.open(directory)) {
      Deployment deployment = test.deployment();
      await()
          .pollInterval(Duration.ofMillis(1))
          .until(
              () -> {
                var found = deployment.readyTopic(Optional.empty(), "t");
                assertThat(found).isInstanceOf(ServiceResult.Rejected.class);
                return codeOf(found) == ErrorCode.CLUSTER_REQUIRED;
              });
    }
  }

  private static ErrorCode codeOf(ServiceResult<?> answer) {
    return answer instanceof ServiceResult.Rejected<?>(ServiceError refusal)
        ? refusal.code()
        : null;
  }
}
