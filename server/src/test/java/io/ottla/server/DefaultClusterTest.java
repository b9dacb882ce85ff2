package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.BucketDirectories;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the creation of the default cluster, and that its Kafka port and its backup stay its own.
 */
class DefaultClusterTest {
  @TempDir private Path data;
  @TempDir private Path bucket;

  private static void create(InProcessServer server, String cluster) throws Exception {
    server.post("/cluster", "{'name':'%s','num_brokers':1}".formatted(cluster)).expect(201);
  }

  private static List<String> clustersWithKafkaPort(InProcessServer server) throws Exception {
    return server
        .api()
        .get("/cluster")
        .expect(200)
        .required("clusters")
        .valueStream()
        .filter(cluster -> cluster.hasNonNull("kafka_address"))
        .map(cluster -> cluster.required("name").asString())
        .toList();
  }

  @Test
  void onlyTheDefaultClusterGetsTheDefaultPort() throws Exception {
    try (var server = InProcessServer.start(data, "--dev")) {
      create(server, "staging");
      server.api().delete("/cluster/main").expect(204);

      create(server, "test");
      assertThat(clustersWithKafkaPort(server)).isEmpty();
      create(server, "main");
      assertThat(clustersWithKafkaPort(server)).containsExactly("main");
    }
  }

  @Test
  @Tag("soak")
  void clusterCreatedAfterTheLastWasDeletedGetsTheDefaultPort() throws Exception {
    try (var server = InProcessServer.start(data, "--dev")) {
      server.api().delete("/cluster/main").expect(204);

      create(server, "shop");

      assertThat(clustersWithKafkaPort(server)).containsExactly("shop");
    }
  }

  @Test
  @Tag("soak")
  void defaultPortReturnsToTheDefaultClusterIfItIsRestoredLast(@TempDir Path newDisk)
      throws Exception {
    BucketDirectories.initialize(bucket);
    try (var server = InProcessServer.start(data, "--dev", "--bucket=" + bucket)) {
      create(server, "staging");
      server.post("/cluster/main/backup", "{}").expect(200);
      server.post("/cluster/staging/backup", "{}").expect(200);
    }

    try (var server = InProcessServer.start(newDisk, "--dev", "--bucket=" + bucket)) {
      server.restore("{'cluster':'staging','take_over':true}").expect(201);
      assertThat(clustersWithKafkaPort(server)).isEmpty();
      server.restore("{'cluster':'main','take_over':true}").expect(201);
      assertThat(clustersWithKafkaPort(server)).containsExactly("main");
    }
  }

  @Test
  @Tag("soak")
  void copyIsRestoredAfterTheClusterFromStartupIsDeleted(@TempDir Path newDisk) throws Exception {
    try (var server = InProcessServer.start(data, "--dev")) {
      server.post("/topic", "{'name':'t'}").expect(201);
      server.post("/cluster/main/backup?to=" + bucket, "{}").expect(200);
    }

    try (var server = InProcessServer.start(newDisk, "--create-cluster")) {
      assertThat(server.restore("from=" + bucket, "{}").expect(409).at("/detail").asString())
          .contains("delete it first", "\"topics\"");
      server.api().delete("/cluster/main").expect(204);
      server.restore("from=" + bucket, "{}").expect(201);

      server.api().get("/topic/t").expect(200);
      assertThat(clustersWithKafkaPort(server)).containsExactly("main");
    }
  }

  @Test
  @Tag("soak")
  void topicsAreRestoredFromTheBackupOfTheDefaultCluster(@TempDir Path copies) throws Exception {
    BucketDirectories.initialize(bucket);
    try (var server = InProcessServer.start(data, "--dev", "--bucket=" + bucket)) {
      server.post("/topic", "{'name':'t'}").expect(201);
      create(server, "staging");
      for (String cluster : List.of("main", "staging")) {
        server.post("/cluster/" + cluster + "/backup", "{}").expect(200);
        server.post("/cluster/" + cluster + "/backup?to=" + copies, "{}").expect(200);
      }

      server.restore("topics=t&as=a", "{}").expect(201);
      server.restore("topics=t&as=b&into=staging", "{}").expect(201);
      server.restore("topics=t&as=c&from=" + copies, "{}").expect(201);

      server.api().get("/topic/a?cluster=main").expect(200);
      server.api().get("/topic/b?cluster=staging").expect(200);
      server.api().get("/topic/c?cluster=main").expect(200);
    }
  }

  @Test
  @Tag("soak")
  void clusterIsCreatedOnceTheBucketIsUsableAndReadinessWarnsUntilThen() throws Exception {
    try (var server = InProcessServer.start(data, "--dev", "--bucket=" + bucket)) {
      assertThat(server.api().get("/health/ready").expect(200).path("warnings").toString())
          .contains("Kafka clients", "ottla backup init");

      server.post("/backup/init", "{}").expect(200);

      await().untilAsserted(() -> assertThat(clustersWithKafkaPort(server)).contains("main"));
      assertThat(server.api().get("/health/ready").expect(200).toString())
          .doesNotContain("Kafka clients");
    }
  }
}
