package io.ottla.service.admin.backup;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.Cluster;
import io.ottla.platform.result.Appended;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.admin.backup.BackupScene.At;
import io.ottla.service.consumer.kafka.GroupOffsets;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProducerSequence;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.TimestampType;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.DataCommand;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups of a cluster that goes on working, and what becomes of them in another deployment. */
@Execution(ExecutionMode.CONCURRENT)
class BackupTest {
  @TempDir Path data;
  @TempDir Path elsewhere;

  private final long seed = Long.getLong("ottla.seed", System.nanoTime());
  private final Random random = new Random(seed);

  /**
   * Events, compactions, commits and a crash of a broker go on while the backup is written. What is
   * restored is exactly what was acked below the cut, and nothing acked before the backup lacks.
   */
  @Test
  void aBackupUnderLoadHoldsAllThatWasAckedBeforeIt() throws Exception {
    try (var scene = new BackupScene(data);
        var other = new BackupScene(elsewhere)) {
      scene.deployment.createCluster("c1", 3);
      scene.createTopic("c1", "plain", 3, CleanupPolicy.DELETE);
      scene.createTopic("c1", "table", 2, CleanupPolicy.COMPACT);
      Map<String, Map<At, String>> acked =
          Map.of("plain", new ConcurrentHashMap<>(), "table", new ConcurrentHashMap<>());
      publish(scene, acked, 200);
      scene.commit("c1", "g1", "plain", 0, 5);
      Map<String, Map<At, String>> before = new HashMap<>();
      acked.forEach((topic, events) -> before.put(topic, Map.copyOf(events)));
      AtomicBoolean done = new AtomicBoolean();
      Thread load = Thread.ofPlatform().start(() -> publishUntil(scene, acked, done));

      ByteArrayOutputStream backup = new ByteArrayOutputStream();
      int crashAt = random.nextInt(20_000);
      scene.backupTo(new HookedOutput(backup, crashAt, () -> crashAndCompact(scene)), "c1");
      done.set(true);
      load.join();
      var restored = value(other.restore(backup.toByteArray(), "copy"));

      assertThat(restored.topics()).containsExactly("plain", "table");
      for (String topic : restored.topics()) {
        NavigableMap<At, String> events = other.read("copy", topic);
        List<Long> ends = ends(other, topic, topic.equals("plain") ? 3 : 2);
        assertThat(acked.get(topic)).as("seed=%d", seed).containsAllEntriesOf(events);
        Map<At, String> missing = new HashMap<>(acked.get(topic));
        missing.keySet().removeAll(events.keySet());
        missing.keySet().removeIf(at -> at.offset() >= ends.get(at.partition()));
        if (topic.equals("table")) {
          missing.entrySet().removeIf(gone -> isSuperseded(gone, events));
        }
        assertThat(missing).as("below the cut, seed=%d", seed).isEmpty();
        assertThat(before.get(topic).keySet())
            .as("acked before, seed=%d", seed)
            .allMatch(at -> at.offset() < ends.get(at.partition()));
      }
      assertThat(other.committed("copy", "g1", "plain", 0)).hasValue(5);
      other.publish("copy", "plain", "k", "goes on");
    }
  }

  private static List<Long> ends(BackupScene scene, String topic, int partitions) {
    return IntStream.range(0, partitions)
        .mapToObj(partition -> scene.range("copy", topic, partition).endOffset())
        .toList();
  }

  private static boolean isSuperseded(Map.Entry<At, String> gone, Map<At, String> events) {
    String key = gone.getValue().substring(0, gone.getValue().indexOf('=') + 1);
    return events.entrySet().stream()
        .anyMatch(
            event ->
                event.getValue().startsWith(key)
                    && event.getKey().partition() == gone.getKey().partition()
                    && event.getKey().offset() > gone.getKey().offset());
  }

  private void publish(BackupScene scene, Map<String, Map<At, String>> acked, int count) {
    for (int i = 0; i < count; i++) {
      publish(scene, acked, random);
    }
  }

  private static void publish(
      BackupScene scene, Map<String, Map<At, String>> acked, Random random) {
    String topic = random.nextBoolean() ? "plain" : "table";
    String key = "k" + random.nextInt(30);
    String text = random.nextInt() + "x".repeat(random.nextInt(200));
    acked.get(topic).put(scene.publish("c1", topic, key, text), key + "=" + text);
  }

  private void publishUntil(
      BackupScene scene, Map<String, Map<At, String>> acked, AtomicBoolean done) {
    Random own = new Random(seed + 1);
    while (!done.get()) {
      publish(scene, acked, own);
    }
  }

