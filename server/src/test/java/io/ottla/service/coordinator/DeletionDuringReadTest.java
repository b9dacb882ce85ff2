package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.service.coordinator.ConsumerFixture.LONG_WAIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Topics;
import io.ottla.service.consumer.poll.PollRequest;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import io.ottla.service.coordinator.ConsumerFixture.Poll;
import io.ottla.service.fetch.FetchRequest;
import io.ottla.service.fetch.FetchResult;
import io.ottla.service.fetch.TestFetchRequests;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that streams and long polls fail with the appropriate error when their topic or cluster is
 * deleted.
 */
class DeletionDuringReadTest {
  @TempDir Path dataDirectory;
  @AutoClose private ConsumerFixture fixture;

  @BeforeEach
  void open() throws IOException {
    fixture = ConsumerFixture.open(dataDirectory);
    fixture.deployment.createCluster("c1", 1);
    fixture.deployment.createTopic("t", 1);
  }

  private static FetchRequest fetchRequest(Duration maxWait) {
    return TestFetchRequests.of(
        Optional.empty(),
        "t",
        0,
        Optional.of(0L),
        Optional.empty(),
        ConsumerFixture.limits(10, maxWait));
  }

  private static ServiceResult<Chunk> next(EventStream stream) {
    try {
      return ServiceResult.of(() -> stream.next(LONG_WAIT));
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** One blocked read of each kind: consumer stream, partition stream, poll and fetch. */
  private final class PendingReads implements AutoCloseable {
    private final EventStream stream =
        fixture.streamService.open(ConsumerFixture.request(Poll.subscribe("t")));
    private final EventStream partitionStream =
        fixture.streamService.open(fetchRequest(Duration.ZERO));
    private final long consumerId = fixture.poll(Poll.subscribe("t")).consumerId();
    private final CompletableFuture<ServiceResult<Chunk>> streamResult =
        ConsumerFixture.runAsync(() -> next(stream));
    private final CompletableFuture<ServiceResult<Chunk>> partitionStreamResult =
        ConsumerFixture.runAsync(() -> next(partitionStream));
    private final CompletableFuture<ServiceResult<PollResult>> pollResult =
        ConsumerFixture.runAsync(
            () -> fixture.tryPoll(Poll.forConsumer(consumerId).withLimits(10, LONG_WAIT)));
    private final CompletableFuture<ServiceResult<FetchResult>> fetchResult =
        ConsumerFixture.runAsync(
            () -> ServiceResult.of(() -> fixture.fetchService.fetch(fetchRequest(LONG_WAIT))));

    private void awaitPollWaiting() {
      var cluster = fixture.deployment.deployment().clusters().getFirst();
      var polls = fixture.coordinators.runtimeFor(cluster, "consumer-" + consumerId).polls();
      await().until(() -> TestPolls.isWaiting(polls, consumerId));
    }

    /** Asserts that all reads fail with the given code, instead of waiting. */
    private void assertAllFailWith(ErrorCode code) throws Exception {
      assertThat(error(streamResult.get()).code()).isEqualTo(code);
      assertThat(error(partitionStreamResult.get()).code()).isEqualTo(code);
      assertThat(error(pollResult.get()).code()).isEqualTo(code);
      assertThat(error(fetchResult.get()).code()).isEqualTo(code);
    }

    @Override
    public void close() {
      stream.close();
      partitionStream.close();
    }
  }

  @Test
  void topicDeletionFailsPendingReads() throws Exception {
    try (PendingReads reads = new PendingReads()) {
      reads.awaitPollWaiting();

      new Topics(fixture.deployment.deployment()).delete(Optional.empty(), "t");

      reads.assertAllFailWith(ErrorCode.TOPIC_NOT_FOUND);
    }
  }

  @Test
  void topicDeletionFailsPendingReadsEvenIfGroupTimerIsDelayed() throws Exception {
    fixture.coordinators.close();
    var directory =
        new AlwaysIdleDirectory(fixture.deployment.deployment(), new IdleTracker(Duration.ZERO));
    fixture = ConsumerFixture.wrap(fixture.deployment, directory);
    try (PendingReads reads = new PendingReads()) {
      reads.awaitPollWaiting();
      // No further session sweep becomes due after this one, because the test clock does not
      // advance.
      fixture.coordinators.expireSessions(
          directory.clusters().getFirst(), "consumer-" + reads.consumerId);

      new Topics(fixture.deployment.deployment()).delete(Optional.empty(), "t");

      reads.assertAllFailWith(ErrorCode.TOPIC_NOT_FOUND);
    }
  }

  /**
   * Simulates a deployment as observed by a timer that is delayed for seconds: after any activity,
   * it is already idle again.
   */
  private record AlwaysIdleDirectory(TopicResolver delegate, IdleTracker idleTracker)
      implements TopicResolver {
    @Override
    public ServingCluster cluster(Optional<String> cluster) {
      return delegate.cluster(cluster);
    }

    @Override
    public TopicRef topic(Optional<String> cluster, String topic) {
      return delegate.topic(cluster, topic);
    }

    @Override
    public TopicRef topicAmong(Predicate<String> clusterFilter, String topic) {
      return delegate.topicAmong(clusterFilter, topic);
    }

    @Override
    public Optional<ServingCluster> clusterForClientId(long consumerId) {
      return delegate.clusterForClientId(consumerId);
    }

    @Override
    public List<ServingCluster> clusters() {
      return delegate.clusters();
    }
  }

  @Test
  void clusterDeletionFailsPendingReads() throws Exception {
    try (PendingReads reads = new PendingReads()) {
      reads.awaitPollWaiting();

      new Clusters(fixture.deployment.deployment()).delete("c1", Consent.DEFAULT);

      reads.assertAllFailWith(ErrorCode.NOT_READY);
    }
  }

  @Test
  void topicDeletionFailsStreamOfMemberWithoutPartitions() {
    PollRequest request = ConsumerFixture.request(Poll.subscribe("t").withGroup("g"));
    try (EventStream assignedStream = fixture.streamService.open(request);
        EventStream unassignedStream = fixture.streamService.open(request)) {
      new Topics(fixture.deployment.deployment()).delete(Optional.empty(), "t");
      fixture.deployment.createTopic("t", 1);

      assertThat(error(next(unassignedStream)).code()).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
      assertThat(error(next(assignedStream)).code()).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
    }
  }

  @Test
  void streamsFailEvenIfTopicIsRecreatedImmediately() throws Exception {
    fixture.publish("t", 0, "a", "b");
    try (EventStream stream =
            fixture.streamService.open(ConsumerFixture.request(Poll.subscribe("t")));
        EventStream partitionStream = fixture.streamService.open(fetchRequest(Duration.ZERO))) {
      assertThat(stream.next(LONG_WAIT).isEmpty()).isFalse();
      assertThat(partitionStream.next(LONG_WAIT).isEmpty()).isFalse();

      new Topics(fixture.deployment.deployment()).delete(Optional.empty(), "t");
      fixture.deployment.createTopic("t", 1);
      fixture.publish("t", 0, "x");

      for (EventStream openStream : new EventStream[] {stream, partitionStream}) {
        ServiceError error = error(next(openStream));
        assertThat(error.code()).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
        assertThat(error.detail()).contains("recreated");
      }
      Poll nextPoll = Poll.forConsumer(stream.consumerId().orElseThrow());
      assertThat(ConsumerFixture.texts(fixture.poll(nextPoll))).containsExactly("x");
    }
  }
}
