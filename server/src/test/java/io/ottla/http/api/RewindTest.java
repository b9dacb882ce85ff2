package io.ottla.http.api;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.driver.EventSource;
import io.ottla.http.server.StableLeaders;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.admin.backup.BackupSelector;
import io.ottla.service.admin.backup.RestoreBackup;
import io.ottla.service.fetch.FetchBatches;
import io.ottla.service.fetch.FetchBatches.FetchLimits;
import io.ottla.service.fetch.FetchBatches.PartitionFetch;
import io.ottla.service.fetch.ReadBufferPool;
import io.ottla.service.fetch.RequestedPartition;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand.FenceAppends;
import io.ottla.state.metadata.MetadataCommand.SetLimits;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.Operation;
import io.ottla.storage.bucket.TestBucketSettings;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Scanner;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Rewinds the cluster {@code c}, whose topic has the event {@code good} at the restore point, and
 * {@code bad} after it. Whatever fails, the cluster ends up either unchanged or rewound.
 */
@Tag("merge")
class RewindTest {
  private static final String TAKING_OVER = "taking over the backup";
  static final String STARTING = "starting the cluster";

  private final MemoryStore store = new MemoryStore();
  private final FaultyStore faulty = new FaultyStore(store);

  /** Restore points are written on demand. */
  private final BucketSettings bucket = TestBucketSettings.of(faulty, Duration.ofHours(1));

  @TempDir private Path directory;

  @Test
  void rewindUsesItsOwnBackupAndCanBeUndone() throws IOException {
    try (var server = open(new SystemDisk())) {
      Api api = server.api();
      createCluster(api);
      populate(api);
      api.delete("/cluster/c").ok(204);
      createCluster(api);
      String good = populate(api);
      publish(api, "worse");
      api.restore("cluster=c&at=" + good, "{}").problem(400, "cluster_required");

      JsonNode result = api.restore(rewindTo(good), "{}").ok(201);

      assertThat(values(api)).containsExactly("good");
      assertThat(result.required("time").asString()).isEqualTo(good);
      assertThat(result.required("lost_events").isNull()).isTrue();
      backUp(api);
      api.restore(rewindTo(result.required("undo_at").asString()), "{}").ok(201);
      assertThat(values(api)).containsExactly("good", "bad", "worse");
    }
  }

  @Test
  void cursorOfOnePartitionDetectsThatNewEventsHaveReusedItsOffsets() throws IOException {
    try (var server = open(new SystemDisk())) {
      Api api = server.api();
      createCluster(api);
      String good = populate(api);
      String path = "/events?topic=t&partition=0";
      String keptCursor = api.get(path + "&max_events=1").ok(200).required("cursor").asString();
      String lostCursor = api.get(path).ok(200).required("cursor").asString();
      URI url = URI.create("http://127.0.0.1:" + server.port());
      String lostId;
      try (EventSource source = EventSource.open(url, path + "&offset=1", "")) {
        lostId = source.readEvent(HangTimeout.DURATION).orElseThrow().id();
      }

      rewind(api, good);
      publish(api, "new1");
      publish(api, "new2");

      assertThat(api.get(path + "&cursor=" + keptCursor).ok(200).findValuesAsString("value"))
          .containsExactly("new1", "new2");
      JsonNode problem = api.get(path + "&cursor=" + lostCursor).problem(422, "offset_beyond_end");
      assertThat(problem.required("end_offset").asInt()).isEqualTo(1);
      try (EventSource source = EventSource.open(url, path + "&from=latest", lostId)) {
        assertThat(source.readEvent(HangTimeout.DURATION).orElseThrow().type())
            .isEqualTo("skipped");
        JsonNode event = source.readEvent(HangTimeout.DURATION).orElseThrow().json();
        assertThat(event.required("value").asString()).isEqualTo("new1");
      }
    }
  }

  @Test
  void everyRewindOfASequenceCanBeUndone() throws IOException {
    try (var server = open(new SystemDisk())) {
      Api api = server.api();
      createCluster(api);
      String good = populate(api);
      String undoFirst = rewind(api, good);
      publish(api, "second");
      String undoSecond = rewind(api, undoFirst);
      publish(api, "third");

      String undoThird = rewind(api, undoSecond);

      assertThat(values(api)).containsExactly("good", "second");
      rewind(api, undoThird);
      assertThat(values(api)).containsExactly("good", "bad", "third");
    }
  }

