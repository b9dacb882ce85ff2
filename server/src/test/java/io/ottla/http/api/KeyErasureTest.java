package io.ottla.http.api;

import static io.ottla.http.api.MetricsPage.awaitProblem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.cluster.runtime.OfflineRecovery;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.content.schema.WireFormat;
import io.ottla.driver.DirectoryTrees;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.replication.api.GroupSpec;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.transaction.Outboxes;
import io.ottla.state.metadata.Erasure;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.Operation;
import io.ottla.storage.bucket.TestBucketSettings;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Erases keys on a single server. */
class KeyErasureTest {
  @TempDir private Path data;

  @Test
  void erasureRemovesOnlyTheEarlierEventsOfItsKeys() throws IOException {
    try (var server = EmbeddedDeployment.open(data)) {
      ErasableTopic topic = createCluster(server).create(2, "gzip");
      topic.publish(0, 7);
      topic.publish(1, 1);
      List<JsonNode> kept = new ArrayList<>(topic.read("t", 0)); // This fills the caches.
      kept.removeIf(event -> event.required("key").asString().equals("ann"));
      // This leaves a partly read batch in a cache.
      topic.get("/events?topic=t&partition=1&offset=0&max_events=1");
      int segmentCount = ErasableTopic.segments(server.deployment(), 0).size();

      String id = topic.startErasure();
      topic.publish(1, 1);

      assertThat(topic.awaitErasure(id)).isEqualTo(16);
      assertThat(topic.read("t", 0)).isEqualTo(kept);
      assertThat(topic.get("/events?topic=t&partition=1&offset=1").at("/events/0/offset").asLong())
          .isEqualTo(2);
      assertThat(topic.keys("t", 1))
          .containsExactly("bob", "bob", "bob", "bob", "ann", "bob", "bob", "ann");
      List<SegmentSummary> segments = ErasableTopic.segments(server.deployment(), 0);
      assertThat(segments).hasSizeLessThanOrEqualTo(segmentCount + 1);
      assertThat(segments.subList(0, segments.size() - 1))
          .allMatch(each -> each.compactions() == 1);

      String binary = "{'keys':['nobody'],'keys_base64':['YW5u']}";
      String second =
          topic.send("POST", "/topic/t/erasures", binary).ok(202).required("id").asString();
      assertThat(topic.awaitErasure(second)).isEqualTo(2);
      assertThat(ErasableTopic.segments(server.deployment(), 0)).isEqualTo(segments);
      JsonNode list = topic.get("/topic/t/erasures");
      assertThat(list.findValuesAsString("id")).containsExactlyInAnyOrder(id, second);
      assertThat(list.toString()).doesNotContain("ann", "nobody", "YW5u");
      assertInvalidRequestsAreRejected(topic);
      assertTextKeysAreRejectedOnceKeysHaveASchema(topic);
    }
  }

  @Test
  void erasureListsTheKeysThatHadNoEvent() throws IOException {
    try (var server = EmbeddedDeployment.open(data)) {
      ErasableTopic topic = createCluster(server).create(2, "none");
      topic.send("POST", "/events", "{'topic':'t','partition':1,'key':'cy','value':1}").ok(201);
      topic.publish(0, 5);
      String keys = "{'keys':['bob ','ann','bob ','cy','nobody'],'keys_base64':['YW5u','QW5u']}";

      String id = topic.send("POST", "/topic/t/erasures", keys).ok(202).required("id").asString();

      assertThat(topic.awaitErasure(id)).isEqualTo(11);
      assertThat(topic.status(id).required("unmatched_keys")).hasToString("[0,4,6]");
    }
  }

  /** Kafka's serializers can name a subject after the record instead of the topic. */
  @Test
  void keyWithASchemaAmongPlainKeysIsReadByItsTextAndReportedByErasures() throws IOException {
    try (var server = EmbeddedDeployment.open(data)) {
      ErasableTopic topic = createCluster(server).create(2, "none");
      topic.publish(1, 20);
      String older = publishKey(topic, register(topic, "com.example.UserId", "string"));
      topic.publish(1, 3);

      assertThat(erase(topic, "'keys':['u42']")).isEqualTo("0 erased, partial");
      assertThat(erase(topic, "'keys_base64':['dTQy']")).isEqualTo("0 erased, partial");
      for (String path : List.of("/events", "/search")) {
        for (String key : List.of("key=u42", "key_base64=dTQy")) {
          assertThat(topic.get(path + "?topic=t&" + key).findValuesAsString("key"))
              .containsExactly("u42");
        }
        assertThat(topic.get(path + "?topic=t&key=u4").findValuesAsString("key")).isEmpty();
      }

      String newer = publishKey(topic, register(topic, "com.example.OtherId", "bytes"));
      String request = "'keys':['u42'],'keys_base64':['%s','%s']";
      assertThat(erase(topic, request.formatted(newer, newer))).isEqualTo("1 erased, partial");
      assertThat(erase(topic, request.formatted(older, newer))).isEqualTo("1 erased, completed");
      assertThat(erase(topic, "'keys_base64':['%s']".formatted(older)))
          .as("plain keys are another encoding too")
          .isEqualTo("0 erased, partial");
    }
  }

