package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.platform.result.Rejections.errorOf;
import static io.ottla.service.coordinator.ConsumerFixture.texts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.DescribeConsumerGroups.GroupFilter;
import io.ottla.service.consumer.offset.CommitRequest;
import io.ottla.service.consumer.offset.CommitResult;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.coordinator.ConsumerFixture.Poll;
import io.ottla.service.coordinator.FaultyResolver.Fault;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests requests whose coordinator records are proposed, but are rejected or have an unknown
 * outcome.
 */
class RejectedProposalTest {
  @TempDir Path dataDir;

  @Test
  void retriesDecisionAfterRejectedProposal() throws IOException {
    try (FaultyResolver directory = open();
        ConsumerFixture fixture = ConsumerFixture.wrap(directory.deployment(), directory)) {
      fixture.publish("t", 0, "a", "b");
      long id = fixture.poll(Poll.subscribe("t").withManualCommit()).consumerId();

      directory.injectFault(Fault.REJECT_ONCE);

      assertThat(value(fixture.tryCommit(id)).committed())
          .containsExactly(new CommitResult.Committed("t", 0, 2));
      assertThat(fixture.committedOffset(id, 0)).isEqualTo(2);
    }
  }

  @Test
  void rejectedProposalsHaveNoEffect() throws IOException {
    try (FaultyResolver directory = open();
        ConsumerFixture fixture = ConsumerFixture.wrap(directory.deployment(), directory)) {
      fixture.publish("t", 0, "a", "b");
      long id = fixture.poll(Poll.subscribe("t").withManualCommit()).consumerId();

      directory.injectFault(Fault.REJECT_ALL);
      var error = error(fixture.tryCommit(id));
      directory.injectFault(Fault.NONE);

      assertThat(error.code()).isEqualTo(ErrorCode.NO_LEADER);
      assertThat(fixture.committedOffset(id, 0)).isEqualTo(-1);
      assertThat(value(fixture.tryCommit(id)).committed())
          .containsExactly(new CommitResult.Committed("t", 0, 2));
    }
  }

  @Test
  void coordinatorResumesOnlyAfterUnknownOutcomeIsResolved() throws IOException {
    try (FaultyResolver directory = open();
        ConsumerFixture fixture = ConsumerFixture.wrap(directory.deployment(), directory)) {
      fixture.publish("t", 0, "a", "b");
      PollResult first = fixture.poll(Poll.subscribe("t").withManualCommit());
      long id = first.consumerId();

      var commitRequest = new CommitRequest.UpToCursor(id, first.cursor());
      for (Fault fault : List.of(Fault.LOST, Fault.LOST_BUT_APPLIED)) {
        directory.injectFault(fault);
        assertThat(errorOf(() -> fixture.commitService.commit(commitRequest)).code())
            .isEqualTo(ErrorCode.COORDINATOR_CHANGED);
        await().until(() -> fixture.tryPoll(Poll.forConsumer(id)) instanceof ServiceResult.Ok<?>);
        assertThat(fixture.committedOffset(id, 0)).isEqualTo(fault == Fault.LOST ? -1 : 2);
      }
      fixture.publish("t", 0, "c");
      assertThat(texts(fixture.poll(Poll.forConsumer(id)))).containsExactly("c");
    }
  }

  @ParameterizedTest
  @EnumSource(
      value = Fault.class,
      names = {"THROW_EXCEPTION", "COORDINATOR_ERROR"})
  void coordinatorFailsRequestAndRecoversWhenProposingThrows(Fault fault) throws IOException {
    try (FaultyResolver directory = open();
        ConsumerFixture fixture = ConsumerFixture.wrap(directory.deployment(), directory)) {
      fixture.publish("t", 0, "a", "b");
      long id = fixture.poll(Poll.subscribe("t").withManualCommit()).consumerId();

      directory.injectFault(fault);
      assertThat(error(fixture.tryCommit(id)).code()).isEqualTo(ErrorCode.COORDINATOR_CHANGED);

      await().until(() -> fixture.tryPoll(Poll.forConsumer(id)) instanceof ServiceResult.Ok<?>);
      assertThat(value(fixture.tryCommit(id)).committed())
          .containsExactly(new CommitResult.Committed("t", 0, 2));
      assertThat(fixture.committedOffset(id, 0)).isEqualTo(2);
    }
  }