  @Test
  void replacedClusterChangesNothingAfterItsLastRestorePoint() throws IOException {
    try (var server = open(new SystemDisk())) {
      Api api = server.api();
      createCluster(api);
      String good = populate(api);
      Cluster old = server.deployment().onlineClusters().getFirst();
      UUID topic = old.view().topic("t").orElseThrow().id();
      var swap = new Swap(server.services(), good);

      Api.Response published = post(api, "/events?timeout_ms=100", "{'topic':'t','value':'late'}");
      CommandResult applied =
          old.dataGroup(1).accumulator().submitAndAwait(List.of(new FenceAppends(topic, false)));
      ServiceException metadataError =
          catchThrowableOfType(
              ServiceException.class,
              () -> old.submit(new SetLimits(old.view().limits()), Duration.ofMillis(100)));
      List<String> readable = values(api);
      swap.complete(api);

      assertThat(published.status()).as(published.text()).isEqualTo(503);
      assertThat(applied).isInstanceOf(CommandResult.NotAppended.class);
      assertThat(metadataError.code().retriable()).isTrue();
      assertThat(readable).containsExactly("good", "bad");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"wait_ms=20000", "follow=true"})
  void waitingReadersGetRetriableErrors(String wait) throws IOException {
    try (var server = open(new SystemDisk())) {
      Api api = server.api();
      createCluster(api);
      String good = populate(api);
      Cluster old = server.deployment().onlineClusters().getFirst();
      String url = "http://127.0.0.1:%d/events?%s&".formatted(server.port(), wait);
      List<Future<String>> errors = new ArrayList<>();
      for (String source : List.of("partition=0", "partition=all", "group=g")) {
        String name = "empty-" + errors.size();
        post(api, "/topic", "{'name':'%s','partitions':1}".formatted(name)).ok(201);
        UUID topic = old.view().topic(name).orElseThrow().id();
        errors.add(async(() -> readUntilError(url + source + "&topic=" + name)));
        await().until(() -> old.waiters().hasWaiters(id -> id.topicId().equals(topic)));
      }

      rewind(api, good);

      assertThat(errors)
          .allSatisfy(
              error -> assertThat(error.get()).contains("\"not_ready\"", "\"retriable\":true"));
    }
  }

