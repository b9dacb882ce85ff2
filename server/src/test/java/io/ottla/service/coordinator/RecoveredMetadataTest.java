package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.service.coordinator.Consuming.texts;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.reassignment.MigrationSource;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.cluster.runtime.FaultInjectingDisk.Operation;
import io.ottla.cluster.runtime.OfflineRecovery;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.admin.Readiness;
import io.ottla.service.admin.Topics;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.coordinator.Consuming.Poll;
import io.ottla.service.produce.AllocateProducerId;
import io.ottla.service.produce.AppendBatches;
import io.ottla.service.produce.ProduceEvents.ProduceCounts;
import io.ottla.service.produce.RegisterProducer;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.KafkaBatches;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.record.BatchValidationResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster whose metadata went back by hand, while its data groups have all that came later. */
@Tag("slow")
class RecoveredMetadataTest {
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final String LAST = "the last entry";
  private static final Set<Operation> CHANGES =
      Set.of(Operation.CREATE, Operation.WRITE, Operation.FORCE, Operation.RENAME_OR_MKDIR);

  private final Disk disk = new SystemDisk();
  @TempDir private Path temp;
  private Path data;

  @BeforeEach
  void aClusterWithACheckpoint() throws IOException {
    makeCluster(1);
  }

  private void makeCluster(int brokers) throws IOException {
    data = Files.createDirectory(temp.resolve("data-" + brokers));
    try (Consuming it = open()) {
      it.deployment.createCluster("c1", brokers);
      it.deployment.createTopic("t", 1);
    }
  }

  @Test
  void idsThatOnlyLostEntriesHadGivenAreNotGivenAgain() throws Exception {
    long kafka;
    long http;
    long consumer;
    try (Consuming it = open()) {
      kafka = kafkaProducer(it);
      assertThat(append(it, kafka, "old")).isEqualTo(new CommandResult.Appended(0));
      http = value(httpProducer(it));
      consumer = it.poll(Poll.subscribe("t")).consumerId();
      value(it.tryCommit(consumer));
      loseFrom(it, "allocate_producer_ids");
    }
    value(recover(disk, data));

    try (Consuming it = open()) {
      assertThat(append(it, kafkaProducer(it), "new")).isEqualTo(new CommandResult.Appended(1));
      assertThat(value(httpProducer(it))).isGreaterThan(http);
      PollResult read = it.poll(Poll.subscribe("t"));
      assertThat(read.consumerId()).isGreaterThan(consumer);
      assertThat(texts(read)).containsExactly("old", "new");
    }
  }

  @Test
  void idsAreNotGivenAgainIfTheEntriesThatLeftOthersOutAreLostToo() throws Exception {
    long used;
    long consumer;
    try (Consuming it = open()) {
      submit(it, new MetadataCommand.SkipIds(9_000_000, 5_000_000)); // as a restore does
      used = kafkaProducer(it);
      append(it, used, "old");
      consumer = it.poll(Poll.subscribe("t")).consumerId();
      loseFrom(it, "skip_ids");
    }
    value(recover(disk, data));
    long unused;
    try (Consuming it = open()) {
      unused = kafkaProducer(it);
      assertThat(unused).isGreaterThan(used);
      loseFrom(it, "skip_ids");
    }
    value(recover(disk, data));

    try (Consuming it = open()) {
      assertThat(kafkaProducer(it)).isGreaterThan(unused);
      assertThat(it.poll(Poll.subscribe("t")).consumerId()).isGreaterThan(consumer);
    }
  }

  @Test
  void aTopicThatOnlyLostEntriesKnewIsSetAsideWithItsEventsAndCommits() throws Exception {
    makeCluster(3);
    UUID id;
    try (Consuming it = open()) {
      it.deployment.createTopic("late", 4);
      id = topic(it, "late").id();
      it.publish("late", 1, "read");
      value(it.tryCommit(it.poll(Poll.subscribe("late").group("g")).consumerId()));
      it.publish("late", 1, "unread");
      loseFrom(it, "\"name\":\"late\"");
    }
    String aside = "set-aside-" + id.toString().substring(0, 8) + "-late";

    List<String> said = value(recover(disk, data));

    try (Consuming it = open()) {
      assertThat(cluster(it).view().topic(id).map(Topic::name)).contains(aside);
      assertThat(topic(it, aside).config().retentionMs()).isEqualTo(-1);
      assertThat(topic(it, aside).groupOfPartition()).containsExactly(2, 3, 1, 2);
      await()
          .atMost(LONG) // leaderships return to their preferred brokers after a start
          .untilAsserted(
              () ->
                  assertThat(texts(it.poll(Poll.subscribe(aside))))
                      .containsExactly("read", "unread"));
      var coordinating = cluster(it).dataGroup(GroupCoordinators.dataGroupOf("g", 3));
      var groups = TestDeployment.awaitLeaderReplica(coordinating).groups();
      assertThat(groups.group("g").orElseThrow().offsets()).isNotEmpty();
      value(new Topics(it.deployment.deployment()).delete(Optional.empty(), aside));
    }
    assertThat(said).anyMatch(line -> line.contains("set-aside-"));
  }

