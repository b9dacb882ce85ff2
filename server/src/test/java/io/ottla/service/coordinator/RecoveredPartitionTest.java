package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.service.coordinator.Consuming.texts;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.OfflineRecovery;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.poll.PollEvents.PollResult.NamedPartition;
import io.ottla.service.consumer.poll.PollEvents.PollResult.Skipped;
import io.ottla.service.coordinator.Consuming.Poll;
import io.ottla.service.produce.AllocateProducerId;
import io.ottla.service.transaction.TransactionCoordinators;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataEntryCodec;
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
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consumers and transactions of a group that was recovered without its last entries. */
class RecoveredPartitionTest {
  private static final int BROKERS = 3;
  private static final int EVENTS = 20;
  private static final int DAMAGED = 10;
  private static final int PARTITION = 0;
  private static final Skipped LOST =
      new Skipped(new NamedPartition("t", PARTITION), EVENTS, DAMAGED);

  @TempDir Path data;

  /**
   * The offsets of the lost events are given to new ones. A consumer must not take these for events
   * that it has read, whenever it comes back and wherever it kept its position.
   */
  @Test
  void consumersOfLostEventsAreToldAndGetTheNewOnes() throws IOException {
    long early;
    long late;
    long resuming;
    String cursor;
    try (Consuming it = Consuming.over(TestDeployment.openWithoutCheckpoints(data))) {
      it.deployment.createCluster("c1", BROKERS);
      it.deployment.createTopic("t", 1);
      for (int i = 0; i < EVENTS; i++) {
        it.publish("t", PARTITION, "event-" + i);
      }
      early = readAll(it, "early").consumerId();
      late = readAll(it, "late").consumerId();
      PollResult read = readAll(it, "resuming");
      resuming = read.consumerId();
      cursor = read.cursor();
      value(it.tryCommit(early));
      value(it.tryCommit(late));
      loseTheEnd(it, "event-" + DAMAGED, "event-" + (EVENTS - 1));
    }
    try (var recover =
        OfflineRecovery.open(List.of(data), new SystemDisk(), InstantSource.system())) {
      value(recover.recoverAllGroups("c1", 1, true));
    }

    try (Consuming it = Consuming.over(TestDeployment.openWithoutCheckpoints(data))) {
      it.deployment.awaitPreferredLeaders();
      PollResult first = next(it, Poll.as(early));
      assertThat(first.records()).isEmpty();
      assertThat(first.skipped()).containsExactly(LOST);
      // As many as were lost: the consumers then stand at the same offset as before.
      String[] fresh =
          IntStream.range(DAMAGED, EVENTS).mapToObj(i -> "new-" + i).toArray(String[]::new);
      it.publish("t", PARTITION, fresh);
      it.coordinators.close();

      // Another broker coordinates the groups now, and knows only what was committed.
      Consuming later = Consuming.over(it.deployment);
      for (Poll poll : List.of(Poll.as(early), Poll.as(late), Poll.as(resuming).after(cursor))) {
        PollResult next = next(later, poll.manual());
        assertThat(next.skipped()).as("%s", poll).containsExactly(LOST);
        assertThat(texts(next)).as("%s", poll).containsExactly(fresh);
      }
      for (long consumer : List.of(early, late, resuming)) {
        PollResult after = later.poll(Poll.as(consumer).manual());
        assertThat(after.records()).as("given again to consumer %d", consumer).isEmpty();
        assertThat(after.skipped()).isEmpty();
      }
      value(later.tryCommit(late));
      assertThat(later.committed(late, PARTITION)).isEqualTo(EVENTS);
      later.coordinators.close();
    }
  }

