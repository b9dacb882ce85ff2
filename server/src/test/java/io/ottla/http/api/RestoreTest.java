package io.ottla.http.api;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.backup.restore.BackupCopier;
import io.ottla.cluster.backup.restore.BackupVerifier;
import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.http.server.StableLeaders;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.Services;
import io.ottla.service.admin.backup.BackupSelector;
import io.ottla.service.admin.backup.RestoreBackup;
import io.ottla.service.admin.backup.TestRestores;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.BucketUrl;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.ObjectStore;
import io.ottla.storage.bucket.TestBucketSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Restores clusters and topics from one backup, of which each test gets a copy. */
@Tag("soak")
class RestoreTest {
  private static final BackupSelector NEWEST =
      new BackupSelector(Optional.empty(), Optional.empty(), Optional.empty(), false);
  private static final String NUMBERED_PUBLISH =
      "{'topic':'t','producer_id':%s,'sequence':1,'events':[{'value':1},{'value':2},{'value':3}]}";

  private static MemoryStore original;
  private static JsonNode originalEvents;
  private static Topic originalTopic;
  private static UUID originalId;
  private static long producerId;
  private static long lostProducerId;
  private static BackupSelector beforeLastEvent;

  private final MemoryStore store = original.copy();
  @TempDir Path directory;

  /** Leaves the events 2, 3 and 4. Event 2 is a dead letter, and group g has read up to event 3. */
  @BeforeAll
  static void backUp(@TempDir Path data) throws IOException {
    MemoryStore store = new MemoryStore();
    try (var server = EmbeddedDeployment.open(data, settings(TestBucketSettings.of(store)))) {
      Api api = server.api();
      post(api, "/cluster", "{'name':'c','num_brokers':1}").ok(201);
      post(
              api,
              "/topic",
              "{'name':'t','partitions':1,'retention_hours':99,'timestamp_type':'log_append_time'}")
          .ok(201);
      post(api, "/topic", "{'name':'empty','partitions':1}").ok(201);
      post(api, "/queue", "{'name':'q','topics':['t']}").ok(201);
      post(api, "/webhook", "{'name':'w','topics':['empty'],'url':'http://127.0.0.1:9'}").ok(201);
      createTopicsWithSchemas(api);
      producerId = registerProducer(api);
      post(api, "/events", NUMBERED_PUBLISH.formatted(producerId)).ok(201);
      api.delete("/topic/t/events?force=true&partition=0&before=1").ok(200);
      post(api, "/offset", "{'group':'g','topic':'t','to':'latest'}").ok(200);
      JsonNode taken = post(api, "/queue/q/take", "{'max_events':1,'wait_ms':50000}").ok(200);
      post(api, "/queue/q/ack", "{'reject':" + taken.get("lease") + "}").ok(200);
      beforeLastEvent =
          new BackupSelector(
              Optional.empty(),
              Optional.empty(),
              Optional.of(backUpNow(server.deployment())),
              false);
      publish(api, 4);
      backUpNow(server.deployment());
      original = store.copy();
      originalEvents = events(api, "t");
      originalTopic = cluster(server.deployment()).view().topic("t").orElseThrow();
      originalId = cluster(server.deployment()).publicId();
      lostProducerId = registerProducer(api);
    }
  }

  /** The schema of sales has a reference. That of the event in mixed is in an unrelated subject. */
  private static void createTopicsWithSchemas(Api api) {
    register(api, "c", "money", record("Money", "cents", "long"), "");
    register(
        api,
        "c",
        "sales-value",
        record("Sale", "price", "Money"),
        "{'name':'Money','subject':'money','version':1}");
    register(api, "c", "unused", "'int'", "");
    int noteId = register(api, "c", "Note", record("Note", "text", "string"), "");
    api.send("PUT", "/registry/c/config/sales-value", "{\"compatibility\":\"FULL\"}").ok(200);
    post(api, "/topic", "{'name':'sales','partitions':1,'schema_validation':'framed'}").ok(201);
    post(api, "/topic", "{'name':'mixed','partitions':1}").ok(201);
    post(api, "/events", "{'topic':'sales','value':{'price':{'cents':5}}}").ok(201);
    post(api, "/events", "{'topic':'mixed','value':{'text':'hi'},'schema_id':" + noteId + "}")
        .ok(201);
  }

