package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.restore.ReplayEquality;
import io.ottla.cluster.maintenance.TestMaintenance;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.driver.Api;
import io.ottla.driver.BucketDirectories;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import io.ottla.storage.bucket.DirectoryStore;
import io.ottla.testkit.stability.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Uses a server's features before and after a snapshot, and replays the WAL up to the next one. The
 * option {@code -Dottla.renew} keeps the data directory and the bucket for {@link GoldenDataTest}
 * and {@code GoldenBucketTest}.
 */
@Tag("soak")
class ReplayEqualityTest {
  @TempDir Path directory;

  private InProcessServer server;
  private Cluster cluster;

  @BeforeEach
  void start() throws Exception {
    BucketDirectories.initialize(directory.resolve("bucket"));
    server =
        InProcessServer.start(
            directory.resolve("data"),
            "--bucket=" + directory.resolve("bucket"),
            "--backup-interval=1s",
            "--tiering-local-retention=1s");
    post("/cluster", "{'name':'main','num_brokers':3}");
    cluster = server.wiring().deployment.onlineClusters().getFirst();
  }

  @AfterEach
  void stop() throws IOException {
    if (server != null) {
      server.close();
    }
  }

  @Test
  void replayGivesTheBytesOfTheNextSnapshot(@TempDir Path scratch) throws Exception {
    backUp();
    useFeatures("first");
    takeSnapshots();
    offloadSegment();
    useFeatures("second");
    GoldenContents.create(server.api());
    GoldenContents.createOfLevelTwo(server.api());
    post("/events", "{'topic':'first','value':{'n':1}}");
    server.api().delete("/topic/first-table").expect(204);
    awaitIdle();
    takeSnapshots();

    server.close();
    server = null;

    try (var store = new DirectoryStore(directory.resolve("bucket"))) {
      ReplayEquality.verify(store, scratch);
    }
    if (System.getProperty("ottla.renew") != null) {
      createToken();
      Releases.ofCheckout().renewGoldenData(zip(scratch.resolve("golden.zip")));
    }
  }

  private void useFeatures(String name) throws Exception {
    server
        .api()
        .post(
            "/registry/main/subjects/" + name + "-value/versions",
            Api.object().put("schemaType", "JSON").put("schema", "{\"type\":\"object\"}"))
        .expect(200);
    post("/topic", "{'name':'%s','partitions':3,'schema_validation':'plain'}".formatted(name));
    post(
        "/queue",
        "{'name':'%s','topics':['%1$s'],'order':'key','filter':'has(value.n)','lease_ms':3600000}"
            .formatted(name));
    post(
        "/webhook",
        ("{'name':'%s-hook','topics':['%1$s'],'restricted':false,'url':'http://127.0.0.1:9',"
                + "'max_deliveries':1,'filter':'has(value.n) && value.n == 1'}")
            .formatted(name));
    String events =
        IntStream.range(0, 6)
            .mapToObj(n ->
                "{'topic':'%s','partition':%s,'key':'k%s','value':{'n':%3$s}}"
                    .formatted(name, n % 3, n))
            .collect(Collectors.joining(","));
    long producer = post("/producer", "{'name':'p'}").required("producer_id").asLong();
    post("/transaction?sequence=1&producer_id=" + producer, "{'events':[" + events + "]}");
    post("/offset", "{'group':'%s-group','topic':'%1$s','to':'latest'}".formatted(name));
    useQueue(name);
    useKafkaTransactions(name);
    compact(name + "-table");
    server.api().delete("/topic/" + name + "/events?force=true&partition=0&before=1").expect(200);
  }

  private void useQueue(String name) throws Exception {
    String queue = "/queue/" + name;
    post("/events", "{'topic':'%s','id':'job','value':{'n':1},'delay_ms':3600000}".formatted(name));
    post(queue + "/reschedule", "{'id':'job','delay_ms':7200000}");
    for (String outcome : List.of("accept", "reject")) {
      JsonNode lease = post(queue + "/take", "{'max_events':1,'wait_ms':50000}").required("lease");
      post(queue + "/ack", "{'%s':%s}".formatted(outcome, lease));
    }
    post(queue + "/take", "{'max_events':1,'wait_ms':50000}");
  }

  private void useKafkaTransactions(String name) throws Exception {
    try (var producer = server.producer(Map.of("transactional.id", name))) {
      producer.initTransactions();
      for (Runnable end :
          List.<Runnable>of(producer::abortTransaction, producer::commitTransaction)) {
        producer.beginTransaction();
        for (int partition = 0; partition < 3; partition++) {
          producer.send(new ProducerRecord<>(name, partition, "k", "{}")).get();
        }
        end.run();
      }
    }
  }

  /** Without compression, because the bytes of a codec may change with its version. */
  private void compact(String topic) throws Exception {
    fillSegments(topic, "compact");
    TestMaintenance.compactor(cluster.maintenance()).sweep();
    assertThat(
            server
                .api()
                .get("/events?partition=0&topic=" + topic)
                .expect(200)
                .required("events")
                .size())
        .isLessThan(4);
  }

  private void offloadSegment() throws Exception {
    fillSegments("tiered", "delete");
    await()
        .until(() ->
            server.api().get("/topic/tiered").expect(200).findPath("local_bytes").asLong()
                < 1_000_000);
  }

  private void fillSegments(String topic, String policy) throws Exception {
    post(
        "/topic",
        "{'name':'%s','partitions':1,'retention_ms':-1,'segment_bytes':1048576,'compression':'none','cleanup_policy':'%s'}"
            .formatted(topic, policy));
    for (int i = 0; i < 4; i++) {
      post(
          "/events", "{'topic':'%s','key':'k','value':'%s'}".formatted(topic, "x".repeat(300_000)));
    }
  }

  /**
   * The comparison needs a cut and a snapshot at the same index, so background work must have
   * ended.
   */
  private void awaitIdle() {
    List<Long> sums = new ArrayList<>();
    await()
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> {
          sums.add(backUp().groups().stream().mapToLong(GroupCut::index).sum());
          return Collections.frequency(sums, sums.getLast()) > 5;
        });
  }

  private void takeSnapshots() {
    for (GroupCut cut : backUp().groups()) {
      cluster.backup().requestSnapshot(cut.group());
      await().until(() -> backUp().groups().get(cut.group()).snapshot().index() >= cut.index());
    }
  }

  private RestorePoint backUp() {
    return cluster.backup().backUpNow(false);
  }

  private JsonNode post(String path, String json) throws Exception {
    Api.Reply reply = server.post(path, json);
    return reply.expect(reply.status() == 200 ? 200 : 201);
  }

  private void createToken() throws IOException {
    var file = new TokenFile(new SystemDisk(), directory.resolve("tokens.json"));
    var created =
        new Tokens(file, InstantSource.system()).create("ops", Permissions.ALL, Optional.empty());
    Files.writeString(directory.resolve("token"), created.secret().reveal());
  }

  private Path zip(Path file) throws IOException {
    try (var zip = new ZipOutputStream(Files.newOutputStream(file));
        Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.skip(1).sorted().toList()) {
        boolean isDirectory = Files.isDirectory(path);
        zip.putNextEntry(new ZipEntry(directory.relativize(path) + (isDirectory ? "/" : "")));
        if (!isDirectory) {
          Files.copy(path, zip);
        }
      }
    }
    return file;
  }
}