  @Test
  void keyWithTheIdOfAnotherRegistryIsReadByItsTextAndReportedByErasures() throws IOException {
    try (var server = EmbeddedDeployment.open(data)) {
      ErasableTopic topic = createCluster(server).create(2, "none");
      String stored = publishKey(topic, 7);
      topic.publish(1, 1);

      for (String path : List.of("/events", "/search")) {
        assertThat(topic.get(path + "?topic=t&key=ann").required("events")).hasSize(2);
        assertThat(topic.get(path + "?topic=t&key=u42").required("events")).hasSize(1);
        assertThat(topic.get(path + "?topic=t&key=42").required("events")).isEmpty();
      }
      assertThat(erase(topic, "'keys':['u42']")).isEqualTo("0 erased, partial");
      assertThat(erase(topic, "'keys_base64':['dTQy']")).isEqualTo("0 erased, partial");
      assertThat(erase(topic, "'keys_base64':['%s']".formatted(stored)))
          .isEqualTo("1 erased, completed");
    }
  }

  @Test
  void erasureIsPartialWhileAReadByOneOfItsKeysFindsAnEvent() throws IOException {
    try (var server = EmbeddedDeployment.open(data)) {
      ErasableTopic topic = createCluster(server).create(2, "none");
      String first = publishKey(topic, 7);
      String second = publishKey(topic, 8);
      String request = "'keys':['%s'],'keys_base64':['%s']";

      assertThat(erase(topic, request.formatted("u42", first))).isEqualTo("1 erased, partial");
      assertThat(erase(topic, request.formatted("u43", first))).isEqualTo("0 erased, completed");
      assertThat(erase(topic, request.formatted("u42", second))).isEqualTo("1 erased, completed");
      assertThat(topic.get("/events?topic=t&key=u42").required("events")).isEmpty();
    }
  }

  /** The request has another key in the same encoding, so only the text shows what remains. */
  @Test
  void erasureIsPartialIfItsTextRemainsInAnAvroUnionOrInJson() throws IOException {
    try (var server = EmbeddedDeployment.open(data)) {
      ErasableTopic topic = createCluster(server).create(2, "none");
      String other = publishKey(topic, 7);
      publishKey(topic, 7, new byte[] {2, 4, 'u', '1'});
      publishKey(topic, 7, "\"\\u00752\"\n".getBytes(StandardCharsets.UTF_8));
      String request = "'keys':['%s'],'keys_base64':['%s']";

      assertThat(erase(topic, request.formatted("u1", other))).isEqualTo("1 erased, partial");
      assertThat(erase(topic, request.formatted("u2", other))).isEqualTo("0 erased, partial");
      assertThat(erase(topic, request.formatted("u3", other))).isEqualTo("0 erased, completed");
    }
  }

  @Test
  void keyWithAReplacementCharacterIsText() throws IOException {
    try (var server = EmbeddedDeployment.open(data)) {
      ErasableTopic topic = createCluster(server).create(2, "none");
      topic.send("POST", "/events", "{'topic':'t','key':'j\\ufffdrg','value':1}").ok(201);

      assertThat(erase(topic, "'keys':['u42']")).isEqualTo("0 erased, completed");
    }
  }

  @Test
  void keySelectsTheJobsOfTheEventsThatAReadByItFinds() throws IOException {
    try (var server = EmbeddedDeployment.open(data)) {
      ErasableTopic topic = createCluster(server).create(2, "none");
      topic.send("POST", "/queue", "{'name':'q','topics':['t']}").ok(201);
      String foreign = publishKey(topic, 7);
      publishKey(topic, register(topic, "com.example.UserId", "string"));
      String path = "/registry/c/subjects/com.example.JsonId/versions";
      JsonNode json = topic.send("POST", path, "{'schemaType':'JSON','schema':'true'}").ok(200);
      String event = "{'topic':'t','key':'u42','value':1,'key_schema_id':" + json.get("id") + "}";
      topic.send("POST", "/events", event).ok(201);
      topic.publish(1, 1);

      assertThat(topic.get("/events?topic=t&key=u42").required("events")).hasSize(3);
      assertThat(cancel(topic, "'key':'u4'")).isZero();
      assertThat(cancel(topic, "'key_base64':'" + foreign + "','dry_run':true")).isEqualTo(1);
      assertThat(cancel(topic, "'key':'u42','filter':'value == 2'")).isZero();
      assertThat(cancel(topic, "'key':'u42'")).isEqualTo(3);
    }
  }

  private static long cancel(ErasableTopic topic, String fields) {
    return topic
        .send("POST", "/queue/q/cancel", "{" + fields + "}")
        .ok(200)
        .required("count")
        .asLong();
  }

  /** A number or a random UUID may look like a key with a schema id, or like text. */
  @Test
  void erasureAmongBinaryKeysIsCompletedOnlyWithABinaryKey() throws IOException {
    try (var server = EmbeddedDeployment.open(data)) {
      ErasableTopic topic = createCluster(server).create(2, "none");
      for (String key : List.of("AAAAAAAAACo=", "/w==")) {
        topic.send("POST", "/events", "{'topic':'t','key_base64':'" + key + "','value':1}").ok(201);
      }

      assertThat(erase(topic, "'keys':['42']")).isEqualTo("0 erased, partial");
      publishKey(topic, 7);
      topic.publish(1, 1);
      assertThat(erase(topic, "'keys_base64':['AAAAAAAAACo=']")).isEqualTo("1 erased, completed");
    }
  }