  private static String record(String name, String field, String type) {
    return "{'type':'record','name':'%s','fields':[{'name':'%s','type':'%s'}]}"
        .formatted(name, field, type);
  }

  private static int register(
      Api api, String cluster, String subject, String schema, String references) {
    String body =
        "{'schema':'%s','references':[%s]}".formatted(schema.replace("'", "\\'"), references);
    return post(api, "/registry/" + cluster + "/subjects/" + subject + "/versions", body)
        .ok(200)
        .required("id")
        .asInt();
  }

  @Test
  void clusterKeepsItsStateThroughARestoreAndARestart() throws IOException {
    try (var server = open()) {
      value(restore(server.services(), NEWEST));
    }

    try (var server = open()) {
      Api api = server.api();
      eventually(() -> api.get("/health/ready").ok(200));
      post(api, "/events", NUMBERED_PUBLISH.formatted(producerId)).ok(201);
      publish(api, 4);
      assertThat(events(api, "t")).isEqualTo(originalEvents);
      assertThat(committed(api, "t")).containsExactly("3");
      assertThat(api.get("/queue/q/jobs?state=dead").ok(200).findValuesAsString("value"))
          .containsExactly("2");
      assertThat(api.get("/webhook/w").ok(200).get("paused").asBoolean()).isFalse();
      assertThat(events(api, "sales").findValuesAsString("cents")).containsExactly("5");
      assertThat(registerProducer(api)).isGreaterThan(lostProducerId);
      assertThat(cluster(server.deployment()).publicId()).isEqualTo(originalId);
      assertThat(error(restore(server.services(), NEWEST)).code())
          .isEqualTo(ErrorCode.CLUSTER_EXISTS);
    }
  }

  @Test
  void clusterThatWasRestoredToAnEarlierTimeContinuesItsBackup() throws IOException {
    try (var server = open()) {
      value(restore(server.services(), beforeLastEvent));
      publish(server.api(), 5);
      backUpNow(server.deployment());
      server.deployment().deleteCluster("c");

      value(restore(server.services(), NEWEST));

      assertThat(events(server.api(), "t").findValuesAsString("value"))
          .containsExactly("2", "3", "5");
    }
  }

  @Test
  void drillPausesWebhooksAndNeverWritesToTheBucket() throws IOException {
    try (var server = open()) {
      value(
          new TestRestores(server.services().restoreBackup())
              .cluster(NEWEST, false, true, RestoreProgress.NONE));

      assertThat(events(server.api(), "t")).isEqualTo(originalEvents);
      assertThat(server.api().get("/webhook/w").ok(200).get("paused").asBoolean()).isTrue();
      publish(server.api(), 5);
      errorOf(() -> cluster(server.deployment()).backup().backUpNow(true));
      server.deployment().deleteCluster("c");
    }
    assertThat(store.list("")).isEqualTo(original.list(""));
  }

  @Test
  void interruptedRestoreServesNothingChangesNothingAndCanBeRepeated() throws IOException {
    Path leftover = Files.createDirectories(directory.resolve(".restore/earlier"));
    FaultyStore faulty = new FaultyStore(store);
    try (var server = EmbeddedDeployment.open(directory, settings(TestBucketSettings.of(faulty)))) {
      assertThat(leftover).doesNotExist();
      faulty.injectFrom(Fault.SHORT_BODY, request -> request.key().contains("/wal/"));
      assertThat(error(restore(server.services(), NEWEST)).code())
          .isEqualTo(ErrorCode.BUCKET_UNAVAILABLE);
      faulty.heal();
      faulty.inject(Fault.CORRUPT_BODY, request -> request.key().contains("/wal/"));
      assertThat(error(restore(server.services(), NEWEST)).code())
          .isEqualTo(ErrorCode.DAMAGED_BACKUP);
      faulty.heal();
      RestoreProgress cancelAtLastStep =
          (phase, _, _) -> {
            post(server.api(), "/cluster", "{'name':'other'}").problem(503, "not_ready");
            assertThat(error(restore(server.services(), NEWEST)).code())
                .isEqualTo(ErrorCode.BACKUP_RUNNING);
            if (phase.equals("taking over the backup")) {
              throw new CancellationException();
            }
          };
      var cancelled =
          new TestRestores(server.services().restoreBackup())
              .cluster(NEWEST, true, false, cancelAtLastStep);

      assertThat(error(cancelled).detail()).contains("interrupted");
      assertThat(server.deployment().onlineClusters()).isEmpty();
      assertThat(store.list("c-")).isEqualTo(original.list("c-"));
      value(restore(server.services(), NEWEST));
      assertThat(events(server.api(), "t")).isEqualTo(originalEvents);
      eventually(() -> assertThat(directory.resolve(".restore")).isEmptyDirectory());
    }
  }