  @Test
  void aTransactionThatItsHomeHasLostIsAbortedAndNoOther() throws IOException {
    int written = 1 + GroupCoordinators.dataGroupOf("lost-id", BROKERS) % BROKERS;
    try (Consuming it = Consuming.over(TestDeployment.openWithoutCheckpoints(data))) {
      it.deployment.createCluster("c1", BROKERS);
      it.deployment.awaitPreferredLeaders();
      ServingCluster cluster = it.deployment.deployment().clusters().getFirst();
      beginTransaction(cluster, "kept-id", 1, written);
      beginTransaction(cluster, "lost-id", 2, written);
      loseTheEnd(it, "lost-id", "lost-id");
    }
    try (var recover =
        OfflineRecovery.open(List.of(data), new SystemDisk(), InstantSource.system())) {
      value(recover.recoverAllGroups("c1", 1, true));
    }

    try (TestDeployment it = TestDeployment.openWithoutCheckpoints(data);
        var homes =
            new TransactionCoordinators(it.deployment(), new AllocateProducerId(it.deployment()))) {
      DataGroup group = it.deployment().clusters().getFirst().dataGroup(written);
      Callable<Optional<List<Long>>> open =
          () ->
              group
                  .localLeader()
                  .map(
                      led ->
                          led.transactions().openTransactions().all().stream()
                              .map(one -> one.producer().producerId())
                              .toList());
      await().atMost(Duration.ofSeconds(30)).until(open, Optional.of(List.of(1L, 2L))::equals);
      homes.start();
      await()
          .atMost(Duration.ofSeconds(30))
          .during(Duration.ofMillis(500))
          .until(open, Optional.of(List.of(1L))::equals);
    }
  }

  private static void beginTransaction(
      ServingCluster cluster, String name, long producerId, int written) {
    DataGroup home = GroupCoordinators.dataGroupOf(cluster, name);
    ProducerKey producer = new ProducerKey(producerId, (short) 0);
    applied(
        home,
        new ApplyStep(
            name, new InitProducer(Optional.empty(), 3_600_000), OptionalLong.of(producerId)));
    var joined =
        (CommandResult.TransactionOutcome)
            applied(
                home,
                new ApplyStep(
                    name,
                    new AddParticipants(producer, new TreeSet<>(Set.of(written)), true),
                    OptionalLong.empty()));
    var offsets = new PendingOffsets("g", new TreeSet<>(), DataEntryCodec.encode(List.of()));
    applied(
        cluster.dataGroup(written),
        new StageOffsets(producer, joined.id().orElseThrow().transactionNumber(), offsets));
  }

  private static CommandResult applied(DataGroup group, TransactionCommand change) {
    return await()
        .until(
            () -> group.submit(change), outcome -> !(outcome instanceof CommandResult.NotAppended));
  }

  /** Polls until there is something to answer. */
  private static PollResult next(Consuming it, Poll poll) {
    return await()
        .atMost(Duration.ofSeconds(30))
        .until(
            () -> it.poll(poll.within(500, Duration.ofSeconds(5))),
            result -> !result.records().isEmpty() || !result.skipped().isEmpty());
  }

  /** Reads all events as the first consumer of a group whose commits survive the damage. */
  private static PollResult readAll(Consuming it, String name) {
    ServingCluster cluster = it.deployment.deployment().clusters().getFirst();
    int damaged = cluster.view().topic("t").orElseThrow().groupOfPartition().get(PARTITION);
    String group =
        IntStream.iterate(0, i -> i + 1)
            .mapToObj(i -> name + "-" + i)
            .filter(g -> GroupCoordinators.dataGroupOf(g, cluster.dataGroups().size()) != damaged)
            .findFirst()
            .orElseThrow();
    PollResult read = it.poll(Poll.subscribe("t").group(group).manual());
    assertThat(texts(read)).hasSize(EVENTS);
    return read;
  }

  /** All brokers crash, and all journals are damaged at the same event. */
  private void loseTheEnd(Consuming it, String first, String last) throws IOException {
    for (int broker = 1; broker <= BROKERS; broker++) {
      int follower = broker;
      await()
          .ignoreExceptions() // files may get another name while they are looked at
          .until(() -> journalWith(follower, last).isPresent());
    }
    for (int broker = 1; broker <= BROKERS; broker++) {
      value(new Clusters(it.deployment.deployment()).stopBroker("c1", broker, StopMode.CRASH));
    }
    for (int broker = 1; broker <= BROKERS; broker++) {
      damageJournal(broker, first);
    }
  }

  /** One bit of one event changes; all behind it is lost with it. */
  private void damageJournal(int broker, String text) throws IOException {
    Path journal = journalWith(broker, text).orElseThrow();
    byte[] bytes = Files.readAllBytes(journal);
    bytes[new String(bytes, ISO_8859_1).indexOf(text)] ^= 1;
    Files.write(journal, bytes);
  }

  private Optional<Path> journalWith(int broker, String text) throws IOException {
    try (Stream<Path> all = Files.walk(data.resolve("c1/broker-" + broker + "/raft"))) {
      for (Path path : all.filter(Files::isRegularFile).toList()) {
        if (Files.readString(path, ISO_8859_1).contains(text)) {
          return Optional.of(path);
        }
      }
    }
    return Optional.empty();
  }
}
