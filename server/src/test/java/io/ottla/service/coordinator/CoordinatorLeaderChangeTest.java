package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.platform.result.Rejections.errorOf;
import static io.ottla.service.coordinator.ConsumerFixture.LONG_WAIT;
import static io.ottla.service.coordinator.ConsumerFixture.texts;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.Consumers;
import io.ottla.service.consumer.kafka.CoordinatedGroups;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.coordinator.ConsumerFixture.Poll;
import io.ottla.service.coordinator.FaultyResolver.Fault;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Verifies that a request that needs several coordinator decisions completes even if leadership
 * changes between any two of them.
 */
class CoordinatorLeaderChangeTest {
  private FaultyResolver faultyDirectory;
  private ConsumerFixture fixture;

  @BeforeEach
  void open(@TempDir Path dataDir) throws IOException {
    TestDeployment deployment = TestDeployment.open(dataDir);
    deployment.createCluster("c1", 1);
    deployment.createTopic("t", 1);
    faultyDirectory = new FaultyResolver(deployment);
    fixture = ConsumerFixture.wrap(deployment, faultyDirectory);
    fixture.publish("t", 0, "a", "b");
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
    faultyDirectory.close();
  }

  @Test
  void firstPollReturnsEvents() {
    failEachLeaderLookup(
        () -> fixture.poll(Poll.subscribe("t").withManualCommit()),
        result -> assertThat(texts(result)).containsExactly("a", "b"));
  }

  @Test
  void subsequentPollNeitherSkipsNorRepeatsEvents() {
    long id = fixture.poll(Poll.subscribe("t")).consumerId();
    fixture.publish("t", 0, "c");

    failEachLeaderLookup(
        () -> fixture.poll(fixture.nextPoll(id).withLimits(500, LONG_WAIT)),
        result -> {
          assertThat(texts(result)).containsExactly("c");
          assertThat(texts(fixture.poll(fixture.nextPoll(id)))).isEmpty();
          fixture.publish("t", 0, "c");
        });
  }

  @Test
  void listingAndDescriptionOmitNoGroup() {
    fixture.poll(Poll.subscribe("t").withGroup("g"));
    var groups = new CoordinatedGroups(faultyDirectory, faultyDirectory, fixture.coordinators);
    ServingCluster cluster = faultyDirectory.cluster(Optional.empty());

    failEachLeaderLookup(
        () -> groups.list(cluster, 1),
        listed ->
            assertThat(listed).extracting(group -> group.persisted().name()).containsExactly("g"));
    failEachLeaderLookup(
        () -> groups.describe(cluster, "g"),
        group -> assertThat(group.persisted().members()).hasSize(1));
  }

  @Test
  void opensStream() {
    failEachLeaderLookup(
        () ->
            fixture.streamService.open(
                ConsumerFixture.request(Poll.subscribe("t").withManualCommit())),
        (EventStream stream) -> {
          try (stream) {
            assertThat(stream.consumerId()).isPresent();
          }
        });
  }

  @Test
  void createsConsumerAtLatestOffset() {
    var settings =
        new ConsumerSettings(List.of("t"), new StartFrom.Latest(), 45_000, false, Optional.empty());
    var request =
        new Consumers.NewConsumer(
            Optional.empty(), Optional.empty(), settings, MemberClient.UNKNOWN);

    failEachLeaderLookup(
        () -> fixture.createService.create(request),
        membership -> assertThat(fixture.committedOffset(membership.consumerId(), 0)).isEqualTo(2));
  }

  @ParameterizedTest
  @EnumSource(
      value = Fault.class,
      names = {"LOST", "LOST_BUT_APPLIED"})
  void pollReturnsEventsWhenJoinOutcomeIsUnknown(Fault fault) {
    faultyDirectory.injectFault(fault);

    PollResult result = fixture.poll(Poll.subscribe("t").withManualCommit());

    assertThat(texts(result)).containsExactly("a", "b");
  }

  @Test
  void leaderLossFailsWaitingPollWithoutLosingEvents() {
    long id = fixture.poll(Poll.subscribe("t")).consumerId();
    Poll longPoll = fixture.nextPoll(id).withLimits(500, LONG_WAIT);
    WaitingClient loseLeaderWhileWaiting =
        _ -> {
          fixture.publish("t", 0, "c");
          faultyDirectory.hideLeaderOnLookup(1);
        };

    var error =
        errorOf(() ->
            fixture.pollService.poll(ConsumerFixture.request(longPoll), loseLeaderWhileWaiting));

    assertThat(error.code()).isEqualTo(ErrorCode.NO_LEADER);
    assertThat(texts(fixture.poll(fixture.nextPoll(id)))).containsExactly("c");
  }

  /**
   * Runs the request once per leader lookup that it performs. In run n, the n-th lookup finds no
   * leader.
   */
  private <T> void failEachLeaderLookup(Supplier<T> request, Consumer<T> assertion) {
    int step = 0;
    boolean faultInjected;
    do {
      faultyDirectory.hideLeaderOnLookup(++step);
      T result = request.get();
      faultInjected = faultyDirectory.stopHidingLeader();
      assertion.accept(result);
    } while (faultInjected);
    assertThat(step)
        .as("runs needed to cover two decisions with two leader lookups each")
        .isGreaterThan(4);
  }
}