  @Test
  void textKeysAreRejectedIfTheKeySubjectExists() throws IOException {
    try (var server = EmbeddedDeployment.open(data)) {
      ErasableTopic topic = createCluster(server).create(2, "none");
      topic.send("POST", "/queue", "{'name':'q','topics':['t']}").ok(201);
      register(topic, "t-key", "string");

      topic.send("POST", "/topic/t/erasures", "{'keys':['u42'],'force':true}").invalid("keys");
      topic.send("GET", "/events?topic=t&key=u42", null).invalid("key");
      topic.send("GET", "/search?topic=t&key=u42", null).invalid("key");
      topic.send("POST", "/queue/q/cancel", "{'key':'u42'}").invalid("key");
    }
  }

  private static int register(ErasableTopic topic, String subject, String avroType) {
    String schema = "{'schema':'{\\'type\\':\\'%s\\'}'}".formatted(avroType);
    String path = "/registry/c/subjects/" + subject + "/versions";
    return topic.send("POST", path, schema).ok(200).required("id").asInt();
  }

  /** Publishes the key {@code u42} in Avro, and returns its stored bytes in Base64. */
  private static String publishKey(ErasableTopic topic, int schemaId) {
    return publishKey(topic, schemaId, new byte[] {6, 'u', '4', '2'});
  }

  private static String publishKey(ErasableTopic topic, int schemaId, byte[] payload) {
    byte[] key = WireFormat.frame(schemaId, payload);
    String stored = Base64.getEncoder().encodeToString(key);
    String event = "{'topic':'t','partition':1,'key_base64':'%s','value':1}".formatted(stored);
    topic.send("POST", "/events", event).ok(201);
    return stored;
  }

  /** Completes an erasure, compares it with its plan, and summarizes its status. */
  private static String erase(ErasableTopic topic, String fields) {
    JsonNode plan =
        topic
            .send("POST", "/topic/t/erasures?dry_run=true", "{" + fields + "}")
            .ok(200)
            .get("plan");
    String id =
        topic.send("POST", "/topic/t/erasures", "{" + fields + "}").ok(202).get("id").asString();
    JsonNode status =
        await().until(() -> topic.status(id), each -> each.hasNonNull("completed_at"));
    long erased = status.required("erased_events").asLong();
    assertThat(PlanAssertions.summarize(plan))
        .endsWith(erased == 0 ? "nothing_matches=1" : "events_deleted=" + erased);
    return erased + " erased, " + status.required("state").asString();
  }

  /** A publish would encode the same text, so the erasure would complete and miss the events. */
  private static void assertTextKeysAreRejectedOnceKeysHaveASchema(ErasableTopic topic) {
    String cluster = topic.get("/topic/t").required("cluster").asString();
    for (String subject : List.of("t-key", "t-value")) {
      String path = "/registry/" + cluster + "/subjects/" + subject + "/versions";
      topic.send("POST", path, "{'schemaType':'JSON','schema':'true'}").ok(200);
    }
    topic.send("PATCH", "/topic/t", "{'schema_validation':'framed'}").ok(200);
    topic.send("POST", "/queue", "{'name':'q','topics':['t']}").ok(201);

    topic.send("GET", "/search?topic=t&key=bob", null).invalid("key");
    assertThat(topic.get("/search?topic=t&key_base64=Ym9i").findValuesAsString("key"))
        .containsOnly("bob");
    topic.send("POST", "/queue/q/cancel", "{'key':'bob'}").invalid("key");
    topic.send("POST", "/queue/q/cancel", "{'key_base64':'Ym9i'}").ok(200);
    topic.send("POST", "/topic/t/erasures", "{'keys':['bob']}").problem(400, "invalid_request");
    topic
        .send("POST", "/topic/t/erasures", "{'keys':['\\u0000stored'],'keys_base64':['Ym9i']}")
        .ok(202);
  }

  @Test
  @Tag("merge")
  void unfinishedJobsNeedForceAndStayCancelledAfterARewind() throws IOException {
    try (var server = EmbeddedDeployment.openWithBucket(data, new MemoryStore())) {
      ErasableTopic topic = createCluster(server).create(1, "none");
      topic.send("POST", "/queue", "{'name':'q','topics':['t']}").ok(201);
      topic.publish(0, 1);
      String before = topic.backUp();

      topic
          .send("POST", "/topic/t/erasures", "{'keys':['ann']}")
          .problem(409, "data_loss_not_allowed");
      assertThat(topic.get("/topic/t/erasures").required("erasures")).isEmpty();
      JsonNode started =
          topic.send("POST", "/topic/t/erasures", "{'keys':['ann'],'force':true}").ok(202);

      assertThat(started.required("cancelled_jobs").asLong()).isEqualTo(2);
      assertTakesOnlyBobsJobs(topic);
      assertThat(topic.awaitErasure(started.required("id").asString())).isEqualTo(2);
      topic.backUp();
      assertRepeated(server.api().restore("cluster=c&rewind=true&force=true&at=" + before, "{}"));
      assertTakesOnlyBobsJobs(topic);
    }
  }

