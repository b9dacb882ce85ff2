package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Topics;
import io.ottla.service.consumer.poll.PollEvents.PollRequest;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.consumer.stream.EventStream.StreamPart;
import io.ottla.service.coordinator.Consuming.Poll;
import io.ottla.service.fetch.FetchRequest;
import io.ottla.service.fetch.FetchResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Streams and long polls of what is deleted meanwhile: they end, and say why. */
@Timeout(60)
class DeletedWhileReadTest {
  private static final Duration LONG = Duration.ofMinutes(10);

  @TempDir Path data;
  @AutoClose private Consuming it;

  @BeforeEach
  void open() throws IOException {
    it = Consuming.open(data);
    it.deployment.createCluster("c1", 1);
    it.deployment.createTopic("t", 1);
  }

  private static FetchRequest partition(Duration maxWait) {
    return new FetchRequest(
        Optional.empty(), "t", 0, Optional.of(0L), Optional.empty(), Consuming.limits(10, maxWait));
  }

  private static ServiceResult<StreamPart> next(EventStream stream) {
    try {
      return stream.next(LONG);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** All four ways to wait for events. */
  private final class Waits implements AutoCloseable {
    private final EventStream stream =
        value(it.streams.open(Consuming.request(Poll.subscribe("t"))));
    private final EventStream tail = value(it.streams.open(partition(Duration.ZERO)));
    private final long id = it.poll(Poll.subscribe("t")).consumerId();
    private final CompletableFuture<ServiceResult<StreamPart>> streamed =
        Consuming.meanwhile(() -> next(stream));
    private final CompletableFuture<ServiceResult<StreamPart>> tailed =
        Consuming.meanwhile(() -> next(tail));
    private final CompletableFuture<ServiceResult<PollResult>> polled =
        Consuming.meanwhile(() -> it.tryPoll(Poll.as(id).within(10, LONG)));
    private final CompletableFuture<ServiceResult<FetchResult>> fetched =
        Consuming.meanwhile(() -> it.fetches.fetch(partition(LONG)));

    private void awaitPoll() {
      var cluster = it.deployment.deployment().clusters().getFirst();
      var polls = it.coordinators.of(cluster, "consumer-" + id).polls();
      await().until(() -> polls.isWaiting(Long.toString(id)));
    }

    /** Long before their time is over: {@code get} can be interrupted, and the test has a limit. */
    private void endWith(ErrorCode code) throws Exception {
      assertThat(error(streamed.get()).code()).isEqualTo(code);
      assertThat(error(tailed.get()).code()).isEqualTo(code);
      assertThat(error(polled.get()).code()).isEqualTo(code);
      assertThat(error(fetched.get()).code()).isEqualTo(code);
    }

    @Override
    public void close() {
      stream.close();
      tail.close();
    }
  }

  @Test
  void ofATopic() throws Exception {
    try (Waits waits = new Waits()) {
      waits.awaitPoll();

      value(new Topics(it.deployment.deployment()).delete(Optional.empty(), "t"));

      waits.endWith(ErrorCode.TOPIC_NOT_FOUND);
    }
  }

  @Test
  void ofATopicWhileTheTimerOfGroupsIsLate() throws Exception {
    it.coordinators.close();
    var directory = new IdleAtOnce(it.deployment.deployment(), new IdleTracker(Duration.ZERO));
    it = Consuming.over(it.deployment, directory);
    try (Waits waits = new Waits()) {
      waits.awaitPoll();
      // After this first sweep, nothing is due: the test's clock stands still.
      it.coordinators.endSessions(directory.clusters().getFirst(), "consumer-" + waits.id);

      value(new Topics(it.deployment.deployment()).delete(Optional.empty(), "t"));

      waits.endWith(ErrorCode.TOPIC_NOT_FOUND);
    }
  }

  /** A deployment as a timer sees it that is held up for seconds: idle again after each note. */
  private record IdleAtOnce(TopicDirectory real, IdleTracker activity) implements TopicDirectory {
    @Override
    public ServiceResult<ServingCluster> cluster(Optional<String> cluster) {
      return real.cluster(cluster);
    }

    @Override
    public ServiceResult<TopicRef> topic(Optional<String> cluster, String topic) {
      return real.topic(cluster, topic);
    }

    @Override
    public Optional<ServingCluster> clusterForClientId(long id) {
      return real.clusterForClientId(id);
    }

    @Override
    public List<ServingCluster> clusters() {
      return real.clusters();
    }
  }

  @Test
  void ofACluster() throws Exception {
    try (Waits waits = new Waits()) {
      waits.awaitPoll();

      value(new Clusters(it.deployment.deployment()).delete("c1"));

      waits.endWith(ErrorCode.CLUSTER_NOT_FOUND);
    }
  }

  @Test
  void ofATopicOfWhichTheMemberHasNoPartition() {
    PollRequest request = Consuming.request(Poll.subscribe("t").group("g"));
    try (EventStream owner = value(it.streams.open(request));
        EventStream idle = value(it.streams.open(request))) {
      value(new Topics(it.deployment.deployment()).delete(Optional.empty(), "t"));
      it.deployment.createTopic("t", 1);

      assertThat(error(next(idle)).code()).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
      assertThat(error(next(owner)).code()).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
    }
  }

  @Test
  void ofATopicThatIsMadeAgainAtOnce() throws Exception {
    it.publish("t", 0, "a", "b");
    try (EventStream stream = value(it.streams.open(Consuming.request(Poll.subscribe("t"))));
        EventStream tail = value(it.streams.open(partition(Duration.ZERO)))) {
      assertThat(value(stream.next(LONG)).isEmpty()).isFalse();
      assertThat(value(tail.next(LONG)).isEmpty()).isFalse();

      value(new Topics(it.deployment.deployment()).delete(Optional.empty(), "t"));
      it.deployment.createTopic("t", 1);
      it.publish("t", 0, "x");

      for (EventStream each : new EventStream[] {stream, tail}) {
        ServiceError refused = error(next(each));
        assertThat(refused.code()).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
        assertThat(refused.detail()).contains("made again");
      }
      Poll again = Poll.as(stream.consumerId().orElseThrow());
      assertThat(Consuming.texts(it.poll(again))).containsExactly("x");
    }
  }
}