  @Test
  void partitionsAndALongerRetentionThatOnlyLostEntriesKnewStay() throws Exception {
    try (Consuming it = open()) {
      Topic topic = topic(it, "t");
      var forEver = topic.config().withRetentionHours(-1);
      submit(it, new MetadataCommand.AlterTopic(topic.id(), forEver, 3));
      await()
          .atMost(LONG)
          .until(() -> cluster(it).maintenance().reconciler().isServed(topic(it, "t")));
      it.publish("t", 2, "in a new partition");
      await().atMost(LONG).until(() -> configOf(it, topic, 0).retentionMs() == -1);
      loseFrom(it, "alter_topic");
    }
    value(recover(disk, data));

    try (Consuming it = open()) {
      assertThat(topic(it, "t").partitions()).isEqualTo(3);
      assertThat(topic(it, "t").config().retentionMs()).isEqualTo(-1);
      assertThat(texts(it.poll(Poll.subscribe("t")))).containsExactly("in a new partition");
    }
  }

  /** Its offsets begin at 0 again, and clients know a topic by its id. */
  @Test
  void aTopicWhoseDeletionIsLostComesBackWithAnotherId() throws Exception {
    UUID id;
    try (Consuming it = open()) {
      id = topic(it, "t").id();
      it.publish("t", 0, "deleted");
      value(new Topics(it.deployment.deployment()).delete(Optional.empty(), "t"));
      loseFrom(it, "delete_topic");
    }
    value(recover(disk, data));

    try (Consuming it = open()) {
      assertThat(topic(it, "t").id()).isNotEqualTo(id);
    }
  }

  @Test
  void anOlderDirectoryThatIsAdoptedGivesNoIdAgain() throws Exception {
    Path broker = data.resolve("c1/broker-1");
    Path older = temp.resolve("older");
    copy(broker, older);
    long given;
    try (Consuming it = open()) {
      given = kafkaProducer(it);
    }
    disk.deleteTree(broker);
    try (var recover = OfflineRecovery.open(List.of(data), disk, InstantSource.system())) {
      value(recover.adopt("c1", 1, older, true));
    }

    try (Consuming it = open()) {
      assertThat(kafkaProducer(it)).isGreaterThan(given);
    }
  }

  @Test
  @Timeout(300)
  void aRecoveryThatIsStoppedAtAnyStepEndsWholeOrRefused() throws Exception {
    long given;
    try (Consuming it = open()) {
      given = kafkaProducer(it);
      loseFrom(it, "allocate_producer_ids");
    }
    Path damaged = data;
    boolean wasStopped = true;
    for (int step = 1; wasStopped; step++) {
      data = temp.resolve("stopped-" + step);
      copy(damaged, data);

      wasStopped = recoverUpTo(step);

      // It is refused only if nothing is left to do.
      if (recover(disk, data) instanceof ServiceResult.Rejected<List<String>>(var refusal)) {
        assertThat(refusal.detail()).as("step %d", step).contains("nothing has to be given up");
      }
      try (Consuming it = open()) {
        assertThat(kafkaProducer(it)).as("step %d", step).isGreaterThan(given);
      }
      disk.deleteTree(data);
    }
  }

  @Test
  void aStartThatCannotEndTheRecoveryServesNothingAndTheNextOneEndsIt() throws Exception {
    long given;
    try (Consuming it = open()) {
      given = kafkaProducer(it);
      loseFrom(it, "allocate_producer_ids");
    }
    value(recover(disk, data));
    FaultInjectingDisk failing = new FaultInjectingDisk();
    AtomicInteger attempts = new AtomicInteger();
    failing.setFault(
        (operation, path) -> {
          if (CHANGES.contains(operation) && path.toString().contains("/cluster.")) {
            attempts.addAndGet(Thread.currentThread().getName().startsWith("recovery") ? 1 : 0);
            throw new IOException("no room");
          }
        });

    try (Consuming it = Consuming.over(TestDeployment.open(TestDeployment.config(failing, data)))) {
      await().atMost(LONG).until(() -> attempts.get() > 0);
      assertThat(new Readiness(it.deployment.deployment()).reasonsNotReady())
          .anyMatch(reason -> reason.contains("recovered by hand"));
      assertThat(error(httpProducer(it)).code().retriable()).isTrue();
      assertThat(error(it.tryPoll(Poll.subscribe("t"))).code().retriable()).isTrue();
    }

    try (Consuming it = open()) {
      assertThat(kafkaProducer(it)).isGreaterThan(given);
    }
  }

  @Test
  void aServerBecomesOneOfSeveralNodesOnlyAfterAStartHasEndedTheRecovery() throws Exception {
    try (Consuming it = open()) {
      kafkaProducer(it);
      loseFrom(it, "allocate_producer_ids");
    }
    value(recover(disk, data));

    assertThatThrownBy(() -> MigrationSource.open(disk, List.of(data), 1, temp))
        .hasMessageContaining("start this server alone");

    open().close();
    assertThat(MigrationSource.open(disk, List.of(data), 1, temp).hasClusters()).isTrue();
  }

