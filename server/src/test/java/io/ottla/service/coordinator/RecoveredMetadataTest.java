package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.platform.result.Rejections.errorOf;
import static io.ottla.service.coordinator.ConsumerFixture.texts;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.node.reassignment.MigrationSource;
import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.cluster.runtime.FaultInjectingDisk.Operation;
import io.ottla.cluster.runtime.OfflineRecovery;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Owner;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.admin.Readiness;
import io.ottla.service.admin.Topics;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.coordinator.ConsumerFixture.Poll;
import io.ottla.service.produce.AllocateProducerId;
import io.ottla.service.produce.AppendBatches;
import io.ottla.service.produce.ProduceMetrics;
import io.ottla.service.produce.RegisterProducer;
import io.ottla.service.produce.SchemaBudget;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.KafkaBatches;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.record.BatchValidationResult;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a cluster whose metadata group lost its latest entries in an unclean recovery, while the
 * data groups kept their newer state.
 */
@Tag("soak")
class RecoveredMetadataTest {
  private static final String LAST_ENTRY_MARKER = "the last entry";
  private static final Set<Operation> MUTATING_OPERATIONS =
      Set.of(Operation.CREATE, Operation.WRITE, Operation.FORCE, Operation.RENAME_OR_MKDIR);

  private final Disk disk = new SystemDisk();
  @TempDir private Path tempDir;
  private Path dataDir;

  @BeforeEach
  void createCheckpointedCluster() throws IOException {
    createCluster(1);
  }

  private void createCluster(int brokers) throws IOException {
    dataDir = Files.createDirectory(tempDir.resolve("data-" + brokers));
    try (ConsumerFixture fixture = open()) {
      fixture.deployment.createCluster("c1", brokers);
      fixture.deployment.createTopic("t", 1);
    }
  }

  @Test
  void doesNotReuseIdsAllocatedByLostEntries() throws Exception {
    long kafkaProducerId;
    long httpProducerId;
    long consumerId;
    try (ConsumerFixture fixture = open()) {
      kafkaProducerId = allocateProducerId(fixture);
      assertThat(append(fixture, kafkaProducerId, "old")).isEqualTo(new CommandResult.Appended(0));
      httpProducerId = registerHttpProducer(fixture);
      consumerId = fixture.poll(Poll.subscribe("t")).consumerId();
      value(fixture.tryCommit(consumerId));
      crashAndCorruptEntry(fixture, "allocate_producer_ids");
    }
    value(recover(disk, dataDir));

    try (ConsumerFixture fixture = open()) {
      assertThat(append(fixture, allocateProducerId(fixture), "new"))
          .isEqualTo(new CommandResult.Appended(1));
      assertThat(registerHttpProducer(fixture)).isGreaterThan(httpProducerId);
      PollResult result = fixture.poll(Poll.subscribe("t"));
      assertThat(result.consumerId()).isGreaterThan(consumerId);
      assertThat(texts(result)).containsExactly("old", "new");
    }
  }

  @Test
  void doesNotReuseIdsWhenSkipIdsEntriesAreLost() throws Exception {
    long usedId;
    long consumerId;
    try (ConsumerFixture fixture = open()) {
      // Restoring a backup skips ids in the same way.
      submit(fixture, new MetadataCommand.SkipIds(9_000_000, 5_000_000));
      usedId = allocateProducerId(fixture);
      append(fixture, usedId, "old");
      consumerId = fixture.poll(Poll.subscribe("t")).consumerId();
      crashAndCorruptEntry(fixture, "skip_ids");
    }
    value(recover(disk, dataDir));
    long unusedId;
    try (ConsumerFixture fixture = open()) {
      unusedId = allocateProducerId(fixture);
      assertThat(unusedId).isGreaterThan(usedId);
      crashAndCorruptEntry(fixture, "skip_ids");
    }
    value(recover(disk, dataDir));

    try (ConsumerFixture fixture = open()) {
      assertThat(allocateProducerId(fixture)).isGreaterThan(unusedId);
      assertThat(fixture.poll(Poll.subscribe("t")).consumerId()).isGreaterThan(consumerId);
    }
  }