  private static void crashAndCompact(BackupScene scene) {
    value(scene.use.clusters().stopBroker("c1", 1, StopMode.CRASH));
    scene.cluster("c1").maintenance().compactor().sweep();
    value(scene.use.clusters().startBroker("c1", 1));
  }

  @Test
  void startsEndsAndCommitsStayWhereTheyWere() throws Exception {
    try (var scene = new BackupScene(data)) {
      scene.deployment.createCluster("c1", 1);
      scene.createTopic("c1", "t", 1, CleanupPolicy.DELETE);
      scene.createTopic("c1", "empty", 1, CleanupPolicy.DELETE);
      for (int i = 0; i < 20; i++) {
        scene.publish("c1", "t", "k", "v" + i);
        scene.publish("c1", "empty", "k", "v" + i);
      }
      trim(scene, "t", 7);
      trim(scene, "empty", 20);
      scene.commit("c1", "g", "t", 0, 20);
      var earliest = new GroupOffsets.KafkaCommit(new NamedTopicPartition("empty", 0), -2, -1, "");
      var nobody = new RequestingMember("", Optional.empty());
      var negative = new GroupOffsets.KafkaCommitRequest("g", nobody, -1, List.of(earliest));
      value(scene.use.groupOffsets(Permissions.ALL).commit(scene.cluster("c1"), negative));
      byte[] backup = scene.backup("c1");

      value(scene.restore(backup, "c2"));

      assertThat(scene.range("c2", "t", 0)).isEqualTo(scene.range("c1", "t", 0));
      assertThat(scene.range("c2", "t", 0).startOffset()).isEqualTo(7);
      assertThat(scene.range("c2", "empty", 0)).isEqualTo(scene.range("c1", "empty", 0));
      assertThat(scene.read("c2", "t")).isEqualTo(scene.read("c1", "t"));
      assertThat(scene.committed("c2", "g", "t", 0)).hasValue(20);
      assertThat(value(scene.use.groupOffsets(Permissions.ALL).fetch(scene.cluster("c2"), "g")))
          .hasSize(1);
      assertThat(scene.publish("c2", "t", "k", "next")).isEqualTo(new At(0, 20));
      assertThat(scene.publish("c2", "empty", "k", "next")).isEqualTo(new At(0, 20));
      Topic restored = scene.cluster("c2").view().topic("t").orElseThrow();
      Topic original = scene.cluster("c1").view().topic("t").orElseThrow();
      assertThat(restored.config()).isEqualTo(original.config());
      assertThat(restored.id()).isNotEqualTo(original.id());
    }
    try (var scene = new BackupScene(data)) {
      scene.deployment.awaitReady();
      assertThat(scene.read("c2", "t")).hasSize(14);
      assertThat(scene.committed("c2", "g", "t", 0)).hasValue(20);
    }
  }

  /** A consumer publishes its output, and only then commits its input. */
  @Test
  void aBackupHasNoCommitThatIsNewerThanItsEvents() throws Exception {
    try (var scene = new BackupScene(data)) {
      scene.deployment.createCluster("c1", 1);
      scene.createTopic("c1", "orders", 1, CleanupPolicy.DELETE);
      scene.createTopic("c1", "bills", 1, CleanupPolicy.DELETE);
      scene.publish("c1", "orders", "k", "order");
      scene.commit("c1", "billing", "orders", 0, 0);
      Runnable bill =
          () -> {
            scene.publish("c1", "bills", "k", "bill");
            scene.commit("c1", "billing", "orders", 0, 1);
          };

      ByteArrayOutputStream backup = new ByteArrayOutputStream();
      scene.backupTo(new HookedOutput(backup, 1, bill), "c1");
      value(scene.restore(backup.toByteArray(), "c2"));

      assertThat(scene.read("c2", "bills")).isEmpty();
      assertThat(scene.committed("c2", "billing", "orders", 0)).hasValue(0);
    }
  }

  private static void trim(BackupScene scene, String name, long offset) {
    Topic topic = scene.cluster("c1").view().topic(name).orElseThrow();
    scene
        .cluster("c1")
        .dataGroup(1)
        .accumulator()
        .submitAndAwait(List.of(new DataCommand.TrimFront(topic.id(), 0, offset)));
  }