  @Test
  void unregistersConsumerWhoseJoinIsRejected() throws IOException {
    try (FaultyResolver directory = open();
        ConsumerFixture fixture = ConsumerFixture.wrap(directory.deployment(), directory)) {
      directory.injectFault(Fault.REJECT_ALL);

      assertThat(error(fixture.tryCreateConsumer(Optional.of("g"), "t")).code())
          .isEqualTo(ErrorCode.NO_LEADER);
      directory.injectFault(Fault.NONE);

      var cluster = directory.deployment().deployment().clusters().getFirst();
      await().until(() -> cluster.view().consumers().isEmpty());
      assertThat(fixture.describeGroups.list(Optional.empty(), GroupFilter.ALL)).isEmpty();
    }
  }

  @Test
  void consumerKeepsPositionWhenDeletionIsRejected() throws IOException {
    try (FaultyResolver directory = open();
        ConsumerFixture fixture = ConsumerFixture.wrap(directory.deployment(), directory)) {
      fixture.publish("t", 0, "a", "b");
      long id = fixture.poll(Poll.subscribe("t").withManualCommit()).consumerId();

      directory.injectFault(Fault.REJECT_ALL);
      assertThat(errorOf(() -> fixture.deleteService.delete(id)).code())
          .isEqualTo(ErrorCode.NO_LEADER);
      directory.injectFault(Fault.NONE);

      value(fixture.tryCommit(id));
      fixture.publish("t", 0, "c");
      assertThat(texts(fixture.poll(Poll.forConsumer(id).withManualCommit()))).containsExactly("c");
    }
  }

  @Test
  void completedDeletionIsNotForwardedToNewCoordinator() throws IOException {
    try (FaultyResolver directory = open();
        ConsumerFixture fixture = ConsumerFixture.wrap(directory.deployment(), directory)) {
      long id = fixture.poll(Poll.subscribe("t").withManualCommit()).consumerId();

      directory.injectFault(Fault.LOSE_LEADERSHIP);

      fixture.deleteService.delete(id);

      assertThat(directory.clusters().getFirst().view().consumers()).isEmpty();
    }
  }

  @Test
  void rejectedPollDoesNotEndStream() throws Exception {
    try (FaultyResolver directory = open();
        ConsumerFixture fixture = ConsumerFixture.wrap(directory.deployment(), directory)) {
      directory.deployment().createTopic("u", 1);
      fixture.publish("t", 0, "a");
      Poll first = Poll.subscribe("t").withManualCommit();
      try (EventStream stream = fixture.streamService.open(ConsumerFixture.request(first))) {
        stream.next(HangTimeout.DURATION);
        var otherTopicPoll =
            new Poll(
                Optional.of("u"),
                Optional.of(stream.consumerId().orElseThrow()),
                first.group(),
                first.cursor(),
                first.autoCommit(),
                first.limits(),
                first.from());

        directory.injectFault(Fault.REJECT_ALL);
        assertThat(error(fixture.tryPoll(otherTopicPoll)).code()).isEqualTo(ErrorCode.NO_LEADER);
        directory.injectFault(Fault.NONE);

        fixture.publish("t", 0, "b");
        var chunk = stream.next(HangTimeout.DURATION);
        assertThat(
                chunk.records().stream()
                    .flatMap(records -> records.records().stream())
                    .map(ConsumerFixture::text))
            .containsExactly("b");
      }
    }
  }

  private FaultyResolver open() throws IOException {
    TestDeployment deployment = TestDeployment.open(dataDir);
    deployment.createCluster("c1", 1);
    deployment.createTopic("t", 1);
    return new FaultyResolver(deployment);
  }
}