  @Test
  @Tag("merge")
  void forcedErasureCountsABacklogBeyondTheLimitOnChangesAndLeavesSpaceForOthers()
      throws IOException {
    BrokerSettings settings =
        TestDeployment.productionSettings().withMemory(MemoryBudget.ofHeap(133 << 20));
    try (var server = EmbeddedDeployment.open(data, settings)) {
      var topic = new ErasableTopic(server.api());
      topic.send("POST", "/cluster", "{'name':'c','num_brokers':3}").ok(201);
      KeyedTopic events = KeyedTopic.create(server.api(), "t", "'partitions':1");
      topic.send("POST", "/queue", "{'name':'q','topics':['t']}").ok(201);
      for (int from = 0; from < 60_000; from += 5000) {
        events.publish(from, from + 5000, value -> value % 2 == 0 ? "'key':'bob'" : "'key':'ann'");
      }

      JsonNode started =
          topic.send("POST", "/topic/t/erasures", "{'keys':['ann'],'force':true}").ok(202);

      assertThat(started.required("cancelled_jobs").asLong()).isEqualTo(30_000);
      assertThat(topic.awaitErasure(started.required("id").asString())).isEqualTo(30_000);
      assertCounts(topic, "q", 30_000, 30_000);
      topic.send("POST", "/queue/q/cancel", "{'topic':'t','partition':0,'offset':59000}").ok(200);

      // The offsets of this erasure lie between those of the first.
      JsonNode second =
          topic.send("POST", "/topic/t/erasures", "{'keys':['bob'],'force':true}").ok(202);
      assertThat(topic.awaitErasure(second.required("id").asString())).isEqualTo(30_000);
      assertCounts(topic, "q", 0, 60_000);
    }
  }

  @Test
  @Tag("merge")
  void queueThatStartsAfterAnErasureDoesNotCountItsEvents() throws IOException {
    try (var server = EmbeddedDeployment.open(data)) {
      ErasableTopic topic = createCluster(server).create(1, "none");
      topic.publish(0, 1);
      topic.awaitErasure(topic.startErasure());

      topic.send("POST", "/queue", "{'name':'q','topics':['t'],'from':'earliest'}").ok(201);

      await()
          .untilAsserted(() -> assertCounts(topic, "q", 3, 0)); // It is opened in the background.
      assertTakesOnlyBobsJobs(topic);
      assertCounts(topic, "q", 0, 0);
    }
  }

  @Test
  @Tag("merge")
  void workerKeepsTheLeaseOfJobsThatAlternateWithErasedOffsets() throws IOException {
    BrokerSettings settings =
        TestDeployment.productionSettings().withMemory(MemoryBudget.ofHeap(133 << 20));
    try (var server = EmbeddedDeployment.open(data, settings)) {
      var topic = new ErasableTopic(server.api());
      topic.send("POST", "/cluster", "{'name':'c','num_brokers':3}").ok(201);
      KeyedTopic.create(server.api(), "t", "'partitions':1")
          .publish(0, 1000, value -> value % 2 == 0 ? "'key':'bob'" : "'key':'ann'");
      topic.awaitErasure(topic.startErasure());
      topic.send("POST", "/queue", "{'name':'q','topics':['t'],'from':'earliest'}").ok(201);

      List<JsonNode> jobs = new ArrayList<>();
      while (jobs.size() < 500) {
        JsonNode taken =
            topic.send("POST", "/queue/q/take", "{'max_events':1000,'wait_ms':50000}").ok(200);
        taken.required("events").forEach(jobs::add);
        String accept = "{'accept':'%s'}".formatted(taken.required("lease").asString());
        assertThat(topic.send("POST", "/queue/q/ack", accept).ok(200).required("lost")).isEmpty();
      }

      assertThat(KeyedTopic.valuesOf(jobs)).hasSize(500).doesNotHaveDuplicates();
      assertThat(topic.get("/queue/q").required("accepted").asLong()).isEqualTo(500);
      assertCounts(topic, "q", 0, 0);
    }
  }

  private static void assertCounts(ErasableTopic topic, String queue, long ready, long cancelled) {
    JsonNode counts = topic.get("/queue/" + queue);
    assertThat(
            Stream.of("ready", "cancelled", "aborted").map(name -> counts.required(name).asLong()))
        .containsExactly(ready, cancelled, 0L);
  }

  @Test
  @Tag("merge")
  void successiveErasuresMergeTheSegmentsThatTheyHaveClosed() throws IOException {
    try (var server = EmbeddedDeployment.open(data)) {
      ErasableTopic topic = createCluster(server);
      KeyedTopic events = KeyedTopic.create(server.api(), "t", "'partitions':1");

      for (int round = 0; round < 6; round++) {
        events.publish(2 * round, 2 * round + 2, i -> i % 2 == 0 ? "'key':'bob'" : "'key':'ann'");
        assertThat(topic.awaitErasure(topic.startErasure())).isOne();
      }

      assertThat(ErasableTopic.segments(server.deployment(), 0)).hasSizeLessThanOrEqualTo(4);
      assertThat(KeyedTopic.valuesOf(topic.read("t", 0))).containsExactly(0, 2, 4, 6, 8, 10);
    }
  }