  /** Leader epochs are terms of data groups, and must not go back for a name. */
  @Test
  void aDeletedTopicComesBackInItsDataGroups() throws Exception {
    try (var scene = new BackupScene(data)) {
      scene.deployment.createCluster("c1", 2);
      scene.createTopic("c1", "t", 1, CleanupPolicy.DELETE);
      scene.createTopic("c1", "other", 1, CleanupPolicy.DELETE);
      Topic before = scene.cluster("c1").view().topic("t").orElseThrow();
      byte[] backup = scene.backup("c1", "t");
      value(scene.use.topics().delete(Optional.empty(), "t"));

      value(scene.restore(backup, "c1"));

      Topic restored = scene.cluster("c1").view().topic("t").orElseThrow();
      assertThat(restored.groupOfPartition()).isEqualTo(before.groupOfPartition());
    }
  }

  @Test
  void timesOfAppendingAndTheirSettingComeBack() throws Exception {
    try (var scene = new BackupScene(data)) {
      scene.deployment.createCluster("c1", 1);
      scene.createTopic("c1", "t", 1, CleanupPolicy.DELETE, TimestampType.LOG_APPEND_TIME);
      scene.publish("c1", "t", "k", "v");
      long timeMs = scene.firstAppendTimeMs("c1", "t");

      value(scene.restore(scene.backup("c1"), "c2"));

      assertThat(scene.firstAppendTimeMs("c2", "t")).isPositive().isEqualTo(timeMs);
      assertThat(scene.cluster("c2").view().topic("t").orElseThrow().config().usesLogAppendTime())
          .isTrue();
    }
  }

  @Test
  void nothingThatExistsIsChanged() throws Exception {
    try (var scene = new BackupScene(data)) {
      scene.deployment.createCluster("c1", 1);
      scene.createTopic("c1", "t", 1, CleanupPolicy.DELETE);
      scene.publish("c1", "t", "k", "v");
      scene.commit("c1", "g", "t", 0, 1);
      byte[] backup = scene.backup("c1", "t");
      scene.publish("c1", "t", "k", "later");

      ServiceError exists = error(scene.restore(backup, "c1"));
      ServiceError unknown = error(scene.restore(backup, "c1", "other"));
      value(
          scene
              .use
              .restoreBackup()
              .restore(
                  new RestoreBackup.RestoreRequest(
                      Optional.empty(), List.of("t"), Optional.of("t2")),
                  new ByteArrayInputStream(backup)));

      assertThat(exists.code()).isEqualTo(ErrorCode.TOPIC_EXISTS);
      assertThat(unknown.code()).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
      assertThat(scene.read("c1", "t")).hasSize(2);
      assertThat(scene.read("c1", "t2")).containsOnly(Map.entry(new At(0, 0), "k=v"));
      assertThat(scene.committed("c1", "g", "t", 0)).hasValue(1);
      assertThat(scene.committed("c1", "g", "t2", 0)).isEmpty();
    }
  }

  @Test
  void aDamagedBackupLeavesNothingAndMayBeFollowedByAWholeOne() throws Exception {
    try (var scene = new BackupScene(data)) {
      scene.deployment.createCluster("c1", 1);
      scene.createTopic("c1", "t", 2, CleanupPolicy.DELETE);
      for (int i = 0; i < 50; i++) {
        scene.publish("c1", "t", "k" + i, "v" + i);
      }
      byte[] backup = scene.backup("c1");
      byte[] harmed = backup.clone();
      harmed[backup.length - 1] ^= 1;

      ServiceError damaged = error(scene.restore(harmed, "c2"));

      assertThat(damaged.code()).isEqualTo(ErrorCode.DAMAGED_BACKUP);
      assertThat(scene.cluster("c2").view().topic("t")).isEmpty();
      awaitNoPartitions(scene, "c2");
      value(scene.restore(backup, "c2"));
      assertThat(scene.read("c2", "t")).isEqualTo(scene.read("c1", "t"));
    }
  }

  private static void awaitNoPartitions(BackupScene scene, String name) {
    Cluster cluster = scene.cluster(name);
    await()
        .atMost(Duration.ofSeconds(20))
        .until(
            () ->
                cluster.dataGroup(1).localLeader().stream()
                    .allMatch(led -> led.configs().size() == 1)); // __consumer_offsets
  }