  @Test
  void quarantinesTopicWhoseCreationIsLostAndKeepsItsEventsAndOffsets() throws Exception {
    createCluster(3);
    UUID id;
    try (ConsumerFixture fixture = open()) {
      fixture.deployment.createTopic("late", 4);
      id = topic(fixture, "late").id();
      fixture.publish("late", 1, "read");
      value(fixture.tryCommit(fixture.poll(Poll.subscribe("late").withGroup("g")).consumerId()));
      fixture.publish("late", 1, "unread");
      crashAndCorruptEntry(fixture, "\"name\":\"late\"");
    }
    String quarantinedName = "quarantined-" + id.toString().substring(0, 8) + "-late";

    List<String> report = value(recover(disk, dataDir));

    try (ConsumerFixture fixture = open()) {
      assertThat(cluster(fixture).view().topic(id).map(Topic::name)).contains(quarantinedName);
      assertThat(topic(fixture, quarantinedName).config().retentionMs()).isEqualTo(-1);
      assertThat(topic(fixture, quarantinedName).groupOfPartition()).containsExactly(2, 3, 1, 2);
      await()
          // Retry, because leadership moves back to the preferred brokers after startup.
          .untilAsserted(() ->
              assertThat(texts(fixture.poll(Poll.subscribe(quarantinedName))))
                  .containsExactly("read", "unread"));
      var coordinatorGroup = cluster(fixture).dataGroup(GroupCoordinators.dataGroupOf("g", 3));
      var groups = TestDeployment.awaitLeaderReplica(coordinatorGroup).groups();
      assertThat(groups.group("g").orElseThrow().offsets()).isNotEmpty();
      new Topics(fixture.deployment.deployment()).delete(Optional.empty(), quarantinedName);
    }
    assertThat(report).anyMatch(line -> line.contains("quarantined-"));
  }

  @Test
  void keepsAddedPartitionsAndLongerRetentionWhenAlterTopicIsLost() throws Exception {
    try (ConsumerFixture fixture = open()) {
      Topic topic = topic(fixture, "t");
      var infiniteRetention = topic.config().withRetentionHours(-1);
      submit(fixture, new MetadataCommand.AlterTopic(topic.id(), infiniteRetention, 3));
      await()
          .until(() -> cluster(fixture).maintenance().reconciler().isServed(topic(fixture, "t")));
      fixture.publish("t", 2, "in a new partition");
      await().until(() -> configOf(fixture, topic, 0).retentionMs() == -1);
      crashAndCorruptEntry(fixture, "alter_topic");
    }
    value(recover(disk, dataDir));

    try (ConsumerFixture fixture = open()) {
      assertThat(topic(fixture, "t").partitions()).isEqualTo(3);
      assertThat(topic(fixture, "t").config().retentionMs()).isEqualTo(-1);
      assertThat(texts(fixture.poll(Poll.subscribe("t")))).containsExactly("in a new partition");
    }
  }

  /** With a lower count, the fenced partition would reject all new event ids. */
  @Test
  void restoresPartitionCountThatOnlyAFenceRecords() throws Exception {
    try (ConsumerFixture fixture = open()) {
      Topic topic = topic(fixture, "t");
      var fence = new DataCommand.FencePartitionCount(topic.id(), 0, 5);
      assertThat(cluster(fixture).dataGroup(topic, 0).accumulator().submitAndAwait(List.of(fence)))
          .isEqualTo(CommandResult.DONE);
      allocateProducerId(fixture);
      crashAndCorruptEntry(fixture, "allocate_producer_ids");
    }
    value(recover(disk, dataDir));

    try (ConsumerFixture fixture = open()) {
      assertThat(topic(fixture, "t").partitions()).isEqualTo(5);
    }
  }

  /**
   * The topic's offsets restart at 0. Clients identify a topic by its id, so the id must change.
   */
  @Test
  void topicWhoseDeletionIsLostReappearsWithNewId() throws Exception {
    UUID id;
    try (ConsumerFixture fixture = open()) {
      id = topic(fixture, "t").id();
      fixture.publish("t", 0, "deleted");
      new Topics(fixture.deployment.deployment()).delete(Optional.empty(), "t");
      crashAndCorruptEntry(fixture, "delete_topic");
    }
    value(recover(disk, dataDir));

    try (ConsumerFixture fixture = open()) {
      assertThat(topic(fixture, "t").id()).isNotEqualTo(id);
    }
  }

  @Test
  void doesNotReuseIdsAfterAdoptingStaleDirectory() throws Exception {
    Path broker = dataDir.resolve("c1/broker-1");
    Path staleCopy = tempDir.resolve("older");
    copy(broker, staleCopy);
    long allocatedId;
    try (ConsumerFixture fixture = open()) {
      allocatedId = allocateProducerId(fixture);
    }
    disk.deleteTree(broker);
    try (var recovery = OfflineRecovery.open(List.of(dataDir), disk, InstantSource.system())) {
      recovery.adopt("c1", 1, staleCopy, true);
    }

    try (ConsumerFixture fixture = open()) {
      assertThat(allocateProducerId(fixture)).isGreaterThan(allocatedId);
    }
  }

