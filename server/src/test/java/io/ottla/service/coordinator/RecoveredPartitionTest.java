package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.service.coordinator.ConsumerFixture.texts;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.OfflineRecovery;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.Consent;
import io.ottla.security.authorization.Owner;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.poll.PollResult.NamedPartition;
import io.ottla.service.consumer.poll.PollResult.Skipped;
import io.ottla.service.coordinator.ConsumerFixture.Poll;
import io.ottla.service.produce.AllocateProducerId;
import io.ottla.service.transaction.TransactionCoordinators;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.OpenTransactions.PendingOffsets;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionCommand.StageOffsets;
import io.ottla.state.transaction.TransactionStep.AddParticipants;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests consumers and transactions after a data group lost its latest entries in an unclean
 * recovery.
 */
@Tag("merge")
class RecoveredPartitionTest {
  private static final int BROKERS = 3;
  private static final int EVENTS = 20;
  private static final int CORRUPT_OFFSET = 10;
  private static final int PARTITION = 0;
  private static final Skipped LOST_RANGE =
      new Skipped(new NamedPartition("t", PARTITION), EVENTS, CORRUPT_OFFSET);

  @TempDir Path dataDir;

  /**
   * New events reuse the offsets of the lost ones. A consumer must not skip them as already read,
   * no matter when it resumes or whether it resumes from a committed offset or a cursor.
   */
  @Test
  void consumersAreNotifiedOfLostEventsAndReceiveNewOnes() throws IOException {
    long earlyId;
    long lateId;
    long resumingId;
    String cursor;
    try (ConsumerFixture fixture =
        ConsumerFixture.wrap(TestDeployment.openWithoutCheckpoints(dataDir))) {
      fixture.deployment.createCluster("c1", BROKERS);
      fixture.deployment.createTopic("t", 1);
      for (int i = 0; i < EVENTS; i++) {
        fixture.publish("t", PARTITION, "event-" + i);
      }
      earlyId = readAll(fixture, "early").consumerId();
      lateId = readAll(fixture, "late").consumerId();
      PollResult result = readAll(fixture, "resuming");
      resumingId = result.consumerId();
      cursor = result.cursor();
      value(fixture.tryCommit(earlyId));
      value(fixture.tryCommit(lateId));
      crashAndCorruptJournals(fixture, "event-" + CORRUPT_OFFSET, "event-" + (EVENTS - 1));
    }
    recoverOffline();

    try (ConsumerFixture fixture =
        ConsumerFixture.wrap(TestDeployment.openWithoutCheckpoints(dataDir))) {
      fixture.deployment.awaitPreferredLeaders();
      PollResult first = pollUntilNonEmpty(fixture, Poll.forConsumer(earlyId));
      assertThat(first.records()).isEmpty();
      assertThat(first.skipped()).containsExactly(LOST_RANGE);
      // Publish as many events as were lost, so that the log ends at the consumers' old position.
      String[] newEvents =
          IntStream.range(CORRUPT_OFFSET, EVENTS).mapToObj(i -> "new-" + i).toArray(String[]::new);
      fixture.publish("t", PARTITION, newEvents);
      fixture.coordinators.close();

      // Simulate a coordinator failover, which only the committed offsets survive.
      ConsumerFixture afterFailover = ConsumerFixture.wrap(fixture.deployment);
      for (Poll poll :
          List.of(
              Poll.forConsumer(earlyId),
              Poll.forConsumer(lateId),
              Poll.forConsumer(resumingId).withCursor(cursor))) {
        PollResult next = pollUntilNonEmpty(afterFailover, poll.withManualCommit());
        assertThat(next.skipped()).as("%s", poll).containsExactly(LOST_RANGE);
        assertThat(texts(next)).as("%s", poll).containsExactly(newEvents);
      }
      for (long consumer : List.of(earlyId, lateId, resumingId)) {
        PollResult emptyPoll =
            afterFailover.poll(afterFailover.nextPoll(consumer).withManualCommit());
        assertThat(emptyPoll.records())
            .as("records redelivered to consumer %d", consumer)
            .isEmpty();
        assertThat(emptyPoll.skipped()).isEmpty();
      }
      value(afterFailover.tryCommit(lateId));
      assertThat(afterFailover.committedOffset(lateId, PARTITION)).isEqualTo(EVENTS);
      afterFailover.coordinators.close();
    }
  }

  private void recoverOffline() throws IOException {
    try (var recovery =
        OfflineRecovery.open(List.of(dataDir), new SystemDisk(), InstantSource.system())) {
      recovery.recoverAllGroups("c1", OptionalInt.of(1), true);
    }
  }

