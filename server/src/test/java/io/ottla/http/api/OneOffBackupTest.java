package io.ottla.http.api;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.maintenance.TestMaintenance;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.consumer.kafka.GroupOffsets;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.metadata.TopicSetting;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Backs up a server that has no bucket, and restores topics from those backups. */
class OneOffBackupTest {
  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private static final Api api = server.api();

  @TempDir private Path directory;

  @BeforeAll
  static void createCluster() {
    post("/cluster", "{'name':'c1','num_brokers':3}").ok(201);
  }

  @Test
  void repeatedBackupAddsARestorePoint() {
    var backup = new TestBackup(directory);
    createTopic("growing");
    publish("growing", 1);
    String firstTime = backup.addRestorePoint(api, "c1");
    publish("growing", 2);
    backup.addRestorePoint(api, "c1");
    publish("growing", 3);

    backup.restore(api, "topics=growing&as=first&at=" + firstTime).ok(201);
    backup.restore(api, "topics=growing&as=second").ok(201);

    assertThat(values("first")).containsExactly("1");
    assertThat(values("second")).containsExactly("1", "2");
    backup.restore(api, "topics=growing").problem(409, "topic_exists");
    backup.restore(api, "topics=unknown").problem(404, "topic_not_found");
    assertThat(values("growing")).containsExactly("1", "2", "3");
  }

  @Test
  void destinationThatTheServerWouldDeleteIsRejected() {
    Path data = cluster().brokers().getFirst().directory().getParent().getParent();
    for (String name : List.of("c1/backups", ".restore")) {
      post("/cluster/c1/backup", "{'to':'" + data.resolve(name) + "'}").invalid("to");
    }
  }

  @Test
  void auditLogHasLocationsButNoCredentials() {
    post("/cluster/none/backup?to=s3://elsewhere", "").problem(404, "cluster_not_found");
    post("/cluster/c1/backup?to=s3://id:password@name", "{}").invalid("to");
    post("/restore", "{'from':'s3://name?secret=password'}").invalid("from");

    assertThat(api.get("/audit").text()).contains("s3://elsewhere").doesNotContain("password");
  }

  @Test
  void topicWithoutEventsKeepsItsEndOffsetAndValidCommits() throws IOException {
    createTopic("emptied");
    publish("emptied", 1);
    post("/offset", "{'group':'g','topic':'emptied','to':'latest'}").ok(200);
    api.delete("/topic/emptied/events?all=true").ok(200);
    var negative = new GroupOffsets.KafkaCommit(new NamedTopicPartition("emptied", 0), -2, -1, "");
    var commit =
        new GroupOffsets.KafkaCommitRequest(
            "negative", new RequestingMember("", Optional.empty()), -1, List.of(negative));
    server.services().groupOffsets(Permissions.ALL).commit(cluster(), commit);

    JsonNode restored =
        TestBackup.create(api, "c1", directory)
            .restore(api, "topics=emptied&as=empty&commits=true")
            .ok(201);

    assertThat(restored.get("groups").asInt()).isOne();
    assertThat(api.get("/offset?group=g&topic=empty").ok(200).findValuesAsString("committed"))
        .containsExactly("1");
    assertThat(publish("empty", 2)).isOne();
    assertThat(values("empty")).containsExactly("2");
  }

  /** Leader epochs are the terms of data groups, and must never decrease for a topic's name. */
  @Test
  void deletedTopicGetsItsDataGroupsAndSettingsBack() throws IOException {
    TopicConfig config =
        TopicConfig.defaults(168)
            .withRetentionHours(1)
            .with(TopicSetting.CLEANUP_POLICY, "")
            .with(TopicSetting.MAX_MESSAGE_BYTES, "10485760")
            .withDeclaredReplicas(1);
    server
        .services()
        .topics()
        .create(new TopicRequest(Optional.empty(), "deleted", OptionalInt.of(1), _ -> config));
    createTopic("neighbor");
    Topic original = cluster().view().topic("deleted").orElseThrow();
    TestBackup backup = TestBackup.create(api, "c1", directory);
    assertThat(api.delete("/topic/deleted").status()).isEqualTo(204);

    backup.restore(api, "topics=deleted").ok(201);

    Topic restored = cluster().view().topic("deleted").orElseThrow();
    assertThat(restored.groupOfPartition()).isEqualTo(original.groupOfPartition());
    assertThat(restored.config()).isEqualTo(config);
    assertThat(restored.id()).isNotEqualTo(original.id());
  }

  /** All events have the same key, so that compaction keeps replacing the segments. */
  @Test
  @Tag("soak")
  void backupDuringWritesAndCompactionHasTheLastAcknowledgedValue() throws Exception {
    post(
            "/topic",
            "{'name':'table','partitions':1,'segment_bytes':1024,'cleanup_policy':'compact'}")
        .ok(201);
    AtomicLong lastOffset = new AtomicLong(publish("table", 0));
    AtomicBoolean isWriting = new AtomicBoolean(true);
    var writer =
        CompletableFuture.runAsync(
            () -> {
              while (isWriting.get()) {
                lastOffset.set(publish("table", lastOffset.get() + 1));
                TestMaintenance.compactor(cluster().maintenance()).sweep();
              }
            },
            Thread::startVirtualThread);
    var backup = new TestBackup(directory);

    try {
      for (int round = 0; round < 5; round++) {
        long acknowledged = lastOffset.get();
        backup.addRestorePoint(api, "c1");
        String copy = "table-" + round;
        backup.restore(api, "topics=table&as=" + copy).ok(201);

        long lastValue = Long.parseLong(values(copy).getLast());
        assertThat(lastValue).isGreaterThanOrEqualTo(acknowledged);
        assertThat(publish(copy, 0)).isEqualTo(lastValue + 1);
      }
    } finally {
      isWriting.set(false);
      writer.get();
    }
  }

  private static Cluster cluster() {
    return server.deployment().onlineClusters().getFirst();
  }

  private static void createTopic(String name) {
    post("/topic", "{'name':'" + name + "','partitions':1}").ok(201);
  }

  /** Returns the event's offset. */
  private static long publish(String topic, long value) {
    return post("/events?topic=" + topic, "{'key':'k','value':" + value + "}")
        .ok(201)
        .get("offset")
        .asLong();
  }

  private static List<String> values(String topic) {
    return api.get("/events?partition=0&from=earliest&max_events=1000&topic=" + topic)
        .ok(200)
        .findValuesAsString("value");
  }

  private static Api.Response post(String path, String json) {
    return api.post(path, json.replace('\'', '"'));
  }
}