  @Test
  void topicIsRestoredCompletelyOrNotAtAll() throws IOException {
    var request =
        new RestoreBackup.RestoreRequest(
            Optional.of("other"), List.of("t"), Optional.empty(), Optional.empty(), false, false);
    var renamed =
        new RestoreBackup.RestoreRequest(
            Optional.of("other"),
            List.of("t"),
            Optional.of("copy"),
            Optional.empty(),
            false,
            false);
    var source = new BackupSelector(Optional.empty(), Optional.of("c"), Optional.empty(), false);
    try (var server = open()) {
      Api api = server.api();
      var restores = new TestRestores(server.services().restoreBackup());
      RestoreProgress cancelWhileCopying =
          (phase, _, _) -> {
            if (phase.equals("copying events")) {
              throw new CancellationException();
            }
          };
      assertThat(error(restores.topics(source, request, cancelWhileCopying)).detail())
          .contains("interrupted");
      api.get("/topic/t").problem(404, "topic_not_found");
      eventually(() ->
          assertThat(
                  TestDeployment.awaitLeaderReplica(cluster(server.deployment()).dataGroup(1))
                      .partitions())
              .noneMatch(partition -> partition.topicName().equals("t")));

      assertThat(
              value(restores.topics(source, request, RestoreProgress.NONE))
                  .required("missing_queues"))
          .extracting(JsonNode::asString)
          .containsExactly("q");
      assertThat(
              value(restores.topics(source, renamed, RestoreProgress.NONE))
                  .required("groups")
                  .asInt())
          .isZero();

      assertThat(error(restores.topics(source, request, RestoreProgress.NONE)).code())
          .isEqualTo(ErrorCode.TOPIC_EXISTS);
      post(api, "/events", NUMBERED_PUBLISH.formatted(producerId)).problem(409, "producer_expired");
      publish(api, 4);
      assertThat(events(api, "t")).isEqualTo(originalEvents);
      assertThat(events(api, "copy").findValues("uid")).isEqualTo(originalEvents.findValues("uid"));
      assertThat(committed(api, "t")).containsExactly("3");
      assertThat(cluster(server.deployment()).view().topic("t").orElseThrow().config())
          .isEqualTo(originalTopic.config());
      assertThat(registerProducer(api)).isGreaterThan(lostProducerId);
      assertThat(error(restore(server.services(), source)).detail())
          .contains("same producer and consumer ids");
    }
  }

  @Test
  void topicBringsItsSchemasIntoAnotherCluster() throws IOException {
    try (var server = open()) {
      Api api = server.api();
      post(api, "/cluster", "{'name':'d','num_brokers':1}").ok(201);
      register(api, "d", "money", record("Money", "euros", "string"), "");

      api.restore("{'cluster':'c','into':'d','topics':'sales','as':'old'}").ok(201);
      api.restore("{'cluster':'c','into':'d','topics':'mixed'}").ok(201);

      post(api, "/events", "{'topic':'old','value':{'price':{'cents':6}}}").ok(201);
      post(api, "/events", "{'topic':'old','value':{'price':6}}").problem(422, "schema_violation");
      assertThat(events(api, "old").findValuesAsString("cents")).containsExactly("5", "6");
      assertThat(events(api, "mixed").findValuesAsString("text")).containsExactly("hi");
      assertThat(api.get("/registry/d/config/old-value").text()).contains("FULL");
      assertThat(api.get("/registry/d/subjects/money/versions/latest").text()).contains("euros");
      assertThat(api.get("/registry/d/subjects").text()).doesNotContain("unused", "sales-value");

      api.restore("{'cluster':'c','into':'all'}").ok(201);

      assertThat(api.get("/registry/all/subjects").ok(200).valueStream().map(JsonNode::asString))
          .containsExactly("Note", "money", "sales-value", "unused");
    }
  }