  @Test
  void aGroupIsNotRecoveredOnOneOfSeveralNodes() throws Exception {
    try (Consuming it = open()) {
      kafkaProducer(it);
      loseFrom(it, "allocate_producer_ids");
    }
    NodeFiles files = new NodeFiles(disk, data);
    NodeFile own = files.open();
    List<UUID> nodes = List.of(own.uuid(), UUID.randomUUID(), UUID.randomUUID());
    files.write(own.memberOf(UUID.randomUUID(), nodes, List.of()));

    assertThat(error(recover(disk, data)).detail()).contains("--standalone");
  }

  private Consuming open() throws IOException {
    Consuming it = Consuming.over(TestDeployment.openWithoutCheckpoints(data));
    it.deployment.awaitPreferredLeaders();
    return it;
  }

  /** All brokers crash, and a bit flips in the first entry of the metadata with this text. */
  private void loseFrom(Consuming it, String text) throws IOException {
    // Damage in the last entry would pass for a torn write.
    submit(it, new MetadataCommand.RegisterProducer(LAST));
    int brokers = cluster(it).brokers().size();
    for (int broker = 1; broker <= brokers; broker++) {
      int id = broker;
      await().atMost(LONG).ignoreExceptions().until(() -> journalWith(id, LAST).isPresent());
    }
    for (int broker = 1; broker <= brokers; broker++) {
      value(new Clusters(it.deployment.deployment()).stopBroker("c1", broker, StopMode.CRASH));
    }
    for (int broker = 1; broker <= brokers; broker++) {
      Path journal = journalWith(broker, text).orElseThrow();
      byte[] bytes = Files.readAllBytes(journal);
      bytes[new String(bytes, ISO_8859_1).indexOf(text)] ^= 1;
      Files.write(journal, bytes);
    }
  }

  private Optional<Path> journalWith(int broker, String text) throws IOException {
    try (Stream<Path> all = Files.walk(data.resolve("c1/broker-" + broker + "/raft"))) {
      for (Path journal : all.filter(Files::isRegularFile).toList()) {
        if (Files.readString(journal, ISO_8859_1).contains(text)) {
          return Optional.of(journal);
        }
      }
    }
    return Optional.empty();
  }

  private static ServiceResult<List<String>> recover(Disk disk, Path data) throws IOException {
    try (var recover = OfflineRecovery.open(List.of(data), disk, InstantSource.system())) {
      return recover.recoverGroup("c1", 0, 1, true);
    }
  }

  /** Lets this change of the disk fail, and all later ones. Returns whether there was one. */
  private boolean recoverUpTo(int step) {
    FaultInjectingDisk failing = new FaultInjectingDisk();
    AtomicInteger steps = new AtomicInteger();
    failing.setFault(
        (operation, _) -> {
          if (CHANGES.contains(operation) && steps.incrementAndGet() >= step) {
            throw new IOException("no power");
          }
        });
    try {
      value(recover(failing, data));
    } catch (IOException e) {
      assertThat(e).hasMessageContaining("no power");
    }
    return steps.get() >= step;
  }

  private static Cluster cluster(Consuming it) {
    return it.deployment.deployment().onlineClusters().getFirst();
  }

  private static Topic topic(Consuming it, String name) {
    return cluster(it).view().topic(name).orElseThrow();
  }

  private static PartitionConfig configOf(Consuming it, Topic topic, int partition) {
    var configs = TestDeployment.awaitLeaderReplica(cluster(it).dataGroup(1)).configs();
    return configs.get(new PartitionId(topic.id(), partition));
  }

  private static void submit(Consuming it, MetadataCommand command) {
    value(cluster(it).submit(command, LONG));
  }

  private static long kafkaProducer(Consuming it) {
    return value(new AllocateProducerId(it.deployment.deployment()).allocate("c1"));
  }

  private static ServiceResult<Long> httpProducer(Consuming it) {
    return new RegisterProducer(it.deployment.deployment())
        .register(Optional.empty(), "p")
        .then(producer -> ServiceResult.ok(producer.id()));
  }

  /** Appends the first batch of a Kafka producer. */
  private static CommandResult append(Consuming it, long producer, String value)
      throws InterruptedException {
    var use = new AppendBatches(it.deployment.deployment(), new ProduceCounts());
    Topic topic = topic(it, "t");
    ByteBuffer bytes = KafkaBatches.batch(producer, 0, 0, value);
    var sound = (BatchValidationResult.Valid) use.check(topic, bytes, true);
    var batches = List.of(new AppendBatches.Batch(topic, 0, bytes, sound));
    return use.begin(cluster(it), batches, System.nanoTime() + LONG.toNanos()).await().getFirst();
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path path : all.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)));
      }
    }
  }
}