  @Test
  @Tag("merge")
  void restoresFromAOneOffBackupRepeatTheErasuresOfTheRunningCluster() throws IOException {
    try (var server = EmbeddedDeployment.openWithBucket(data.resolve("a"), new MemoryStore())) {
      ErasableTopic topic = createCluster(server).create(1, "none");
      topic.publish(0, 3);
      Path copy = data.resolve("copy");
      String time =
          topic
              .send("POST", "/cluster/c/backup?to=" + copy, "{}")
              .ok(200)
              .required("time")
              .asString();
      String id = topic.startErasure();
      topic.awaitErasure(id);
      String source = "cluster=c&from=" + copy + "&at=" + time;

      assertRepeated(server.api().restore(source + "&topics=t&as=copy", "{}"));
      assertThat(topic.keys("copy", 0)).hasSize(9).containsOnly("bob");

      assertRepeated(server.api().restore(source + "&rewind=true&force=true", "{}"));
      assertThat(topic.keys("t", 0)).hasSize(9).containsOnly("bob");
      assertThat(topic.awaitErasure(id)).isEqualTo(6);
    }
  }

  private static void assertTakesOnlyBobsJobs(ErasableTopic topic) {
    JsonNode taken =
        topic.send("POST", "/queue/q/take", "{'max_events':10,'wait_ms':50000}").ok(200);
    assertThat(taken.findValuesAsString("key")).containsExactly("bob", "bob", "bob");
  }

  @Test
  @Tag("merge")
  void indexFilesThatCoverErasedEventsAreDeleted() throws IOException {
    BrokerSettings settings =
        TestDeployment.productionSettings().withErasureDeadline(Duration.ofSeconds(16));
    try (var server = EmbeddedDeployment.open(data, settings)) {
      ErasableTopic topic = createCluster(server).create(1, "none");
      topic.publish(0, 25);
      var indexed = new KeyedTopic(server.api(), "t");
      indexed.awaitIndexed(1);
      Map<Path, byte[]> before = new HashMap<>();
      for (Path file : KeyedTopic.indexFiles(data, indexed.id())) {
        try {
          before.put(file, Files.readAllBytes(file));
        } catch (NoSuchFileException e) {
          // It has been merged.
        }
      }

      topic.awaitErasure(topic.startErasure());

      assertThat(indexed.readAll("key=ann")).isEmpty();
      ErasureTest.eventually()
          .untilAsserted(() -> {
            for (var file : before.entrySet()) {
              assertThat(
                      Files.exists(file.getKey())
                          && Arrays.equals(Files.readAllBytes(file.getKey()), file.getValue()))
                  .isFalse();
            }
          });
    }
  }

  private static void assertInvalidRequestsAreRejected(ErasableTopic topic) {
    String tooMany = "{'keys':[" + "'k',".repeat(Erasure.MAX_KEYS) + "'k']}";
    for (String body : List.of("{}", "{'keys':[]}", "{'keys':null}", "{'keys':['']}", tooMany)) {
      topic.send("POST", "/topic/t/erasures", body).invalid("keys");
    }
    topic.send("POST", "/topic/t/erasures", "{'keys':['a\\udc00']}").invalid("keys");
    topic.send("POST", "/topic/t/erasures", "{'keys_base64':['?']}").invalid("keys_base64");
    topic.send("POST", "/topic/u/erasures", "{'keys':['k']}").problem(404, "topic_not_found");
    topic.send("GET", "/topic/t/erasures/none", null).problem(404, "erasure_not_found");
  }

  @Test
  @Tag("merge")
  void erasureWaitsForTheBucketResumesAfterARestartAndIsOffloadedAgain() throws IOException {
    var bucket = new FaultyStore(new MemoryStore());
    Optional<BucketSettings> settings = Optional.of(TieredTopic.eagerSettings(bucket));
    String id;
    int segmentCount;
    try (var server = EmbeddedDeployment.open(data, new SystemDisk(), settings)) {
      ErasableTopic topic = createCluster(server).create(1, "none");
      topic.publish(0, 7);
      topic.awaitOffloaded();
      segmentCount = ErasableTopic.segments(server.deployment(), 0).size();
      bucket.inject(Fault.UNAVAILABLE, request -> request.key().contains("/segment/"));

      id = topic.startErasure();

      topic.awaitDelay(id, "bucket_unavailable");
      assertThat(topic.status(id).required("remaining_offsets").asLong()).isEqualTo(35);
      await()
          .untilAsserted(() ->
              assertThat(server.api().get("/problems?type=topic").ok(200).toString())
                  .contains("erasure_waiting", "ottla topic erasures --cluster c t"));
      awaitProblem("erasure_waiting", server.api(), "t");
    }
    bucket.heal();
    try (var server = EmbeddedDeployment.open(data, new SystemDisk(), settings)) {
      var topic = new ErasableTopic(server.api());
      assertThat(topic.awaitErasure(id)).isEqualTo(14);
      topic.awaitOffloaded();
      assertThat(topic.keys("t", 0)).hasSize(21).containsOnly("bob");
      assertThat(ErasableTopic.segments(server.deployment(), 0))
          .hasSizeLessThanOrEqualTo(segmentCount + 1);
    }
  }