  @Test
  void wrongTopicNameIsRejectedBeforeTheDataGroupsAreDownloaded() throws IOException {
    try (var server = open()) {
      value(restore(server.services(), NEWEST));
      RestoreProgress noReplay =
          (phase, _, _) -> {
            throw new AssertionError(phase);
          };
      BiFunction<String, String, ErrorCode> restoreAs =
          (topic, newName) -> {
            var request =
                new RestoreBackup.RestoreRequest(
                    Optional.empty(),
                    List.of(topic),
                    Optional.of(newName),
                    Optional.empty(),
                    false,
                    false);
            return error(
                    new TestRestores(server.services().restoreBackup())
                        .topics(NEWEST, request, noReplay))
                .code();
          };

      assertThat(restoreAs.apply("typo", "u")).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
      assertThat(restoreAs.apply("t", "empty")).isEqualTo(ErrorCode.TOPIC_EXISTS);
      assertThat(restoreAs.apply("t", "a b")).isEqualTo(ErrorCode.INVALID_REQUEST);
    }
  }

  @Test
  void restartDiscardsAnIncompleteTopic() throws IOException {
    var request =
        new RestoreBackup.RestoreRequest(
            Optional.of("d"), List.of("t"), Optional.empty(), Optional.empty(), false, false);
    AtomicBoolean isCopying = new AtomicBoolean();
    String id;
    try (var stopped = open()) {
      RestoreProgress waitWhileCopying =
          (phase, _, _) -> {
            if (phase.equals("copying events")) {
              isCopying.set(true);
              await().until(stopped.deployment()::isStopping);
              throw new CancellationException();
            }
          };
      id =
          stopped
              .services()
              .restoreBackup()
              .restoreTopics(NEWEST, request, false, waitWhileCopying)
              .record()
              .id()
              .toString();
      await().untilTrue(isCopying);
    }

    try (var server = open()) {
      server.api().awaitRestore(id).problem(409, "restore_failed");
      eventually(() -> server.api().get("/health/ready").ok(200));
      eventually(() ->
          assertThat(
                  TestDeployment.awaitLeaderReplica(cluster(server.deployment()).dataGroup(1))
                      .partitions())
              .noneMatch(partition -> partition.topicName().equals("t")));

      server.api().restore("{'cluster':'c','into':'d','topics':'t'}").ok(201);

      assertThat(events(server.api(), "t")).isEqualTo(originalEvents);
    }
  }

