package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.http.server.StableLeaders;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.service.Services;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.TestBucketSettings;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Rewinds a cluster to random earlier restore points and {@code undo_at} times, while publishers, a
 * consumer, a worker and a webhook keep running. The model has, for each history, what that history
 * has acknowledged. Whenever a rewind returns to it, all of that must be in effect again.
 */
@Tag("soak")
class RewindModelTest {
  /** What the manual tells a consumer to answer with a poll without a cursor. */
  private static final Set<String> LOST_POSITION = Set.of("not_assigned", "stale_cursor");

  private final BucketSettings bucket =
      TestBucketSettings.of(new MemoryStore(), Duration.ofHours(1));
  private final List<Node> nodes = new ArrayList<>();
  private final List<CompletableFuture<Void>> clients = new ArrayList<>();
  private final AtomicInteger requests = new AtomicInteger();
  private final AtomicInteger values = new AtomicInteger();

  /** What the readers have received from any history, whether or not they have acknowledged it. */
  private final History delivered = new History();

  /** The only history that may acknowledge a change that is requested now. */
  private volatile History current = new History();

  private volatile boolean isPublishing = true;
  private volatile boolean isRunning = true;
  private String cursor = "";

  @TempDir private Path directory;

  private record Node(Api api, Deployment deployment, Services services) {}

  private enum Change {
    PUBLISHED,
    COMMITTED,
    ACCEPTED,
    SENT_TO_WEBHOOK
  }

  /** The values for which each change was acknowledged, up to a restore point or a swap. */
  private static final class History {
    final Map<Change, Set<String>> changes = new EnumMap<>(Change.class);

    /** Whether the preceding cluster, which still answers reads while it is fenced, is gone. */
    volatile boolean isAlone;

    History() {
      for (Change change : Change.values()) {
        changes.put(change, ConcurrentHashMap.newKeySet());
      }
    }

    Set<String> of(Change change) {
      return changes.get(change);
    }

    History copy() {
      var copy = new History();
      changes.forEach((change, changed) -> copy.of(change).addAll(changed));
      return copy;
    }
  }

  private record Target(String time, History history) {}

  @Test
  void oneServerKeepsWhatEachHistoryHasAcknowledged() throws IOException {
    try (var server = EmbeddedDeployment.open(directory, new SystemDisk(), Optional.of(bucket))) {
      nodes.add(new Node(server.api(), server.deployment(), server.services()));
      post("/cluster", "{'name':'c','num_brokers':3}").ok(201);

      check(nodes::getFirst);
    }
  }

  @Test
  void nodesKeepWhatEachHistoryHasAcknowledged() throws Exception {
    InstantSource clock = InstantSource.system();
    var settings = EmbeddedNodes.settingsWith(StableLeaders.settings()).withBucket(bucket);
    try (var all =
        EmbeddedNodes.bootstrap(directory, settings, Build.CURRENT, clock, clock, clock)) {
      all.createCluster("c");
      all.ids()
          .forEach(id -> nodes.add(new Node(all.api(id), all.deployment(id), all.services(id))));

      check(() -> nodes.get(all.ids().indexOf(all.controllerId())));
    }
  }