  @Test
  void abortsOnlyTransactionLostByItsCoordinator() throws IOException {
    int participant = 1 + GroupCoordinators.dataGroupOf("lost-id", BROKERS) % BROKERS;
    try (ConsumerFixture fixture =
        ConsumerFixture.wrap(TestDeployment.openWithoutCheckpoints(dataDir))) {
      fixture.deployment.createCluster("c1", BROKERS);
      fixture.deployment.awaitPreferredLeaders();
      ServingCluster cluster = fixture.deployment.deployment().clusters().getFirst();
      beginTransaction(cluster, "kept-id", 1, participant);
      beginTransaction(cluster, "lost-id", 2, participant);
      crashAndCorruptJournals(fixture, "lost-id", "lost-id");
    }
    try (var recovery =
        OfflineRecovery.open(List.of(dataDir), new SystemDisk(), InstantSource.system())) {
      recovery.recoverAllGroups("c1", OptionalInt.of(1), true);
    }

    try (TestDeployment deployment = TestDeployment.openWithoutCheckpoints(dataDir);
        var coordinators =
            new TransactionCoordinators(
                deployment.deployment(), new AllocateProducerId(deployment.deployment()))) {
      DataGroup group = deployment.deployment().clusters().getFirst().dataGroup(participant);
      Callable<Optional<List<Long>>> openProducerIds =
          () ->
              group
                  .localLeader()
                  .map(leader ->
                      leader.transactions().openTransactions().all().stream()
                          .map(transaction -> transaction.producer().producerId())
                          .toList());
      await().until(openProducerIds, Optional.of(List.of(1L, 2L))::equals);
      coordinators.start();
      await()
          .during(Duration.ofMillis(500))
          .until(openProducerIds, Optional.of(List.of(1L))::equals);
    }
  }

  private static void beginTransaction(
      ServingCluster cluster, String transactionalId, long producerId, int participant) {
    DataGroup coordinatorGroup = GroupCoordinators.dataGroupOf(cluster, transactionalId);
    ProducerKey producer = new ProducerKey(producerId, (short) 0);
    submitUntilApplied(
        coordinatorGroup,
        new ApplyStep(
            transactionalId,
            new InitProducer(Owner.ANONYMOUS, Optional.empty(), 3_600_000),
            OptionalLong.of(producerId)));
    var joined =
        (CommandResult.TransactionOutcome)
            submitUntilApplied(
                coordinatorGroup,
                new ApplyStep(
                    transactionalId,
                    new AddParticipants(producer, new TreeSet<>(Set.of(participant)), true),
                    OptionalLong.empty()));
    var offsets = new PendingOffsets("g", new TreeSet<>(), DataEntryCodec.encode(List.of()));
    submitUntilApplied(
        cluster.dataGroup(participant),
        new StageOffsets(
            Owner.ANONYMOUS, producer, joined.id().orElseThrow().transactionNumber(), offsets));
  }

  private static CommandResult submitUntilApplied(DataGroup group, TransactionCommand command) {
    return await()
        .until(
            () -> group.submit(command), result -> !(result instanceof CommandResult.NotAppended));
  }

  /** Polls until a result contains records or a skipped range. */
  private static PollResult pollUntilNonEmpty(ConsumerFixture fixture, Poll poll) {
    return await()
        .until(
            () -> fixture.poll(poll.withLimits(500, Duration.ofSeconds(5))),
            result -> !result.records().isEmpty() || !result.skipped().isEmpty());
  }

  /**
   * Reads all events as the first member of a new consumer group. The group name is chosen so that
   * its offsets are stored outside the data group that the test corrupts.
   */
  private static PollResult readAll(ConsumerFixture fixture, String groupPrefix) {
    ServingCluster cluster = fixture.deployment.deployment().clusters().getFirst();
    int corruptGroup = cluster.view().topic("t").orElseThrow().groupOfPartition().get(PARTITION);
    String group =
        IntStream.iterate(0, i -> i + 1)
            .mapToObj(i -> groupPrefix + "-" + i)
            .filter(
                g -> GroupCoordinators.dataGroupOf(g, cluster.dataGroups().size()) != corruptGroup)
            .findFirst()
            .orElseThrow();
    PollResult result = fixture.poll(Poll.subscribe("t").withGroup(group).withManualCommit());
    assertThat(texts(result)).hasSize(EVENTS);
    return result;
  }

  /**
   * Waits until every journal contains {@code lastText}, crashes all brokers, and corrupts every
   * journal at {@code corruptText}.
   */
  private void crashAndCorruptJournals(ConsumerFixture fixture, String corruptText, String lastText)
      throws IOException {
    for (int broker = 1; broker <= BROKERS; broker++) {
      int brokerId = broker;
      await()
          .ignoreExceptions() // Files may be renamed during the scan.
          .until(() -> findJournalContaining(brokerId, lastText).isPresent());
    }
    for (int broker = 1; broker <= BROKERS; broker++) {
      new Clusters(fixture.deployment.deployment())
          .stopBroker("c1", broker, StopMode.CRASH, Consent.FORCE);
    }
    for (int broker = 1; broker <= BROKERS; broker++) {
      corruptJournal(broker, corruptText);
    }
  }

  /**
   * Flips one bit in the entry that contains {@code text}. Recovery loses that entry and all later
   * ones.
   */
  private void corruptJournal(int broker, String text) throws IOException {
    Path journal = findJournalContaining(broker, text).orElseThrow();
    byte[] bytes = Files.readAllBytes(journal);
    bytes[new String(bytes, ISO_8859_1).indexOf(text)] ^= 1;
    Files.write(journal, bytes);
  }

  private Optional<Path> findJournalContaining(int broker, String text) throws IOException {
    try (Stream<Path> paths = Files.walk(dataDir.resolve("c1/broker-" + broker + "/raft"))) {
      for (Path path : paths.filter(Files::isRegularFile).toList()) {
        if (Files.readString(path, ISO_8859_1).contains(text)) {
          return Optional.of(path);
        }
      }
    }
    return Optional.empty();
  }
}