  @Test
  void offloadedSegmentsAreReadFromTheBucketOrDownloadedFromACopy() throws IOException {
    MemoryStore bucket = new MemoryStore();
    var tiered =
        settings(
            TestBucketSettings.withLocalRetention(
                TestBucketSettings.of(bucket, Duration.ofMillis(100)), Optional.of(Duration.ZERO)));
    var copy = new BucketUrl.Directory(directory.resolve("copy"));
    List<JsonNode> uids;
    try (var server = EmbeddedDeployment.open(directory.resolve("first"), tiered)) {
      post(server.api(), "/cluster", "{'name':'c','num_brokers':3}").ok(201);
      post(
              server.api(),
              "/topic",
              "{'name':'t','partitions':1,'segment_bytes':1048576,'compression':'none'}")
          .ok(201);
      for (int i = 0; i < 3; i++) {
        post(server.api(), "/events", "{'topic':'t','value':'" + "x".repeat(600_000) + "'}")
            .ok(201);
      }
      eventually(() ->
          assertThat(server.api().get("/topic/t").ok(200).findPath("remote_bytes").asLong(0))
              .isPositive());
      uids = events(server.api(), "t").findValues("uid");
      backUpNow(server.deployment());
      server.deployment().deleteCluster("c");

      value(restore(server.services(), NEWEST));
      value(
          new TestRestores(server.services().restoreBackup())
              .topics(
                  NEWEST,
                  new RestoreBackup.RestoreRequest(
                      Optional.empty(),
                      List.of("t"),
                      Optional.of("u"),
                      Optional.empty(),
                      false,
                      false),
                  RestoreProgress.NONE));

      assertThat(events(server.api(), "t").findValues("uid")).isNotEmpty().isEqualTo(uids);
      assertThat(events(server.api(), "u").findValues("uid")).isEqualTo(uids);
    }
    copyAndVerify(bucket, copy.open());

    try (var withoutBucket = EmbeddedDeployment.open(directory.resolve("second"))) {
      var selector =
          new BackupSelector(Optional.of(copy), Optional.empty(), Optional.empty(), false);
      value(
          new TestRestores(withoutBucket.services().restoreBackup())
              .cluster(selector, false, false, RestoreProgress.NONE));

      assertThat(events(withoutBucket.api(), "t").findValues("uid")).isEqualTo(uids);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 6})
  void nodesRestoreTheirDeletedClusterAlthoughOneOfThemIsStopped(int brokers) throws Exception {
    InstantSource clock = InstantSource.system();
    try (var nodes =
        EmbeddedNodes.bootstrap(
            directory,
            settings(TestBucketSettings.of(new MemoryStore())),
            Build.CURRENT,
            clock,
            clock,
            clock)) {
      nodes.createCluster("c");
      int controller = nodes.controllerId();
      int restarted = controller % 3 + 1;
      Api api = nodes.api(controller);
      post(api, "/topic", "{'name':'t','partitions':6}").ok(201);
      post(api, "/events", "{'topic':'t','partition':0,'value':1}").ok(201);
      backUpNow(nodes.deployment(controller));
      eventually(
          () -> api.send("PATCH", "/cluster/c", "{\"num_brokers\":" + brokers + "}").ok(200));
      eventually(() ->
          assertThat(cluster(nodes.deployment(controller)).hasFinishedSplit(brokers)).isTrue());
      eventually(() -> backUpNow(nodes.deployment(controller)));
      int number = cluster(nodes.deployment(controller)).identity().number();
      nodes.deployment(controller).deleteCluster("c");

      value(
          new TestRestores(nodes.services(controller).restoreBackup())
              .cluster(
                  NEWEST,
                  false,
                  false,
                  (phase, _, _) -> {
                    if (phase.equals("starting the cluster")) {
                      assertThatCode(() -> nodes.stop(restarted)).doesNotThrowAnyException();
                    }
                  }));
      nodes.start(restarted);

      for (int node : nodes.ids()) {
        eventually(() -> nodes.api(node).get("/health/ready?scope=node").ok(200));
        eventually(() ->
            assertThat(events(nodes.api(node), "t").findValuesAsString("value"))
                .containsExactly("1"));
        assertThat(cluster(nodes.deployment(node)).identity().number()).isEqualTo(number);
      }
      eventually(() ->
          assertThat(cluster(nodes.deployment(controller)).backup().backUpNow(false).groups())
              .hasSize(brokers + 1));
    }
  }

  @Test
  void everyNodeDecodesATopicThatOneOfThemHasRestored() throws Exception {
    InstantSource clock = InstantSource.system();
    try (var nodes =
        EmbeddedNodes.bootstrap(
            directory,
            settings(TestBucketSettings.of(store)),
            Build.CURRENT,
            clock,
            clock,
            clock)) {
      nodes.createCluster("d");
      Api follower = nodes.api(nodes.controllerId() % 3 + 1);

      follower.restore("{'cluster':'c','into':'d','topics':'sales'}").ok(201);

      for (int node : nodes.ids()) {
        assertThat(events(nodes.api(node), "sales").findValuesAsString("cents"))
            .containsExactly("5");
      }
    }
  }

  @Test
  void deletedTopicReturnsWithItsJobsAndNewLeaderEpochsOnEveryNode() throws Exception {
    InstantSource clock = InstantSource.system();
    BrokerSettings settings =
        EmbeddedNodes.settingsWith(StableLeaders.settings())
            .withBucket(TestBucketSettings.of(new MemoryStore()));
    try (var nodes =
        EmbeddedNodes.bootstrap(directory, settings, Build.CURRENT, clock, clock, clock)) {
      nodes.createCluster("c");
      Deployment controller = nodes.deployment(nodes.controllerId());
      Api api = nodes.api(nodes.controllerId() % 3 + 1);
      post(api, "/topic", "{'name':'t','partitions':3}").ok(201);
      post(api, "/queue", "{'name':'q','topics':['t']}").ok(201);
      for (int partition = 0; partition < 3; partition++) {
        post(api, "/events", "{'topic':'t','value':1,'partition':" + partition + "}").ok(201);
      }
      eventually(() -> backUpNow(controller));
      api.delete("/topic/t?force=true").ok(204);
      eventually(() -> backUpNow(controller));
      List<Long> terms = await().until(() -> terms(controller), known -> known.size() == 3);

      api.restore("{'topics':'t'}").ok(201);

      eventually(() -> assertThat(api.get("/queue/q").ok(200).get("ready").asInt()).isEqualTo(3));
      eventually(() ->
          assertThat(terms(controller))
              .zipSatisfy(terms, (after, before) -> assertThat(after).isGreaterThan(before)));
    }
  }