  private void check(Supplier<Node> controller) throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    HttpServer endpoint = HttpServer.create(address, 100, "/", this::receive);
    endpoint.start();
    try {
      startClients(endpoint.getAddress().getPort());
      Random random = new Random(Seeds.current());
      List<Target> targets = new ArrayList<>();
      for (int step = 0; step < TestScale.of(6, 30); step++) {
        if (step == 0 || random.nextInt(3) == 0) {
          History before = current.copy();
          String time = post("/cluster/c/backup", "{}").ok(200).required("time").asString();
          targets.add(new Target(time, before));
        }
        Target target =
            random.nextBoolean() ? targets.getLast() : targets.get(random.nextInt(targets.size()));

        targets.add(rewind(controller.get(), target));

        assertThat(readAll())
            .as("step %d", step)
            .containsAll(target.history().of(Change.PUBLISHED));
        awaitProgress();
      }
      awaitDeliveryOfAll();
    } finally {
      isPublishing = false;
      isRunning = false;
      endpoint.stop(0);
    }
    clients.forEach(CompletableFuture::join);
  }

  /** Returns the target that undoes the rewind. */
  private Target rewind(Node controller, Target target) {
    History replaced = current;
    History next = target.history().copy();
    var listener = RewindTest.at(RewindTest.STARTING, () -> current = next);
    String id = RewindTest.startRewind(controller.services(), target.time(), true, listener);
    String undoAt = controller.api().awaitRestore(id).ok(201).required("undo_at").asString();
    for (Node node : nodes) {
      await().until(() -> node.deployment().clusters().stream().anyMatch(c -> hasId(c, id)));
    }
    next.isAlone = true;
    return new Target(undoAt, replaced);
  }

  private static boolean hasId(ServingCluster cluster, String id) {
    return cluster.id().toString().equals(id);
  }

  private void startClients(int webhookPort) {
    post("/topic", "{'name':'t','partitions':3}").ok(201);
    post("/queue", "{'name':'q','topics':['t'],'lease_ms':2000,'max_deliveries':100}").ok(201);
    post("/webhook", "{'name':'w','topics':['t'],'url':'http://127.0.0.1:" + webhookPort + "'}")
        .ok(201);
    long consumer =
        post("/consumer", "{'group':'g','topics':['t'],'session_timeout_ms':300000}")
            .ok(201)
            .required("consumer_id")
            .asLong();
    current.isAlone = true;
    repeat(() -> isPublishing, this::publish);
    repeat(() -> isPublishing, this::publish);
    repeat(() -> isRunning, () -> consume(consumer));
    repeat(() -> isRunning, this::work);
    awaitProgress();
  }

  private void repeat(BooleanSupplier condition, Runnable step) {
    Runnable loop =
        () -> {
          while (condition.getAsBoolean()) {
            step.run();
          }
        };
    clients.add(CompletableFuture.runAsync(loop, Thread::startVirtualThread));
  }

  private void publish() {
    History history = current;
    String value = "v" + values.incrementAndGet();
    post("/events", "{'topic':'t','id':'%s','value':'%1$s'}".formatted(value));
    record(history, Change.PUBLISHED, List.of(value));
  }

  private void consume(long consumer) {
    History history = current;
    boolean isAlone = history.isAlone;
    Api.Response page = send("GET", "/events?wait_ms=1000&consumer_id=" + consumer + cursor, "");
    cursor = "";
    if (page.status() == 200) {
      List<String> received = page.json().findValuesAsString("value");
      delivered.of(Change.COMMITTED).addAll(received);
      if (isAlone && history.equals(current)) {
        assertThat(received).noneMatch(history.of(Change.COMMITTED)::contains);
      }
      String next = "&cursor=" + page.json().required("cursor").asString();
      if (post("/offset?consumer_id=" + consumer + next, "").status() == 200) {
        record(history, Change.COMMITTED, received);
        cursor = next;
      }
    }
  }

  private void work() {
    History history = current;
    JsonNode taken = post("/queue/q/take", "{'wait_ms':1000,'max_events':100}").ok(200);
    List<String> received = taken.findValuesAsString("value");
    delivered.of(Change.ACCEPTED).addAll(received);
    if (history.equals(current)) {
      assertThat(received).noneMatch(history.of(Change.ACCEPTED)::contains);
    }
    if (!received.isEmpty()) {
      JsonNode acked = post("/queue/q/ack", "{'accept':%s}".formatted(taken.get("lease"))).ok(200);
      record(history, Change.ACCEPTED, acked.required("lost").isEmpty() ? received : List.of());
    }
  }

  /** The endpoint cannot tell which cluster has sent a request. */
  private void receive(HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
      current.of(Change.SENT_TO_WEBHOOK).add(body.replace("\"", ""));
      delivered.of(Change.SENT_TO_WEBHOOK).add(body.replace("\"", ""));
      exchange.sendResponseHeaders(204, -1);
    }
  }

  /** Either cluster may have acknowledged a request that has overlapped their swap. */
  private void record(History atStart, Change change, List<String> changed) {
    if (atStart.equals(current)) {
      atStart.of(change).addAll(changed);
    }
  }

  private void awaitProgress() {
    for (Change change : Change.values()) {
      int before = current.of(change).size();
      awaitWhileClientsRun(change, () -> current.of(change).size() > before);
    }
  }

  /** No client may have skipped a new event because it has the offset of a discarded one. */
  private void awaitDeliveryOfAll() {
    isPublishing = false;
    clients.subList(0, 2).forEach(CompletableFuture::join);
    List<String> stored = readAll();
    assertThat(stored).doesNotHaveDuplicates().containsAll(current.of(Change.PUBLISHED));
    for (Change change : List.of(Change.COMMITTED, Change.ACCEPTED, Change.SENT_TO_WEBHOOK)) {
      awaitWhileClientsRun(change, () -> delivered.of(change).containsAll(stored));
    }
  }

  private void awaitWhileClientsRun(Change change, BooleanSupplier condition) {
    await(change.name())
        .until(() -> {
          clients.forEach(client -> client.getNow(null));
          return condition.getAsBoolean();
        });
  }

  private List<String> readAll() {
    List<String> all = new ArrayList<>();
    for (int partition = 0; partition < 3; partition++) {
      String path = "/events?topic=t&max_events=1000&partition=" + partition + "&offset=";
      List<String> page;
      int offset = 0;
      do {
        page = send("GET", path + offset, "").ok(200).findValuesAsString("value");
        all.addAll(page);
        offset += page.size();
      } while (page.size() == 1000);
    }
    return all;
  }

  private Api.Response post(String path, String json) {
    return send("POST", path, json.replace('\'', '"'));
  }

  /** Repeats a request on the nodes in turn, while its error is retriable. */
  private Api.Response send(String method, String path, String body) {
    Supplier<Api.Response> attempt =
        () ->
            nodes
                .get(requests.incrementAndGet() % nodes.size())
                .api()
                .send(method, path, body.isEmpty() ? null : body);
    Api.Response response = attempt.get();
    if (isRetriable(response)) {
      response = await().until(attempt::get, next -> !isRetriable(next));
    }
    if (response.status() >= 300) {
      assertThat(response.json().path("code").asString()).as(response.text()).isIn(LOST_POSITION);
    }
    return response;
  }

  private static boolean isRetriable(Api.Response response) {
    return response.status() >= 300 && response.json().path("retriable").asBoolean(false);
  }
}
