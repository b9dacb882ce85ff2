package io.ottla.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.SmallestMemory;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Checks the resident memory of a server with three brokers and the smallest {@code memory}. */
@Tag("soak")
class SmallProfileIT {
  private static final int JOBS = 4_000;
  private static final int PUBLISHERS = 4;
  private static final int WORKERS = 16;
  private static final int PARTITIONS = 3;

  private final Semaphore dueJobs = new Semaphore(0);
  private final AtomicInteger acceptedJobs = new AtomicInteger();

  @TempDir private Path directory;
  @AutoClose private ServerProcess server;
  @AutoClose private Api api;

  @BeforeEach
  void createTopic() throws Exception {
    start();
    api.post(
            "/topic",
            Api.object().put("name", "t").put("partitions", PARTITIONS).put("compression", "none"))
        .expect(201);
  }

  private void start() throws Exception {
    server = new TestServer(directory).startWithSmallestMemory();
    api = new Api(server.url());
    TestServer.awaitReady(server, api);
  }

  @Test
  void hundredJobsPerSecondNeedLessThan300Mib() throws Exception {
    api.post("/queue", Api.parse("{\"name\":\"q\",\"topics\":[\"t\"]}")).expect(201);
    List<Callable<Void>> clients = new ArrayList<>(Collections.nCopies(WORKERS, this::work));
    clients.addAll(Collections.nCopies(PUBLISHERS, this::publishJobs));

    try (var timer = Executors.newSingleThreadScheduledExecutor()) {
      var _ = timer.scheduleAtFixedRate(dueJobs::release, 0, 10, TimeUnit.MILLISECONDS);
      runAll(clients);
    }

    SmallestMemory.assertPeakBelow(300, server);
    assertThat(server.log()).content().doesNotContain("memory setting");
  }

  @Test
  void largestBatchesAndTheirReplayStayWithinTheSetting() throws Exception {
    List<Callable<Void>> clients =
        IntStream.range(0, PARTITIONS)
            .<Callable<Void>>mapToObj(partition -> () -> publishAndReadBatches(partition))
            .toList();

    for (int kill = 0; kill < 3; kill++) {
      runAll(clients);
      SmallestMemory.assertPeakBelow(SmallestMemory.MIB, server);
      server.kill();
      api.close();
      start();
    }

    SmallestMemory.assertPeakBelow(SmallestMemory.MIB, server);
  }

  @Test
  void requestsThatCanNeverFitTheRequestMemoryAreTooLarge() throws Exception {
    byte[] body = ("{" + " ".repeat(3_000_000) + "}").getBytes(UTF_8);

    api.post("/events?topic=t", "application/cloudevents+json", body).expect(413);
    api.post("/transaction", "application/json", body).expect(413);
    try (var socket = new Socket(server.url().getHost(), server.url().getPort())) {
      String head = "POST /events HTTP/1.1\r\nHost: localhost\r\nContent-Length: 15000000\r\n\r\n{";
      socket.getOutputStream().write(head.getBytes(UTF_8));
      assertThat(socket.getInputStream().readNBytes(12)).asString(UTF_8).isEqualTo("HTTP/1.1 413");
    }
  }

  @Test
  void batchAboveTheLimitOfTheProfileIsRejectedWithTheRemedy() throws Exception {
    ObjectNode batch = Api.object().put("topic", "t");
    ArrayNode events = batch.putArray("events");
    for (int event = 0; event < 3; event++) {
      events.addObject().put("partition", 0).put("value", "x".repeat(710_000));
    }

    JsonNode problem = api.post("/events", batch).expect(413);

    assertThat(problem.get("detail").asString()).contains("2097152 bytes", "--memory of 1GiB");
  }

  @Test
  void lineThatCanNeverFitTheRequestMemoryIsSkipped() throws Exception {
    byte[] lines =
        ("{\"value\":\"" + "x".repeat(7_000_000) + "\"}\n{\"value\":1}\n").getBytes(UTF_8);

    JsonNode result =
        api.post("/events?topic=t&on_error=skip", "application/x-ndjson", lines).expect(201);

    assertThat(result.get("count").asInt()).isOne();
  }

  private Void publishJobs() throws Exception {
    for (int job = 0; job < JOBS / PUBLISHERS; job++) {
      dueJobs.acquire();
      api.post("/events", Api.object().put("topic", "t").put("value", "x".repeat(200))).expect(201);
    }
    return null;
  }

  private Void work() throws Exception {
    while (acceptedJobs.get() < JOBS) {
      JsonNode taken = api.post("/queue/q/take", Api.object().put("wait_ms", 1_000)).expect(200);
      if (!taken.required("events").isEmpty()) {
        api.post("/queue/q/ack", Api.object().set("accept", taken.required("lease"))).expect(200);
        acceptedJobs.addAndGet(taken.required("events").size());
      }
    }
    return null;
  }

  /** Sends batches of almost 2 MiB, which is the limit of the small profile. */
  private Void publishAndReadBatches(int partition) throws Exception {
    ObjectNode batch = Api.object().put("topic", "t");
    ArrayNode events = batch.putArray("events");
    for (int event = 0; event < 4; event++) {
      events.addObject().put("partition", partition).put("value", "x".repeat(520_000));
    }
    for (int round = 0; round < 16; round++) {
      api.post("/events", batch).expect(201);
      String page = "/events?topic=t&partition=" + partition + "&offset=" + 4 * round;
      assertThat(api.get(page + "&max_bytes=8000000").status()).isIn(200, 503);
    }
    return null;
  }

  private static void runAll(List<Callable<Void>> clients) throws Exception {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Void> result : threads.invokeAll(clients)) {
        result.get();
      }
    }
  }
}