  private static List<Long> terms(Deployment deployment) {
    return cluster(deployment).dataGroups().stream()
        .flatMap(group -> group.leader().stream())
        .map(leader -> leader.term())
        .toList();
  }

  @Test
  void restoreCompletesAlthoughTwoNodesRestartBeforeItIsCommitted() throws Exception {
    BrokerSettings settings = settings(TestBucketSettings.of(new MemoryStore()));
    try (var single = EmbeddedDeployment.open(directory.resolve("single"), settings)) {
      post(single.api(), "/cluster", "{'name':'c','num_brokers':3}").ok(201);
      post(single.api(), "/topic", "{'name':'t','partitions':1}").ok(201);
      publish(single.api(), 1);
      backUpNow(single.deployment());
    }
    InstantSource clock = InstantSource.system();
    try (var nodes =
        EmbeddedNodes.bootstrap(directory, settings, Build.CURRENT, clock, clock, clock)) {
      nodes.ids().forEach(node -> eventually(() -> nodes.api(node).get("/health/ready").ok(200)));
      int controller = nodes.controllerId();
      RestoreProgress restartOthers =
          (phase, _, _) -> {
            for (int node : nodes.ids()) {
              if (phase.equals("starting the cluster") && node != controller) {
                assertThatCode(() -> nodes.stop(node)).doesNotThrowAnyException();
                assertThatCode(() -> nodes.start(node)).doesNotThrowAnyException();
                eventually(() -> nodes.api(node).get("/health/ready?scope=node").ok(200));
              }
            }
          };

      value(
          new TestRestores(nodes.services(controller).restoreBackup())
              .cluster(NEWEST, true, false, restartOthers));

      Api api = nodes.api(controller);
      assertThat(events(api, "t").findValuesAsString("value")).containsExactly("1");
    }
  }

  private EmbeddedDeployment open() throws IOException {
    return EmbeddedDeployment.open(directory, settings(TestBucketSettings.of(store)));
  }

  private static BrokerSettings settings(BucketSettings bucket) {
    Duration interval = Duration.ofMillis(50);
    return new BrokerSettings(StableLeaders.settings(), 100, 50, interval, interval)
        .withBucket(bucket);
  }

  private static ServiceResult<JsonNode> restore(Services services, BackupSelector selector) {
    return new TestRestores(services.restoreBackup())
        .cluster(selector, true, false, RestoreProgress.NONE);
  }

  private static Cluster cluster(Deployment deployment) {
    return deployment.onlineClusters().getFirst();
  }

  private static Instant backUpNow(Deployment deployment) {
    return Instant.ofEpochMilli(cluster(deployment).backup().backUpNow(false).timeMs());
  }

  private static long registerProducer(Api api) {
    return post(api, "/producer", "{'name':'p'}").ok(201).get("producer_id").asLong();
  }

  /** Publishes an event with an id, so that a repetition is deduplicated. */
  private static void publish(Api api, int value) {
    Api.Response response =
        post(api, "/events", "{'topic':'t','id':'e%s','value':%s}".formatted(value, value));
    assertThat(response.status()).as(response.text()).isIn(200, 201);
  }

  private static JsonNode events(Api api, String topic) {
    return api.get("/events?partition=0&topic=" + topic).ok(200).get("events");
  }

  private static List<String> committed(Api api, String topic) {
    return api.get("/offset?group=g&topic=" + topic).ok(200).findValuesAsString("committed");
  }

  private static Api.Response post(Api api, String path, String json) {
    return api.post(path, json.replace('\'', '"'));
  }

  private static void eventually(Runnable assertion) {
    await().ignoreExceptionsInstanceOf(ServiceException.class).untilAsserted(assertion::run);
  }

  private void copyAndVerify(ObjectStore from, ObjectStore to) {
    Optional<String> cluster = Optional.empty();
    BackupCopier.copy(from, to, cluster, Optional.empty(), RestoreProgress.NONE, _ -> {});
    BackupVerifier.verify(to, cluster, Optional.empty(), directory, RestoreProgress.NONE);
  }
}