  @Test
  void recoveryInterruptedAtAnyStepIsSafeToRetry() throws Exception {
    long allocatedId;
    try (ConsumerFixture fixture = open()) {
      allocatedId = allocateProducerId(fixture);
      crashAndCorruptEntry(fixture, "allocate_producer_ids");
    }
    Path corruptDir = dataDir;
    boolean interrupted = true;
    for (int step = 1; interrupted; step++) {
      dataDir = tempDir.resolve("stopped-" + step);
      copy(corruptDir, dataDir);

      interrupted = recoverWithFailureAt(step);

      // The second recovery may be rejected only if there is nothing left to recover.
      if (recover(disk, dataDir) instanceof ServiceResult.Rejected<List<String>>(var error)) {
        assertThat(error.detail()).as("step %d", step).contains("without data loss");
      }
      try (ConsumerFixture fixture = open()) {
        assertThat(allocateProducerId(fixture)).as("step %d", step).isGreaterThan(allocatedId);
      }
      disk.deleteTree(dataDir);
    }
  }

  @Test
  void rejectsRequestsUntilStartupCompletesRecovery() throws Exception {
    long allocatedId;
    try (ConsumerFixture fixture = open()) {
      allocatedId = allocateProducerId(fixture);
      crashAndCorruptEntry(fixture, "allocate_producer_ids");
    }
    value(recover(disk, dataDir));
    FaultInjectingDisk failingDisk = new FaultInjectingDisk();
    AtomicInteger attempts = new AtomicInteger();
    failingDisk.setFault((operation, path) -> {
      if (MUTATING_OPERATIONS.contains(operation) && path.toString().contains("/cluster.")) {
        attempts.addAndGet(Thread.currentThread().getName().startsWith("recovery") ? 1 : 0);
        throw new IOException("simulated full disk");
      }
    });

    try (ConsumerFixture fixture =
        ConsumerFixture.wrap(TestDeployment.open(TestDeployment.config(failingDisk, dataDir)))) {
      await().until(() -> attempts.get() > 0);
      assertThat(new Readiness(fixture.deployment.deployment()).reasonsNotReady())
          .anyMatch(reason -> reason.contains("recovered manually"));
      assertThat(errorOf(() -> registerHttpProducer(fixture)).code().retriable()).isTrue();
      assertThat(error(fixture.tryPoll(Poll.subscribe("t"))).code().retriable()).isTrue();
    }

    try (ConsumerFixture fixture = open()) {
      assertThat(allocateProducerId(fixture)).isGreaterThan(allocatedId);
    }
  }

  @Test
  void rejectsSingleNodeMigrationUntilStartupCompletesRecovery() throws Exception {
    createCluster(3);
    try (ConsumerFixture fixture = open()) {
      allocateProducerId(fixture);
      crashAndCorruptEntry(fixture, "allocate_producer_ids");
    }
    value(recover(disk, dataDir));

    assertThatThrownBy(() -> MigrationSource.open(disk, List.of(dataDir), 3, tempDir))
        .hasMessageContaining("run this server standalone");

    open().close();
    assertThat(MigrationSource.open(disk, List.of(dataDir), 3, tempDir).hasClusters()).isTrue();
  }

  @Test
  void rejectsGroupRecoveryInMultiNodeDeployment() throws Exception {
    try (ConsumerFixture fixture = open()) {
      allocateProducerId(fixture);
      crashAndCorruptEntry(fixture, "allocate_producer_ids");
    }
    NodeFiles files = new NodeFiles(disk, dataDir);
    NodeFile nodeFile = files.open();
    List<UUID> nodes = List.of(nodeFile.uuid(), UUID.randomUUID(), UUID.randomUUID());
    files.write(nodeFile.memberOf(UUID.randomUUID(), nodes, List.of()));

    assertThat(error(recover(disk, dataDir)).detail()).contains("recover-cells");
  }

  private ConsumerFixture open() throws IOException {
    ConsumerFixture fixture = ConsumerFixture.wrap(TestDeployment.openWithoutCheckpoints(dataDir));
    fixture.deployment.awaitPreferredLeaders();
    return fixture;
  }

