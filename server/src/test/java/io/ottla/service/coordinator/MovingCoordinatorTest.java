package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.service.coordinator.Consuming.texts;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.Consumers;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.coordinator.Consuming.Poll;
import io.ottla.service.coordinator.FaultyDirectory.Fault;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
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

/** A request of several decisions goes on if the leadership moves between any two of them. */
class MovingCoordinatorTest {
  private FaultyDirectory faulty;
  private Consuming it;

  @BeforeEach
  void open(@TempDir Path data) throws IOException {
    TestDeployment deployment = TestDeployment.open(data);
    deployment.createCluster("c1", 1);
    deployment.createTopic("t", 1);
    faulty = new FaultyDirectory(deployment);
    it = Consuming.over(deployment, faulty);
    it.publish("t", 0, "a", "b");
  }

  @AfterEach
  void close() throws IOException {
    it.close();
    faulty.close();
  }

  @Test
  void aFirstPollGivesItsEvents() {
    withoutLeaderAtEachStep(
        () -> it.poll(Poll.subscribe("t").manual()),
        result -> assertThat(texts(result)).containsExactly("a", "b"));
  }

  @Test
  void aLaterPollSkipsNothingAndRepeatsNothing() {
    long id = it.poll(Poll.subscribe("t")).consumerId();
    it.publish("t", 0, "c");

    withoutLeaderAtEachStep(
        () -> it.poll(Poll.as(id).within(500, Duration.ofSeconds(20))),
        result -> {
          assertThat(texts(result)).containsExactly("c");
          assertThat(texts(it.poll(Poll.as(id)))).isEmpty();
          it.publish("t", 0, "c");
        });
  }

  @Test
  void aStreamIsOpened() {
    withoutLeaderAtEachStep(
        () -> value(it.streams.open(Consuming.request(Poll.subscribe("t").manual()))),
        (EventStream stream) -> {
          try (stream) {
            assertThat(stream.consumerId()).isPresent();
          }
        });
  }

  @Test
  void aConsumerIsCreatedAtTheEnd() {
    var settings = new ConsumerSettings(List.of("t"), new StartFrom.Latest(), 45_000, false);
    var request =
        new Consumers.NewConsumer(
            Optional.empty(), Optional.empty(), settings, MemberClient.UNKNOWN);

    withoutLeaderAtEachStep(
        () -> value(it.creates.create(request)),
        made -> assertThat(it.committed(made.consumerId(), 0)).isEqualTo(2));
  }

  @ParameterizedTest
  @EnumSource(
      value = Fault.class,
      names = {"LOST", "LOST_BUT_APPLIED"})
  void aPollWhoseJoinHasAnUnknownOutcomeGivesItsEvents(Fault fault) {
    faulty.next(fault);

    PollResult result = it.poll(Poll.subscribe("t").manual());

    assertThat(texts(result)).containsExactly("a", "b");
  }

  @Test
  void aPollThatHasWaitedIsRefusedAndLosesNothing() {
    long id = it.poll(Poll.subscribe("t")).consumerId();
    Poll waiting = Poll.as(id).within(500, Duration.ofSeconds(20));
    WaitingClient whileItWaits =
        _ -> {
          it.publish("t", 0, "c");
          faulty.hideLeader(1);
        };

    var refused = error(it.polls.poll(Consuming.request(waiting), whileItWaits));

    assertThat(refused.code()).isEqualTo(ErrorCode.NO_LEADER);
    assertThat(texts(it.poll(Poll.as(id)))).containsExactly("c");
  }

  /** Makes the request once for each time that it asks for the leader, which is then away. */
  private <T> void withoutLeaderAtEachStep(Supplier<T> request, Consumer<T> check) {
    int step = 0;
    boolean wasHidden;
    do {
      faulty.hideLeader(++step);
      T result = request.get();
      wasHidden = faulty.hasHiddenLeader();
      check.accept(result);
    } while (wasHidden);
    assertThat(step).as("two decisions, which each ask twice").isGreaterThan(4);
  }
}