  @Test
  @Tag("merge")
  void everyRestoreRepeatsTheErasuresThatTheBucketKnows() throws IOException {
    var bucket = TestBucketSettings.of(new MemoryStore(), Duration.ofHours(1));
    String before;
    try (var server =
        EmbeddedDeployment.open(data.resolve("a"), new SystemDisk(), Optional.of(bucket))) {
      ErasableTopic topic = createCluster(server).create(1, "none");
      Api api = server.api();
      topic.publish(0, 3);
      before = topic.backUp();
      topic.publish(0, 1);
      String between = topic.backUp();
      String id = topic.startErasure();
      assertThat(topic.awaitErasure(id)).isEqualTo(8);

      assertRepeated(api.restore("topics=t&as=copy&at=" + before, "{}"));
      assertThat(topic.keys("copy", 0)).hasSize(9).containsOnly("bob");

      String rewind = "cluster=c&rewind=true&at=";
      assertRepeated(api.restore(rewind + before, "{}")); // The bucket lacked the erasure.
      assertThat(topic.keys("t", 0)).hasSize(9).containsOnly("bob");
      topic.publish(0, 1); // These events get offsets that the request had covered.
      assertThat(topic.awaitErasure(id)).isEqualTo(6);
      assertThat(topic.keys("t", 0)).filteredOn("ann"::equals).hasSize(2);

      topic.backUp();
      assertRepeated(api.restore(rewind + between, "{}"));
      assertThat(topic.keys("t", 0)).hasSize(12).containsOnly("bob");
    }
    try (var server =
        EmbeddedDeployment.open(data.resolve("b"), new SystemDisk(), Optional.of(bucket))) {
      assertRepeated(server.api().restore("cluster=c&drill=true&at=" + before, "{}"));
      assertThat(new ErasableTopic(server.api()).keys("t", 0)).hasSize(9).containsOnly("bob");
    }
  }

  @ParameterizedTest
  @Tag("merge")
  @ValueSource(strings = {"/wal/", "/restore-point/"})
  void restoreThatCannotLearnOfLaterErasuresFails(String prefix) throws IOException {
    var bucket = new DamagedBucket();
    var settings = Optional.of(TestBucketSettings.of(bucket.store, Duration.ofHours(1)));
    String before;
    List<String> earlier;
    try (var server = EmbeddedDeployment.open(data.resolve("a"), new SystemDisk(), settings)) {
      ErasableTopic topic = createCluster(server).create(1, "none");
      topic.publish(0, 3);
      before = topic.backUp();
      earlier = bucket.keysContaining(prefix);
      topic.awaitErasure(topic.startErasure());
      topic.backUp();
    }
    List<String> later = new ArrayList<>(bucket.keysContaining(prefix));
    later.removeAll(earlier);
    List<String> restores = List.of("drill=true&at=" + before, "topics=t&into=d&at=" + before);

    try (var server = EmbeddedDeployment.open(data.resolve("b"), new SystemDisk(), settings)) {
      Api api = server.api();
      bucket.store.inject(Fault.UNAVAILABLE, request -> later.contains(request.key()));
      for (String restore : restores) {
        api.restore(restore, "{}").problem(503, "bucket_unavailable");
        api.restore(restore + "&accept_loss=true&force=true", "{}")
            .problem(503, "bucket_unavailable");
      }

      bucket.store.heal();
      for (String key : later) {
        bucket.damage(DamagedBucket.Damage.FLIPPED_BIT, key, 0);
      }
      for (String restore : restores) {
        JsonNode error =
            api.restore(restore + "&accept_loss=true", "{}").problem(422, "damaged_backup");
        assertThat(error.required("detail").asString()).contains("erasures", before, "force");
        api.restore(restore + "&force=true&dry_run=true", "{}").ok(201);
      }
    }
  }

  @Test
  @Tag("merge")
  void rewindTakesErasuresFromItsClusterIfTheirObjectsAreDamaged() throws IOException {
    var bucket = new DamagedBucket();
    var settings = Optional.of(TestBucketSettings.of(bucket.store, Duration.ofHours(1)));
    try (var server = EmbeddedDeployment.open(data, new SystemDisk(), settings)) {
      ErasableTopic topic = createCluster(server).create(1, "none");
      topic.publish(0, 3);
      String rewind = "cluster=c&rewind=true&at=" + topic.backUp();
      List<String> earlier = bucket.keysContaining("/wal/");
      topic.awaitErasure(topic.startErasure());
      topic.backUp();
      for (String key : bucket.keysContaining("/wal/")) {
        if (!earlier.contains(key)) {
          bucket.damage(DamagedBucket.Damage.FLIPPED_BIT, key, 0);
        }
      }

      assertRepeated(server.api().restore(rewind, "{}"));

      assertThat(topic.keys("t", 0)).containsOnly("bob");
    }
  }

  @Test
  @Tag("merge")
  void undoneDeletionFinishesARunningErasureAndARewindOneInOffloadedSegments() throws IOException {
    var bucket = new FaultyStore(new MemoryStore());
    var settings = Optional.of(TieredTopic.eagerSettings(bucket));
    try (var server = EmbeddedDeployment.open(data, new SystemDisk(), settings)) {
      ErasableTopic topic = createCluster(server).create(1, "none");
      topic.publish(0, 5);
      topic.awaitOffloaded();
      String before = topic.backUp();
      bucket.inject(
          Fault.UNAVAILABLE,
          request ->
              request.key().contains("/segment/") && request.operation() != Operation.CREATE);
      String id = topic.startErasure();
      topic.awaitDelay(id, "bucket_unavailable");
      topic.send("DELETE", "/topic/t", null).ok(204);
      bucket.heal();
      topic.backUp();

      assertRepeated(server.api().restore("topics=t", "{}"));
      assertThat(topic.keys("t", 0)).hasSize(15).containsOnly("bob");

      Cluster replaced = server.deployment().onlineClusters().getFirst();
      bucket.inject(
          Fault.UNAVAILABLE,
          request ->
              request.key().contains("/segment/")
                  && !server.deployment().onlineClusters().contains(replaced));
      assertRepeated(server.api().restore("cluster=c&rewind=true&force=true&at=" + before, "{}"));
      topic.awaitDelay(id, "bucket_unavailable");
      JsonNode hidden =
          server
              .api()
              .get("/events?topic=t&partition=0&offset=0")
              .problem(503, "bucket_unavailable");
      assertThat(hidden.required("detail").asString()).contains("erasure by key");
      assertThat(topic.get("/events?topic=t&partition=0&offset=20").findValuesAsString("key"))
          .containsExactly("bob", "bob", "bob");
      bucket.heal();
      assertThat(topic.keys("t", 0)).hasSize(15).containsOnly("bob");
      assertThat(topic.awaitErasure(id)).isEqualTo(10);
    }
  }