  /**
   * Crashes all brokers and, on each, flips a bit in the first metadata entry that contains {@code
   * text}. Recovery loses that entry and all later ones.
   */
  private void crashAndCorruptEntry(ConsumerFixture fixture, String text) throws IOException {
    // Append another entry, because a corrupt last entry would be treated as a torn write.
    submit(fixture, new MetadataCommand.RegisterProducer(LAST_ENTRY_MARKER, Owner.ANONYMOUS));
    int brokers = cluster(fixture).brokers().size();
    for (int broker = 1; broker <= brokers; broker++) {
      int id = broker;
      await()
          .ignoreExceptions()
          .until(() -> findJournalContaining(id, LAST_ENTRY_MARKER).isPresent());
    }
    for (int broker = 1; broker <= brokers; broker++) {
      new Clusters(fixture.deployment.deployment())
          .stopBroker("c1", broker, StopMode.CRASH, Consent.FORCE);
    }
    for (int broker = 1; broker <= brokers; broker++) {
      Path journal = findJournalContaining(broker, text).orElseThrow();
      byte[] bytes = Files.readAllBytes(journal);
      bytes[new String(bytes, ISO_8859_1).indexOf(text)] ^= 1;
      Files.write(journal, bytes);
    }
  }

  private Optional<Path> findJournalContaining(int broker, String text) throws IOException {
    try (Stream<Path> paths = Files.walk(dataDir.resolve("c1/broker-" + broker + "/raft"))) {
      for (Path journal : paths.filter(Files::isRegularFile).toList()) {
        if (Files.readString(journal, ISO_8859_1).contains(text)) {
          return Optional.of(journal);
        }
      }
    }
    return Optional.empty();
  }

  private static ServiceResult<List<String>> recover(Disk disk, Path dataDir) throws IOException {
    try (var recovery = OfflineRecovery.open(List.of(dataDir), disk, InstantSource.system())) {
      return ServiceResult.of(() -> recovery.recoverGroup("c1", 0, OptionalInt.of(1), true));
    }
  }

  /**
   * Runs a recovery in which every mutating disk operation fails, starting with number {@code step}
   * (1-based).
   *
   * @return true if the recovery reached that operation
   */
  private boolean recoverWithFailureAt(int step) {
    FaultInjectingDisk failingDisk = new FaultInjectingDisk();
    AtomicInteger steps = new AtomicInteger();
    failingDisk.setFault((operation, _) -> {
      if (MUTATING_OPERATIONS.contains(operation) && steps.incrementAndGet() >= step) {
        throw new IOException("simulated power failure");
      }
    });
    try {
      value(recover(failingDisk, dataDir));
    } catch (IOException e) {
      assertThat(e).hasMessageContaining("simulated power failure");
    }
    return steps.get() >= step;
  }

  private static Cluster cluster(ConsumerFixture fixture) {
    return fixture.deployment.deployment().onlineClusters().getFirst();
  }

  private static Topic topic(ConsumerFixture fixture, String name) {
    return cluster(fixture).view().topic(name).orElseThrow();
  }

  private static PartitionConfig configOf(ConsumerFixture fixture, Topic topic, int partition) {
    var configs = TestDeployment.awaitLeaderReplica(cluster(fixture).dataGroup(1)).configs();
    return configs.get(new PartitionId(topic.id(), partition));
  }

  private static void submit(ConsumerFixture fixture, MetadataCommand command) {
    cluster(fixture).submit(command, HangTimeout.DURATION);
  }

  private static long allocateProducerId(ConsumerFixture fixture) {
    return new AllocateProducerId(fixture.deployment.deployment()).allocate("c1");
  }

  private static long registerHttpProducer(ConsumerFixture fixture) {
    return new RegisterProducer(fixture.deployment.deployment())
        .register(Optional.empty(), "p")
        .id();
  }

  /** Appends the first batch of a Kafka producer. */
  private static CommandResult append(ConsumerFixture fixture, long producerId, String value)
      throws InterruptedException {
    var service = new AppendBatches(fixture.deployment.deployment(), new ProduceMetrics());
    Topic topic = topic(fixture, "t");
    ByteBuffer bytes = KafkaBatches.batch(producerId, 0, 0, value);
    var validation =
        (BatchValidationResult.Valid)
            service.validate(cluster(fixture), topic, bytes, true, new SchemaBudget());
    var batches = List.of(new AppendBatches.Batch(topic, 0, bytes, validation));
    return service
        .begin(cluster(fixture), batches, System.nanoTime() + HangTimeout.DURATION.toNanos())
        .await()
        .getFirst();
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)));
      }
    }
  }
}