  @Test
  void aServerThatEndsInTheMiddleOfARestoreForgetsIt() throws Exception {
    byte[] backup;
    try (var scene = new BackupScene(data)) {
      scene.deployment.createCluster("c1", 1);
      scene.createTopic("c1", "t", 1, CleanupPolicy.DELETE);
      for (int i = 0; i < 50; i++) {
        scene.publish("c1", "t", "k", "v" + i);
      }
      backup = scene.backup("c1");
    }
    CountDownLatch reached = new CountDownLatch(1);
    CountDownLatch goOn = new CountDownLatch(1);
    Thread restore;
    try (var scene = new BackupScene(elsewhere)) {
      InputStream stalled = new StalledInput(backup, backup.length - 2048, reached, goOn);
      restore =
          Thread.ofVirtual()
              .start(
                  () -> {
                    try {
                      var all =
                          new RestoreBackup.RestoreRequest(
                              Optional.empty(), List.of(), Optional.empty());
                      var _ = scene.use.restoreBackup().restore(all, stalled);
                    } catch (IOException e) {
                      // The deployment has ended.
                    }
                  });
      reached.await();
    }
    try (var scene = new BackupScene(elsewhere)) {
      scene.deployment.awaitReady();
      awaitNoPartitions(scene, "c1");
      assertThat(scene.cluster("c1").view().topic("t")).isEmpty();

      value(scene.restore(backup, "c1"));

      assertThat(scene.read("c1", "t")).hasSize(50);
    } finally {
      goOn.countDown();
      restore.join();
    }
  }

  @Test
  void aTopicThatIsDeletedMeanwhileIsLeftOut() throws Exception {
    try (var scene = new BackupScene(data)) {
      scene.deployment.createCluster("c1", 1);
      scene.createTopic("c1", "a", 1, CleanupPolicy.DELETE);
      scene.createTopic("c1", "b", 1, CleanupPolicy.DELETE);
      scene.publish("c1", "a", "k", "v");
      scene.publish("c1", "b", "k", "v");

      ByteArrayOutputStream backup = new ByteArrayOutputStream();
      scene.backupTo(
          new HookedOutput(
              backup, 1, () -> value(scene.use.topics().delete(Optional.of("c1"), "b"))),
          "c1");
      var restored = value(scene.restore(backup.toByteArray(), "c2"));

      assertThat(restored.topics()).containsExactly("a");
      assertThat(restored.leftOut()).containsExactly("b");
      assertThat(scene.cluster("c2").view().topic("b")).isEmpty();
    }
  }

  /** A retry must never be told that its events are not there, if they may be in the backup. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aProducerFromBeforeTheRestoreIsRefusedAsUncertain(boolean isRepeated) throws Exception {
    byte[] backup;
    long producer;
    try (var scene = new BackupScene(data)) {
      scene.deployment.createCluster("c1", 1);
      scene.createTopic("c1", "t", 1, CleanupPolicy.DELETE);
      producer =
          value(scene.use.registerProducer(Permissions.ALL).register(Optional.empty(), "p")).id();
      backup = scene.backup("c1");
    }
    try (var scene = new BackupScene(elsewhere)) {
      if (isRepeated) {
        scene.deployment.createCluster("c1", 1); // so far the first restore had come
      }
      value(scene.restore(backup, "c1"));
      var event =
          new io.ottla.cluster.append.Event(null, null, ByteBuffer.wrap(new byte[1]), List.of(), 1);
      ServiceError refusal =
          error(
              scene
                  .use
                  .produceEvents(Permissions.ALL)
                  .produce(
                      new ProduceRequest(
                          Optional.empty(),
                          "t",
                          List.of(event),
                          Duration.ofSeconds(10),
                          Optional.of(new ProducerSequence(producer, 1)))));

      assertThat(refusal.code()).isEqualTo(ErrorCode.PRODUCER_EXPIRED);
      assertThat(refusal.appended()).contains(Appended.UNKNOWN);
      assertThat(
              value(scene.use.registerProducer(Permissions.ALL).register(Optional.empty(), "p"))
                  .id())
          .isGreaterThan(producer);
    }
  }

  @Test
  void oneBackupRunsAtATimeAndAClosedOneMakesRoom() throws Exception {
    try (var scene = new BackupScene(data)) {
      scene.deployment.createCluster("c1", 1);
      var request = new BackupCluster.BackupRequest("c1", List.of(), 1 << 20);

      try (ClusterBackup first = value(scene.use.backupCluster().open(request))) {
        assertThat(first.heading().topics()).isEmpty();
        assertThat(error(scene.use.backupCluster().open(request)).code())
            .isEqualTo(ErrorCode.BACKUP_RUNNING);
      }

      assertThat(scene.backup("c1")).isNotEmpty();
      assertThat(
              error(
                      scene
                          .use
                          .backupCluster()
                          .open(new BackupCluster.BackupRequest("no", List.of(), 1)))
                  .code())
          .isEqualTo(ErrorCode.CLUSTER_NOT_FOUND);
      assertThat(scene.backup("c1")).isNotEmpty();
    }
  }
}
