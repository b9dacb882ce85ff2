package io.ottla.client.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.TopicPartition;
import io.ottla.testkit.FakeServer;
import io.ottla.testkit.FakeServer.RecordedRequest;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OttlaAdminTest {
  private static final String CLUSTER =
      """
      {"cluster_id":"id1","name":"c1","num_brokers":1,"replication_factor":1,\
      "durability":"survives","log_directory":"c1","partitions":3,"retention_ms":1800000,\
      "brokers":[{"id":1,"host":"h","port":8080,"state":"running","directory":"c1/broker-1"}],\
      "created_at":"2026-01-01T00:00:00Z","new_field":[1,{"a":null}]}\
      """;
  private static final String TOPIC =
      """
      {"topic_id":"id2","name":"liked","cluster":"c1","internal":false,"partitions":1,\
      "retention_ms":604800000,"retention_bytes":-1,"segment_bytes":134217728,\
      "compression":"lz4","cleanup_policy":"delete","max_record_bytes":1048576,\
      "timestamp_type":"create_time","min_id_window_ms":120000,"id_window_ms":86400000,\
      "created_at":"2026-01-01T00:00:00Z","partition_details":[{"partition":0,"leader":null,\
      "replicas":[2,1],"start_offset":3,"end_offset":9,"last_stable_offset":9,"replica_details":[{"broker":2,\
      "directory":"d","start_offset":3,"end_offset":8,"size_bytes":77,"remote_bytes":70,"id_bytes":51}]}]}\
      """;
  private static final String GROUP =
      """
      {"group":"g1","cluster":"c1","state":"stable","generation":4,"protocol":"ottla",\
      "members":[{"member_id":"7","consumer_id":7,"active":true,"topics":["liked"],\
      "assignment":[{"topic":"liked","partition":0}],"revoking":[]}],\
      "partitions":[{"topic":"liked","partition":0,"consumer_id":7,"position":5,"committed":null,\
      "end_offset":9,"last_stable_offset":9,"lag":9}],"lag":9,"offsets_topic":"__consumer_offsets",\
      "offsets_partition":2}\
      """;
  private static final String COMMITTED =
      "{\"group\":\"g1\",\"committed\":[{\"topic\":\"liked\",\"partition\":0,\"offset\":5}]}";

  private FakeServer server;
  private OttlaAdmin admin;

  @BeforeEach
  void start() throws IOException {
    server = FakeServer.start();
    admin = new OttlaAdmin(server.url().toString());
  }

  @AfterEach
  void stop() {
    admin.close();
    server.close();
  }

  @Test
  void failsOverToNextNodeWhenUnreachable() throws IOException {
    FakeServer stoppedServer = FakeServer.start();
    stoppedServer.close();
    server.stub("GET /cluster", 200, "{\"clusters\":[" + CLUSTER + "]}");

    try (OttlaAdmin twoNodeAdmin = new OttlaAdmin(stoppedServer.url() + "," + server.url())) {
      assertThat(twoNodeAdmin.listClusters()).hasSize(1);
    }
  }

  @Test
  void schemaImportRejectsRuleSetsOfAConfigurationBeforeItWrites() throws IOException {
    try (FakeServer source = FakeServer.start()) {
      source.stub("GET /subjects?deleted=true", 200, "[]");
      source.stub("GET /config", 200, "{\"compatibilityLevel\":\"FULL\",\"defaultRuleSet\":{}}");
      ServerAddress address = ServerAddress.of(source.url().toString());

      assertThatThrownBy(() -> admin.schemas("c1").importFrom(address))
          .isInstanceOf(OttlaException.class)
          .hasMessageContaining("defaultRuleSet");
      assertThat(server.requests()).isEmpty();
    }
  }

  @Test
  void doesNotRetrySentRequestOnAnotherNode() throws IOException {
    try (FakeServer otherServer = FakeServer.start();
        OttlaAdmin twoNodeAdmin = new OttlaAdmin(server.url() + "," + otherServer.url())) {
      server.stub(
          "POST /cluster", 503, "{\"code\":\"not_committed\",\"retriable\":true,\"detail\":\"?\"}");
      otherServer.stub("GET /cluster", 200, "{\"clusters\":[]}");

      assertThatThrownBy(() -> twoNodeAdmin.createCluster("c1", Settings.NONE))
          .isInstanceOf(OttlaException.class);
      assertThat(otherServer.requests()).isEmpty();

      assertThat(twoNodeAdmin.listClusters())
          .as("the next request goes to the next node")
          .isEmpty();
      assertThat(otherServer.requests()).hasSize(1);
    }
  }

  @Test
  void followsNodeHintOnlyToConfiguredNodeThatHasNotFailed() throws IOException {
    try (FakeServer otherServer = FakeServer.start();
        OttlaAdmin oneNodeAdmin = new OttlaAdmin(server.url().toString());
        OttlaAdmin twoNodeAdmin = new OttlaAdmin(server.url() + "," + otherServer.url())) {
      server.stub(
          "GET /cluster",
          200,
          "{\"clusters\":[]}",
          Map.of("Ottla-Node", otherServer.url().toString()));
      otherServer.stub(
          "POST /cluster", 503, "{\"code\":\"not_committed\",\"retriable\":true,\"detail\":\"?\"}");

      oneNodeAdmin.listClusters();
      oneNodeAdmin.listClusters();
      twoNodeAdmin.listClusters();
      assertThatThrownBy(() -> twoNodeAdmin.createCluster("c1", Settings.NONE))
          .isInstanceOf(OttlaException.class);
      twoNodeAdmin.listClusters();
      twoNodeAdmin.listClusters();

      assertThat(otherServer.requests()).containsExactly("POST /cluster");
    }
  }

  @Test
  void tokenDescriptionIsSafeToLog() {
    var token =
        TokenDescription.of(
            Map.of(
                "name",
                "shop",
                "id",
                "a1",
                "token",
                "secret",
                "created_at",
                "2026-01-01T00:00:00Z"));

    assertThat(token.toString()).contains("shop").doesNotContain("secret");
  }

  @Test
  void createClusterSendsOnlySpecifiedSettings() {
    server.stub("POST /cluster", 201, CLUSTER);

    ClusterDescription cluster =
        admin.createCluster(
            "c1",
            Settings.NONE
                .with("num_brokers", 1)
                .with("partitions", null)
                .with("retention_policies", 0.5));

    assertThat(onlyRequestBody())
        .isEqualTo("{\"name\":\"c1\",\"num_brokers\":1,\"retention_policies\":0.5}");
    assertThat(cluster.clusterId()).isEqualTo("id1");
    assertThat(cluster.retentionMs()).isEqualTo(1_800_000);
    assertThat(cluster.brokers())
        .containsExactly(new ClusterDescription.Broker(1, "running", "c1/broker-1"));
  }

  @Test
  void descriptionPreservesRawJsonWithUnknownFields() {
    server.stub("GET /cluster", 200, "{\"clusters\":[" + CLUSTER + "]}");

    assertThat(admin.listClusters()).singleElement().extracting("json").isEqualTo(CLUSTER);
  }

  @Test
  void describesClusterWithTopics() {
    String topics =
        ",\"topics\":[{\"name\":\"liked\",\"partition_details\":[{\"partition\":0,\"leader\":2,"
            + "\"replicas\":[2],\"start_offset\":0,\"end_offset\":1,\"last_stable_offset\":1}]}]}";
    server.stub("GET /cluster/c1", 200, CLUSTER.substring(0, CLUSTER.length() - 1) + topics);

    ClusterDescription cluster = admin.describeCluster("c1");

    assertThat(cluster.topics())
        .containsExactly(
            new ClusterDescription.Topic(
                "liked",
                List.of(
                    new PartitionDescription(0, 2, List.of(2), 0, 1, 1, List.of(), List.of()))));
  }

  @Test
  void deletesCluster() {
    server.stub("DELETE /cluster/c1", 204, "");

    admin.deleteCluster("c1", false);

    assertThat(server.requests()).containsExactly("DELETE /cluster/c1");
  }

  @Test
  void stopsCrashesAndStartsBroker() {
    server.stub("POST /cluster/c1/brokers/2/stop", 200, "{\"id\":2,\"state\":\"stopped\"}");
    server.stub("POST /cluster/c1/brokers/2/start", 200, "{\"id\":2,\"state\":\"running\"}");

    BrokerState clean = admin.stopBroker("c1", 2, BrokerState.StopMode.CLEAN);
    admin.stopBroker("c1", 2, BrokerState.StopMode.CRASH);
    BrokerState started = admin.startBroker("c1", 2);

    assertThat(server.received())
        .extracting(RecordedRequest::body)
        .containsExactly("{\"mode\":\"clean\"}", "{\"mode\":\"crash\"}", "");
    assertThat(clean.state()).isEqualTo("stopped");
    assertThat(started.state()).isEqualTo("running");
  }

  @Test
  void createTopicSendsSpecifiedSettings() {
    server.stub("POST /topic", 201, TOPIC);

    admin.createTopic("c1", "liked", Settings.NONE.with("partitions", 3));

    assertThat(onlyRequestBody())
        .isEqualTo("{\"name\":\"liked\",\"cluster\":\"c1\",\"partitions\":3}");
  }

  @Test
  void listsTopics() {
    server.stub("GET /topic", 200, "{\"topics\":[" + TOPIC + "]}");
    server.stub("GET /topic?cluster=c1", 200, "{\"topics\":[]}");

    assertThat(admin.listTopics(null)).extracting(TopicDescription::name).containsExactly("liked");
    assertThat(admin.listTopics("c1")).isEmpty();
  }

  @Test
  void describesTopicWithLeaderlessPartition() {
    server.stub("GET /topic/liked?cluster=c%201", 200, TOPIC);

    TopicDescription topic = admin.describeTopic("c 1", "liked");

    assertThat(topic.partitionDetails())
        .containsExactly(
            new PartitionDescription(
                0,
                null,
                List.of(2, 1),
                3,
                9,
                9,
                List.of(new PartitionDescription.Replica(2, "d", 3, 8, 77, 70, 51)),
                List.of()));
    assertThat(topic.json()).isEqualTo(TOPIC);
  }

  @Test
  void altersTopic() {
    server.stub("PATCH /topic/liked", 200, TOPIC);

    admin.alterTopic("c1", "liked", Settings.NONE.with("compression", "none"));

    assertThat(onlyRequestBody()).isEqualTo("{\"cluster\":\"c1\",\"compression\":\"none\"}");
  }

  @Test
  void deletesTopic() {
    server.stub("DELETE /topic/liked?cluster=c1", 204, "");

    admin.deleteTopic("c1", "liked", false);

    assertThat(server.requests()).hasSize(1);
  }

  @Test
  void listsDescribesAndDeletesGroups() {
    server.stub(
        "GET /group?view=summary",
        200,
        "{\"groups\":[{\"group\":\"g1\",\"cluster\":\"c1\",\"state\":\"stable\","
            + "\"generation\":4,\"active_members\":1}]}");
    server.stub("GET /group/g1?cluster=c1", 200, GROUP);
    server.stub("DELETE /group/g1", 204, "");

    List<GroupListing> groups = admin.listGroups(null);
    GroupDescription group = admin.describeGroup("c1", "g1");
    admin.deleteGroup(null, "g1");

    assertThat(groups).extracting(GroupListing::activeMembers).containsExactly(1);
    assertThat(group.members())
        .containsExactly(
            new GroupDescription.Member(
                "7", 7L, null, true, List.of(new TopicPartition("liked", 0))));
    assertThat(group.partitions())
        .containsExactly(new PartitionProgress("liked", 0, 7L, 5L, null, 9L, 9L, 9L, null));
  }

  @Test
  void fetchesGroupAndConsumerOffsets() {
    String response =
        "{\"group\":\"g1\",\"partitions\":[{\"topic\":\"liked\",\"partition\":0,"
            + "\"position\":null,\"committed\":5,\"end_offset\":9,\"last_stable_offset\":9,\"lag\":4}]}";
    server.stub("GET /offset?cluster=c1&group=g1&topic=liked", 200, response);
    server.stub("GET /offset?consumer_id=7", 200, response);

    GroupOffsets groupOffsets = admin.groupOffsets("c1", "g1", "liked");

    assertThat(groupOffsets.partitions())
        .containsExactly(new PartitionProgress("liked", 0, null, null, 5L, 9L, 9L, 4L, null));
    assertThat(admin.consumerOffsets(7)).isEqualTo(groupOffsets);
  }

  @Test
  void commitsCurrentPositionsOrExplicitOffsets() {
    server.stub("POST /offset", 200, COMMITTED);

    admin.commitOffsets(7);
    CommittedOffsets committed = admin.commitOffsets(7, Map.of(new TopicPartition("liked", 0), 5L));

    assertThat(server.received().get(0).body()).isEqualTo("{\"consumer_id\":7}");
    assertThat(server.received().get(1).body())
        .isEqualTo(
            "{\"consumer_id\":7,\"offsets\":[{\"topic\":\"liked\",\"partition\":0,\"offset\":5}]}");
    assertThat(committed.offsets()).isEqualTo(Map.of(new TopicPartition("liked", 0), 5L));
  }

  @Test
  void resetsGroupToEarliestOrExplicitOffsets() {
    server.stub("POST /offset", 200, COMMITTED);

    admin.resetOffsets(null, "g1", "liked", "earliest");
    admin.resetOffsets("c1", "g1", "liked", Map.of(2, 6L));

    assertThat(server.received().get(0).body())
        .isEqualTo("{\"group\":\"g1\",\"topic\":\"liked\",\"to\":\"earliest\"}");
    assertThat(server.received().get(1).body())
        .isEqualTo(
            "{\"cluster\":\"c1\",\"group\":\"g1\",\"topic\":\"liked\","
                + "\"offsets\":[{\"topic\":\"liked\",\"partition\":2,\"offset\":6}]}");
  }

  @Test
  void requestIsResentToNextNodeOnlyIfFirstIsIsolated() throws IOException {
    try (FakeServer first = FakeServer.start();
        OttlaAdmin failingOver = new OttlaAdmin(first.url() + "," + server.url())) {
      first.stub(
          "GET /cluster/c1", 503, "{\"code\":\"no_leader\",\"retriable\":true,\"isolated\":true}");
      server.stub("GET /cluster/c1", 200, CLUSTER);
      server.stub("GET /cluster/c2", 503, "{\"code\":\"not_committed\",\"retriable\":true}");
      first.stub("GET /cluster/c2", 200, CLUSTER);

      assertThat(failingOver.describeCluster("c1").name()).isEqualTo("c1");
      assertThatThrownBy(() -> failingOver.describeCluster("c2"))
          .isInstanceOf(OttlaException.class);
    }
  }

  @Test
  void readinessIncludesReasonsWhenNotReady() {
    server.stub("GET /health/live", 200, "{\"status\":\"live\"}");
    server.stub(
        "GET /health/ready",
        503,
        "{\"code\":\"not_ready\",\"retriable\":true,\"reasons\":[\"a\",\"b\"]}");
    server.stub("GET /health/ready", 200, "{\"status\":\"ready\"}");

    admin.checkLive();
    assertThat(server.requests()).containsExactly("GET /health/live");
    assertThat(admin.readiness().reasons()).containsExactly("a", "b");
    assertThat(admin.readiness().isReady()).isTrue();
  }

  @Test
  void errorResponseThrowsExceptionWithCode() {
    server.stub(
        "GET /topic/nope",
        404,
        "{\"status\":404,\"code\":\"topic_not_found\",\"retriable\":false,\"detail\":\"topic nope"
            + " does not exist\"}");

    assertThatThrownBy(() -> admin.describeTopic(null, "nope"))
        .isInstanceOf(OttlaException.class)
        .hasMessage("topic nope does not exist")
        .hasFieldOrPropertyWithValue("code", "topic_not_found")
        .hasFieldOrPropertyWithValue("status", 404);
  }

  @Test
  void missingResponseFieldIsNamedInException() {
    server.stub("POST /offset", 200, "{\"committed\":[]}");

    assertThatThrownBy(() -> admin.commitOffsets(7))
        .isInstanceOf(OttlaException.class)
        .hasMessageContaining("\"group\"")
        .hasFieldOrPropertyWithValue("code", "bad_response");
  }

  private String onlyRequestBody() {
    assertThat(server.received()).hasSize(1);
    return server.received().getFirst().body();
  }
}