  /** Returns the line with the error. A stream does not end normally after it. */
  private static String readUntilError(String url) {
    try {
      var connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
      connection.setRequestProperty("Accept", "application/x-ndjson");
      boolean isOk = connection.getResponseCode() == 200;
      try (var body =
          new Scanner(isOk ? connection.getInputStream() : connection.getErrorStream(), UTF_8)) {
        return body.useDelimiter("\n")
            .tokens()
            .filter(line -> line.contains("\"code\""))
            .findFirst()
            .orElse("");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void waitingWorkersAndWritersGetRetriableErrors() throws IOException {
    try (var server = open(new SystemDisk())) {
      Api api = server.api();
      createCluster(api);
      String good = populate(api);
      post(api, "/topic", "{'name':'jobs','partitions':1}").ok(201);
      post(api, "/queue", "{'name':'q','topics':['jobs']}").ok(201);
      Cluster old = server.deployment().onlineClusters().getFirst();
      var swap = new Swap(server.services(), good);
      var take = async(() -> post(api, "/queue/q/take", "{'wait_ms':20000}"));
      await().until(() -> old.waiters().hasWaiters(id -> id.topicId().equals(new UUID(0, 0))));
      var command = new SetLimits(old.view().limits());
      var change =
          async(() ->
              catchThrowableOfType(
                  ServiceException.class, () -> old.submit(command, Duration.ofDays(1))));

      swap.complete(api);

      take.join().problem(503, "not_ready");
      assertThat(change.join().code().retriable()).isTrue();
    }
  }

  @Test
  void waitingKafkaFetchLearnsThatItsLeaderIsGone() throws Exception {
    try (var server = open(new SystemDisk());
        var lease = new ReadBufferPool(32, 256).lease(Permissions.ALL.claimant())) {
      createCluster(server.api());
      String good = populate(server.api());
      Cluster old = server.deployment().onlineClusters().getFirst();
      UUID topic = old.view().topic("t").orElseThrow().id();
      var atEnd = new PartitionFetch(RequestedPartition.of("t", 0, OptionalInt.empty()), 2, 1000);
      var limits = new FetchLimits(1, 1000, FetchBatches.MAX_WAIT);
      var fetch =
          server.services().fetchBatches(Permissions.ALL).begin(old, 1, List.of(atEnd), limits);
      var read = new FutureTask<>(() -> fetch.read(lease));
      Thread.startVirtualThread(read);
      await().until(() -> old.waiters().hasWaiters(id -> id.topicId().equals(topic)));

      rewind(server.api(), good);

      assertThat(read.get()).singleElement().asString().contains("NOT_LEADER");
    }
  }

  /** A rewind that waits between the last restore point of the old cluster and its commit. */
  private static final class Swap {
    private final CompletableFuture<Boolean> isWaiting = new CompletableFuture<>();
    private final CompletableFuture<Boolean> mayCommit = new CompletableFuture<>();
    private final String id;

    Swap(Services services, String time) {
      Runnable pause =
          () -> {
            isWaiting.complete(true);
            mayCommit.join();
          };
      id = startRewind(services, time, at(STARTING, pause));
      isWaiting.join();
    }

    void complete(Api api) {
      mayCommit.complete(true);
      api.awaitRestore(id).ok(201);
    }
  }

  private static <T> CompletableFuture<T> async(Supplier<T> request) {
    return CompletableFuture.supplyAsync(request, Thread::startVirtualThread);
  }

  /** Returns the time to which another rewind undoes this one. */
  private static String rewind(Api api, String time) {
    return api.restore(rewindTo(time), "{}").ok(201).required("undo_at").asString();
  }

  @Test
  void rewindThatCouldNotBeUndoneNeedsForce() throws IOException {
    try (var server = open(new SystemDisk())) {
      Api api = server.api();
      createCluster(api);
      String good = populate(api);
      faulty.inject(
          Fault.UNAVAILABLE,
          request -> request.key().contains("/wal/") && request.operation() == Operation.CREATE);
      publish(api, "worse");

      api.restore(rewindTo(good), "{}").problem(409, "data_loss_not_allowed");

      assertThat(values(api)).containsExactly("good", "bad", "worse");
      assertThat(api.restore(rewindTo(good) + "&force=true", "{}").ok(201).has("undo_at"))
          .isFalse();
      assertThat(values(api)).containsExactly("good");
    }
  }

  @Test
  void jobThatArrivesDuringARewindNeedsForceToo() throws IOException {
    try (var server = open(new SystemDisk())) {
      Api api = server.api();
      createCluster(api);
      String good = populate(api);
      post(api, "/topic", "{'name':'jobs','partitions':1}").ok(201);
      post(api, "/queue", "{'name':'q','topics':['jobs']}").ok(201);
      Runnable addJob = () -> post(api, "/events", "{'topic':'jobs','value':'late'}").ok(201);

      String id = startRewind(server.services(), good, at(TAKING_OVER, addJob));

      api.awaitRestore(id).problem(409, "data_loss_not_allowed");
      assertThat(post(api, "/queue/q/take", "{'wait_ms':20000}").ok(200).toString())
          .contains("late");
      assertThat(values(api)).containsExactly("good", "bad");
    }
  }

  @Test
  void damagedBackupLeavesTheClusterAsItIs() throws IOException {
    try (var server = open(new SystemDisk())) {
      Api api = server.api();
      createCluster(api);
      String good = populate(api);
      // The server cannot repair these objects by uploading them again.
      faulty.inject(
          Fault.CORRUPT_BODY,
          request -> request.key().contains("/segment/") || request.key().contains("/wal/"));

      api.restore(rewindTo(good) + "&dry_run=true", "{}").problem(422, "damaged_backup");
      api.restore(rewindTo(good), "{}").problem(422, "damaged_backup");

      assertThat(values(api)).containsExactly("good", "bad");
    }
  }

  @Test
  void dryRunsReportWhatTheRestoresDoAndChangeNothing() throws IOException {
    try (var server = open(new SystemDisk())) {
      Api api = server.api();
      createCluster(api);
      String good = populate(api);
      post(api, "/queue", "{'name':'q','topics':['t']}").ok(201);
      post(api, "/offset", "{'group':'g','topic':'t','to':'latest'}").ok(200);
      String time = backUp(api);
      api.delete("/topic/t?force=true").ok(204);
      backUp(api);
      String undo = "topics=t&at=" + time;

      JsonNode topics = api.restore(undo + "&dry_run=true", "{}").ok(201);
      JsonNode cluster = api.restore(rewindTo(good) + "&dry_run=true", "{}").ok(201);
      api.restore(undo + "&into=other&dry_run=true", "{}").ok(201);

      assertThat(restorePointKinds()).containsOnly(RestorePoint.Kind.CONTINUOUS);
      api.get("/topic/t").problem(404, "topic_not_found");
      api.get("/cluster/other").problem(404, "cluster_not_found");
      assertThat(topics.toString()).contains("\"groups\":1", "\"restored_queues\":[\"q\"]");
      assertThat(api.restore(undo, "{}").ok(201)).isEqualTo(topics);
      api.restore(undo + "&dry_run=true", "{}").problem(409, "topic_exists");
      publish(api, "job");
      api.restore(rewindTo(good), "{}").problem(409, "data_loss_not_allowed");
      JsonNode rewound = api.restore(rewindTo(good) + "&force=true", "{}").ok(201);
      assertThat(rewound.asObject().without("undo_at")).isEqualTo(cluster);
    }
  }

  @Test
  void requestReturnsWhileTheRestoreRunsAndExcludesOthers() throws IOException {
    try (var server = open(new SystemDisk())) {
      Api api = server.api();
      createCluster(api);
      String good = populate(api);
      faulty.inject(Fault.STALL, request -> request.key().contains("/restore-point/"));

      String id = api.post("/restore?" + rewindTo(good), "{}").ok(202).required("id").asString();

      assertThat(api.get("/restore/" + id).ok(200).required("state").asString())
          .isEqualTo("running");
      api.post("/restore?topics=t&as=u", "{}").problem(429, "backup_running");
      api.delete("/backup/c").problem(429, "backup_running");
      api.get("/restore/unknown").problem(404, "backup_not_found");
      faulty.heal();
      api.awaitRestore(id).ok(201);
    }
  }

  @Test
  void clusterGetsItsBackupBackFromARewindThatFailsAfterTakingItOver() throws IOException {
    try (var server = open(new SystemDisk())) {
      Api api = server.api();
      createCluster(api);
      String good = populate(api);

      String id = startRewind(server.services(), good, at(STARTING, RewindTest::cancel));

      api.awaitRestore(id).problem(409, "restore_failed");
      assertThat(values(api)).containsExactly("good", "bad");
      publish(api, "later");
      backUp(api);
      api.restore("topics=t&as=copy", "{}").ok(201);
      assertThat(api.get("/events?topic=copy&partition=0").ok(200).required("events")).hasSize(3);
    }
  }

  @Test
  @Tag("soak")
  void rewoundClusterReadsItsOffloadedEventsAndLeavesNoLeaseToRetire() throws IOException {
    try (var server = DamagedBucket.open(directory, TieredTopic.eagerSettings(store))) {
      Api api = server.api();
      createCluster(api);
      TieredTopic topic = TieredTopic.create(api, "t").awaitOffloaded();
      String time = backUp(api);
      api.delete("/topic/t").ok(204);

      api.restore(rewindTo(time), "{}").ok(201);

      topic.awaitReadableFrom(0);
      backUp(api);
      await()
          .untilAsserted(() ->
              assertThat(api.get("/backup/c/leases").ok(200).findValuesAsString("local"))
                  .containsExactly("true"));
    }
  }

  /** Each round kills the server at a later rename or deletion, until the rewind needs no more. */
  @Test
  @Tag("soak")
  void crashAtAnyStepLeavesTheOldClusterOrTheNewOne() throws IOException {
    String good;
    try (var server = open(new SystemDisk())) {
      createCluster(server.api());
      good = populate(server.api());
    }
    Set<Integer> outcomes = new HashSet<>();
    for (int steps = 0; ; steps += TestScale.of(7, 1)) {
      Optional<String> id = rewindUntilCrash(good, steps);
      if (id.isEmpty()) {
        break;
      }

      try (var server = open(new SystemDisk())) {
        Api api = server.api();
        int status = api.awaitRestore(id.get()).status();
        await().untilAsserted(() -> api.get("/health/ready").ok(200));
        assertThat(values(api))
            .as("after %d steps, with status %d", steps, status)
            .isEqualTo(status == 201 ? List.of("good") : List.of("good", "bad"));
        if (status == 201) {
          publish(api, "bad");
        }
        post(api, "/offset", "{'group':'g','topic':'t','to':'latest'}").ok(200);
        backUp(api);
        outcomes.add(status);
      }
    }
    assertThat(outcomes).containsExactlyInAnyOrder(201, 409);
  }

  /** Returns the id of the rewind, or empty if it has succeeded without a crash. */
  private Optional<String> rewindUntilCrash(String time, int steps) throws IOException {
    AtomicBoolean isCounting = new AtomicBoolean();
    AtomicBoolean hasCrashed = new AtomicBoolean();
    AtomicInteger remaining = new AtomicInteger(steps);
    Disk disk =
        failingIf((operation, _) -> {
          if (isCounting.get()
              && Thread.currentThread().getName().equals("restore")
              && Set.of("rename", "deleteTree").contains(operation)
              && remaining.getAndDecrement() == 0) {
            hasCrashed.set(true);
          }
          return hasCrashed.get();
        });
    try (var server = open(disk)) {
      await().untilAsserted(() -> server.api().get("/health/ready").ok(200));
      String id = startRewind(server.services(), time, at(TAKING_OVER, () -> isCounting.set(true)));
      await()
          .until(() ->
              hasCrashed.get() || server.services().restoreBackup().status(id).record().hasEnded());
      return Optional.of(id).filter(_ -> hasCrashed.get());
    }
  }

  @Test
  @Tag("soak")
  void rewindContinuesThroughElections() throws Exception {
    try (var nodes = bootstrap()) {
      String good = populate(nodes.api(1));
      int starter = nodes.controllerId();
      RestoreProgress electAtEachStep =
          (phase, _, _) -> {
            if (phase.equals(TAKING_OVER) || phase.equals(STARTING)) {
              Api api = nodes.api(nodes.moveController());
              await()
                  .untilAsserted(() ->
                      assertThat(
                              api.get("/restore")
                                  .ok(200)
                                  .at("/restores/0/progress/phase")
                                  .asString())
                          .isEqualTo(phase));
            }
          };

      String id = startRewind(nodes.services(starter), good, electAtEachStep);

      nodes.api(starter % 3 + 1).awaitRestore(id).ok(201);
      assertEveryNodeHas(nodes, "good");
    }
  }

  @Test
  @Tag("soak")
  void anotherControllerEndsARewindWhoseNodeHasRestarted() throws Exception {
    try (var nodes = bootstrap()) {
      String good = populate(nodes.api(1));
      int starter = nodes.controllerId();
      var deployment = nodes.deployment(starter);
      AtomicBoolean hasTakenOver = new AtomicBoolean();
      Runnable waitForStop =
          () -> {
            hasTakenOver.set(true);
            await().until(deployment::isStopping);
            cancel();
          };
      String id = startRewind(nodes.services(starter), good, at(STARTING, waitForStop));
      await().untilTrue(hasTakenOver);

      nodes.moveController();
      nodes.stop(starter);
      nodes.start(starter);

      nodes.api(starter % 3 + 1).awaitRestore(id).problem(409, "restore_failed");
      assertEveryNodeHas(nodes, "good", "bad");
    }
  }

  /** Each node fails when it has deleted its old broker, and has just installed the new one. */
  @Test
  @Tag("soak")
  void rewindCompletesAfterAllNodesHaveCrashedInTheMiddleOfTheSwap() throws Exception {
    try (var nodes = bootstrap()) {
      String good = populate(nodes.api(1));
      Set<Path> crashed = ConcurrentHashMap.newKeySet();
      Disk disk =
          failingIf((operation, path) -> {
            Path relative = directory.relativize(path);
            String name = relative.toString();
            boolean hasCrashed =
                crashed.contains(relative.getName(0)) && name.matches(".*/(c|\\.restore)(/.*)?");
            if (operation.equals("rename") && name.matches(".*/\\.restore/[^/]+/broker-.")) {
              crashed.add(relative.getName(0));
            }
            return hasCrashed;
          });
      restartAll(nodes, disk);
      assertEveryNodeHas(nodes, "good", "bad");
      String id = startRewind(nodes.services(nodes.controllerId()), good, RestoreProgress.NONE);
      await().until(() -> crashed.size() == 3);

      restartAll(nodes, new SystemDisk());

      assertEveryNodeHas(nodes, "good");
      assertThat(nodes.api(1).get("/restore/" + id).ok(200).required("result").isObject()).isTrue();
    }
  }

  private static void restartAll(EmbeddedNodes nodes, Disk disk) throws Exception {
    List<Integer> ids = nodes.ids();
    for (int node : ids) {
      nodes.stop(node);
    }
    nodes.setDisk(disk);
    for (int node : ids) {
      nodes.start(node);
    }
  }

  /** Also checks that changes and the backup continue, and that no staged broker remains. */
  private void assertEveryNodeHas(EmbeddedNodes nodes, String... expected) {
    for (int node : nodes.ids()) {
      Api api = nodes.api(node);
      await().untilAsserted(() -> api.get("/health/ready?scope=node").ok(200));
      await().untilAsserted(() -> assertThat(values(api)).containsExactly(expected));
      Path staging = nodes.deployment(node).dataDirectories().getFirst().resolve(".restore");
      await()
          .until(() ->
              new SystemDisk().list(staging).stream().allMatch(path -> path.endsWith("downloads")));
    }
    for (int node : nodes.ids()) {
      String commit = "{'group':'g%d','topic':'t','to':'latest'}".formatted(node);
      await().untilAsserted(() -> post(nodes.api(node), "/offset", commit).ok(200));
    }
    backUp(nodes.api(1));
  }

  /** Returns a disk that fails an operation if the predicate accepts its name and first path. */
  private static Disk failingIf(BiPredicate<String, Path> fails) {
    Disk real = new SystemDisk();
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (arguments != null
              && arguments[0] instanceof Path path
              && fails.test(method.getName(), path)) {
            throw new IOException("crashed");
          }
          try {
            return method.getName().equals("writeDurably")
                ? InvocationHandler.invokeDefault(proxy, method, arguments)
                : method.invoke(real, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return (Disk)
        Proxy.newProxyInstance(Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, handler);
  }

  private EmbeddedDeployment open(Disk disk) throws IOException {
    return EmbeddedDeployment.open(directory, disk, Optional.of(bucket));
  }

  private EmbeddedNodes bootstrap() throws Exception {
    InstantSource clock = InstantSource.system();
    BrokerSettings settings =
        EmbeddedNodes.settingsWith(StableLeaders.settings()).withBucket(bucket);
    var nodes = EmbeddedNodes.bootstrap(directory, settings, Build.CURRENT, clock, clock, clock);
    nodes.createCluster("c");
    return nodes;
  }

  private static void createCluster(Api api) {
    post(api, "/cluster", "{'name':'c','num_brokers':1}").ok(201);
  }

  /** Returns the time of the restore point between the two events. */
  private static String populate(Api api) {
    post(api, "/topic", "{'name':'t','partitions':1}").ok(201);
    publish(api, "good");
    String time = backUp(api);
    publish(api, "bad");
    return time;
  }

  private static String backUp(Api api) {
    return await()
        .until(() -> api.post("/cluster/c/backup", "{}"), response -> response.status() != 503)
        .ok(200)
        .required("time")
        .asString();
  }

  private static String rewindTo(String time) {
    return "cluster=c&rewind=true&at=" + time;
  }

  private static String startRewind(Services services, String time, RestoreProgress listener) {
    return startRewind(services, time, false, listener);
  }

  static String startRewind(
      Services services, String time, boolean isForced, RestoreProgress listener) {
    var selector =
        new BackupSelector(
            Optional.empty(), Optional.of("c"), Optional.of(Instant.parse(time)), false);
    var request = new RestoreBackup.ClusterRequest(false, false, true, isForced);
    return services
        .restoreBackup()
        .restoreCluster(selector, request, false, listener)
        .record()
        .id()
        .toString();
  }

  static RestoreProgress at(String phase, Runnable action) {
    return (current, _, _) -> {
      if (current.equals(phase)) {
        action.run();
      }
    };
  }

  private static void cancel() {
    throw new CancellationException();
  }

  private List<RestorePoint.Kind> restorePointKinds() throws IOException {
    ClusterArchive archive = ClusterArchive.list(store).getFirst();
    List<RestorePoint.Kind> kinds = new ArrayList<>();
    for (long number = 1; number <= archive.newestNumber(); number++) {
      kinds.add(archive.restorePoint(number).kind());
    }
    return kinds;
  }

  private static void publish(Api api, String value) {
    post(api, "/events", "{'topic':'t','value':'%s'}".formatted(value)).ok(201);
  }

  private static List<String> values(Api api) {
    return api.get("/events?topic=t&partition=0").ok(200).findValuesAsString("value");
  }

  private static Api.Response post(Api api, String path, String json) {
    return api.post(path, json.replace('\'', '"'));
  }
}
