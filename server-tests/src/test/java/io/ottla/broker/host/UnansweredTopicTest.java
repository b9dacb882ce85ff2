package io.ottla.broker.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.broker.administer.TopicDescription;
import io.ottla.broker.administer.Topics;
import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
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
      UnansweredCreations unanswered = new UnansweredCreations();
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

      Answer<TopicDescription> first;
      try {
        first = hurried.create(TestDeployment.topicRequest("t", 2));
      } finally {
        answered.complete(null);
      }
      await().until(() -> cluster.view().topic("t").isPresent());
      Answer<TopicDescription> other = patient.create(TestDeployment.topicRequest("t", 3));
      Answer<TopicDescription> again = patient.create(TestDeployment.topicRequest("t", 2));
      Answer<TopicDescription> third = patient.create(TestDeployment.topicRequest("t", 2));

      assertThat(first).isInstanceOf(Answer.Refused.class);
      assertThat(codeOf(other)).isEqualTo(RefusalCode.TOPIC_EXISTS);
      assertThat(again).isInstanceOf(Answer.Ok.class);
      assertThat(codeOf(third)).isEqualTo(RefusalCode.TOPIC_EXISTS);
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
                assertThat(found).isInstanceOf(Answer.Refused.class);
                return codeOf(found) == RefusalCode.CLUSTER_REQUIRED;
              });
    }
  }

  private static RefusalCode codeOf(Answer<?> answer) {
    return answer instanceof Answer.Refused<?>(Refusal refusal) ? refusal.code() : null;
  }
}