  @Test
  @Tag("merge")
  void erasureIsRepeatedAfterARecoveryFromAReplicaThatMissedIt() throws IOException {
    String id;
    GroupSpec group;
    try (var server = EmbeddedDeployment.open(data)) {
      var topic = new ErasableTopic(server.api());
      topic.send("POST", "/cluster", "{'name':'c','num_brokers':3}").ok(201);
      topic.create(1, "none").publish(0, 1);
      Cluster cluster = server.deployment().onlineClusters().getFirst();
      int number = cluster.view().topic("t").orElseThrow().groupOfPartition().getFirst();
      group = ClusterLayout.groups(cluster.identity()).get(number);
      await()
          .untilAsserted(() ->
              assertThat(
                      ErasureTest.filesContaining(data.resolve("c/broker-1"), ErasableTopic.SECRET))
                  .anyMatch(file -> file.toString().endsWith(".log")));
      topic.send("POST", "/cluster/c/brokers/1/stop?force=true", "{}").ok(200);
      topic.publish(0, 1);
      id = topic.startErasure();
      assertThat(topic.awaitErasure(id)).isEqualTo(4);
    }
    recoverFromFirstBroker(group);

    try (var server = EmbeddedDeployment.open(data)) {
      var topic = new ErasableTopic(server.api());
      topic.publish(0, 1); // These events get offsets that the request had covered.

      assertThat(topic.awaitErasure(id)).isEqualTo(4);
      assertThat(topic.keys("t", 0))
          .containsExactly("bob", "bob", "bob", "bob", "ann", "bob", "bob", "ann");
    }
  }

  @Test
  @Tag("merge")
  void transactionThatARecoveryDeliversAgainLacksOnlyTheErasedEvents(@TempDir Path old)
      throws IOException {
    List<GroupSpec> groups;
    try (var server = EmbeddedDeployment.open(data)) {
      var topic = new ErasableTopic(server.api());
      topic.send("POST", "/cluster", "{'name':'c','num_brokers':3}").ok(201);
      topic.create(1, "none").publish(0, 1);
      groups = ClusterLayout.groups(server.deployment().onlineClusters().getFirst().identity());
      commitWithoutDelivery(server, "first-");
    }
    DirectoryTrees.copy(data.resolve("c/broker-1"), old.resolve("broker-1"));
    try (var server = EmbeddedDeployment.open(data)) { // Delivers it, and writes checkpoints.
      Cluster cluster = server.deployment().onlineClusters().getFirst();
      await().until(() -> Outboxes.of(cluster).awaitDelivery(Long.MAX_VALUE, System.nanoTime()));
    }
    String id;
    try (var server = EmbeddedDeployment.open(data)) {
      var topic = new ErasableTopic(server.api());
      id = topic.startErasure();
      assertThat(topic.awaitErasure(id)).isEqualTo(3);
    }
    revertContents(data.resolve("c/broker-1"), old.resolve("broker-1"));
    for (GroupSpec group : groups.subList(1, groups.size())) {
      recoverFromFirstBroker(group);
    }

    try (var server = EmbeddedDeployment.open(data)) {
      var topic = new ErasableTopic(server.api());
      await().until(() -> topic.keys("t", 0).contains("first-bob"));
      topic.awaitErasure(id);
      assertThat(topic.keys("t", 0)).containsExactly("bob", "bob", "bob", "first-bob");
      commitWithoutDelivery(server, "later-");
    }
    try (var server = EmbeddedDeployment.open(data)) {
      var topic = new ErasableTopic(server.api());
      await().until(() -> topic.keys("t", 0).contains("later-bob"));
      assertThat(topic.keys("t", 0)).endsWith("first-bob", "ann", "later-bob");
    }
  }

