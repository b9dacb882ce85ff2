package io.ottla.http.api;

import static io.ottla.http.api.SentRequests.ACKNOWLEDGED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.runtime.OfflineRecovery;
import io.ottla.http.api.DamagedBucket.Damage;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.TestBucketSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Loses events in each way that an operator can, and then sends all earlier requests again. {@link
 * SentRequests#sendAgain} asserts that every event which is then acknowledged can be read.
 */
@Tag("merge")
class ResentRequestsTest {
  private static final List<String> WITH_IDS = List.of("id", "header", "webhook");
  private static final List<String> TRANSACTIONS = List.of("tx-key", "tx-sequence", "tx-uuid");

  private final DamagedBucket bucket = new DamagedBucket();
  private final Disk disk = new SystemDisk();

  @TempDir private Path directory;
  @TempDir private Path otherDirectory;

  private EmbeddedDeployment server;
  private SentRequests requests;

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  @Test
  void restoreOfATopicStoresWhatItLostAndRepeatsTheRest() throws IOException {
    String time = sendRoundsAroundARestorePoint();
    requests.leaveKafkaTransactionOpen("kafka-open");
    deleteTopic("t");

    restore("'topics':['t'],'at':'%s'".formatted(time));

    Map<String, String> outcomes = requests.sendAgain();
    assertStoredOnce(WITH_IDS, 0, 1);
    assertStoredOnce(TRANSACTIONS, 0, 1);
    assertThat(outcomes)
        .containsEntry("tx-both-0", ACKNOWLEDGED)
        .containsEntry("tx-lease-0", ACKNOWLEDGED)
        .containsEntry("tx-cursor-0", ACKNOWLEDGED)
        .containsEntry("tx-both-1", "events_lost")
        .containsEntry("tx-lease-1", "events_lost")
        .containsEntry("tx-cursor-1", "events_lost");
    assertThat(requests.sendAgain()).isEqualTo(outcomes);
    assertStoredOnce(TRANSACTIONS, 0, 1);
  }

  @Test
  void restoreOfALaterPointRepeatsWhatAnEarlierRestoreHadLost() throws IOException {
    String earlier = sendRoundsAroundARestorePoint();
    String later = backUp();
    deleteTopic("t");
    restore("'topics':['t'],'at':'%s'".formatted(earlier));
    deleteTopic("t");

    restore("'topics':['t'],'at':'%s'".formatted(later));

    assertThat(requests.sendAgain()).containsEntry("tx-both-1", ACKNOWLEDGED);
    assertStoredOnce(TRANSACTIONS, 0, 1);
  }

  @Test
  void restoreOfARestoredTopicStillLacksWhatTheFirstRestoreLost() throws IOException {
    String earlier = sendRoundsAroundARestorePoint();
    deleteTopic("t");
    restore("'topics':['t'],'at':'%s'".formatted(earlier));
    String later = backUp();
    deleteTopic("t");

    restore("'topics':['t'],'at':'%s'".formatted(later));

    requests.sendAgain();
    assertStoredOnce(TRANSACTIONS, 0, 1);
  }

  @Test
  void copyOfATopicChangesNothingForItsOriginal() throws IOException {
    String time = sendRoundsAroundARestorePoint();
    requests.leaveKafkaTransactionOpen("kafka-open");

    restore("'topics':['t'],'as':'copy','at':'%s'".formatted(time));

    assertThat(requests.sendAgain().values()).containsOnly(ACKNOWLEDGED);
    assertThat(requests.valuesOf("t")).doesNotHaveDuplicates();
  }

  @Test
  void restoreBesideARecreatedTopic() throws IOException {
    String time = sendRoundsAroundARestorePoint();
    deleteTopic("t");
    requests.createTopic("t");

    restore("'topics':['t'],'as':'old','at':'%s'".formatted(time));

    assertThat(requests.sendAgain()).containsEntry("tx-key-1", "events_lost");
  }

  @Test
  void restoreOfAnotherTopicUnderTheName() throws IOException {
    String time = sendRoundsAroundARestorePoint();
    deleteTopic("t");

    restore("'topics':['u'],'as':'t','at':'%s'".formatted(time));

    assertThat(requests.sendAgain()).containsEntry("tx-key-0", "events_lost");
  }

  @Test
  void restoreFromAnotherClusterIntoOneThatHadTheTopic() throws IOException {
    start(manualBackups(), 3);
    requests.sendRound();
    deleteTopic("t");
    Path copy = otherDirectory.resolve("copy");
    Path otherData = Files.createDirectory(otherDirectory.resolve("data"));
    try (var other = EmbeddedDeployment.open(otherData)) {
      other.api().post("/cluster", "{\"name\":\"c2\",\"num_brokers\":1}").ok(201);
      other.api().post("/topic", "{\"name\":\"t\",\"partitions\":1}").ok(201);
      other.api().post("/cluster/c2/backup?to=" + copy, "{}").ok(200);
    }

    restore("'topics':['t'],'into':'c1','from':'%s'".formatted(copy));

    assertThat(requests.sendAgain()).containsEntry("tx-key-0", "events_lost");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restoreOfAClusterStoresWhatItLostAndRepeatsTheRest(boolean isRewind) throws IOException {
    String time = sendRoundsAroundARestorePoint();
    requests.leaveKafkaTransactionOpen("kafka-open");

    if (isRewind) {
      restore("'cluster':'c1','rewind':true,'force':true,'at':'%s'".formatted(time));
    } else {
      replaceServerAndRestore("'at':'%s'".formatted(time));
    }

    requests.sendAgain();
    assertStoredOnce(WITH_IDS, 0, 1);
    assertStoredOnce(TRANSACTIONS, 0, 1);
    assertStoredOnce(List.of("sequence", "uuid", "upload", "tx-both", "kafka-batch"), 0, 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void acknowledgementThatARestoreHasUndoneIsReportedAsLost(boolean restoresCluster)
      throws IOException {
    start(manualBackups(), 1);
    requests.post("/events?topic=in", "{'value':1}").ok(201);
    String time = backUp();
    JsonNode lease = requests.post("/queue/q/take", "{'wait_ms':30000}").ok(200).required("lease");
    String ack = "{'accept':%s}".formatted(lease);
    requests.post("/queue/q/ack", ack).ok(200);

    if (restoresCluster) {
      replaceServerAndRestore("'at':'%s'".formatted(time));
    } else {
      deleteTopic("in");
      restore("'topics':['in'],'at':'%s'".formatted(time));
    }

    Api.Response response =
        await().until(() -> requests.post("/queue/q/ack", ack), again -> again.status() != 503);
    assertThat(response.ok(200).required("lost")).containsExactly(lease);
  }

  @Test
  void givingUpOffloadedEvents() throws IOException {
    sendRoundsAndDestroyTheirSegments();

    DamagedBucket.backUp(server.api(), "\"accept_loss\":true").ok(200);

    assertOutcomesAfterDamage();
  }

  @Test
  void restoreOfATopicWithoutItsDamagedEvents() throws IOException {
    String time = sendRoundsAndDestroyTheirSegments();
    deleteTopic("t");

    restore("'topics':['t'],'accept_loss':true,'at':'%s'".formatted(time));

    assertOutcomesAfterDamage();
  }

  @Test
  void restoreOfAClusterWithoutItsDamagedEvents() throws IOException {
    String time = sendRoundsAndDestroyTheirSegments();

    replaceServerAndRestore("'accept_loss':true,'at':'%s'".formatted(time));

    assertOutcomesAfterDamage();
  }

  private void assertOutcomesAfterDamage() {
    assertThat(requests.sendAgain()).containsEntry("tx-key-0", "events_lost");
    assertStoredOnce(WITH_IDS, 0, 1);
  }

  /**
   * Each group is in turn the one that stores the topic, and one that only coordinates. The restart
   * gives the lost entries a term that the surviving replica has not seen.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void uncleanRecoveryOfOneDataGroup(int group) throws IOException {
    server = EmbeddedDeployment.open(directory, disk);
    createCluster(3);
    requests.sendRound();
    ClusterIdentity identity = requests.cluster().view().identity().orElseThrow();
    String journal = "raft/" + ClusterLayout.groups(identity).get(group).id();
    List<String> replica = List.of(journal, "checkpoints/" + group);
    boolean storesTopic = requests.topic().groupOfPartition().contains(group);
    server.close();
    copy(directory, otherDirectory.resolve("old"));
    restart();
    server.close();
    restart();
    requests.sendRound();
    requests.leaveKafkaTransactionOpen("kafka-open");
    server.close();

    loseAllButAnOldReplica(replica);
    try (var recovery = OfflineRecovery.open(List.of(directory), disk, InstantSource.system())) {
      recovery.recoverGroup("c1", group, OptionalInt.of(1), true);
    }
    restart();

    assertThat(requests.valuesOf("t").contains("id-1")).isNotEqualTo(storesTopic);
    requests.sendAgain();
    assertStoredOnce(WITH_IDS, 0, 1);
    requests.sendNewTransactions(12);
    requests.sendAgain();
  }

  private void loseAllButAnOldReplica(List<String> replica) throws IOException {
    for (int broker = 1; broker <= 3; broker++) {
      Path current = directory.resolve("c1/broker-" + broker);
      Path old = otherDirectory.resolve("old/c1/broker-" + broker);
      for (String path : Stream.concat(replica.stream(), Stream.of("acked")).toList()) {
        disk.deleteTree(current.resolve(path));
        if (broker == 1 || path.equals("acked")) {
          copy(old.resolve(path), current.resolve(path));
        }
      }
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)));
      }
    }
  }

  /** Returns the time of the restore point, which has round 0 and lacks round 1. */
  private String sendRoundsAroundARestorePoint() throws IOException {
    start(manualBackups(), 3);
    requests.sendRound();
    String time = backUp();
    requests.sendRound();
    return time;
  }

  /** Returns the time of a restore point that needs the destroyed segments. */
  private String sendRoundsAndDestroyTheirSegments() throws IOException {
    start(TieredTopic.eagerSettings(bucket.store), 1);
    requests.sendRound();
    requests.sendRound();
    requests.post("/events?topic=t", "{'value':'%s'}".formatted("x".repeat(1450))).ok(201);
    long activeOffset =
        requests.post("/events?topic=t", "{'value':1}").ok(201).get("offset").asLong();
    var topic = new TieredTopic(server.api(), "t");
    DamagedBucket.awaitOnlyCopy(server, topic);
    DamagedBucket.awaitSnapshot(server, topic, 1);
    String time = backUp();
    for (String key : bucket.keysContaining(topic.id() + "/0/")) {
      if (!key.contains("%020d.log".formatted(activeOffset))) {
        bucket.damage(Damage.REMOVED, key, 0);
      }
    }
    return time;
  }

  private void assertStoredOnce(List<String> kinds, int... rounds) {
    List<String> values = requests.valuesOf("t");
    for (int round : rounds) {
      kinds.forEach(kind -> assertThat(values).containsOnlyOnce(kind + "-" + round));
    }
  }

  private BucketSettings manualBackups() {
    return TestBucketSettings.of(bucket.store, Duration.ofHours(1));
  }

  private void start(BucketSettings settings, int brokers) throws IOException {
    server = DamagedBucket.open(directory, settings);
    createCluster(brokers);
  }

  private void createCluster(int brokers) {
    server
        .api()
        .post("/cluster", "{\"name\":\"c1\",\"num_brokers\":%s}".formatted(brokers))
        .ok(201);
    requests = new SentRequests(() -> server);
  }

  private void restart() throws IOException {
    server = EmbeddedDeployment.open(directory, disk);
    List.of("t", "u", "in").forEach(requests::valuesOf);
  }

  private void replaceServerAndRestore(String fields) throws IOException {
    server.close();
    server = DamagedBucket.open(otherDirectory, manualBackups());
    restore("'take_over':true," + fields);
  }

  private void restore(String fields) {
    server.api().restore("{" + fields + "}").ok(201);
  }

  private String backUp() {
    return DamagedBucket.backUp(server.api(), "").ok(200).required("time").asString();
  }

  private void deleteTopic(String name) {
    assertThat(server.api().delete("/topic/" + name + "?force=true").status()).isEqualTo(204);
  }
}