  /**
   * The erasure either precedes both recoveries, or has its bound from the history between them.
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  @Tag("merge")
  void erasedEventsStayAwayThroughTwoRecoveries(int recoveriesBeforeErasure, @TempDir Path old)
      throws IOException {
    List<GroupSpec> groups;
    try (var server = EmbeddedDeployment.open(data)) {
      var topic = new ErasableTopic(server.api());
      topic.send("POST", "/cluster", "{'name':'c','num_brokers':3}").ok(201);
      topic.create(1, "none").publish(0, 1);
      groups = ClusterLayout.groups(server.deployment().onlineClusters().getFirst().identity());
      commitWithoutDelivery(server, "first-");
    }
    DirectoryTrees.copy(data.resolve("c/broker-1"), old.resolve("broker-1"));
    Optional<String> id = Optional.empty();

    for (int recoveries = 0; recoveries <= 2; recoveries++) {
      if (recoveries > 0) {
        revertContents(data.resolve("c/broker-1"), old.resolve("broker-1"));
        for (GroupSpec group : groups.subList(1, groups.size())) {
          recoverFromFirstBroker(group);
        }
      }
      try (var server = EmbeddedDeployment.open(data)) {
        var topic = new ErasableTopic(server.api());
        await().until(() -> topic.keys("t", 0).contains("first-bob"));
        if (recoveries == recoveriesBeforeErasure) {
          id = Optional.of(topic.startErasure());
        }
        if (id.isPresent()) {
          topic.awaitErasure(id.get());
          assertThat(topic.keys("t", 0))
              .as("after %d recoveries", recoveries)
              .containsExactly("bob", "bob", "bob", "first-bob");
        }
      }
    }
  }

  /** Leaves an event of Ann and one of another key in an outbox, on all brokers. */
  private static void commitWithoutDelivery(EmbeddedDeployment server, String prefix) {
    Cluster cluster = server.deployment().onlineClusters().getFirst();
    await().until(() -> cluster.dataGroups().stream().allMatch(each -> each.leader().isPresent()));
    DataGroup participant = cluster.dataGroup(cluster.view().topic("t").orElseThrow(), 0);
    String key =
        Stream.iterate(prefix, each -> each + "x")
            .filter(each ->
                GroupCoordinators.dataGroupOf(cluster, each).number() != participant.number())
            .findFirst()
            .orElseThrow();
    byte[] transaction =
        """
        {"timeout_ms":200,"events":[{"topic":"t","key":"ann"},{"topic":"t","key":"%sbob"}]}
        """
            .formatted(prefix)
            .getBytes(StandardCharsets.UTF_8);
    participant.accumulator().close();
    await()
        .until(() ->
            server.api().post("/transaction", transaction, "Idempotency-Key", key).status() < 300);
    for (DataGroup group : cluster.dataGroups()) {
      Supplier<Stream<Long>> commitIndexes =
          () ->
              cluster.brokers().stream()
                  .map(broker -> broker.raft().orElseThrow().status(group.number()).commitIndex());
      await().until(() -> commitIndexes.get().distinct().count() == 1);
    }
  }

  /** Keeps the current identity files, because a broker rejects an outdated directory. */
  private static void revertContents(Path broker, Path old) throws IOException {
    for (String name : List.of("broker.json", "broker.copy")) {
      Files.copy(broker.resolve(name), old.resolve(name), StandardCopyOption.REPLACE_EXISTING);
    }
    new SystemDisk().deleteTree(broker);
    DirectoryTrees.copy(old, broker);
  }

  private void recoverFromFirstBroker(GroupSpec group) throws IOException {
    for (String broker : List.of("c/broker-2", "c/broker-3")) {
      new SystemDisk().deleteTree(data.resolve(broker).resolve("raft/" + group.id()));
      new SystemDisk().deleteTree(data.resolve(broker).resolve("checkpoints/" + group.number()));
    }
    try (var recovery =
        OfflineRecovery.open(List.of(data), new SystemDisk(), InstantSource.system())) {
      recovery.recoverGroup("c", group.number(), OptionalInt.of(1), true);
    }
  }

  @Test
  @Tag("merge")
  void erasureWaitsForAFullDiskWithoutHinderingReadersOrWorkers() throws IOException {
    var disk = new FaultInjectingDisk();
    disk.setSpace(_ -> new DiskSpace(900_000_000, 1_000_000_000));
    try (var server = EmbeddedDeployment.open(data, disk)) {
      ErasableTopic topic = createCluster(server).create(1, "none");
      topic.send("POST", "/topic", "{'name':'other','partitions':1}").ok(201);
      topic.send("POST", "/queue", "{'name':'q','topics':['t']}").ok(201);
      topic.publish(0, 1);
      disk.setSpace(_ -> new DiskSpace(90_000_000, 1_000_000_000));
      await().until(() -> topic.send("POST", "/events?topic=other", "{'value':0}").status() == 507);

      String id =
          topic
              .send("POST", "/topic/t/erasures", "{'keys':['ann'],'force':true}")
              .ok(202)
              .required("id")
              .asString();

      topic.awaitDelay(id, "disk_full");
      assertThat(topic.keys("t", 0)).hasSize(5);
      assertTakesOnlyBobsJobs(topic);
      assertThat(topic.status(id).required("state").asString()).isEqualTo("running");
      disk.setSpace(_ -> new DiskSpace(900_000_000, 1_000_000_000));
      assertThat(topic.awaitErasure(id)).isEqualTo(2);
      assertThat(topic.keys("t", 0)).containsExactly("bob", "bob", "bob");
    }
  }

  private static void assertRepeated(Api.Response restore) {
    assertThat(restore.ok(201).path("repeated_erasures").asInt(0)).isEqualTo(1);
  }

  private static ErasableTopic createCluster(EmbeddedDeployment server) {
    var topic = new ErasableTopic(server.api());
    topic.send("POST", "/cluster", "{'name':'c','num_brokers':1}").ok(201);
    return topic;
  }
}
